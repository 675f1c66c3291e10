// SPDX-License-Identifier: Apache-2.0
// Reads records so that hostile nodes can neither invent nor hide one. What proves itself is taken
// from enough nodes to include an honest one, and everything else needs as many that agree.
import { parseJson, type Text, toBytes, toHex } from "../bytes.js";
import { asFailure, demand, mostTelling, NodeError } from "../errors.js";
import type { Nodes, Peer, Query } from "../nodes.js";
import { mayRefuseParameter } from "../older.js";
import { poll } from "../poll.js";
import { askNodes, explainTooFew, orAbsent, type Question } from "../reads.js";
import { type ReceiptSource, UPDATES_MAX } from "../receipt_source.js";
import { NOWHERE } from "../rule.js";
import type { Json } from "../shape.js";
import { isText } from "../steps.js";
import { pathOf, percent, questionOf } from "../subject.js";
import { pause, unlessAborted } from "../tasks.js";
import type { LedgerRecord, RecordVersion } from "../types.js";
import { hashOf } from "./formats.js";

const SHORT_LIST_PAGES_MAX = 16;
const EMPTY_PAGES_MAX = 256; // in a row
/** A node ends a page after 20 ms, so nodes would disagree on long ones. */
const AGREED_PAGE_ITEMS = 32;
const FEW_NODES = 4; // so many may all send a page of hashes
const ID = /^[0-9a-f]{64}$/;

export interface Page<Item> {
  items: Item[];
  next?: string;
  first_commit?: number;
  gap?: unknown;
}

/** One node, for the requests of one attempt. */
export interface Contact {
  url: string;
  ask<T>(query: Query<T>): Promise<T>;
}

export type Listed = LedgerRecord[] | AsyncIterable<LedgerRecord>;

const isVersion = (version: number) => Number.isSafeInteger(version) && version > 0;
/** A node that lags may not have a record yet that another one has proven. */
const mayPass = ({ isTransient, result }: NodeError) =>
  isTransient || result === "no-such-key" || result === "no-such-commit";
const hexOf = (text: Text | Uint8Array) => toHex(toBytes(text));

/** A record or a version has no value and no owner if it is pruned or deleted. */
function checkEntry({ version, value, owner, transaction }: RecordVersion): void {
  const hasIds = [owner, transaction].every((id) => id === undefined || ID.test(id));
  demand(
    isVersion(version) && (value === undefined || isText(value)) && hasIds,
    "it sends a malformed record",
  );
}

/** `check` throws if an item is wrong or does not follow the one before it. */
function questionOfPage<Item>(
  path: string,
  member: string,
  check: (item: Item, before?: Item) => void,
  last?: Item,
): Question<Page<Item>> {
  const read = (page: Page<Item>) => {
    const items = (page as unknown as Record<string, Item[]>)[member];
    demand(Array.isArray(items) && items.length <= 1000, "it sends no page of a list");
    for (const [i, item] of items.entries()) check(item, items[i - 1] ?? last);
    return { ...page, items };
  };
  return { ...questionOf(path, read), wait: 2 };
}

function questionOfRecords(prefix: Uint8Array, query: string, last?: LedgerRecord) {
  const check = (record: LedgerRecord, before?: LedgerRecord) => {
    checkEntry(record);
    const key = hexOf(record.key);
    demand(key.startsWith(toHex(prefix)), "its answer is about something else");
    demand(!before || hexOf(before.key) < key, "its records are not in order");
  };
  return questionOfPage(`/v1/state?${query}`, "records", check, last);
}

/** The versions before `below`, or all of them. */
export function questionOfVersions(key: Uint8Array, below: number | undefined, limit: number) {
  const check = (entry: RecordVersion, before?: RecordVersion) => {
    checkEntry(entry);
    demand(!before || entry.version < before.version, "its versions are not in order");
  };
  const path = `${pathOf("history", key)}?limit=${limit}${below ? `&cursor=${below}` : ""}`;
  return questionOfPage<RecordVersion>(
    path,
    "versions",
    check,
    below ? { version: below } : undefined,
  );
}

