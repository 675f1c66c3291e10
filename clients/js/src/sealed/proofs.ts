// SPDX-License-Identifier: Apache-2.0
// Proves records and their authors by receipts (docs/spec/sealed.md, rule 1).

import { equal, type Text, toBytes, toHex } from "../bytes.js";
import { lacksTransaction } from "../contents.js";
import { isFresh, makeCurrencyCheck } from "../currency.js";
import { asFailure, demand, NodeError } from "../errors.js";
import { actorOf, type Effect } from "../operations.js";
import { type Proven, parseReceipt, prove, RETIRED, ReceiptError } from "../receipt.js";
import { queryOfSignedPart } from "../receipt_source.js";
import { pathOf, pathOfId, protectKey, questionOf } from "../subject.js";
import { eraOf, type Trust } from "../trust.js";
import { hashOf } from "./formats.js";
import { askForHashes, type Contact, questionOfVersions, type Source } from "./source.js";
import type { CachedPut, WriteCache } from "./write_cache.js";

const GIVES_MAX = 64;

export type ProvenRecord = Proven & { state: "present" | "absent" };
export type PresentRecord = Proven & { state: "present" };

/** A transaction with its receipt. `signedPart` is there if the receipt has no room for it. */
export interface Evidence {
  proven: Extract<Proven, { id: string }>;
  receipt: string;
  signedPart?: Uint8Array;
}

export interface Put {
  key: Uint8Array;
  value: Uint8Array;
  author: string;
}

/** The puts that are the last write of their key. */
export function lastPuts({
  operations,
  account,
}: {
  operations: Effect[];
  account: string;
}): Put[] {
  const puts = new Map<string, Put>();
  for (const op of operations) {
    if (op.op !== "put" && op.op !== "delete") continue;
    const key = toBytes(op.key);
    puts.delete(key.join());
    if (op.op === "put")
      puts.set(key.join(), { key, value: toBytes(op.value), author: actorOf(op, account) });
  }
  return [...puts.values()];
}

/** A version of a record whose PUT is to be proven. */
export interface Wanted {
  key: Uint8Array;
  hash: string;
  version: number;
  /** Missing if a list has given only the hash. */
  value?: Uint8Array;
  /** As the nodes agree on them. */
  owner?: string;
  writer?: string;
}

/** A put from the cache has no `evidence`. */
type FoundPut = CachedPut & { evidence?: Evidence };

/** Undefined: the value is deleted or pruned. */
export const valueHashOf = (entry: { value?: Text; value_sha256?: string }) =>
  entry.value === undefined ? entry.value_sha256 : hashOf(toBytes(entry.value));

function putIn(evidence: Evidence, { key, hash, version }: Wanted): FoundPut | undefined {
  if (evidence.proven.commit_index !== version) return undefined;
  const put = lastPuts(evidence.proven).find((each) => equal(each.key, key));
  return put && hashOf(put.value) === hash ? { ...put, evidence } : undefined;
}

const givenKeys = ({ proven }: Evidence) =>
  proven.operations.flatMap((op) => (op.op === "give" ? [toBytes(op.key as Text)] : []));

/** Keeps the writes of a transaction for the keys that a list reaches after this one. */
function keepLaterWrites(cache: WriteCache, evidence: Evidence, reached: Uint8Array): void {
  const { proven } = evidence;
  const isLater = (key: Uint8Array) => toHex(key) > toHex(reached);
  for (const { key, value, author } of lastPuts(proven))
    if (isLater(key)) cache.addPut(proven.commit_index, key, value, author);
  for (const key of givenKeys(evidence).filter(isLater))
    cache.addGive(proven.commit_index, key, proven.id);
}

/** What `check` throws is the fault of the node that has sent the receipt. */
function judge<T>(node: Contact, check: () => T): T {
  try {
    return check();
  } catch (error) {
    const lacksQuorum = error instanceof ReceiptError && error.step === "quorum";
    const message = `the receipt of ${node.url} fails: ${(error as Error).message}`;
    throw new NodeError(message, 200, lacksQuorum ? "no-quorum" : "bad-receipt");
  }
}

