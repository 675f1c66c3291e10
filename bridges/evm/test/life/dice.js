// SPDX-License-Identifier: Apache-2.0
// The choices of a life. Each party has its own dice, so that it does not change those of others.
import { createHash } from "node:crypto";

/** How often each situation was met, in all lives. */
export const met = new Map();
export const meet = (name) => met.set(name, (met.get(name) ?? 0) + 1);

export class Dice {
  #throws = 0;

  constructor(seed) {
    this.seed = seed;
  }

  for(party) {
    return new Dice(`${this.seed}/${party}`);
  }

  below(count) {
    return (
      createHash("sha256")
        .update(`${this.seed}/${this.#throws++}`)
        .digest()
        .readUInt32LE() % count
    );
  }

  oneIn(count) {
    return this.below(count) === 0;
  }

  pick(choices) {
    return choices[this.below(choices.length)];
  }

  /** Returns a key of `weights`. */
  weigh(weights) {
    return this.pick(Object.entries(weights).flatMap(([name, weight]) => Array(weight).fill(name)));
  }
}
