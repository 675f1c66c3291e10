// SPDX-License-Identifier: Apache-2.0
// A receipt proves that the state was so, but not that it still is. This finds out the latter.
import { equal, toBytes } from "./bytes.js";
import type { Shown } from "./contents.js";
import { asFailure, NodeError } from "./errors.js";
import { likenessOfCounts } from "./likeness.js";
import type { Nodes } from "./nodes.js";
import { askNodes, orAbsent } from "./reads.js";
import { pathOf, pathOfId, questionOf } from "./subject.js";
import type { Account, LedgerRecord } from "./types.js";

const FRESH_MS = 120_000;

export const isFresh = (timestampMs: number) => Date.now() - timestampMs <= FRESH_MS;

/** A commit that no liar has chosen. Nodes of all versions name it in a list of records. */
export function findPresent(nodes: Nodes): Promise<number> {
  return askNodes(nodes, {
    path: "/v1/state?limit=1&prefix=%00",
    read: (_, { commit_index }) => Number(commit_index ?? 0),
    compare: likenessOfCounts,
  });
}

async function isAgreed(nodes: Nodes, shown: Shown): Promise<boolean> {
  const read = <T>(path: string) => askNodes(nodes, questionOf<T>(path));
  if (shown.state === "balance")
    return shown.balance === (await read<Account>(pathOfId("accounts", shown.account))).balance;
  if (!("key" in shown)) return false;
  const record = await orAbsent(read<LedgerRecord>(pathOf("state", shown.key)), "no-such-key");
  if (!record || shown.state === "absent") return !record && shown.state === "absent";
  return record.version === shown.version && equal(toBytes(record.value), toBytes(shown.value));
}

/**
 * Returns the check for receipts of the state that are fetched from now on. It throws unless one is
 * of the present commit or a later one, or shows what the nodes agree on.
 */
export async function makeCurrencyCheck(nodes: Nodes) {
  await nodes.stakes?.ready(nodes.signal);
  const canAgree = nodes.stakes ? !nodes.stakes.narrow : nodes.needed > 1;
  const floor = nodes.stakes ? nodes.floor.commit : 0;
  const present = canAgree ? await findPresent(nodes).catch(asFailure) : floor;
  if (present instanceof NodeError && !present.isDefinite && nodes.stakes) throw present;
  return async (node: { url: string }, shown: Shown): Promise<void> => {
    if (typeof present === "number" && shown.commit_index >= present) return;
    if (canAgree && (await isAgreed(nodes, shown))) return;
    throw new NodeError(`the receipt of ${node.url} shows an old state`, 202, "behind");
  };
}