/** Asks for the hashes of values. Older nodes refuse that, and are asked again without. */
export async function askForHashes<T>(
  question: Question<T>,
  ask: (question: Question<T>) => Promise<T>,
): Promise<T> {
  try {
    return await ask({ ...question, path: `${question.path}&hashes=1` });
  } catch (error) {
    if (!(error instanceof NodeError) || !mayRefuseParameter(error)) throw error;
    return ask(question);
  }
}

export class Source {
  constructor(
    readonly nodes: Nodes,
    readonly receipts: ReceiptSource,
  ) {}

  // ---- what proves itself ----

  /** The results of one node, or of enough. Without a context, fewer do if the others fail. */
  async gather<T>(count: "one" | "enough", attempt: (node: Contact) => Promise<T>): Promise<T[]> {
    const deadline = performance.now() + this.receipts.timeoutMs;
    const hear = async (asker: Nodes, node: Peer) => {
      const found = await attempt({ url: node.url, ask: (query) => asker.ask(node, query) }).catch(
        asFailure,
      );
      if (!(found instanceof NodeError)) return { node, height: NOWHERE, value: found };
      node.note("failure", performance.now());
      return { node, height: NOWHERE, error: found };
    };
    await this.receipts.updateOldTrust(this.nodes.signal);
    for (let updates = 0; ;) {
      const survey = { hear, isSingle: count === "one" };
      const { agreed, replies, errors: failures } = await poll<T>(this.nodes.paired, survey);
      if (agreed.length > 0) return agreed.map(({ value }) => value as T);
      if (replies.length > 0) throw explainTooFew(this.nodes, failures);
      const pruned = failures.filter(({ result }) => result === "pruned");
      if (2 * pruned.length > failures.length) throw pruned[0];
      // New validators may have signed. Their certificate can come some seconds later.
      if (failures.some(({ result }) => result === "no-quorum") && updates < UPDATES_MAX) {
        await pause(updates++ * 500);
        await unlessAborted(this.receipts.updateTrust(), this.nodes.signal);
      } else if (failures.some(mayPass) && performance.now() < deadline) {
        await pause(250);
      } else throw mostTelling(failures);
    }
  }

  /**
   * The keys of a reader, links or grants, as each of enough nodes lists them. Nothing is proven.
   * Strangers can make a list long, and a node can make it endless. So a long one comes last, and
   * is read on demand from nodes that agree.
   */
  async lists(prefix: string, filter = ""): Promise<Listed[]> {
    const all = await this.#shortLists(prefix, filter);
    const short = all.filter((list) => list !== undefined);
    return short.length === all.length ? short : [...short, this.#longList(prefix, filter)];
  }

  async *#longList(prefix: string, filter: string): AsyncGenerator<LedgerRecord> {
    for await (const record of this.list(toBytes(prefix), filter))
      if (record.value !== undefined) yield record;
  }

