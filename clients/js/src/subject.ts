// SPDX-License-Identifier: Apache-2.0
// What a GET request is about: how its key travels, and what its answer must name.
import { fromHex, parseJson, type Text, toBytes, toHex } from "./bytes.js";
import { demand } from "./errors.js";
import { likenessOf } from "./likeness.js";
import type { Question } from "./reads.js";
import { type Json, type Route, routeOf } from "./shape.js";
import { checkContents } from "./transaction.js";

export const percent = (text: Text | Uint8Array) => toHex(toBytes(text)).replace(/../g, "%$&");

function fromPercent(text: string): Uint8Array {
  const parts = text.split(/%([0-9a-f]{2})/i);
  return fromHex(parts.map((part, i) => (i % 2 ? part : toHex(toBytes(part)))).join(""));
}

/** The parts before and after the question mark. */
const splitPath = (path: string) => /^([^?]*)\??(.*)$/s.exec(path)?.slice(1) ?? [];

/** The path of a key, before `protectKey`. */
export const pathOf = (route: string, key: Text | Uint8Array) => `/v1/${route}/${percent(key)}`;

/** The path of an id. One of another form could name another route. */
export function pathOfId(route: string, id: string): string {
  return /^[0-9a-f]{64}$/i.test(id) ? `/v1/${route}/${id.toLowerCase()}` : pathOf(route, id);
}

/**
 * Moves a key that a proxy could change into the parameter `key`. It also stays in the path where
 * that is harmless, because version 0.3.0 knows no such parameter.
 */
export function protectKey(path: string): string {
  const start = routeOf(path)?.path.match(/^(.*){key}$/)?.[1];
  if (!start) return path;
  const [name, query] = splitPath(path.slice(start.length));
  if (!name || /(^|&)key=/.test(query)) return path;
  const key = fromPercent(name);
  const text = new TextDecoder("latin1").decode(key);
  const breaksPath = key.some((byte) => byte < 32) || /\\|(^|\/)\.\.?(\/|$)/.test(text);
  if (!breaksPath && !/^\/|\/\/|;/.test(text)) return path;
  return `${start}${breaksPath ? "" : percent(key)}?key=${percent(key)}${query && `&${query}`}`;
}

function isNamed(answer: Json, { names }: Route, name: string, query: string): boolean {
  if (names === "id") return answer.id === name.toLowerCase();
  if (names !== "key") return true;
  const given = /(?:^|&)key=([^&]*)/.exec(query)?.[1].replaceAll("+", " ");
  return percent(answer.key as Text) === percent(fromPercent(given ?? name));
}

/** How the JSON of any GET route is asked for and checked. `check` throws if it is wrong. */
export function questionOf<T>(path: string, check = (answer: T) => answer): Question<T> {
  const [place, query] = splitPath(path);
  const route = routeOf(place);
  const name = route?.form.exec(place)?.[1] ?? "";
  const read = (text: string, json: Json) => {
    demand(!route || isNamed(json, route, name, query), "its answer is about something else");
    if (route?.shape === "Contents") checkContents(name, json);
    return check(route?.shape ? (json as T) : parseJson(text));
  };
  // Each node has collected other votes for the same certificate.
  const compare = (a: T, b: T) => likenessOf(a as Json, b as Json, "votes summary");
  return { path: protectKey(path), read, ...(route?.shape === "Certificate" && { compare }) };
}
