// SPDX-License-Identifier: Apache-2.0
// What the parts of a voter share during one round.
import type { Self } from "./attestor.js";
import type { Ballots } from "./ballots.js";
import { Failure } from "./errors.js";
import { type LogReader, Throttled } from "./logs.js";

export interface Counters {
  votes: number;
  /** Transactions with events that eth_getLogs had left out. */
  missed: number;
  /** Transactions whose events were all seen to have arrived. */
  settled: number;
  /** Transactions that were looked at for an open vote or a request. */
  reviews: number;
  reports: number;
  /** Requests that the EVM node has refused for their rate. */
  throttled: number;
}

export interface Round {
  self: Self;
  final: number;
  reader: LogReader;
  ballots: Ballots;
  counters: Counters;
  /** The first one. The round goes on, and throws it at its end. */
  failure?: unknown;
}

/** Runs a step whose failure must hold up no other. Undefined: it has failed. */
export async function attempt<T>(round: Round, step: () => Promise<T>): Promise<T | undefined> {
  try {
    return await step();
  } catch (error) {
    if (error instanceof Throttled || error instanceof Failure) throw error;
    round.failure ??= error;
    return undefined;
  }
}
