// SPDX-License-Identifier: Apache-2.0
// Proves records and their authors by receipts (docs/spec/sealed.md, rule 1).
import { equal, type Text, toBytes } from "../bytes.js";
import { lacksTransaction } from "../contents.js";
import { asFailure, demand, NodeError } from "../errors.js";
import type { Peer } from "../nodes.js";
import { actorOf, type Effect } from "../operations.js";
import { type Proven, parseReceipt, prove, RETIRED, ReceiptError } from "../receipt.js";
import { readSignedPart } from "../receipt_source.js";
import { pathOf, pathOfId, protectKey } from "../subject.js";
import type { Trust } from "../trust.js";
import { eraOf } from "../trust_update.js";
import { questionOfVersions, type Source } from "./source.js";

const FRESH_MS = 120_000;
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

export const isFresh = (timestampMs: number) => Date.now() - timestampMs <= FRESH_MS;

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
function judge<T>(node: Peer, check: () => T): T {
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

  #fetch(node: Peer, path: string): Promise<string> {
    return this.source.ask(node, { path, wait: 2, read: (text) => text });
  }

  /**
   * The newer of the receipts of two nodes, so that one cannot pass off an old record.
   * @param since The receipt is of this commit or a later one.
   * @param fresh It is at most 2 minutes old.
   */
  async record(key: Uint8Array, { since = 0, fresh = false } = {}): Promise<ProvenRecord> {
    const all = await this.source.gather(this.source.witnesses, async (node) => {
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
      return record;
    });
    return all.reduce((newest, each) => (each.commit_index > newest.commit_index ? each : newest));
  }

  async #askEvidence(node: Peer, id: string): Promise<Evidence> {
    const path = pathOfId("transactions", id);
    const receipt = await this.#fetch(node, `${path}/receipt`);
    const read = (text: string) => readSignedPart(id, text);
    const signedPart = judge(node, () => lacksTransaction(parseReceipt(receipt).extra))
      ? await this.source.ask(node, { path: `${path}/contents`, read })
      : undefined;
    return judge(node, () => {
      const proven = this.#prove(receipt, signedPart);
      demand("id" in proven && proven.id === id, "it is about something else");
      return { proven, receipt, signedPart };
    });
  }

  async transaction(id: string): Promise<Evidence> {
    return (await this.source.gather(1, (node) => this.#askEvidence(node, id)))[0];
  }

  /** Which transaction has made this version. A cursor must not lie beyond the newest commit. */
  async #askId(node: Peer, key: Uint8Array, version: number): Promise<string> {
    const ask = async (below?: number) =>
      (await this.source.ask(node, questionOfVersions(key, below, 1))).items.at(0);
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
    const [evidence] = await this.source.gather(1, async (node) => {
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
