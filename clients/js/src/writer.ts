// SPDX-License-Identifier: Apache-2.0
// Lets waiting puts and deletes of one key share a signature.
//
// The ledger may execute open transactions in any order. So a transaction holds its records until
// its outcome is known, also after its callers have timed out, and later calls for them wait.
import { Reader, type Text, toHex } from "./bytes.js";
import type { Signer } from "./key.js";
import type { Nodes } from "./nodes.js";
import { decodeOperation, encodeId, encodeOperation, type Operation } from "./operations.js";
import { type Outcome, OutcomeOpen, Refused } from "./outcomes.js";
import { Quota } from "./quota.js";
import { refusalOf, type SealGuard } from "./seal_guard.js";
import { findHazards } from "./seal_hazards.js";
import { findChain } from "./status.js";
import { eitherOf, pause, unlessAborted } from "./tasks.js";
import type { Terms, Transaction } from "./transaction.js";
import { HEAD_BYTES, OPERATIONS_MAX, signTransaction, tailBytesOf } from "./transaction.js";

/** Transactions whose callers wait, and all without an outcome. */
const AWAITED_MAX = 4;
const OPEN_MAX = 64;
/** The receipt of a larger transaction leaves out the operations. */
const SIGNED_BYTES_MAX = 45_000;
const RETRY_MS = 1000;

export interface WriterOptions {
  /** Needed if the account has changed its key. */
  account?: string;
  /** How many calls may be unanswered. Default: 65,536. */
  callsMax?: number;
  /** How many bytes their operations may have. Default: 32 MiB. */
  bytesMax?: number;
}

/** The outcome of one put or delete. */
export interface WriteOutcome {
  /** "ok", or why it can never take effect, such as "not-owner" or "expired". */
  result: string;
  /** The id of its transaction. */
  id: string;
  /** Undefined if the transaction has expired. */
  commit_index?: number;
  /** Its index among the operations of the transaction. */
  operation: number;
}

/** A writer has not signed the operation and never will, so it is safe to call again. */
export class NotSigned extends Error {
  override name = "NotSigned";

  constructor(
    readonly result: "overloaded" | "timeout" | "above-quota" | "closed",
    reason: string,
  ) {
    super(`${result}: ${reason}`);
  }
}

/** What a writer borrows from its client. */
interface Host {
  nodes: Nodes;
  guard: SealGuard;
  timeoutMs: number;
  deliver(nodes: Nodes, transactions: Transaction[]): Promise<Outcome[]>;
}

type Write = Extract<Operation, { op: "put" | "delete" }>;

interface Call {
  number: number;
  operation: Write;
  /** Equal for all spellings of one key. */
  record: string;
  bytes: number;
  dueAt: number;
  resolve(outcome: WriteOutcome): void;
  reject(error: unknown): void;
}

const recordOf = (key: Text) => (typeof key === "string" ? `text ${key}` : `hex ${key.hex}`);

/** Once the bytes may have left, any error leaves the outcome open. */
function asOpen(transaction: Transaction, error: unknown): OutcomeOpen {
  if (error instanceof Refused) return new Refused(transaction, error.result);
  return new OutcomeOpen(transaction, error instanceof OutcomeOpen ? error.reason : String(error));
}

/** `Client.writer` makes one. Its writes to one record take effect in the order of the calls. */
export class Writer {
  readonly #host: Host;
  readonly #key: Signer;
  readonly #options: Required<WriterOptions>;
  readonly #ending = new AbortController();
  readonly #nodes: Nodes;
  readonly #quota: Quota;

  /** Both are in the order of the calls. */
  readonly #unanswered = new Set<Call>();
  readonly #unsigned = new Set<Call>();
  readonly #awaited = new Set<Call[]>();
  /** Open transactions whose callers have had their error. */
  readonly #overdue = new Set<OutcomeOpen>();
  /** The records of all awaited and overdue transactions. */
  readonly #held = new Set<string>();
  readonly #flushes: { lastNumber: number; resolve(): void }[] = [];
  #lastNumber = 0;
  #unansweredBytes = 0;
  #timer?: ReturnType<typeof setTimeout>;
  #isDraining = false;
  #closing?: Promise<void>;

  constructor(host: Host, key: Signer, options: WriterOptions) {
    const { account = key.account, callsMax = 65_536, bytesMax = 32 << 20 } = options;
    if (!(callsMax >= 1 && bytesMax >= 1))
      throw new RangeError("callsMax and bytesMax are numbers from 1");
    this.#host = host;
    this.#key = key;
    this.#options = { account: toHex(encodeId(account)), callsMax, bytesMax };
    this.#nodes = host.nodes.with({ signal: eitherOf(host.nodes.signal, this.#ending.signal) });
    this.#quota = new Quota(this.#nodes, this.#options.account);
  }

