// SPDX-License-Identifier: Apache-2.0
// Shows the value of a record, and what differs between two values. What a writer has chosen is in
// quotes or in a box, so that it cannot pass for words of the page.
import { type Text, toBytes, toHex } from "../src/bytes.js";
import { type Cells, cellsOf, isString, textOf } from "./cells.js";
import { type Content, count, LINE_CHARACTERS, make, quote, shorten } from "./view.js";

const AGE_HEADER = "age-encryption.org/v1\n";
const AGE_HEADER_HEX = toHex(toBytes(AGE_HEADER));

export const isSealed = (value: Text) =>
  typeof value === "string" ? value.startsWith(AGE_HEADER) : value.hex.startsWith(AGE_HEADER_HEX);

/** A member that is no string is in the font of code. */
export const showCell = (json: string, most?: number) =>
  make(isString(json) ? "bdi" : "code", shorten(textOf(json), most).replaceAll("\n", " ↵ "));

const box = (name: string, ...contents: Content[]) =>
  make("span.cell", make("small", make("bdi", name)), " ", ...contents);

function showCells(cells: Cells, most = Number.POSITIVE_INFINITY): HTMLElement {
  const line = make("span");
  let room = most / 2; // boxes take more space than text
  for (const [name, json] of cells) {
    if (room <= 0) return make("span", line, "…");
    line.append(box(shorten(name, most), showCell(json, most)), " ");
    room -= name.length + json.length;
  }
  return line;
}

/** It ends after about `most` characters. Of an age file only the size says something. */
export function showValue(value: Text | undefined, most?: number): HTMLElement {
  if (value === undefined) return make("span.quiet", "pruned");
  if (isSealed(value)) return make("span.badge", `sealed, ${count(toBytes(value).length)} bytes`);
  const cells = cellsOf(value);
  return cells ? showCells(cells, most) : quote(value, most);
}

/** With a line for each member, and the stored text on request. */
export function showWholeValue(value: Text): HTMLElement {
  const cells = cellsOf(value);
  if (!cells) return showValue(value);
  const lines = [...cells].flatMap(([name, json]) => [
    make("dt", name),
    make("dd", showCell(json)),
  ]);
  const stored = make("details", make("summary", "As stored"), make("code", value as string));
  return make("div", make("dl.facts.members", ...lines), stored);
}

const replacement = (old: Content, now: Content) => [make("del", old), " → ", make("ins", now)];

function showChangedCell(name: string, old?: string, now?: string): HTMLElement {
  if (old === undefined) return box(name, make("i", "added "), make("ins", showCell(now ?? "")));
  if (now === undefined) return box(name, make("i", "removed "), make("del", showCell(old)));
  const texts = [old, now].map((json) => textOf(json).trim());
  const needsQuotes =
    isString(old) !== isString(now) || texts[0] === texts[1] || texts.includes("");
  const show = (json: string) => (needsQuotes ? make("code", json) : showCell(json));
  return box(name, ...replacement(show(old), show(now)));
}

/** Long texts begin shortly before their first difference. */
function showChangedText(old: Text, now: Text): Content[] {
  const [a, b] = [old, now].map((value) => [...JSON.stringify(value)]);
  const same = a.findIndex((character, i) => character !== b[i]);
  if (same < LINE_CHARACTERS / 2 || isSealed(old) || isSealed(now))
    return replacement(showValue(old, LINE_CHARACTERS), showValue(now, LINE_CHARACTERS));
  const show = (text: string[]) =>
    make("code", "…", shorten(text.slice(same - LINE_CHARACTERS / 4).join(""), LINE_CHARACTERS));
  return replacement(show(a), show(b));
}

export function showChange(old: Text, now: Text): Content[] {
  if (JSON.stringify(old) === JSON.stringify(now)) return [make("span.quiet", "the same value")];
  const [before, after] = [cellsOf(old), cellsOf(now)];
  if (!before || !after) return showChangedText(old, now);
  const changes = [...new Set([...after.keys(), ...before.keys()])]
    .filter((name) => before.get(name) !== after.get(name))
    .flatMap((name) => [showChangedCell(name, before.get(name), after.get(name)), " "]);
  return changes.length > 0 ? changes : [make("span.quiet", "the same members, in another form")];
}
