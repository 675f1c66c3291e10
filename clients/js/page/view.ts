// SPDX-License-Identifier: Apache-2.0
// Makes elements. What users wrote only ever becomes text nodes.

export type Content = Node | string;
/** One part of a view, beginning with its heading. It is empty if nothing was found. */
export type Article = Content[];
export type Facts = Record<string, Content | undefined>;

/** Of a value in a list. */
export const LINE_CHARACTERS = 100;

const INVISIBLE = /[\p{C}\p{Default_Ignorable_Code_Point}]|[^\P{Z} ]/gu;

/** With escapes for control, direction and invisible characters. */
export const visible = (text: string) =>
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

/** What follows the first `most` characters is left out. */
export const shorten = (text: string, most = Number.POSITIVE_INFINITY) =>
  text.length > most ? `${text.slice(0, most).replace(/\p{Cs}$/u, "")}…` : text;

/** As JSON, of at most `most` characters. */
export function quote(value: unknown, most?: number): HTMLElement {
  const text =
    typeof value === "bigint"
      ? `${value}`
      : JSON.stringify(value ?? null, (_, v) => (typeof v === "bigint" ? `${v}` : v));
  return make("code", shorten(text, most));
}

/** The notice of a contract can end later than any date. */
const DATE_MAX_MS = Date.UTC(10_000, 0);

export const count = (value: number | bigint) => value.toLocaleString("en");
export const time = (ms?: number) =>
  ms && ms < DATE_MAX_MS ? `${new Date(ms).toISOString().slice(0, 19).replace("T", " ")} UTC` : "";

export function button(text: string, onclick: () => void): HTMLElement {
  return Object.assign(make("button", text), { onclick });
}

export const warningLines = (texts: string[]) =>
  [...new Set(texts)].map((text) => make("p.warning.warn", make("b", "Warning: "), text));

export const failure = (error: unknown) => make("p.failure", (error as Error).message);

/** A table that is too wide scrolls by itself, also with the keyboard. */
export function tableOf(ariaLabel: string, header: Content[], rows: Content[][]): HTMLElement {
  const body = make("tbody", ...rows.map((cells) => make("tr", ...cells)));
  const table = make("table.sheet", make("thead", make("tr", ...header)), body);
  return Object.assign(make("div.scroll", table), { tabIndex: 0, role: "group", ariaLabel });
}

export function facts(pairs: Facts): HTMLElement {
  return make(
    "dl.facts",
    ...Object.entries(pairs).flatMap(([name, value]) =>
      value ? [make("dt", name), make("dd", value)] : [],
    ),
  );
}

export function saveFile(name: string, parts: (string | Uint8Array)[]): void {
  const href = URL.createObjectURL(new Blob(parts as BlobPart[]));
  Object.assign(make("a"), { href, download: name }).click();
  URL.revokeObjectURL(href);
}