  /**
   * Writes a record. The key and the value are copied.
   * @returns The outcome of this operation alone. Check its `result`.
   * @throws OutcomeOpen or Refused, with the index `operation`: it may still take effect. Do not
   * call again; the writer goes on sending the same bytes. After any other error nothing was sent.
   * @throws NotSigned if the writer is full or closed, or the call has waited for `timeoutMs`.
   * @throws TypeError, SealError or NodeError as `Client.sign` does.
   */
  put(key: Text | Uint8Array, value: Text | Uint8Array): Promise<WriteOutcome> {
    return new Promise((...ends) => this.#enqueue({ op: "put", key, value }, ...ends));
  }

  /** Deletes a record. It returns and throws as `put` does. */
  delete(key: Text | Uint8Array): Promise<WriteOutcome> {
    return new Promise((...ends) => this.#enqueue({ op: "delete", key }, ...ends));
  }

  /** Waits until all earlier calls have ended. Only their own promises say how. */
  async flush(): Promise<void> {
    if (this.#unanswered.size === 0) return;
    return new Promise((resolve) => this.#flushes.push({ lastNumber: this.#lastNumber, resolve }));
  }

  /**
   * Refuses further calls, flushes, and stops sending. Until then, an open transaction keeps a
   * program of node.js running.
   * @throws OutcomeOpen if a transaction is still open. It could overtake later writes.
   */
  close(): Promise<void> {
    this.#closing ??= this.flush().then(() => {
      this.#ending.abort();
      const [open] = this.#overdue;
      if (open) throw open;
    });
    return this.#closing;
  }

  // ---- calls ----

  #enqueue(given: Write, resolve: Call["resolve"], reject: Call["reject"]): void {
    if (this.#closing) throw new NotSigned("closed", "this writer is closed; create a new writer");
    this.#nodes.signal?.throwIfAborted();
    const encoded = encodeOperation(given);
    const bytes = encoded.length;
    // Unlike bytes, strings cannot change after the call, so they need no copy.
    const isText = Object.values(given).every((field) => typeof field === "string");
    const operation = isText ? given : (decodeOperation(new Reader(encoded)) as Write);
    const { guard } = this.#host;
    if (guard.hasOpened) guard.checkOpened(findHazards([operation], [this.#options.account]));
    const { callsMax, bytesMax } = this.#options;
    if (this.#unanswered.size >= callsMax || this.#unansweredBytes + bytes > bytesMax)
      throw new NotSigned("overloaded", "await earlier calls, or raise callsMax and bytesMax");

    const record = recordOf(operation.key as Text);
    const dueAt = performance.now() + this.#host.timeoutMs;
    const call = { number: ++this.#lastNumber, operation, record, bytes, dueAt, resolve, reject };
    this.#unanswered.add(call);
    this.#unsigned.add(call);
    this.#unansweredBytes += bytes;
    if (this.#unsigned.size === 1) this.#watchOldest();
    if (!this.#held.has(record)) this.#drain();
  }

  #answer(calls: Call[], settle: (call: Call, index: number) => void): void {
    for (const [index, call] of calls.entries()) {
      this.#unsigned.delete(call);
      this.#unanswered.delete(call);
      this.#unansweredBytes -= call.bytes;
      settle(call, index);
    }
    const [oldest] = this.#unanswered;
    while (this.#flushes.length > 0 && (!oldest || oldest.number > this.#flushes[0].lastNumber))
      this.#flushes.shift()?.resolve();
    this.#watchOldest();
  }

  #fail(calls: Call[], error: unknown): void {
    this.#answer(calls, (call) => call.reject(error));
  }

  #watchOldest(): void {
    clearTimeout(this.#timer);
    const [oldest] = this.#unsigned;
    if (oldest && this.#host.timeoutMs < 2 ** 31)
      this.#timer = setTimeout(
        () => this.#failLate(),
        Math.max(1, oldest.dueAt - performance.now()),
      );
  }

  #failLate(): void {
    const [now, late] = [performance.now(), [] as Call[]];
    for (const call of this.#unsigned) {
      if (call.dueAt > now) break;
      late.push(call);
    }
    const [open] = this.#overdue;
    const cause = open ? `${open.transaction.id} is open (${open.reason})` : "the nodes are slow";
    this.#fail(late, new NotSigned("timeout", `${cause}; call again later`));
  }

  // ---- transactions ----

  #bytesOf(calls: Call[]): number {
    const signed = calls.reduce((sum, { bytes }) => sum + bytes, HEAD_BYTES);
    return signed + tailBytesOf(this.#key.algorithm);
  }

  /** The calls of the next transaction. A call that does not fit into `room` goes alone. */
  #choose(room = Infinity): Call[] {
    if (this.#awaited.size >= Math.min(AWAITED_MAX, OPEN_MAX - this.#overdue.size)) return [];
    const signedMax = Math.min(SIGNED_BYTES_MAX, room - tailBytesOf(this.#key.algorithm));
    const calls: Call[] = [];
    let bytes = HEAD_BYTES;
    for (const call of this.#unsigned) {
      if (this.#held.has(call.record)) continue;
      bytes += call.bytes;
      if (calls.length > 0 && bytes > signedMax) break;
      if (calls.push(call) === OPERATIONS_MAX) break;
    }
    return calls;
  }

  async #drain(): Promise<void> {
    const { signal } = this.#nodes;
    if (signal?.aborted) this.#fail([...this.#unsigned], signal.reason);
    if (this.#isDraining) return;
    this.#isDraining = true;
    while (this.#choose().length > 0)
      await this.#startNext().catch((error) => this.#fail(this.#choose(), error));
    this.#isDraining = false;
  }

  async #startNext(): Promise<void> {
    const { genesisId, commit, life } = await findChain(this.#nodes);
    let calls = this.#choose();
    if (calls.length > 1 || this.#quota.isEnforced) {
      const underWay = [...this.#awaited].reduce((sum, each) => sum + this.#bytesOf(each), 0);
      await this.#quota.refresh(this.#bytesOf(calls), underWay);
      calls = this.#choose(this.#quota.roomFor(this.#bytesOf(calls.slice(0, 1))));
    }
    this.#nodes.signal?.throwIfAborted();
    if (calls.length === 0) return;
    if (this.#quota.excludes(this.#bytesOf(calls))) {
      const large = [...this.#unsigned].filter((each) =>
        this.#quota.excludes(this.#bytesOf([each])),
      );
      this.#fail(large, new NotSigned("above-quota", "write less, or have the quota raised"));
      return;
    }
    this.#quota.spend(this.#bytesOf(calls));
    const { account } = this.#options;
    this.#transact(calls, { genesisId, validUntil: commit + life, account, independent: true });
  }

  async #transact(calls: Call[], terms: Terms): Promise<void> {
    this.#awaited.add(calls);
    for (const call of calls) {
      this.#unsigned.delete(call);
      this.#held.add(call.record);
    }
    const open = await this.#signAndSubmit(await this.#screen(calls), terms);
    this.#awaited.delete(calls);
    if (open) {
      this.#drain();
      await this.#resubmit(open);
    }
    for (const { record } of calls) this.#held.delete(record);
    this.#drain();
  }

  /** Fails the calls that the guard refuses or cannot check, and returns the others. */
  async #screen(calls: Call[]): Promise<Call[]> {
    const operations = calls.map(({ operation }) => operation);
    const hazards = findHazards(operations, [this.#options.account]);
    const errors = new Map<Call, unknown>();
    try {
      for (const hazard of await this.#host.guard.findReal(hazards, this.#nodes.signal))
        errors.set(calls[hazard.index], refusalOf(hazard));
    } catch (error) {
      for (const { index } of hazards) errors.set(calls[index], error);
    }
    for (const [call, error] of errors) this.#fail([call], error);
    return calls.filter((call) => !errors.has(call));
  }

  async #signAndSubmit(calls: Call[], terms: Terms): Promise<OutcomeOpen | undefined> {
    if (calls.length === 0) return undefined;
    return unlessAborted(this.#sign(calls, terms), this.#nodes.signal).then(
      (transaction) => this.#submit(calls, transaction),
      (error) => void this.#fail(calls, error),
    );
  }

  async #sign(calls: Call[], terms: Terms): Promise<Transaction> {
    const operations = calls.map(({ operation }) => operation);
    return signTransaction(this.#key, operations, terms);
  }

  /** Answers the calls. Returns the error if the transaction is overdue. */
  async #submit(calls: Call[], transaction: Transaction): Promise<OutcomeOpen | undefined> {
    try {
      const [outcome] = await this.#host.deliver(this.#nodes, [transaction]);
      const { id, commit_index, operations, result } = outcome;
      this.#answer(calls, (call, operation) =>
        call.resolve({ result: operations?.[operation] ?? result, id, commit_index, operation }),
      );
      return undefined;
    } catch (error) {
      const open = asOpen(transaction, error);
      this.#overdue.add(open);
      if (open.reason === "above-quota") this.#quota.noteRefusal();
      this.#answer(calls, (call, operation) =>
        call.reject(Object.assign(asOpen(transaction, error), { operation })),
      );
      return open;
    }
  }

  /** Sends the same bytes until their outcome is known, or the writer has ended. */
  async #resubmit(open: OutcomeOpen): Promise<void> {
    while (this.#overdue.has(open) && !this.#nodes.signal?.aborted) {
      try {
        await unlessAborted(pause(RETRY_MS), this.#nodes.signal);
        await this.#host.deliver(this.#nodes, [open.transaction]);
        this.#overdue.delete(open);
      } catch {
        if (await this.#isPast(open.transaction)) this.#overdue.delete(open);
      }
    }
  }

  /** If the nodes have pruned the outcome, only the height shows that it cannot come later. */
  async #isPast(transaction: Transaction): Promise<boolean> {
    const chain = await findChain(this.#nodes.with({ rigour: "strict" })).catch(() => undefined);
    return chain !== undefined && chain.commit > transaction.valid_until_commit;
  }
}
