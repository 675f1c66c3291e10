// SPDX-License-Identifier: Apache-2.0
// Whom a follower asks next, and which events it delivers (docs/spec/following.md). Pure. The
// clients in C and Python have the same function, and tests/vectors/follow.json binds all three.
import { weightOf } from "./rule.js";

/** A commit and a position as one number, in the order of the events. */
export type Place = bigint;

/**
 * In place of a kept commit: the client's context is older than the recovery, or the node names no
 * commit. Their order is that in which reports are preferred.
 */
export const KEPT_OUTDATED = -1;
export const KEPT_UNNAMED = 2 ** 53;

/** A node, and what it has said in this round. */
export interface Source {
  state: "unasked" | "asked" | "late" | "page" | "recovered" | "refused" | "failed";
  weight: bigint;
  /** It has hung in an earlier call. */
  isAvoided?: boolean;
  /** It was asked twice in this round. */
  isRepeated?: boolean;
  /** By its earlier pages, it has no further event up to here. */
  searched: Place;
  /** Equal events have equal gists. */
  events: { place: Place; gist: string }[];
  next: Place;
  era: number;
  more?: boolean;
  isStale?: boolean;
  /** Of a recovery. */
  keptCommit: number;
  /** Of a refusal. */
  problem?: string;
}

export interface Survey<S> {
  sources: S[];
  needed: bigint;
  /** Unconfirmed events do not count. */
  isStrict: boolean;
  /** Otherwise the client believes one node in its reads. */
  compares: boolean;
  /** Undefined: the round finds the present. */
  after?: Place;
  hasEra: boolean;
  /** For news. */
  waitSeconds: number;
}

/** The first `count` events of `node`, which `nodes` confirm. */
interface Finding<S> {
  node: S;
  nodes: S[];
  count: number;
  isConfirmed: boolean;
  /** `node` has an event that another node has yet to reach. */
  isAhead?: boolean;
}

/** `searched` is for the next round. The caller may pass on the problem of one of `reports`. */
type End<S> = { searched: Map<S, Place>; reports: S[] };
/** `after` is the new position, in the era of `node`. */
export type Delivery<S> = Finding<S> &
  End<S> & { step: "deliver"; after: Place; more: boolean; overruled: S[] };
export type Verdict<S> =
  | { step: "ask"; nodes: S[]; waitSeconds: number }
  | { step: "wait" }
  | Delivery<S>
  | (End<S> & { step: "unserved" | "recovered" | "refused" });

export const laterOf = (a: Place, b: Place) => (a > b ? a : b);
const being = <S extends Source>({ sources }: Survey<S>, ...states: Source["state"][]) =>
  sources.filter(({ state }) => states.includes(state));
const currentOf = <S extends Source>(survey: Survey<S>) =>
  being(survey, "page").filter(({ isStale }) => !isStale);
const areEnough = ({ needed }: Survey<Source>, some: Source[]) => weightOf(some) >= needed;
const hasEvents = ({ events }: Source) => events.length > 0;
/** Whether both have the same event at this index, or both have none. */
const agreeAt = (a: Source, b: Source, index = 0) =>
  a.era === b.era && a.events[index]?.gist === b.events[index]?.gist;
const agreeing = <S extends Source>(among: S[], page: S, index = 0) =>
  among.filter((other) => agreeAt(other, page, index));

/** The page with the earliest event, or else with the earliest end. */
function findEarliest<S extends Source>(pages: S[]): S {
  const among = pages.some(hasEvents) ? pages.filter(hasEvents) : pages;
  const placeOf = ({ events, next }: S) => events[0]?.place ?? next;
  return among.reduce((best, page) => (placeOf(page) < placeOf(best) ? page : best));
}

/** The nodes that have yet to reach the earliest event of the others. */
function findBehind<S extends Source>(pages: S[]): S[] {
  const first = pages.some(hasEvents) ? findEarliest(pages).events[0].place : 0n;
  return pages.filter(({ next }) => next < first);
}

// ---- what counts ----

/**
 * The latest present that enough nodes have reached, or else the earliest. If enough have not
 * passed it either, it lies between those of honest nodes.
 */
