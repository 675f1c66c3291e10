// SPDX-License-Identifier: Apache-2.0
// Sends the same bytes until their outcome is known (docs/guides/payments.md).
import { parseJson, sized } from "./bytes.js";
import { type Answer, type NodeError, type Nodes, pause, resultOf } from "./nodes.js";
import type { Transaction } from "./transaction.js";

export interface Outcome {
  id: string;
  /** After "rejected" and "expired" the transaction can never take effect. */
  state: "final" | "rejected" | "expired";
  result: string;
  commit_index?: number;
  position?: number;
}

/** The transaction may have executed, or may still. Submit the same bytes again; sign nothing new. */
export class OutcomeOpen extends Error {
  override name = "OutcomeOpen";
  constructor(
    readonly transaction: Transaction,
    readonly reason: string,
  ) {
    super(`the outcome of ${transaction.id} is not known (${reason}); submit the same bytes again`);
    Object.defineProperty(this, "transaction", { enumerable: false }); // keeps logs short
  }
}

// These are not stored for the id, so the transaction can still execute later.
const REFUSALS = `unknown-account ttl-too-long bad-signature account-locked not-admitted known-key
fee-unpaid needs-protocol above-quota wrong-chain unauthorized forbidden`.split(/\s/);

function outcomeOf(id: string, answer: Answer): Outcome | undefined {
  const { state, commit_index, position } = answer as Partial<Outcome>;
  const result = resultOf(answer);
  if (result === "malformed" && !commit_index) return { id, state: "rejected", result };
  if (answer.id !== id) return undefined;
  if (result === "expired") return { id, state: "expired", result };
  const hasPlace =
    Number.isInteger(commit_index) && commit_index !== 0 && Number.isInteger(position);
  return hasPlace && (state === "final" || state === "rejected")
    ? { id, state, result, commit_index, position }
    : undefined;
}

export async function deliver(
  nodes: Nodes,
  transaction: Transaction,
  agree: number,
  signal: AbortSignal,
): Promise<Outcome> {
  const request = { path: "/v1/transactions", body: sized(transaction.bytes, 4), wait: 2, signal };
  const read = (text: string) => {
    const [answer] = parseJson<{ results: Answer[] }>(text).results;
    return {
      outcome: outcomeOf(transaction.id, answer),
      result: resultOf(answer) || "no result yet",
    };
  };
  // After a failure the caller pays again.
  const agreeOnFailure = Math.max(agree, nodes.inTurn().length >= 3 ? 2 : 1);
  const claims = new Map<number, string>();
  let reason = "";
  for (let pauseMs = 50; !signal.aborted; pauseMs = Math.min(2 * pauseMs, 1000)) {
    let mayChange = false;
    for (const node of nodes.inTurn().filter((node) => !claims.has(node))) {
      try {
        const { outcome, result } = await nodes.ask(node, request, read);
        reason = outcome ? "too few nodes report the same one" : result;
        mayChange ||= !outcome && !REFUSALS.includes(result);
        if (!outcome) continue;
        claims.set(node, JSON.stringify(outcome));
        const same = [...claims.values()].filter((claim) => claim === claims.get(node)).length;
        if (same < (outcome.state === "final" ? agree : agreeOnFailure)) continue;
        nodes.first = node;
        return outcome;
      } catch (error) {
        reason ||= (error as Error).message;
        mayChange ||= !REFUSALS.includes((error as NodeError).result);
      }
    }
    if (!mayChange) break;
    await pause(pauseMs * (0.5 + Math.random() / 2));
  }
  throw new OutcomeOpen(transaction, reason);
}
