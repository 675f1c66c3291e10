// SPDX-License-Identifier: Apache-2.0
// Asks nodes at the same time and in rounds, as the rule says (docs/spec/answers.md, Reads).
import { isDenial } from "./errors.js";
import type { Likeness } from "./likeness.js";
import type { Nodes, Peer } from "./nodes.js";
import { noteQuorumReached, pauseQuorum, quorumOf, soughtQuorumOf } from "./quorum.js";
import type { Reply } from "./reply.js";
import { fullerThan, NOWHERE, ruleEnd, ruleNext, type Voice } from "./rule.js";
import { pause, Tasks } from "./tasks.js";
import { GRACE_MS } from "./transport.js";

const LATE_MS = 1000;
const QUORUM_MS = 2000; // late nodes have this long after the last word to complete a quorum
const PAUSE_MS = 50; // before a node that cannot wait for a commit is asked again

/** `at` is 0 for the newest state. */
export type Round = { number: number; at: number; timeMs: number };
export type Witness<T> = Voice & { node: Peer; reply: Reply<T>; failure?: Reply<T> };

export interface Survey<T> {
  /** Undefined: the node declines the commit of this round, so its earlier word stands. */
  hear(nodes: Nodes, node: Peer, round: Round): Promise<Reply<T> | undefined>;
  compare?(a: Reply<T>, b: Reply<T>): Likeness;
  /** By default a node with any error is out of the call. */
  wordOf?(reply: Reply<T>): Voice["word"];
  heightOf?(reply: Reply<T>): Voice["height"];
  hasTarget?: boolean;
  /** With a context, the answer shall be current. */
  wantsQuorum?: boolean;
  /** Once the state has left a success, it never returns to it. */
  isVersioned?: boolean;
  /** The answer proves itself or is about the node, so one is enough. */
  isSingle?: boolean;
  /** Seconds for which a node may hold the request. */
  wait?: number;
  /** Of two nodes, one that trickles holds up the other no longer than a silent one. */
  isPair?: boolean;
  /** Takes the place of the rule for answers. */
  rule?: typeof ruleNext<Witness<T>>;
}

export const plainWordOf = ({ stale }: Reply): Voice["word"] => (stale ? "stale" : "answer");

/** The rule's verdict on replies that are already there. */
export function judge<R extends Reply>(nodes: Nodes, all: R[], compare: (a: R, b: R) => Likeness) {
  const voices = all.map((reply): R & Voice => {
    return { ...reply, state: "heard", word: plainWordOf(reply), weight: reply.node.weight };
  });
  return ruleEnd<R & Voice>({ rigour: "lenient", needed: nodes.needed, round: 1, voices, compare });
}

function tally<T>(nodes: Nodes, survey: Survey<T>, voices: Witness<T>[], round: number) {
  for (const voice of voices) {
    voice.weight = survey.isSingle ? 1n : voice.node.weight;
    voice.isAvoided = voice.node.isAvoided();
    if (voice.word && nodes.isAnotherChain(voice.node.chain))
      Object.assign(voice, { state: "out", word: undefined });
  }
  const compare = (a: Witness<T>, b: Witness<T>) =>
    a === b ? "same" : (survey.compare?.(a.reply, b.reply) ?? "same");
  const { needed, rigour } = survey.isSingle ? ({ needed: 1n, rigour: "lenient" } as const) : nodes;
  return { needed, rigour, round, voices, compare };
}

function note<T>(survey: Survey<T>, voice: Witness<T>, at: number, reply?: Reply<T>): void {
  if (survey.isPair && voice.state === "late" && reply?.error) voice.node.avoid();
  voice.state = "heard";
  if (!reply) return;
  const word = survey.wordOf ? survey.wordOf(reply) : !reply.error && plainWordOf(reply);
  const height = survey.heightOf?.(reply) ?? NOWHERE;
  Object.assign(voice, word ? { word, reply, height } : { state: "out", failure: reply });
  if (word) voice.pinned = at || undefined;
  if (word) voice.isVersioned = survey.isVersioned && !reply.error;
}

/**
 * Gives up on `slow` a second after the other has answered, because they may share a slow link.
 * Until then `slow` may be the only one that serves, so it goes on, and the other is asked again.
 */
function overtake<T>(tasks: Tasks, pair: Witness<T>[], slow: Witness<T>, hasEnded: () => boolean) {
  if (hasEnded()) return;
  const other = pair[1 - pair.indexOf(slow)];
  const isIdle = other.state === "heard" || other.state === "out";
  const hasAnswer = other.word === "answer" || other.failure?.error?.result === "recovered";
  if (isIdle && !hasAnswer && !other.node.isAvoided())
    Object.assign(other, { state: "unasked", failure: undefined });
  tasks.after(LATE_MS, () => {
    if (!isIdle || !hasAnswer) return overtake(tasks, pair, slow, hasEnded);
    if (hasEnded()) return;
    slow.state = "out";
    slow.node.avoid();
  });
}

