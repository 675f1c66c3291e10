// SPDX-License-Identifier: Apache-2.0
// What a second receipt adds to the first (docs/spec/receipts.md).
import { equal, toBytes } from "./bytes.js";
import type { Shown } from "./contents.js";
import { demand } from "./errors.js";
import { actorOf } from "./operations.js";

export interface Supported {
  /** The write was signed before this time. */
  existed_by_ms?: number;
  /** Who has put the value of this record, and in which commit. */
  put_by?: string;
  put_commit?: number;
  /** The same account, if it owns the record and nothing has changed that since. */
  writer?: string;
}

const DATING_COMMITS = 6;

/** The account that has put the value of this record in the transaction, if any. */
function findPutter(tx: Shown, record: Shown): string | undefined {
  if (!("operations" in tx) || record.state !== "present" || tx.commit_index > record.version)
    return undefined;
  const put = tx.operations.find(
    (op) =>
      op.op === "put" &&
      equal(toBytes(op.key), toBytes(record.key)) &&
      equal(toBytes(op.value), toBytes(record.value)),
  );
  return put && actorOf(put, tx.account);
}

export function addSecond(first: Shown & Supported, second: Shown): void {
  const written = first.state === "present" ? first.version : first.commit_index;
  const { commit_index: commit, timestamp_ms: ms } = second;
  const putter = findPutter(second, first);
  if (!putter) {
    demand(
      commit >= written + DATING_COMMITS,
      "the second receipt shows no PUT of this record, and is too early to date it",
    );
    first.existed_by_ms = Math.min(ms, first.existed_by_ms ?? ms);
    return;
  }
  const isOwner = first.state === "present" && first.owner === putter;
  if (commit + Number(isOwner) <= (first.put_commit ?? 0)) return;
  Object.assign(first, { put_by: putter, put_commit: commit });
  // Somebody else may have put and deleted the same value earlier in that commit.
  if (isOwner && commit === written) first.writer = putter;
}
