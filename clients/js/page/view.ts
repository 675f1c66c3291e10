// SPDX-License-Identifier: Apache-2.0
// Makes elements. What users wrote only ever becomes text nodes.
import type { Operation } from "../src/operations.js";

export type Content = Node | string;

export const byId = <T extends HTMLElement>(id: string) => document.getElementById(id) as T;

/** `selector` is a tag with classes, such as "p.quiet". */
export function make(selector: string, ...children: Content[]): HTMLElement {
  const [tag, ...classes] = selector.split(".");
  const element = document.createElement(tag);
  if (classes.length > 0) element.className = classes.join(" ");
  element.append(...children);
  return element;
}

/** Leaves equal children alone, so that focus, selections and screen readers are not disturbed. */
export function fill(parent: Element, children: Element[]): void {
  children.forEach((child, i) => {
    const old = parent.children[i];
    if (!old) parent.append(child);
    else if (!old.isEqualNode(child)) old.replaceWith(child);
  });
  while (parent.children.length > children.length) parent.lastElementChild?.remove();
}

export function say(id: string, text: string, classes = ""): void {
  const element = byId(id);
  if (element.textContent !== text) element.textContent = text;
  element.className = classes;
}

const INVISIBLE = /[\p{C}\p{Default_Ignorable_Code_Point}]|[^\P{Z} ]/gu;

/** As JSON, with escapes for control, direction and invisible characters. */
export function quote(value: unknown): HTMLElement {
  const text =
    typeof value === "bigint"
      ? `${value}`
      : JSON.stringify(value, (_, v) => (typeof v === "bigint" ? `${v}` : v));
  return make(
    "code",
    text.replace(INVISIBLE, (c) => `\\u{${c.codePointAt(0)?.toString(16)}}`),
  );
}

export const count = (value: number | bigint) => value.toLocaleString("en");
export const time = (ms?: number) =>
  ms ? `${new Date(ms).toISOString().slice(0, 19).replace("T", " ")} UTC` : "";

export function link(query: string, ...children: Content[]): HTMLElement {
  return Object.assign(make("a", ...children), { href: `#${encodeURIComponent(query)}` });
}

export const idLink = (id: string, digits = 64) => link(id, make("code", id.slice(0, digits)));

export function button(text: string, onclick: () => void): HTMLElement {
  return Object.assign(make("button", text), { onclick });
}

export const warningLines = (texts: string[]) =>
  [...new Set(texts)].map((text) => make("p.warning.warn", make("b", "Warning: "), text));

export function facts(pairs: Record<string, Content | undefined>): HTMLElement {
  return make(
    "dl.facts",
    ...Object.entries(pairs).flatMap(([name, value]) =>
      value ? [make("dt", name), make("dd", value)] : [],
    ),
  );
}

export function operation({ op, ...members }: Operation): Content[] {
  const isPlain = op === "put" || op === "delete";
  return [
    make("b", op),
    ...Object.entries(members).flatMap(([name, value]) => [
      isPlain ? " " : ` ${name} `,
      quote(value),
      name === "amount" ? " units" : "",
    ]),
  ];
}
