// SPDX-License-Identifier: Apache-2.0
// Lists of records, with their filters. Below a prefix, JSON objects are the rows of a table.
import type { Text } from "../src/bytes.js";
import type { Client } from "../src/client.js";
import { percent } from "../src/subject.js";
import type { LedgerRecord } from "../src/types.js";
import { addColumns, type Cells, cellsOf, textOf } from "./cells.js";
import { downloadButton, textCell } from "./csv.js";
import { accountOf, type Filter, filterForm, hasFilter } from "./forms.js";
import { byLine, commitLink, joined, keyLink, timeLink, writerLink } from "./links.js";
import { orFailure, type Page, readPage, rowsOf, type Source, withPager } from "./lists.js";
import { orNothing } from "./node.js";
import { findCommitAfter, readPeriod } from "./period.js";
import { parameterOf } from "./place.js";
import { showCell, showValue } from "./values.js";
import { type Article, LINE_CHARACTERS, make, quote, shorten, tableOf, visible } from "./view.js";

const COLUMNS_SHOWN = 64;
const COLUMNS_SAVED = 1021; // with those of Creto, the 1,024 that an import reads
const CELL_CHARACTERS = 40;

const FILTERS: Filter[] = [
  { name: "text", label: "Contains", kind: "text" },
  { name: "writer", label: "Written by", kind: "account" },
  { name: "since", label: "Changed since", kind: "date" },
  { name: "at", label: "As it was on", kind: "date" },
];

export const recordsOf = (filter?: string): Source<LedgerRecord> => ({
  path: "/v1/state",
  member: "records",
  first: filter,
});

export const recordRow = ({ key, value, writer, version, timestamp_ms }: LedgerRecord) => [
  keyLink(key),
  make("div.what", showValue(value, LINE_CHARACTERS)),
  byLine(writer),
  timeLink(version, timestamp_ms),
];

/** Up to the last slash, or empty. */
export const folderOf = (key: Text) =>
  typeof key === "string" ? key.slice(0, key.lastIndexOf("/") + 1) : "";

/** A record whose value is pruned may have the text, so it stays. */
function hasText({ key, value }: LedgerRecord, wanted: string): boolean {
  const cells = cellsOf(value);
  const texts = [key, ...(cells ? [...cells.values()].map(textOf) : [value ?? wanted])];
  return texts.some((text) => typeof text === "string" && text.toLowerCase().includes(wanted));
}

/** The node filters by writer and commit, and the page by the rest. */
function filteredRecords(prefix: Text, at?: number): Source<LedgerRecord> {
  const [writer, text] = [accountOf("writer"), parameterOf("text")?.trim().toLowerCase()];
  const { fromMs = 0 } = readPeriod("since", "at");
  const parameters = [
    prefix && `prefix=${percent(prefix)}`,
    writer && `writer=${writer}`,
    at !== undefined && `at=${at}`,
  ];
  const keeps = (record: LedgerRecord) =>
    (record.timestamp_ms ?? fromMs) >= fromMs && (!text || hasText(record, text));
  const source = recordsOf(parameters.filter(Boolean).join("&"));
  return text || fromMs ? { ...source, keeps } : source;
}

/** The cells of each record, if they are among the first `most` columns. */
function arrange(records: LedgerRecord[], most: number) {
  const columns: string[] = [];
  const rows = records.map(({ value }) => {
    const cells = cellsOf(value);
    return cells && addColumns(columns, cells, most) ? cells : undefined;
  });
  return { columns, rows };
}

function* tabulate(records: LedgerRecord[]): Iterable<string[]> {
  const { columns, rows } = arrange(records, COLUMNS_SAVED);
  const hasWholeValues = rows.includes(undefined);
  yield ["_key", ...columns, ...(hasWholeValues ? ["_value"] : []), "_writer"].map(textCell);
  for (const [i, { key, value, writer }] of records.entries()) {
    if (value === undefined)
      throw new Error(`The value of ${JSON.stringify(key)} is pruned. Ask an archive node.`);
    const members = columns.map((name) => textOf(rows[i]?.get(name)));
    // An empty value must differ from a row of empty cells.
    const whole = value === "" && columns.length > 0 ? { hex: "" } : value;
    yield [key, ...members, ...(hasWholeValues ? [rows[i] ? "" : whole] : []), writer].map(
      textCell,
    );
  }
}

const isNumeric = (rows: (Cells | undefined)[], name: string) =>
  rows.every((cells) => /^-?[\d.,]*$/.test(textOf(cells?.get(name))));

