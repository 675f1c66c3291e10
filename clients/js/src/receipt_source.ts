// SPDX-License-Identifier: Apache-2.0
// Fetches receipts from the nodes, and keeps the trust file that checks them up to date.
import { type Text, toBytes, toHex } from "./bytes.js";
import { lacksTransaction, readContents, resultsOf, subjectOf } from "./contents.js";
import { isFresh, makeCurrencyCheck } from "./currency.js";
import { asFailure, demand, mostTelling, NodeError } from "./errors.js";
import type { Nodes, Peer } from "./nodes.js";
import { type Outcome, outcomeOf } from "./outcomes.js";
import { poll, type Survey } from "./poll.js";
import { NO_OUTCOME } from "./reads.js";
import {
  type Proven,
  type ProvenBalance,
  type ProvenContract,
  parseReceipt,
  prove,
  RETIRED,
  ReceiptError,
} from "./receipt.js";
import type { Json } from "./shape.js";
import { pathOf, pathOfId, protectKey } from "./subject.js";
import { RESULTS } from "./tables.js";
import { pause, unlessAborted } from "./tasks.js";
import { checkContents, isIndependent, type Transaction } from "./transaction.js";
import { eraOf, type Trust, writeTrust } from "./trust.js";
import { type Update, updateTrust } from "./trust_update.js";
import type { LedgerRecord } from "./types.js";

const HOUR_MS = 3_600_000;
export const UPDATES_MAX = 3; // for one receipt

/** The transaction, if the caller has it, is needed above 45,000 bytes. */
export type Wanted =
  { id: string; bytes?: Uint8Array } | { key: Text | Uint8Array } | { account: string };

/** `proven` needs a trust file. */
type Fetched = {
  text: string;
  extra: Uint8Array;
  proven?: Proven | ProvenBalance | ProvenContract;
};

function locate(wanted: Wanted): [path: string, subject: ReturnType<typeof subjectOf>] {
  if ("key" in wanted)
    return [protectKey(pathOf("receipts", wanted.key)), { key: toHex(toBytes(wanted.key)) }];
  if ("id" in wanted)
    return [`${pathOfId("transactions", wanted.id)}/receipt`, { id: wanted.id.toLowerCase() }];
  return [
    `${pathOfId("accounts", wanted.account)}/receipt`,
    { account: wanted.account.toLowerCase() },
  ];
}

export function queryOfSignedPart(id: string) {
  const read = (_: string, json: Json) => checkContents(id, json);
  return { path: `${pathOfId("transactions", id)}/contents`, wait: 2, read };
}

/** What `check` throws is the fault of the node that has sent the receipt. */
function judge<T>(node: Peer, check: () => T): T {
  try {
    return check();
  } catch (cause) {
    node.note("failure", performance.now());
    const message = `a node's receipt fails: ${(cause as Error).message} (${node.url})`;
    throw new NodeError(message, 200, "bad-receipt", false, { cause });
  }
}

const hasNoQuorum = ({ cause }: NodeError) =>
  cause instanceof ReceiptError && cause.step === "quorum";

export class ReceiptSource {
  #update?: { done: Promise<Update>; withKeys: boolean };
  #updatedAt = performance.now();

  constructor(
    readonly nodes: Nodes,
    readonly timeoutMs: number,
    public trust?: Trust,
    readonly onTrust?: (file: string) => unknown,
  ) {}

  /** One update runs at a time. Stakes need no keys. */
  async updateTrust(withKeys = true): Promise<Update> {
    while (withKeys && this.#update?.withKeys === false) await this.#update.done;
    const end = () => {
      this.#update = undefined;
      if (withKeys) this.#updatedAt = performance.now();
    };
    this.#update ??= { withKeys, done: this.#runUpdate(withKeys).finally(end) };
    return this.#update.done;
  }

  async updateOldTrust(signal?: AbortSignal): Promise<void> {
    if (this.trust && performance.now() > this.#updatedAt + HOUR_MS)
      await unlessAborted(this.updateTrust(), signal);
  }

  async #runUpdate(withKeys: boolean): Promise<Update> {
    const known = this.trust;
    if (!known) throw new TypeError("this client has no trust file");
    const update = await updateTrust(this.nodes, known, this.timeoutMs, withKeys);
    const { trust } = update;
    if (writeTrust(trust) !== writeTrust(known)) await this.onTrust?.(writeTrust(trust));
    this.trust = trust;
    return update;
  }

  /** No problem that a node reports ends the search: another node may have the proof. */
  async #search<T>(nodes: Nodes, survey: Survey<T>): Promise<T> {
    const deadline = performance.now() + this.timeoutMs;
    for (let updates = 0; ;) {
      const { chosen, errors } = await poll(nodes, { ...survey, isSingle: true });
      if (chosen) nodes.warnAbout([chosen]);
      if (chosen) return chosen.value as T;
      const answers = errors.filter(({ status }) => status > 0);
      const mayPass = (answers.length > 0 ? answers : errors).some((each) => each.isTransient);
      // New validators may have signed it. Their certificate can come some seconds later.
      if (errors.some(hasNoQuorum) && updates < UPDATES_MAX) {
        await pause(updates++ * 500);
        await unlessAborted(this.updateTrust(), nodes.signal);
      } else if (mayPass && performance.now() < deadline) {
        await pause(250);
      } else {
        const failure = mostTelling(errors);
        const doubt = `only stale nodes (${failure.stale}) answer, so they may not know it yet`;
        nodes.warnings.set(
          "stale absence",
          NO_OUTCOME.includes(failure.result) && failure.stale && doubt,
        );
        throw failure;
      }
    }
  }

