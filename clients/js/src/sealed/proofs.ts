// SPDX-License-Identifier: Apache-2.0
// Proves records and their authors by receipts (docs/spec/sealed.md, rule 1).

import { equal, type Text, toBytes } from "../bytes.js";
import { lacksTransaction } from "../contents.js";
import { isFresh, makeCurrencyCheck } from "../currency.js";
import { asFailure, demand, NodeError } from "../errors.js";
import { actorOf, type Effect } from "../operations.js";
import { type Proven, parseReceipt, prove, RETIRED, ReceiptError } from "../receipt.js";
import { queryOfSignedPart } from "../receipt_source.js";
import { pathOf, pathOfId, protectKey } from "../subject.js";
import { eraOf, type Trust } from "../trust.js";
import { type Contact, questionOfVersions, type Source } from "./source.js";

const GIVES_MAX = 64;

export type ProvenRecord = Proven & { state: "present" | "absent" };
export type PresentRecord = Proven & { state: "present" };

/** A transaction with its receipt. `signedPart` is there if the receipt has no room for it. */
export interface Evidence {
  proven: Extract<Proven, { id: string }>;
  receipt: string;
  signedPart?: Uint8Array;
}

export interface Put {
  key: Uint8Array;
  value: Uint8Array;
  author: string;
}

/** The puts that are the last write of their key. */
export function lastPuts({
  operations,
  account,
}: {
  operations: Effect[];
  account: string;
}): Put[] {
  const puts = new Map<string, Put>();
  for (const op of operations) {
    if (op.op !== "put" && op.op !== "delete") continue;
    const key = toBytes(op.key);
    puts.delete(key.join());
    if (op.op === "put")
      puts.set(key.join(), { key, value: toBytes(op.value), author: actorOf(op, account) });
  }
  return [...puts.values()];
}

export function authorOf(evidence: Evidence, key: Uint8Array, value: Uint8Array) {
  const puts = lastPuts(evidence.proven);
  return puts.find((put) => equal(put.key, key) && equal(put.value, value))?.author;
}

const gives = ({ proven }: Evidence, key: Uint8Array) =>
  proven.operations.some((op) => op.op === "give" && equal(toBytes(op.key as Text), key));

/** What `check` throws is the fault of the node that has sent the receipt. */
function judge<T>(node: Contact, check: () => T): T {
  try {
    return check();
  } catch (error) {
    const lacksQuorum = error instanceof ReceiptError && error.step === "quorum";
    const message = `the receipt of ${node.url} fails: ${(error as Error).message}`;
    throw new NodeError(message, 200, lacksQuorum ? "no-quorum" : "bad-receipt");
  }
}

export class Proofs {
  /** The values of a list often come from one transaction. */
  #last?: { evidence: Evidence; trust: Trust };

  constructor(readonly source: Source) {}

  get trust(): Trust {
    return this.source.receipts.trust as Trust; // a Collection is not opened without one
  }

  /** The newest one of the trust file. */
  get era(): number {
    const { committees } = this.trust;
    return eraOf(committees[committees.length - 1].epoch);
  }

