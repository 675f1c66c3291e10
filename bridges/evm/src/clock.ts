// SPDX-License-Identifier: Apache-2.0
// The time by which an attestor repeats its work. Tests replace both functions.
import { setTimeout as pause } from "node:timers/promises";

export const clock = {
  now: (): number => performance.now(),
  sleep: (ms: number): Promise<void> => pause(ms),
};

export const HOUR_MS = 3_600_000;
const FIRST_PAUSE_MS = 5000;

/** The time of the next try. The pause doubles with each earlier one. */
export const dueAfter = (tries: number, pauseMsMax: number): number =>
  clock.now() + Math.min(FIRST_PAUSE_MS * 2 ** tries, pauseMsMax);
