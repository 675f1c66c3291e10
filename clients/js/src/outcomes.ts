// SPDX-License-Identifier: Apache-2.0
// The outcome of a transaction, and the errors that say that it is not known.
import { canonical, parseJson } from "./bytes.js";
import { asFailure, demand, NodeError } from "./errors.js";
import { type Answer, type Nodes, resultOf } from "./nodes.js";
import { askNodes, NO_OUTCOME } from "./reads.js";
import { CLASSES } from "./routes.js";
import { readTrace, type TraceStep } from "./steps.js";
import { pathOfId } from "./subject.js";
import type { Transaction } from "./transaction.js";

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

export const hasFailed = ({ state, failed }: Outcome) => state !== "final" || failed > 0;

export function readLabels(labels: unknown): string[] {
  const isLabel = (result: unknown) => typeof result === "string" && resultOf({ result }) !== "";
  demand(Array.isArray(labels) && labels.every(isLabel), "its results are malformed");
  return labels;
}

/** Undefined: the answer has no outcome of this transaction. */
export function outcomeOf(id: string, answer: Answer): Outcome | undefined {
  const { state, commit_index, position } = answer as Partial<Outcome>;
  const result = resultOf(answer);
  if (result === "malformed" && !commit_index) return { id, state: "rejected", result, failed: 0 };
  if (answer.id !== id) return undefined;
  if (result === "expired") return { id, state: "expired", result, failed: 0 };
  const hasPlace =
    Number.isInteger(commit_index) && commit_index !== 0 && Number.isInteger(position);
  if (!hasPlace || (state !== "final" && state !== "rejected")) return undefined;
  const trace = readTrace(answer.trace);
  const outcome = { id, state, result, commit_index, position, failed: 0, ...(trace && { trace }) };
  if (answer.operations === undefined) return outcome;
  const operations = readLabels(answer.operations);
  const failed = state === "final" ? operations.filter((each) => each !== "ok").length : 0;
  return { ...outcome, operations, failed };
}

/** Reads the answer of GET /v1/transactions/{id}. */
export function readOutcome(id: string, text: string): Outcome {
  const answer = parseJson<Answer>(text);
  demand(answer.id === id, "its answer is about something else");
  const outcome = outcomeOf(id, answer);
  if (!outcome) throw new NodeError(`${id} has no outcome yet`, 202, "received");
  return outcome;
}

/** Undefined: no node that answers knows an outcome. */
export async function findOutcome(nodes: Nodes, id: string): Promise<Outcome | undefined> {
  let failure: NodeError;
  try {
    return await askNodes<Outcome>(nodes, {
      path: pathOfId("transactions", id),
      read: (text) => readOutcome(id.toLowerCase(), text),
      gist: canonical,
      needed: (outcome) => (hasFailed(outcome) ? nodes.agreeOnFailure : nodes.agree),
    });
  } catch (error) {
    failure = asFailure(error);
  }
  if (!NO_OUTCOME.includes(failure.result)) throw failure;
  return undefined;
}
