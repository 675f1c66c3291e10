// SPDX-License-Identifier: Apache-2.0
// The nodes of a client, any of which may be down, behind or lying: which one is asked next, and
// which answers count (docs/reference/client-rules.md).
import { parseJson } from "./bytes.js";
import { isDenial, NodeError, type Warnings } from "./errors.js";
import { checkShape } from "./shape.js";
import { TokenFile } from "./tokens.js";
import {
  baseOf,
  checkTls,
  type Exchange,
  type Request,
  type TlsOptions,
  Transport,
} from "./transport.js";

const AVOID_MS = 30_000;
const RETRY_SECONDS_MAX = 60;
const PROBLEM = "urn:creto:problem:";
/** Another node may have the route, the commit or the history. */
const OF_ONE_NODE = ["no-such-resource", "no-such-commit", "pruned"];

/** The URL of a node, which may have a path. A token goes only to its own node. */
export type Node = string | { url: string; token?: string };

export type Answer = Record<string, unknown>;

/** What the headers of an answer say. */
export interface Notes {
  /** Why the node may be behind. */
  stale?: string;
  /** Of a gateway. */
  warning?: string;
}

export function resultOf(answer: Answer): string {
  const label = String(answer.result ?? answer.type).replace(PROBLEM, "");
  return label !== "undefined" && /^[a-z-]{1,40}$/.test(label) ? label : "";
}

export const pause = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms));

function notesOf(headers: Headers): Notes {
  const word = headers.get("Creto-Stale");
  const isStale = word !== null || Number.parseInt(headers.get("Creto-Level") ?? "", 10) >= 3;
  const known = ["starting", "cut-off", "halted"].find((each) => each === word);
  return {
    stale: isStale ? (known ?? "behind") : undefined,
    warning: headers.get("Creto-Warning") ?? undefined,
  };
}

function readProblem(url: string, { status, headers, text }: Exchange): NodeError {
  let problem: Answer = {};
  try {
    problem = parseJson<Answer | null>(text) ?? {};
  } catch {
    // A page of a proxy is not JSON.
  }
  const isProblem = String(problem.type).startsWith(PROBLEM);
  const isOfNode = headers.has("Creto-Level") && (problem.state ?? problem.because) !== undefined;
  if (!isProblem && !isOfNode)
    return new NodeError(`${url} answers ${status}, but not as a Creto node does; is it a proxy?`);
  const result = resultOf(problem);
  const isDefinite =
    problem.outcome === "definite" &&
    status < 500 &&
    status !== 429 &&
    !isDenial(result) &&
    !OF_ONE_NODE.includes(result);
  const detail = String(problem.detail ?? problem.state ?? problem.because);
  const message = `${url} answers ${status}: ${JSON.stringify(detail)}`;
  const error = new NodeError(message, status, result, isDefinite);
  const { stale } = notesOf(headers);
  if (stale) error.stale = stale;
  const seconds = headers.get("Retry-After") ?? "";
  if ([429, 503].includes(status) && /^\d{1,9}$/.test(seconds))
    error.retryAfter = Math.min(Number(seconds), RETRY_SECONDS_MAX);
  if (Number.isSafeInteger(problem.kept_commit)) error.keptCommit = Number(problem.kept_commit);
  if (Number.isSafeInteger(problem.next_epoch)) error.nextEpoch = Number(problem.next_epoch);
  const { first_commit, last_commit, cursor } = Object(problem.gap);
  if ([first_commit, last_commit].every(Number.isSafeInteger) && typeof cursor === "string")
    error.gap = { first_commit, last_commit, cursor };
  return error;
}

/** One node, and what its last answers have shown. */
export class Peer {
  /** The chain that it has named last. */
  chain?: string;
  /** Of its last answer. */
  notes: Notes = {};
  /** Version 0.1.0 sends no headers of its own. */
  isOld = false;
  /** It is asked last until it gives a good answer. */
  hasFailed = false;
  lateAt = Number.NEGATIVE_INFINITY;

  constructor(
    readonly transport: Transport,
    readonly token?: string,
  ) {}

  get url(): string {
    return this.transport.url;
  }

  /** Nobody waits for it only to confirm an answer. */
  get isLate(): boolean {
    return performance.now() < this.lateAt + AVOID_MS;
  }

  get rank(): number {
    if (this.isLate) return 3;
    if (this.hasFailed) return 2;
    return this.notes.stale ? 1 : 0;
  }
}

interface NodesOptions {
  genesisId?: string;
  agree: number;
  tokenFile?: string;
  tls?: TlsOptions;
  warnings: Warnings;
}

export class Nodes {
  readonly all: Peer[];
  readonly agree: number;
  readonly warnings: Warnings;
  readonly #tokens?: TokenFile;
  genesisId?: string;
  /** The node that has reported the last outcome, so it has the caller's own writes. */
  first: Peer;

