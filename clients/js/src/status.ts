// SPDX-License-Identifier: Apache-2.0
// What a signer must know of the chain: its genesis id, and the last commit for a new transaction.
import { parseJson, toHex } from "./bytes.js";
import { asFailure, demand, mostTelling, NodeError } from "./errors.js";
import type { Nodes, Notes, Peer } from "./nodes.js";
import { encodeId } from "./operations.js";

const TTL_COMMITS = 20_000;

export interface Chain {
  genesisId: string;
  validUntil: number;
}

interface Status {
  genesis_id: string;
  commit_index: number;
  tx_ttl_max: number;
  ready: boolean;
}

/** With a `validUntil` before `least`, a transaction would have lost half of its life. */
type Report = Chain & Notes & { node: Peer; least: number };

async function askStatus(nodes: Nodes, node: Peer): Promise<Report> {
  const read = (text: string) => {
    const { ready, genesis_id, commit_index, tx_ttl_max } = parseJson<Status>(text);
    const validUntil = commit_index + Math.min(TTL_COMMITS, tx_ttl_max - (tx_ttl_max >> 4));
    demand(Number.isSafeInteger(validUntil), "its status has no height");
    const genesisId = toHex(encodeId(genesis_id));
    if (genesisId !== (nodes.genesisId ?? genesisId))
      throw new NodeError(`${node.url} serves another chain`, 421, "wrong-chain");
    return { ready, genesisId, validUntil, least: (commit_index + validUntil) / 2 };
  };
  const { value, stale, warning } = await nodes.ask(node, { path: "/v1/node/status" }, read);
  return { ...value, node, warning, stale: stale ?? (value.ready ? undefined : "not ready") };
}

function areNear(reports: Report[]): boolean {
  return reports.every(({ validUntil }) => reports.every(({ least }) => validUntil >= least));
}

/**
 * The greatest height that enough nodes have reached, so that no liar can raise it. The nodes would
 * refuse the transaction, and the liar could submit it later, when the caller has paid again.
 */
export async function findChain(nodes: Nodes): Promise<Chain> {
  const failures: NodeError[] = [];
  const needed = nodes.agreeOnFailure;
  let reports: Report[] = [];
  const current = () => reports.filter(({ stale }) => !stale);
  for (const node of nodes.inTurn()) {
    if (node.isLate && current().length >= nodes.agree) continue;
    try {
      const report = await askStatus(nodes, node);
      const isSecond = reports.some(({ genesisId }) => genesisId === report.genesisId);
      if (isSecond || (nodes.all.length < 3 && !report.stale)) nodes.genesisId ??= report.genesisId;
      reports.push(report);
    } catch (error) {
      failures.push(asFailure(error));
    }
    if (!nodes.genesisId) continue;
    reports = reports.filter(({ genesisId }) => genesisId === nodes.genesisId);
    if (current().length >= (areNear(current()) ? needed : 2 * needed - 1)) break;
  }
  if (reports.length < nodes.agree) {
    if (failures.length > 0) throw mostTelling(failures);
    throw new NodeError("too few nodes say their height");
  }
  if (new Set(reports.map(({ genesisId }) => genesisId)).size > 1)
    throw new NodeError("the nodes name different chains; give genesisId", 421, "wrong-chain");
  const usable = current().length >= nodes.agree ? current() : reports;
  usable.sort((a, b) => b.validUntil - a.validUntil);
  const chosen = usable[Math.min(needed, usable.length) - 1];
  const isDoubtful = !nodes.genesisId && nodes.all.length >= 3;
  nodes.warnAbout(chosen.node, chosen);
  nodes.warnings.set(
    "chain",
    isDoubtful && `no other node confirms the chain of ${chosen.node.url}`,
  );
  return { genesisId: chosen.genesisId, validUntil: chosen.validUntil };
}
