// SPDX-License-Identifier: Apache-2.0
// The progress of a bridge in the ledger: each attestor reports the blocks whose events have all
// arrived (docs/spec/attestor-events.md). Reports are plain records, so old contracts work, too.
import { keccak256, stringToBytes, verifyMessage } from "viem";
import type { Self } from "./attestor.js";
import type { Attestor, Bridge } from "./bridge.js";
import { clock, dueAfter, HOUR_MS } from "./clock.js";
import { type LedgerRecord, NodeError } from "./creto.js";
import { log } from "./errors.js";
import type { Block } from "./evm.js";
import type { Filter } from "./filters.js";
import { attempt, type Round } from "./round.js";
import type { Scan } from "./scan.js";
import { agreed, type Range } from "./spans.js";

const READ_MS = 60_000;
const SETS_READ = 8;
const CANDIDATES_MAX = 10;
const PAGES_MAX = 100;
/** A record has 8 KiB. */
const RANGES_MAX = 200;
const RANGES_OF_A_FILTER_MAX = 16;
/** Less progress than this is not worth a fee. */
const BLOCKS_LEAST = 100;
const TRANSACTIONS_LEAST = 16;

export interface Report {
  /** A final block, which pins the branch. No range goes beyond it. */
  block: Block;
  /** By the tag of each filter. */
  done: Record<string, Range[]>;
}

type Stored = Report & { version: number };

export const tagOf = ({ address, topics, from }: Filter): string =>
  keccak256(stringToBytes(JSON.stringify([address, topics, from]))).slice(2, 18);

const folderOf = (bridge: Bridge, set: number, account: string) =>
  `evm/${bridge.id}/progress/${set}/${account}/`;

const sizeOf = ([first, last]: Range) => last - first + 1;

function isSound({ block, done }: Report): boolean {
  const isBlock = (number: number) => Number.isSafeInteger(number) && number >= 0;
  const isRange = ([first, last]: Range) =>
    isBlock(first) && isBlock(last) && first <= last && last <= block.number;
  const areRanges = (ranges: Range[]) =>
    ranges.length <= RANGES_OF_A_FILTER_MAX && ranges.every(isRange);
  return isBlock(block.number) && Object.values(done).every(areRanges);
}

/** Undefined: the record is malformed, or this attestor has not signed it. */
async function parseReport(record: LedgerRecord, folder: string, { address }: Attestor) {
  try {
    const { block, done, signature } = JSON.parse(String(record.value));
    const message = folder + JSON.stringify({ block, done });
    const report: Stored = { block, done, version: record.version };
    const isValid = isSound(report) && (await verifyMessage({ address, message, signature }));
    return isValid ? report : undefined;
  } catch {
    return undefined;
  }
}

/** Strangers can fill the folder, and a page ends after 10,000 records of other writers. */
async function candidatesOf({ client }: Bridge, folder: string, account: string) {
  const list = (query: string) =>
    client.read<{ records: LedgerRecord[]; next?: string }>(
      `/v1/state?${query}&limit=${CANDIDATES_MAX}`,
    );
  let page = await list(`prefix=${folder}&writer=${account}`).catch((error) => {
    // A node of version 0.4.0 does not know writers.
    if (error instanceof NodeError) return list(`prefix=${folder}&owner=${account}`);
    throw error;
  });
  for (let pages = 1; page.records.length === 0 && page.next && pages < PAGES_MAX; pages++)
    page = await list(`cursor=${encodeURIComponent(page.next)}`);
  return page.records;
}

async function reportOf(bridge: Bridge, set: number, attestor: Attestor) {
  const folder = folderOf(bridge, set, attestor.account);
  for (const record of await candidatesOf(bridge, folder, attestor.account)) {
    const report = await parseReport(record, folder, attestor);
    if (report) return report;
  }
  return undefined;
}

