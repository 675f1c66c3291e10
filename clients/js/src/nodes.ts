// SPDX-License-Identifier: Apache-2.0
// Requests to nodes, any of which may be down, behind or lying.
import { parseJson } from "./bytes.js";

/** A token goes only to its own node. */
export type Node = string | { url: string; token?: string };

export class NodeError extends Error {
  override name = "NodeError";
  /** `status` is 0 without an answer. `result` is a label such as "pruned" or "unauthorized". */
  constructor(
    message: string,
    readonly status = 0,
    readonly result = "unavailable",
    readonly isDefinite = false,
  ) {
    super(message.replace(/[\p{C}\p{Zl}\p{Zp}]/gu, "?")); // it may quote a node
  }
  get isTransient(): boolean {
    return (
      ([0, 202, 429].includes(this.status) && this.result !== "certificate") || this.status >= 500
    );
  }
}

export interface Request {
  path: string;
  body?: Uint8Array;
  /** Seconds for which the node may hold it. */
  wait?: number;
  signal?: AbortSignal;
}

export type Answer = Record<string, unknown>;

export function resultOf(answer: Answer): string {
  const label = String(answer.result ?? answer.type).replace("urn:creto:problem:", "");
  return label !== "undefined" && /^[a-z-]{1,40}$/.test(label) ? label : "";
}

export const pause = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms));

async function readText(response: Response): Promise<string> {
  const [reader, decoder] = [response.body?.getReader(), new TextDecoder()];
  let text = "";
  for (let part = await reader?.read(); part?.value; part = await reader?.read()) {
    text += decoder.decode(part.value, { stream: true });
    if (text.length > 8 << 20) throw new Error("the answer is too long");
  }
  return text;
}

export class Nodes {
  readonly #list: { url: string; token?: string }[];
  /** The node that has answered last, so it has the caller's own writes. */
  first = 0;

  constructor(
    nodes: Node[],
    public genesisId?: string,
  ) {
    this.#list = nodes.map((node) => {
      const { url, token } = typeof node === "string" ? { url: node, token: undefined } : node;
      if (!/^https?:\/\/[^@]+$/.test(url))
        throw new TypeError("a node is a URL like https://node.example:7443");
      if (token && /[^!-~]/.test(token.trim())) throw new TypeError("a token is one word");
      const { origin, pathname } = new URL(url);
      return { url: origin + pathname.replace(/\/$/, ""), token: token?.trim() };
    });
    if (new Set(this.#list.map(({ url }) => url)).size !== (nodes.length || 1))
      throw new TypeError("name at least one node, and each once");
  }

  copy(): Nodes {
    return Object.assign(new Nodes(this.#list, this.genesisId), { first: this.first });
  }

  inTurn(): number[] {
    return this.#list.map((_, i) => (this.first + i) % this.#list.length);
  }

  /** `read` takes the body of a success, and throws if it is wrong. Failures are NodeErrors. */
  async ask<T>(
    node: number,
    { path, body, wait = 0, signal }: Request,
    read: (text: string) => T,
  ): Promise<T> {
    const { url, token } = this.#list[node];
    const headers = new Headers(body && { "Content-Type": "application/octet-stream" });
    if (token) headers.set("Authorization", `Bearer ${token}`);
    if (wait) headers.set("Prefer", `wait=${wait}`);
    signal?.throwIfAborted();
    const attempt = new AbortController();
    const abort = () => attempt.abort(new Error("no answer in time"));
    const timer = setTimeout(abort, (wait + 5) * 1000);
    signal?.addEventListener("abort", abort);
    try {
      const response = await fetch(url + path, {
        method: body ? "POST" : "GET",
        body: body?.slice(),
        headers,
        redirect: "error",
        signal: attempt.signal,
      });
      const [text, chain] = [await readText(response), response.headers.get("Creto-Chain")];
      if (chain && this.genesisId?.startsWith(chain) === false)
        throw new NodeError(`${url} serves another chain`, 421, "wrong-chain");
      if (body ? response.ok : response.status === 200) return read(text);
      const problem = parseJson<Answer>(text);
      const message = `${url} answers ${response.status}: ${JSON.stringify(problem.detail ?? problem.state)}`;
      throw new NodeError(
        message,
        response.status,
        resultOf(problem),
        problem.outcome === "definite" && resultOf(problem) !== "no-such-resource",
      );
    } catch (error) {
      signal?.throwIfAborted();
      const { message, cause } = error as Error & { cause?: Error };
      throw error instanceof NodeError
        ? error
        : new NodeError(
            `${url}: ${cause?.message || message}`,
            0,
            /certificate/.test(cause?.message ?? "") ? "certificate" : undefined,
          );
    } finally {
      clearTimeout(timer);
      signal?.removeEventListener("abort", abort);
      abort();
    }
  }

  /** Asks one after the other. It throws the failure that says most. With `doubts`, also a definite
   * one does not end the search. */
  async askAny<T>(
    request: Request | ((node: number) => Request),
    read: (text: string) => T,
    doubts = false,
  ): Promise<T> {
    const failures: NodeError[] = [];
    for (const node of this.inTurn()) {
      try {
        const answer = await this.ask(node, "path" in request ? request : request(node), read);
        this.first = node;
        return answer;
      } catch (error) {
        if (!(error instanceof NodeError) || (error.isDefinite && !doubts)) throw error;
        failures.push(error);
      }
    }
    const answers = failures.filter((failure) => failure.status > 0);
    const best = answers.length > 0 ? answers : failures;
    throw best.find((failure) => failure.isTransient) ?? best[0];
  }
}