/** The key and the writer come before any column that a writer has named. */
function showTable(records: LedgerRecord[], prefix: Text): HTMLElement {
  const { columns: all, rows } = arrange(records, COLUMNS_SHOWN);
  const labels = records.map(({ key }) =>
    typeof key === "string" ? key.slice(folderOf(prefix).length) : "",
  );
  const repeatsKey = (name: string) =>
    rows.every((cells, i) => !cells || textOf(cells.get(name)) === labels[i]);
  const keyColumn = all.find(repeatsKey);
  const columns = all.filter((name) => name !== keyColumn);
  if (columns.length === 0) return rowsOf(records, recordRow);
  const styles = columns.map((name) => (isNumeric(rows, name) ? ".number" : ""));
  const showMembers = (cells: Cells) =>
    columns.map((name, i) => {
      const json = cells.get(name);
      const cell = make(`td${styles[i]}`, ...(json ? [showCell(json, CELL_CHARACTERS)] : []));
      cell.dataset.column = visible(shorten(name, CELL_CHARACTERS)); // a phone shows no header
      return cell;
    });
  const showWhole = (value: Text) =>
    Object.assign(make("td", showValue(value, LINE_CHARACTERS)), { colSpan: columns.length });
  const header = [
    make("th", "Key"),
    make("th", "Written by"),
    ...columns.map((name, i) => make(`th.member${styles[i]}`, shorten(name, CELL_CHARACTERS))),
    make("th", "Changed"),
  ];
  const body = records.map(({ key, value, writer, version, timestamp_ms }, i) => [
    make("th", keyLink(key, labels[i])),
    make("td", writerLink(writer)),
    ...(rows[i] ? showMembers(rows[i]) : [showWhole(value)]),
    make("td", timeLink(version, timestamp_ms)),
  ]);
  return make("div.records", tableOf("Records", header, body));
}

async function readRecords(node: Client, list: string, prefix: Text) {
  const later = await findCommitAfter(node, readPeriod("since", "at").toMs);
  if (later === 1) throw new Error("The ledger began after that day.");
  const page = await readPage(node, filteredRecords(prefix, later && later - 1), parameterOf(list));
  // A cursor has its own prefix and writer, and a stranger can send a link with any cursor.
  const wanted = accountOf("writer");
  const belongs = ({ key, writer = wanted }: LedgerRecord) =>
    percent(key).startsWith(percent(prefix)) && (!wanted || writer === wanted);
  if (!page.items.every(belongs)) throw new Error("This page belongs to another list.");
  return page;
}

/** The download has the commit of the page that is shown. */
function showRecords(list: string, prefix: Text, page: Page<LedgerRecord>): HTMLElement {
  const commit = page.answer.commit_index as number;
  const name = `${folderOf(prefix).slice(0, 80) || "records"} at ${commit}`;
  const source = filteredRecords(prefix, commit);
  const folders = [...new Set(page.items.map(({ key }) => folderOf(key)))]
    .filter((folder) => folder && folder !== prefix)
    .map((folder) => keyLink(folder));
  const hint =
    folders.length > 0 ? make("span", "· as a table: ", joined(folders.slice(0, 5))) : "";
  return make(
    "div",
    make(
      "div.title",
      make("p.quiet", "As of ", commitLink(commit), hint),
      downloadButton({ name, source, tabulate, command: "creto list --csv" }),
    ),
    withPager(list, page, prefix ? showTable(page.items, prefix) : rowsOf(page.items, recordRow)),
  );
}

const loadRecords = (node: Client, list: string, prefix: Text) =>
  orFailure(list, async () => showRecords(list, prefix, await readRecords(node, list, prefix)));

export async function prefixView(node: Client, prefix: Text): Promise<Article> {
  const top = [make("h2", "Keys that begin with ", quote(prefix)), filterForm("keys", FILTERS)];
  if (hasFilter(FILTERS) || parameterOf("keys"))
    return [...top, await loadRecords(node, "keys", prefix)];
  const page = await orNothing(readRecords(node, "keys", prefix));
  const hasOthers = page?.items.some(({ key }) => percent(key) !== percent(prefix));
  return page && (hasOthers || page.next) ? [...top, showRecords("keys", prefix, page)] : [];
}

export async function recordsView(node: Client): Promise<Article> {
  return [
    make("h2", "Records ", make("small", "or search for a prefix")),
    filterForm("records", FILTERS),
    await loadRecords(node, "records", ""),
  ];
}
