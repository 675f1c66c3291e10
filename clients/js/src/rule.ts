// SPDX-License-Identifier: Apache-2.0
// Which answer counts, and whom to ask next (docs/spec/answers.md). Pure. The clients in C and
// Python have the same function, and tests/vectors/rule.json binds all three.
import type { Likeness } from "./likeness.js";

const ROUND_OF_ALL = 3;
const ROUNDS_MIN = 4;
const ROUNDS_MAX = 20; // for nodes that cannot answer for a given commit

/** Commit 0: none was named. */
export type Height = { era: number; commit: number };
export type Rigour = "lenient" | "agree" | "strict";

/** A node, and the last thing that it has said. */
export interface Voice {
  state: "unasked" | "asked" | "late" | "heard" | "out";
  word?: "answer" | "stale" | "doubt";
  weight: bigint;
  height: Height;
  /** The commit for which that word was asked. */
  pinned?: number;
  isAvoided?: boolean;
  /** Once the state has left this answer, it never returns to it. */
  isVersioned?: boolean;
}

export interface Poll<V> {
  rigour: Rigour;
  needed: bigint;
  /** The weight that makes an answer current. After the step "relax", none is sought. */
  quorum?: bigint;
  /** Absent if the question names its commit, or cannot name one. */
  floor?: Height;
  round: number;
  voices: V[];
  compare(a: V, b: V): Likeness;
}

export interface Ruling<V> {
  step:
    | "wait"
    | "add"
    | "round"
    | "relax"
    | "accept"
    | "unconfirmed"
    | "doubt"
    | "too-few"
    | "differ";
  /** Those to ask, those that are late for a quorum, or those that confirm `chosen`. */
  voices: V[];
  chosen?: V;
  overruled?: V[];
  /** To ask for, or to remember. */
  height?: Height;
  /** A quorum stands behind the accepted answer. */
  isCurrent?: boolean;
}

export const NOWHERE: Height = { era: 0, commit: 0 };
export const isBelow = (a: Height, b: Height) => (a.era - b.era || a.commit - b.commit) < 0;
export const weightOf = (some: { weight: bigint }[]) => some.reduce((n, v) => n + v.weight, 0n);
const isPinned = ({ pinned, height }: Voice) => pinned === height.commit;
const saying = <V extends Voice>({ voices }: Poll<V>, ...words: Voice["word"][]) =>
  voices.filter(({ word }) => words.includes(word));
const being = <V extends Voice>({ voices }: Poll<V>, state: Voice["state"]) =>
  voices.filter((v) => v.state === state);
const isOld = ({ floor = NOWHERE }: Poll<Voice>, { height }: Voice) =>
  height.commit > 0 && isBelow(height, floor);
const areEnough = ({ needed }: Poll<Voice>, some: Voice[]) => weightOf(some) >= needed;
const areQuorum = ({ quorum = 0n }: Poll<Voice>, some: Voice[]) => weightOf(some) >= quorum;
const soughtBy = ({ needed, quorum }: Poll<Voice>) => quorum || needed;
const sameAs = <V>(poll: Poll<V>, a: V, among: V[]) =>
  among.filter((b) => poll.compare(a, b) === "same");
const isWithin = <V>({ compare }: Poll<V>, a: V, b: V) => ["same", "part"].includes(compare(a, b));
export const fullerThan = <V extends Voice>(poll: Poll<V>, a: V) =>
  saying(poll, "answer").filter((b) => isWithin(poll, a, b) && !isWithin(poll, b, a));
export const contraryTo = <V>({ compare }: Pick<Poll<V>, "compare">, a: V, among: V[]) =>
  among.filter((b) => compare(a, b) === "contrary" && compare(b, a) === "contrary");

/** Of the voices that enough others confirm, the one that says most; then the lowest one. */
function findConfirmed<V extends Voice>(poll: Poll<V>, all: V[], isExact = false) {
  const among = all.filter((v) => !isOld(poll, v));
  const isIn = (a: V, b: V) => isWithin(poll, a, b);
  const groupOf = (a: V) => (isExact ? sameAs(poll, a, among) : among.filter((b) => isIn(a, b)));
  const isBetter = (a: V, b: V) => isIn(b, a) && (!isIn(a, b) || isBelow(a.height, b.height));
  const confirmed = among.filter((v) => areEnough(poll, groupOf(v)));
  if (confirmed.length === 0) return undefined;
  const chosen = confirmed.reduce((best, v) => (isBetter(v, best) ? v : best));
  const voices = groupOf(chosen);
  const { height } = voices.reduce((a, b) => (isBelow(b.height, a.height) ? b : a));
  const highest = Math.max(...voices.map((v) => v.height.commit));
  // An honest node may differ at another commit, or without a target by its clock.
  const isBeside = (v: V) => v.height.commit === highest && height.commit === highest;
  const against = height.commit > 0 ? contraryTo(poll, chosen, saying(poll, "answer")) : [];
  const hasOneClock = (v: V) => !poll.floor || [v, chosen].every(isPinned);
  const overruled = against.filter((v) => isBeside(v) && hasOneClock(v));
  return { step: "accept", chosen, voices, height, overruled } satisfies Ruling<V>;
}

