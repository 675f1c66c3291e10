// SPDX-License-Identifier: Apache-2.0
// Follows events: sends the requests and checks the pages. follow_rule.ts says whom to ask, and
// what counts.
import { canonical, type Text } from "./bytes.js";
import { demand, mostTelling, NodeError } from "./errors.js";
import {
  type Delivery,
  judgeRound,
  KEPT_OUTDATED,
  KEPT_UNNAMED,
  laterOf,
  type Place,
  type Source,
  type Verdict,
} from "./follow_rule.js";
import type { Nodes, Peer } from "./nodes.js";
import { poll, type Survey, type Witness } from "./poll.js";
import { explainTooFew } from "./reads.js";
import type { Reply } from "./reply.js";
import type { Json } from "./shape.js";
import { percent } from "./subject.js";
import { eitherOf, pause } from "./tasks.js";
import type { EventFilter, LedgerEvent } from "./types.js";

const WAIT_SECONDS = 5;
const EVENT_ID = /^(\d{1,19})(?:\.(\d{1,9})(?:\.(\d{1,15}))?)?$/;

type Filter = Omit<EventFilter, "prefix"> & { prefix?: Text | string[] };
type Page = ReturnType<typeof readPage>;
type Voiced = Source & { voice: Witness<Page> };

function placeOf(id: string): Place {
  const [, commit, position = "999999999"] = EVENT_ID.exec(id) ?? [];
  if (!commit) throw new TypeError("the id of an event looks like 425.3.0");
  return (BigInt(commit) << 32n) + BigInt(position);
}

function writeId(place: Place, era?: number): string {
  return `${place >> 32n}.${place & 0xffffffffn}${era === undefined ? "" : `.${era}`}`;
}

/** Where the changes to a list begin. Older nodes name no commit, and so no era. */
export function endOfList(commit: number, agreed: Reply[]): string {
  const eras = agreed.flatMap(({ height }) => (height.commit > 0 ? height.era : []));
  return writeId(placeOf(`${commit}`), eras.length > 0 ? Math.min(...eras) : undefined);
}

function queryOf(filter: Record<string, Text | string[] | undefined>): string {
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
    const whole: LedgerEvent = { ...data, event, event_id: writeId(last, Number(era)) };
    return { place: last, gist: canonical(whole), event: whole };
  });
  demand(placeOf(String(next)) >= last, "its events are not in order");
  return { events: reported, next: placeOf(String(next)), era: Number(era), more: more === true };
}

function stateOf({ state, failure }: Witness<Page>): Source["state"] {
  if (state !== "out") return state === "heard" ? "page" : state;
  if (failure?.error?.result === "recovered") return "recovered";
  return failure?.error && !failure.error.isTransient ? "refused" : "failed";
}

export class Follower {
  readonly #nodes: Nodes;
  readonly #query: string;
  readonly #seeksPresent: boolean;
  /** A node's word that it has no further event up to a place. It counts only for that node. */
  #searched = new Map<Peer, Place>();
  /** All events up to here have been delivered. Undefined: the present is not known yet. */
  #after?: Place;
  #era?: number;
  #first?: Peer;
  #isInOutage = false;
  #beginning?: Promise<unknown>;

  constructor(nodes: Nodes, { after, signal, ...filter }: Filter) {
    this.#nodes = nodes.paired.with({ signal: eitherOf(nodes.signal, signal) });
    this.#query = queryOf(filter);
    this.#seeksPresent = !after;
    if (!after) return;
    const era = EVENT_ID.exec(after)?.[3];
    this.#after = placeOf(after);
    this.#era = era === undefined ? undefined : Number(era);
  }

