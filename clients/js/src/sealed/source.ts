// SPDX-License-Identifier: Apache-2.0
// Reads records so that one hostile node can neither invent nor hide one. What proves itself is
// taken from two nodes, and everything else needs two nodes that agree.
import { type Text, toBytes, toHex } from "../bytes.js";
import { asFailure, demand, mostTelling, NodeError } from "../errors.js";
import { type Nodes, type Peer, pause } from "../nodes.js";
import { askNodes, orAbsent, type Question } from "../reads.js";
import { type ReceiptSource, UPDATES_MAX } from "../receipt_source.js";
import { isText } from "../steps.js";
import { pathOf, percent, questionOf } from "../subject.js";
import type { LedgerRecord, RecordVersion } from "../types.js";

const SHORT_LIST_PAGES_MAX = 16;
const EMPTY_PAGES_MAX = 256; // in a row
/** A node ends a page after 20 ms, so nodes would disagree on long ones. */
const AGREED_PAGE_ITEMS = 32;
const ID = /^[0-9a-f]{64}$/;

export interface Page<Item> {
  items: Item[];
  next?: string;
  first_commit?: number;
  gap?: unknown;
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
  const question = questionOf<Page<Item>>(path);
  const read = (text: string) => {
    const page = question.read(text);
    const items = (page as unknown as Record<string, Item[]>)[member];
    demand(Array.isArray(items) && items.length <= 1000, "it sends no page of a list");
    for (const [i, item] of items.entries()) check(item, items[i - 1] ?? last);
    return { ...page, items };
  };
  // Nodes differ in how far back their history goes, and so in `first_commit`.
  const gist = (page: Page<Item>) => question.gist?.({ ...page, first_commit: 0, gap: 0 }) ?? "";
  return { ...question, read, gist, wait: 2 };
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

export class Source {
  /** How many nodes are enough to have an honest one among them. */
  readonly witnesses: number;

  constructor(
    readonly nodes: Nodes,
    readonly receipts: ReceiptSource,
  ) {
    this.witnesses = Math.min(Math.max(2, nodes.agree), nodes.all.length);
  }

  // ---- what proves itself ----

  /** The results of `count` nodes, or of fewer if the others fail. There is at least one. */
  async gather<T>(count: number, attempt: (node: Peer) => Promise<T>): Promise<T[]> {
    const deadline = performance.now() + this.receipts.timeoutMs;
    await this.receipts.updateOldTrust();
    for (let updates = 0; ; ) {
      const [results, failures]: [T[], NodeError[]] = [[], []];
      for (const node of this.nodes.inTurn()) {
        if (results.length === count || (results.length > 0 && node.isLate)) break;
        try {
          results.push(await attempt(node));
        } catch (error) {
          failures.push(asFailure(error));
          node.hasFailed = true;
        }
      }
      if (results.length > 0) return results;
      const pruned = failures.filter(({ result }) => result === "pruned");
      if (2 * pruned.length > failures.length) throw pruned[0];
      // New validators may have signed. Their certificate can come some seconds later.
      if (failures.some(({ result }) => result === "no-quorum") && updates < UPDATES_MAX) {
        await pause(updates++ * 500);
        await this.receipts.updateTrust();
      } else if (failures.some(mayPass) && performance.now() < deadline) {
        await pause(250);
      } else throw mostTelling(failures);
    }
  }

  async ask<T>(node: Peer, question: Question<T>): Promise<T> {
    return (await this.nodes.ask(node, question, question.read)).value;
  }

  /**
   * The keys of a reader, links or grants, as each of two nodes lists them. Nothing is proven.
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
    return this.gather(this.witnesses, async (node) => {
      const deadline = performance.now() + this.receipts.timeoutMs;
      const records: LedgerRecord[] = [];
      let query = `prefix=${percent(prefix)}${filter}`;
      for (let pages = 0; pages < SHORT_LIST_PAGES_MAX && performance.now() < deadline; pages++) {
        const question = questionOfRecords(toBytes(prefix), `limit=1000&${query}`, records.at(-1));
        const { items, next } = await this.ask(node, question);
        records.push(...items);
        if (!next) return records.filter(({ value }) => value !== undefined);
        query = `cursor=${percent(String(next))}`;
      }
      node.hasFailed = true;
      return undefined;
    });
  }

  // ---- what nodes agree on ----

  #askAgreed<T>(question: Question<T>): Promise<T> {
    return askNodes(this.nodes, { ...question, agree: this.nodes.agreeOnFailure });
  }

  get(key: Uint8Array, at?: number): Promise<LedgerRecord | undefined> {
    const question = questionOf<LedgerRecord>(
      pathOf("state", key) + (at === undefined ? "" : `?at=${at}`),
    );
    const read = (text: string) => {
      const record = question.read(text);
      checkEntry(record);
      return record;
    };
    return orAbsent(this.#askAgreed({ ...question, read, wait: at && 2 }), "no-such-key");
  }

  /** As one node shows it. */
  glance(key: Uint8Array): Promise<LedgerRecord> {
    return askNodes(this.nodes, questionOf<LedgerRecord>(pathOf("state", key)));
  }

  async *list(prefix: Uint8Array, filter = ""): AsyncGenerator<LedgerRecord> {
    let [query, last]: [string, LedgerRecord?] = [`prefix=${percent(prefix)}${filter}`];
    for (let empty = 0; empty < EMPTY_PAGES_MAX; ) {
      const question = questionOfRecords(prefix, `limit=${AGREED_PAGE_ITEMS}&${query}`, last);
      const { items, next }: Page<LedgerRecord> = await this.#askAgreed(question);
      yield* items;
      if (!next) return;
      [query, last] = [`cursor=${percent(String(next))}`, items.at(-1) ?? last];
      empty = items.length > 0 ? 0 : empty + 1;
    }
    throw new NodeError("the list does not end", 200, "too-many");
  }

  /** The versions before `below`, or all of them. */
  async *history(key: Uint8Array, below?: number): AsyncGenerator<RecordVersion> {
    for (let empty = 0; empty < EMPTY_PAGES_MAX; ) {
      const asked = this.#askAgreed(questionOfVersions(key, below, AGREED_PAGE_ITEMS));
      const page: Page<RecordVersion> | undefined = await orAbsent(asked, "no-such-key");
      yield* page?.items ?? [];
      if (!page?.next) return;
      below = page.items.at(-1)?.version ?? (Number.parseInt(page.next, 10) || below);
      empty = page.items.length > 0 ? 0 : empty + 1;
    }
    throw new NodeError("the history does not end", 200, "too-many");
  }
}