/**
 * The voices that show that this word is current, or none. They give the same answer, or they have
 * all answered for its target. Without a version, equal answers must be at most one commit apart,
 * because the state could have been another one between them.
 */
function quorumOf<V extends Voice>(poll: Poll<V>, voice: V): V[] {
  const { commit } = voice.height;
  const isNear = ({ height }: V) => [0, commit, commit + 1].includes(height.commit);
  const equal = sameAs(poll, voice, saying(poll, "answer")).filter(
    (v) => voice.isVersioned || isNear(v),
  );
  if (areQuorum(poll, equal)) return equal;
  const level = saying(poll, "answer", "doubt").filter((v) => isPinned(v) && v.pinned === commit);
  return areQuorum(poll, level) ? level : [];
}

/** Like `findConfirmed`, among the answers of a quorum. */
function findCurrent<V extends Voice>(poll: Poll<V>, isExact = false) {
  for (const voice of poll.quorum ? saying(poll, "answer") : []) {
    const answers = quorumOf(poll, voice).filter(({ word }) => word === "answer");
    const found = findConfirmed(poll, answers, isExact);
    if (found) return { ...found, isCurrent: true };
  }
}

/** Whether another round could change anything. A voice without a word has declined a commit. */
function isDisputed(poll: Poll<Voice>): boolean {
  const [answers, doubts] = [saying(poll, "answer"), saying(poll, "doubt")];
  const differs = (v: Voice) =>
    sameAs(poll, v, answers).length < answers.length || contraryTo(poll, v, doubts).length > 0;
  const hasDeclined = being(poll, "heard").some(({ word }) => !word);
  return hasDeclined || answers.some((v) => isOld(poll, v) || differs(v));
}

/** The first of these voices whose word has the most weight. */
function findHeaviest<V extends Voice>(poll: Poll<V>, among: V[], step: Ruling<V>["step"]) {
  const all = among.map((chosen) => ({ step, chosen, voices: sameAs(poll, chosen, among) }));
  return all.sort((a, b) => Number(weightOf(b.voices) - weightOf(a.voices))).at(0);
}

/** The ruling for a call that will hear no more. */
export function ruleEnd<V extends Voice>(poll: Poll<V>): Ruling<V> {
  const [answers, doubts] = [saying(poll, "answer"), saying(poll, "doubt")];
  const current = findCurrent(poll, true) ?? findCurrent(poll);
  const found = current ?? findConfirmed(poll, answers, true) ?? findConfirmed(poll, answers);
  if (found) return found;
  const [all, fresh] = [saying(poll, "answer", "stale"), answers.filter((v) => !isOld(poll, v))];
  const failure: Ruling<V> = { step: isDisputed(poll) ? "differ" : "too-few", voices: [] };
  const doubt = findHeaviest(poll, doubts, "doubt") ?? failure;
  const withStale = findConfirmed(poll, all);
  if (poll.rigour === "strict") return areEnough(poll, doubts) ? doubt : (withStale ?? failure);
  const best = findHeaviest(poll, fresh.length > 0 ? fresh : all, "unconfirmed");
  if (!best) return doubt;
  const against = contraryTo(poll, best.chosen, doubts);
  // A stale node may have missed a recovery, so one doubt outweighs it.
  if (fresh.length === 0) return against.length > 0 ? doubt : (withStale ?? best);
  if (areEnough(poll, against)) return doubt;
  if (withStale?.voices.some((v) => fresh.includes(v))) return withStale;
  return poll.rigour === "agree" && isDisputed(poll) ? failure : best;
}

/** The highest commit that enough have reached (-1), or the lowest that the sought have not passed. */
function findBound(poll: Poll<Voice>, among: Voice[], direction: 1 | -1): number {
  const weight = direction < 0 ? poll.needed : soughtBy(poll);
  const commitOf = (v: Voice) =>
    isOld(poll, v) && v.height.era === poll.floor?.era ? poll.floor.commit : v.height.commit;
  const named = among.filter(commitOf).sort((a, b) => direction * (commitOf(a) - commitOf(b)));
  const bound = named.find((_, i) => weightOf(named.slice(0, i + 1)) >= weight);
  return bound ? commitOf(bound) : Math.max(0, ...named.map(commitOf));
}

