// SPDX-License-Identifier: Apache-2.0
// The node that serves the page. A token stays in memory.
import { Client } from "../src/client.js";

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
    signer?: string;
    state?: string;
    jailed_for?: string;
  }[];
}
