// SPDX-License-Identifier: Apache-2.0
// Asks the ledger which sealed collections bind an account (docs/spec/sealed-guard.md).
import { toBytes, toHex } from "./bytes.js";
import { asFailure, NodeError } from "./errors.js";
import type { Nodes } from "./nodes.js";
import { askNodes, orAbsent } from "./reads.js";
import { fromBinary, isCiphertext, isHead, namesOf, toBinary } from "./seal_hazards.js";
import { pathOf, percent, questionOf } from "./subject.js";
import type { LedgerRecord } from "./types.js";

const HEAD_READERS_AT = 1265;
const HEAD_READER_BYTES = 72;
const KEPT_MS = 1000;
const RECORDS_MAX = 100;
const PAGES_MAX = 1000;
/** So many names are asked for one by one. */
const FEW_NAMES = 4;
/** The limits of /v1/seals. */
const NAMES_MAX = 256;
const CHARACTERS_MAX = 7000;
const ENDLESS =
  "cannot find out whether a key is in a sealed collection: the list of records does not end";

export interface FoundHead {
  owner: string;
  writer: string;
  readers: string[];
  value: Uint8Array;
}

export function readersOf(head: Uint8Array): string[] {
  const readers = [];
  for (let at = HEAD_READERS_AT; at < head.length; at += HEAD_READER_BYTES)
    readers.push(toHex(head.subarray(at, at + 32)));
  return readers;
}

const writerOf = (record: LedgerRecord) => record.writer ?? record.owner;
const isPlain = ({ value }: LedgerRecord) => value !== undefined && !isCiphertext(value);

function* splitIntoRequests(names: string[]): Generator<string[]> {
  const longest = names.reduce((most, { length }) => Math.max(most, length), 0);
  const count = Math.min(NAMES_MAX, Math.floor(CHARACTERS_MAX / (2 * longest + 1)));
  for (let at = 0; at < names.length; at += count) yield names.slice(at, at + count);
}

/** The answers that all checks of one second share, also while they are under way. */
export class SealSurvey {
  /** For each name, the request that covers it. */
  readonly #heads = new Map<string, Promise<Map<string, FoundHead>>>();
  readonly #bonds = new Map<string, Promise<boolean>>();
  readonly #reservations = new Map<string, Promise<boolean>>();
  #until = performance.now() + KEPT_MS;

  constructor(readonly nodes: Nodes) {}

  /** Whether a new check may use it. */
  get isCurrent(): boolean {
    return performance.now() < this.#until;
  }

  /** The heads of these names, and perhaps of others. */
  async findHeads(names: Set<string>): Promise<Map<string, FoundHead>> {
    for (const some of splitIntoRequests([...names].filter((name) => !this.#heads.has(name)))) {
      const request = this.#readHeads(some);
      for (const name of some) this.#heads.set(name, request);
    }
    const found = await Promise.all(new Set(Array.from(names, (name) => this.#heads.get(name))));
    return new Map(found.flatMap((heads) => [...(heads ?? [])]));
  }

  async hasCiphertext(key: string): Promise<boolean> {
    const record = await this.#read<LedgerRecord>(pathOf("state", fromBinary(key)), "no-such-key");
    return record !== undefined && isCiphertext(record.value);
  }

  async hasPlainValueOf(key: string, account: string): Promise<boolean> {
    const record = await this.#read<LedgerRecord>(pathOf("state", fromBinary(key)), "no-such-key");
    return record !== undefined && isPlain(record) && writerOf(record) === account;
  }

  /** Row 4 of the rule. */
  isReservedFor(name: string, { writer }: FoundHead): Promise<boolean> {
    const answer = this.#reservations.get(name) ?? this.#readReservation(name, writer);
    this.#reservations.set(name, answer);
    return answer;
  }

  /** Rows 5 to 9 of the rule. */
  takesPart(name: string, head: FoundHead, id: string): Promise<boolean> {
    const bond = this.#bonds.get(id + name) ?? this.#readBond(name, head, id);
    this.#bonds.set(id + name, bond);
    return bond;
  }

  #read<T>(path: string, absence = ""): Promise<T | undefined> {
    return this.#watch(
      orAbsent(askNodes(this.nodes, { ...questionOf<T>(path), mayBeOld: true }), absence),
    );
  }

  #watch<T>(answer: Promise<T>): Promise<T> {
    return answer.catch((error) => {
      this.#until = 0; // The next check asks again.
      throw error;
    });
  }

  /** Leaves out names without a head. Older nodes do not have this route. */
  async #sift(names: string[]): Promise<string[]> {
    if (names.length <= FEW_NAMES) return names;
    const path = `/v1/seals?names=${names.map((name) => toHex(fromBinary(name))).join(".")}`;
    const question = { ...questionOf<{ present: number[] }>(path), mayBeOld: true };
    const answer = await askNodes(this.nodes, question).catch(asFailure);
    return answer instanceof NodeError ? names : names.filter((_, i) => answer.present.includes(i));
  }

  /** With too few nodes a receipt proves the record, but only a read names its writer. */
  async #readRecord(key: Uint8Array): Promise<LedgerRecord | undefined> {
    const read = () => this.#read<LedgerRecord>(pathOf("state", key), "no-such-key");
    const narrow = this.nodes.stakes?.narrow;
    if (!narrow) return read();
    const proven = await this.#watch(narrow.record(this.nodes, key));
    return proven && { ...proven, writer: (await read())?.writer };
  }

