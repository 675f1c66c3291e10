// SPDX-License-Identifier: Apache-2.0
// How one answer relates to another (docs/spec/answers.md, Comparing). Pure.
import { hasPruned } from "./older.js";
import { MEMBERS } from "./routes.js";
import { isObject, type Json } from "./shape.js";

const DEPTH_MAX = 5; // below it, all members must be equal
const NESTING_MAX = 64;
const ESTIMATES_APART_MS_MAX = 60_000;

/** "part": the other answer includes this one. "apart": they differ, but both may be true. */
export type Likeness = "same" | "part" | "apart" | "contrary";
type Excuse = (name: string, part: Json, whole: Json) => boolean;

const numberOf = (value: unknown) => (typeof value === "number" ? value : 0);
const commitOf = (item?: Json) => Math.max(numberOf(item?.commit_index), numberOf(item?.version));
const areClose = (a: number, b: number) =>
  Math.min(a, b) > 0 && Math.abs(a - b) <= ESTIMATES_APART_MS_MAX;
/** An object is no bound of a page: the `next` of the protocol or the settings is their content. */
const boundOf = (member: unknown) => (isObject(member) ? undefined : member);
/** Nodes keep different histories, and a busy one ends its page early. */
const coverTheSame = (a: Json, b: Json) =>
  ["first_commit", "next", "next_position"].every((name) => boundOf(a[name]) === boundOf(b[name]));

/** Lists of `a` may end before the commit `cut`. */
function isWithin(a: unknown, b: unknown, isExcused: Excuse, cut = 0, depth = 0): boolean {
  if (depth > NESTING_MAX) return false;
  const fits = (x: unknown, y: unknown) => isWithin(x, y, isExcused, cut, depth + 1);
  if (Array.isArray(a) && Array.isArray(b)) {
    const isWhole = a.length === b.length || (depth === 1 && commitOf(b[a.length]) < cut);
    return isWhole && a.every((item, i) => fits(item, b[i]));
  }
  if (!isObject(a) || !isObject(b)) return a === b;
  const names = Object.keys({ ...a, ...b });
  return names.every((n) => fits(a[n], b[n]) || (depth <= DEPTH_MAX && isExcused(n, a, b)));
}

/** Whether the node with this problem cannot know what the other one says. */
function cannotKnow({ type, first_commit, detail }: Json, other: Json): boolean {
  if (typeof type !== "string") return false;
  if (!type.endsWith(":unknown-transaction")) return /:(pruned|not-indexed)$/.test(type);
  if (other.state === "expired") return true; // perhaps before any commit
  if (first_commit !== undefined) return commitOf(other) < numberOf(first_commit);
  return hasPruned(detail);
}

/** `own`: the members that belong to one node, with blanks between them. */
export function likenessOf(a: Json, b: Json, own = ""): Likeness {
  const isOwn = (name: string) => name !== "" && own.split(" ").includes(name);
  if (isWithin(a, b, isOwn)) return "same";
  const [first, otherFirst] = [a.first_commit, b.first_commit].map(numberOf);
  const cut = (a.versions || a.transactions) && !("next" in a) && first > otherFirst ? first : 0;
  const mayDiffer: Excuse = (name, part, whole) => {
    if (isOwn(name) || MEMBERS[name] === "unsure") return true;
    if (MEMBERS[name] === "estimated") return areClose(numberOf(part[name]), numberOf(whole[name]));
    if (name === "first_commit") return first > otherFirst;
    if (name === "pruned" || name === "unconfirmed") return name in part;
    if (name in part) return name === "trace" && part.trace === "unavailable";
    if (name === "value" || name === "owner") return part.pruned === true;
    return name === "next" ? cut > 0 : MEMBERS[name] === "prunable";
  };
  if (isWithin(a, b, mayDiffer, cut)) return "part";
  if (a.type || b.type) return cannotKnow(a, b) || cannotKnow(b, a) ? "apart" : "contrary";
  return coverTheSame(a, b) ? "contrary" : "apart";
}

/** For numbers of which a greater one confirms a smaller one, and fully so within `margin`. */
export function likenessOfCounts(a: number, b: number, margin = 0): Likeness {
  if (b < a) return "apart";
  return b - a <= margin ? "same" : "part";
}
