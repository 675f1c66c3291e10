// SPDX-License-Identifier: Apache-2.0
// Shows all that the text after # can mean. A key may look like an id or a number.
import type { Text } from "../src/bytes.js";
import type { Client } from "../src/client.js";
import { NodeError } from "../src/errors.js";
import type { Operation } from "../src/operations.js";
import { pathOf } from "../src/subject.js";
import type { Account, LedgerRecord, RecordVersion } from "../src/types.js";
import { checkFromNode } from "./check.js";
import { connect } from "./node.js";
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
  warningLines,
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
interface Commit {
  digest: string;
  timestamp_ms: number;
  transactions: number;
  transaction_list: Executed[];
}

const ROWS = 20;

/** Only a node's own problem has these statuses; the 404 of a proxy has the status 0. */
async function find<T>(node: Client, path: string): Promise<T | undefined> {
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

function receiptButtons(
  name: string,
  fetchReceipt: (node: Client) => Promise<string>,
): HTMLElement {
  return make(
    "p.actions",
    button("Check receipt", () => checkFromNode(fetchReceipt)),
    button("Download receipt", () => checkFromNode(fetchReceipt, `${name}.tlog-proof`)),
  );
}

async function findTransaction(node: Client, id: string) {
  const tx = await find<Contents>(node, `/v1/transactions/${id}/contents`);
  if (!tx) return [];
  const operations = tx.transaction.operations.map((op, i) => {
    const result = tx.operations?.[i] ?? tx.result;
    return make(
      "li",
      result === "ok" ? "" : make("span.badge.bad", `without effect: ${result}`),
      ...operation(op),
    );
  });
  const results = tx.state === "final" ? (tx.operations ?? []) : [];
  const failed = results.filter((result) => result !== "ok").length;
  const known = {
    Id: make("code", tx.id),
    State:
      failed > 0 ? `final, but ${failed} of ${operations.length} operations have failed` : tx.state,
    In: when(tx.commit_index, tx.timestamp_ms),
    Sender: idLink(tx.account),
  };
  return [
    make("h2", "Transaction"),
    facts(known),
    make("ol.rows", ...operations),
    receiptButtons(id.slice(0, 16), (client) => client.receipt(id)),
  ];
}

async function findAccount(node: Client, id: string) {
  const account = await find<Account>(node, `/v1/accounts/${id}`);
  if (!account) return [];
  const page = await find<{ transactions: Executed[] }>(
    node,
    `/v1/accounts/${id}/transactions?limit=${ROWS + 1}`,
  );
  const known = {
    Id: make("code", id),
    Balance: `${count(account.balance)} units`,
    Signs: `${account.algorithm ?? "as a group"}`,
  };
  return [make("h2", "Account"), facts(known), rows(page?.transactions ?? [], listed)];
}

async function findCommit(node: Client, index: string) {
  const commit = (
    await find<{ commits: Commit[] }>(node, `/v1/commits?from=${index}&limit=1&transactions=1`)
  )?.commits[0];
  if (!commit) return [];
  const known = {
    Time: time(commit.timestamp_ms),
    Digest: make("code", commit.digest),
    Transactions: count(commit.transactions),
  };
  return [make("h2", `Commit ${index}`), facts(known), rows(commit.transaction_list, listed)];
}

async function findRecord(node: Client, key: string) {
  const record = await find<LedgerRecord>(node, pathOf("state", key));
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
    receiptButtons("record", (client) => client.recordReceipt(key)),
  ];
}

async function findHistory(node: Client, key: string) {
  const page = await find<{ versions: RecordVersion[] }>(
    node,
    `${pathOf("history", key)}?limit=${ROWS + 1}`,
  );
  const show = (v: RecordVersion) => [
    when(v.version, v.timestamp_ms),
    " ",
    v.transaction ? idLink(v.transaction, 8) : "",
    " ",
    v.deleted ? "deleted" : v.value === undefined ? "" : quote(v.value),
  ];
  return page ? [make("h2", "History"), rows(page.versions, show)] : [];
}

async function findKeys(node: Client, prefix: string) {
  const page = await find<{ records: LedgerRecord[] }>(
    node,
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
  const warnings: string[] = [];
  const node = connect(warnings);
  const searches = [
    ...(/^[0-9a-f]{64}$/i.test(word) ? [findTransaction(node, word), findAccount(node, word)] : []),
    ...(/^[1-9]\d{0,14}$/.test(word) ? [findCommit(node, word)] : []),
    ...[findRecord, findHistory, findKeys].map((finder) => finder(node, query)),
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
      receiptButtons("absence", (client) => client.recordReceipt(query)),
    );
  found.replaceChildren(link("", "Close"), ...warningLines(warnings), ...articles);
  found.focus();
}
