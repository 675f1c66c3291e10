// SPDX-License-Identifier: Apache-2.0
// The half of an attestor that votes for final events.
import type { Hex } from "viem";
import { callAll, type Self } from "./attestor.js";
import type { Attestor } from "./bridge.js";
import { log } from "./errors.js";
import { eventOf, type Filter, matches } from "./filters.js";

const BLOCKS_MAX = 2000;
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

export class Voter {
  readonly #self: Self;
  #waiting: Vote[] = [];
  /** For one request of logs. It shrinks while the answers are too large or too late. */
  #blocks = BLOCKS_MAX;

  constructor(self: Self) {
    this.#self = self;
  }

  /** Does a part of the work up to this final block. Returns whether there is more. */
  async work(final: number): Promise<boolean> {
    const { bridge, progress, account } = this.#self;
    const set = await bridge.json<number>("set");
    const attestors = await bridge.json<Attestor[]>(`set/${set}`);
    if (!attestors.some((each) => each.account === account))
      throw new Error(
        `the account is not in set ${set}; after a change of its key, give --account`,
      );
    const filters = await bridge.json<Filter[]>("filters");
    this.#waiting = [];
    if (progress.saved.set !== set) await this.#voteAgain(filters, final, set);
    let hasMore = false;
    const failures: unknown[] = []; // one filter holds up no other
    for (const filter of filters) {
      try {
        hasMore = (await this.#scan(filter, final)) || hasMore;
      } catch (error) {
        failures.push(error);
      }
    }
    if (failures.length > 0) throw failures[0];
    return hasMore;
  }

  /** Votes count only in their set. So a new one looks at all events that have no quorum yet. */
  async #voteAgain(filters: Filter[], final: number, set: number): Promise<void> {
    const { bridge, progress } = this.#self;
    const transactions = new Set<Hex>();
    for await (const name of bridge.names("votes")) transactions.add(name.split("/")[0] as Hex);
    for (const transaction of transactions) await this.#lookAt(transaction, filters, final);
    await this.#flush();
    progress.saved.set = set;
    progress.save();
  }

  async #scan(filter: Filter, final: number): Promise<boolean> {
    const { bridge, progress } = this.#self;
    const name = JSON.stringify(filter);
    const first = (progress.saved.scanned[name] ?? filter.from - 1) + 1;
    const last = Math.min(final, first + this.#blocks - 1);
    if (first > last) return false;

    this.#blocks = Math.ceil((last - first + 1) / 2);
    const transactions = await bridge.evm.transactionsWith(filter, first, last);
    this.#blocks = Math.min(8 * this.#blocks, BLOCKS_MAX);
    for (const hash of transactions) {
      if (!(await this.#lookAt(hash, [filter], final)))
        throw new Error(`the EVM node has no final receipt of ${hash}`);
    }
    await this.#flush();
    progress.saved.scanned[name] = last;
    progress.save();
    return last < final;
  }

  /** Only a receipt has the position of a log in its transaction. False: there is no final one. */
  async #lookAt(hash: Hex, filters: Filter[], final: number): Promise<boolean> {
    const { bridge } = this.#self;
    const [receipt, transaction] = [await bridge.evm.receipt(hash), hash.toLowerCase()];
    const block = Number(receipt?.blockNumber);
    if (receipt?.status !== "success" || block > final) return false;
    for (const [position, each] of receipt.logs.entries()) {
      const key = `in/${transaction}/${position}`;
      if (!filters.some((filter) => matches(filter, each)) || (await bridge.get(key))) continue;
      const input = JSON.stringify({ transaction, position, event: eventOf(each) });
      const bytes = this.#waiting.reduce((sum, vote) => sum + vote.input.length, input.length);
      if (this.#waiting.length === CALLS_MAX || bytes > INPUT_BYTES_MAX) await this.#flush();
      this.#waiting.push({ key, block, hash: receipt.blockHash, input });
    }
    return true;
  }

  async #flush(): Promise<void> {
    const votes = this.#waiting.splice(0);
    if (votes.length === 0) return;
    this.#self.progress.note(votes.map(({ key, block, hash }) => ({ key, block, hash })));
    await callAll(
      this.#self,
      "attest",
      votes.map(({ input }) => ({ input, fuel: fuelFor(input) })),
    );
    log("info", "voted", `events=${votes.length} block=${votes[votes.length - 1].block}`);
  }
}
