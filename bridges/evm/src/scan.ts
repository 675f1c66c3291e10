// SPDX-License-Identifier: Apache-2.0
// Searches the chain for the events of one filter (docs/spec/attestor-events.md). Each block up to
// `scanned` is either done or in an open span, so no failure or crash skips one.
import { positionsOf, recordsOf } from "./ballots.js";
import { clock, dueAfter } from "./clock.js";
import { log } from "./errors.js";
import { type Filter, matches, mayMatch } from "./filters.js";
import { isRefusal, type Sighting } from "./logs.js";
import { attempt, type Round } from "./round.js";
import { bounded, type Check, type Range, type Span, without } from "./spans.js";

/** So many of the newest final blocks come first, and are also compared with their blooms. */
const NEW_BLOCKS = 64;
/** These two bound how long old blocks can delay new ones. */
const SPANS_IN_A_ROUND = 4;
const TRANSACTIONS_IN_A_STEP = 50;
const PAUSE_MS_MAX = 600_000;

function later([first, last]: Range, check: Check, tries = 0): Span {
  return { first, last, check, tries, due: dueAfter(tries, PAUSE_MS_MAX) };
}

const unread = (range: Range): Span => ({ ...later(range, "twice"), due: 0 });

export class Scan {
  readonly #round: Round;
  readonly #name: string;

  constructor(
    round: Round,
    readonly filter: Filter,
  ) {
    this.#round = round;
    this.#name = JSON.stringify(filter);
  }

  get scanned(): number {
    return this.#round.self.progress.saved.scanned[this.#name] ?? this.filter.from - 1;
  }

