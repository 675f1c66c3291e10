// SPDX-License-Identifier: Apache-2.0
// The half of an attestor that votes for final events (docs/spec/attestor-events.md).
import type { Self } from "./attestor.js";
import { Ballots } from "./ballots.js";
import type { Attestor } from "./bridge.js";
import { clock } from "./clock.js";
import { log } from "./errors.js";
import type { Filter } from "./filters.js";
import { LogReader } from "./logs.js";
import { Reporter } from "./reports.js";
import { Reviewer } from "./reviews.js";
import { attempt, type Counters, type Round } from "./round.js";
import { Scan } from "./scan.js";

/** Ethereum has a block every 12 seconds, and a final one every 6.4 minutes. */
const NEWEST_STALLED_MS = 60_000;
const FINAL_STALLED_MS = 1_800_000;

export class Voter {
  readonly counters: Counters = {
    votes: 0,
    missed: 0,
    settled: 0,
    reviews: 0,
    reports: 0,
    throttled: 0,
  };
  /** `scanned` is that of the slowest filter, and `openBlocks` the sum over all. */
  readonly gauges = { final: 0, scanned: 0, openBlocks: 0, stalled: false };
  readonly #self: Self;
  readonly #reader: LogReader;
  #set?: number;
  #reviewer = new Reviewer();
  #reporter = new Reporter();
  #finalSince = clock.now();
  #newest = { hash: "", due: 0 };

  constructor(self: Self) {
    this.#self = self;
    this.#reader = new LogReader(self.bridge.evm);
  }

  /** Does a part of the work up to this final block. Returns whether there is more. */
  async work(final: number): Promise<boolean> {
    const [self, reader, { counters, gauges }] = [this.#self, this.#reader, this];
    const set = await self.bridge.json<number>("set");
    const attestors = await self.bridge.json<Attestor[]>(`set/${set}`);
    const place = attestors.findIndex(({ account }) => account === self.account);
    if (place < 0)
      throw new Error(
        `the account is not in set ${set}; after a change of its key, give --account`,
      );
    const round: Round = { self, final, reader, counters, ballots: new Ballots(self, set, place) };
    const filters = await self.bridge.json<Filter[]>("filters");
    const scans = filters.map((filter) => new Scan(round, filter));
    if (set !== this.#set) {
      // Votes and reports count only in their set.
      for (const scan of scans) scan.wake();
      [this.#set, this.#reviewer, this.#reporter] = [set, new Reviewer(), new Reporter()];
    }
    try {
      return await this.#run(round, scans);
    } finally {
      counters.votes += round.ballots.sent;
      counters.throttled = reader.throttled;
      gauges.scanned = Math.min(final, ...scans.map((scan) => scan.scanned));
      const open = scans.flatMap((scan) => scan.open);
      gauges.openBlocks = open.reduce((sum, { first, last }) => sum + last - first + 1, 0);
    }
  }

  async #run(round: Round, scans: Scan[]): Promise<boolean> {
    let hasMore = false;
    this.#reader.forgetHeaders();
    await attempt(round, () => this.#checkStall(round.final));
    await attempt(round, () => this.#reporter.read(round, scans));
    for (const scan of scans) await attempt(round, () => scan.readNew());
    await attempt(round, () => this.#reviewer.review(round, scans));
    for (const scan of scans) hasMore = (await scan.readOpen()) || hasMore;
    await attempt(round, () => this.#reporter.write(round, scans));
    if (round.failure) throw round.failure;
    return hasMore;
  }

  /** Logs once when the node stops getting blocks, and once when it has a new final one. */
  async #checkStall(final: number): Promise<void> {
    const { gauges } = this;
    if (final > gauges.final) {
      if (gauges.stalled) log("info", "advancing", `final=${final}`);
      [gauges.final, gauges.stalled, this.#finalSince] = [final, false, clock.now()];
    }
    if (gauges.stalled || clock.now() < this.#newest.due) return;
    const { hash } = await this.#reader.header("latest");
    const limitMs = hash === this.#newest.hash ? NEWEST_STALLED_MS : FINAL_STALLED_MS;
    this.#newest = { hash, due: clock.now() + NEWEST_STALLED_MS };
    gauges.stalled = clock.now() - this.#finalSince >= limitMs;
    const text = "the EVM node gets no new final blocks; check that it is in sync";
    if (gauges.stalled) log("warn", "stalled", `final=${final} text="${text}"`);
  }
}
