// SPDX-License-Identifier: Apache-2.0
// Follows the events that enough nodes report (docs/reference/client-rules.md, Events).
import { canonical, parseJson } from "./bytes.js";
import { asFailure, demand, mostTelling, NodeError } from "./errors.js";
import { type Nodes, type Notes, type Peer, pause } from "./nodes.js";
import { percent } from "./subject.js";
import type { EventFilter, LedgerEvent } from "./types.js";

const WAIT_SECONDS = 5;
const EVENT_ID = /^(\d{1,19})(?:\.(\d{1,9})(?:\.(\d{1,15}))?)?$/;

/** A commit and a position as one number, in the order of the events. */
type Place = bigint;

interface Reported {
  place: Place;
  /** Equal for equal events. */
  gist: string;
  event: LedgerEvent;
}

/** What one node has answered in a round. */
interface Page extends Notes {
  node: Peer;
  events: Reported[];
  next: Place;
  era: number;
  more: boolean;
}

interface PageJson {
  events: { id: string; event: string; data: object }[];
  next: string;
  era: number;
  more?: boolean;
}

function placeOf(id: string): Place {
  const [, commit, position = "999999999"] = EVENT_ID.exec(id) ?? [];
  if (!commit) throw new TypeError("the id of an event looks like 425.3.0");
  return (BigInt(commit) << 32n) + BigInt(position);
}

const idOf = (place: Place) => `${place >> 32n}.${place & 0xffffffffn}`;
const laterOf = (a: Place, b: Place) => (a > b ? a : b);
const currentOf = (pages: Page[]) => pages.filter(({ stale }) => !stale);

function queryOf(filter: Record<string, string | string[] | undefined>): string {
  const parameters = Object.entries(filter).flatMap(([name, values]) => {
    if (Array.isArray(values) && values.length === 0)
      throw new TypeError(`the filter ${name} is an empty list; leave it out to get all events`);
    return values === undefined ? [] : [values].flat().map((v) => `&${name}=${percent(v)}`);
  });
  return `/v1/events?limit=1000${parameters.join("")}`;
}

function readPage(text: string, from = -1n): Omit<Page, "node"> {
  const { events, next, era, more } = parseJson<PageJson>(text);
  demand(Array.isArray(events) && Number.isSafeInteger(era), "it sends no page of events");
  let last = from;
  const reported = events.map(({ id, event, data }) => {
    const place = placeOf(id);
    demand(place > last && typeof data === "object", "its events are not in order");
    last = place;
    const whole = { ...data, event, event_id: `${idOf(place)}.${era}` } as LedgerEvent;
    return { place, gist: canonical(whole), event: whole };
  });
  demand(placeOf(next) >= last, "its events are not in order");
  return { events: reported, next: placeOf(next), era, more: more === true };
}

export class Follower {
  readonly #nodes: Nodes;
  readonly #query: string;
  readonly #signal?: AbortSignal;
  /** How many nodes must report an event, or its absence. */
  readonly #needed: number;
  /** A node's word that it has no further event up to a place. It counts only for that node. */
  readonly #searched = new Map<Peer, Place>();
  /** All events up to here have been delivered. Undefined: the present is not known yet. */
  #after?: Place;
  #era?: number;
  #first: Peer;
  /** The last round has left commits to search, so the next one does not wait. */
  #hasMore = false;
  /** An event that the last round had from one node only. */
  #lonely?: Place;
  #isInOutage = false;
  #beginning?: Promise<void>;
  #failure?: { error: unknown };

  constructor(nodes: Nodes, { after, signal, ...filter }: EventFilter) {
    this.#nodes = nodes;
    this.#query = queryOf(filter);
    this.#signal = signal;
    this.#needed = Math.min(Math.max(2, nodes.agree), nodes.all.length);
    this.#first = nodes.first;
    if (!after) return;
    const era = EVENT_ID.exec(after)?.[3];
    this.#after = placeOf(after);
    this.#era = era === undefined ? undefined : Number(era);
  }

  get needsPosition(): boolean {
    return this.#after === undefined && !this.#failure && !this.#signal?.aborted;
  }

  /** Tries once to take the present as the position. An error is kept for `events`. */
  async begin(): Promise<void> {
    if (!this.needsPosition) return;
    this.#beginning ??= this.#findPresent()
      .catch((error) => {
        this.#failure = { error };
      })
      .finally(() => {
        this.#beginning = undefined;
      });
    await this.#beginning;
  }

