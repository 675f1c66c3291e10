// SPDX-License-Identifier: Apache-2.0
// The writes of proven transactions that a list has not reached yet. With them, a list fetches each
// transaction once, in whichever order the rows were written (docs/spec/sealed.md, Lists).
import { sha256 } from "@noble/hashes/sha2.js";
import { toBytes, toHex } from "../bytes.js";
import { hashOf } from "./formats.js";
import { type Place, Spill } from "./spill.js";

export const LIMITS = {
  writes: 500_000, // then the cache starts over
  valueBytes: 128 << 20, // further values wait in a temporary file
};

/** `value` is missing if the cache had no room for it. */
export interface CachedPut {
  author: string;
  value?: Uint8Array;
}

const nameOf = (commit: number, key: Uint8Array, detail: string) =>
  String.fromCharCode(...sha256(toBytes(`${commit} ${toHex(key)} ${detail}`)));

/** A list has each record once, so an entry is removed when it is used. */
export class WriteCache {
  readonly #puts = new Map<string, CachedPut & { place?: Place }>();
  readonly #gives = new Set<string>();
  readonly #spill = new Spill();
  #valueBytes = 0;

  #makeRoom(): void {
    if (this.#puts.size + this.#gives.size >= LIMITS.writes) this.clear();
  }

  /** It also closes the file. */
  clear(): void {
    this.#spill.clear();
    this.#puts.clear();
    this.#gives.clear();
    this.#valueBytes = 0;
  }

  addPut(commit: number, key: Uint8Array, value: Uint8Array, author: string): void {
    const name = nameOf(commit, key, hashOf(value));
    if (this.#puts.has(name)) return;
    this.#makeRoom();
    const fits = this.#valueBytes + value.length <= LIMITS.valueBytes;
    this.#puts.set(name, fits ? { author, value } : { author, place: this.#spill.write(value) });
    if (fits) this.#valueBytes += value.length;
  }

  takePut(commit: number, key: Uint8Array, valueHash: string): CachedPut | undefined {
    const name = nameOf(commit, key, valueHash);
    const put = this.#puts.get(name);
    this.#puts.delete(name);
    if (put?.place) return { author: put.author, value: this.#spill.read(put.place, valueHash) };
    this.#valueBytes -= put?.value?.length ?? 0;
    return put;
  }

  addGive(commit: number, key: Uint8Array, transaction: string): void {
    this.#makeRoom();
    this.#gives.add(nameOf(commit, key, transaction));
  }

  takeGive(commit: number, key: Uint8Array, transaction: string): boolean {
    return this.#gives.delete(nameOf(commit, key, transaction));
  }
}
