// SPDX-License-Identifier: Apache-2.0
// The calls of an application. They follow docs/spec/client-rules.md.

import { type Text, toBytes, toHex } from "./bytes.js";
import {
  batchesOf,
  type ChangeBatch,
  type ChangeOptions,
  checkChangeOptions,
  type Listing,
  withPosition,
} from "./changes.js";
import {
  type CallOptions,
  type Code,
  type DeployOptions,
  type Execution,
  executionOf,
  findRun,
  type Intent,
  intendCall,
  intendDeploy,
  intendUpgrade,
  prepare,
  type RunOptions,
  type UpgradeOptions,
} from "./contracts.js";
import { deliver } from "./delivery.js";
import { asFailure, type Gap, NodeError } from "./errors.js";
import { endOfList, Follower } from "./events.js";
import type { Signer } from "./key.js";
import type { Nodes } from "./nodes.js";
import type { TypedOperation } from "./operation_types.js";
import { encodeId, type Operation } from "./operations.js";
import { makeParts } from "./options.js";
import { type Outcome, orUnknown, questionOfOutcome } from "./outcomes.js";
import { enrolment, keyChange } from "./possession.js";
import { approvedBy, checkApprovals, findProposal, wrapProposal } from "./proposals.js";
import { askNodes, orAbsent, type Question } from "./reads.js";
import type { ReceiptSource } from "./receipt_source.js";
import { admit } from "./seal_gate.js";
import { SealGuard } from "./seal_guard.js";
import { findHazards, type Hazard } from "./seal_hazards.js";
import { findChain } from "./status.js";
import { checkPrefix, pathOf, pathOfId, percent, questionOf } from "./subject.js";
import { eitherOf, unlessAborted } from "./tasks.js";
import {
  decodeTransaction,
  findOverwrittenKey,
  signTransaction,
  type Terms,
  type Transaction,
} from "./transaction.js";
import { checkTls, type TlsOptions } from "./transport.js";
import { type DryRun, type DryRunOptions, type QueryResult, query, runDry } from "./trials.js";
import type { Trust } from "./trust.js";
import { CUT_SHORT } from "./trust_update.js";
import type {
  Account,
  ClientOptions,
  Contract,
  EventFilter,
  LedgerEvent,
  LedgerRecord,
  Node,
  Proposal,
  RecordVersion,
} from "./types.js";
import { warnOfWaitingApprovals } from "./withdrawals.js";
import { type WriteOptions, type Written, write } from "./write.js";
import { Writer, type WriterOptions } from "./writer.js";

type Page<Name extends string, Item> = Record<Name, Item[]> & { next?: string; gap?: Gap };
type RecordPage = Page<"records", LedgerRecord> & { commit_index?: number };

/** The state of a client. The entry point creto/sealed uses it, too. */
export interface Parts {
  nodes: Nodes;
  receipts: ReceiptSource;
  guard: SealGuard;
  names: Map<string, string>;
  /** Followers that have yet to take their position. */
  beginners: Set<Follower>;
}

export const PARTS = new WeakMap<Client, Parts>();

/** A client that shares the state of another one, and asks by this view of its nodes. */
export function viewOf(parts: Parts, nodes: Nodes): Client {
  const view = new Client(nodes.all[0].url);
  PARTS.set(view, { ...parts, nodes });
  return view;
}

/**
 * A client of several nodes, any of which may be down, behind or lying. A call gives the right
 * result, or an error that says why. A result that may be old or is not confirmed comes with a call
 * of `onWarning`.
 */
export class Client {
  /**
   * Sends nothing. Under node.js, https nodes are reached through `HTTPS_PROXY` unless `NO_PROXY`
   * names them.
   * @param nodes Options with a `context`; or at least three nodes of different validators.
   * @throws TypeError if a URL, a context, a trust or token file, `tls` or `HTTPS_PROXY` is unusable.
   * @throws RangeError if `agree: N` has fewer than 2 N - 1 nodes, or no `genesisId` or `trust`.
   */
  constructor(nodes: Node | Node[] | ClientOptions, options: ClientOptions = {}) {
    const areOptions = typeof nodes === "object" && !Array.isArray(nodes) && !("url" in nodes);
    const all = areOptions ? { ...nodes, ...options } : options;
    const parts = makeParts(areOptions ? [] : [nodes].flat(), all);
    const guard = new SealGuard(parts.nodes, all.unguarded);
    PARTS.set(this, { ...parts, guard, beginners: new Set() });
  }

