// SPDX-License-Identifier: Apache-2.0
// The views of a record, of its history, and of lists of records.
import type { Text } from "../src/bytes.js";
import type { Client } from "../src/client.js";
import { pathOf, percent } from "../src/subject.js";
import type { LedgerRecord, RecordVersion } from "../src/types.js";
import { receiptButtons } from "./check.js";
import { commitLink, fullIdLink, idLink, keyLink } from "./links.js";
import { cursorOf, readPage, type Source, showList, showPage } from "./lists.js";
import { find, orNothing } from "./node.js";
import { type Article, type Content, facts, LINE_CHARACTERS, make, showValue } from "./view.js";

export const recordsOf = (filter?: string): Source => ({
  path: "/v1/state",
  member: "records",
  first: filter,
});

/** A node may have pruned a value that has changed since the first page. */
const shortValue = (value?: Text): Content =>
  value === undefined ? make("span.quiet", "pruned") : showValue(value, LINE_CHARACTERS);

export const recordRow = ({ key, value, version, timestamp_ms }: LedgerRecord) => [
  keyLink(key),
  make("div.what", shortValue(value)),
  commitLink(version, timestamp_ms),
];

function versionRow(version: RecordVersion): Content[] {
  const { transaction, deleted, given, owner, value } = version;
  return [
    transaction ? idLink(transaction) : "",
    make(
      "div.what",
      deleted ? "deleted" : shortValue(value),
      ...(given && owner ? [" given to ", idLink(owner)] : []),
    ),
    commitLink(version.version, version.timestamp_ms),
  ];
}

export async function recordView(node: Client, key: Text): Promise<Article> {
  const record = await find<LedgerRecord>(node, pathOf("state", key));
  if (!record) return [];
  const known = {
    Key: keyLink(key),
    Value: showValue(record.value),
    Owner: fullIdLink(record.owner),
    Written: commitLink(record.version, record.timestamp_ms),
  };
  return [
    make("h2", "Record"),
    facts(known),
    receiptButtons("record", (client) => client.recordReceipt(key)),
  ];
}

export async function historyView(node: Client, key: Text): Promise<Article> {
  const source = { path: pathOf("history", key), member: "versions" };
  const page = await orNothing(readPage<RecordVersion>(node, source, cursorOf("history")));
  return page ? [make("h2", "History"), showPage("history", page, versionRow)] : [];
}

export async function prefixView(node: Client, prefix: Text): Promise<Article> {
  const [source, cursor] = [recordsOf(`prefix=${percent(prefix)}`), cursorOf("keys")];
  const page = await orNothing(readPage<LedgerRecord>(node, source, cursor));
  const hasOthers = page?.items.some(({ key }) => percent(key) !== percent(prefix));
  if (!page || !(hasOthers || page.next || cursor)) return [];
  return [make("h2", "Keys that begin so"), showPage("keys", page, recordRow)];
}

export async function recordsView(node: Client): Promise<Article> {
  return [
    make("h2", "Records ", make("small", "or search for a prefix")),
    await showList(node, "records", recordsOf(), recordRow),
  ];
}
