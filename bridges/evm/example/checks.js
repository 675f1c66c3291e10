// SPDX-License-Identifier: Apache-2.0
// The escrow has no timeout. So before a deposit, Creto is asked whether a decision can come back.
import { bytesToHex, bytesToString, encodeEventTopics } from "viem";
import { Bridge } from "../dist/bridges/evm/src/bridge.js";
import { bytesOf } from "../dist/bridges/evm/src/creto.js";
import { explain, FAILED, Failure } from "../dist/bridges/evm/src/errors.js";
import { artifact } from "../dist/bridges/evm/src/evm.js";
import { matches } from "../dist/bridges/evm/src/filters.js";
import { clientOf, contextOf } from "../dist/bridges/evm/src/options.js";
import { isUntried } from "../dist/bridges/evm/src/sets.js";

const warn = (text) => console.error(`creto-evm-escrow: warning: ${text}`);

class Refusal extends Failure {
  constructor(obstacle) {
    super(FAILED, `nothing is deposited: ${obstacle} (--unchecked skips this)`);
  }
}

/** Returns what must be repaired before the tokens can leave. It throws if no repair exists. */
async function obstacleOf(evm, address, judge, options) {
  const [client, escrow] = [clientOf(options), ["Escrow", address]];
  const sender = (await evm.read(escrow, "sender")).slice(2);
  const recordOf = async (key) => bytesOf((await client.get(`${sender}/${key}`))?.value ?? "");
  if (bytesToString(await recordOf("escrow")).toLowerCase() !== address)
    return `this escrow obeys ${sender}, which is no contract of this network that is bound to it`;

  const bridge = await Bridge.open(bytesToHex(await recordOf("bridge")).slice(2), options);
  if ((await evm.read(escrow, "inbox")).toLowerCase() !== bridge.chain.inbox.toLowerCase())
    throw new Refusal(`this escrow does not use the bridge's inbox ${bridge.chain.inbox}`);
  if (!(await bridge.get(`callers/${sender}`)))
    return `the bridge's admin has not allowed the caller ${sender}`;
  const event = { eventName: "Deposited", args: { judge: `0x${judge}` } };
  const topics = encodeEventTopics({ abi: artifact("Escrow").abi, ...event });
  const log = { address, topics, blockNumber: (await evm.block("latest")).number + 1 };
  if (!(await bridge.json("filters")).some((filter) => matches(filter, log)))
    return "no filter of the bridge watches this deposit; its admin must add one";

  if (judge === sender || judge === bridge.id)
    return `the contract ${judge} cannot be a judge; name the account or group that decides`;
  if (!(await client.account(judge)) && !(await client.contract(judge)))
    return `the judge ${judge} does not exist in Creto; check the id, or register it`;
  if (await isUntried(bridge)) {
    warn(
      "too few attestors have proved their keys, so deposits may never come back; " +
        "the admin checks that by 'creto-evm set'",
    );
  }
  return undefined;
}

/** Scripts for 0.4.0 have at most CRETO_API, and may deposit before the set-up is complete. */
export async function checkDeposit(evm, address, judge, options) {
  if (options.api || contextOf(options)) {
    const obstacle = await obstacleOf(evm, address, judge, options);
    if (obstacle) throw new Refusal(obstacle);
  } else if (process.env.CRETO_API) {
    const obstacle = await obstacleOf(evm, address, judge, options).catch((error) => {
      if (error instanceof Refusal) throw error;
      return `the deal is not checked: ${explain(error)}`;
    });
    if (obstacle) warn(`${obstacle} (with --api, nothing would be deposited)`);
  } else {
    warn("the judge and the escrow are not checked; give --api or --context, or --unchecked");
  }
}
