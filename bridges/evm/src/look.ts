// SPDX-License-Identifier: Apache-2.0
// creto-evm look: asks the attestors to look at a transaction, and waits for its events.
import { randomBytes } from "node:crypto";
import { setTimeout as pause } from "node:timers/promises";
import type { Hex } from "viem";
import { positionsOf, recordsOf } from "./ballots.js";
import { Bridge } from "./bridge.js";
import type { Operation } from "./creto.js";
import { explain, FAILED, Failure, NOT_FOUND, UNKNOWN } from "./errors.js";
import type { Filter } from "./filters.js";
import { LogReader, type Receipt } from "./logs.js";
import { hexOf, numberOf, type Options, type Sender, senderOf } from "./options.js";
import { requestsOf } from "./reviews.js";

async function findReceipt(bridge: Bridge, transaction: Hex, block?: number): Promise<Receipt> {
  const advice = "if it is old, name its block with --block";
  const receipt = await new LogReader(bridge.evm).receipt(transaction, block).catch((error) => {
    throw new Failure(UNKNOWN, `cannot read ${transaction}: ${explain(error)}; ${advice}`);
  });
  if (receipt) return receipt;
  throw new Failure(UNKNOWN, `the EVM node does not find ${transaction}; ${advice}`);
}

async function submit({ client }: Bridge, { key, account }: Sender, operation: Operation) {
  const { state, result } = await client.submit(await client.sign(key, [operation], { account }));
  if (state !== "final") throw new Failure(FAILED, `the request has failed in Creto: ${result}`);
}

/** The key of the request that an earlier run has left. */
async function findRequest(bridge: Bridge, { account }: Sender, { transaction, block }: Receipt) {
  for await (const record of bridge.client.list(`${requestsOf(bridge)}${transaction}/`)) {
    const { key, owner, value } = record;
    if (typeof key === "string" && owner === account && value === String(block)) return key;
  }
  return undefined;
}

export async function look([word, hash]: string[], options: Options): Promise<void> {
  const transaction = hexOf(hash, "the transaction", 32);
  const block = options.block === undefined ? undefined : numberOf(options.block, "--block");
  const until = Date.now() + 1000 * numberOf(options.timeout ?? "60", "--timeout");
  const [sender, bridge] = [await senderOf(options), await Bridge.open(word, options)];
  const receipt = await findReceipt(bridge, transaction, block);
  const positions = positionsOf(receipt, await bridge.json<Filter[]>("filters"));
  if (positions.length === 0)
    throw new Failure(NOT_FOUND, `${transaction} has no event that the bridge's filters watch`);

  let key = await findRequest(bridge, sender, receipt);
  for (; ; await pause(250)) {
    const arrived = await recordsOf(bridge, "in", transaction);
    if (positions.every((position) => arrived.has(position))) break;
    if (!key) {
      key = `${requestsOf(bridge)}${transaction}/${randomBytes(8).toString("hex")}`;
      await submit(bridge, sender, { op: "put", key, value: String(receipt.block) });
    }
    if (Date.now() >= until)
      throw new Failure(
        UNKNOWN,
        `the events of ${transaction} have not all arrived. The attestors are asked, and vote ` +
          `once block ${receipt.block} is final; run the same command again`,
      );
  }
  for (const position of positions) console.log(`${transaction}/${position}  arrived`);
  if (key) await submit(bridge, sender, { op: "delete", key });
}
