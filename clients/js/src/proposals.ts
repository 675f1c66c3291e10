// SPDX-License-Identifier: Apache-2.0
// Proposals of groups (docs/spec/groups.md).
import { fromHex, toHex } from "./bytes.js";
import { demand } from "./errors.js";
import type { Nodes } from "./nodes.js";
import { encodeId, type Operation } from "./operations.js";
import { askNodes, orAbsent } from "./reads.js";
import { readersOfHeads, SealError } from "./seal_guard.js";
import { pathOfId, questionOf } from "./subject.js";
import { decodeSignedPart, encodeUnsigned, isIndependent, type Terms } from "./transaction.js";
import type { Account, Proposal } from "./types.js";

const PROPOSAL_BYTES_MAX = 8192;
const TX_TTL_MAX = 65_536;
const CHECKED_MAX = 1024; // proposals for one approval

/** A member approves the id, so the contents are taken from bytes that have this hash. */
function checkContents(proposal: Proposal): Proposal {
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

export async function findProposal(nodes: Nodes, id: string): Promise<Proposal | undefined> {
  const question = questionOf<Proposal>(pathOfId("proposals", id));
  const read = (text: string) => checkContents(question.read(text));
  const proposal = await orAbsent(askNodes(nodes, { ...question, read }), "no-such-proposal");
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

/** The id does not prove the proposer, so one node's word is not enough for a head. */
function judgeProposal(nodes: Nodes, id: string) {
  const question = questionOf<Proposal>(pathOfId("proposals", id));
  const read = (text: string) => {
    const { transaction, proposer, group, operations } = checkContents(question.read(text));
    const verdicts = allOperations(operations, [proposer, group]).flatMap(([operation, makers]) =>
      readersOfHeads([operation]).map((readers) => makers.some((maker) => readers.includes(maker))),
    );
    return {
      isProven: transaction !== undefined && verdicts.length === 0,
      isAllowed: verdicts.every(Boolean),
      approved: approvedBy(operations),
    };
  };
  return askNodes(nodes, {
    path: question.path,
    read,
    // No problem has such a label, so none counts as the same answer.
    gist: ({ isAllowed, approved }) => (isAllowed ? `Allowed ${approved}` : "Forbidden"),
    agree: nodes.agreeOnFailure,
    needed: ({ isProven }) => (isProven ? 1 : nodes.agreeOnFailure),
  });
}

/**
 * The proposer of a head knows its secret, so it must be a reader (docs/spec/sealed.md, Approvals).
 * Checks these proposals, and all that they approve through nested groups.
 */
export async function checkProposedHeads(nodes: Nodes, ids: string[]): Promise<void> {
  const all = new Set(ids);
  for (const id of all) {
    const { isAllowed, approved } = await judgeProposal(nodes, id);
    if (!isAllowed)
      throw new SealError(
        "not-reader",
        `the proposer of ${id} knows the secret of the new generation, but is none of its readers`,
      );
    for (const next of approved) all.add(next);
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
