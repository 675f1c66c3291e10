// SPDX-License-Identifier: Apache-2.0
// The node that serves the page. A token stays in memory.
import { Client } from "../src/client.js";
import { NodeError } from "../src/errors.js";

const url = new URL(".", location.origin + location.pathname).href;
let token: string | undefined;

/** A client of its own for one search or check, so that its warnings belong to that result. */
export function connect(warnings: string[]): Client {
  return new Client({ url, token }, { timeoutMs: 5000, onWarning: (text) => warnings.push(text) });
}

/** For the panels that show the health of the node themselves. */
export let node: Client;

export function useToken(given?: string): void {
  token = given;
  node = new Client({ url, token }, { timeoutMs: 5000, onWarning: () => {} });
}
useToken();

/**
 * Undefined if the node has no such thing. The 404 of a proxy has the status 0, and "no-contents"
 * says that a transaction exists, so both stay errors.
 */
export async function orNothing<T>(answer: Promise<T>): Promise<T | undefined> {
  try {
    return await answer;
  } catch (error) {
    const isAbsent = error instanceof NodeError && [400, 404].includes(error.status);
    if (isAbsent && error.result !== "no-contents") return undefined;
    throw error;
  }
}

export const isPruned = (error: unknown) => error instanceof NodeError && error.result === "pruned";

export const find = <T>(node: Client, path: string) => orNothing(node.read<T>(path));

export const byName = (a: { name: string }, b: { name: string }) =>
  a.name.localeCompare(b.name, "en", { numeric: true });

export interface Status {
  chain: string;
  genesis_id: string;
  validator: string | null;
  commit_index: number;
  first_commit: number;
  epoch: number;
  stake_quorum: number | bigint;
  ready: boolean;
  following?: boolean;
  not_ready_because?: string;
  degraded: { level: number; name: string; causes: { text: string }[] };
  peers: { validator: string; state: string }[];
}

export interface Validators {
  epoch: number;
  validators: {
    seat: number;
    name: string;
    stake: number | bigint;
    next_stake?: number | bigint;
    bonded?: number | bigint;
    reputation?: number;
    address?: string;
    validator?: string;
    owner?: string;
    signer?: string;
    state?: string;
    jailed_for?: string;
  }[];
}

export interface Dag {
  first_round: number;
  transactions: number;
  final_p50_us: number;
  final_p99_us: number;
  validators: {
    name: string;
    last_round: number;
    slots_committed: number;
    slots_skipped: number;
    suspended?: string;
    rounds: string;
    parents?: string[];
  }[];
}
