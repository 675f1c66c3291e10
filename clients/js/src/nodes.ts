// SPDX-License-Identifier: Apache-2.0
// The nodes of a client: what the word of each one weighs, and which one is asked next.
import { parseJson } from "./bytes.js";
import { asFailure, blame, NodeError, type Warnings } from "./errors.js";
import { type Chain, RECENT_MS, type Sighting, showsPresent } from "./heights.js";
import { type Reply, readHeaders, readProblem } from "./reply.js";
import { type Height, isBelow, NOWHERE, type Rigour, weightOf } from "./rule.js";
import { checkShape, type Json } from "./shape.js";
import { SharedWork } from "./shared_work.js";
import type { Stakes } from "./stakes.js";
import { Standing } from "./standing.js";
import type { Request, Transport } from "./transport.js";

/** `read` takes the body of a success, and throws if it is wrong. */
export type Query<T> = Request & { read(text: string, json: Json): T };
type OfNode = { node: Peer };

/** One node, and what its last answers have shown. */
export class Peer extends Standing {
  weight = 1n;
  chain?: string;
  /** Older nodes send no headers of their own, or name no commit (older.ts). */
  isOld = false;
  namesCommits?: boolean;
  sighting?: Sighting;
  usualEpoch?: number;

  constructor(
    readonly transport: Transport,
    readonly url = transport.url,
  ) {
    super();
  }

  isAvoided = () => this.isAvoidedAt(performance.now());
  isDemoted = () => this.isDemotedAt(performance.now());
  avoid = () => this.note("late", performance.now());
  demote = () => this.note("outvoted", performance.now());
}

export class Nodes {
  signal?: AbortSignal;
  /** Of a context. */
  stakes?: Stakes;
  /** `first` has reported the last outcome, so it has the caller's own writes. */
  readonly known: { genesisId?: string; first?: Peer; floor?: Height & { chain?: string } } = {};
  readonly statusReads = new SharedWork<Chain>();

  constructor(
    readonly all: Peer[],
    readonly warnings: Warnings,
    /** The weight that an answer needs. */
    public needed: bigint,
    public rigour: Rigour,
  ) {}

  /** The same nodes for some calls. All other members stay shared. */
  with(changes: Partial<Pick<Nodes, "signal" | "needed" | "rigour" | "stakes">>): Nodes {
    return Object.assign(Object.create(this), changes);
  }

  /** For calls that must fail if the answers differ. */
  get careful(): Nodes {
    return this.rigour === "lenient" && !this.stakes ? this.with({ rigour: "agree" }) : this;
  }

  get isPair(): boolean {
    return this.all.length === 2 && !this.stakes;
  }

  /** For calls that compare two URLs, too. */
  get paired(): Nodes {
    return this.isPair ? this.with({ needed: 2n }) : this;
  }

  areEnough(some: OfNode[]): boolean {
    return weightOf(some.map(({ node }) => node)) >= this.needed;
  }

  /** Of words in descending order, the highest that enough nodes have reached, or else the last. */
  findReached<W extends OfNode>(words: W[]): W | undefined {
    return words.find((_, i) => this.areEnough(words.slice(0, i + 1))) ?? words.at(-1);
  }

  inTurn(first = this.known.first ?? this.all[0]): Peer[] {
    const [all, start, now] = [this.all, this.all.indexOf(first), performance.now()];
    const rotated = [...all.slice(start), ...all.slice(0, start)];
    return rotated.sort((a, b) => a.rankAt(now) - b.rankAt(now));
  }

  /** The chain of the genesis id, or else the one that over a third of three or more nodes name. */
  get chain(): string | undefined {
    if (this.known.genesisId || this.all.length < 3) return this.known.genesisId?.slice(0, 16);
    const named = this.all.map(({ chain }) => chain);
    return named.find((a) => a && 3 * named.filter((b) => a === b).length > named.length);
  }

  isAnotherChain(chain?: string): boolean {
    return Boolean(chain && chain !== (this.chain ?? chain));
  }

  /** A client without a genesis id follows its nodes to a new chain. */
  get floor(): Height {
    return this.isAnotherChain(this.known.floor?.chain) ? NOWHERE : (this.known.floor ?? NOWHERE);
  }

  /** Raises the floor to a commit that these replies confirm, and names the overruled nodes. */
  accept(replies: Reply[], commit: number, overruled: OfNode[] = []): void {
    const areDated = replies.some(({ height }) => height.commit > 0);
    const eras = replies.map(({ height }) => (height.commit > 0 ? height : this.floor).era);
    const floor = { chain: this.chain, era: Math.min(...eras), commit };
    if (areDated && isBelow(this.floor, floor)) this.known.floor = floor;
    for (const { node } of overruled) {
      if (node.note(areDated ? "overruled" : "outvoted", performance.now()))
        this.warnings.tell(`${node.url} is overruled by other validators`);
    }
  }

  /** Passes on what the headers of all these replies say, so that a liar causes no warning. */
  warnAbout(replies: Reply[]): void {
    const [{ node, stale, warning }] = replies;
    const text = `${node.url} is stale (${stale}) and no other node is current; its answer may be old`;
    if (replies.every((each) => each.stale)) this.warnings.set(`stale ${node.url}`, text);
    const isShared = this.areEnough(replies) && replies.every((each) => each.warning);
    this.warnings.set(`gateway ${node.url}`, isShared && `${node.url}: ${warning}`);
  }

  /** Asks one node. Its failure is the `error` of the reply. */
  async hear<T>(node: Peer, query: Query<T>): Promise<Reply<T>> {
    const reply: Reply<T> = { node, height: NOWHERE };
    const until = performance.now() + RECENT_MS;
    const exchange = await node.transport.exchange(query, this.signal, node.avoid).catch(asFailure);
    try {
      if (exchange instanceof NodeError) throw exchange;
      const { status, headers, text } = exchange;
      Object.assign(reply, readHeaders(headers));
      node.chain = headers.get("creto-chain") ?? node.chain;
      node.isOld = !headers.has("creto-level");
      node.namesCommits = reply.height.commit > 0;
      node.note(reply.stale ? "stale" : "answer", performance.now());
      if (!reply.stale) this.warnings.set(`stale ${node.url}`);
      if (this.isAnotherChain(node.chain))
        throw new NodeError(`${node.url} serves another chain`, 421, "wrong-chain");
      const isSuccess = status === 200 || (query.body && status === 202);
      if (!isSuccess) Object.assign(reply, readProblem(reply, exchange));
      this.stakes?.checkEpoch(reply);
      const { epoch = 0, height, stale } = reply;
      // A gateway names no present commit, so only the answers of a context's validators count.
      if (this.stakes && height.commit > 0 && showsPresent(query))
        node.sighting = { epoch, commit: height.commit, until };
      if (stale) node.sighting = undefined;
      if (isSuccess && checkShape(query.path, text, reply.height.commit))
        reply.json = parseJson(text);
      if (isSuccess) reply.value = query.read(text, reply.json ?? {});
    } catch (error) {
      reply.error = blame(node.url, error);
    }
    if (reply.error && !reply.error.isDefinite && !reply.error.isDoubt)
      node.note("failure", performance.now());
    return reply;
  }

  /** Like `hear`, but it throws the failure. */
  async ask<T>(node: Peer, query: Query<T>): Promise<T> {
    const { value, error } = await this.hear(node, query);
    if (error) throw error;
    return value as T;
  }
}
