// SPDX-License-Identifier: Apache-2.0
// Sends the same bytes until their outcome is known (docs/guides/payments.md).
import { concat, fromHex, sized } from "./bytes.js";
import { asFailure, demand, isDenial, mostTelling, NodeError } from "./errors.js";
import type { Nodes, Peer } from "./nodes.js";
import { runsCode } from "./operations.js";
import type { Outcome } from "./outcomes.js";
import { complete, isRefusal, likeness, OutcomeOpen, outcomeOf, Refused } from "./outcomes.js";
import { judge } from "./poll.js";
import {
  noteQuorumReached,
  pauseQuorum,
  quorumOf,
  soughtQuorumOf,
  warnOfStaleWrite,
} from "./quorum.js";
import { type Reply, resultOf } from "./reply.js";
import { contraryTo, weightOf } from "./rule.js";
import type { Json } from "./shape.js";
import { Tasks, unlessAborted } from "./tasks.js";
import { isIndependent, type Transaction } from "./transaction.js";
import { wasNotSent } from "./transport.js";

// The limits that nodes apply to one request (docs/reference/sizes.md).
const BATCH_MAX = 4096;
const BATCH_BYTES_MAX = 1 << 20;
const WAIT_SECONDS = 2; // after this long, the next node gets the bytes, too
const PAUSE_MS_MAX = 800;
/** For which a confirmed outcome waits for a quorum. A silent witness is replaced in this time. */
const QUORUM_MS = 5000;

/** A node's last word on a transaction. `told` is its outcome, and `value` that with all details. */
type Word = Reply<Outcome> & { result: string; told?: Outcome };
/** What must have ended before anything is sent. */
type Gate = Promise<unknown>;

const compare = (a: Word, b: Word) => likeness(a.value, b.value);
const compareResults = (a: Word, b: Word) => (a.result === b.result ? "same" : "apart");
const isSuccess = ({ value, stale }: Word) => value?.state === "final" && !value.failed && !stale;
const isUndecided = ({ value, result }: Word) => !value && !isRefusal(result);
const gistOf = (told?: Outcome) => [told?.result, told?.commit_index, told?.position].join();
const isForged = ({ told, error, stale }: Word, truth?: Outcome) =>
  error?.result === "wrong-trace" ||
  (told?.commit_index && !stale && gistOf(told) !== gistOf(truth));
const isLasting = ({ result }: Word) => isDenial(result) || result === "wrong-chain";

/** One transaction, and what the nodes have said about it. */
class Parcel {
  readonly words = new Map<Peer, Word>();
  outcome?: Outcome;
  refusal?: string;
  /** A node has accepted it, or may have. */
  mayBeSomewhere = false;
  /** Since when its outcome only waits for a quorum. */
  confirmedAt?: number;
  /** That wait is over. */
  isOverdue = false;

  constructor(readonly transaction: Transaction) {}

  filter = (fits: (word: Word) => unknown) => [...this.words.values()].filter(fits);
  claims = () => this.filter(({ value }) => value);
  isOpen = () => !this.outcome && !this.refusal;
  needs = (node: Peer) => this.isOpen() && !this.words.get(node)?.value;

