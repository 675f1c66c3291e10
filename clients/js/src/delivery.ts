// SPDX-License-Identifier: Apache-2.0
// Sends the same bytes until their outcome is known (docs/guides/payments.md).
import { canonical, parseJson, sized } from "./bytes.js";
import { asFailure, demand, isDenial, mostTelling, NodeError } from "./errors.js";
import { type Answer, type Nodes, type Peer, pause, resultOf } from "./nodes.js";
import { runsCode } from "./operations.js";
import {
  hasFailed,
  isRefusal,
  type Outcome,
  OutcomeOpen,
  outcomeOf,
  Refused,
  readOutcome,
} from "./outcomes.js";
import { fitsOperations } from "./steps.js";
import { isIndependent, type Transaction } from "./transaction.js";
import { wasNotSent } from "./transport.js";

// The limits that nodes apply to one request (docs/reference/limits.md).
const BATCH_MAX = 4096;
const BATCH_BYTES_MAX = 1 << 20;

/** One transaction, and what the nodes have said about it. */
class Parcel {
  outcome?: Outcome;
  /** The outcomes that nodes have reported. These nodes are not asked again. */
  readonly claims = new Map<Peer, string>();
  /** The last word of each other node: a result, or the failure of its request. */
  readonly words = new Map<Peer, string | NodeError>();
  /** A node has accepted it, or may have. */
  mayBeSomewhere = false;

  constructor(readonly transaction: Transaction) {}

  get #results(): string[] {
    return [...this.words.values()].map((word) => (typeof word === "string" ? word : word.result));
  }

  /** The refusal of the transaction itself, or else that of the token or the chain. */
  get refusal(): string | undefined {
    if (this.mayBeSomewhere) return undefined;
    const refusals = this.#results.filter(isRefusal);
    const own = refusals.find((result) => !isDenial(result) && result !== "wrong-chain");
    const isAway = (word: string | NodeError) => typeof word !== "string" && wasNotSent(word);
    const away = [...this.words.values()].filter(isAway).length;
    if (own) return refusals.length + away === this.words.size ? own : undefined;
    return refusals.length === this.words.size ? refusals[0] : undefined;
  }

  /** Whether asking again can bring the outcome. */
  get mayChange(): boolean {
    return !this.outcome && !this.refusal && this.#results.some((result) => !isRefusal(result));
  }

  /** Whether two nodes hold or refuse it, so that a node which hangs need not get it. */
  get isAnswered(): boolean {
    return this.#results.filter((r) => r === "received" || isRefusal(r)).length >= 2;
  }

  get reason(): string {
    if (this.claims.size > 0) return "too few nodes report the same one";
    const words = [...this.words.values()];
    const failures = words.filter((word) => typeof word !== "string");
    const result = words.find((word) => typeof word === "string");
    return result ?? (failures.length > 0 ? mostTelling(failures).message : "no answer in time");
  }
}

/** The trace is part of the outcome on which nodes must agree, so one without it does not count. */
function checkTrace(node: Peer, { operations }: Transaction, outcome: Outcome): Outcome {
  const { trace = [], ...plain } = outcome;
  if (!operations.some(runsCode)) return plain;
  if (outcome.state === "final" && !fitsOperations(trace, operations, outcome.operations))
    throw new NodeError(`${node.url} does not say what the contracts have done`);
  return outcome;
}

/** The delivery of the transactions that fit into one request. */
class Delivery {
  /** When a node that has sent `Retry-After` may be asked again. */
  readonly #retryAt = new Map<Peer, number>();

  constructor(
    readonly nodes: Nodes,
    readonly parcels: Parcel[],
    readonly signal: AbortSignal,
    readonly agree: number,
  ) {}

