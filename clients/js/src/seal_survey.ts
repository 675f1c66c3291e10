// SPDX-License-Identifier: Apache-2.0
// Asks the ledger which sealed collections bind an account (docs/spec/sealed-guard.md).
import { toBytes, toHex } from "./bytes.js";
import { asFailure, NodeError } from "./errors.js";
import type { Nodes } from "./nodes.js";
import { encodeId } from "./operations.js";
import { askNodes, orAbsent } from "./reads.js";
import { fromBinary, isCiphertext, isHead, namesOf, toBinary } from "./seal_hazards.js";
import { pathOf, percent, questionOf } from "./subject.js";
import type { LedgerRecord } from "./types.js";

const HEAD_READERS_AT = 1265;
const HEAD_READER_BYTES = 72;
const KEPT_MS = 1000;
/** So many names are asked for one by one. */
const FEW_NAMES = 4;
/** The limits of /v1/seals. */
const NAMES_MAX = 256;
const CHARACTERS_MAX = 7000;

export interface FoundHead {
  owner: string;
  writer: string;
  readers: string[];
}

export function readersOf(head: Uint8Array): string[] {
  const readers = [];
  for (let at = HEAD_READERS_AT; at < head.length; at += HEAD_READER_BYTES)
    readers.push(toHex(head.subarray(at, at + 32)));
  return readers;
}

const writerOf = (record: LedgerRecord) => record.writer ?? record.owner;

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

  /** Rows 3 to 7 of the rule. */
  binds(name: string, head: FoundHead, account: string): Promise<boolean> {
    const id = toHex(encodeId(account));
    const bond = this.#bonds.get(id + name) ?? this.#readBond(name, head, id);
    this.#bonds.set(id + name, bond);
    return bond;
  }

  #read<T>(path: string, absence = ""): Promise<T | undefined> {
    return this.#watch(orAbsent(askNodes(this.nodes, questionOf<T>(path)), absence));
  }

  #watch<T>(answer: Promise<T>): Promise<T> {
    return answer.catch((error) => {
      this.#until = 0; // The next check asks again.
      throw error;
    });
  }

  /** Leaves out names without a head. Nodes up to version 0.4.0 do not have this route. */
  async #sift(names: string[]): Promise<string[]> {
    if (names.length <= FEW_NAMES) return names;
    const path = `/v1/seals?names=${names.map((name) => toHex(fromBinary(name))).join(".")}`;
    const question = questionOf<{ present: number[] }>(path);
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
      const readers = readersOf(toBytes(record.value));
      heads.set(name, { owner: record.owner, writer: writerOf(record), readers });
    };
    const left = await this.#sift(names);
    for (let at = 0; at < left.length; at += FEW_NAMES)
      await Promise.all(left.slice(at, at + FEW_NAMES).map(read));
    return heads;
  }

  async #readBond(name: string, head: FoundHead, account: string): Promise<boolean> {
    if (head.writer === account) return true;
    const prefix = fromBinary(`${name}/`);
    const page = await this.#read<{ records: LedgerRecord[] }>(
      `/v1/state?prefix=${percent(prefix)}&owner=${account}&limit=100`,
    );
    const written = page?.records.filter((record) => writerOf(record) === account) ?? [];
    const longerNames = ({ key }: LedgerRecord) =>
      namesOf(toBinary(key)).filter(({ length }) => length > name.length);
    const nested = await this.findHeads(new Set(written.flatMap(longerNames)));
    const own = written.filter((record) => !longerNames(record).some((each) => nested.has(each)));
    if (own.length > 0) return own.some(({ value }) => isCiphertext(value));
    if (head.readers.includes(account)) return true;
    return (await this.#read(pathOf("prefixes", prefix), "no-such-prefix")) !== undefined;
  }
}