  /** Today's validators sign every receipt on request, so an honest node needs no retired keys. */
  #prove(text: string, signedPart?: Uint8Array): Proven {
    const proven = prove(parseReceipt(text), this.trust, signedPart);
    if (proven.retired || eraOf(proven.epoch) !== this.era)
      throw new ReceiptError("quorum", RETIRED);
    demand(proven.state !== "balance", "it is about something else");
    return proven;
  }

  #fetch(node: Contact, path: string): Promise<string> {
    return node.ask({ path, wait: 2, read: (text) => text });
  }

  /**
   * A receipt that is as current as a read. Where nodes cannot agree, the newest of theirs.
   * @param since The receipt is of this commit or a later one.
   * @param fresh It is at most 2 minutes old.
   */
  async record(key: Uint8Array, { since = 0, fresh = false } = {}): Promise<ProvenRecord> {
    const { nodes } = this.source;
    const checkCurrency = await makeCurrencyCheck(nodes.careful);
    const count = nodes.all.length < 3 || nodes.stakes?.narrow ? "enough" : "one";
    const all = await this.source.gather(count, async (node) => {
      const text = await this.#fetch(node, protectKey(pathOf("receipts", key)));
      const record = judge(node, () => {
        const proven = this.#prove(text);
        demand("key" in proven && equal(toBytes(proven.key), key), "it is about something else");
        return proven;
      });
      if (record.commit_index < since)
        throw new NodeError(`${node.url} has not reached commit ${since}`, 202, "behind");
      if (fresh && !isFresh(record.timestamp_ms))
        throw new NodeError(`the receipt of ${node.url} is over 2 minutes old`, 200, "too-old");
      await checkCurrency(node, record);
      return record;
    });
    return all.reduce((newest, each) => (each.commit_index > newest.commit_index ? each : newest));
  }

  async #askEvidence(node: Contact, id: string): Promise<Evidence> {
    const path = pathOfId("transactions", id);
    const receipt = await this.#fetch(node, `${path}/receipt`);
    const signedPart = judge(node, () => lacksTransaction(parseReceipt(receipt).extra))
      ? await node.ask(queryOfSignedPart(id))
      : undefined;
    return judge(node, () => {
      const proven = this.#prove(receipt, signedPart);
      demand("id" in proven && proven.id === id, "it is about something else");
      return { proven, receipt, signedPart };
    });
  }

  async transaction(id: string): Promise<Evidence> {
    return (await this.source.gather("one", (node) => this.#askEvidence(node, id)))[0];
  }

  /** Which transaction has made this version. A cursor must not lie beyond the newest commit. */
  async #askId(node: Contact, key: Uint8Array, version: number): Promise<string> {
    const ask = async (below?: number) =>
      (await node.ask(questionOfVersions(key, below, 1))).items.at(0);
    let entry = await ask();
    if (entry && entry.version > version) entry = await ask(version + 1);
    if (entry?.version !== version)
      throw new NodeError(`${node.url} does not have version ${version}`, 202, "behind");
    if (entry.transaction) return entry.transaction;
    throw new NodeError(`${node.url} has pruned commit ${version}`, 410, "pruned");
  }

  /** The transaction that has made this version, by a PUT of this value or by a GIVE. */
  async #findWrite(key: Uint8Array, value: Uint8Array, version: number): Promise<Evidence> {
    const { trust } = this;
    const last = this.#last?.trust === trust ? this.#last.evidence : undefined;
    if (last?.proven.commit_index === version && authorOf(last, key, value)) return last;
    const [evidence] = await this.source.gather("one", async (node) => {
      const found = await this.#askEvidence(node, await this.#askId(node, key, version));
      const fits = authorOf(found, key, value) || gives(found, key);
      judge(node, () => demand(fits && found.proven.commit_index === version, "it is another one"));
      return found;
    });
    this.#last = { evidence, trust };
    return evidence;
  }

  /** Whether this account has written this version. Throws NodeError "pruned" if no node knows. */
  async isWrittenBy({ key, value, owner, version }: PresentRecord, account: string) {
    if (owner !== account) return false;
    const evidence = await this.#findWrite(toBytes(key), toBytes(value), version);
    return authorOf(evidence, toBytes(key), toBytes(value)) === account;
  }

  /**
   * The transaction that has put the value of this version, perhaps before some GIVEs.
   * Undefined: the history does not name it, as when it shares its commit with a GIVE.
   */
  async findPut(key: Uint8Array, value: Uint8Array, version: number) {
    let evidence = await this.#findWrite(key, value, version);
    if (authorOf(evidence, key, value)) return evidence;
    let count = 0;
    for await (const older of this.source.history(key, version)) {
      const hasValue = older.value === undefined ? older.given : equal(toBytes(older.value), value);
      if (!hasValue || count++ === GIVES_MAX) break;
      evidence = await this.#findWrite(key, value, older.version);
      if (authorOf(evidence, key, value)) return evidence;
    }
    return undefined;
  }
}

/** For `catch`: "pruned" is a result, and every other error goes to the caller. */
export function asPruned(error: unknown): "pruned" {
  if (asFailure(error).result !== "pruned") throw error;
  return "pruned";
}