/** The report of each place in a set, if any. */
export async function reportsOf(bridge: Bridge, set: number): Promise<(Stored | undefined)[]> {
  const reports = [];
  for (const attestor of await bridge.json<Attestor[]>(`set/${set}`))
    reports.push(await reportOf(bridge, set, attestor));
  return reports;
}

export async function writeReport(self: Self, set: number, { block, done }: Report): Promise<void> {
  const { bridge, account, evmKey } = self;
  const folder = folderOf(bridge, set, account);
  // A key that others could predict, they could take first.
  const key = folder + keccak256(await evmKey.signMessage({ message: folder })).slice(2, 18);
  const signature = await evmKey.signMessage({ message: folder + JSON.stringify({ block, done }) });
  const value = JSON.stringify({ block, done, signature });
  const transaction = await bridge.client.sign(self.key, [{ op: "put", key, value }], { account });
  const { state, result } = await bridge.client.submit(transaction);
  if (state !== "final") throw new Error(`the report ${key} has failed in Creto: ${result}`);
}

/** Adopts what more than a third of a set reports. False: no quorum has reported. */
async function adoptFrom(round: Round, scans: Scan[], set: number): Promise<boolean> {
  const { bridge } = round.self;
  const reports = await reportsOf(bridge, set);
  // The keys of a retired set may have been stolen since.
  const end = set === round.ballots.set ? Infinity : (await bridge.get(`set/${set + 1}`))?.version;
  const valid: Report[] = [];
  for (const report of reports) {
    if (!report || report.version >= (end ?? 0) || report.block.number > round.final) continue;
    const header = await attempt(round, () => round.reader.header(report.block.number));
    if (header && header.hash.toLowerCase() === report.block.hash) valid.push(report);
  }
  const least = Math.floor(reports.length / 3) + 1;
  for (const scan of scans) {
    const lists = valid.map(({ done }) => done[tagOf(scan.filter)] ?? []);
    scan.adopt(agreed(lists, least));
  }
  return 3 * valid.length > 2 * reports.length;
}

/** Reads and writes the reports while one set is the newest. */
export class Reporter {
  #readDue = 0;
  #writeDue = 0;
  #tries = 0;
  /** How many blocks were done at the last report, and how many transactions at the last try. */
  #blocks?: number;
  #settled = 0;

  async read(round: Round, scans: Scan[]): Promise<void> {
    if (clock.now() < this.#readDue) return;
    const newest = round.ballots.set;
    for (let set = newest; set > Math.max(0, newest - SETS_READ); set--)
      if (await adoptFrom(round, scans, set)) break;
    this.#readDue = clock.now() + READ_MS;
  }

  async write(round: Round, scans: Scan[]): Promise<void> {
    const { self, reader, ballots, counters } = round;
    const isBusy = counters.settled >= this.#settled + TRANSACTIONS_LEAST;
    if (clock.now() < this.#writeDue && !isBusy) return;
    const room = Math.min(RANGES_OF_A_FILTER_MAX, Math.floor(RANGES_MAX / scans.length));
    const largest = (scan: Scan) => scan.done.sort((a, b) => sizeOf(b) - sizeOf(a)).slice(0, room);
    const done = Object.fromEntries(scans.map((scan) => [tagOf(scan.filter), largest(scan)]));
    const ranges = Object.values(done).flat();
    const blocks = ranges.reduce((sum, range) => sum + sizeOf(range), 0);
    const change = this.#blocks === undefined ? Infinity : Math.abs(blocks - this.#blocks);
    if (blocks === 0 || change < (isBusy ? 1 : BLOCKS_LEAST)) return;

    this.#writeDue = dueAfter(this.#tries++, HOUR_MS);
    this.#settled = counters.settled;
    const number = Math.max(...ranges.map(([, last]) => last));
    const hash = (await reader.header(number)).hash.toLowerCase() as Block["hash"];
    await writeReport(self, ballots.set, { block: { number, hash }, done });
    this.#blocks = blocks;
    counters.reports++;
    log("info", "reported", `block=${number}`);
  }
}
