// SPDX-License-Identifier: Apache-2.0
// Reads a value that is a JSON object as a row of a table, by the rules of `creto list --csv`.
import type { Text } from "../src/bytes.js";

/** From the name of each member to its JSON as it is written, so that numbers keep their digits. */
export type Cells = Map<string, string>;

const OWN_COLUMN = /^_(key$|value$|writer$|was_sealed$|saved:)/;
const TOKEN = /"[^"\\]*(?:\\.[^"\\]*)*"|[{}[\]:,]/g;

export const isPlainText = (text: string) =>
  !/[^\P{Cc}\n\t]|[\p{Cs}\ufeff\ufff9-\ufffb\u{e0000}-\u{e007f}]/u.test(text);

const isColumn = (name: string) =>
  isPlainText(name) && !/^$|^[ \t\n]|[ \t\n]$/.test(name) && !OWN_COLUMN.test(name);

export const isString = (json: string) => json.startsWith('"');
export const textOf = (json = ""): string => (isString(json) ? JSON.parse(json) : json);

/** `object` is valid JSON. JSON.parse would round numbers, sort names, and hide repeated ones. */
function splitMembers(object: string): [name: string, json: string][] {
  const members: [string, string][] = [];
  let [depth, start, colon] = [0, 1, 0];
  for (const { 0: token, index } of object.matchAll(TOKEN)) {
    if (depth === 1 && token === ":") colon = index;
    if (depth === 1 && colon > 0 && ",}".includes(token)) {
      members.push([JSON.parse(object.slice(start, colon)), object.slice(colon + 1, index).trim()]);
      start = index + 1;
    }
    if ("{[".includes(token)) depth++;
    if ("}]".includes(token)) depth--;
  }
  return members;
}

/** Undefined if cells cannot show all that the value says. */
export function cellsOf(value?: Text): Cells | undefined {
  if (typeof value !== "string" || !value.startsWith("{")) return undefined;
  try {
    JSON.parse(value);
  } catch {
    return undefined;
  }
  const members = splitMembers(value);
  const cells = new Map(members);
  const isRow = members.every(([name, json]) => isColumn(name) && !/\p{Cs}/u.test(textOf(json)));
  return isRow && cells.size > 0 && cells.size === members.length ? cells : undefined;
}

/** A new column follows the one that it follows in this row. False: there would be over `most`. */
export function addColumns(columns: string[], cells: Cells, most: number): boolean {
  const names = [...cells.keys()];
  const added = new Set(names.filter((name) => !columns.includes(name)));
  if (columns.length + added.size > most) return false;
  names.forEach((name, i) => {
    if (!added.has(name)) return;
    columns.splice(i === 0 ? columns.length : columns.indexOf(names[i - 1]) + 1, 0, name);
  });
  return true;
}
