// SPDX-License-Identifier: Apache-2.0
// One HTTP exchange: its connection, and the bounds of its time and size.
import { HostName, Lane } from "./connections.js";
import { NodeError } from "./errors.js";
import { environment, importPackage, isNode } from "./platform.js";
import { type HttpProxy, proxyFor } from "./proxy.js";
import { onAbort, unlessAborted } from "./tasks.js";

const GRACE_MS = 5000;
const BYTES_PER_MS = 8;
const ANSWER_BYTES_MAX = 8 << 20;
/** For requests that do not wait at the node, those that wait briefly, and those of followers. */
const CONNECTIONS_MAX = [16, 64, 256];
const BRIEF_SECONDS = 2;

type Pem = string | Uint8Array;

/** The contents of PEM files, not their paths. */
export interface TlsOptions {
  /** The authorities that replace those of node.js. */
  ca?: Pem | Pem[];
  /** A client certificate. */
  cert?: Pem;
  /** The key of the client certificate. */
  key?: Pem;
}

export interface Request {
  path: string;
  body?: Uint8Array;
  /** Seconds for which the node may hold it. */
  wait?: number;
}

export interface Exchange {
  status: number;
  headers: Headers;
  text: string;
}

type Fetch = (url: string, init: RequestInit) => Promise<Response>;

interface Undici {
  fetch(url: string, init: object): Promise<Response>;
  Agent: new (options: object) => object;
  ProxyAgent: new (options: object) => object;
}

/** The URL of a node, spelled so that a path can be appended. Undefined: it is invalid. */
export function baseOf(url: string): string | undefined {
  if (!/^https?:\/\/[^@]+$/.test(url)) return undefined;
  try {
    const { origin, pathname } = new URL(url);
    return origin + pathname.replace(/\/+$/, "");
  } catch {
    return undefined;
  }
}

async function openUndici(proxy?: HttpProxy, tls?: TlsOptions, name?: HostName): Promise<Fetch> {
  const undici = await importPackage<Undici>("undici").catch((cause) => {
    throw new Error("the option tls and HTTPS_PROXY need the package undici", { cause });
  });
  const connect = { ca: tls?.ca, cert: tls?.cert, key: tls?.key, timeout: GRACE_MS };
  const dispatcher = proxy
    ? new undici.ProxyAgent({ ...proxy, requestTls: connect })
    : new undici.Agent({ connect: { ...connect, lookup: name?.lookup, autoSelectFamily: true } });
  return (url, init) => undici.fetch(url, { ...init, dispatcher });
}

export function checkTls(tls: TlsOptions): void {
  if (!isNode) throw new TypeError("the option tls needs node.js");
  if (!tls.cert !== !tls.key) throw new TypeError("tls needs both cert and key, or neither");
  for (const [name, given] of Object.entries(tls)) {
    if (!["ca", "cert", "key"].includes(name)) throw new TypeError(`tls has no member ${name}`);
    if ([given].flat().some((pem) => typeof pem === "string" && !pem.includes("-----BEGIN")))
      throw new TypeError(`tls.${name} must be the contents of a PEM file, not its path`);
  }
}

function causesOf(error: unknown): (Error & { code?: unknown })[] {
  return error instanceof Error ? [error, ...causesOf(error.cause)] : [];
}

/** Whether the request has certainly not reached the node. */
export function wasNotSent(error: NodeError): boolean {
  const codes = /^(ECONNREFUSED|ENOTFOUND|EAI_AGAIN|EHOSTUNREACH|ENETUNREACH)$/;
  return error.result === "certificate" || causesOf(error).some((c) => codes.test(`${c.code}`));
}

/** The way to one node. */
export class Transport {
  readonly #proxy?: HttpProxy;
  readonly #name?: HostName;
  readonly #lanes = CONNECTIONS_MAX.map((count) => new Lane(count));
  #tls?: TlsOptions;
  #fetch?: Promise<Fetch>;
  #answeredAt = 0;

