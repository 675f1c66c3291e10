// SPDX-License-Identifier: Apache-2.0
// What comes before a request to a node: a free connection, and the addresses of its name
// (docs/spec/client-pool.md).
import { type Address, builtin } from "./platform.js";
import { onAbort } from "./tasks.js";

const LOOK_UP_MS = 30_000;
const SLOW_MS = 1000;
const KEPT_MS = 30_000;

/** Lets a number of requests run at once. Further ones wait in order. */
export class Lane {
  readonly #waiting = new Set<(failure?: unknown) => void>();

  constructor(private free: number) {}

  async enter(signal?: AbortSignal): Promise<void> {
    if (this.free > 0) {
      this.free--;
      return;
    }
    await new Promise<void>((resolve, reject) => {
      const end = (failure?: unknown) => {
        forget();
        this.#waiting.delete(end);
        if (failure === undefined) resolve();
        else reject(failure);
      };
      const forget = onAbort(signal, () => end(signal?.reason));
      this.#waiting.add(end);
    });
  }

  leave(): void {
    const [next] = this.#waiting;
    if (next) next();
    else this.free++;
  }

  /** Ends all waits with this error. */
  fail(error: Error): void {
    for (const end of this.#waiting) end(error);
  }
}

/** The name of a node under node.js. All requests share one look-up. */
export class HostName {
  /** How long the last look-up has taken. */
  tookMs = 0;
  /** A look-up was slow or has failed, so connections shall use the kept addresses. */
  isTroubled = false;
  #addresses: Address[] = [];
  #keptUntil = 0;
  #search?: Promise<void>;

  constructor(readonly name: string) {}

  /** Waits only while no address is known. The connection reports a failure. */
  async refresh(): Promise<void> {
    if (performance.now() >= this.#keptUntil) this.#search ??= this.#lookUp();
    if (this.#addresses.length === 0) await this.#search;
  }

  async #lookUp(): Promise<void> {
    const startedAt = performance.now();
    const found = await new Promise<Address[] | undefined>((resolve) => {
      const timer = setTimeout(resolve, LOOK_UP_MS);
      builtin("node:dns").lookup(this.name, { all: true }, (_, addresses) => {
        clearTimeout(timer);
        resolve(addresses);
      });
    });
    this.tookMs = performance.now() - startedAt;
    this.#addresses = found ?? this.#addresses;
    this.isTroubled ||= this.#addresses.length > 0 && (!found || this.tookMs > SLOW_MS);
    this.#keptUntil = performance.now() + (found ? KEPT_MS : SLOW_MS);
    this.#search = undefined;
  }

  /** The option `lookup` of a socket with `autoSelectFamily`. */
  lookup = (_name: string, _options: object, done: (error: unknown, all?: Address[]) => void) => {
    if (this.#addresses.length > 0) setTimeout(() => done(null, this.#addresses));
    else builtin("node:dns").lookup(this.name, { all: true }, done);
  };
}
