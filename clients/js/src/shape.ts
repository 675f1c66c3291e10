// SPDX-License-Identifier: Apache-2.0
// The route of a path, and the members that its answer must have (docs/internals/routes.md).
import { demand } from "./errors.js";
import { ROUTES, SHAPES } from "./routes.js";

export type Json = Record<string, unknown>;

export interface Route {
  /** As docs/openapi.json writes it. */
  path: string;
  /** The first group is the key or the id. */
  form: RegExp;
  kind: string;
  /** Empty if the answer is not JSON. */
  shape: string;
  /** The member that repeats the key or the id, or empty. */
  names: string;
  /** The members in which honest nodes may differ. */
  own: string;
}

const routes: Route[] = Object.entries(ROUTES).map(([path, [kind, shape, names, own]]) => {
  const form = path.replace(/{\w+}/g, (name) => (name === "{id}" ? "([0-9a-fA-F]{64})" : "(.*)"));
  return { path, form: new RegExp(`^${form}$`, "s"), kind, shape, names, own };
});

export function routeOf(path: string): Route | undefined {
  const [place] = path.split("?");
  return routes.find(({ form }) => form.test(place));
}

export const isObject = (value: unknown): value is Json =>
  typeof value === "object" && value !== null && !Array.isArray(value);
const isText = (value: unknown): value is string => typeof value === "string";
const isNumber = (value: unknown) => typeof value === "number" && value >= 0;
const isCount = (value: unknown) => isNumber(value) && Number.isInteger(value);
const isHex = (value: unknown): value is string =>
  isText(value) && value.length % 2 === 0 && !/[^0-9a-f]/.test(value);

const TYPES: Record<string, [name: string, has: (value: unknown) => boolean]> = {
  any: ["anything", () => true],
  null: ["null", (value) => value === null],
  flag: ["true or false", (value) => typeof value === "boolean"],
  count: ["a whole number from 0", isCount],
  integer: ["a whole number", Number.isInteger],
  number: ["a number from 0", isNumber],
  text: ["text", isText],
  hex: ["hexadecimal", isHex],
  hash: ["a hash", (value) => isHex(value) && value.length === 64],
  bytes: ["text or bytes", (value) => isText(value) || (isObject(value) && isHex(value.hex))],
  counts: [
    "an object of whole numbers",
    (value) => isObject(value) && Object.values(value).every(isCount),
  ],
  object: ["an object", isObject],
};

function readCondition(text: string): (object: Json) => boolean {
  const [name, word] = text.replace("!", "").split("=");
  return (object) => (word ? object[name] === word : name in object !== text.startsWith("!"));
}

function readRow(row: string) {
  const [words, before] = row.split(" => ").reverse();
  const conditions = before?.split(" ").map(readCondition) ?? [];
  return words.split(" ").map((word) => {
    const [name, type, otherType] = word.split(/[:?|]/);
    return { name, type, otherType, isRequired: word.includes(":"), conditions };
  });
}

const shapes = new Map(Object.entries(SHAPES).map(([name, rows]) => [name, rows.flatMap(readRow)]));

function refuse(path: string, problem: string): never {
  throw new Error(`in its answer "${path.slice(1)}" ${problem}; is it a creto node, or a proxy?`);
}

function checkValue(value: unknown, type: string, path: string): void {
  if (type.startsWith("[")) {
    if (!Array.isArray(value)) refuse(path, "is not a list");
    for (const [i, item] of value.entries()) checkValue(item, type.slice(1, -1), `${path}[${i}]`);
    return;
  }
  const [typeName, has] = TYPES[type] ?? TYPES.object;
  if (!has(value)) refuse(path, `is ${value === null ? "null, " : ""}not ${typeName}`);
  for (const member of shapes.get(type) ?? []) {
    if (!member.conditions.every((holds) => holds(value as Json))) continue;
    const inner = (value as Json)[member.name];
    if (inner === undefined) {
      if (member.isRequired) refuse(`${path}.${member.name}`, "is missing");
    } else if (!TYPES[member.otherType]?.[1](inner)) {
      checkValue(inner, member.type, `${path}.${member.name}`);
    }
  }
}

/** Throws if a member of a success is missing, or is of another type. False: it has no shape. */
export function checkShape(path: string, text: string, commit: number): boolean {
  const { shape, own } = routeOf(path) ?? {};
  if (!shape) return false;
  const answer = JSON.parse(text);
  demand(isObject(answer), "its answer is not a JSON object; is it a creto node, or a proxy?");
  checkValue(answer, shape, "");
  // Nodes are not compared in this member, so it must at least repeat the header.
  const dated = commit > 0 && own === "commit_index" ? [answer, answer.contracts ?? []].flat() : [];
  for (const { commit_index = commit } of dated as Json[])
    demand(commit_index === commit, "its answer names two different commits");
  return true;
}
