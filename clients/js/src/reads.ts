// SPDX-License-Identifier: Apache-2.0
// Turns the poll about a question into a result, a warning or an error.
import { mostTelling, NodeError } from "./errors.js";
import { type Likeness, likenessOf } from "./likeness.js";
import type { Nodes, Peer, Query } from "./nodes.js";
import { plainWordOf, poll, type Round, type Survey } from "./poll.js";
import { quorumOf, warnOfStaleRead } from "./quorum.js";
import { type Reply, resultOf } from "./reply.js";
import { type Json, routeOf } from "./shape.js";

export const NO_OUTCOME = ["received", "unknown-transaction"];
const VERSIONED = /^\/v1\/(state\/|transactions\/\w{64}(\?|$))/;
const WITH_TIMES = /^\/v1\/(state|proposals|offences|transactions\/\w{64}(\?|$))/;

export interface Question<T> extends Query<T> {
  /** Compares two successes in place of their JSON, unless it returns undefined. */
  compare?(a: T, b: T): Likeness | undefined;
  survey?: Partial<Survey<T>>;
  /** An internal look-up, which needs no quorum. */
  mayBeOld?: boolean;
  onConfirmed?(value: T): unknown;
  /** Gets any result, with the replies behind it. */
  onResult?(value: T, agreed: Reply<T>[]): unknown;
}

async function hear<T>(question: Question<T>, nodes: Nodes, node: Peer, round: Round) {
  const { path } = question;
  const query = round.number > 1 ? { ...question, wait: 1 } : question;
  // At older nodes only a list of records takes a commit, and no route takes a time.
  const isEarly = node.namesCommits === false;
  if (!round.at || (isEarly && !isList(path))) return nodes.hear(node, query);
  const target = `at=${round.at}${isEarly ? "" : `&time=${round.timeMs}`}`;
  const pinned = `${path}${path.includes("?") ? "&" : "?"}${target}`;
  const reply = await nodes.hear(node, { ...query, path: pinned });
  if (reply.error?.status === 400 && !node.namesCommits) return nodes.hear(node, query);
  delete reply.json?.at; // A record repeats the parameter, which the caller has not given.
  return reply.error && !node.hasFailed && reply.height.commit !== round.at ? undefined : reply;
}

const isList = (path: string) => /^\/v1\/state(\?|$)/.test(path);

/** One node's doubt can be the result of a call, so a success that says more is an answer. */
const isPending = (path: string, json?: Json) =>
  /^\/v1\/transactions\/\w{64}(\?|$)/.test(path) && json?.state === "received" && !resultOf(json);

/** An older node may list only its newest state, so it also confirms an earlier equal page. */
function isEarlierPage(a: Json, b: Json): boolean {
  const next = (b.next as string | undefined)?.replace(/^\d+/, `${a.commit_index}`);
  const isEarlier = Number(a.commit_index) < Number(b.commit_index);
  return isEarlier && likenessOf(a, { ...b, next }, "commit_index") === "same";
}

function surveyOf<T>(nodes: Nodes, question: Question<T>): Survey<T> {
  const { path, wait } = question;
  const route = routeOf(path);
  const isOfNode = !question.compare && (route ? route.kind === "local" : !path.startsWith("/v1/"));
  const isComparable = route?.kind === "compared" || question.compare;
  const isSingle = !isComparable || (nodes.needed === 1n && !nodes.stakes);
  const isFixed = /[?&]at=|^\/v1\/(state\?(.*&)?cursor=|events)/.test(path);
  const hasTarget = !isSingle && !isFixed && route?.kind === "compared";
  const compare = (a: Reply<T>, b: Reply<T>): Likeness => {
    const [ours = {}, theirs = {}, areValues] = [a.json, b.json, !a.error && !b.error];
    const special = areValues && question.compare?.(a.value as T, b.value as T);
    if (special) return special;
    if (areValues && isList(path) && !b.height.commit && isEarlierPage(ours, theirs)) return "part";
    const likeness = likenessOf(ours, theirs, route?.own);
    return likeness === "apart" || a.error?.status === b.error?.status ? likeness : "contrary";
  };
  const wordOf = (reply: Reply<T>) => {
    if (reply.error?.isDoubt || (!reply.error && isPending(path, reply.json))) return "doubt";
    if (reply.error && !reply.error.isDefinite) return undefined;
    // Further nodes must name their chain before a single answer counts.
    if (isSingle && reply.node.chain && !nodes.chain && nodes.all.length >= 3) return "stale";
    if (isOfNode) reply.stale = undefined;
    return plainWordOf(reply);
  };
  const heightOf = ({ height, json, error }: Reply) => {
    if (height.commit > 0 || error || !isList(path)) return height;
    return { era: nodes.floor.era, commit: Number(json?.commit_index ?? 0) };
  };
  const survey = { wait, isSingle, hasTarget, compare, heightOf, wordOf, ...question.survey };
  const wantsQuorum = survey.hasTarget && !question.mayBeOld && !path.startsWith("/v1/trials");
  const isVersioned = VERSIONED.test(path);
  return { ...survey, wantsQuorum, isVersioned, hear: (...words) => hear(question, ...words) };
}