/** Even rounds ask for one commit. Odd ones find out where the nodes are, unless that is known. */
function planRound<V extends Voice>(poll: Poll<V>): Ruling<V> {
  const [round, answers] = [poll.round + 1, saying(poll, "answer")];
  const unpassed = findBound(poll, saying(poll, "answer", "doubt"), 1);
  const height = { era: 0, commit: Math.max(findBound(poll, answers, -1), unpassed) };
  const there = answers.filter((v) => isPinned(v) && v.pinned === height.commit);
  const voices = being(poll, "heard").filter(({ word }) => word !== "stale");
  if (round >= ROUND_OF_ALL) voices.push(...being(poll, "unasked"));
  const hasTarget =
    round % 2 === 0 || (round === ROUND_OF_ALL && weightOf(there) >= soughtBy(poll));
  if (!poll.floor || !hasTarget) return { step: "round", voices };
  return { step: "round", voices: voices.filter((v) => !there.includes(v)), height };
}

function hasMoreRounds(poll: Poll<Voice>): boolean {
  const [answers, doubts] = [saying(poll, "answer"), saying(poll, "doubt")];
  if (poll.round < ROUNDS_MIN) return true;
  if (poll.rigour === "lenient" || poll.round >= ROUNDS_MAX) return false;
  return !areEnough(poll, doubts) && !findConfirmed(poll, answers) && !answers.every(isPinned);
}

/**
 * A target is chosen only after a quorum has named its commits. So it is not below the commit of
 * any result that a quorum has given before this call.
 */
function seekQuorum<V extends Voice>(poll: Poll<V>): Ruling<V> {
  const [unasked, asked, late] = [
    being(poll, "unasked"),
    being(poll, "asked"),
    being(poll, "late"),
  ];
  const [answers, words] = [saying(poll, "answer"), saying(poll, "answer", "doubt")];
  const wait: Ruling<V> = { step: "wait", voices: [] };
  const relax: Ruling<V> = { step: "relax", voices: [] };
  const add: Ruling<V> = { step: "add", voices: unasked };
  const found = findCurrent(poll, true);
  const hasFuller = found && fullerThan(poll, found.chosen).length > 0;
  if (hasFuller && asked.length > 0 && poll.round >= ROUND_OF_ALL) return wait;
  if (found && !(hasFuller && unasked.length > 0)) return found;
  const heard = being(poll, "heard").filter(({ word }) => word !== "stale");
  if (!areQuorum(poll, [...new Set([...words, ...heard, ...asked, ...late, ...unasked])]))
    return relax;
  if (unasked.length > 0 && !areQuorum(poll, [...new Set([...answers, ...asked])])) return add;
  if (asked.length > 0) return wait;
  const dated = words.filter(({ height }) => height.commit > 0);
  if (poll.round + 1 !== ROUND_OF_ALL && !areQuorum(poll, dated)) {
    if (unasked.length > 0) return add;
    return late.length > 0 && !areEnough(poll, words) ? wait : { ...relax, voices: late };
  }
  if (poll.round < ROUNDS_MIN && (areEnough(poll, answers) || isDisputed(poll)))
    return planRound(poll);
  return findCurrent(poll) ?? relax;
}

export function ruleNext<V extends Voice>(poll: Poll<V>): Ruling<V> {
  if (poll.quorum) return seekQuorum(poll);
  const [answers, asked] = [saying(poll, "answer"), being(poll, "asked")];
  const wait: Ruling<V> = { step: "wait", voices: [] };
  const found = findConfirmed(poll, answers, true);
  // Nodes that have pruned something must not outrun those that have it.
  const hearsAll = asked.length > 0 && poll.round >= ROUND_OF_ALL;
  if (found) return hearsAll && fullerThan(poll, found.chosen).length > 0 ? wait : found;
  // A node that has hung is asked only when no other one is left.
  const avoids = asked.length > 0 || (poll.rigour !== "strict" && answers.length > 0);
  const spare = being(poll, "unasked").filter(({ isAvoided }) => !(avoids && isAvoided));
  const hopes = poll.voices.filter(({ word, state }) => word === "answer" || state === "asked");
  if (spare.length > 0 && !areEnough(poll, hopes)) return { step: "add", voices: spare };
  if (asked.length > 0) return wait;
  const hasLate = being(poll, "late").length > 0;
  // With this much weight, the honest ones among the voices suffice.
  const needsLate = hasLate && weightOf(saying(poll, "answer", "doubt")) < 2n * poll.needed - 1n;
  if (needsLate && (poll.round >= ROUND_OF_ALL || !isDisputed(poll))) return wait;
  if (isDisputed(poll) && hasMoreRounds(poll)) return planRound(poll);
  const end = ruleEnd(poll);
  const rest = poll.voices.filter(({ word, state }) => word === "answer" || state === "late");
  if (end.step === "doubt" && poll.rigour === "strict" && !areEnough(poll, rest)) return end;
  return end.step !== "accept" && hasLate ? wait : end;
}