  /** Tries once to take the present as the position. After an error, each call throws it. */
  async begin(): Promise<boolean> {
    if (this.#after === undefined) this.#beginning ??= this.#fetchEvents();
    await this.#beginning;
    this.#beginning = undefined;
    return this.#after !== undefined;
  }

  /** The events of each round, and the position after them. A present is the first position. */
  async *rounds(): AsyncGenerator<{ events: LedgerEvent[]; position: string }> {
    const { signal } = this.#nodes;
    try {
      while (!(await this.begin())) await pause(500);
      if (this.#seeksPresent) yield { events: [], position: this.#position };
      for (;;) {
        const [startedAt, before] = [performance.now(), this.#after];
        const events = await this.#fetchEvents();
        if (!signal?.aborted) yield { events: events ?? [], position: this.#position };
        // One node can claim to have more, and answer without waiting. It cannot make up progress.
        const pauseMs = !events ? 500 : events.length === 0 && this.#after === before ? 100 : 0;
        if (performance.now() < startedAt + pauseMs) await pause(pauseMs);
      }
    } catch (error) {
      if (!signal?.aborted) throw error;
    }
  }

  async *events(): AsyncGenerator<LedgerEvent> {
    for await (const { events } of this.rounds())
      for (const event of events) if (!this.#nodes.signal?.aborted) yield event;
  }

  get #position(): string {
    return writeId(this.#after ?? 0n, this.#era);
  }

  async #hear(nodes: Nodes, node: Peer, wait: number): Promise<Reply<Page>> {
    if (this.#after === undefined)
      return nodes.hear(node, { path: this.#query, read: (_, json) => readPage(json) });
    const from = laterOf(this.#after, this.#searched.get(node) ?? 0n);
    const read = (_: string, json: Json) => {
      const [page, era] = [readPage(json, from), this.#era ?? Number(json.era)];
      demand(page.era >= era, "it has not applied the last recovery");
      if (page.era === era) return page;
      throw new NodeError("a recovery may have abandoned events", 409, "recovered");
    };
    const path = `${this.#query}&after=${writeId(from)}`;
    const reply = await nodes.hear(node, { path, wait, read });
    if (reply.error?.result !== "recovered") return reply;
    // This names the last kept commit. Older nodes refuse an id with an era.
    const withEra = `/v1/events?limit=1&after=${this.#position}`;
    const fuller = await nodes.hear(node, { path: withEra, read });
    return fuller.error?.result === "recovered" ? fuller : reply;
  }

  #judge(voices: Witness<Page>[], asked: Peer[]): Verdict<Voiced> {
    const { needed, rigour, stakes, isPair } = this.#nodes;
    const sources = voices.map((voice): Voiced => {
      const { node, weight, isAvoided, reply, failure } = voice;
      return {
        ...(reply.value ?? { events: [], next: 0n, era: 0 }),
        voice,
        state: stateOf(voice),
        weight,
        isAvoided,
        isRepeated: asked.indexOf(node) !== asked.lastIndexOf(node),
        searched: this.#searched.get(node) ?? 0n,
        isStale: Boolean(reply.stale),
        keptCommit: failure?.error?.keptCommit ?? (stakes ? KEPT_OUTDATED : KEPT_UNNAMED),
        problem: failure?.error?.result,
      };
    });
    return judgeRound({
      sources,
      needed,
      isStrict: rigour === "strict",
      compares: needed > 1n && !isPair && !stakes?.narrow,
      after: this.#after,
      hasEra: this.#era !== undefined,
      // A request has no era at first, so a node would wait for news at an abandoned position.
      waitSeconds: (this.#era ?? Infinity) < (stakes?.era ?? 0) ? 0 : WAIT_SECONDS,
    });
  }

  /** Asks nodes until the rule ends the round. */
  async #askRound() {
    const asked: Peer[] = [];
    let verdict = { step: "wait" } as Verdict<Voiced>;
    const survey: Survey<Page> = {
      isPair: this.#nodes.isPair,
      hear: (nodes, node) => this.#hear(nodes, node, survey.wait ?? 0),
      rule: ({ voices }) => {
        verdict = this.#judge(voices, asked);
        if (verdict.step === "wait") return { step: "wait", voices: [] };
        const isConfirmed = verdict.step === "deliver" && verdict.isConfirmed;
        if (verdict.step !== "ask") return { step: isConfirmed ? "accept" : "too-few", voices: [] };
        const { voice } = verdict.nodes[0];
        asked.push(voice.node);
        survey.wait = verdict.waitSeconds;
        return { step: "add", voices: [voice] };
      },
    };
    const { replies, errors } = await poll(this.#nodes, survey, this.#first);
    return { verdict: verdict as Extract<Verdict<Voiced>, { reports: unknown }>, replies, errors };
  }

  /** The events of one round. Undefined: there is nothing to do for now. */
  async #fetchEvents(): Promise<LedgerEvent[] | undefined> {
    const { verdict, replies, errors } = await this.#askRound();
    this.#searched = new Map([...verdict.searched].map(([{ voice }, to]) => [voice.node, to]));
    if (verdict.step === "deliver") return this.#take(verdict);
    if (verdict.step !== "unserved")
      throw mostTelling(verdict.reports.flatMap(({ voice }) => voice.failure?.error ?? []));
    const why = replies.length > 0 ? explainTooFew(this.#nodes, errors) : mostTelling(errors);
    if (!this.#isInOutage)
      this.#nodes.warnings.give(`no node serves events; waiting (${why.message})`);
    this.#isInOutage = true;
  }

  #take(verdict: Delivery<Voiced>): LedgerEvent[] | undefined {
    const [nodes, { node, reply }] = [this.#nodes, verdict.node.voice];
    const replies = verdict.nodes.map(({ voice }) => voice.reply);
    const taken = reply.value?.events.slice(0, verdict.count) ?? [];
    nodes.warnAbout(replies);
    if (taken.length > 0 || verdict.isAhead) {
      const who = verdict.isAhead ? "no other node has yet" : "too few other nodes confirm";
      const text = `${node.url} reports events that ${who}`;
      nodes.warnings.set("unconfirmed events", !verdict.isConfirmed && text);
    }
    if (taken.length > 0 && verdict.isConfirmed) {
      const liars = verdict.overruled.map(({ voice }) => voice);
      nodes.accept(replies, Number(taken[taken.length - 1].place >> 32n), liars);
    }
    const isPresent = this.#after === undefined;
    [this.#after, this.#era, this.#isInOutage] = [verdict.after, verdict.node.era, false];
    if (taken.length > 0 || verdict.more) return taken.map(({ event }) => event);
    // A node without news may be behind without knowing, so the nodes take turns.
    if (!isPresent) this.#first = nodes.all[(nodes.all.indexOf(node) + 1) % nodes.all.length];
  }
}