/** One archive may add times or versions that the agreeing nodes have pruned, with a warning. */
function findArchive<T>(path: string, chosen: Reply<T> | undefined, fuller: Reply<T>[]) {
  const addsTimes = ({ json = {} }: Reply) =>
    likenessOf(chosen?.json ?? {}, json, "timestamp_ms") === "same";
  if (WITH_TIMES.test(path)) return fuller.find(addsTimes);
  const count = ({ json }: Reply) => (Array.isArray(json?.versions) ? json.versions.length : 0);
  if (!chosen || Number(chosen.json?.first_commit ?? 0) <= 1) return undefined;
  return fuller.sort((a, b) => count(b) - count(a)).find((reply) => count(reply) > count(chosen));
}

/** The answer that counts, perhaps after a warning. Otherwise it throws the failure that says most. */
export async function askNodes<T>(nodes: Nodes, question: Question<T>): Promise<T> {
  const survey = surveyOf(nodes, question);
  const polled = await poll(nodes, survey);
  const archive =
    nodes.rigour === "lenient" && findArchive(question.path, polled.chosen, polled.fuller);
  if (archive) Object.assign(polled, { step: "unconfirmed", chosen: archive });
  const { step, chosen, agreed, replies, errors, height, overruled } = polled;
  if (step !== "accept" && new Set(replies.flatMap(({ node }) => node.chain ?? [])).size > 1)
    throw new NodeError("the nodes name different chains; give genesisId", 421, "wrong-chain");
  if (step === "differ")
    throw new NodeError("the nodes give different answers; try again, or name further nodes");
  if (!chosen) throw replies.length > 0 ? explainTooFew(nodes, errors) : mostTelling(errors);
  if (step === "doubt" && chosen.error) {
    const error = !survey.isSingle && nodes.areEnough(agreed) ? chosen.error : mostTelling(errors);
    const isStale = NO_OUTCOME.includes(error.result) && replies.every(({ stale }) => stale);
    const text = `only stale nodes (${chosen.stale}) answer, so they may not know it yet`;
    nodes.warnings.set("stale absence", isStale && text);
    if (!NO_OUTCOME.includes(error.result)) nodes.warnAbout(replies);
    throw error;
  }
  nodes.warnAbout(agreed);
  const lacksQuorum = survey.wantsQuorum && quorumOf(nodes) > 0n && !polled.isCurrent;
  if (lacksQuorum && step === "accept" && !agreed.every(({ stale }) => stale))
    warnOfStaleRead(nodes);
  if (!survey.isSingle) {
    if (height) nodes.accept(agreed, height.commit, overruled);
    // Among older nodes, the only current one is believed.
    const others = replies.filter((each) => each !== chosen && each.stale && !each.height.commit);
    const isLast =
      nodes.rigour === "lenient" && !nodes.stakes && others.length === nodes.all.length - 1;
    const text = `too few other nodes confirm the answer of ${chosen.node.url}`;
    nodes.warnings.set("unconfirmed", step === "unconfirmed" && !isLast && text);
  }
  if (chosen.error) throw chosen.error;
  if (step === "accept" && !chosen.stale) question.onConfirmed?.(chosen.value as T);
  question.onResult?.(chosen.value as T, agreed);
  return chosen.value as T;
}

export function explainTooFew(nodes: Nodes, errors: NodeError[]): NodeError {
  const failures = errors.filter(({ isDefinite, isDoubt }) => !isDefinite && !isDoubt);
  const cause = failures.length > 0 ? mostTelling(failures) : undefined;
  const words = ["too few validators answer", nodes.stakes?.gap, cause?.message].filter(Boolean);
  return new NodeError(words.join("; "), cause?.status, cause?.result);
}

/** Undefined if the question fails with this result. */
export function orAbsent<T>(answer: Promise<T>, absence: string): Promise<T | undefined> {
  return answer.catch((error) => {
    if (!(error instanceof NodeError && error.isDefinite && error.result === absence)) throw error;
    return undefined;
  });
}
