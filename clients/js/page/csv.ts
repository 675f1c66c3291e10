// SPDX-License-Identifier: Apache-2.0
// Downloads of lists as CSV. A file is whole, or there is none. Its cells are protected against
// spreadsheets as those of the command are (docs/reference/tables.md).
import { canonical, type Text, toBytes, toHex } from "../src/bytes.js";
import type { Client } from "../src/client.js";
import { isPlainText } from "./cells.js";
import { attempt } from "./forms.js";
import { LIMIT_MAX, readAnswer, type Source } from "./lists.js";
import { connect } from "./node.js";
import { button, type Content, count, make, saveFile, warningLines } from "./view.js";

const ROWS_MAX = 100_000;
const CHARACTERS_MAX = 100_000_000;
const REQUESTS_MAX = 10_000;
/** Without it, Excel does not read UTF-8. */
const BYTE_ORDER_MARK = "\ufeff";

export interface Download<T> {
  name: string;
  source: Source<T>;
  /** The command that writes a larger file. */
  command: string;
  /** Returns the header and the rows, with cells as they stand in the file. */
  tabulate(items: T[], answer: Record<string, unknown>): Iterable<string[]>;
}

/** Where a formula could begin: a spreadsheet may trim a cell, or split it at another delimiter. */
const FORMULA = /^(?='*(?:\t|hex:))|(?<=^|[;\t\n])(?='*[ "]*(?!-[\d.,]+$)[=+\-@])/g;

export function textCell(text: Text = ""): string {
  if (typeof text !== "string" || !isPlainText(text)) return `"hex:${toHex(toBytes(text))}"`;
  return text && `"${text.replace(FORMULA, "'").replaceAll('"', '""')}"`;
}

/** Stops when `status` has left the page. */
async function readAll<T>(node: Client, { source, command }: Download<T>, status: HTMLElement) {
  const [items, cursors] = [[] as T[], new Set<string>()];
  let [cursor, characters] = [undefined as string | undefined, 0];
  while (status.isConnected) {
    status.textContent = `Reading: ${count(items.length)} rows`;
    const page = await readAnswer(node, source, cursor, LIMIT_MAX);
    const kept = page.items.filter(source.keeps ?? (() => true));
    items.push(...kept);
    characters += canonical(kept).length + (page.next?.length ?? 0);
    if (items.length > ROWS_MAX || characters > CHARACTERS_MAX || cursors.size >= REQUESTS_MAX)
      throw new Error(`This is too much for a browser. Filter it, or use: ${command}`);
    if (page.next === undefined) return { items, answer: page.answer };
    if (cursors.has(page.next)) throw new Error("The node repeats a page. Ask another node.");
    cursor = page.next;
    cursors.add(cursor);
  }
  throw new Error("The view was left.");
}

async function save<T>(download: Download<T>, status: HTMLElement): Promise<void> {
  const warnings: string[] = [];
  const node = connect(warnings);
  const { items, answer } = await readAll(node, download, status);
  const lines = Array.from(download.tabulate(items, answer), (cells) => `${cells.join(",")}\n`);
  const name = `${download.name.replace(/[^\p{L}\p{N}]+/gu, "-").replace(/^-|-$/g, "")}.csv`;
  saveFile(name, [BYTE_ORDER_MARK, lines.join("")]);
  const rows = items.length === 1 ? "1 row" : `${count(items.length)} rows`;
  status.replaceChildren(`${rows} in ${name}`, ...warningLines(warnings));
}

export function downloadButton<T>(download: Download<T>): Content {
  const status = make("div.quiet");
  const explain = ({ message }: Error) =>
    Promise.reject(new Error(`No file was saved. ${message}`));
  const start = button("Download CSV", async () => {
    start.toggleAttribute("disabled", true);
    await attempt(status, () => save(download, status).catch(explain));
    start.toggleAttribute("disabled", false);
  });
  return make("div.actions", start, status);
}
