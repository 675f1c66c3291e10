// SPDX-License-Identifier: Apache-2.0
// What a signer must know of the chain: its genesis id, and the last commit for a new transaction.

import { demand, NodeError } from "./errors.js";
import { type Chain, RECENT_MS, recallHeight } from "./heights.js";
import { likenessOfCounts } from "./likeness.js";
import type { Nodes } from "./nodes.js";
import { plainWordOf } from "./poll.js";
import { askNodes } from "./reads.js";
import type { Reply } from "./reply.js";
import type { Json } from "./shape.js";
import { eraOf } from "./trust.js";

const TTL_COMMITS = 20_000;
/** Without a context, which would tie the client to one era. */
const KEPT_MS = 1000;
/** So long before the heights are too old one call asks again, so that the others need not wait. */
const RENEWAL_MS = 200;

type Status = Chain & { epoch: number; rules: string };

function noteStatus({ node, value, stale, warning }: Reply<Status>, until: number): void {
  const isUsual = value?.life === TTL_COMMITS && !stale && !warning;
  node.usualEpoch = isUsual ? value.epoch : undefined;
  node.sighting = isUsual ? { epoch: value.epoch, commit: value.commit, until } : undefined;
}

/**
 * A height that is too low lets the transaction expire. With one that is too high the nodes refuse
 * it, and a liar can submit it later, when the caller has paid again.
 */
export function askForStatus(nodes: Nodes): Promise<Status> {
  const until = performance.now() + (nodes.stakes ? RECENT_MS : KEPT_MS);
  const read = (_: string, json: Json) => {
    const { commit_index: commit, tx_ttl_max: most, epoch = 0 } = json as Record<string, number>;
    const genesisId = String(json.genesis_id);
    const life = Math.min(TTL_COMMITS, most - (most >> 4));
    demand(Number.isSafeInteger(commit + life), "its status has no height");
    if (genesisId !== (nodes.known.genesisId ?? genesisId))
      throw new NodeError("a node serves another chain", 421, "wrong-chain");
    return { genesisId, epoch, commit, life, rules: [genesisId, eraOf(epoch), most].join() };
  };
  const wordOf = (reply: Reply<Status>) => {
    if (!reply.json?.ready) reply.stale ??= "not ready";
    noteStatus(reply, until);
    return reply.error ? undefined : plainWordOf(reply);
  };
  const asked = nodes.rigour === "agree" ? nodes.with({ rigour: "strict" }) : nodes;
  return askNodes<Status>(asked, {
    path: "/v1/node/status",
    read,
    compare: (a, b) =>
      a.rules === b.rules ? likenessOfCounts(a.commit, b.commit, a.life / 2) : "contrary",
    survey: { wordOf, heightOf: undefined },
    onConfirmed: ({ genesisId }) => (nodes.known.genesisId ??= genesisId),
  });
}

/** It asks no node if recent answers confirm a height. Calls at the same time ask once. */
export async function findChain(nodes: Nodes): Promise<Chain> {
  const { genesisId } = nodes.known;
  const kind = `${nodes.rigour} ${nodes.needed}`;
  const now = performance.now() + (nodes.statusReads.has(kind) ? 0 : RENEWAL_MS);
  const isCompared = nodes.needed > 1 || nodes.stakes;
  const commit = isCompared ? recallHeight(nodes.all, nodes.needed, now) : undefined;
  if (genesisId && commit !== undefined) return { genesisId, commit, life: TTL_COMMITS };
  const ask = (signal: AbortSignal) => askForStatus(nodes.with({ signal }));
  return nodes.statusReads.join(kind, ask, nodes.signal);
}