  /** Undefined: the list of that node is long. */
  #shortLists(prefix: string, filter: string): Promise<(LedgerRecord[] | undefined)[]> {
    return this.gather("enough", async (node) => {
      const deadline = performance.now() + this.receipts.timeoutMs;
      const records: LedgerRecord[] = [];
      let query = `prefix=${percent(prefix)}${filter}`;
      for (let pages = 0; pages < SHORT_LIST_PAGES_MAX && performance.now() < deadline; pages++) {
        const question = questionOfRecords(toBytes(prefix), `limit=1000&${query}`, records.at(-1));
        const { items, next } = await node.ask(question);
        records.push(...items);
        if (!next) return records.filter(({ value }) => value !== undefined);
        query = `cursor=${percent(String(next))}`;
      }
      return undefined;
    });
  }

  // ---- what nodes agree on ----

  #askAgreed<T>(question: Question<T>, hashes = false): Promise<T> {
    const ask = (asked: Question<T>) => askNodes(this.nodes.careful, asked);
    return hashes ? askForHashes(question, ask) : ask(question);
  }

  /** One node sends the records. The others get their hash, and leave them out if they agree. */
  async #askAgreedOnce<T>(question: Question<T>): Promise<T> {
    if (this.nodes.all.length <= FEW_NODES || !question.path.endsWith("&hashes=1"))
      return this.#askAgreed(question);
    const readRecords = (text: string) => text.slice(text.indexOf("[") + 1, text.lastIndexOf("]"));
    const [known] = await this.gather("one", (node) =>
      node.ask({ ...question, read: readRecords }),
    );
    const read = (text: string, json: Json) => {
      if (json.known === true) json.records = parseJson(`[${known}]`);
      delete json.known;
      return question.read(text, json);
    };
    const path = `${question.path}&known=${hashOf(toBytes(known))}`;
    return this.#askAgreed({ ...question, path, read });
  }

  get(key: Uint8Array, at?: number): Promise<LedgerRecord | undefined> {
    const path = pathOf("state", key) + (at === undefined ? "" : `?at=${at}`);
    const read = (record: LedgerRecord) => {
      checkEntry(record);
      return record;
    };
    return orAbsent(this.#askAgreed({ ...questionOf(path, read), wait: at && 2 }), "no-such-key");
  }

  /** Without a receipt. */
  glance(key: Uint8Array): Promise<LedgerRecord> {
    return askNodes(this.nodes, questionOf<LedgerRecord>(pathOf("state", key)));
  }

  /** Adds the values of one node to a page of hashes. If one does not fit, nodes must agree. */
  async #addValues(page: Page<LedgerRecord>, question: Question<Page<LedgerRecord>>) {
    const hashes = page.items.map((item) => (item as { value_sha256?: string }).value_sha256);
    if (!hashes.some(Boolean)) return page;
    const [sent] = await this.gather("one", (node) => node.ask(question));
    const values = new Map(sent.items.map(({ value = "" }) => [hashOf(toBytes(value)), value]));
    if (hashes.some((hash) => hash && !values.has(hash))) return this.#askAgreed(question);
    for (const [i, hash] of hashes.entries())
      if (hash) page.items[i].value = values.get(hash) as Text;
    return page;
  }

  /**
   * - "hashes": a record may have `value_sha256` in place of its value.
   * - "values-once": nodes agree on the hashes, and one of them sends the values.
   */
  async *list(
    prefix: Uint8Array,
    filter = "",
    form?: "hashes" | "values-once",
  ): AsyncGenerator<LedgerRecord> {
    let hashes = form === "hashes" || (form === "values-once" && this.nodes.all.length > 1);
    let [query, last]: [string, LedgerRecord?] = [`prefix=${percent(prefix)}${filter}`];
    for (let empty = 0; empty < EMPTY_PAGES_MAX;) {
      const question = questionOfRecords(prefix, `limit=${AGREED_PAGE_ITEMS}&${query}`, last);
      let page: Page<LedgerRecord> = await (hashes
        ? askForHashes(question, (asked) => this.#askAgreedOnce(asked))
        : this.#askAgreed(question));
      hashes &&= page.items.every(({ value }) => value === undefined);
      if (form === "values-once") page = await this.#addValues(page, question);
      const { items, next } = page;
      yield* items;
      if (!next) return;
      [query, last] = [`cursor=${percent(String(next))}`, items.at(-1) ?? last];
      empty = items.length > 0 ? 0 : empty + 1;
    }
    throw new NodeError("the list does not end", 200, "too-many");
  }

  /** The versions before `below`, or all of them. */
  async *history(key: Uint8Array, below?: number, hashes = false): AsyncGenerator<RecordVersion> {
    for (let empty = 0; empty < EMPTY_PAGES_MAX;) {
      const asked = this.#askAgreed(questionOfVersions(key, below, AGREED_PAGE_ITEMS), hashes);
      const page: Page<RecordVersion> | undefined = await orAbsent(asked, "no-such-key");
      yield* page?.items ?? [];
      if (!page?.next) return;
      below = page.items.at(-1)?.version ?? (Number.parseInt(page.next, 10) || below);
      empty = page.items.length > 0 ? 0 : empty + 1;
    }
    throw new NodeError("the history does not end", 200, "too-many");
  }
}
