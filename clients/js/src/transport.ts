// SPDX-License-Identifier: Apache-2.0
// One HTTP exchange: its connection, and the bounds of its time and size.
import { NodeError } from "./errors.js";
import { environment, importPackage, isNode } from "./platform.js";
import { type HttpProxy, proxyFor } from "./proxy.js";

const GRACE_MS = 5000;
const BYTES_PER_MS = 8;
const ANSWER_BYTES_MAX = 8 << 20;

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
  signal?: AbortSignal;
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

async function openUndici(proxy?: HttpProxy, tls?: TlsOptions): Promise<Fetch> {
  const undici = await importPackage<Undici>("undici").catch((cause) => {
    throw new Error("the option tls and HTTPS_PROXY need the package undici", { cause });
  });
  const connect = { ca: tls?.ca, cert: tls?.cert, key: tls?.key, timeout: GRACE_MS };
  const dispatcher = proxy
    ? new undici.ProxyAgent({ ...proxy, requestTls: connect })
    : new undici.Agent({ connect });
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
  #tls?: TlsOptions;
  #fetch?: Promise<Fetch>;

  constructor(
    readonly url: string,
    tls?: TlsOptions,
  ) {
    this.#proxy = proxyFor(url, environment());
    this.setTls(tls);
  }

  /** The former connections close when they have been idle for some seconds. */
  setTls(tls?: TlsOptions): void {
    this.#tls = this.url.startsWith("https:") ? tls : undefined;
    this.#fetch = undefined;
  }

  /** Calls `onLate` if the node is more than a second late. Without an answer it throws NodeError. */
  async exchange(request: Request, token: string | undefined, onLate: () => void) {
    const { path, body, wait = 0, signal } = request;
    if (this.#proxy || this.#tls) this.#fetch ??= openUndici(this.#proxy, this.#tls);
    const send = (await this.#fetch) ?? fetch;
    const headers = {
      ...(body && { "Content-Type": "application/octet-stream" }),
      ...(token && { Authorization: `Bearer ${token}` }),
      ...(wait > 0 && { Prefer: `wait=${wait}` }),
    };
    signal?.throwIfAborted();
    const attempt = new AbortController();
    const abort = () => attempt.abort(new Error("no answer in time"));
    let dueAt = performance.now() + 1000 * wait + (body?.length ?? 0) / BYTES_PER_MS;
    let timer = setTimeout(abort, dueAt + GRACE_MS - performance.now());
    const noteProgress = (bytes: number) => {
      dueAt += bytes / BYTES_PER_MS;
      clearTimeout(timer);
      timer = setTimeout(abort, GRACE_MS + Math.min(0, dueAt - performance.now()));
    };
    signal?.addEventListener("abort", abort);
    try {
      const response = await send(this.url + path, {
        method: body ? "POST" : "GET",
        body: body?.slice(),
        headers,
        redirect: "manual", // with "error", Node.js 20 can lose the signal while the body arrives
        signal: attempt.signal,
      });
      const text = await readText(response, noteProgress);
      return { status: response.status, headers: response.headers, text } satisfies Exchange;
    } catch (error) {
      signal?.throwIfAborted();
      throw this.#explain(error);
    } finally {
      if (performance.now() > dueAt + 1000) onLate();
      clearTimeout(timer);
      signal?.removeEventListener("abort", abort);
      abort();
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
