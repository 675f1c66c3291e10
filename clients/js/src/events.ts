// SPDX-License-Identifier: Apache-2.0
// Follows the events that enough nodes report (docs/spec/answers.md, Events).
import { canonical } from "./bytes.js";
import { demand, mostTelling, NodeError } from "./errors.js";
import type { Likeness } from "./likeness.js";
import type { Nodes, Peer } from "./nodes.js";
import { judge, poll, type Round } from "./poll.js";
import { explainTooFew } from "./reads.js";
import type { Reply } from "./reply.js";
import { contraryTo } from "./rule.js";
import type { Json } from "./shape.js";
import { percent } from "./subject.js";
import { eitherOf, pause } from "./tasks.js";
import type { EventFilter, LedgerEvent } from "./types.js";

const WAIT_SECONDS = 5;
const EVENT_ID = /^(\d{1,19})(?:\.(\d{1,9})(?:\.(\d{1,15}))?)?$/;

/** A commit and a position as one number, in the order of the events. */
type Place = bigint;
type Body = ReturnType<typeof readPage>;
type Page = Reply & Body;

function placeOf(id: string): Place {
  const [, commit, position = "999999999"] = EVENT_ID.exec(id) ?? [];
  if (!commit) throw new TypeError("the id of an event looks like 425.3.0");
  return (BigInt(commit) << 32n) + BigInt(position);
}

const idOf = (place: Place) => `${place >> 32n}.${place & 0xffffffffn}`;
const laterOf = (a: Place, b: Place) => (a > b ? a : b);
const pageOf = (reply: Reply<Body>) => ({ ...reply, ...reply.value }) as Page;
const compareReplies = (a: Reply<Body>, b: Reply<Body>) => compare(pageOf(a), pageOf(b));

function queryOf(filter: Record<string, string | string[] | undefined>): string {
  const parameters = Object.entries(filter).flatMap(([name, values]) => {
    if (Array.isArray(values) && values.length === 0)
      throw new TypeError(`the filter ${name} is an empty list; leave it out to get all events`);
    return values === undefined ? [] : [values].flat().map((v) => `&${name}=${percent(v)}`);
  });
  return `/v1/events?limit=1000${parameters.join("")}`;
}

function readPage({ events, next, era, more }: Json, from = -1n) {
  demand(Array.isArray(events) && Number.isSafeInteger(era), "it sends no page of events");
  let last = from;
  const reported = events.map(({ id, event, data }) => {
    demand(placeOf(id) > last, "its events are not in order");
    last = placeOf(id);
    const whole: LedgerEvent = { ...data, event, event_id: `${idOf(last)}.${era}` };
    return { place: last, gist: canonical(whole), event: whole };
  });
  demand(placeOf(String(next)) >= last, "its events are not in order");
  return { events: reported, next: placeOf(String(next)), era: Number(era), more };
}

/** Pages agree if they have the same next event, or none. */
function compare(a: Page, b: Page): Likeness {
  if (a.era !== b.era) return "apart";
  if (a.events[0]?.gist === b.events[0]?.gist) return "same";
  return a.events.length === 0 && a.next < b.events[0].place ? "apart" : "contrary";
}

/** The pages of current nodes, or else those of stale ones. */
function bestOf(replies: Reply<Body>[]): Page[] {
  const current = replies.filter(({ stale }) => !stale);
  return (current.length > 0 ? current : replies).map(pageOf);
}

export class Follower {
  readonly #nodes: Nodes;
  readonly #query: string;
  /** A node's word that it has no further event up to a place. It counts only for that node. */
  readonly #searched = new Map<Peer, Place>();
  /** All events up to here have been delivered. Undefined: the present is not known yet. */
  #after?: Place;
  #era?: number;
  #first?: Peer;
  #isInOutage = false;
  #beginning?: Promise<unknown>;