  /** An executed transaction is reported once a quorum has its commit, so that later reads see it. */
  #awaitsQuorum(nodes: Nodes, commit?: number): boolean {
    if (!commit || quorumOf(nodes) === 0n) return false;
    const isThere = ({ height, told }: Word) =>
      height.commit >= commit || told?.commit_index === commit;
    const weigh = (fits: (word?: Word) => unknown) =>
      weightOf(nodes.all.filter((node) => fits(this.words.get(node))));
    if (weigh((word) => word && isThere(word)) >= quorumOf(nodes)) {
      noteQuorumReached(nodes);
      return false;
    }
    const isLost = (word: Word) => word.value || word.error?.status === 0 || isLasting(word);
    const [sought, possible] = [
      soughtQuorumOf(nodes),
      weigh((word) => !word || isThere(word) || !isLost(word)),
    ];
    this.confirmedAt ??= performance.now();
    if (!this.isOverdue && sought > 0n && possible >= sought) return true;
    if (this.filter(isLasting).length > 0 || performance.now() >= this.confirmedAt + 1000)
      pauseQuorum(nodes);
    warnOfStaleWrite(nodes);
    return false;
  }

  /** A confirmed outcome then counts without a quorum. */
  stopWaiting(nodes: Nodes): void {
    this.isOverdue = this.confirmedAt !== undefined;
    if (this.isOverdue) this.settle(nodes, true);
  }

  /** `isOver`: all nodes have had their turn, so stale and partial words count, too. */
  settle(nodes: Nodes, isOver = false): void {
    const claims = this.claims().filter(({ stale }) => isOver || !stale);
    if (this.outcome || !nodes.areEnough(claims)) return;
    const { step, chosen, voices } = judge(nodes, claims, compare);
    if (step !== "accept" || !chosen) return;
    if (!isOver && voices.some((each) => compare(chosen, each) !== "same")) return;
    if (this.#awaitsQuorum(nodes, chosen.value?.commit_index)) return;
    this.outcome = chosen.value;
    nodes.known.first = nodes.inTurn().find((first) => voices.some(({ node }) => node === first));
    const forgers = this.filter((word) => nodes.needed > 1 && isForged(word, chosen.value));
    const liars = [...contraryTo({ compare }, chosen, claims), ...forgers];
    nodes.accept(voices, chosen.value?.commit_index ?? 0, liars);
    nodes.warnAbout(voices.map((each) => ({ ...each, stale: undefined })));
  }

  /** An outcome counts with a warning if no other node can confirm it. */
  settleForLess(nodes: Nodes, isPatient: boolean): void {
    const isAway = (word: Word) => word.stale || word.error?.status === 0 || isLasting(word);
    const isMute = ({ result }: Word) => !isPatient && ["unavailable", "pruned"].includes(result);
    if (this.filter((word) => !word.value && !isAway(word) && !isMute(word)).length > 0) return;
    const { chosen, voices } = judge(nodes, this.claims(), compare);
    // After a failure the caller pays again, and a stale node may have missed a recovery.
    const best = voices.length > 1 ? chosen : this.claims().find(isSuccess);
    if (!best) return;
    const [rival, ...more] = contraryTo({ compare }, best, this.claims());
    // Only a lone failure at an older node does not keep the outcome open.
    if (rival && (more.length > 0 || rival.height.commit > 0 || isSuccess(rival))) return;
    rival?.node.avoid();
    const text = `too few other nodes confirm the answer of ${best.node.url}`;
    if (!nodes.warnings.isTolerated("unconfirmed", text)) return;
    [this.outcome, nodes.known.first] = [best.value, best.node];
  }

  /** Takes the refusal of the transaction itself, or else that of the token or the chain. */
  settleRefused(nodes: Nodes): void {
    const refusals = this.filter(({ result }) => isRefusal(result));
    const own = refusals.filter((word) => !isLasting(word));
    const { step, chosen } = judge(nodes, own, compareResults);
    if (step === "accept" || nodes.rigour !== "strict") this.refusal = chosen?.result;
    if (refusals.length === this.words.size) this.refusal ??= refusals.find(isLasting)?.result;
  }

  get reason(): string {
    if (this.claims().length > 0) return "too few nodes report the same one";
    const errors = [...this.words.values()].flatMap(({ error }) => error ?? []);
    return this.filter(({ error }) => !error).at(0)?.result ?? mostTelling(errors).message;
  }
}

/** Sends the transactions to a node, or has a witness wait for their ids. */
async function send(nodes: Nodes, node: Peer, batch: Parcel[], isWitness: boolean) {
  const rows = batch.map(({ transaction: tx }) => {
    const flags = Number(isIndependent(tx)) + 2 * Number(tx.operations.some(runsCode));
    return isWitness ? concat(fromHex(tx.id), Uint8Array.of(flags)) : sized(tx.bytes, 4);
  });
  const read = (_: string, json: Json) => {
    const items = json.results as Json[];
    demand(items.length === batch.length, "its answer is about something else");
    return items.map((item, i) => outcomeOf(batch[i].transaction.id, item) ?? resultOf(item));
  };
  const path = isWitness ? "/v1/transactions/outcomes" : "/v1/transactions?operations=1";
  const reply = await nodes.hear(node, { path, body: concat(...rows), wait: WAIT_SECONDS, read });
  for (const [i, parcel] of batch.entries()) {
    const [item, tx] = [reply.value?.[i], parcel.transaction];
    const told = typeof item === "object" ? item : undefined;
    const result = reply.error?.result ?? ((typeof item === "string" && item) || "received");
    const word: Word = { ...reply, json: undefined, value: undefined, result, told };
    if (told && parcel.needs(node)) {
      const proof = told.commit_index ? nodes.stakes?.narrow?.outcome(nodes, tx.id, tx) : undefined;
      const found = await (proof ?? complete(nodes, node, tx, told)).catch(asFailure);
      Object.assign(word, found instanceof NodeError ? { error: found } : { value: found });
      if (proof) parcel.outcome ??= word.value;
    }
    if (!parcel.needs(node) || (isWitness && !word.told?.commit_index)) continue;
    parcel.mayBeSomewhere ||= !isRefusal(result) && !(reply.error && wasNotSent(reply.error));
    parcel.words.set(node, word);
    parcel.settle(nodes, nodes.needed === 1n);
  }
  return reply.error?.retryAfter ?? 0;
}

