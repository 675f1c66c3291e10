// SPDX-License-Identifier: Apache-2.0
// The writes of proven transactions that a list has not reached yet. With them, a list fetches each
// transaction once, in whichever order the rows were written (docs/spec/sealed.md, Lists).
import { sha256 } from "@noble/hashes/sha2.js";
import { toBytes, toHex } from "../bytes.js";
import { hashOf } from "./formats.js";
import { type Place, Spill } from "./spill.js";

export const LIMITS = {
  writes: 500_000, // of further ones it keeps only fingerprints
  fingerprints: 16_000_000, // then it forgets these
  valueBytes: 128 << 20, // further values wait in a temporary file
};

/** `value` is missing if the cache had no room for it. */
export interface CachedPut {
  author: string;
  value?: Uint8Array;
}

const nameOf = (commit: number, key: Uint8Array, detail: string) =>
  String.fromCharCode(...sha256(toBytes(`${commit} ${toHex(key)} ${detail}`)));

/** A set of names that takes 16 bytes for each. Two further bytes choose its bucket. */
class Fingerprints {
  readonly #buckets = new Map<string, string>();
  #count = 0;

  add(name: string): void {
    if (++this.#count % LIMITS.fingerprints === 0) this.#buckets.clear();
    const bucket = name.slice(0, 2);
    // With `+` the engine would keep each part as an object of its own.
    this.#buckets.set(bucket, [this.#buckets.get(bucket), name.slice(2, 18)].join(""));
  }

  has(name: string): boolean {
    return this.#buckets.get(name.slice(0, 2))?.includes(name.slice(2, 18)) ?? false;
  }
}

/** A list has each record once, so an entry is removed when it is used. */
export class WriteCache {
  readonly #puts = new Map<string, CachedPut & { place?: Place }>();
  readonly #fingerprints = new Fingerprints();
  readonly #spill = new Spill();
  #valueBytes = 0;

  close(): void {
    this.#spill.clear();
  }

  addPut(commit: number, key: Uint8Array, value: Uint8Array, author: string): void {
    const name = nameOf(commit, key, hashOf(value));
    if (this.#puts.has(name)) return;
    if (this.#puts.size >= LIMITS.writes) {
      this.#fingerprints.add(nameOf(commit, key, hashOf(value) + author));
      return;
    }
    const fits = this.#valueBytes + value.length <= LIMITS.valueBytes;
    this.#puts.set(name, fits ? { author, value } : { author, place: this.#spill.write(value) });
    if (fits) this.#valueBytes += value.length;
  }

  /** A fingerprint can only confirm an `author`. */
  takePut(commit: number, key: Uint8Array, valueHash: string, author = ""): CachedPut | undefined {
    const name = nameOf(commit, key, valueHash);
    const put = this.#puts.get(name);
    if (!put && author && this.#fingerprints.has(nameOf(commit, key, valueHash + author)))
      return { author };
    this.#puts.delete(name);
    if (put?.place) return { author: put.author, value: this.#spill.read(put.place, valueHash) };
    this.#valueBytes -= put?.value?.length ?? 0;
    return put;
  }

  addGive(commit: number, key: Uint8Array, transaction: string): void {
    this.#fingerprints.add(nameOf(commit, key, transaction));
    this.#fingerprints.add(nameOf(commit, key, ""));
  }

  /** Without a transaction, any of that commit counts. */
  knowsGive(commit: number, key: Uint8Array, transaction = ""): boolean {
    return this.#fingerprints.has(nameOf(commit, key, transaction));
  }
}
