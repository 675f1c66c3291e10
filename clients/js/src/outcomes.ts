// SPDX-License-Identifier: Apache-2.0
// The outcome of a transaction, and the errors that say that it is not known.

import { asFailure, demand, NodeError } from "./errors.js";
import { likenessOf } from "./likeness.js";
import type { Nodes, Peer } from "./nodes.js";
import { runsCode } from "./operations.js";
import { NO_OUTCOME } from "./reads.js";
import { resultOf } from "./reply.js";
import { CLASSES } from "./routes.js";
import type { Json } from "./shape.js";
import { fitsOperations, readTrace, type TraceStep } from "./steps.js";
import { pathOfId } from "./subject.js";
import { isIndependent, type Transaction } from "./transaction.js";

export interface Outcome {
  id: string;
  /** After "rejected" and "expired" the transaction can never take effect. */
  state: "final" | "rejected" | "expired";
  /** "ok", or why it has failed. An independent transaction is "ok" whatever its operations do. */
  result: string;
  commit_index?: number;
  position?: number;
  /** The result of each operation, at least if they are independent or a check has failed. */
  operations?: string[];
  /** How many independent operations have failed. */
  failed: number;
  /**
   * A step for each deploy, call and upgrade. `submit` has it for each final transaction with
   * these. `outcome` lacks it while the nodes have yet to fetch that part of the history.
   */
  trace?: TraceStep[];
}

/** The transaction may have executed, or may still. Submit the same bytes again; sign nothing new. */
export class OutcomeOpen extends Error {
  override name = "OutcomeOpen";
  /** After `submitAll`: the outcomes that are known, at the places of their transactions. */
  declare outcomes?: (Outcome | undefined)[];
  /** After a call of a writer: the index of its operation in the transaction. */
  declare operation?: number;

  constructor(
    readonly transaction: Transaction,
    readonly reason: string,
  ) {
    super(`the outcome of ${transaction.id} is not known (${reason}); submit the same bytes again`);
    Object.defineProperty(this, "transaction", { enumerable: false }); // keeps logs short
  }
}

/** Results that are not stored for the id, so the transaction can still execute later. */
export const isRefusal = (result: string) =>
  ["refused", "denied"].includes(CLASSES[result]) || result === "wrong-chain";

const REMEDIES = new Map([
  ["unknown-account", 'register the account first, by { op: "register" }'],
  ["ttl-too-long", "validUntil is too far ahead; wait for the chain to come closer"],
  ["bad-signature", "the account has another key; check the key and the option account"],
  ["account-locked", "have the account unlocked"],
  ["not-admitted", "have an organisation enrol the account"],
  ["known-key", "this key belongs to another account; name that one in the option account"],
  ["fee-unpaid", "give the account enough money for the fee"],
  ["needs-protocol", "an operation needs a later protocol than the chain runs"],
  ["above-quota", "the transaction is larger than the whole quota; have the quota raised"],
  ["wrong-chain", "check the URLs of the nodes, and genesisId or trust"],
  ["unauthorized", "give the client a valid token"],
  ["forbidden", "give the client a token that may write"],
]);

/**
 * Every node that could be reached refuses the transaction. That is no outcome: once the cause is
 * gone, the same bytes can execute until they expire.
 */
export class Refused extends OutcomeOpen {
  override name = "Refused";

  /** @param result A label such as "unknown-account". */
  constructor(
    transaction: Transaction,
    readonly result: string,
  ) {
    super(transaction, result);
    this.message =
      `the nodes refuse ${transaction.id} (${result}): ${REMEDIES.get(result) ?? "remove the cause"}. ` +
      `The same bytes stay valid until commit ${transaction.valid_until_commit}`;
  }
}

export function readLabels(labels: unknown): string[] {
  const isLabel = (result: unknown) => typeof result === "string" && resultOf({ result }) !== "";
  demand(Array.isArray(labels) && labels.every(isLabel), "its results are malformed");
  return labels;
}

/** Undefined: the answer has no outcome of this transaction. */
export function outcomeOf(id: string, answer: Json): Outcome | undefined {
  const { state, commit_index, position } = answer as Partial<Outcome>;
  const result = resultOf(answer);
  if (result === "malformed" && !commit_index) return { id, state: "rejected", result, failed: 0 };
  if (answer.id !== id) return undefined;
  if (result === "expired") return { id, state: "expired", result, failed: 0 };
  if (!commit_index || (state !== "final" && state !== "rejected")) return undefined;
  const trace = readTrace(answer.trace);
  const outcome = { id, state, result, commit_index, position, failed: 0, ...(trace && { trace }) };
  if (answer.operations === undefined) return outcome;
  const operations = readLabels(answer.operations);
  const failed = state === "final" ? operations.filter((each) => each !== "ok").length : 0;
  return { ...outcome, operations, failed };
}

export const likeness = (a?: Outcome, b?: Outcome) =>
  likenessOf({ trace: "unavailable", ...a }, { trace: "unavailable", ...b });

export function questionOfOutcome(id: string) {
  const read = (_: string, json: Json) => {
    demand(json.id === id.toLowerCase(), "its answer is about something else");
    const outcome = outcomeOf(json.id, json);
    if (!outcome) throw new NodeError(`${id} has no outcome yet`, 202, "received");
    return outcome;
  };
  return { path: pathOfId("transactions", id), read, compare: likeness };
}

/** Undefined if the nodes know no outcome. */
export async function orUnknown(outcome: Promise<Outcome>): Promise<Outcome | undefined> {
  const found = await outcome.catch(asFailure);
  if (!(found instanceof NodeError)) return found;
  if (!NO_OUTCOME.includes(found.result)) throw found;
}

/** Looks up what the answer to a submission leaves out. Nodes of all versions then agree. */
export async function complete(nodes: Nodes, node: Peer, tx: Transaction, outcome: Outcome) {
  const lookUp = () => nodes.ask(node, questionOfOutcome(tx.id));
  const hasTrace = tx.operations.some(runsCode);
  // An older node may answer "expired" to a late copy of an executed transaction.
  let known = (outcome.state === "expired" && node.isOld && (await orUnknown(lookUp()))) || outcome;
  const hasResults = () =>
    known.result === "check-failed" || (known.state === "final" && isIndependent(tx));
  // The answer to a large batch has no room for all traces.
  if ((hasTrace && known.commit_index && !known.trace) || (hasResults() && !known.operations))
    known = await lookUp().then((fuller) => (fuller.result === known.result ? fuller : known));
  const { operations, trace, ...plain } = known;
  if (hasResults() && operations?.length !== tx.operations.length)
    throw new NodeError(`${node.url} does not name the result of each operation`);
  const results = hasResults() ? { operations } : { failed: 0 };
  const isExplained = fitsOperations(trace ?? [], tx.operations, results.operations);
  const result = trace ? "wrong-trace" : "unavailable";
  if (hasTrace && known.state === "final" && !isExplained)
    throw new NodeError(`${node.url} does not say what the contracts have done`, 0, result);
  return { ...plain, ...(hasTrace && trace && { trace }), ...results };
}