  constructor(nodes: Node[], { genesisId, agree, tokenFile, tls, warnings }: NodesOptions) {
    if (tls) checkTls(tls);
    this.all = nodes.map((node) => {
      const { url, token } = typeof node === "string" ? { url: node, token: undefined } : node;
      const base = baseOf(url);
      if (!base) throw new TypeError("a node is a URL like https://node.example:7443");
      if (token && /[^!-~]/.test(token.trim())) throw new TypeError("a token is one word");
      return new Peer(new Transport(base, tls), token?.trim());
    });
    if (new Set(this.all.map(({ url }) => url)).size !== (nodes.length || 1))
      throw new TypeError("name at least one node, and each once");
    this.first = this.all[0];
    this.genesisId = genesisId;
    this.agree = agree;
    this.warnings = warnings;
    if (tokenFile !== undefined) this.#tokens = new TokenFile(tokenFile, warnings);
  }

  /** After a failure the caller pays again, so one liar must not be able to report it. */
  get agreeOnFailure(): number {
    return Math.max(this.agree, this.all.length >= 3 ? 2 : 1);
  }

  /** All nodes from `first` on. Those that are stale, have failed or were late come last. */
  inTurn(first = this.first): Peer[] {
    const start = this.all.indexOf(first);
    return [...this.all.slice(start), ...this.all.slice(0, start)].sort((a, b) => a.rank - b.rank);
  }

  /** The nodes that were not late, or all if these are fewer than `least`. */
  punctual(least = 1): Peer[] {
    const punctual = this.inTurn().filter((node) => !node.isLate);
    return punctual.length >= least ? punctual : this.inTurn();
  }

  /** The chain of the genesis id, or else the one that two of three or more nodes name. */
  get #chain(): string | undefined {
    if (this.genesisId || this.all.length < 3) return this.genesisId?.slice(0, 16);
    const named = this.all.flatMap(({ chain }) => chain ?? []);
    return named.find((chain, i) => named.indexOf(chain) < i);
  }

  isOfAnotherChain({ chain }: Peer): boolean {
    return Boolean(chain && this.#chain && chain !== this.#chain);
  }

  /** Whether further nodes must name their chain before an answer of this node counts. */
  needsChainConfirmed({ chain }: Peer): boolean {
    return Boolean(chain && !this.#chain && this.all.length >= 3);
  }

  /** Passes on what the headers of a used answer say. */
  warnAbout(node: Peer, { stale, warning }: Notes): void {
    const text = `${node.url} is stale (${stale}) and no other node is current; its answer may be old`;
    if (stale) this.warnings.set(`stale ${node.url}`, text);
    this.warnings.set(`gateway ${node.url}`, warning && `${node.url}: ${warning}`);
  }

  /** `read` takes the body of a success, and throws if it is wrong. Failures are NodeErrors. */
  async ask<T>(
    node: Peer,
    request: Request,
    read: (text: string) => T,
  ): Promise<Notes & { value: T }> {
    const findToken = () => node.token || this.#tokens?.tokenOf(node.url);
    const token = findToken();
    let isLate = false;
    const noteLate = () => {
      isLate = node.hasFailed = true;
      node.lateAt = performance.now();
    };
    try {
      let exchange = await node.transport.exchange(request, token, noteLate);
      // The token may have been replaced while the request was waiting.
      if (exchange.status === 401 && findToken() !== token)
        exchange = await node.transport.exchange(request, findToken(), noteLate);
      const value = this.#judge(node, request, exchange, read);
      node.hasFailed = isLate;
      return { ...node.notes, value };
    } catch (error) {
      if (error instanceof NodeError)
        node.hasFailed = isLate || !(error.isDefinite || [202, 404, 410].includes(error.status));
      throw error;
    }
  }

  #judge<T>(node: Peer, request: Request, exchange: Exchange, read: (text: string) => T): T {
    const { status, headers, text } = exchange;
    node.chain = headers.get("Creto-Chain") ?? node.chain;
    node.isOld = !headers.has("Creto-Level");
    node.notes = notesOf(headers);
    if (!node.notes.stale) this.warnings.set(`stale ${node.url}`);
    if (this.isOfAnotherChain(node))
      throw new NodeError(`${node.url} serves another chain`, 421, "wrong-chain");
    if (status !== 200 && !(request.body && status === 202)) throw readProblem(node.url, exchange);
    try {
      checkShape(request.path, text);
      return read(text);
    } catch (error) {
      if (error instanceof NodeError) throw error;
      const why =
        error instanceof SyntaxError
          ? "it answers without JSON; is it a proxy?"
          : (error as Error).message;
      throw new NodeError(`${node.url}: ${why}`);
    }
  }
}
