// SPDX-License-Identifier: Apache-2.0
// What an attestor has proven beyond its trust file. Without this, each start would verify all
// changes of the validators again, and would believe keys that have long been retired.
import { createHash } from "node:crypto";
import { existsSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type Client, type Trust, writeTrust } from "./creto.js";

const DIGEST_DIGITS = 64;

/** The file has a line with a digest, and then a trust file. */
export class TrustCache {
  readonly #path: string;
  readonly #given: string;
  #saved?: Trust;

  /** `client` has the trust file of the operator, and has asked no node yet. */
  constructor(folder: string, client: Client) {
    this.#path = join(folder, "trust.cache");
    this.#given = writeTrust(client.trust as Trust);
  }

  #digestOf(file: string | Uint8Array): string {
    return createHash("sha256").update(this.#given).update(file).digest("hex");
  }

  /** Undefined: it is missing or damaged, or the operator has given another trust file since. */
  read(): Uint8Array | undefined {
    if (!existsSync(this.#path)) return undefined;
    const bytes = readFileSync(this.#path);
    const file = bytes.subarray(DIGEST_DIGITS + 1);
    return bytes.toString("utf8", 0, DIGEST_DIGITS) === this.#digestOf(file) ? file : undefined;
  }

  save({ trust }: Client): void {
    if (!trust || trust === this.#saved) return;
    const file = writeTrust(trust);
    writeFileSync(`${this.#path}.new`, `${this.#digestOf(file)}\n${file}`, { flush: true });
    renameSync(`${this.#path}.new`, this.#path);
    this.#saved = trust;
  }
}
