// SPDX-License-Identifier: Apache-2.0
// Looks at the transactions that others name, in open votes and in requests. Both may be junk, so
// each source has a budget (docs/spec/attestor-events.md).
import type { Hex } from "viem";
import { parseVotes } from "./ballots.js";
import type { Bridge } from "./bridge.js";
import { clock, dueAfter, HOUR_MS } from "./clock.js";
import type { LedgerRecord } from "./creto.js";
import { attempt, type Round } from "./round.js";
import type { Scan } from "./scan.js";

const REVIEW_MS = 2000;
const RECORDS_IN_A_REVIEW = 1000;
const LOOKS_OF_A_SOURCE = 4;
const HINTS_KEPT = 10_000;

export const requestsOf = (bridge: Bridge) => `evm/${bridge.id}/look/`;

interface Hint {
  transaction: Hex;
  block?: number;
  /** The places of its voters. All requests share one source, because accounts are cheap. */
  sources: (number | "request")[];
  version: number;
}

/** A further voter makes a new hint, so an early junk vote does not delay a true one. */
const nameOf = ({ transaction, block, sources }: Hint) => `${transaction}/${block}/${sources}`;

export class Reviewer {
  #due = 0;
  #lot = 1;
  /** For each prefix, where its list goes on. */
  readonly #cursors = new Map<string, string>();
  readonly #looked = new Map<string, { tries: number; due: number }>();

  async review(round: Round, scans: Scan[]): Promise<void> {
    if (clock.now() < this.#due) return;
    const pages = [await this.#openVotes(round), await this.#requests(round)];
    const hints = pages.flatMap((page) => this.#inTurn(page));
    const spent = new Map<Hint["sources"][number], number>();
    for (const hint of hints) {
      const source = hint.sources.find((each) => (spent.get(each) ?? 0) < LOOKS_OF_A_SOURCE);
      if (source === undefined || !this.#takeTurn(nameOf(hint))) continue;
      spent.set(source, (spent.get(source) ?? 0) + 1);
      await attempt(round, () => lookAt(round, scans, hint));
    }
    this.#due = clock.now() + REVIEW_MS;
    await round.ballots.flush();
  }

  /**
   * The newest of the least tried comes first, so that old junk does not delay it. Lots order the
   * others: in any fixed order, more junk than it remembers would keep the last ones out for ever.
   */
  #inTurn(hints: Hint[]): Hint[] {
    const ranked = hints
      .map((hint) => ({ hint, tries: this.#looked.get(nameOf(hint))?.tries ?? 0 }))
      .sort((a, b) => a.tries - b.tries || b.hint.version - a.hint.version)
      .map(({ hint, tries }, at) => ({ hint, rank: at === 0 ? 0 : tries + this.#drawLot() }));
    return ranked.sort((a, b) => a.rank - b.rank).map(({ hint }) => hint);
  }

  /** Between 0 and 1, by Lehmer's generator, so that a run can be repeated. */
  #drawLot(): number {
    const modulus = 2 ** 31 - 1;
    this.#lot = (this.#lot * 48_271) % modulus;
    return this.#lot / modulus;
  }

  /** Returns whether a hint is due, and if so, postpones its next turn. */
  #takeTurn(name: string): boolean {
    const { tries, due } = this.#looked.get(name) ?? { tries: 0, due: 0 };
    if (clock.now() < due) return false;
    this.#looked.set(name, { tries: tries + 1, due: dueAfter(tries, HOUR_MS) });
    const [oldest] = this.#looked.keys();
    if (this.#looked.size > HINTS_KEPT) this.#looked.delete(oldest);
    return true;
  }

  /** Of the next page, the records whose keys go on with a transaction. */
  async #nextPage({ client }: Bridge, prefix: string) {
    const cursor = this.#cursors.get(prefix);
    this.#cursors.delete(prefix); // A cursor may have expired.
    const from = `${cursor ? "cursor" : "prefix"}=${encodeURIComponent(cursor ?? prefix)}`;
    const { records, next } = await client.read<{ records: LedgerRecord[]; next?: string }>(
      `/v1/state?${from}&limit=${RECORDS_IN_A_REVIEW}`,
    );
    if (next) this.#cursors.set(prefix, next);
    return records.flatMap(({ key, value, version }) => {
      const transaction = String(key).slice(prefix.length).split("/")[0] as Hex;
      return /^0x[0-9a-f]{64}$/.test(transaction) ? [{ transaction, value, version }] : [];
    });
  }

  async #openVotes({ self: { bridge }, ballots }: Round): Promise<Hint[]> {
    const page = await this.#nextPage(bridge, `${bridge.id}/votes/`);
    return page.flatMap(({ transaction, value, version }) => {
      const { set, hashes } = parseVotes(value);
      const own = set === ballots.set ? hashes[ballots.place] : undefined;
      const sources = [...hashes.keys()].filter((place) => hashes[place] && hashes[place] !== own);
      return sources.length > 0 ? [{ transaction, sources, version }] : [];
    });
  }

  async #requests({ self: { bridge }, final }: Round): Promise<Hint[]> {
    const page = await this.#nextPage(bridge, requestsOf(bridge));
    return page.flatMap(({ transaction, value, version }): Hint[] => {
      if (!/^\d{1,15}$/.test(String(value)) || Number(value) > final) return [];
      return [{ transaction, block: Number(value), sources: ["request"], version }];
    });
  }
}

/** A block that a scan has not reached is left to that scan. */
async function lookAt(round: Round, scans: Scan[], { transaction, block }: Hint): Promise<void> {
  round.counters.reviews++;
  const receipt = await round.reader.receipt(transaction, block);
  if (!receipt || receipt.block > round.final) return;
  const filters = scans.filter((scan) => receipt.block <= scan.scanned).map((scan) => scan.filter);
  await round.ballots.add(receipt, filters);
}
