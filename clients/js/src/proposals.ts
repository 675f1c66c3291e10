// SPDX-License-Identifier: Apache-2.0
// Proposals of groups (docs/spec/groups.md).
import { fromHex, toHex } from "./bytes.js";
import { demand } from "./errors.js";
import type { Nodes } from "./nodes.js";
import { encodeId, type Operation } from "./operations.js";
import { askNodes, orAbsent } from "./reads.js";
import { readersOfHeads, SealError, type SealGuard } from "./seal_guard.js";
import { findHazards } from "./seal_hazards.js";
import { pathOfId, questionOf } from "./subject.js";
import { decodeSignedPart, encodeUnsigned, isIndependent, type Terms } from "./transaction.js";
import type { Account, Proposal } from "./types.js";

const PROPOSAL_BYTES_MAX = 8192;
const TX_TTL_MAX = 65_536;
const CHECKED_MAX = 1024; // proposals for one approval

/** A member approves the id, so the contents are taken from bytes that have this hash. */
function checkContents(proposal: Proposal): Proposal {
  demand(proposal.transaction ?? proposal.operations, "its proposal has no contents");
  if (proposal.transaction === undefined) return proposal;
  const [contents, { rest }] = decodeSignedPart(fromHex(proposal.transaction));
  demand(contents.id === proposal.id && rest.length === 0, "it has forged this proposal");
  return {
    ...proposal,
    group: contents.account,
    mode: isIndependent(contents) ? "independent" : "atomic",
    operations: contents.operations,
    valid_until_commit: contents.valid_until_commit,
  };
}

const readProposal = (nodes: Nodes, id: string) =>
  askNodes(nodes, questionOf(pathOfId("proposals", id), checkContents));

export async function findProposal(nodes: Nodes, id: string): Promise<Proposal | undefined> {
  const proposal = await orAbsent(readProposal(nodes, id), "no-such-proposal");
  if (proposal && proposal.transaction === undefined)
    nodes.warnings.give(
      `the node does not prove the contents of ${id}, so it is old or lies; ask another one before you approve`,
    );
  return proposal;
}

/** Also those inside each PROPOSE. Its makers are the proposer and the groups that it acts for. */
function allOperations(operations: Operation[], makers: string[]): [Operation, string[]][] {
  return operations.flatMap((operation) => {
    if (operation.op !== "propose") return [[operation, makers]];
    const [inner] = decodeSignedPart(fromHex(String(operation.transaction)));
    return allOperations(inner.operations, [...makers, inner.account]);
  });
}

/** The ids of the proposals that these operations approve. */
export function approvedBy(operations: Operation[]): string[] {
  return allOperations(operations, []).flatMap(([operation]) =>
    operation.op === "approve" && !operation.withdraw
      ? [toHex(encodeId(String(operation.proposal)))]
      : [],
  );
}

/**
 * The proposer of a head knows its secret, so it must be a reader (docs/spec/sealed.md, Approvals).
 * Checks these proposals, and all that they approve through nested groups, also with the guard.
 */
export async function checkApprovals(
  { nodes, guard }: { nodes: Nodes; guard: SealGuard },
  sender: string,
  ids: string[],
): Promise<void> {
  const all = new Set(ids);
  for (const id of all) {
    // The id does not prove the proposer, so nodes must not differ about it.
    const { proposer, group, operations } = await readProposal(nodes.careful, id);
    const isAllowed = allOperations(operations, [proposer, group]).every(([operation, makers]) =>
      readersOfHeads([operation]).every((readers) => makers.some((each) => readers.includes(each))),
    );
    if (!isAllowed)
      throw new SealError(
        "not-reader",
        `the proposer of ${id} knows the secret of the new generation, but is none of its readers`,
      );
    const hazards = findHazards(operations, [sender, group]).filter((each) => !each.isLoneHead);
    await guard.check(hazards, nodes.signal);
    for (const next of approvedBy(operations)) all.add(next);
    if (all.size > CHECKED_MAX)
      throw new SealError("too-many", "it approves too many proposals to check them");
  }
}

/** The operation that proposes `operations` to a group, and the id of the proposal. */
export function wrapProposal(group: Account, operations: Operation[], terms: Terms) {
  // Where a time ends a proposal, no number of commits shall end it earlier.
  const commits = group.proposal_ttl_ms ? 2 ** 40 : Number(group.proposal_ttl_max ?? 0);
  const bytes = encodeUnsigned(group.id, operations, {
    ...terms,
    validUntil: terms.validUntil + Math.max(0, commits - TX_TTL_MAX),
  });
  if (bytes.length > PROPOSAL_BYTES_MAX) throw new RangeError("a proposal has at most 8,192 bytes");
  const operation: Operation = { op: "propose", transaction: toHex(bytes) };
  return { operation, id: decodeSignedPart(bytes)[0].id };
}