/** Of its result, `replies` are those with a word, and `agreed` those that confirm `chosen`. */
export async function poll<T>(nodes: Nodes, survey: Survey<T>, first?: Peer) {
  if (!survey.isSingle) await nodes.stakes?.ready(nodes.signal);
  const rule = survey.rule ?? ruleNext;
  const tasks = new Tasks(nodes.signal);
  const asker = nodes.with({ signal: tasks.signal });
  let floor = survey.hasTarget ? nodes.floor : undefined;
  const voices = nodes.inTurn(first).map((node): Witness<T> => {
    const reply = { node, height: NOWHERE };
    return { ...reply, reply, state: "unasked", weight: 0n };
  });
  let round: Round = { number: 1, at: 0, timeMs: 0 };
  let seeksQuorum = survey.wantsQuorum && soughtQuorumOf(nodes) > 0n;
  let [heardAt, hasMissedNodes] = [0, false];
  /** The late nodes get some more time first. On a slow link all nodes are late. */
  const giveUpQuorum = async (late: Witness<T>[]) => {
    const leftMs = heardAt + QUORUM_MS - performance.now();
    if (late.length > 0 && leftMs > 0) {
      tasks.after(leftMs, () => {});
      return tasks.change();
    }
    const isDenied = voices.some(({ failure }) => isDenial(failure?.error?.result ?? ""));
    [seeksQuorum, hasMissedNodes] = [false, late.length > 0 || isDenied];
  };
  const expect = (voice: Witness<T>, asked: Round, ms: number) =>
    tasks.after(ms, () => {
      if (voice.state === "asked" && round === asked) voice.state = "late";
    });
  const ask = async (voice: Witness<T>, asked: Round) => {
    voice.state = "asked";
    const waitMs = 1000 * (asked.number > 1 ? 1 : (survey.wait ?? 0));
    let hasEnded = false;
    expect(voice, asked, waitMs + LATE_MS);
    const onOverdue = () => overtake(tasks, voices, voice, () => hasEnded);
    if (survey.isPair) tasks.after(waitMs + GRACE_MS - LATE_MS, onOverdue);
    if (voice.word && !voice.node.namesCommits) await pause(PAUSE_MS);
    note(survey, voice, asked.at, await survey.hear(asker, voice.node, asked));
    hasEnded = true;
    if (voice.word) heardAt = performance.now();
    if (survey.wait && voice.word) for (const other of voices) expect(other, asked, LATE_MS);
  };
  const ruling = await tasks.run(async () => {
    for (;;) {
      if (floor && nodes.floor === NOWHERE) floor = NOWHERE; // The nodes have a new chain.
      const quorum = seeksQuorum ? quorumOf(nodes) : 0n;
      const next = rule({ ...tally(nodes, survey, voices, round.number), floor, quorum });
      if (next.step === "wait") await tasks.change();
      else if (next.step === "relax") await giveUpQuorum(next.voices);
      else if (next.step === "add") tasks.start(ask(next.voices[0], round));
      else if (next.step === "round") {
        const at = next.height?.commit ?? 0;
        const timeMs = at === round.at ? round.timeMs : Date.now();
        round = { number: round.number + 1, at, timeMs };
        for (const voice of next.voices) tasks.start(ask(voice, round));
      } else return next;
    }
  });
  if (ruling.isCurrent) noteQuorumReached(nodes);
  else if (ruling.step === "accept" && hasMissedNodes) pauseQuorum(nodes);
  const accepted = ruling.step === "accept" && round.number > 2 && ruling.chosen;
  const archives = accepted ? fullerThan(tally(nodes, survey, voices, round.number), accepted) : [];
  for (const voice of ruling.step === "accept" ? voices : []) {
    const isRight = ruling.voices.includes(voice) || archives.includes(voice);
    const isOutvoted = round.number > 2 && voice.word && !isRight;
    if (isOutvoted || voice.state === "late") voice.node.demote();
  }
  const replies = voices.flatMap(({ word, reply }) => (word ? [reply] : []));
  const failed = voices.map(({ failure, reply }) => failure ?? reply).filter(({ error }) => error);
  const [chosen, agreed] = [ruling.chosen?.reply, ruling.voices.map(({ reply }) => reply)];
  const errors = failed.flatMap(({ error }) => error ?? []);
  const fuller = archives.map(({ reply }) => reply);
  return { ...ruling, chosen, agreed, fuller, replies, failed, errors };
}