  /** `authority` replaces `tls.ca`. */
  constructor(
    readonly url: string,
    private readonly findToken: () => string | undefined,
    tls?: TlsOptions,
    private readonly authority?: string,
  ) {
    const { hostname } = new URL(url);
    this.#proxy = proxyFor(url, environment());
    if (isNode && !this.#proxy && !/^\[|^[\d.]+$/.test(hostname))
      this.#name = new HostName(hostname);
    this.setTls(tls);
  }

  /** The former connections close when they have been idle for some seconds. */
  setTls(tls?: TlsOptions): void {
    const own = this.authority ? { ...tls, ca: this.authority } : tls;
    this.#tls = this.url.startsWith("https:") ? own : undefined;
    this.#fetch = undefined;
  }

  /** Calls `onHung` if the node has fallen silent. Without an answer it throws NodeError. */
  async exchange(request: Request, signal: AbortSignal | undefined, onHung: () => unknown) {
    const { wait = 0 } = request;
    const lane = this.#lanes[Number(wait > 0) + Number(wait > BRIEF_SECONDS)];
    if (this.#name) await unlessAborted(this.#name.refresh(), signal);
    await lane.enter(signal);
    try {
      const token = this.findToken();
      const exchange = await this.#send(request, token, signal, onHung);
      // The token may have been replaced while the request was waiting.
      if (exchange.status !== 401 || this.findToken() === token) return exchange;
      return await this.#send(request, this.findToken(), signal, onHung);
    } finally {
      lane.leave();
    }
  }

  /** The global `fetch` takes no addresses, and looks up the name for each new connection. */
  async #chooseFetch(): Promise<Fetch> {
    const open = () => openUndici(this.#proxy, this.#tls, this.#name);
    if (this.#proxy || this.#tls) this.#fetch ??= open();
    if (this.#name?.isTroubled) this.#fetch ??= open().catch(() => fetch);
    return this.#fetch ?? fetch;
  }

  async #send(request: Request, token?: string, signal?: AbortSignal, onHung?: () => unknown) {
    const { path, body, wait = 0 } = request;
    const send = await this.#chooseFetch();
    const headers = {
      ...(body && { "Content-Type": "application/octet-stream" }),
      ...(token && { Authorization: `Bearer ${token}` }),
      ...(wait > 0 && { Prefer: `wait=${wait}` }),
    };
    const attempt = new AbortController();
    const abort = () => attempt.abort(new Error("no answer in time"));
    const forget = onAbort(signal, abort);
    const [sentAt, lookUpMs] = [performance.now(), this.#name?.tookMs ?? 0];
    let dueAt = sentAt + lookUpMs + 1000 * wait + (body?.length ?? 0) / BYTES_PER_MS;
    let timer = setTimeout(abort, dueAt + GRACE_MS - sentAt);
    const noteProgress = (bytes: number) => {
      dueAt += bytes / BYTES_PER_MS;
      clearTimeout(timer);
      timer = setTimeout(abort, GRACE_MS + Math.min(0, dueAt - performance.now()));
    };
    try {
      const response = await send(this.url + path, {
        method: body ? "POST" : "GET",
        body: body?.slice(),
        headers,
        redirect: "manual", // with "error", Node.js 20 can lose the signal while the body arrives
        signal: attempt.signal,
      });
      const text = await readText(response, noteProgress);
      this.#answeredAt = performance.now();
      return { status: response.status, headers: response.headers, text } satisfies Exchange;
    } catch (cause) {
      signal?.throwIfAborted();
      const error = this.#explain(cause);
      const isSilent = attempt.signal.aborted && this.#answeredAt <= sentAt;
      if (isSilent) onHung?.();
      if (isSilent || wasNotSent(error)) for (const lane of this.#lanes) lane.fail(error);
      abort();
      throw error;
    } finally {
      clearTimeout(timer);
      forget();
    }
  }

  #explain(cause: unknown): NodeError {
    const messages = causesOf(cause).map(({ message }) => message.trim());
    const why = messages.filter(Boolean).at(-1) ?? "no answer";
    const way = this.#proxy ? ` through the proxy ${this.#proxy.uri}` : "";
    const result = /certificate/.test(why) ? "certificate" : undefined;
    return new NodeError(`${this.url}${way}: ${why}`, 0, result, false, { cause });
  }
}

async function readText(response: Response, noteProgress: (bytes: number) => void) {
  const [reader, decoder] = [response.body?.getReader(), new TextDecoder()];
  let [text, bytes] = ["", 0];
  noteProgress(0);
  for (let part = await reader?.read(); part?.value; part = await reader?.read()) {
    bytes += part.value.length;
    if (bytes > ANSWER_BYTES_MAX) throw new Error("the answer is too long");
    text += decoder.decode(part.value, { stream: true });
    noteProgress(part.value.length);
  }
  return text;
}
