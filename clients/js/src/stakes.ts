// SPDX-License-Identifier: Apache-2.0
// Weighs the nodes of a context by their stakes, and keeps these current
// (docs/reference/contexts.md).
import type { Context, Member } from "./context.js";
import { NodeError } from "./errors.js";
import type { Nodes, Peer } from "./nodes.js";
import type { ReceiptSource } from "./receipt_source.js";
import type { Reply } from "./reply.js";
import { unlessAborted } from "./tasks.js";
import { eraOf, type Trust, weigh } from "./trust.js";
import { CUT_SHORT } from "./trust_update.js";

const CHECK_MS = 30_000;

const nameOf = (signer: string) => signer.split("/")[0];

/** Another validator can take the name of one that has left. The old URL then weighs nothing. */
function stakeOf({ name, since = 1 }: Member, { earlier = [], committees }: Trust): bigint {
  let [stake, key] = [0n, ""];
  for (const { epoch, stakes } of [...earlier, ...committees]) {
    const signer = Object.keys(stakes).find((each) => nameOf(each) === name);
    const next = signer?.split("/")[1] ?? key;
    if (key && next !== key && stake === 0n && epoch > since) return 0n;
    [stake, key] = [signer ? BigInt(stakes[signer]) : 0n, next];
  }
  return stake;
}

export function weighMembers(members: Member[], trust: Trust) {
  const newest = trust.committees[trust.committees.length - 1];
  const weights = members.map((member) => stakeOf(member, trust));
  const needed = weigh([], newest)[1] / 3n + 1n;
  const hasUrl = (name: string) => members.some((each, i) => each.name === name && weights[i] > 0);
  const missing = Object.keys(newest.stakes)
    .map(nameOf)
    .filter((name) => !hasUrl(name));
  return { weights, needed, missing, areEnough: weights.reduce((a, b) => a + b) >= needed };
}

/** With TLS, a client also needs the CA certificate. Without TLS, validator.json has no URL. */
function adviseUrl({ nodes }: Context, name: string): string {
  return nodes.some(({ url }) => url.startsWith("https:"))
    ? "install a new network file, or ask the members for that validator's validator.json, " +
        "and run 'creto context update --validator FILE'"
    : `ask the members for it, and run 'creto context update --node ${name}=URL'`;
}

export class Stakes {
  /** With too few URLs: what proves outcomes, records and balances. */
  narrow?: ReceiptSource;
  /** Why a context that had enough URLs has too few now. */
  gap?: string;
  /** More than two thirds of the whole stake. */
  quorum = 0n;
  era = 0;
  #wasWide: boolean;
  /** Validators without a URL that need no warning. */
  #knownMissing: string[];
  /** The stakes hold up to this epoch. */
  #checked = 0;
  /** Undefined: enough nodes have yet to answer a check. */
  #checkedAt?: number;
  #check?: Promise<unknown>;
  /** The last check has not reached a known change, so former validators would be believed. */
  #isCutShort = false;
  /** Of nodes that have named an epoch which the check has not reached. */
  readonly #pauses = new Map<Peer, { ms: number; until: number }>();

  constructor(
    readonly nodes: Nodes,
    readonly receipts: ReceiptSource,
    readonly context: Context,
  ) {
    const first = weighMembers(context.nodes, context.firstTrust);
    this.#wasWide = first.areEnough;
    this.#knownMissing = first.missing;
    this.adopt(receipts.trust ?? context.trust);
  }

  /** `through`: enough nodes know no further change up to this epoch. */
  adopt(trust: Trust, through?: number): void {
    const { weights, needed, missing, areEnough } = weighMembers(this.context.nodes, trust);
    for (const [i, node] of this.nodes.all.entries()) node.weight = weights[i];
    this.#wasWide ||= areEnough;
    Object.assign(this.nodes, { needed, rigour: this.#wasWide ? "strict" : "lenient" });
    this.narrow = this.#wasWide ? undefined : this.receipts;
    this.gap = this.#wasWide && !areEnough ? `the context has no URL of ${missing[0]}` : undefined;
    const newest = trust.committees[trust.committees.length - 1];
    this.quorum = (2n * weigh([], newest)[1]) / 3n + 1n;
    this.era = eraOf(newest.epoch);
    this.#checked = Math.max(this.#checked, trust.epoch ?? 1, through ?? 0);
    if (through === undefined) return;
    this.#checkedAt = performance.now();
    if (this.#wasWide) this.#warnOfNewValidators(missing);
  }

  #warnOfNewValidators(missing: string[]): void {
    for (const name of missing.filter((each) => !this.#knownMissing.includes(each)))
      this.nodes.warnings.tell(
        `the context has no current URL of the validator ${name}; ${adviseUrl(this.context, name)}`,
      );
    this.#knownMissing = missing;
  }

  /** Calls wait for the first check. Later ones run beside them. */
  async ready(signal?: AbortSignal): Promise<void> {
    if (this.#checkedAt === undefined || this.#isCutShort)
      await unlessAborted(this.#startCheck(), signal);
    else if (performance.now() > this.#checkedAt + CHECK_MS) this.#startCheck();
    if (this.#isCutShort) throw new NodeError(CUT_SHORT);
  }

  #startCheck(): Promise<unknown> {
    this.#check ??= this.receipts
      .updateTrust(false)
      .then(({ isWhole }) => (this.#isCutShort = !isWhole))
      .catch((error) => void this.nodes.warnings.tell(`the trust is not updated: ${error}`))
      .finally(() => (this.#check = undefined));
    return this.#check;
  }

  /** Throws if the reply is of another era. A later epoch starts a check. */
  checkEpoch({ node, epoch, error }: Reply): void {
    if (!epoch || error?.result === "recovered") return;
    if (eraOf(epoch) < this.era) throw new Error("it has not applied the last recovery");
    if (eraOf(epoch) > this.era) {
      const remedy = "run 'creto context update --trusted NUMBER:ORIGIN', and restart";
      throw new NodeError(`${node.url} reports a recovery; if so, ${remedy}`, 409, "recovered");
    }
    const { ms = 500, until = 0 } = this.#pauses.get(node) ?? {};
    if (epoch <= this.#checked || this.#check || performance.now() < until) return;
    this.#startCheck().then(() => {
      const next = Math.min(2 * ms, CHECK_MS);
      if (epoch <= this.#checked) this.#pauses.delete(node);
      else this.#pauses.set(node, { ms: next, until: performance.now() + next });
    });
  }
}