function findPresent<S extends Source>(survey: Survey<S>, nodes: S[], isLast: boolean) {
  const compare = (a: S, b: S) => a.era - b.era || Number(a.next - b.next);
  const order = [...nodes].sort((a, b) => compare(b, a));
  const node = order.find((_, i) => areEnough(survey, order.slice(0, i + 1))) ?? order.at(-1);
  if (!node) return undefined;
  const notPast = nodes.filter((other) => compare(other, node) <= 0);
  if (!isLast && !areEnough(survey, notPast)) return undefined;
  return { node, nodes, count: 0, isConfirmed: areEnough(survey, nodes) };
}

/** Looks for a page that enough nodes confirm: for its first events, or for having none. */
function findConfirmed<S extends Source>(survey: Survey<S>, among: S[], withEvents: boolean) {
  const node = among.find(
    (page) => hasEvents(page) === withEvents && areEnough(survey, agreeing(among, page)),
  );
  if (!node) return undefined;
  let count = 0;
  for (let same = among; count < node.events.length; count++) {
    same = agreeing(same, node, count);
    if (!areEnough(survey, same)) break;
  }
  return { node, nodes: agreeing(among, node), count, isConfirmed: true };
}

/** What counts when no further node will answer. */
function findLastResort<S extends Source>(survey: Survey<S>, mayBeRecovered: boolean) {
  const [pages, current] = [being(survey, "page"), currentOf(survey)];
  const best = current.length > 0 ? current : pages;
  if (pages.length === 0) return undefined;
  if (!areEnough(survey, pages) && (survey.isStrict || mayBeRecovered)) return undefined;
  if (survey.after === undefined) return findPresent(survey, best, true);
  const found = findConfirmed(survey, pages, true) ?? findConfirmed(survey, best, false);
  if (found || survey.isStrict) return found;
  // The earliest event counts, unless another node has yet to come that far.
  const [node, behind] = [findEarliest(best), findBehind(best)];
  const most = behind.length > 0 ? 0 : best.length > 1 ? 1 : Infinity;
  const [count, isAhead] = [Math.min(most, node.events.length), behind.some(({ more }) => !more)];
  return { node, nodes: [node], count, isConfirmed: false, isAhead };
}

// ---- moving on ----

/** A node's word about absence counts only for that node. A stale one may be of an abandoned era. */
function noteSearched<S extends Source>({ sources, after, hasEra }: Survey<S>): Map<S, Place> {
  const counts = (source: S) =>
    after !== undefined && source.state === "page" && (hasEra || !source.isStale);
  return new Map(sources.map((s) => [s, counts(s) && !hasEvents(s) ? s.next : s.searched]));
}

/** Honest nodes differ in an event that some of them have from only one peer. */
const isMarked = (page: Source) => page.events[0]?.gist.includes('"unconfirmed":');

/** Moves past the delivered events, and on to where enough nodes, or all, have searched. */
function deliver<S extends Source>(survey: Survey<S>, found: Finding<S>): Delivery<S> {
  const { node, count } = found;
  const [pages, searched] = [being(survey, "page"), noteSearched(survey)];
  const [events, overruled] = [node.events.slice(0, count), [] as S[]];
  for (const page of count > 0 ? pages : []) {
    if (page.events.length === count && events.every((_, i) => agreeAt(page, node, i))) {
      searched.set(page, page.next);
    } else if (!agreeAt(page, node) && (hasEvents(page) || page.next >= events[0].place)) {
      searched.set(page, 0n);
      if (isMarked(page) || isMarked(node)) continue;
      if (found.isConfirmed && !page.isStale) overruled.push(page);
    }
  }
  const reached = [...searched.values()].filter((place) => {
    const beyond = survey.sources.filter((source) => (searched.get(source) ?? 0n) >= place);
    return beyond.length === searched.size || areEnough(survey, beyond);
  });
  const after = reached.reduce(laterOf, events.at(-1)?.place ?? survey.after ?? node.next);
  const more = (count > 0 && count < node.events.length) || pages.some((page) => page.more);
  return { ...found, step: "deliver", after, more, overruled, searched, reports: [] };
}

