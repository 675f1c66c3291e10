// SPDX-License-Identifier: Apache-2.0
// Shows all that the text after # can mean. A key may look like an id or a number.
import type { Text } from "../src/bytes.js";
import { type Account, type LedgerRecord, pathOf } from "../src/client.js";
import { NodeError } from "../src/nodes.js";
import type { Operation } from "../src/operations.js";
import { checkFromNode } from "./check.js";
import { node } from "./node.js";
import {
  button,
  byId,
  type Content,
  count,
  facts,
  idLink,
  link,
  make,
  operation,
  quote,
  time,
} from "./view.js";

interface Executed {
  id: string;
  state: string;
  result: string;
  commit_index: number;
  timestamp_ms?: number;
}
interface Contents extends Executed {
  account: string;
  operations?: string[];
  transaction: { operations: Operation[] };
}
interface Version {
  version: number;
  value?: Text;
  deleted?: true;
  transaction?: string;
  timestamp_ms?: number;
}
interface Commit {
  digest: string;
  timestamp_ms: number;
  transactions: number;
  transaction_list: Executed[];
}

const ROWS = 20;

async function find<T>(path: string): Promise<T | undefined> {
  try {
    return await node.read<T>(path);
  } catch (error) {
    if (error instanceof NodeError && [400, 404].includes(error.status)) return undefined;
    throw error;
  }
}

function rows<T>(items: T[], show: (item: T) => Content[]): HTMLElement {
  const rest = items.length > ROWS ? [make("li.quiet", "and more")] : [];
  return make("ol.rows", ...items.slice(0, ROWS).map((item) => make("li", ...show(item))), ...rest);
}

const when = (commit: number, ms?: number) =>
  make("span", link(`${commit}`, `commit ${count(commit)}`), " ", make("small", time(ms)));
const listed = (tx: Executed) => [
  idLink(tx.id, 16),
  ` ${tx.result} in `,
  when(tx.commit_index, tx.timestamp_ms),
];

function receiptButtons(name: string, fetchReceipt: () => Promise<string>): HTMLElement {
  return make(
    "p.actions",
    button("Check receipt", () => checkFromNode(fetchReceipt)),
    button("Download receipt", () => checkFromNode(fetchReceipt, `${name}.tlog-proof`)),
  );
}

async function findTransaction(id: string) {
  const tx = await find<Contents>(`/v1/transactions/${id}/contents`);
  if (!tx) return [];
  const operations = tx.transaction.operations.map((op, i) => {
    const result = tx.operations?.[i] ?? tx.result;
    return make(
      "li",
      result === "ok" ? "" : make("span.badge.bad", `without effect: ${result}`),
      ...operation(op),
    );
  });
  const known = {
    Id: make("code", tx.id),
    State: tx.state,
    In: when(tx.commit_index, tx.timestamp_ms),
    Sender: idLink(tx.account),
  };
  return [
    make("h2", "Transaction"),
    facts(known),
    make("ol.rows", ...operations),
    receiptButtons(id.slice(0, 16), () => node.receipt(id)),
  ];
}

async function findAccount(id: string) {
  const account = await find<Account>(`/v1/accounts/${id}`);
  if (!account) return [];
  const page = await find<{ transactions: Executed[] }>(
    `/v1/accounts/${id}/transactions?limit=${ROWS + 1}`,
  );
  const known = {
    Id: make("code", id),
    Balance: `${count(account.balance)} units`,
    Signs: `${account.algorithm ?? "as a group"}`,
  };
  return [make("h2", "Account"), facts(known), rows(page?.transactions ?? [], listed)];
}

async function findCommit(index: string) {
  const commit = (
    await find<{ commits: Commit[] }>(`/v1/commits?from=${index}&limit=1&transactions=1`)
  )?.commits[0];
  if (!commit) return [];
  const known = {
    Time: time(commit.timestamp_ms),
    Digest: make("code", commit.digest),
    Transactions: count(commit.transactions),
  };
  return [make("h2", `Commit ${index}`), facts(known), rows(commit.transaction_list, listed)];
}

async function findRecord(key: string) {
  const record = await find<LedgerRecord>(pathOf("state", key));
  if (!record) return [];
  const known = {
    Key: quote(key),
    Value: quote(record.value),
    Owner: idLink(record.owner),
    Written: when(record.version, record.timestamp_ms),
  };
  return [
    make("h2", "Record"),
    facts(known),
    receiptButtons("record", () => node.recordReceipt(key)),
  ];
}

async function findHistory(key: string) {
  const page = await find<{ versions: Version[] }>(`${pathOf("history", key)}?limit=${ROWS + 1}`);
  const show = (v: Version) => [
    when(v.version, v.timestamp_ms),
    " ",
    v.transaction ? idLink(v.transaction, 8) : "",
    " ",
    v.deleted ? "deleted" : v.value === undefined ? "" : quote(v.value),
  ];
  return page ? [make("h2", "History"), rows(page.versions, show)] : [];
}

async function findKeys(prefix: string) {
  const page = await find<{ records: LedgerRecord[] }>(
    `/v1/state?values=0&limit=${ROWS + 2}&prefix=${encodeURIComponent(prefix)}`,
  );
  const keys = page?.records.map(({ key }) => key).filter((key) => key !== prefix) ?? [];
  const show = (key: Text) => [typeof key === "string" ? link(key, quote(key)) : quote(key)];
  return keys.length > 0 ? [make("h2", "Keys that begin so"), rows(keys, show)] : [];
}

export async function search(): Promise<void> {
  const [found, hash] = [byId("found"), location.hash];
  const query = new URLSearchParams(`q=${hash.slice(1)}`).get("q") ?? "";
  const word = query.trim().replace(/^tx=/, "");
  byId<HTMLInputElement>("query").value = query;
  found.hidden = !query;
  if (!query) return;
  found.replaceChildren("Searching");
  const searches = [
    ...(/^[0-9a-f]{64}$/i.test(word) ? [findTransaction(word), findAccount(word)] : []),
    ...(/^[1-9]\d{0,14}$/.test(word) ? [findCommit(word)] : []),
    ...[findRecord, findHistory, findKeys].map((finder) => finder(query)),
  ];
  const all = await Promise.all(
    searches.map((one) => one.catch((error) => [make("p.quiet", error.message)])),
  );
  if (hash !== location.hash) return;
  const articles = all
    .filter((parts) => parts.length > 0)
    .map((parts) => make("article", ...parts));
  if (articles.length === 0)
    articles.push(
      make("p", "This node knows nothing under ", quote(query)),
      receiptButtons("absence", () => node.recordReceipt(query)),
    );
  found.replaceChildren(link("", "Close"), ...articles);
  found.focus();
}