  /** Ends when no outcome can change any more, or at the signal. */
  async run(): Promise<void> {
    let open = this.parcels;
    for (let pauseMs = 50; ; pauseMs = Math.min(2 * pauseMs, 1000)) {
      for (const node of this.nodes.inTurn()) {
        if (performance.now() < (this.#retryAt.get(node) ?? 0)) continue;
        const batch = open.filter(({ outcome, claims }) => !outcome && !claims.has(node));
        if (batch.length === 0 || (node.isLate && batch.every((p) => p.isAnswered))) continue;
        try {
          await this.#send(node, batch);
        } catch (error) {
          if (!this.signal.aborted || error !== this.signal.reason) throw error;
          for (const parcel of batch) parcel.mayBeSomewhere = true;
          return;
        }
      }
      open = open.filter(({ mayChange }) => mayChange);
      if (open.length === 0 || this.signal.aborted) return;
      await pause(pauseMs * (0.5 + Math.random() / 2));
    }
  }

  async #send(node: Peer, batch: Parcel[]): Promise<void> {
    const body = encodeBatch(batch);
    const request = { path: "/v1/transactions?operations=1", body, wait: 2, signal: this.signal };
    const read = (text: string) => {
      const { results } = parseJson<{ results: Answer[] }>(text);
      demand(results?.length === batch.length, "its answer is about something else");
      return results.map((item, i) => ({
        outcome: outcomeOf(batch[i].transaction.id, item),
        result: resultOf(item) || "received",
      }));
    };
    const reply = await this.nodes.ask(node, request, read).catch(asFailure);
    if (reply instanceof NodeError) {
      if (reply.retryAfter) this.#retryAt.set(node, performance.now() + 1000 * reply.retryAfter);
      for (const parcel of batch) {
        parcel.words.set(node, reply);
        parcel.mayBeSomewhere ||= !wasNotSent(reply) && !isRefusal(reply.result);
      }
      return;
    }
    for (const [i, parcel] of batch.entries()) {
      const { outcome, result } = reply.value[i];
      const word = outcome
        ? await this.#complete(node, parcel.transaction, outcome)
            .then((known) => checkTrace(node, parcel.transaction, known))
            .catch(asFailure)
        : result;
      parcel.mayBeSomewhere ||= outcome !== undefined || !isRefusal(result);
      if (typeof word === "string" || word instanceof NodeError) parcel.words.set(node, word);
      else this.#takeClaim(node, parcel, word, reply.stale);
    }
    if (batch.some(({ outcome }) => outcome))
      this.nodes.warnAbout(node, { warning: reply.warning });
  }

  /** Looks up what the answer to a submission leaves out. Nodes of all versions then agree. */
  async #complete(node: Peer, transaction: Transaction, outcome: Outcome): Promise<Outcome> {
    const { id, operations } = transaction;
    const lookUp = async () => {
      const request = { path: `/v1/transactions/${id}`, signal: this.signal };
      return (await this.nodes.ask(node, request, (text) => readOutcome(id, text))).value;
    };
    let known = outcome;
    // Version 0.1.0 answers "expired" to a late copy of an executed transaction.
    if (outcome.state === "expired" && node.isOld) {
      known = await lookUp().catch((error) => {
        if (asFailure(error).result === "unknown-transaction") return outcome;
        throw error;
      });
    }
    // The answer to a large batch has no room for all traces.
    if (known.commit_index && !known.trace && operations.some(runsCode)) known = await lookUp();
    const hasResults =
      known.result === "check-failed" || (known.state === "final" && isIndependent(transaction));
    if (!hasResults) {
      const { operations: _, ...plain } = known;
      return { ...plain, failed: 0 };
    }
    if (!known.operations) known = await lookUp();
    if (known.operations?.length !== operations.length)
      throw new NodeError(`${node.url} does not name the result of each operation`);
    return known;
  }

  #takeClaim(node: Peer, parcel: Parcel, outcome: Outcome, stale?: string): void {
    const claim = canonical(outcome);
    parcel.words.delete(node);
    parcel.claims.set(node, claim);
    const same = [...parcel.claims].filter(([, each]) => each === claim);
    // A stale node may have missed a recovery that has undone it.
    if (same.length < (hasFailed(outcome) || stale ? this.nodes.agreeOnFailure : this.agree))
      return;
    parcel.outcome = outcome;
    this.nodes.first = same[0][0];
    for (const [other, each] of parcel.claims) other.hasFailed ||= each !== claim;
  }
}

const bytesOf = ({ transaction }: Parcel) => 4 + transaction.bytes.length;

function encodeBatch(batch: Parcel[]): Uint8Array {
  const body = new Uint8Array(batch.reduce((sum, parcel) => sum + bytesOf(parcel), 0));
  let at = 0;
  for (const parcel of batch) {
    body.set(sized(parcel.transaction.bytes, 4), at);
    at += bytesOf(parcel);
  }
  return body;
}

function splitIntoBatches(parcels: Parcel[]): Parcel[][] {
  const batches: Parcel[][] = [];
  let bytes = Number.POSITIVE_INFINITY;
  for (const parcel of parcels) {
    if (bytes + bytesOf(parcel) > BATCH_BYTES_MAX || batches.at(-1)?.length === BATCH_MAX) {
      batches.push([]);
      bytes = 0;
    }
    batches[batches.length - 1].push(parcel);
    bytes += bytesOf(parcel);
  }
  return batches;
}

/** Each batch has `timeoutMs`. A refusal does not hold up later batches; an open outcome does. */
export async function deliver(
  nodes: Nodes,
  transactions: Transaction[],
  timeoutMs: number,
  agree = nodes.agree,
): Promise<Outcome[]> {
  const parcels = transactions.map((transaction) => new Parcel(transaction));
  const isOpen = ({ outcome, refusal }: Parcel) => !outcome && !refusal;
  for (const batch of splitIntoBatches(parcels)) {
    await new Delivery(nodes, batch, AbortSignal.timeout(timeoutMs), agree).run();
    if (batch.some(isOpen)) break;
  }
  const outcomes = parcels.map(({ outcome }) => outcome);
  const unknown = parcels.find(isOpen) ?? parcels.find(({ outcome }) => !outcome);
  if (!unknown) return outcomes as Outcome[];
  const { transaction, refusal, reason } = unknown;
  const error = refusal ? new Refused(transaction, refusal) : new OutcomeOpen(transaction, reason);
  throw Object.defineProperty(error, "outcomes", { value: outcomes });
}
