// SPDX-License-Identifier: Apache-2.0
// Makes elements. What users wrote only ever becomes text nodes.
import { type Text, toBytes, toHex } from "../src/bytes.js";

export type Content = Node | string;
/** One part of a view, beginning with its heading. It is empty if nothing was found. */
export type Article = Content[];
export type Facts = Record<string, Content | undefined>;

/** Of a value in a list. */
export const LINE_CHARACTERS = 100;

const INVISIBLE = /[\p{C}\p{Default_Ignorable_Code_Point}]|[^\P{Z} ]/gu;

/** With escapes for control, direction and invisible characters. */
const visible = (text: string) =>
  text.replace(INVISIBLE, (c) => `\\u{${c.codePointAt(0)?.toString(16)}}`);

export const byId = <T extends HTMLElement>(id: string) => document.getElementById(id) as T;

/** `selector` is a tag with classes, such as "p.quiet". */
export function make(selector: string, ...children: Content[]): HTMLElement {
  const [tag, ...classes] = selector.split(".");
  const element = document.createElement(tag);
  if (classes.length > 0) element.className = classes.join(" ");
  for (const child of children) element.append(child instanceof Node ? child : visible(`${child}`));
  return element;
}

/** Leaves equal children alone, so that focus, selections and screen readers are not disturbed. */
export function fill(parent: Element, children: Element[]): void {
  children.forEach((child, i) => {
    const old = parent.children[i];
    if (!old) parent.append(child);
    else if (old.tagName === "TR") fill(old, [...child.children]);
    else if (!old.isEqualNode(child)) old.replaceWith(child);
  });
  while (parent.children.length > children.length) parent.lastElementChild?.remove();
}

export function say(id: string, text: string, classes = ""): void {
  const element = byId(id);
  if (element.textContent !== visible(text)) element.textContent = visible(text);
  element.className = classes;
}

/** Sets the one path of an SVG element. */
export function drawPath(id: string, viewBox: string, path: string): void {
  byId(id).setAttribute("viewBox", viewBox);
  byId(id).firstElementChild?.setAttribute("d", path);
}

/** As JSON. What follows the first `most` characters is left out. */
export function quote(value: unknown, most = Number.POSITIVE_INFINITY): HTMLElement {
  const text =
    typeof value === "bigint"
      ? `${value}`
      : JSON.stringify(value ?? null, (_, v) => (typeof v === "bigint" ? `${v}` : v));
  return make(
    "code",
    text.length > most ? `${text.slice(0, most).replace(/\p{Cs}$/u, "")}…` : text,
  );
}

const AGE_HEADER = "age-encryption.org/v1\n";
const AGE_HEADER_HEX = toHex(toBytes(AGE_HEADER));

/** The value of a record. An age file is encrypted, so only its size says something. */
export function showValue(value: Text, most?: number): HTMLElement {
  const isSealed =
    typeof value === "string" ? value.startsWith(AGE_HEADER) : value.hex.startsWith(AGE_HEADER_HEX);
  return isSealed
    ? make("span.badge", `sealed, ${count(toBytes(value).length)} bytes`)
    : quote(value, most);
}

/** The notice of a contract can end later than any date. */
const DATE_MAX_MS = Date.UTC(10_000, 0);

export const count = (value: number | bigint) => value.toLocaleString("en");
export const time = (ms?: number) =>
  ms && ms < DATE_MAX_MS ? `${new Date(ms).toISOString().slice(0, 19).replace("T", " ")} UTC` : "";

export const units = (amount: number | bigint) => `${count(amount)} units`;

/** A change of a balance. */
export const signed = (amount: bigint) =>
  amount < 0 ? make("b", `−${units(-amount)}`) : make("b.gain", `+${units(amount)}`);

export function button(text: string, onclick: () => void): HTMLElement {
  return Object.assign(make("button", text), { onclick });
}

export const warningLines = (texts: string[]) =>
  [...new Set(texts)].map((text) => make("p.warning.warn", make("b", "Warning: "), text));

export function facts(pairs: Facts): HTMLElement {
  return make(
    "dl.facts",
    ...Object.entries(pairs).flatMap(([name, value]) =>
      value ? [make("dt", name), make("dd", value)] : [],
    ),
  );
}
