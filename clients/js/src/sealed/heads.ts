// SPDX-License-Identifier: Apache-2.0
// Proves the head of a collection for a reader, a writer or the manager, and remembers the last one
// (docs/spec/sealed.md, rules 2, 3, 5, 8 and 9).

import { decodeFile, equal, fromHex, toBytes, toHex } from "../bytes.js";
import { isFresh } from "../currency.js";
import { asFailure, demand } from "../errors.js";
import { SealError } from "../seal_guard.js";
import type { LedgerRecord } from "../types.js";
import { decodeHead, encodeHead, type Head, keyOfHead, type Pins, writePins } from "./formats.js";
import { asPruned, type PresentRecord, type Proofs } from "./proofs.js";

const FORMAT = "creto-seal-head-1";

/** A head, and the version of its record. */
export type StoredHead = Head & { version: number };

export interface HeadOptions {
  remembered?: string | Uint8Array;
  onHead?: (remembered: string) => unknown;
  unproven?: boolean;
}

const isSame = (a: Head, b: Head) => equal(encodeHead(a), encodeHead(b));

function goesBack(head: Head, known?: Head): boolean {
  if (!known || head.era !== known.era) return head.era < (known?.era ?? 0);
  return head.generation <= known.generation && !isSame(head, known);
}

function readRemembered(text: string | Uint8Array, pins: Pins): StoredHead {
  try {
    const { format, genesis_id, name, manager, version, head } = JSON.parse(decodeFile(text));
    demand(format === FORMAT && Number.isSafeInteger(version) && version > 0, "another format");
    demand(writePins({ genesis_id, name, manager }) === writePins(pins), "another collection");
    return { ...decodeHead(fromHex(head)), version };
  } catch {
    throw new TypeError("remembered is not what onHead has given for this collection");
  }
}

export class Heads {
  /** The last proven head. It never goes back. */
  known?: StoredHead;
  /** What a writer may use without another receipt, and the time of its receipt. */
  #usable?: { head: StoredHead; timestampMs: number };
  readonly #key: Uint8Array;

  constructor(
    readonly proofs: Proofs,
    readonly pins: Pins,
    readonly options: HeadOptions,
  ) {
    this.#key = toBytes(keyOfHead(pins));
    if (options.remembered !== undefined) this.known = readRemembered(options.remembered, pins);
  }

  /** The head as of `commit`, which is `since` or later. */
  async forReader(since = 0): Promise<{ head: StoredHead; commit: number }> {
    if (!this.options.unproven) {
      const { head, record } = await this.#prove(since, false, false);
      return { head: this.#need(head), commit: record.commit_index };
    }
    const record = await this.proofs.source.get(this.#key);
    const head = record && { ...decodeHead(toBytes(record.value)), version: record.version };
    return { head: this.#need(head), commit: Number.POSITIVE_INFINITY };
  }

  /** The head that a writer has proven last, if that is still usable. */
  async forWriter(): Promise<StoredHead> {
    return (await this.#findUsable()) ?? this.proveForWriter();
  }

  async proveForWriter(since = 0): Promise<StoredHead> {
    this.#usable = undefined;
    const { head: found, record, known } = await this.#prove(since, true, false);
    const head = this.#need(found);
    if (head.era !== this.proofs.era)
      throw new SealError(
        "other-era",
        "the head is not of the chain's era; the manager must renew it",
      );
    if (goesBack(head, known)) throw this.#wentBack();
    this.#usable = { head, timestampMs: record.timestamp_ms };
    return head;
  }

  /** `undone` is the remembered head, if a recovery has undone it. */
  async forManager(since = 0): Promise<{ head?: StoredHead; undone?: Head }> {
    const { head, known } = await this.#prove(since, true, Boolean(this.options.unproven));
    if (head && head.era > this.proofs.era)
      throw new SealError("other-era", "the head is of a later era; run 'creto trust update'");
    if (!known || (head && !goesBack(head, known))) return { head };
    if (known.era >= this.proofs.era) throw this.#wentBack();
    return { head, undone: known };
  }

  #need(head?: StoredHead): StoredHead {
    if (!head) throw new SealError("no-head", `the collection ${this.pins.name} does not exist`);
    return head;
  }

  #wentBack(): SealError {
    const { generation } = this.known as Head;
    return new SealError(
      "went-back",
      `the head does not follow generation ${generation}, which was proven`,
    );
  }

  /** A node that hides a new head only delays it: the CHECK fails, and the receipt gets too old. */
  async #findUsable(): Promise<StoredHead | undefined> {
    const usable = this.#usable;
    if (!usable) return undefined;
    const shown = await this.proofs.source.glance(this.#key).catch(asFailure);
    const { head, timestampMs } = usable;
    const isCurrent = [shown as LedgerRecord, this.known].every(
      (each) => each?.version === head.version,
    );
    return isCurrent && isFresh(timestampMs) && head.era === this.proofs.era ? head : undefined;
  }

  /** `known` is what was remembered before the receipt was requested. */
  async #prove(since: number, fresh: boolean, takesOwner: boolean) {
    const { known } = this;
    // After a recovery, the chain can be shorter than the remembered version.
    const least = Math.max(since, known?.era === this.proofs.era ? known.version : 0);
    const record = await this.proofs.record(this.#key, { since: least, fresh });
    const head = record.state === "present" ? await this.#take(record, takesOwner) : undefined;
    return { head, known, record };
  }

  async #take(record: PresentRecord, takesOwner: boolean): Promise<StoredHead> {
    const { proofs, known, pins } = this;
    const [value, version] = [toBytes(record.value), record.version];
    if (known?.version === version && equal(encodeHead(known), value)) return known;
    const written = proofs.isWrittenBy(record, pins.manager);
    const verdict = await (takesOwner ? written.catch(asPruned) : written);
    if (!verdict)
      throw new SealError("not-manager", `the manager has not written the head of ${pins.name}`);
    const head = { ...decodeHead(value), version };
    if (verdict !== "pruned") await this.#remember(head);
    return head;
  }

  async #remember(head: StoredHead): Promise<void> {
    if (goesBack(head, this.known) || head.era > this.proofs.era) return;
    this.known = head;
    const file = {
      format: FORMAT,
      ...this.pins,
      version: head.version,
      head: toHex(encodeHead(head)),
    };
    await this.options.onHead?.(`${JSON.stringify(file)}\n`);
  }
}