  async *events(): AsyncGenerator<LedgerEvent> {
    try {
      for (await this.begin(); this.needsPosition; await this.begin()) await pause(500);
      if (this.#failure) throw this.#failure.error;
      while (!this.#signal?.aborted) {
        const startedAt = performance.now();
        const events = await this.#runRound();
        for (const { event } of events) {
          if (this.#signal?.aborted) return;
          yield event;
        }
        const isIdle = events.length === 0 && !this.#hasMore;
        if (isIdle && performance.now() < startedAt + 500) await pause(500);
      }
    } catch (error) {
      if (!this.#signal?.aborted) throw error;
    }
  }

  // ---- the present ----

  /** All nodes are asked at once, so that one that hangs does not move the position. */
  async #findPresent(): Promise<void> {
    const nodes = this.#nodes;
    const [pages, failures]: [Page[], NodeError[]] = [[], []];
    const done = new AbortController();
    const stop = () => done.abort();
    const request = { path: this.#query, signal: done.signal };
    const askNode = async (node: Peer) => {
      try {
        const { value, ...notes } = await nodes.ask(node, request, readPage);
        pages.push({ ...value, ...notes, node });
        if (currentOf(this.#ofOurChain(pages)).length >= 2 * this.#needed - 1) stop();
      } catch (error) {
        if (!done.signal.aborted) failures.push(asFailure(error));
      }
    };
    this.#signal?.addEventListener("abort", stop);
    await Promise.all(nodes.punctual(this.#needed).map(askNode)).finally(() =>
      this.#signal?.removeEventListener("abort", stop),
    );
    if (this.#signal?.aborted) return;
    const usable = this.#bestOf(pages);
    if (usable.length === 0) return this.#reportOutage(failures);
    usable.sort((a, b) => b.era - a.era || Number(b.next - a.next));
    const present = usable[Math.min(this.#needed, usable.length) - 1];
    this.#after = present.next;
    this.#era = present.era;
    nodes.warnAbout(present.node, present);
  }

  // ---- asking ----

  #ofOurChain(pages: Page[]): Page[] {
    return pages.filter(({ node }) => !this.#nodes.isOfAnotherChain(node));
  }

  /** The pages of current nodes, or else those of stale ones. */
  #bestOf(pages: Page[]): Page[] {
    const ours = this.#ofOurChain(pages);
    return currentOf(ours).length > 0 ? currentOf(ours) : ours;
  }

  #searchedBy(node: Peer): Place {
    return laterOf(this.#after ?? 0n, this.#searched.get(node) ?? 0n);
  }

  /** Only the first node waits for news. A further one waits a moment for an event to confirm. */
  #secondsToWait(pages: Page[]): number {
    if (pages.some(({ events }) => events.length > 0)) return 1;
    if (currentOf(pages).length > 0 || this.#hasMore) return 0;
    return pages.length === 0 ? WAIT_SECONDS : 1;
  }

  async #askPage(node: Peer, wait: number): Promise<Page> {
    const from = this.#searchedBy(node);
    const request = { path: `${this.#query}&after=${idOf(from)}`, wait, signal: this.#signal };
    const { value, ...notes } = await this.#nodes.ask(node, request, (t) => readPage(t, from));
    const era = this.#era ?? value.era;
    if (value.era > era) throw await this.#explainRecovery(node);
    if (value.era < era) {
      node.hasFailed = true;
      throw new NodeError(`${node.url} has not applied the last recovery`);
    }
    // A stale node may be of an abandoned era.
    if (value.events.length === 0 && (this.#era !== undefined || !notes.stale))
      this.#searched.set(node, value.next);
    return { ...value, ...notes, node };
  }

  /** A node of version 0.3.0 refuses an id with an era, and does not name the last kept commit. */
  async #explainRecovery(node: Peer): Promise<NodeError> {
    const path = `/v1/events?limit=1&after=${idOf(this.#after ?? 0n)}.${this.#era}`;
    const request = { path, signal: this.#signal };
    const answer = await this.#nodes.ask(node, request, () => {}).catch(asFailure);
    if (answer instanceof NodeError && answer.result === "recovered") return answer;
    return new NodeError("a recovery may have abandoned events", 409, "recovered");
  }

  /** Asks nodes in turn until enough of them say the same, and returns the next events. */
  async #runRound(): Promise<Reported[]> {
    const failures: NodeError[] = [];
    let pages: Page[] = [];
    for (const node of this.#nodes.inTurn(this.#first)) {
      if (node.isLate && currentOf(pages).length > 0 && !isDisputed(pages)) continue;
      const page = await this.#askPage(node, this.#secondsToWait(pages)).catch(asFailure);
      if (page instanceof NodeError) {
        failures.push(page);
        continue;
      }
      pages = this.#ofOurChain([...pages, page]);
      const count = this.#countConfirmed(page, pages);
      if (count > 0) this.#nodes.warnings.set("unconfirmed events");
      if (count > 0 || this.#isQuiet(page, pages)) return this.#decide(page, count, pages);
    }
    // A node that has missed the recovery still answers, as a stale one.
    const recovered = failures.filter(({ result }) => result === "recovered");
    if (recovered.length >= (currentOf(pages).length > 0 ? this.#needed : 1))
      throw recovered.sort((a, b) => (a.keptCommit ?? 2 ** 53) - (b.keptCommit ?? 2 ** 53))[0];
    if (pages.length > 0) return this.#settleForLess(pages);
    this.#hasMore = false;
    this.#reportOutage(failures);
    return [];
  }

  /** No node has sent a page. It throws if most nodes refuse the request. */
  #reportOutage(failures: NodeError[]): void {
    const refusals = failures.filter(({ isTransient }) => !isTransient);
    if (2 * refusals.length > this.#nodes.all.length) throw mostTelling(refusals);
    const why = mostTelling(failures).message;
    if (!this.#isInOutage) this.#nodes.warnings.give(`no node serves events; waiting (${why})`);
    this.#isInOutage = true;
  }

  // ---- what enough nodes say ----

  /** How many events at the beginning of this page enough nodes report. */
  #countConfirmed(page: Page, pages: Page[]): number {
    let same = pages;
    const unconfirmed = page.events.findIndex(({ gist }, i) => {
      same = same.filter(({ events }) => events[i]?.gist === gist);
      return same.length < this.#needed;
    });
    return unconfirmed < 0 ? page.events.length : unconfirmed;
  }

  #isQuiet(page: Page, pages: Page[]): boolean {
    const quiet = currentOf(pages).filter((p) => p.events.length === 0 && p.era === page.era);
    return page.events.length === 0 && quiet.length >= this.#needed;
  }

  /** One node's word counts, with a warning, unless another node has yet to come that far. */
  #settleForLess(pages: Page[]): Reported[] {
    const usable = this.#bestOf(pages);
    const [page] = usable
      .filter(({ events }) => events.length > 0)
      .sort((a, b) => Number(a.events[0].place - b.events[0].place));
    if (!page) return this.#decide(usable[0], 0, pages);
    const { place } = page.events[0];
    const warn = (what: string) =>
      this.#nodes.warnings.set("unconfirmed events", `${page.node.url} reports ${what}`);
    const behind = usable.filter(({ events, next }) => events.length === 0 && next < place);
    if (behind.length === 0) {
      warn("events that too few other nodes confirm");
      return this.#decide(page, usable.length > 1 ? 1 : page.events.length, pages);
    }
    // The event may have come between two answers, so only a second round warns.
    if (this.#lonely === place && !behind.some(({ more }) => more))
      warn("an event that no other node has yet");
    this.#lonely = place;
    return this.#decide(page, 0, pages);
  }

  /** Ends the round with the first `count` events of this page. */
  #decide(page: Page, count: number, pages: Page[]): Reported[] {
    const { all } = this.#nodes;
    const events = page.events.slice(0, count);
    const stale = currentOf(pages).length > 0 ? undefined : page.stale;
    const warning = pages.find((each) => each.warning)?.warning;
    this.#nodes.warnAbout(page.node, { stale, warning });
    if (count > 0) this.#takeEvents(events, pages);
    const searched = all.map((node) => this.#searchedBy(node)).sort((a, b) => Number(b - a));
    this.#after = searched[this.#needed - 1];
    this.#era = page.era;
    this.#hasMore = (count > 0 && count < page.events.length) || pages.some(({ more }) => more);
    this.#isInOutage = false;
    // A node without news does not begin the next round: it may be behind without knowing.
    this.#first = count > 0 ? page.node : all[(all.indexOf(pages[0].node) + 1) % all.length];
    return events;
  }

  #takeEvents(taken: Reported[], pages: Page[]): void {
    for (const { node, events, next } of pages) {
      const hasHidden = events.length === 0 && next >= taken[0].place;
      const hasInvented = events.length > 0 && events[0].gist !== taken[0].gist;
      if (hasHidden || hasInvented) {
        node.hasFailed = true;
        this.#searched.delete(node);
      }
      if (events.length === taken.length && events.every(({ gist }, i) => gist === taken[i].gist))
        this.#searched.set(node, next);
    }
    this.#after = taken[taken.length - 1].place;
  }
}

/** Whether current nodes contradict each other, so that even a late one is worth waiting for. */
function isDisputed(pages: Page[]): boolean {
  const current = currentOf(pages);
  const denies = ({ events, next }: Page, { place, gist }: Reported) =>
    next >= place && events[0]?.gist !== gist;
  return current.some(({ events: [first] }) => first && current.some((p) => denies(p, first)));
}
