// SPDX-License-Identifier: Apache-2.0
// What a signer must know of the chain: its genesis id, and the last commit for a new transaction.

import { demand, NodeError } from "./errors.js";
import { likenessOfCounts } from "./likeness.js";
import type { Nodes } from "./nodes.js";
import { plainWordOf } from "./poll.js";
import { askNodes } from "./reads.js";
import type { Reply } from "./reply.js";
import type { Json } from "./shape.js";
import { eraOf } from "./trust.js";

const TTL_COMMITS = 20_000;
const KEPT_MS = 1000;
/** So long before the end one call asks again, or all of many callers would ask at the end. */
const RENEWAL_MS = 200;

type Chain = { genesisId: string; era: number; commit: number; life: number; rules: string };

/** What several nodes have just confirmed to a client, so that a series of writes asks once. */
const recent = new WeakMap<object, Chain & { until: number; isRenewed?: true }>();

function wordOf(reply: Reply) {
  if (!reply.json?.ready) reply.stale ??= "not ready";
  return reply.error ? undefined : plainWordOf(reply);
}

/**
 * A height that is too low lets the transaction expire. With one that is too high the nodes refuse
 * it, and a liar can submit it later, when the caller has paid again.
 */
export async function findChain(nodes: Nodes): Promise<Chain> {
  const kept = recent.get(nodes.known);
  if (kept?.life === TTL_COMMITS && performance.now() < kept.until) {
    if (kept.isRenewed || performance.now() < kept.until - RENEWAL_MS) return kept;
    kept.isRenewed = true;
  }
  const read = (_: string, json: Json) => {
    const { commit_index: commit, tx_ttl_max: most, epoch = 0 } = json as Record<string, number>;
    const [genesisId, era] = [String(json.genesis_id), eraOf(epoch)];
    const life = Math.min(TTL_COMMITS, most - (most >> 4));
    demand(Number.isSafeInteger(commit + life), "its status has no height");
    if (genesisId !== (nodes.known.genesisId ?? genesisId))
      throw new NodeError("a node serves another chain", 421, "wrong-chain");
    return { genesisId, era, commit, life, rules: [genesisId, era, most].join() };
  };
  const asked = nodes.rigour === "agree" ? nodes.with({ rigour: "strict" }) : nodes;
  return askNodes<Chain>(asked, {
    path: "/v1/node/status",
    read,
    compare: (a, b) =>
      a.rules === b.rules ? likenessOfCounts(a.commit, b.commit, a.life / 2) : "contrary",
    survey: { wordOf, heightOf: undefined },
    onConfirmed: (chain) => {
      nodes.known.genesisId ??= chain.genesisId;
      const until = performance.now() + KEPT_MS;
      if (nodes.needed > 1) recent.set(nodes.known, { ...chain, until });
    },
  });
}