/** Delivers the transactions that fit into one request, until no outcome can change any more. */
async function deliverBatch(nodes: Nodes, parcels: Parcel[], tasks: Tasks): Promise<void> {
  const [sending, watching] = [new Set<Peer>(), new Set<Peer>()];
  const restsUntil = new Map<Peer, number>();
  const open = () => parcels.filter((parcel) => parcel.isOpen());
  const until = (holds: () => boolean, ms: number) => tasks.until(() => holds() || !open()[0], ms);
  const limitWaits = () => {
    const waiting = open().filter(({ confirmedAt }) => confirmedAt !== undefined);
    if (waiting.length === 0) return;
    tasks.after(QUORUM_MS, () => {
      for (const parcel of waiting) parcel.stopWaiting(nodes);
    });
  };
  const start = async (node: Peer, batch: Parcel[], busy: Set<Peer>) => {
    busy.add(node);
    const retrySeconds = await send(nodes, node, batch, busy === watching);
    busy.delete(node);
    restsUntil.set(node, performance.now() + 1000 * retrySeconds);
    limitWaits();
  };
  const [first, ...others] = nodes.inTurn();
  const sought = soughtQuorumOf(nodes) || nodes.needed;
  for (const node of others.filter((each) => each.namesCommits && each.weight > 0))
    if (weightOf([first, ...watching]) < sought) tasks.start(start(node, parcels, watching));
  // If enough nodes hold or refuse a transaction, one that may hang need not get it.
  const isAnswered = (parcel: Parcel) =>
    parcel.confirmedAt !== undefined ||
    nodes.paired.areEnough(parcel.filter((w) => !w.value && !w.error && !w.node.isDemoted()));
  for (let pauseMs = 50; ; pauseMs = Math.min(2 * pauseMs, PAUSE_MS_MAX)) {
    for (const node of nodes.inTurn()) {
      const batch = parcels.filter((parcel) => parcel.needs(node));
      const isResting = performance.now() < (restsUntil.get(node) ?? 0);
      if (batch.length === 0 || sending.has(node) || isResting) continue;
      if (node.isDemoted() && pauseMs === 50 && batch.every(isAnswered)) continue;
      tasks.start(start(node, batch, sending));
      await until(() => !sending.has(node), 1000 * WAIT_SECONDS);
      node.hasFailed ||= sending.has(node) && open().length > 0;
      if (open().every((parcel) => parcel.claims()[0]?.value?.commit_index)) {
        await until(() => watching.size === 0, 1000);
        if (open().length > 0) for (const late of watching) late.demote();
      }
      watching.clear();
    }
    for (const parcel of open()) {
      parcel.settle(nodes, true);
      const hasAll = nodes.all.every((node) => parcel.words.has(node) || node.isAvoided());
      if (parcel.isOpen() && hasAll && nodes.rigour === "lenient")
        parcel.settleForLess(nodes, pauseMs < PAUSE_MS_MAX);
      if (!parcel.mayBeSomewhere && sending.size === 0) parcel.settleRefused(nodes);
    }
    const mayChange = (p: Parcel) => p.words.size < nodes.all.length || p.filter(isUndecided)[0];
    if (!open().some((parcel) => sending.size > 0 || mayChange(parcel))) return;
    await until(() => false, pauseMs * (0.5 + Math.random() / 2));
  }
}

function* splitIntoBatches(parcels: Parcel[]): Generator<Parcel[]> {
  for (const rest = [...parcels]; rest.length > 0;) {
    let room = BATCH_BYTES_MAX;
    const rooms = rest.slice(0, BATCH_MAX).map((p) => (room -= 4 + p.transaction.bytes.length));
    yield rest.splice(0, Math.max(1, rooms.filter((left) => left >= 0).length));
  }
}

/** Each batch has `timeoutMs`. A refusal does not hold up later batches; an open outcome does. */
export async function deliver(nodes: Nodes, txs: Transaction[], timeoutMs: number, gate: Gate) {
  const parcels = txs.map((transaction) => new Parcel(transaction));
  const timeout = Symbol();
  for (const batch of splitIntoBatches(parcels)) {
    const tasks = new Tasks(nodes.signal);
    const run = async () => {
      if (timeoutMs < 2 ** 31) tasks.after(timeoutMs, () => tasks.fail(timeout));
      await unlessAborted(gate, tasks.signal);
      await nodes.stakes?.ready(tasks.signal);
      await deliverBatch(nodes.with({ signal: tasks.signal }), batch, tasks);
    };
    await tasks.run(run).catch((error) => {
      if (error !== timeout && !nodes.signal?.aborted) throw error;
    });
    for (const parcel of batch) parcel.stopWaiting(nodes);
    if (batch.some(({ isOpen }) => isOpen())) break;
  }
  const outcomes = parcels.map(({ outcome }) => outcome);
  const unknown = parcels.find(({ isOpen }) => isOpen()) ?? parcels.find(({ outcome }) => !outcome);
  if (!unknown) return outcomes as Outcome[];
  const { transaction, refusal } = unknown;
  const reason = nodes.signal?.aborted ? "it is cancelled" : (nodes.stakes?.gap ?? unknown.reason);
  const error = refusal ? new Refused(transaction, refusal) : new OutcomeOpen(transaction, reason);
  throw Object.defineProperty(error, "outcomes", { value: outcomes });
}
