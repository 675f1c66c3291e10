// SPDX-License-Identifier: Apache-2.0
// Links to ids, commits and records. The search finds the text of each link, too.
import type { Text } from "../src/bytes.js";
import { fragmentOf } from "./place.js";
import { type Content, count, make, quote, time } from "./view.js";

const SHORT_DIGITS = 12;
/** Where a look-alike id would pay off: 12 digits can be matched by trying keys. */
export const SAFE_DIGITS = 24;
const PRINTED_MAX = 10_000;

/** The ids that were shown last. A node cannot complete all of them, such as unused accounts. */
export const printedIds = new Set<string>();

export const isId = (value: unknown): value is string =>
  typeof value === "string" && /^[0-9a-f]{64}$/.test(value);

export const linkTo = (href: string, ...children: Content[]): HTMLElement =>
  Object.assign(make("a", ...children), { href });

export const link = (query: string, ...children: Content[]) =>
  linkTo(fragmentOf(query), ...children);

export function idLink(id: string, digits = SHORT_DIGITS): HTMLElement {
  printedIds.delete(id);
  if (isId(id)) printedIds.add(id);
  if (printedIds.size > PRINTED_MAX) printedIds.delete(printedIds.values().next().value as string);
  return link(id, make("code", id.slice(0, digits)));
}

export const fullIdLink = (id: string) => idLink(id, 64);

export const keyLink = (key: Text) =>
  link(typeof key === "string" ? key : JSON.stringify(key), quote(key));

export const validatorLink = (name: string) => link(name, name);

/** Commit 0 stands for the genesis. */
export function commitLink(commit: number, ms?: number): HTMLElement {
  if (commit === 0) return make("span", "the genesis");
  return make("span", link(`${commit}`, `commit ${count(commit)}`), " ", make("small", time(ms)));
}

export const joined = (items: Content[], separator = ", ") =>
  make("span", ...items.flatMap((item, i) => (i > 0 ? [separator, item] : [item])));