  async #readHeads(names: string[]): Promise<Map<string, FoundHead>> {
    const heads = new Map<string, FoundHead>();
    const read = async (name: string) => {
      const record = await this.#readRecord(fromBinary(`${name}/.seal`));
      if (!record || !isHead(record.value)) return;
      const value = toBytes(record.value);
      const readers = readersOf(value);
      heads.set(name, { owner: record.owner, writer: writerOf(record), readers, value });
    };
    const left = await this.#sift(names);
    for (let at = 0; at < left.length; at += FEW_NAMES)
      await Promise.all(left.slice(at, at + FEW_NAMES).map(read));
    return heads;
  }

  async #readReservation(name: string, writer: string): Promise<boolean> {
    type Ties = { organisation?: string; members?: { account: string }[] };
    const path = pathOf("prefixes", fromBinary(`${name}/`));
    const owner = (await this.#read<{ owner: string }>(path, "no-such-prefix"))?.owner;
    if (!owner || owner === writer) return owner === writer;
    const [ofOwner, ofWriter] = await Promise.all(
      [owner, writer].map((id) => this.#read<Ties>(`/v1/accounts/${id}`, "unknown-account")),
    );
    const isMember = ofOwner?.members?.some(({ account }) => account === writer);
    return isMember || ofWriter?.organisation === owner;
  }

  /** Passes on the records below the name until one is enough. False: there are too many pages. */
  async #scan(
    name: string,
    filters: string,
    isEnough: (record: LedgerRecord) => boolean,
    pagesMax = PAGES_MAX,
  ): Promise<boolean> {
    let query = `prefix=${percent(fromBinary(`${name}/`))}${filters}`;
    for (let pages = 0; pages < pagesMax; pages++) {
      const page = await this.#read<{ records: LedgerRecord[]; next?: string }>(
        `/v1/state?${query}`,
      );
      if (page?.records.some(isEnough) || !page?.next) return true;
      query = `cursor=${encodeURIComponent(page.next)}&limit=1000`;
    }
    return false;
  }

  /** The first records below the name that the account owns and has written. */
  async #readWritten(name: string, account: string): Promise<LedgerRecord[]> {
    let written: LedgerRecord[] = [];
    const add = (record: LedgerRecord) => {
      if (writerOf(record) === account) written.push(record);
      return written.length === RECORDS_MAX;
    };
    const collect = (more: string, pagesMax?: number) => {
      written = [];
      return this.#scan(name, `&owner=${account}&limit=${RECORDS_MAX}${more}`, add, pagesMax);
    };
    let isWhole = (await collect("", 1)) || (await collect(`&writer=${account}`).catch(asFailure));
    // The nodes are too old for this filter, or have pruned a writer.
    if (isWhole instanceof NodeError) isWhole = await collect("");
    if (!isWhole) throw new NodeError(ENDLESS);
    return written;
  }

  async #wasPlainTable(name: string, manager: string): Promise<boolean> {
    let [plainSince, sealedSince, hasPassedHead] = [Infinity, Infinity, false];
    const wasTable = () => hasPassedHead && plainSince < sealedSince;
    const add = (record: LedgerRecord) => {
      const [rest, version] = [toBinary(record.key).slice(name.length), Number(record.version)];
      hasPassedHead ||= rest === "/.seal"; // The grants come before it.
      if (rest === "/.seal" || rest.startsWith("/.grant/"))
        sealedSince = Math.min(sealedSince, version);
      else if (!rest.includes("/.") && isPlain(record) && writerOf(record) !== manager)
        plainSince = Math.min(plainSince, version);
      return wasTable();
    };
    if (!(await this.#scan(name, "", add))) throw new NodeError(ENDLESS);
    return wasTable();
  }

  async #readBond(name: string, head: FoundHead, account: string): Promise<boolean> {
    const written = await this.#readWritten(name, account);
    const longerNames = ({ key }: LedgerRecord) =>
      namesOf(toBinary(key)).filter(({ length }) => length > name.length);
    const nested = await this.findHeads(new Set(written.flatMap(longerNames)));
    let [writesPlain, sealsNested] = [false, false];
    for (const record of written) {
      const managers = longerNames(record).flatMap((each) => nested.get(each)?.writer ?? []);
      if (managers.includes(account)) continue;
      if (!isCiphertext(record.value)) writesPlain = true;
      else if (managers.length === 0) return true;
      else if (!managers.includes(head.writer)) sealsNested = true;
    }
    if (writesPlain || sealsNested) return !writesPlain;
    if (!head.readers.includes(account)) return false;
    const keys = await this.#readWritten(`readers/${account}`, account);
    return keys.length > 0 && !(await this.#wasPlainTable(name, head.writer));
  }
}
