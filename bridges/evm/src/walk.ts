// SPDX-License-Identifier: Apache-2.0
// Goes through the records below a folder of the bridge in steps, with one page in memory.
import type { Bridge } from "./bridge.js";

interface Page {
  records: { key: string; version: number }[];
  next?: string;
}

export class Walk {
  #names: string[] = [];
  #cursor?: string;

  /** It leaves out the records that have not changed after the commit `since`. */
  constructor(
    readonly bridge: Bridge,
    readonly folder: string,
    readonly since = 0,
  ) {}

  /** The next step begins with the first record. */
  get isOver(): boolean {
    return this.#names.length === 0 && this.#cursor === undefined;
  }

  /** Up to `count` keys, without the folder. `commit` is a recent one. */
  async step(count: number, commit: number): Promise<string[]> {
    if (this.#names.length === 0) await this.#turnPage(commit);
    return this.#names.splice(0, count);
  }

  async #turnPage(commit: number): Promise<void> {
    const prefix = `${this.bridge.id}/${this.folder}/`;
    // A cursor begins with the commit of its list, which nodes forget before a slow walk ends.
    const cursor = this.#cursor?.replace(/^\d+/, `${commit}`);
    const start = new URLSearchParams(cursor ? { cursor } : { prefix });
    const page = await this.bridge.client.read<Page>(`/v1/state?${start}&limit=1000&values=0`);
    this.#names = page.records
      .filter(({ key, version }) => String(key).startsWith(prefix) && version > this.since)
      .map(({ key }) => key.slice(prefix.length));
    this.#cursor = page.next;
  }
}
