// SPDX-License-Identifier: Apache-2.0
// Compares the data of an event with what is expected (docs/spec/expectations.md). It compares
// texts, because parsers of JSON differ on large numbers and repeated names.
import { equal } from "./bytes.js";

const BYTES_MAX = 8192;

/** Without blanks between their tokens. Empty if it is no object. */
function membersOf(data: Uint8Array): string[] {
  if (data.length > BYTES_MAX || data.includes(0)) return [];
  const text = String.fromCharCode(...data);
  if (!text.startsWith("{") || !text.endsWith("}")) return [];
  const members = [""];
  let [depth, isQuoted, isEscaped] = [0, false, false];
  for (const c of text.slice(1, -1)) {
    if (!isQuoted && "{[".includes(c)) depth++;
    if (!isQuoted && "}]".includes(c) && --depth < 0) return [];
    if (c === "," && depth === 0 && !isQuoted) members.push("");
    else if (isQuoted || !" \t\r\n".includes(c)) members[members.length - 1] += c;
    if (c === '"' && !isEscaped) isQuoted = !isQuoted;
    isEscaped = isQuoted && !isEscaped && c === "\\";
  }
  return depth === 0 && !isQuoted ? members : [];
}

/** Every member with its name must be equal to it. */
function hasMember(members: string[], wanted: string): boolean {
  const end = wanted.indexOf('":');
  const named = members.filter((each) => each.startsWith(wanted.slice(0, end + 2)));
  return end >= 0 && named.length > 0 && named.every((each) => each === wanted);
}

export function hasData(data: Uint8Array, wanted: Uint8Array): boolean {
  const [members, some] = [membersOf(data), membersOf(wanted)];
  return equal(data, wanted) || (some.length > 0 && some.every((each) => hasMember(members, each)));
}
