// SPDX-License-Identifier: Apache-2.0
// The escrow has no timeout. So before a deposit, Creto is asked whether a decision can come back.
import { bytesToHex, bytesToString, encodeEventTopics } from "viem";
import { Bridge } from "../dist/bridges/evm/src/bridge.js";
import { bytesOf } from "../dist/bridges/evm/src/creto.js";
import { artifact } from "../dist/bridges/evm/src/evm.js";
import { matches } from "../dist/bridges/evm/src/filters.js";
import { clientOf, contextOf } from "../dist/bridges/evm/src/options.js";
import { isUntried } from "../dist/bridges/evm/src/sets.js";

/** Returns why the tokens could stay in the escrow for ever, or nothing. */
export async function obstacleOf(evm, address, judge, options) {
  if (!contextOf(options) && !options.api && !process.env.CRETO_API)
    return "the judge cannot be checked without a node of Creto; give --api or --context";
  const [client, escrow] = [clientOf(options), ["Escrow", address]];
  const sender = (await evm.read(escrow, "sender")).slice(2);
  const recordOf = async (key) => bytesOf((await client.get(`${sender}/${key}`))?.value ?? "");
  if (bytesToString(await recordOf("escrow")).toLowerCase() !== address)
    return `this escrow obeys ${sender}, which is no contract of this network that is bound to it`;

  const bridge = await Bridge.open(bytesToHex(await recordOf("bridge")).slice(2), options);
  if ((await evm.read(escrow, "inbox")).toLowerCase() !== bridge.chain.inbox.toLowerCase())
    return `this escrow does not use the bridge's inbox ${bridge.chain.inbox}`;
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
    console.error(
      "creto-evm-escrow: warning: too few attestors have proved their keys, so deposits may " +
        "never come back; the admin checks that by 'creto-evm set'",
    );
  }
  return undefined;
}
