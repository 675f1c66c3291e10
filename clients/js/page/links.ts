// SPDX-License-Identifier: Apache-2.0
// Links to ids, commits and records. The search finds the text of each link, too.
import type { Text } from "../src/bytes.js";
import { isId, nameOf, VALIDATORS } from "./names.js";
import { fragmentOf } from "./place.js";
import { type Content, count, make, quote, time } from "./view.js";

const SHORT_DIGITS = 12;
/** Where a look-alike id would pay off: 12 digits can be matched by trying keys. */
export const SAFE_DIGITS = 24;
const PRINTED_MAX = 10_000;

/** The ids that were shown last. A node cannot complete all of them, such as unused accounts. */
export const printedIds = new Set<string>();

export const linkTo = (href: string, ...children: Content[]): HTMLElement =>
  Object.assign(make("a", ...children), { href });

export const link = (query: string, ...children: Content[]) =>
  linkTo(fragmentOf(query), ...children);

/** The user's name for the id takes the place of its first digits. */
export function idLink(id: string, digits = SHORT_DIGITS): HTMLElement {
  printedIds.delete(id);
  if (isId(id)) printedIds.add(id);
  if (printedIds.size > PRINTED_MAX) printedIds.delete(printedIds.values().next().value as string);
  const [name, code] = [nameOf(id), make("code", id.slice(0, digits))];
  if (name === undefined && id === VALIDATORS.id)
    return Object.assign(link(id, VALIDATORS.name), { title: id });
  if (name === undefined) return link(id, code);
  const named = Object.assign(link(id, make("bdi", name)), { className: "name", title: id });
  return digits < id.length ? named : make("span", named, " ", code);
}

export const fullIdLink = (id: string) => idLink(id, 64);

/** The owner never stands in for an unknown writer: anybody can give a record away. */
export const writerLink = (id?: string) =>
  id ? idLink(id, SAFE_DIGITS) : make("span.quiet", "unknown");

export const byLine = (id?: string, words = "by") =>
  make("span.by", make("small", words), " ", writerLink(id));

export const statementLink = (id: string) => linkTo(`#/statement?account=${id}`, "Statement");

/** `label` is shown in place of the quoted key, unless it needs quotes to be told from others. */
export function keyLink(key: Text, label = ""): HTMLElement {
  const text = /^[^\s"{]+( \S+)*$/.test(label) ? make("code", label) : quote(key);
  return link(typeof key === "string" ? key : JSON.stringify(key), text);
}

export const validatorLink = (name: string) => link(name, name);

/** Commit 0 stands for the genesis. */
export function commitLink(commit: number, ms?: number): HTMLElement {
  if (commit === 0) return make("span", "the genesis");
  return make("span", link(`${commit}`, `commit ${count(commit)}`), " ", make("small", time(ms)));
}

/** The time of a commit, or else its number. It leads to the commit, or to `target`. */
export function timeLink(commit: number, ms?: number, target = `${commit}`): HTMLElement {
  if (!time(ms)) return commitLink(commit);
  const title = `commit ${count(commit)}`;
  return make("span.when", Object.assign(link(target, time(ms)), { title }));
}

export const joined = (items: Content[], separator = ", ") =>
  make("span", ...items.flatMap((item, i) => (i > 0 ? [separator, item] : [item])));