  get #parts(): Parts {
    return PARTS.get(this) as Parts;
  }

  get #nodes(): Nodes {
    return this.#parts.nodes;
  }

  /**
   * The same client, whose calls end at a signal, and then throw its reason. A submission throws
   * OutcomeOpen instead, because it may still execute. Events end without an error.
   * @example const record = await client.withSignal(request.signal).get("invoice/42");
   */
  withSignal(signal: AbortSignal): Client {
    return viewOf(this.#parts, this.#nodes.with({ signal: eitherOf(this.#nodes.signal, signal) }));
  }

  /**
   * The id of an account or contract, by the user's own name for it in a stored context.
   * @throws RangeError if the word is neither such a name nor an id.
   */
  idOf(name: string): string {
    const id = /^[0-9a-f]{64}$/i.test(name) ? name.toLowerCase() : this.#parts.names.get(name);
    if (!id) throw new RangeError(`the context has no name ${JSON.stringify(name)}`);
    return id;
  }

  /** The user's own name for this id, if any. No node can supply one. */
  nameOf(id: string): string | undefined {
    return [...this.#parts.names].find(([, each]) => each === id.toLowerCase())?.[0];
  }

  /**
   * Replaces the option `tls`, as after the renewal of a certificate. Requests in progress end on
   * their old connections, and followers go on.
   * @throws TypeError if it is unusable. The former one then stays.
   */
  setTls(tls: TlsOptions): void {
    checkTls(tls);
    for (const { transport } of this.#nodes.all) transport.setTls(tls);
  }

  // ---- writes ----

  /**
   * Signs and submits operations, which take effect together or not at all.
   * @param key A `Key`, or any other signer.
   * @param operations 1 to 1,024 operations, of which `once` takes two.
   * @param options With `once` the operations take effect only once, however often this is called.
   * @returns The `status` "done" or "done before".
   * @throws Rejected if the transaction had no effect.
   * @throws OutcomeOpen if the operations may have taken effect, or may still. With `once`, repeat
   * the call. Without it, give the error's `transaction` to `submit`.
   * @throws As `sign` does. Nothing was sent.
   * @example await client.write(key, [{ op: "delete", key: "a" }, { op: "put", key: "b", value: "1" }]);
   */
  write(key: Signer, operations: TypedOperation[], options: WriteOptions = {}): Promise<Written> {
    return write(this, key, operations, options);
  }

  /** Creates or changes a record. The result and the errors are those of `write`. */
  put(
    key: Signer,
    recordKey: Text | Uint8Array,
    value: Text | Uint8Array,
    options?: WriteOptions,
  ): Promise<Written> {
    return this.write(key, [{ op: "put", key: recordKey, value }], options);
  }

  /** Deletes a record. The result and the errors are those of `write`. */
  delete(key: Signer, recordKey: Text | Uint8Array, options?: WriteOptions): Promise<Written> {
    return this.write(key, [{ op: "delete", key: recordKey }], options);
  }

  /**
   * Pays `amount` units. The result and the errors are those of `write`.
   * @param to The id of an account, or the user's own name for it in a stored context.
   */
  async transfer(
    key: Signer,
    to: string,
    amount: bigint | number,
    options?: WriteOptions,
  ): Promise<Written> {
    return this.write(key, [{ op: "transfer", to: this.idOf(to), amount }], options);
  }

  /**
   * Signs a transaction, by default for the next 20,000 commits. It submits nothing. It warns of
   * `clientId` without `validUntil`, and of two puts of one key with different values.
   * @param key A `Key`, or any other signer.
   * @param operations 1 to 1,024 operations.
   * @param terms With `validUntil` and a known genesis id, no node is asked.
   * @returns The transaction. Store its `bytes` before you submit it.
   * @throws TypeError or RangeError if an operation or a term is invalid.
   * @throws NodeError if too few nodes say their height.
   * @throws SealError for a plain value in a sealed collection, or damage to it. So does each call
   * that signs or sends. If `sign` asks no node, it knows only the collections that are open.
   */
  async sign(
    key: Signer,
    operations: Operation[],
    terms: Partial<Terms> = {},
  ): Promise<Transaction> {
    const { guard } = this.#parts;
    const hazards = findHazards(operations, [terms.account ?? key.account], terms.once);
    guard.checkOpened(hazards);
    const isOffline = terms.validUntil && (terms.genesisId ?? this.#nodes.known.genesisId);
    const all = await this.#guardedTerms(terms, isOffline ? [] : hazards);
    const transaction = await signTransaction(key, operations, all);
    if (!isOffline) guard.clear(transaction.id);
    this.#warnOfMistakes(operations, terms);
    if (!isOffline) await this.#warnOfWaitingApprovals(transaction);
    return transaction;
  }

  #warnOfWaitingApprovals(transaction: Transaction): Promise<void> {
    return warnOfWaitingApprovals(this, transaction, (text) => this.#nodes.warnings.tell(text));
  }

  /** The answers to the guard show the height. Without a genesis id, the terms must pin the chain. */
  async #guardedTerms(terms: Partial<Terms>, hazards: Hazard[]): Promise<Terms> {
    this.#parts.guard.checkOpened(hazards);
    const all = this.#nodes.known.genesisId ? undefined : await this.#completeTerms(terms);
    await this.#parts.guard.check(hazards, this.#nodes.signal);
    return all ?? this.#completeTerms(terms);
  }

  async #completeTerms(terms: Partial<Terms>): Promise<Terms> {
    this.#nodes.signal?.throwIfAborted();
    const { genesisId = this.#nodes.known.genesisId, validUntil } = terms;
    if (genesisId && validUntil) return { ...terms, genesisId, validUntil };
    const chain = await findChain(this.#nodes);
    return {
      ...terms,
      genesisId: genesisId ?? chain.genesisId,
      validUntil: validUntil ?? chain.commit + chain.life,
    };
  }

  #warnOfMistakes(operations: Operation[], { clientId, validUntil, once }: Partial<Terms>): void {
    const { warnings } = this.#nodes;
    const key = findOverwrittenKey(operations);
    if (key !== undefined)
      warnings.give(`two puts give ${JSON.stringify(key)} different values; only the last stays`);
    if (clientId !== undefined && validUntil === undefined && once === undefined)
      warnings.set(
        "clientId",
        "clientId without validUntil creates a new transaction each time, so it pays twice; use once",
      );
  }

  /**
   * Sends a transaction until its outcome is known. It executes at most once, however often it is
   * submitted.
   * @param transaction A signed transaction, or its stored bytes.
   * @returns The outcome. Check `state`, and for independent operations also `failed`.
   * @throws OutcomeOpen after `timeoutMs`. Submit the same bytes again, and sign nothing new.
   * @throws Refused, a kind of OutcomeOpen, if the nodes do not accept it. Its `result` says why.
   */
  async submit(transaction: Transaction | Uint8Array): Promise<Outcome> {
    return (await this.submitAll([transaction]))[0];
  }

  /**
   * Like `submit`, with up to 4,096 transactions or 1 MiB in each request. Each such request has
   * `timeoutMs`. The ledger may execute the transactions in another order.
   * @param transactions Signed transactions, or their stored bytes.
   * @returns Their outcomes, in the order of `transactions`.
   * @throws OutcomeOpen or Refused about one transaction without an outcome. Its `outcomes` has
   * those that are known. Submitting all of them again is safe.
   */
  async submitAll(transactions: Iterable<Transaction | Uint8Array>): Promise<Outcome[]> {
    const decoded = Array.from(transactions, (each) =>
      decodeTransaction(each instanceof Uint8Array ? each : each.bytes),
    );
    await admit(this.#parts.guard, this.#nodes, decoded, this.#parts.receipts.timeoutMs);
    return this.#deliver(this.#nodes, decoded);
  }

  #deliver(nodes: Nodes, transactions: Transaction[]): Promise<Outcome[]> {
    const begun = Promise.all([...this.#parts.beginners].map((follower) => this.#begin(follower)));
    return deliver(nodes, transactions, this.#parts.receipts.timeoutMs, begun);
  }

  /**
   * Makes a writer, whose waiting puts and deletes share a signature. It sends nothing yet.
   * @param key A `Key`, or any other signer.
   * @param options The account, and the bounds of the queue.
   * @returns The writer. Let all callers use it, and close it at the end.
   * @throws RangeError if an option is invalid.
   * @example const { result } = await writer.put("log/17", "door opened");
   */
  writer(key: Signer, options: WriterOptions = {}): Writer {
    const { nodes, guard, receipts } = this.#parts;
    const host = { nodes, guard, timeoutMs: receipts.timeoutMs, deliver: this.#deliver.bind(this) };
    return new Writer(host, key, options);
  }

  /**
   * Looks up the outcome of a transaction, or of an executed proposal.
   * @param id The id of the transaction.
   * @returns Undefined if no node knows an outcome. The transaction may then still execute.
   * @throws NodeError if no node answers, or with "pruned" if the outcome is too old.
   */
  async outcome(id: string): Promise<Outcome | undefined> {
    const nodes = this.#nodes;
    const ask = () => orUnknown(askNodes<Outcome>(nodes, questionOfOutcome(id)));
    if (!nodes.stakes?.narrow) return ask();
    const proven = await nodes.stakes.narrow.outcome(nodes, id.toLowerCase()).catch(asFailure);
    if (!(proven instanceof NodeError)) return proven;
    const claimed = await ask(); // No receipt proves that it is unknown or has expired.
    if (claimed?.commit_index) throw proven;
    return claimed;
  }

  // ---- reads ----

  /**
   * Reads any GET route that answers with JSON.
   * @param path The path with its query, such as "/v1/settings".
   * @returns The JSON. `amount` and `balance` are bigints, and so are integers above 2^53.
   * @throws NodeError with the problem that a node reports, or if no node answers.
   */
  read<T = Record<string, unknown>>(path: string): Promise<T> {
    if (!path.startsWith("/")) throw new TypeError("a path begins with /");
    return askNodes(this.#nodes, questionOf<T>(path));
  }

  /**
   * Reads a record.
   * @param key Its key, which may have any bytes.
   * @param at A commit, for the record as it was after that commit. Default: the newest.
   * @returns Undefined if there is no such record.
   * @throws NodeError if no node answers, or if the nodes do not agree.
   */
  get(key: Text | Uint8Array, at?: number): Promise<LedgerRecord | undefined> {
    const narrow = this.#nodes.stakes?.narrow;
    if (narrow && at === undefined) return narrow.record(this.#nodes, key);
    const path = pathOf("state", key) + (at === undefined ? "" : `?at=${at}`);
    const question = { ...questionOf<LedgerRecord>(path), wait: at && 2 };
    return orAbsent(askNodes(this.#nodes, question), "no-such-key");
  }

  /**
   * Reads an account or a group.
   * @param id The id of the account.
   * @returns Undefined if it is not registered.
   * @throws NodeError as `get` does.
   */
  async account(id: string): Promise<Account | undefined> {
    const account = await orAbsent(this.read<Account>(pathOfId("accounts", id)), "unknown-account");
    const narrow = this.#nodes.stakes?.narrow;
    if (account && narrow) account.balance = await narrow.balance(this.#nodes, id);
    return account;
  }

  /**
   * Lists records.
   * @param prefix The beginning of their keys. Default: all records.
   * @param filter With `writer`, only the records whose values this account has put.
   * @returns The records in the order of their keys, all as of one commit. After the loop, pass
   * its `position` to `changes` as `after`.
   * @throws NodeError as `get` does; with "pruned" if the filter meets an unknown writer.
   */
  list(prefix: Text = "", filter: { writer?: string } = {}): Listing {
    let position: string | undefined;
    const records = this.#list(prefix, filter, ({ commit_index }, agreed) => {
      if (commit_index !== undefined) position ??= endOfList(commit_index, agreed);
    });
    return withPosition(records, () => position);
  }

  async *#list(
    prefix: Text,
    filter: { writer?: string },
    onResult: Question<RecordPage>["onResult"],
  ): AsyncGenerator<LedgerRecord> {
    const writer = filter.writer === undefined ? "" : `&writer=${this.idOf(filter.writer)}`;
    // A node could put another prefix into its cursor.
    const check = (page: RecordPage) => checkPrefix(page, prefix);
    for (let query = `prefix=${percent(prefix)}${writer}`; ;) {
      const { records, next } = await askNodes(this.#nodes, {
        ...questionOf(`/v1/state?${query}`, check),
        onResult,
      });
      yield* records;
      if (!next) return;
      query = `cursor=${encodeURIComponent(next)}`;
    }
  }

  /**
   * Lists the versions of a record.
   * @param key Its key.
   * @param options Where missing commits may hide versions, the list calls `onGap` and goes on
   * before them. Without `onGap` it warns and ends there.
   * @returns The versions, the newest first; none if the record was never written.
   * @throws NodeError as `get` does, or with "pruned" if no node has the older versions.
   */
  async *history(
    key: Text | Uint8Array,
    options: { onGap?: (firstCommit: number, lastCommit: number) => unknown } = {},
  ): AsyncGenerator<RecordVersion> {
    type Versions = Page<"versions", RecordVersion>;
    const path = pathOf("history", key);
    let page = await orAbsent(this.read<Versions>(path), "no-such-key").catch((error): Versions => {
      if (!options.onGap || !(error instanceof NodeError) || !error.gap) throw error;
      return { versions: [], gap: error.gap };
    });
    for (let crossed = Infinity; page;) {
      const gap: Gap | undefined = yield* this.#readPages("versions", page, `${path}?`);
      if (!gap) return;
      if (gap.first_commit >= crossed) throw new NodeError("the gaps do not end", 200, "too-many");
      crossed = gap.first_commit;
      if (!options.onGap) {
        const missing = `commits ${gap.first_commit} to ${gap.last_commit} are missing at the node`;
        this.#nodes.warnings.give(`${missing}; pass onGap to get the older versions`);
        return;
      }
      options.onGap(gap.first_commit, gap.last_commit);
      page = await this.read<Versions>(`${path}?cursor=${encodeURIComponent(gap.cursor)}`);
    }
  }

  async *#readPages<Name extends string, Item>(name: Name, first: Page<Name, Item>, path: string) {
    for (let page = first; ;) {
      yield* page[name] as Item[];
      if (!page.next) return page.gap;
      page = await this.read(`${path}cursor=${encodeURIComponent(page.next)}`);
    }
  }

  /**
   * Follows the events of the ledger. An event counts like any answer; two URLs are compared, too.
   * While no node serves it, or only stale ones do, it warns and waits.
   * @param filter Without `after` the events begin at this call; a later `submit` of this client
   * waits until that position is taken.
   * @returns Each event once and in order. Store its `event_id` to go on after a restart.
   * @throws TypeError at the call, if a filter is an empty list or `after` is no event id.
   * @throws NodeError in the loop, if most nodes refuse the token or the filter, or have pruned the
   * next event. After a recovery its result is "recovered", and `keptCommit` says what still counts.
   */
  events(filter: EventFilter = {}): AsyncGenerator<LedgerEvent> {
    return this.#start(new Follower(this.#nodes, filter)).events();
  }

  /**
   * Follows the puts and deletes below a prefix. It waits, warns and throws as `events` does.
   * @param prefix The beginning of their keys. Default: all records.
   * @returns Each change once and in order, in batches that never split a transaction. Store the
   * `position` together with your results, also if the batch has no changes: then you can restart
   * after the nodes have pruned your last change.
   */
  changes(prefix: Text = "", options: ChangeOptions = {}): AsyncGenerator<ChangeBatch> {
    const { after, signal } = checkChangeOptions(options);
    const follower = new Follower(this.#nodes, { type: "put,delete", prefix, after, signal });
    return batchesOf(this.#start(follower), prefix, after);
  }

  #start(follower: Follower): Follower {
    this.#parts.beginners.add(follower);
    this.#begin(follower);
    return follower;
  }

  async #begin(follower: Follower): Promise<void> {
    const isOver = await follower.begin().catch(() => true); // Its events throw the error.
    if (isOver) this.#parts.beginners.delete(follower);
  }

  // ---- contracts ----

  /**
   * Creates a contract, and runs its `init`. The module is sent only if the chain does not have it.
   * @param key The key of the sender.
   * @param code A WebAssembly module, or the hash of one that the chain has.
   * @param options By default the sender owns it, with a notice of a day.
   * @returns As `call` does. `contract` is the id of the new contract.
   * @throws As `call` does. Without `once`, each call of this creates another contract.
   * @example const { contract } = await client.deploy(key, readFileSync("escrow.wasm"));
   */
  async deploy(key: Signer, code: Code, options: DeployOptions = {}): Promise<Execution> {
    return this.#run(key, intendDeploy(options.account ?? key.account, code, options), options);
  }

  /**
   * Calls a function of a contract. After a dry run it signs the hash of the code that ran and twice
   * the fuel that it used, and submits that.
   * @param key The key of the caller.
   * @param contract The id of the contract.
   * @param name The function.
   * @param options With `once` it takes effect only once, however often it is called.
   * @returns Its output, the fuel that it has used, and its actions.
   * @throws ContractError if the dry run or the transaction fails; "check-failed" is that of `once`.
   * @throws OutcomeOpen or Refused as `submit` does. Give its `transaction` to `execute`: calling
   * this again would sign another one.
   * @throws NodeError, TypeError or RangeError as `sign` does. Nothing was sent.
   * @example const { output } = await client.call(key, contract, "open", { input: "7", amount: 250n });
   */
  async call(
    key: Signer,
    contract: string,
    name: string,
    options: CallOptions = {},
  ): Promise<Execution> {
    return this.#run(key, intendCall(contract, name, options), options);
  }

  /**
   * Changes the code, owner or notice of a contract, or freezes it. A new code runs its `migrate`.
   * @param key The key of the owner.
   * @param contract The id of the contract.
   * @param options What shall change.
   * @returns As `call` does. If `effect` is "announced", repeat the upgrade after the notice.
   * @throws As `call` does; ContractError "too-early" until the notice has passed.
   * @example const { effect } = await client.upgrade(key, contract, { code: readFileSync("v2.wasm") });
   */
  async upgrade(key: Signer, contract: string, options: UpgradeOptions): Promise<Execution> {
    return this.#run(key, intendUpgrade(contract, options), options);
  }

  async #run(key: Signer, intent: Intent, options: RunOptions): Promise<Execution> {
    const { account, validUntil, once } = options;
    const hazards = findHazards([], [account ?? key.account], once);
    const terms = await this.#guardedTerms({ account, validUntil, once }, hazards);
    const operations = await prepare(this.#nodes, account ?? key.account, intent, terms, options);
    const transaction = await signTransaction(key, operations, terms);
    await options.onSigned?.(transaction);
    return this.execute(transaction);
  }

  /**
   * Submits a signed deploy, call or upgrade, without a dry run. So it goes on after OutcomeOpen or
   * a crash, and the transaction executes at most once.
   * @param transaction One with exactly one of these operations, or its stored bytes.
   * @returns As `call` does, also if it has executed before.
   * @throws ContractError if it has failed or expired; OutcomeOpen or Refused as `submit` does.
   * @example const { output } = await client.execute(readFileSync("pending.tx"));
   */
  async execute(transaction: Transaction | Uint8Array): Promise<Execution> {
    const bytes = transaction instanceof Uint8Array ? transaction : transaction.bytes;
    const operation = findRun(decodeTransaction(bytes));
    return executionOf(operation, await this.submit(bytes));
  }

  /**
   * Runs a function of a contract that only reads. It needs no key, and proves nothing.
   * @param contract The id of the contract.
   * @param name The function.
   * @param input At most 8,192 bytes.
   * @returns Its output, and the commit whose state it has read.
   * @throws ContractError if the function fails, or tries to write.
   * @throws NodeError as `get` does, or with "no-such-contract"; RangeError for a wrong id or name.
   * @example const { output } = await client.query(contract, "show", "7");
   */
  async query(contract: string, name: string, input: Text | Uint8Array = ""): Promise<QueryResult> {
    return query(this.#nodes, contract, name, toBytes(input));
  }

  /**
   * Shows what operations would do now. Nothing is signed or kept.
   * @param account The sender. If it is a group, they run as its proposal would.
   * @param operations As for `sign`. Those without `fuel` get what they need.
   * @param options The terms as for `sign`, and `maxFee` and `skipNotice`.
   * @returns The results, the trace, the logs and the fee, also of a failure.
   * @throws NodeError as `get` does; TypeError or RangeError as `sign` does.
   * @example const { result } = await client.dryRun(group, [{ op: "call", contract, function: "pay" }]);
   */
  async dryRun(
    account: string,
    operations: Operation[],
    options: Partial<Terms> & DryRunOptions = {},
  ): Promise<DryRun> {
    const { maxFee, skipNotice, ...terms } = options;
    const all = await this.#guardedTerms(terms, findHazards(operations, [account], terms.once));
    return runDry(this.#nodes, account, operations, all, { maxFee, skipNotice });
  }

  /**
   * Reads a contract: its code, owner and balance, and an announced upgrade.
   * @param id The id of the contract.
   * @returns Undefined if there is no such contract.
   * @throws NodeError as `get` does.
   * @example const isFixed = (await client.contract(id))?.frozen;
   */
  contract(id: string): Promise<Contract | undefined> {
    return orAbsent(this.read<Contract>(pathOfId("contracts", id)), "no-such-contract");
  }

  // ---- groups and keys ----

  /**
   * Reads a proposal. Its group and operations are checked against the id, so no node can forge them.
   * @param id The id of the proposal.
   * @returns Undefined if there is no such proposal.
   * @throws NodeError as `get` does, also if all nodes that answer forge it.
   */
  proposal(id: string): Promise<Proposal | undefined> {
    return findProposal(this.#nodes, id);
  }

  /**
   * Lists the open proposals of all groups.
   * @returns Each proposal once. The contents are not checked: call `proposal` before `approve`.
   * @throws NodeError as `get` does.
   */
  async *proposals(): AsyncGenerator<Proposal> {
    const [path, seen] = ["/v1/proposals?state=open", new Set<string>()];
    const first = await this.read<Page<"proposals", Proposal>>(path);
    for await (const proposal of this.#readPages<"proposals", Proposal>(
      "proposals",
      first,
      `${path}&`,
    )) {
      if (!seen.has(proposal.id)) yield proposal;
      seen.add(proposal.id);
    }
  }

  /**
   * Signs a transaction that proposes operations to a group, and approves them. It submits nothing.
   * @param key The key of a member.
   * @param group The id of the group.
   * @param operations What the group shall do.
   * @param terms As for `sign`. `once` and `independent` apply to the operations of the group.
   * @returns The transaction. Its member `proposal` is the id that the other members approve.
   * @throws As `sign` does; NodeError "unknown-account" if there is no such group.
   * @throws As `approve` does, for each proposal that the operations approve.
   */
  async propose(
    key: Signer,
    group: string,
    operations: Operation[],
    terms: Partial<Terms> = {},
  ): Promise<Transaction & { proposal: string }> {
    const sender = terms.account ?? key.account;
    const hazards = findHazards(operations, [sender, group], terms.once);
    this.#parts.guard.checkOpened(hazards);
    const account = await this.account(group);
    if (!account?.members)
      throw new NodeError(`there is no group ${group}`, 404, "unknown-account", true);
    const all = await this.#guardedTerms(terms, hazards);
    const { operation, id } = wrapProposal(account, operations, all);
    await checkApprovals(this.#parts, sender, approvedBy(operations));
    this.#warnOfMistakes(operations, terms);
    const outer = { ...all, once: undefined, independent: false };
    const transaction = await signTransaction(key, [operation], outer);
    await this.#warnOfWaitingApprovals(transaction);
    return { ...transaction, proposal: id };
  }

  /**
   * Reads a proposal, and signs its approval. It submits nothing.
   * @param key The key of a member.
   * @param id The id of the proposal.
   * @param terms As for `sign`.
   * @returns The transaction. After its outcome, `proposal(id)` says whether the group has acted.
   * @throws As `sign` does; NodeError "no-such-proposal".
   * @throws SealError "not-reader" if it writes a sealed head whose readers have neither the proposer
   * nor the group. The proposals that it makes or approves are checked, too.
   */
  async approve(key: Signer, id: string, terms: Partial<Terms> = {}): Promise<Transaction> {
    await checkApprovals(this.#parts, terms.account ?? key.account, [toHex(encodeId(id))]);
    return this.sign(key, [{ op: "approve", proposal: id }], terms);
  }

  /**
   * Makes the operation that gives an account a new key, with the proof of possession.
   * @param account The id of the account. It stays, so later calls need `newKey.forAccount(account)`.
   * @param newKey The new key. It signs the proof.
   * @returns The operation, for the present key or a guardian of the account to sign.
   * @throws NodeError if the genesis id is not known and no node answers.
   */
  async keyChange(account: string, newKey: Signer): Promise<TypedOperation> {
    return keyChange(await this.#findGenesisId(), account, newKey);
  }

  /**
   * Makes the operation that enrols a new account, with the proof of possession.
   * @param organisation The id of the organisation.
   * @param newKey The key of the new account. It signs the proof.
   * @returns The operation, for the organisation to sign.
   * @throws NodeError if the genesis id is not known and no node answers.
   */
  async enrolment(organisation: string, newKey: Signer): Promise<TypedOperation> {
    return enrolment(await this.#findGenesisId(), organisation, newKey);
  }

  async #findGenesisId(): Promise<string> {
    return this.#nodes.known.genesisId ?? (await findChain(this.#nodes)).genesisId;
  }

  // ---- receipts ----

  /** The trust file, with all that the client has added. */
  get trust(): Trust | undefined {
    return this.#parts.receipts.trust;
  }

  /**
   * Adds the validators and keys that the nodes can prove to `trust`, and calls `onTrust` if there
   * are any. A call for a receipt does so once an hour, and before it refuses a quorum.
   * @throws TypeError if the client has no trust file.
   * @throws NodeError if no node answers, or if the nodes list more than they prove in time. A
   * repetition goes on from what was proven.
   */
  async updateTrust(): Promise<void> {
    const update = await unlessAborted(this.#parts.receipts.updateTrust(), this.#nodes.signal);
    if (!update.isWhole) throw new NodeError(CUT_SHORT);
    if (!update.hasKeys)
      throw new NodeError("the trust may be out of date: no node has sent the keys of validators");
  }

  /**
   * Fetches the receipt of a transaction. With `trust`, a node that sends a false one is passed over.
   * @param transaction The transaction, or its id.
   * @returns The text for `verifyReceipt`.
   * @throws NodeError if no node has a true receipt within `timeoutMs`.
   */
  async receipt(transaction: string | Transaction): Promise<string> {
    const wanted =
      typeof transaction === "string"
        ? { id: transaction }
        : { id: transaction.id, bytes: transaction.bytes };
    return (await this.#parts.receipts.fetch(this.#nodes, wanted)).text;
  }

  /**
   * Like `receipt`, for the record with this key, or its absence. It is as current as a read. So
   * with fewer than three nodes, check the time that it proves.
   */
  async recordReceipt(key: Text | Uint8Array): Promise<string> {
    return (await this.#parts.receipts.fetch(this.#nodes, { key })).text;
  }

  /** Like `recordReceipt`, for the balance of an account. Verify it with `expect: { account }`. */
  async balanceReceipt(account: string): Promise<string> {
    return (await this.#parts.receipts.fetch(this.#nodes, { account })).text;
  }

  /**
   * Fetches the signed part of an executed transaction, and checks it against the id.
   * @returns The bytes that `verifyReceipt` needs for a transaction above 45,000 bytes.
   * @throws NodeError as `receipt` does.
   */
  signedPart(id: string): Promise<Uint8Array> {
    return this.#parts.receipts.signedPart(this.#nodes, id);
  }
}
