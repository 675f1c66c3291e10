// SPDX-License-Identifier: Apache-2.0
// Waiting and cancelling.

const listeners = new WeakMap<AbortSignal, Set<() => void>>();

export const pause = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms));

export const eitherOf = (a?: AbortSignal, b?: AbortSignal) =>
  a && b ? AbortSignal.any([a, b]) : (a ?? b);

/** Returns what removes the listener. All share one, because node.js warns of more than ten. */
export function onAbort(signal: AbortSignal | undefined, listener: () => void): () => void {
  signal?.throwIfAborted();
  const all = (signal && listeners.get(signal)) ?? new Set();
  if (signal && !listeners.has(signal)) {
    listeners.set(signal, all);
    signal.addEventListener("abort", () => {
      for (const each of all) each();
    });
  }
  all.add(listener);
  return () => all.delete(listener);
}

/** Stops waiting at the signal. The work goes on, because other calls may share it. */
export function unlessAborted<T>(work: Promise<T>, signal?: AbortSignal): Promise<T> {
  return new Promise((resolve, reject) => {
    const ended = work.then(resolve, reject);
    ended.then(onAbort(signal, () => reject(signal?.reason)));
  });
}

/** The requests and timers of one call. They end with it, and what one throws ends the call. */
export class Tasks {
  readonly #ending = new AbortController();
  readonly #timers = new Set<number>();
  readonly signal = this.#ending.signal;
  #wake = () => {};
  #running = 0;

  constructor(readonly outer?: AbortSignal) {}

  async run<T>(main: () => Promise<T>): Promise<T> {
    const forget = onAbort(this.outer, () => this.fail(this.outer?.reason));
    try {
      return await main();
    } finally {
      forget();
      for (const timer of this.#timers) clearTimeout(timer);
      if (this.#running > 0) this.#ending.abort();
    }
  }

  fail(error: unknown): void {
    this.#ending.abort(error);
    this.#wake();
  }

  async start(task: Promise<unknown>): Promise<void> {
    this.#running++;
    await task.catch((error) => this.fail(error));
    this.#running--;
    this.#wake();
  }

  after(ms: number, action: () => unknown): void {
    if (this.signal.aborted) return;
    const timer = setTimeout(() => {
      this.#timers.delete(timer);
      action();
      this.#wake();
    }, ms) as unknown as number;
    this.#timers.add(timer);
  }

  /** Waits until a task or a timer has ended. */
  async change(): Promise<void> {
    if (!this.signal.aborted) await new Promise<void>((resolve) => (this.#wake = resolve));
    this.signal.throwIfAborted();
  }

  /** Waits until the condition holds, but for `ms` at most. */
  async until(holds: () => boolean, ms: number): Promise<void> {
    let isOver = false;
    if (!holds()) this.after(ms, () => (isOver = true));
    while (!isOver && !holds()) await this.change();
  }
}
