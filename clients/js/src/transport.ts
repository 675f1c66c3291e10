// SPDX-License-Identifier: Apache-2.0
// One HTTP exchange: its connection, and the bounds of its time and size.
import { HostName, Lane } from "./connections.js";
import { NodeError } from "./errors.js";
import { type Dispatcher, findDefaultDispatcher, type Head, send } from "./http.js";
import { environment, importPackage, isNode } from "./platform.js";
import { type HttpProxy, proxyFor } from "./proxy.js";
import { logRequest } from "./request_log.js";
import { onAbort, unlessAborted } from "./tasks.js";

export const GRACE_MS = 5000;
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

export type Exchange = Head & { text: string };
type Undici = Record<"Agent" | "ProxyAgent", new (options: object) => Dispatcher>;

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

async function openUndici(proxy?: HttpProxy, tls?: TlsOptions, name?: HostName) {
  const undici = await importPackage<Undici>("undici").catch((cause) => {
    throw new Error("the option tls and HTTPS_PROXY need the package undici", { cause });
  });
  const connect = { ca: tls?.ca, cert: tls?.cert, key: tls?.key, timeout: GRACE_MS };
  return proxy
    ? new undici.ProxyAgent({ ...proxy, requestTls: connect })
    : new undici.Agent({ connect: { ...connect, lookup: name?.lookup, autoSelectFamily: true } });
}

export function checkTls(tls: TlsOptions): void {
  if (!isNode) throw new TypeError("the option tls needs node.js");
  if (!tls.cert !== !tls.key) throw new TypeError("tls needs both cert and key, or neither");
  for (const [name, given] of Object.entries(tls)) {
    if (!["ca", "cert", "key"].includes(name)) throw new TypeError(`tls has no field ${name}`);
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
  #dispatcher?: Promise<Dispatcher | undefined>;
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
    this.#dispatcher = undefined;
  }

  /** Calls `onHung` if the node has fallen silent. Without an answer it throws NodeError. */
  async exchange(request: Request, signal: AbortSignal | undefined, onHung: () => unknown) {
    const { wait = 0 } = request;
    const lane = this.#lanes[Number(wait > 0) + Number(wait > BRIEF_SECONDS)];
    const name = this.#findName();
    if (name) await unlessAborted(name.refresh(), signal);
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

  /** An application with its own `fetch` or dispatcher decides how names are reached. */
  #findName(): HostName | undefined {
    return this.#name && (this.#tls || findDefaultDispatcher()) ? this.#name : undefined;
  }

  /** The global dispatcher takes no addresses, and looks up the name for each new connection. */
  async #chooseDispatcher(): Promise<Dispatcher | undefined> {
    const open = () => openUndici(this.#proxy, this.#tls, this.#name);
    if (this.#proxy || this.#tls) this.#dispatcher ??= open();
    else if (this.#findName()?.isTroubled) this.#dispatcher ??= open().catch(() => undefined);
    else return undefined;
    return this.#dispatcher;
  }

  async #send(request: Request, token?: string, signal?: AbortSignal, onHung?: () => unknown) {
    const { path, body, wait = 0 } = request;
    const dispatcher = await this.#chooseDispatcher();
    const headers = {
      ...(body && { "Content-Type": "application/octet-stream" }),
      ...(token && { Authorization: `Bearer ${token}` }),
      ...(wait > 0 && { Prefer: `wait=${wait}` }),
      ...(/^\/v1\/(state|history)/.test(path) && { Prefer: `wait=${wait}, writer` }),
    };
    let isAborted = false;
    let attempt: ReturnType<typeof send> | undefined;
    const abort = () => {
      isAborted = true;
      attempt?.abort(new Error("no answer in time"));
    };
    const forget = onAbort(signal, abort);
    const [sentAt, lookUpMs] = [performance.now(), this.#name?.tookMs ?? 0];
    let dueAt = sentAt + lookUpMs + 1000 * wait + (body?.length ?? 0) / BYTES_PER_MS;
    let timer = setTimeout(abort, dueAt + GRACE_MS - sentAt);
    const decoder = new TextDecoder();
    let [text, bytes] = ["", 0];
    const receive = (part: Uint8Array) => {
      bytes += part.length;
      if (bytes > ANSWER_BYTES_MAX) throw new Error("the answer is too long");
      text += decoder.decode(part, { stream: true });
      dueAt += part.length / BYTES_PER_MS;
      clearTimeout(timer);
      const leftMs = GRACE_MS + Math.min(0, dueAt - performance.now());
      timer = setTimeout(abort, Math.max(1, leftMs)); // Node.js warns of a negative time.
    };
    const method = body ? "POST" : "GET";
    let end: number | string = "cancelled";
    try {
      const message = { method, body: body?.slice(), headers };
      attempt = send(this.url + path, message, receive, dispatcher);
      const head = await attempt.ended;
      this.#answeredAt = performance.now();
      end = head.status;
      return { ...head, text } satisfies Exchange;
    } catch (cause) {
      signal?.throwIfAborted();
      const error = this.#explain(cause);
      end = error.message.replace(`${this.url}: `, "");
      const isSilent = isAborted && this.#answeredAt <= sentAt;
      if (isSilent) onHung?.();
      if (isSilent || wasNotSent(error)) for (const lane of this.#lanes) lane.fail(error);
      abort();
      throw error;
    } finally {
      clearTimeout(timer);
      forget();
      logRequest(method, this.url + path, end, sentAt);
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
