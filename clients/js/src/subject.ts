// SPDX-License-Identifier: Apache-2.0
// What a GET request is about: how its key travels, and what its answer must name.
import { canonical, fromHex, parseJson, type Text, toBytes, toHex } from "./bytes.js";
import { demand } from "./errors.js";
import type { Answer } from "./nodes.js";
import type { Question } from "./reads.js";
import { type Route, routeOf } from "./shape.js";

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

function isNamed(answer: Answer, { names }: Route, name: string, query: string): boolean {
  if (names === "id") return answer.id === name.toLowerCase();
  if (names !== "key") return true;
  const given = /(?:^|&)key=([^&]*)/.exec(query)?.[1].replaceAll("+", " ");
  return percent(answer.key as Text) === percent(fromPercent(given ?? name));
}

/** The times of an upgrade are estimates, which move with the commit. */
function withoutDates(contract: Answer): Answer {
  const upgrade = contract.upgrade && { ...contract.upgrade, from_ms: 0, until_ms: 0 };
  return { ...contract, commit_index: 0, upgrade };
}

/**
 * A contract and the first page of records name their commit, the page also in `next`.
 * After a state sync a node may not know yet whether a transaction has a trace.
 */
function gistOf(answer: Answer, route: Route, isFirstPage: boolean): string {
  if (route.shape === "Contracts")
    return canonical({ ...answer, contracts: (answer.contracts as Answer[]).map(withoutDates) });
  if (route.kind === "dated") return canonical(withoutDates(answer));
  if (answer.trace === "unavailable") return canonical({ ...answer, trace: undefined });
  const { records, next, commit_index: commit } = answer;
  if (!isFirstPage || !Number.isSafeInteger(commit)) return canonical(answer);
  if (next === undefined) return canonical([records]);
  if (typeof next !== "string" || !next.startsWith(`${commit}.`)) return canonical(answer);
  return canonical([records, next.slice(next.indexOf("."))]);
}

/** The one at which further pages would be read. */
const commitOf = ({ next, commit_index }: Answer) =>
  Number.parseInt(String(next ?? commit_index), 10) || 0;

/** How the JSON of any GET route is asked for, checked and compared. */
export function questionOf<T>(path: string): Question<T> {
  const [place, query] = splitPath(path);
  const route = routeOf(place);
  const name = route?.form.exec(place)?.[1] ?? "";
  const isOfNode = route ? route.kind === "local" : !place.startsWith("/v1/");
  const isFirstPage = place === "/v1/state" && !/(^|&)(at|cursor)=/.test(query);
  const read = (text: string) => {
    const answer = parseJson<Answer>(text);
    demand(!route || isNamed(answer, route, name, query), "its answer is about something else");
    return answer as T;
  };
  return {
    path: protectKey(path),
    read,
    isFixed: isOfNode,
    gist:
      route && ["compared", "dated"].includes(route.kind)
        ? (value) => gistOf(value as Answer, route, isFirstPage)
        : undefined,
    commit: (value) => commitOf(value as Answer),
    pathAt: isFirstPage ? (commit) => `${place}?${query && `${query}&`}at=${commit}` : undefined,
  };
}