// ---- whom to ask ----

/** Nodes that have hung are the last resort, also before an event would count unconfirmed. */
function needsAvoided(survey: Survey<Source>): boolean {
  const pages = being(survey, "page");
  if (being(survey, "asked").length > 0) return false;
  if (currentOf(survey).length === 0) return true;
  if (findConfirmed(survey, pages, true)) return false;
  return survey.isStrict || (survey.compares && pages.some(hasEvents));
}

function findCandidates<S extends Source>(survey: Survey<S>): S[] {
  const [current, asked] = [currentOf(survey), being(survey, "asked")];
  const hopes = [asked, ...current.map((page) => [...agreeing(current, page), ...asked])];
  if (survey.after !== undefined && hopes.some((some) => areEnough(survey, some))) return [];
  const unasked = being(survey, "unasked");
  const fresh = unasked.filter(({ isAvoided }) => !isAvoided);
  const behind = findBehind(current).filter(({ isRepeated, more }) => !isRepeated && !more);
  return [fresh, behind, needsAvoided(survey) ? unasked : []].find((some) => some.length > 0) ?? [];
}

/** Only the first nodes wait for news. A further one waits a moment for an event to confirm. */
function secondsToWait(survey: Survey<Source>): number {
  const pages = being(survey, "page");
  if (pages.some(hasEvents)) return 1;
  if (survey.after === undefined || currentOf(survey).length > 0) return 0;
  if (being(survey, "recovered").length > 0) return 0;
  return pages.length > 0 ? Math.min(1, survey.waitSeconds) : survey.waitSeconds;
}

// ---- recoveries and refusals ----

/**
 * The caller undoes what follows the kept commit. So a commit that enough nodes name goes first,
 * and else the earliest.
 */
function chooseRecoveries<S extends Source>(survey: Survey<S>): S[] {
  const reports = being(survey, "recovered");
  const groups = reports.map((a) => reports.filter((b) => a.keptCommit === b.keptCommit));
  const isShared = (group: S[]) => group[0].keptCommit !== KEPT_UNNAMED && areEnough(survey, group);
  return groups.find(isShared) ?? groups.sort(([a], [b]) => a.keptCommit - b.keptCommit)[0] ?? [];
}

function chooseRefusals<S extends Source>(survey: Survey<S>): S[] {
  const reports = being(survey, "refused");
  const groups = reports.map((a) => reports.filter((b) => a.problem === b.problem));
  return groups.find((group) => areEnough(survey, group)) ?? reports;
}

function endRound<S extends Source>(survey: Survey<S>): Verdict<S> {
  const [reports, searched] = [chooseRecoveries(survey), noteSearched(survey)];
  // A node that has missed the recovery still answers, as a stale one.
  const mayBeRecovered = reports.length > 0 && currentOf(survey).length === 0;
  const believesOne = !survey.isStrict && !survey.compares;
  if (areEnough(survey, being(survey, "recovered")) || (believesOne && mayBeRecovered))
    return { step: "recovered", reports, searched };
  const found = findLastResort(survey, mayBeRecovered);
  if (found) return { ...deliver(survey, found), reports };
  const refusing = being(survey, "refused");
  const areMost = 2 * refusing.length > survey.sources.length;
  if (areMost && (!survey.isStrict || areEnough(survey, refusing)))
    return { step: "refused", reports: chooseRefusals(survey), searched };
  return { step: "unserved", reports, searched };
}

export function judgeRound<S extends Source>(survey: Survey<S>): Verdict<S> {
  const current = currentOf(survey);
  const found =
    survey.after === undefined
      ? findPresent(survey, current, false)
      : (findConfirmed(survey, current, true) ?? findConfirmed(survey, current, false));
  if (found) return deliver(survey, found);
  const nodes = findCandidates(survey);
  if (nodes.length > 0) return { step: "ask", nodes, waitSeconds: secondsToWait(survey) };
  return being(survey, "asked", "late").length > 0 ? { step: "wait" } : endRound(survey);
}