  /** A folder of version 0.4.0 does not say whether its events have arrived. */
  get open(): Span[] {
    const { open } = this.#round.self.progress.saved;
    return open?.[this.#name] ?? bounded([unread([this.filter.from, this.scanned])]);
  }

  get done(): Range[] {
    const open = this.open.map(({ first, last }): Range => [first, last]);
    const all = bounded([unread([this.filter.from, this.scanned])]);
    return without(all, open).map(({ first, last }) => [first, last]);
  }

  #save(open: Span[], scanned = this.scanned): void {
    const { progress } = this.#round.self;
    progress.saved.open = { ...progress.saved.open, [this.#name]: bounded(open) };
    progress.saved.scanned[this.#name] = scanned;
    progress.save();
  }

  /** Leaves the blocks up to this one to `readOpen`. */
  #skipTo(block: number): void {
    if (block > this.scanned) this.#save([...this.open, unread([this.scanned + 1, block])], block);
  }

  /** Takes these final blocks as done. New blocks after a gap are left to `readNew`. */
  adopt(done: Range[]): void {
    if (done.length === 0) return;
    this.#skipTo(this.#round.final - NEW_BLOCKS);
    for (const [first, last] of done) if (first <= this.scanned + 1) this.#skipTo(last);
    this.#save(without(this.open, done));
  }

  /** Makes all open spans due. */
  wake(): void {
    this.#save(this.open.map((span) => ({ ...span, tries: 0, due: 0 })));
  }

  /** Votes for the events of the newest final blocks. */
  async readNew(): Promise<void> {
    const { final, reader, ballots } = this.#round;
    this.#skipTo(final - NEW_BLOCKS);
    while (this.scanned < final) {
      const [first, last] = [this.scanned + 1, Math.min(final, this.scanned + reader.width)];
      const sightings = await this.#sightings(first, last);
      if (!sightings && first < last) continue;
      await this.#voteForAll(sightings ?? []);
      await ballots.flush();
      this.#save([...this.open, later([first, last], "blooms")], last);
    }
  }

  /** Checks some of the open spans. Returns whether more are due. */
  async readOpen(): Promise<boolean> {
    for (let step = 0; ; step++) {
      const [span] = this.open
        .filter(({ due, last }) => due <= clock.now() && last <= this.#round.final)
        .sort((a, b) => a.due - b.due);
      if (!span || step === SPANS_IN_A_ROUND) return span !== undefined;
      const range: Range = [span.first, span.last];
      const rest = await attempt(this.#round, () => this.#check(span));
      const others = without(this.open, [range]);
      this.#save([...others, ...(rest ?? [later(range, span.check, span.tries + 1)])]);
    }
  }

  /** Undefined: the node refuses this range, and the reader's width has shrunk. */
  async #sightings(first: number, last: number): Promise<Sighting[] | undefined> {
    try {
      return await this.#round.reader.sightings(this.filter, first, last);
    } catch (error) {
      if (!isRefusal(error)) throw error;
      if (first === last) this.#round.failure ??= error;
      return undefined;
    }
  }

  /** Checks the end of a span, because nodes forget old blocks first. Returns what stays open. */
  async #check(span: Span): Promise<Span[]> {
    const { last, check, tries } = span;
    const width = Math.min(this.#round.reader.width, check === "blooms" ? NEW_BLOCKS : Infinity);
    const asked = Math.max(span.first, last - width + 1);
    const answer = await this.#sightings(asked, last);
    if (!answer && asked < last) return this.#check(span);

    const first = answer?.at(-TRANSACTIONS_IN_A_STEP)?.block ?? asked;
    const sightings = (answer ?? []).filter(({ block }) => block >= first);
    const waiting = await this.#voteForAll(sightings);
    if (check === "blooms" || !answer) {
      for (let block = first; block <= last; block++) {
        const isDone = await attempt(this.#round, () => this.#checkBloom(block, answer));
        if (!isDone) waiting.add(block);
      }
    }
    await this.#round.ballots.flush();

    // A node that has pruned this block will refuse the earlier ones, too.
    const earlier = answer
      ? { ...span, last: first - 1, due: clock.now() }
      : later([span.first, first - 1], check, tries + 1);
    const again = [...waiting].map((block) => later([block, block], "blooms", tries + 1));
    const second = check === "twice" && answer ? [later([first, last], "once")] : [];
    const taken = [...waiting].map((block): Range => [block, block]);
    return [earlier, ...again, ...without(second, taken)];
  }

  /** Returns the blocks with an event that has not arrived. */
  async #voteForAll(sightings: Sighting[]): Promise<Set<number>> {
    const waiting = new Set<number>();
    for (const sighting of sightings) {
      if (await attempt(this.#round, () => this.#voteFor(sighting))) this.#round.counters.settled++;
      else waiting.add(sighting.block);
    }
    return waiting;
  }

  /** Returns whether the events have arrived. If not, their positions come from the receipt. */
  async #voteFor({ transaction, block, count }: Sighting): Promise<boolean> {
    const { self, reader, ballots } = this.#round;
    const records = await recordsOf(self.bridge, "in", transaction);
    const arrived = [...records.values()].filter((value) => {
      const event = JSON.parse(String(value));
      return matches(this.filter, { ...event, blockNumber: event.block });
    });
    if (arrived.length >= count) return true;

    const receipt = await reader.receipt(transaction, block);
    if (receipt?.block !== block)
      throw new Error(`the EVM node has no final receipt of ${transaction}`);
    if (receipt.logs.filter((each) => matches(this.filter, each)).length < count)
      throw new Error(`logs are missing in the EVM node's receipt of ${transaction}`);
    return ballots.add(receipt, [this.filter]);
  }

  /**
   * Votes for the events that eth_getLogs has left out or refused. Returns whether those have
   * arrived. Some chains leave their blooms empty, so a bloom alone never rules out an event.
   */
  async #checkBloom(block: number, sightings?: Sighting[]): Promise<boolean> {
    const { reader, ballots, counters } = this.#round;
    const { logsBloom } = await reader.header(block);
    const isInBloom = mayMatch(this.filter, logsBloom);
    if (sightings && !isInBloom) return true;
    let [hasLogs, haveArrived] = [false, true];
    for await (const receipt of reader.receiptsOf(block)) {
      const { transaction } = receipt;
      hasLogs ||= receipt.logs.length > 0;
      const seen = sightings?.find((each) => each.transaction === transaction)?.count ?? 0;
      if (positionsOf(receipt, [this.filter]).length <= seen) continue;
      counters.missed++;
      log("warn", "missed", `transaction=${transaction} block=${block}`);
      if (!(await ballots.add(receipt, [this.filter]))) haveArrived = false;
    }
    if (isInBloom && !hasLogs)
      throw new Error(`logs are missing in the EVM node's receipts of block ${block}`);
    return haveArrived;
  }
}
