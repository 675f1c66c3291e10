// SPDX-License-Identifier: Apache-2.0
// Opens the values of a collection (docs/spec/sealed.md, rules 8 and 9).
import { type Text, toBytes, toText } from "../bytes.js";
import { hasAgeHeader } from "../seal_guard.js";
import type { LedgerRecord, RecordVersion } from "../types.js";
import { decrypt } from "./age.js";
import { bindingOf, skipBinding, unbind } from "./formats.js";
import type { Generation, Generations } from "./generations.js";
import type { Heads } from "./heads.js";
import { asPruned, type Evidence, type Put, valueHashOf } from "./proofs.js";
import type { WriteCache } from "./write_cache.js";

/**
 * - "not-sealed": the value is not an age file of the right kind.
 * - "no-key": it is not sealed to a generation that this reader has.
 * - "damaged": its payload does not verify.
 * - "binding": it was sealed for another sender, key or chain; so it may be a copy.
 * - "no-author": the history does not name its PUT.
 * - "pruned": no node has the receipt of its PUT. It may open with `unproven`.
 */
export type Unreadable = "not-sealed" | "no-key" | "damaged" | "binding" | "no-author" | "pruned";

/** It has one of `value`, `unreadable` and `deleted`. */
export interface SealedValue {
  key: Text;
  /** The commit that has made this version of the record. */
  version: number;
  value?: Text;
  unreadable?: Unreadable;
  deleted?: true;
  /** Who has put the value. With `unproven` it is only the word of the nodes. */
  sender?: string;
  /** With `unproven`: the nodes name no sender. The value may be a copy of another record. */
  sender_unknown?: true;
  unproven?: true;
}

/** A value with what its disclosure needs. */
export interface Opened {
  result: SealedValue;
  fileKey?: Uint8Array;
  evidence?: Evidence;
}

/** Opens the values of one call. */
export class Opener {
  /** The newest commit for which this call has looked for new generations and grants. */
  #searchedFor = 0;

  constructor(
    readonly heads: Heads,
    readonly generations: Generations,
    readonly unproven: boolean,
  ) {}

  async openVersion(
    key: Uint8Array,
    entry: RecordVersion | LedgerRecord,
    cache?: WriteCache,
  ): Promise<Opened> {
    const { version, owner, writer } = entry;
    const place = { key: toText(key), version, ...(this.unproven && { unproven: true as const }) };
    const fail = (unreadable: Unreadable) => ({ result: { ...place, unreadable } });
    if ("deleted" in entry && entry.deleted) return { result: { ...place, deleted: true } };
    const hash = valueHashOf(entry);
    if (hash === undefined || owner === undefined) return fail("pruned");
    const value = entry.value === undefined ? undefined : toBytes(entry.value);
    if (this.unproven && value)
      return this.openPut({ key, value, author: writer ?? owner }, version, !writer);
    const put = await this.heads.proofs
      .findPut({ key, hash, version, value, owner, writer }, cache)
      .catch(asPruned);
    if (put === "pruned") return fail("pruned");
    if (!put) return fail("no-author");
    return { ...(await this.openPut(put, version)), evidence: put.evidence };
  }

  /** `isGuess`: the author is only the owner, who may have been given the record. */
  async openPut(
    { key, value: file, author }: Put,
    version: number,
    isGuess = false,
  ): Promise<Opened> {
    const unproven = this.unproven && { unproven: true as const };
    const place = { key: toText(key), version, sender: author, ...unproven };
    const fail = (unreadable: Unreadable) => ({ result: { ...place, unreadable } });
    if (!hasAgeHeader(file)) return fail("not-sealed");
    const fileKey = await this.#findFileKey(file, version);
    if (!fileKey) return fail("no-key");
    const plaintext = await decrypt(fileKey, file);
    if (!plaintext) return fail("damaged");
    const value = unbind(plaintext, bindingOf(this.heads.pins.genesis_id, author, key));
    if (value) return { result: { ...place, value: toText(value) }, fileKey };
    const unbound = isGuess && skipBinding(plaintext);
    if (!unbound) return fail("binding");
    return {
      result: {
        key: place.key,
        version,
        ...unproven,
        sender_unknown: true,
        value: toText(unbound),
      },
    };
  }

  async #findFileKey(file: Uint8Array, version: number): Promise<Uint8Array | undefined> {
    const tried = this.generations.newest;
    const fileKey = await unwrapByAny(tried, file);
    if (fileKey || version <= this.#searchedFor) return fileKey;
    const { head, commit } = await this.heads.forReader(version);
    const found = await this.generations.find(head);
    this.#searchedFor = commit;
    const isNew = ({ identity }: Generation) => !tried.some((each) => each.identity === identity);
    return unwrapByAny(found.filter(isNew), file);
  }
}

async function unwrapByAny(generations: Generation[], file: Uint8Array) {
  for (const { identity } of generations) {
    const fileKey = await identity.unwrap(file);
    if (fileKey) return fileKey;
  }
  return undefined;
}
