// SPDX-License-Identifier: Apache-2.0
// Lets calls that need the same thing at the same time wait for one piece of work.
import { unlessAborted } from "./tasks.js";

type Flight<T> = { result: Promise<T>; ending: AbortController; callers: number };

export class SharedWork<T> {
  readonly #flights = new Map<string, Flight<T>>();

  has = (key: string) => this.#flights.has(key);

  /** Starts the work unless it is under way. The work is aborted when its last caller is. */
  async join(key: string, work: (signal: AbortSignal) => Promise<T>, signal?: AbortSignal) {
    signal?.throwIfAborted();
    const flight = this.#flights.get(key) ?? this.#start(key, work);
    flight.callers++;
    try {
      return await unlessAborted(flight.result, signal);
    } finally {
      if (--flight.callers === 0) {
        this.#flights.delete(key);
        flight.ending.abort();
      }
    }
  }

  #start(key: string, work: (signal: AbortSignal) => Promise<T>): Flight<T> {
    const ending = new AbortController();
    const flight = { result: work(ending.signal), ending, callers: 0 };
    this.#flights.set(key, flight);
    return flight;
  }
}
