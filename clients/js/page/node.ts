// SPDX-License-Identifier: Apache-2.0
// The node that serves the page. A token stays in memory.
import { Client } from "../src/client.js";

const url = new URL(".", location.origin + location.pathname).href;
export let node: Client;

export function useToken(token?: string): void {
  node = new Client({ url, token }, { timeoutMs: 5000 });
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
