// SPDX-License-Identifier: Apache-2.0
// What a GET request is about: how its key travels, and what its answer must name.
import { fromHex, parseJson, type Text, toBytes, toHex } from "./bytes.js";
import { demand } from "./errors.js";
import { likenessOf } from "./likeness.js";
import type { Question } from "./reads.js";
import { type Json, routeOf } from "./shape.js";
import { checkContents } from "./transaction.js";

const FOREIGN = "its answer is about something else";
const PREFIX_IN_CURSOR = /(?:^|&)cursor=\d+\.\w*\.(\w*)\./;

export const percent = (text: Text | Uint8Array) => toHex(toBytes(text)).replace(/../g, "%$&");

function fromPercent(text: string): Uint8Array {
  const parts = text.split(/%([0-9a-f]{2})/i);
  return fromHex(parts.map((part, i) => (i % 2 ? part : toHex(toBytes(part)))).join(""));
}

/** `name` is the key or the id in the path. */
function parsePath(path: string) {
  const [, place, query] = /^([^?]*)\??(.*)$/s.exec(path) ?? [];
  const route = routeOf(place);
  return { route, name: route?.form.exec(place)?.[1] ?? "", query };
}

function parameterOf(query: string, name: string): Uint8Array | undefined {
  const value = new RegExp(`(?:^|&)${name}=([^&]*)`).exec(query)?.[1];
  return value === undefined ? undefined : fromPercent(value.replaceAll("+", " "));
}

/** The path of a key, before `protectKey`. */
export const pathOf = (route: string, key: Text | Uint8Array) => `/v1/${route}/${percent(key)}`;

/** The path of an id. One of another form could name another route. */
export function pathOfId(route: string, id: string): string {
  return /^[0-9a-f]{64}$/i.test(id) ? `/v1/${route}/${id.toLowerCase()}` : pathOf(route, id);
}

/**
 * Moves a key that a proxy could change into the parameter `key`. It also stays in the path where
 * that is harmless, because older nodes know no such parameter.
 */
export function protectKey(path: string): string {
  const { route, name, query } = parsePath(path);
  if (!route?.path.endsWith("{key}") || !name || parameterOf(query, "key")) return path;
  const key = fromPercent(name);
  const text = new TextDecoder("latin1").decode(key);
  const breaksPath = key.some((byte) => byte < 32) || /\\|(^|\/)\.\.?(\/|$)/.test(text);
  if (!breaksPath && !/^\/|\/\/|;/.test(text)) return path;
  const place = route.path.replace("{key}", breaksPath ? "" : percent(key));
  return `${place}?key=${percent(key)}${query && `&${query}`}`;
}

export function checkPrefix<Page extends Json>(page: Page, prefix: Text | Uint8Array): Page {
  const start = percent(prefix);
  for (const { key } of page.records as { key: Text }[])
    demand(percent(key).startsWith(start), "it lists a key outside the prefix");
  return page;
}

/** How the JSON of any GET route is asked for and checked. `check` throws if it is wrong. */
export function questionOf<T>(path: string, check = (answer: T) => answer): Question<T> {
  const { route, name, query } = parsePath(path);
  const read = (text: string, json: Json) => {
    const key = parameterOf(query, "key") ?? fromPercent(name);
    const hex = PREFIX_IN_CURSOR.exec(query)?.[1] ?? "";
    if (route?.names === "id") demand(json.id === name.toLowerCase(), FOREIGN);
    if (route?.names === "key") demand(percent(json.key as Text) === percent(key), FOREIGN);
    if (route?.shape === "Records") checkPrefix(json, parameterOf(query, "prefix") ?? { hex });
    if (route?.shape === "Contents") checkContents(name, json);
    return check(route?.shape ? (json as T) : parseJson(text));
  };
  // Each node has collected other votes for the same certificate.
  const compare = (a: T, b: T) => likenessOf(a as Json, b as Json, "votes summary");
  return { path: protectKey(path), read, ...(route?.shape === "Certificate" && { compare }) };
}
