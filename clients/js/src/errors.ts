// SPDX-License-Identifier: Apache-2.0
// What a caller is told besides results: the failure of a request, and warnings.
import { CLASSES } from "./routes.js";

export function demand(holds: unknown, why: string): asserts holds {
  if (!holds) throw new Error(why);
}

/** Messages may quote a node, which must not be able to write control characters to a log. */
export const printable = (text: string) => text.replace(/[\p{C}\p{Zl}\p{Zp}]/gu, "?");

/** Commits that a node does not have. `cursor` continues a list before them. */
export interface Gap {
  first_commit: number;
  last_commit: number;
  cursor: string;
}

/** No node has given a usable answer. The message says why. */
export class NodeError extends Error {
  override name = "NodeError";
  /** With the result "recovered": the last commit that still counts, if the node names it. */
  declare keptCommit?: number;
  /** With the result "no-such-epoch": the next epoch whose certificate the node has. */
  declare nextEpoch?: number;
  /** With the result "pruned": the gap before which the node has older versions. */
  declare gap?: Gap;
  /** Why the node that has answered may be behind, such as "cut-off". */
  declare stale?: string;
  /** The seconds of `Retry-After` with 429 or 503, at most 60. */
  declare retryAfter?: number;

  /**
   * @param status The HTTP status. It is 0 without an answer of a node, also if a proxy answered.
   * @param result A label such as "pruned" or "unauthorized".
   * @param isDefinite Whether every healthy node would answer the same.
   */
  constructor(
    message: string,
    readonly status = 0,
    readonly result = "unavailable",
    readonly isDefinite = false,
    options?: ErrorOptions,
  ) {
    super(printable(message), options);
  }

  /** Whether the node does not know, but another one may. */
  get isDoubt(): boolean {
    return this.isDefinite ? this.result === "not-indexed" : [202, 404, 410].includes(this.status);
  }

  /** Whether the same request may succeed later. */
  get isTransient(): boolean {
    return (
      ([0, 202, 429].includes(this.status) && this.result !== "certificate") || this.status >= 500
    );
  }
}

export const isDenial = (result: string) => CLASSES[result] === "denied";

/** For `catch`: a NodeError is a result. Any other error, as of `onWarning`, goes to the caller. */
export function asFailure(error: unknown): NodeError {
  if (error instanceof NodeError) return error;
  throw error;
}

/** What the check of an answer throws is a failure of its node. */
export function blame(url: string, error: unknown): NodeError {
  if (error instanceof NodeError) return error;
  const noJson = error instanceof SyntaxError && "it answers without JSON; is it a proxy?";
  return new NodeError(`${url}: ${noJson || (error as Error).message}`);
}

function weightOf({ status, result, stale }: NodeError): number {
  if (status === 0) return result === "certificate" ? 1 : 0;
  if (result === "wrong-chain") return 2;
  if (status === 200 || isDenial(result)) return 3;
  if (status === 202) return 8;
  if (stale) return 4;
  if (status === 429 || status >= 500) return 5;
  return result === "pruned" ? 7 : 6;
}

/** Whether this is a plain object with no other properties than these. */
export function hasOnly(options: unknown, ...names: string[]): boolean {
  if (Object.prototype.toString.call(options) !== "[object Object]") return false;
  return Object.keys(options as object).every((name) => names.includes(name));
}

/** The failure that says most. */
export function mostTelling(failures: NodeError[]): NodeError {
  if (failures.length === 0) return new NodeError("no answer in time");
  return failures.reduce((best, each) => (weightOf(each) > weightOf(best) ? each : best));
}

/** Gives a lasting warning once, and again if its cause has ended and returned. */
export class Warnings {
  readonly #lasting = new Map<string, string>();

  constructor(readonly onWarning: (text: string) => unknown) {}

  give(text: string): void {
    this.onWarning(printable(text));
  }

  /** For what is no doubt about a result. A liar must not be able to make a call fail by it. */
  async tell(text: string): Promise<void> {
    try {
      await this.onWarning(printable(text));
    } catch {
      // The result stands.
    }
  }

  /** Like `set`, but false if `onWarning` throws. */
  isTolerated(cause: string, text: string): boolean {
    try {
      this.set(cause, text);
      return true;
    } catch {
      return false;
    }
  }

  /** Without `text` the cause has ended. If `onWarning` throws, it is called the next time, too. */
  set(cause: string, text?: string | false): void {
    if (!text) this.#lasting.delete(cause);
    if (!text || this.#lasting.get(cause) === text) return;
    this.give(text);
    this.#lasting.set(cause, text);
  }
}

/** Makes each failure a TypeError that names its place. */
export function within<T>(place: string, read: () => T): T {
  try {
    return read();
  } catch (cause) {
    throw new TypeError(`${place}: ${(cause as Error).message}`, { cause });
  }
}
