// SPDX-License-Identifier: Apache-2.0
// The views of a record and of its history.
import type { Text } from "../src/bytes.js";
import type { Client } from "../src/client.js";
import { pathOf } from "../src/subject.js";
import type { LedgerRecord, RecordVersion } from "../src/types.js";
import { receiptButtons } from "./check.js";
import { filterForm, hasFilter } from "./forms.js";
import { byLine, commitLink, fullIdLink, idLink, keyLink, SAFE_DIGITS, timeLink } from "./links.js";
import { orFailure, type Page, readPage, type Source, showPage } from "./lists.js";
import { find, orNothing } from "./node.js";
import { PERIOD, withinPeriod } from "./period.js";
import { parameterOf } from "./place.js";
import { folderOf } from "./table.js";
import { showChange, showValue, showWholeValue } from "./values.js";
import { type Article, type Content, facts, LINE_CHARACTERS, make } from "./view.js";

export async function recordView(node: Client, key: Text): Promise<Article> {
  const record = await find<LedgerRecord>(node, pathOf("state", key));
  if (!record) return [];
  const { value, writer, owner } = record;
  const note = writer === owner ? "" : make("span.badge.warn", "not the owner");
  const known = {
    Key: make("span", keyLink(key), ...(folderOf(key) ? [" in ", keyLink(folderOf(key))] : [])),
    Value: showWholeValue(value),
    Writer: writer ? make("span", fullIdLink(writer), " ", note) : "unknown",
    Owner: fullIdLink(owner),
    Changed: commitLink(record.version, record.timestamp_ms),
  };
  return [
    make("h2", "Record"),
    facts(known),
    receiptButtons("record", (client) => client.recordReceipt(key)),
  ];
}

function describeVersion({ deleted, value }: RecordVersion, older?: RecordVersion): Content[] {
  if (deleted) return ["deleted"];
  if (value === undefined || older?.value === undefined)
    return [showValue(value, 6 * LINE_CHARACTERS)];
  return showChange(older.value, value);
}

function versionRow(version: RecordVersion, older?: RecordVersion): Content[] {
  const { transaction, given, owner, writer } = version;
  return [
    transaction ? idLink(transaction) : "",
    make(
      "div.what",
      ...describeVersion(version, older),
      given && owner ? make("p", "given to ", idLink(owner, SAFE_DIGITS)) : "",
    ),
    byLine(writer, given ? "written by" : "by"),
    timeLink(version.version, version.timestamp_ms),
  ];
}

/** If the version before the last row cannot be read, that row shows its whole value. */
async function showVersions(node: Client, all: Source<RecordVersion>, page: Page<RecordVersion>) {
  const last = page.items.at(-1);
  const mayHaveOlder = last && (page.next !== undefined || hasFilter(PERIOD));
  const rest = mayHaveOlder && (await readPage(node, all, `${last.version}`, 1).catch(() => {}));
  const versions = [...page.items, ...(rest ? rest.items : [])];
  return showPage("history", page, (version, i) => versionRow(version, versions[i + 1]));
}

export async function historyView(node: Client, key: Text): Promise<Article> {
  const all: Source<RecordVersion> = { path: pathOf("history", key), member: "versions" };
  const [title, cursor] = [make("h2", "History"), parameterOf("history")];
  const page = await orNothing(readPage(node, all, cursor));
  if (!page) return [];
  const form = filterForm("history", PERIOD);
  if (!hasFilter(PERIOD))
    return [title, page.next || cursor ? form : "", await showVersions(node, all, page)];
  const showPeriod = async () =>
    showVersions(node, all, await readPage(node, await withinPeriod(node, all, String), cursor));
  return [title, form, await orFailure("history", showPeriod)];
}
