// SPDX-License-Identifier: Apache-2.0
// Turns receipts into the votes that an attestor still owes, and sends them in batches.
import { blake3 } from "@noble/hashes/blake3.js";
import { bytesToHex, bytesToNumber, type Hex, zeroHash } from "viem";
import { callAll, type Self } from "./attestor.js";
import type { Bridge } from "./bridge.js";
import { bytesOf, type Text } from "./creto.js";
import { log } from "./errors.js";
import { eventOf, type Filter, matches } from "./filters.js";
import type { Receipt } from "./logs.js";

/** Of one transaction. With the records of 32 attestors its trace stays below 32 KiB. */
const CALLS_MAX = 20;
const INPUT_BYTES_MAX = 6_000;
/** Any vote may be the deciding one, which writes its event. So a dry run would find too little. */
const fuelFor = (input: string) => 250_000 + 250 * input.length;

interface Vote {
  key: string;
  block: number;
  hash: Hex;
  input: string;
}

/** Reads a record below votes/. `hashes` has the vote of each place in the set, if any. */
export function parseVotes(value: Text): { set: number; hashes: (Hex | undefined)[] } {
  const bytes = bytesOf(value);
  const hashes: (Hex | undefined)[] = [];
  for (let at = 8; at < bytes.length; at += 32) {
    const hash = bytesToHex(bytes.slice(at, at + 32));
    hashes.push(hash === zeroHash ? undefined : hash);
  }
  return { set: bytesToNumber(bytes.slice(0, 8).reverse()), hashes };
}

/** The positions of the events in a receipt. */
export function positionsOf({ logs, hasFailed }: Receipt, filters: Filter[]): number[] {
  if (hasFailed) return [];
  return [...logs.keys()].filter((at) => filters.some((filter) => matches(filter, logs[at])));
}

/** The values of a transaction's records, by position. */
export async function recordsOf(bridge: Bridge, folder: "in" | "votes", transaction: Hex) {
  const prefix = `${bridge.id}/${folder}/${transaction}/`;
  const records = new Map<number, Text>();
  for await (const { key, value } of bridge.client.list(prefix))
    records.set(Number(String(key).slice(prefix.length)), value);
  return records;
}

/** The votes of one round. */
export class Ballots {
  /** How many votes the ledger has taken. */
  sent = 0;
  readonly #self: Self;
  readonly #waiting: Vote[] = [];

  constructor(
    self: Self,
    readonly set: number,
    readonly place: number,
  ) {
    this.#self = self;
  }

  /** The receipt must be final. Returns whether all its events have arrived already. */
  async add(receipt: Receipt, filters: Filter[]): Promise<boolean> {
    const { bridge } = this.#self;
    const { transaction, block, blockHash: hash } = receipt;
    const positions = positionsOf(receipt, filters);
    if (positions.length === 0) return true;
    // In this order, an event that arrives meanwhile is in one of the two lists.
    const votes = await recordsOf(bridge, "votes", transaction);
    const arrived = await recordsOf(bridge, "in", transaction);
    const open = positions.filter((position) => !arrived.has(position));
    for (const position of open) {
      const event = eventOf(receipt.logs[position]);
      if (this.#hasVoted(votes.get(position), event)) continue;
      const input = JSON.stringify({ transaction, position, event });
      await this.#queue({ key: `in/${transaction}/${position}`, block, hash, input });
    }
    return open.length === 0;
  }

  #hasVoted(record: Text | undefined, event: object): boolean {
    if (record === undefined) return false;
    const { set, hashes } = parseVotes(record);
    const hash = bytesToHex(blake3(bytesOf(JSON.stringify(event))));
    return set === this.set && hashes[this.place] === hash;
  }

  async #queue(vote: Vote): Promise<void> {
    if (this.#waiting.some(({ key }) => key === vote.key)) return;
    const bytes = [...this.#waiting, vote].reduce((sum, { input }) => sum + input.length, 0);
    if (this.#waiting.length === CALLS_MAX || bytes > INPUT_BYTES_MAX) await this.flush();
    this.#waiting.push(vote);
  }

  /** A failure drops the votes. Their blocks stay open, so they are cast again. */
  async flush(): Promise<void> {
    const votes = this.#waiting.splice(0);
    if (votes.length === 0) return;
    this.#self.progress.note(votes.map(({ key, block, hash }) => ({ key, block, hash })));
    await callAll(
      this.#self,
      "attest",
      votes.map(({ input }) => ({ input, fuel: fuelFor(input) })),
    );
    this.sent += votes.length;
    log("info", "voted", `events=${votes.length} block=${votes[votes.length - 1].block}`);
  }
}