  signedPart(nodes: Nodes, id: string): Promise<Uint8Array> {
    const hear = async (asker: Nodes, node: Peer) => {
      return { ...(await asker.hear(node, queryOfSignedPart(id))), stale: undefined };
    };
    return this.#search(nodes, { hear });
  }

  async fetch(nodes: Nodes, wanted: Wanted): Promise<Fetched> {
    const [path, subject] = locate(wanted);
    await this.updateOldTrust(nodes.signal);
    const checkCurrency = subject.id ? undefined : await makeCurrencyCheck(nodes);
    const check = async (asker: Nodes, node: Peer, text: string): Promise<Fetched> => {
      const parts = judge(node, () => parseReceipt(text));
      const [{ extra }, { trust }] = [parts, this];
      const isWanted = () => JSON.stringify(subjectOf(extra)) === JSON.stringify(subject);
      judge(node, () => demand(isWanted(), "it is about something else"));
      let bytes = "id" in wanted ? wanted.bytes : undefined;
      if (trust && subject.id && judge(node, () => lacksTransaction(extra)))
        bytes ??= await this.signedPart(asker, subject.id);
      const proven = trust && judge(node, () => prove(parts, trust, bytes));
      // A thief of retired keys could name any commit, and today's validators sign on request.
      if (nodes.stakes) judge(node, () => demand(!proven?.retired, RETIRED));
      await checkCurrency?.(node, proven ?? judge(node, () => readContents(extra)));
      return { text, extra, proven };
    };
    const hear = async (asker: Nodes, node: Peer) => {
      const { value = "", ...reply } = await asker.hear(node, { path, wait: 2, read: String });
      const found = reply.error ?? (await check(asker, node, value).catch(asFailure));
      return found instanceof NodeError ? { ...reply, error: found } : { ...reply, value: found };
    };
    const fetched = await this.#search<Fetched>(nodes, { hear });
    if (nodes.stakes?.narrow && fetched.proven) this.#noteProven(fetched.proven);
    return fetched;
  }

  // ---- what a context with too few URLs takes from receipts ----

  #noteProven(proven: Proven | ProvenBalance | ProvenContract): void {
    const { known, floor, warnings } = this.nodes;
    known.floor = { era: eraOf(proven.epoch), commit: Math.max(floor.commit, proven.commit_index) };
    const isOld = !isFresh(proven.timestamp_ms) && "the newest receipt is over 2 minutes old";
    if (!("id" in proven)) warnings.set("old receipt", isOld);
  }

  async outcome(nodes: Nodes, id: string, tx?: Transaction): Promise<Outcome> {
    const { proven, extra } = await this.fetch(nodes, { id, bytes: tx?.bytes });
    const { state, result, commit_index, position, trace } = proven as Extract<
      Proven,
      { id: string }
    >;
    const hasResults = !tx || result === "check-failed" || (state === "final" && isIndependent(tx));
    const operations = Array.from(resultsOf(extra), (code) => RESULTS[code] ?? "unknown");
    const json = { id, state, result, commit_index, position, ...(hasResults && { operations }) };
    return { ...(outcomeOf(id, json) as Outcome), ...(trace && { trace }) };
  }

  async record(nodes: Nodes, key: Text | Uint8Array): Promise<LedgerRecord | undefined> {
    const { proven } = await this.fetch(nodes, { key });
    if (proven?.state !== "present") return undefined;
    return { key: proven.key, value: proven.value, owner: proven.owner, version: proven.version };
  }

  async balance(nodes: Nodes, account: string): Promise<bigint> {
    return ((await this.fetch(nodes, { account })).proven as ProvenBalance).balance;
  }
}
