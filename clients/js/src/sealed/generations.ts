// SPDX-License-Identifier: Apache-2.0
// Finds the identities of the generations that count (docs/spec/sealed.md, rule 8).
import { toBytes, toHex } from "../bytes.js";
import { decrypt } from "./age.js";
import { type Head, hashOf, type Pins, prefixOfGrants, prefixOfLinks } from "./formats.js";
import { Identity } from "./identity.js";
import type { Listed, Source } from "./source.js";

const GRANT_BYTES = 1737;

export interface Generation {
  number: number;
  identity: Identity;
}

async function openGrant(reader: Identity, grant: Uint8Array): Promise<Identity | undefined> {
  const fileKey = await reader.unwrap(grant);
  const text = fileKey && (await decrypt(fileKey, grant));
  return text && (await Identity.fromFile(text).catch(() => []))[0];
}

export class Generations {
  /** What `find` has returned last. */
  newest: Generation[] = [];
  /** The links by their hashes, and the identities of generations by their key hashes. */
  readonly #links = new Map<string, Uint8Array>();
  readonly #opened = new Map<string, Identity>();

  constructor(
    readonly source: Source,
    readonly pins: Pins,
    readonly readers: Identity[],
  ) {}

  /** Those up to this head that the readers can open, the newest first. */
  async find(head: Head): Promise<Generation[]> {
    if (this.#followLinks(head).size < head.generation) await this.#fetchLinks(head);
    const hashes = this.#followLinks(head);
    const missing = new Map([...hashes].filter(([, hash]) => !this.#opened.has(hash)));
    for (const reader of this.readers) {
      if (missing.size === 0) break;
      for (const grants of await this.source.lists(prefixOfGrants(this.pins, reader.keyHash)))
        if (missing.size > 0) await this.#openGrants(reader, grants, missing);
    }
    this.newest = [...hashes].flatMap(([number, hash]) => {
      const identity = this.#opened.get(hash);
      return identity ? [{ number, identity }] : [];
    });
    return this.newest;
  }

  /** The key hash of each generation, from the head back to the first link that is missing. */
  #followLinks({ generation, previous, recipient }: Head, links = this.#links) {
    const hashes = new Map([[generation, hashOf(recipient)]]);
    let link = links.get(previous);
    for (let number = generation - 1; link && number > 0; number--) {
      hashes.set(number, toHex(link.subarray(32)));
      this.#links.set(hashOf(link), link);
      link = links.get(toHex(link.subarray(0, 32)));
    }
    return hashes;
  }

  /** Keeps only the links that count. */
  async #fetchLinks(head: Head): Promise<void> {
    const links = new Map(this.#links);
    for (const list of await this.source.lists(prefixOfLinks(this.pins))) {
      for await (const { value } of list) {
        const link = toBytes(value);
        if (link.length === 64) links.set(hashOf(link), link);
      }
      if (this.#followLinks(head, links).size === head.generation) return;
    }
  }

  async #openGrants(reader: Identity, grants: Listed, missing: Map<number, string>) {
    for await (const { key, value } of grants) {
      const [number, grant] = [Number(String(key).split("/").at(-2)), toBytes(value)];
      if (!missing.has(number) || grant.length !== GRANT_BYTES) continue;
      const identity = await openGrant(reader, grant);
      if (identity && identity.keyHash === missing.get(number)) {
        this.#opened.set(identity.keyHash, identity);
        missing.delete(number);
        if (missing.size === 0) return;
      }
    }
  }
}