  constructor(nodes: Nodes, { after, signal, ...filter }: EventFilter) {
    this.#nodes = nodes.paired.with({ signal: eitherOf(nodes.signal, signal) });
    this.#query = queryOf(filter);
    if (!after) return;
    const era = EVENT_ID.exec(after)?.[3];
    this.#after = placeOf(after);
    this.#era = era === undefined ? undefined : Number(era);
  }

  /** Tries once to take the present as the position. After an error, each call throws it. */
  async begin(): Promise<boolean> {
    if (this.#after === undefined) this.#beginning ??= this.#findPresent();
    await this.#beginning;
    this.#beginning = undefined;
    return this.#after !== undefined;
  }

  async *events(): AsyncGenerator<LedgerEvent> {
    try {
      while (!(await this.begin())) await pause(500);
      for (;;) {
        const startedAt = performance.now();
        const events = await this.#fetchEvents();
        for (const { event } of events ?? []) if (!this.#nodes.signal?.aborted) yield event;
        if (!events && performance.now() < startedAt + 500) await pause(500);
      }
    } catch (error) {
      if (!this.#nodes.signal?.aborted) throw error;
    }
  }

  /** Among two thirds of the weight, a liar can neither raise nor lower what enough have reached. */
  async #findPresent(): Promise<void> {
    const nodes = this.#nodes;
    const query = { path: this.#query, read: (_: string, json: Json) => readPage(json) };
    const hear = (asker: Nodes, node: Peer) => asker.hear(node, query);
    const most = nodes.with({ needed: 2n * nodes.needed - 1n });
    const { replies, errors } = await poll(most, { hear, isPair: nodes.isPair });
    const pages = bestOf(replies).sort((a, b) => b.era - a.era || Number(b.next - a.next));
    const [present, isStrict] = [nodes.findReached(pages), nodes.rigour === "strict"];
    if (!present || (isStrict && !nodes.areEnough(pages))) return this.#noteOutage(replies, errors);
    [this.#after, this.#era] = [present.next, present.era];
    nodes.warnAbout(pages);
  }

  #searchedBy = (node: Peer) => laterOf(this.#after ?? 0n, this.#searched.get(node) ?? 0n);

  #hear = async (nodes: Nodes, node: Peer, round: Round): Promise<Reply<Body>> => {
    const [from, wait] = [this.#searchedBy(node), round.number > 1 ? 1 : WAIT_SECONDS];
    const read = (_: string, json: Json) => {
      const [page, era] = [readPage(json, from), this.#era ?? Number(json.era)];
      demand(page.era >= era, "it has not applied the last recovery");
      if (page.era === era) return page;
      throw new NodeError("a recovery may have abandoned events", 409, "recovered");
    };
    const query = { path: `${this.#query}&after=${idOf(from)}`, wait, read };
    const reply = await nodes.hear(node, query);
    // A stale node may be of an abandoned era.
    if (reply.value?.events.length === 0 && (this.#era !== undefined || !reply.stale))
      this.#searched.set(node, reply.value.next);
    if (reply.error?.result !== "recovered") return reply;
    // This names the last kept commit. Older nodes refuse an id with an era.
    const path = `/v1/events?limit=1&after=${idOf(this.#after ?? 0n)}.${this.#era}`;
    const fuller = await nodes.hear(node, { path, read });
    return fuller.error?.result === "recovered" ? fuller : reply;
  };

  /** Undefined: there is nothing to do for now. */
  async #fetchEvents(): Promise<Body["events"] | undefined> {
    const nodes = this.#nodes;
    const { isPair } = nodes;
    const survey = { hear: this.#hear, compare: compareReplies, wait: WAIT_SECONDS, isPair };
    const { step, agreed, replies, failed, errors } = await poll(nodes, survey, this.#first);
    const mayBeAbandoned = this.#checkRecovery(failed, replies) && step !== "accept";
    if (agreed.length === 0 || mayBeAbandoned) return this.#noteOutage(replies, errors);
    const pages = bestOf(replies);
    nodes.warnAbout(agreed);
    const events =
      step === "accept" ? this.#takeAgreed(agreed.map(pageOf), pages) : this.#settleForLess(pages);
    this.#after = events.at(-1)?.place ?? this.#after;
    for (const page of events.length > 0 ? pages : [])
      if (page.events.at(-1)?.place === this.#after) this.#searched.set(page.node, page.next);
    const searched = nodes.all.map((node) => ({ node, place: this.#searchedBy(node) }));
    this.#after = nodes.findReached(searched.sort((a, b) => Number(b.place - a.place)))?.place;
    this.#era = agreed[0].value?.era;
    this.#isInOutage = false;
    if (events.length > 0 || pages.some(({ more }) => more)) return events;
    // A node without news may be behind without knowing, so the nodes take turns.
    this.#first = nodes.all[(nodes.all.indexOf(agreed[0].node) + 1) % nodes.all.length];
  }

  /** The longest run of events that enough nodes report. */
  #takeAgreed(agreed: Page[], all: Page[]): Body["events"] {
    const runs = agreed.map(({ events }) => {
      let same = agreed;
      return events.filter(({ gist }, i) => {
        same = same.filter((other) => other.events[i]?.gist === gist);
        return this.#nodes.areEnough(same);
      });
    });
    const [run] = runs.sort((a, b) => b.length - a.length);
    const liars = agreed.reduce((left, page) => contraryTo({ compare }, page, left), all);
    for (const { node } of liars) this.#searched.delete(node);
    this.#nodes.accept(agreed, Number((run.at(-1)?.place ?? 0n) >> 32n), liars);
    if (run.length > 0) this.#nodes.warnings.set("unconfirmed events");
    return run;
  }

  /** The earliest event counts, with a warning, unless another node has yet to come that far. */
  #settleForLess(pages: Page[]): Body["events"] {
    const telling = pages.filter(({ events }) => events.length > 0);
    const [page] = telling.sort((a, b) => Number(a.events[0].place - b.events[0].place));
    const behind = page && pages.find((p) => !telling.includes(p) && p.next < page.events[0].place);
    if (!page || behind?.more) return [];
    const who = behind ? "no other node has yet" : "too few other nodes confirm";
    this.#nodes.warnings.set("unconfirmed events", `${page.node.url} reports events that ${who}`);
    return behind ? [] : page.events.slice(0, pages.length > 1 ? 1 : undefined);
  }

  /** True: a lone node reports one. Nodes that have missed it would answer as stale ones. */
  #checkRecovery(failed: Reply[], replies: Reply[]): boolean {
    const keptBy = ({ error }: Reply) => error?.keptCommit ?? 2 ** 53;
    const words = failed.filter(({ error }) => error?.result === "recovered");
    words.sort((a, b) => keptBy(a) - keptBy(b));
    const compareKept = (a: Reply, b: Reply) => (keptBy(a) === keptBy(b) ? "same" : "apart");
    const { chosen } = judge(this.#nodes, words, compareKept);
    const isUnopposed = this.#nodes.rigour !== "strict" && replies.every(({ stale }) => stale);
    const isLone = words.length === 1 && this.#nodes.all.length >= 3;
    if (chosen && ((isUnopposed && !isLone) || this.#nodes.areEnough(words))) throw chosen.error;
    return isUnopposed && isLone;
  }

  /** It throws if most nodes refuse the request. */
  #noteOutage(replies: Reply[], errors: NodeError[]): undefined {
    const refusals = errors.filter(({ isTransient }) => !isTransient);
    if (2 * refusals.length > this.#nodes.all.length) throw mostTelling(refusals);
    const why = replies.length > 0 ? explainTooFew(this.#nodes, errors) : mostTelling(errors);
    if (!this.#isInOutage)
      this.#nodes.warnings.give(`no node serves events; waiting (${why.message})`);
    this.#isInOutage = true;
  }
}
