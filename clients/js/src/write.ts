// SPDX-License-Identifier: Apache-2.0
// Signs, submits and judges a write in one call (docs/spec/client-rules.md, Writing in one call).
import type { Text } from "./bytes.js";
import { hasOnly } from "./errors.js";
import type { Signer } from "./key.js";
import type { Reason, TypedOperation } from "./operation_types.js";
import { type Outcome, OutcomeOpen, Refused } from "./outcomes.js";
import { orAbsent } from "./reads.js";
import { pathOf, percent } from "./subject.js";
import type { Transaction } from "./transaction.js";
import type { LedgerRecord } from "./types.js";

type Once = Text | Uint8Array;

export interface WriteOptions {
  /**
   * The key of a record that names this task, such as "shop/order/17". The transaction also writes
   * that record, so the task takes effect only once, whichever program or machine repeats it.
   */
  once?: Once;
}

/** The operations have taken effect: by this call, or by an earlier transaction with the same `once`. */
export type Written =
  | { status: "done"; commit_index: number; id: string }
  | { status: "done before"; commit_index: number; id?: undefined };

/** The transaction of a write had no effect, and never will. */
export class Rejected extends Error {
  override name = "Rejected";

  /**
   * @param result A label such as "overdraft", "check-failed" or "expired". "key-taken" means that
   * another account has written the record of `once`.
   * @param operation The index of the failed operation in the list of the call. Undefined if the
   * transaction has failed as a whole or at the record of `once`, or if no node names the operation.
   */
  constructor(
    readonly result: Reason,
    culprit: string,
    readonly outcome: Outcome,
    readonly operation?: number,
  ) {
    super(`${culprit} was rejected (${result}), so nothing was written`);
  }
}

/** The calls of a client from which a write is built. */
interface Calls {
  sign(key: Signer, operations: TypedOperation[], terms: WriteOptions): Promise<Transaction>;
  submit(transaction: Transaction): Promise<Outcome>;
  outcome(id: string): Promise<Outcome | undefined>;
  read<T>(path: string): Promise<T>;
}

function askToRepeat(transaction: Transaction, reason: string): OutcomeOpen {
  const error = new OutcomeOpen(transaction, reason);
  error.message = `it is not known whether the write is done (${reason}); repeat the call with the same once`;
  return error;
}

/** Not by `get`, which takes the record from a receipt if the context is narrow. A receipt has no writer. */
const readRecord = (client: Calls, once: Once) =>
  orAbsent(client.read<LedgerRecord>(pathOf("state", once)), "no-such-key");

/** The index of the failed operation in the transaction, or -1. Only a failed check comes with the outcome. */
async function findFailed(client: Calls, outcome: Outcome): Promise<number> {
  const needsLookUp = !outcome.operations && outcome.commit_index;
  const known = needsLookUp ? await client.outcome(outcome.id).catch(() => undefined) : outcome;
  return known?.operations?.indexOf(outcome.result) ?? -1;
}

function doneBefore({ version }: LedgerRecord): Written {
  return { status: "done before", commit_index: version };
}

/**
 * Undefined: the record does not exist. Anybody can write a free key and give the record away, so
 * its writer decides.
 */
async function judgeRecord(client: Calls, transaction: Transaction, once: Once, outcome: Outcome) {
  const record = await readRecord(client, once).catch((error) => {
    throw askToRepeat(transaction, `the record of once cannot be read: ${error?.message}`);
  });
  if (!record) return undefined;
  if (!record.writer)
    throw askToRepeat(transaction, "the record of once exists, but no node names its writer");
  if (record.writer !== transaction.account)
    throw new Rejected("key-taken", "the key of once, which another account has written,", outcome);
  return doneBefore(record);
}

function explainFailure(
  tx: Transaction,
  hasOnce: boolean,
  outcome: Outcome,
  failed: number,
): Error {
  const result = outcome.result as Reason;
  const start = tx.operations[0].op === "register" ? 1 : 0;
  const added = hasOnce ? 2 : 0;
  if (hasOnce && result === "check-failed" && (failed === -1 || failed === start))
    return askToRepeat(tx, "the key of once was taken, but the nodes do not show its record");
  if (!tx.operations[failed]) return new Rejected(result, "the transaction", outcome);
  if (failed >= start && failed < start + added)
    return new Rejected(result, "the record of once", outcome);
  const index = failed < start ? failed : failed - added;
  return new Rejected(result, `operation ${index}, a ${tx.operations[failed].op},`, outcome, index);
}

function deletes({ operations }: Transaction, once: Once): boolean {
  return operations.some((each) => each.op === "delete" && percent(each.key) === percent(once));
}

/** An earlier payment can cause any failure, for example by leaving no money for the fee of this transaction. */
export async function write(
  client: Calls,
  key: Signer,
  operations: TypedOperation[],
  options: WriteOptions,
): Promise<Written> {
  // A misspelt or misplaced `once` would let a repetition pay again.
  if (!hasOnly(options, "once"))
    throw new TypeError("the only option of a write is once, as in { once: key }");
  const { once } = options;
  const transaction = await client.sign(key, operations, { once });
  if (once !== undefined && deletes(transaction, once))
    throw new TypeError("a write must not delete the record of once; choose another key");
  let outcome: Outcome;
  try {
    outcome = await client.submit(transaction);
  } catch (error) {
    if (once === undefined || !(error instanceof OutcomeOpen)) throw error;
    if (!(error instanceof Refused)) throw askToRepeat(transaction, error.reason);
    const record = await readRecord(client, once).catch(() => undefined);
    if (record?.writer === transaction.account) return doneBefore(record);
    throw error;
  }
  const { id, state, commit_index = 0 } = outcome;
  if (state === "final") return { status: "done", commit_index, id };
  const written = once !== undefined && (await judgeRecord(client, transaction, once, outcome));
  if (written) return written;
  throw explainFailure(transaction, once !== undefined, outcome, await findFailed(client, outcome));
}
