// SPDX-License-Identifier: Apache-2.0
// Finds the approvals that a withdrawal leaves in force (docs/spec/senders.md, Withdrawals).
import { fromHex } from "./bytes.js";
import { asFailure, NodeError } from "./errors.js";
import type { Operation } from "./operations.js";
import { orAbsent } from "./reads.js";
import { unlessMalformed } from "./seal_hazards.js";
import { pathOfId } from "./subject.js";
import { decodeSignedPart, type Transaction } from "./transaction.js";
import type { Account, Proposal } from "./types.js";

const LOOKUPS_MAX = 256; // for one search; beyond that, its answer is yes

interface Source {
  read<T>(path: string): Promise<T>;
  proposals(): AsyncIterable<Proposal>;
}

/** Each approval or each withdrawal, as its proposal and its sender; also those inside a PROPOSE. */
function approvalsIn(operations: Operation[], sender: string, withdraw: boolean): string[][] {
  return operations.flatMap((each) => {
    if (each.op === "approve")
      return Boolean(each.withdraw) === withdraw ? [[String(each.proposal), sender]] : [];
    if (each.op !== "propose") return [];
    const inner = unlessMalformed(() => decodeSignedPart(fromHex(String(each.transaction)))[0]);
    return inner ? approvalsIn(inner.operations, inner.account, withdraw) : [];
  });
}

const approvedBy = ({ operations }: Proposal) =>
  approvalsIn(operations, "", false).map(([id]) => id);

async function search(first: string[], goal: string, expand: (id: string) => Promise<string[]>) {
  const seen = new Set(first);
  for (const each of seen) {
    if (seen.has(goal) || seen.size > LOOKUPS_MAX) return true;
    for (const next of await expand(each)) seen.add(next);
  }
  return false;
}

async function findWaiting(source: Source, signer: string, withdrawn: string, sender: string) {
  const membersOf = async (id: string) => {
    const found = await orAbsent(source.read<Account>(pathOfId("accounts", id)), "unknown-account");
    return (found?.members ?? []).flatMap(({ account, is_group }) =>
      is_group || account === signer ? [account] : [],
    );
  };
  // A deleted proposal can be created again, and its contents are unknown.
  const follow = async (id: string) => {
    const path = pathOfId("proposals", id);
    const found = await orAbsent(source.read<Proposal>(path), "no-such-proposal");
    if (!found) return [withdrawn];
    return found.state === "open" ? approvedBy(found) : [];
  };
  const waiting = [];
  for await (const proposal of source.proposals()) {
    const isWithdrawn = proposal.id === withdrawn;
    const approvers = proposal.approvals
      .map(({ account }) => account)
      .filter((account) => !isWithdrawn || account !== sender);
    if (
      proposal.state === "open" &&
      (isWithdrawn || (await search(approvedBy(proposal), withdrawn, follow))) &&
      (await search(approvers, signer, membersOf))
    )
      waiting.push(proposal.id);
  }
  return waiting;
}

/** Anybody can list the signer in a group and so cause a warning, so `warn` must not throw. */
export async function warnOfWaitingApprovals(
  source: Source,
  { operations, account }: Transaction,
  warn: (text: string) => void,
): Promise<void> {
  for (const [id, sender] of approvalsIn(operations, account, true)) {
    const waiting = await findWaiting(source, account, id, sender).catch(asFailure);
    if (waiting instanceof NodeError)
      warn(
        `no node says whether another approval of yours can still count for ${id}: ${waiting.message}`,
      );
    else
      for (const each of waiting)
        warn(
          `an approval by you or your group stays in the proposal ${each}, and can count for ${id}; withdraw it there, too`,
        );
  }
}
