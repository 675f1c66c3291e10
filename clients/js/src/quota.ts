// SPDX-License-Identifier: Apache-2.0
// How large the next transaction of an account may be (docs/spec/accounts.md). A writer must know
// that before it signs: a refused transaction can still execute, so it cannot be split afterwards.
import type { Nodes } from "./nodes.js";
import { askNodes, orAbsent } from "./reads.js";
import { pathOfId, questionOf } from "./subject.js";
import type { Account } from "./types.js";

const KEPT_MS = 10_000;

type Organisation = Record<"quota" | "used", { bytes: number | bigint }>;

export class Quota {
  /** The bytes of a whole window, and those that are left in the present one. */
  #whole = Infinity;
  #left = Infinity;
  #keptUntil = 0;
  /** Only a refusal shows this, because no quota stops the decider or the registrar. */
  #isEnforced = false;

  constructor(
    private readonly nodes: Nodes,
    private readonly account: string,
  ) {}

  /** The room of a transaction that needs `least` bytes: in this window, or else in the next. */
  roomFor(least: number): number {
    return least <= this.#left ? this.#left : this.#whole || Infinity;
  }

  get isEnforced(): boolean {
    return this.#isEnforced;
  }

  /** Whether no window is large enough. A quota of 0 is a suspension, which may end. */
  excludes(bytes: number): boolean {
    return this.#isEnforced && this.#whole > 0 && bytes > this.#whole;
  }

  /** Asks the nodes, unless `wanted` bytes are known to fit. `underWay` may not be counted yet. */
  async refresh(wanted: number, underWay: number): Promise<void> {
    if (wanted <= this.#left && performance.now() < this.#keptUntil) return;
    const account = await this.#find<Account>("accounts", this.account, "unknown-account");
    const id = account?.organisation ?? this.account;
    const found = await this.#find<Organisation>("organisations", id, "no-such-organisation");
    this.#whole = Number(found?.quota.bytes ?? Infinity);
    this.#left = this.#whole - Number(found?.used.bytes ?? 0) - underWay;
    this.#keptUntil = performance.now() + KEPT_MS;
  }

  #find<T>(route: string, id: string, absence: string): Promise<T | undefined> {
    const question = { ...questionOf<T>(pathOfId(route, id)), mayBeOld: true };
    return orAbsent(askNodes(this.nodes, question), absence);
  }

  spend(bytes: number): void {
    this.#left -= bytes;
  }

  noteRefusal(): void {
    this.#isEnforced = true;
    this.#keptUntil = 0;
  }
}
