// SPDX-License-Identifier: Apache-2.0
// Fetches receipts from the nodes, and keeps the trust file that checks them up to date.
import { fromHex, parseJson } from "./bytes.js";
import { lacksTransaction, subjectOf } from "./contents.js";
import { demand, NodeError } from "./errors.js";
import { type Nodes, pause } from "./nodes.js";
import { askNodes } from "./reads.js";
import { parseReceipt, prove, ReceiptError } from "./receipt.js";
import { pathOfId, protectKey } from "./subject.js";
import { decodeSignedPart, encodeSignedPart, type TransactionJson } from "./transaction.js";
import { type Trust, writeTrust } from "./trust.js";
import { updateTrust } from "./trust_update.js";

const HOUR_MS = 3_600_000;
export const UPDATES_MAX = 3; // for one receipt

type Subject = ReturnType<typeof subjectOf>;

/** Reads the answer of GET /v1/transactions/{id}/contents. */
export function readSignedPart(id: string, text: string): Uint8Array {
  const { binary, transaction } = parseJson<{ binary?: string; transaction: TransactionJson }>(
    text,
  );
  const bytes = binary ? fromHex(binary) : encodeSignedPart(transaction);
  const [decoded, signature] = decodeSignedPart(bytes);
  demand(decoded.id === id.toLowerCase(), "it sends another transaction");
  return bytes.subarray(0, bytes.length - signature.rest.length);
}

export class ReceiptSource {
  #update?: Promise<void>;
  #updatedAt = performance.now();

  constructor(
    readonly nodes: Nodes,
    readonly timeoutMs: number,
    public trust?: Trust,
    readonly onTrust?: (file: string) => unknown,
  ) {}

  updateTrust(): Promise<void> {
    this.#update ??= this.#runUpdate().finally(() => {
      this.#update = undefined;
      this.#updatedAt = performance.now();
    });
    return this.#update;
  }

  async updateOldTrust(): Promise<void> {
    if (this.trust && performance.now() > this.#updatedAt + HOUR_MS) await this.updateTrust();
  }

  async #runUpdate(): Promise<void> {
    const known = this.trust;
    if (!known) throw new TypeError("this client has no trust file");
    const trust = await updateTrust(this.nodes, known, this.timeoutMs);
    if (writeTrust(trust) !== writeTrust(known)) await this.onTrust?.(writeTrust(trust));
    this.trust = trust;
  }

  signedPart(id: string): Promise<Uint8Array> {
    const read = (text: string) => readSignedPart(id, text);
    return this.#askPatiently(`${pathOfId("transactions", id)}/contents`, read, true);
  }

  /** New validators may have signed it. Their certificate can come some seconds later. */
  async fetch(path: string, wanted: Subject, transaction?: Uint8Array): Promise<string> {
    await this.updateOldTrust();
    for (let updates = 0; ; updates++) {
      const failures: unknown[] = [];
      const read = (text: string) => this.#check(text, wanted, transaction, failures);
      try {
        const receipt = await this.#askPatiently(protectKey(path), read, false);
        return receipt ?? (await this.fetch(path, wanted, await this.signedPart(wanted.id ?? "")));
      } catch (error) {
        const lacksQuorum = failures.some(
          (each) => each instanceof ReceiptError && each.step === "quorum",
        );
        if (!(error instanceof NodeError) || !lacksQuorum || updates === UPDATES_MAX) throw error;
      }
      await pause(updates * 500);
      await this.updateTrust();
    }
  }

  /** Undefined: it needs the transaction. */
  #check(
    text: string,
    wanted: Subject,
    transaction: Uint8Array | undefined,
    failures: unknown[],
  ): string | undefined {
    try {
      const parts = parseReceipt(text);
      demand(
        JSON.stringify(subjectOf(parts.extra)) === JSON.stringify(wanted),
        "it is about something else",
      );
      if (this.trust && !transaction && lacksTransaction(parts.extra)) return undefined;
      if (this.trust) prove(parts, this.trust, transaction);
      return text;
    } catch (error) {
      failures.push(error);
      const why = (error as Error).message;
      throw new NodeError(`a node's receipt fails: ${why}`, 200, "bad-receipt");
    }
  }

  #askPatiently<T>(path: string, read: (text: string) => T, isFixed: boolean): Promise<T> {
    const patientUntil = performance.now() + this.timeoutMs;
    return askNodes(this.nodes, { path, wait: 2, read, isFixed, doubts: true, patientUntil });
  }
}
