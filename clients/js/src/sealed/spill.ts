// SPDX-License-Identifier: Apache-2.0
// A temporary file without a name, for values that a list cannot keep in memory. It has only what
// the ledger shows to everybody. A failure, as in a browser, only costs requests.
import { builtin } from "../platform.js";
import { hashOf } from "./formats.js";

const BYTES_MAX = 2000 << 20;

export interface Place {
  start: number;
  size: number;
}

export class Spill {
  #file?: number;
  #end = 0;

  write(value: Uint8Array): Place | undefined {
    const place = { start: this.#end, size: value.length };
    if (place.start + place.size > BYTES_MAX) return undefined;
    try {
      const { openSync, unlinkSync, writeSync } = builtin("node:fs");
      if (this.#file === undefined) {
        const path = `${builtin("node:os").tmpdir()}/creto.${crypto.randomUUID()}`;
        this.#file = openSync(path, "wx+", 0o600);
        unlinkSync(path);
      }
      writeSync(this.#file, value, 0, place.size, place.start);
    } catch {
      return undefined;
    }
    this.#end += place.size;
    return place;
  }

  read({ start, size }: Place, hash: string): Uint8Array | undefined {
    const value = new Uint8Array(size);
    try {
      builtin("node:fs").readSync(this.#file as number, value, 0, size, start);
    } catch {
      return undefined;
    }
    return hashOf(value) === hash ? value : undefined;
  }

  clear(): void {
    if (this.#file !== undefined) builtin("node:fs").closeSync(this.#file);
    [this.#file, this.#end] = [undefined, 0];
  }
}