export class Proofs {
  /** Values that are read one after the other often come from one transaction. */
  #last?: { evidence: Evidence; trust: Trust };

  constructor(readonly source: Source) {}

  get trust(): Trust {
    return this.source.receipts.trust as Trust; // a Collection is not opened without one
  }

  /** The newest one of the trust file. */
  get era(): number {
    const { committees } = this.trust;
    return eraOf(committees[committees.length - 1].epoch);
  }

  /** Today's validators sign every receipt on request, so an honest node needs no retired keys. */
  #prove(text: string, signedPart?: Uint8Array): Proven {
    const proven = prove(parseReceipt(text), this.trust, signedPart);
    if (proven.retired || eraOf(proven.epoch) !== this.era)
      throw new ReceiptError("quorum", RETIRED);
    demand(proven.state !== "balance" && proven.state !== "contract", "it is about something else");
    return proven;
  }

  #fetch(node: Contact, path: string): Promise<string> {
    return node.ask({ path, wait: 2, read: (text) => text });
  }

  /**
   * A receipt that is as current as a read. Where nodes cannot agree, the newest of theirs.
   * @param since The receipt is of this commit or a later one.
   * @param fresh It is at most 2 minutes old.
   */
  async record(key: Uint8Array, { since = 0, fresh = false } = {}): Promise<ProvenRecord> {
    const { nodes } = this.source;
    const checkCurrency = await makeCurrencyCheck(nodes.careful);
    const count = nodes.all.length < 3 || nodes.stakes?.narrow ? "enough" : "one";
    const all = await this.source.gather(count, async (node) => {
      const text = await this.#fetch(node, protectKey(pathOf("receipts", key)));
      const record = judge(node, () => {
        const proven = this.#prove(text);
        demand("key" in proven && equal(toBytes(proven.key), key), "it is about something else");
        return proven;
      });
      if (record.commit_index < since)
        throw new NodeError(`${node.url} has not reached commit ${since}`, 202, "behind");
      if (fresh && !isFresh(record.timestamp_ms))
        throw new NodeError(`the receipt of ${node.url} is over 2 minutes old`, 200, "too-old");
      await checkCurrency(node, record);
      return record;
    });
    return all.reduce((newest, each) => (each.commit_index > newest.commit_index ? each : newest));
  }

  async #askEvidence(node: Contact, id: string): Promise<Evidence> {
    const path = pathOfId("transactions", id);
    const receipt = await this.#fetch(node, `${path}/receipt`);
    const signedPart = judge(node, () => lacksTransaction(parseReceipt(receipt).extra))
      ? await node.ask(queryOfSignedPart(id))
      : undefined;
    return judge(node, () => {
      const proven = this.#prove(receipt, signedPart);
      demand("id" in proven && proven.id === id, "it is about something else");
      return { proven, receipt, signedPart };
    });
  }

  async transaction(id: string): Promise<Evidence> {
    return (await this.source.gather("one", (node) => this.#askEvidence(node, id)))[0];
  }

  /** Which transaction has made this version. A cursor must not lie beyond the newest commit. */
  async #askId(node: Contact, { key, version, value }: Wanted): Promise<string> {
    const ask = async (below?: number) => {
      const question = questionOfVersions(key, below, 1);
      return (await (value ? node.ask(question) : askForHashes(question, node.ask))).items.at(0);
    };
    let entry = await ask();
    if (entry && entry.version > version) entry = await ask(version + 1);
    if (entry?.version !== version)
      throw new NodeError(`${node.url} does not have version ${version}`, 202, "behind");
    if (entry.transaction) return entry.transaction;
    throw new NodeError(`${node.url} has pruned commit ${version}`, 410, "pruned");
  }

  /** Proves that a PUT of this value has made this version. Undefined: a GIVE has made it. */
  async #findWrite(wanted: Wanted, cache?: WriteCache): Promise<FoundPut | undefined> {
    const { key, hash, version, owner, writer = owner } = wanted;
    const { trust } = this;
    const last = this.#last?.trust === trust ? this.#last.evidence : undefined;
    const known = cache ? cache.takePut(version, key, hash, writer) : last && putIn(last, wanted);
    if (known) return known;
    const [evidence] = await this.source.gather("one", async (node) => {
      const id = await this.#askId(node, wanted);
      if (cache?.knowsGive(version, key, id)) return "given";
      const found = await this.#askEvidence(node, id);
      const fits = putIn(found, wanted) || givenKeys(found).some((given) => equal(given, key));
      judge(node, () => demand(fits && found.proven.commit_index === version, "it is another one"));
      return found;
    });
    if (evidence === "given") return undefined;
    this.#last = { evidence, trust };
    if (cache) keepLaterWrites(cache, evidence, key);
    return putIn(evidence, wanted);
  }

  /** Whether this account has written this version. Throws NodeError "pruned" if no node knows. */
  async isWrittenBy(record: PresentRecord, account: string) {
    if (record.owner !== account) return false;
    const [key, value] = [toBytes(record.key), toBytes(record.value)];
    const put = await this.#findWrite({ key, value, hash: hashOf(value), version: record.version });
    return put?.author === account;
  }

  /** If the nodes name the writer of a given record, one can lead to its PUT in the cache. */
  async #findPutOfWriter(wanted: Wanted, cache?: WriteCache) {
    if (!cache || !wanted.writer || wanted.value) return undefined;
    const question = questionOfVersions(wanted.key, wanted.version, 1);
    const [{ items }] = await this.source.gather("one", (node) => askForHashes(question, node.ask));
    const put = items[0] && cache.takePut(items[0].version, wanted.key, wanted.hash, wanted.writer);
    return put?.author === wanted.writer ? put : undefined;
  }

  async #findPutBeforeGives(wanted: Wanted, cache?: WriteCache) {
    let count = 0;
    for await (const older of this.source.history(wanted.key, wanted.version, !wanted.value)) {
      const hash = valueHashOf(older);
      const hasValue = hash === undefined ? older.given : hash === wanted.hash;
      if (!hasValue || count++ === GIVES_MAX) break;
      const put = await this.#findWrite({ ...wanted, version: older.version }, cache);
      if (put) return put;
    }
    return undefined;
  }

  /** Fetches a value for which the cache had no room. */
  async #fetchValue({ key, hash, version }: Wanted): Promise<Uint8Array> {
    const check = (record: { value: Text }) => {
      demand(valueHashOf(record) === hash, "it sends another value than the transaction has");
      return record;
    };
    const question = questionOf(`${pathOf("state", key)}?at=${version}`, check);
    return toBytes((await this.source.gather("one", (node) => node.ask(question)))[0].value);
  }

  /**
   * The PUT of the value of this version, perhaps before some GIVEs.
   * Undefined: the history does not name it, as when it shares its commit with a GIVE.
   */
  async findPut(wanted: Wanted, cache?: WriteCache) {
    const isGiven = cache?.knowsGive(wanted.version, wanted.key);
    const put: FoundPut | undefined =
      (isGiven ? await this.#findPutOfWriter(wanted, cache) : undefined) ??
      (await this.#findWrite(wanted, cache)) ??
      (isGiven ? undefined : await this.#findPutOfWriter(wanted, cache)) ??
      (await this.#findPutBeforeGives(wanted, cache));
    if (!put) return undefined;
    const value = put.value ?? wanted.value ?? (await this.#fetchValue(wanted));
    return { ...put, key: wanted.key, value };
  }
}

/** For `catch`: "pruned" is a result, and every other error goes to the caller. */
export function asPruned(error: unknown): "pruned" {
  if (asFailure(error).result !== "pruned") throw error;
  return "pruned";
}
