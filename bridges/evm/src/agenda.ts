// SPDX-License-Identifier: Apache-2.0
// Which messages an attestor has yet to look at for one set of the inbox: those that are sent while
// it runs, and those from before. A name is only a hint, so the word of a node is enough.
import type { Self } from "./attestor.js";
import { Walk } from "./walk.js";

const NEW_MAX = 10_000;

export class Agenda {
  /** Why it has stopped hearing of new messages. Another agenda must then take its place. */
  fault?: unknown;
  readonly #new: string[] = [];
  readonly #walks: Walk[];
  readonly #closing = new AbortController();
  /** It has each message up to this commit, or has handed it out. */
  #through: number;

  private constructor(
    readonly self: Self,
    readonly set: bigint,
    folders: string[],
    commit: number,
  ) {
    const since = self.progress.saved.messages?.commit;
    this.#walks = folders.map((folder) => new Walk(self.bridge, folder, since));
    this.#through = commit;
    this.#follow().catch((error) => {
      this.fault = error;
    });
  }

  static async open(self: Self, set: bigint, commit: number): Promise<Agenda> {
    const { bridge, progress } = self;
    if (progress.saved.messages?.set !== Number(set)) {
      progress.saved.messages = { set: Number(set), commit: 0 };
      progress.save();
    }
    const folders = (await bridge.listsAllOpen()) ? ["open"] : ["open", "out"];
    return new Agenda(self, set, folders, commit);
  }

  close(): void {
    this.#closing.abort();
  }

  get isEmpty(): boolean {
    return this.#new.length === 0 && this.#walks.length === 0;
  }

  takeNew(count: number): string[] {
    return this.#new.splice(0, count);
  }

  async takeOld(count: number, commit: number): Promise<string[]> {
    const [walk] = this.#walks;
    if (!walk) return [];
    const names = await walk.step(count, commit);
    if (walk.isOver) this.#walks.shift();
    return names;
  }

  /** Call it when all that was handed out is done. The next start leaves that out. */
  save(): void {
    const { progress } = this.self;
    if (!this.isEmpty || progress.saved.messages?.commit === this.#through) return;
    progress.saved.messages = { set: Number(this.set), commit: this.#through };
    progress.save();
  }

  async #follow(): Promise<void> {
    const { client, id } = this.self.bridge;
    const [prefix, after] = [`${id}/out/`, `${Math.max(0, this.#through - 1)}.0`];
    for await (const event of client.events({ prefix, after, signal: this.#closing.signal })) {
      for (const each of event.event === "transaction" ? event.operations : []) {
        const key = each.op === "put" ? String(each.key) : "";
        if (key.startsWith(prefix)) this.#new.push(key.slice(prefix.length));
      }
      this.#through = Math.max(this.#through, Number.parseInt(event.event_id, 10) - 1);
      if (this.#new.length > NEW_MAX) throw new Error("messages come faster than they are signed");
    }
  }
}
