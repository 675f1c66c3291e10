// SPDX-License-Identifier: Apache-2.0
// Asks nodes in turn until an answer counts (docs/reference/client-rules.md, Reads and lists).
import { asFailure, mostTelling, NodeError } from "./errors.js";
import { type Nodes, type Notes, type Peer, pause } from "./nodes.js";

const ROUNDS_MAX = 20;
const ROUND_MS = 50;
const LAG_PAUSES_MAX = 4; // for a node that has yet to execute a commit
export const NO_OUTCOME = ["received", "unknown-transaction"];

export interface Question<T> {
  path: string;
  /** With it the request is a POST. */
  body?: Uint8Array;
  wait?: number;
  /** Takes the body of a success, and throws if it is wrong. */
  read(text: string): T;
  /** The answer proves itself or is about the node, so that of a stale one is as good as any. */
  isFixed?: boolean;
  /** No problem that a node reports ends the search: another node may have the proof. */
  doubts?: boolean;
  /** Until this time it asks again while a failure may pass. */
  patientUntil?: number;
  /** What must be equal for nodes to agree. Without it one answer is enough. */
  gist?(value: T): string;
  /** Takes the place of the client's `agree`. */
  agree?: number;
  /** How many nodes must give this answer. Default: `agree`. */
  needed?(value: T): number;
  /** Of answers that agree, the one with the newest commit is taken. */
  commit?(value: T): number;
  /** Of the first page of a list: the path of that page as of this commit. */
  pathAt?(commit: number): string;
}

/** A success or a definite problem, which counts when enough nodes have the same `gist`. */
interface Witness<T> extends Notes {
  node: Peer;
  value?: T;
  problem?: NodeError;
  gist?: string;
  needed: number;
}

function commitOf<T>({ value }: { value?: T }, { commit }: Question<T>): number {
  return value && commit ? commit(value) : 0;
}

class Round<T> {
  readonly failures: NodeError[] = [];
  readonly #witnesses: Witness<T>[] = [];
  #commitsDiffer = false;

  constructor(
    readonly nodes: Nodes,
    readonly question: Question<T>,
  ) {}

  get witnesses(): Witness<T>[] {
    return this.#witnesses.filter(({ node }) => !this.nodes.isOfAnotherChain(node));
  }

  get current(): Witness<T>[] {
    return this.witnesses.filter(({ stale }) => !stale);
  }

  /** Asks until enough nodes agree, and returns these. */
  async findAgreed(): Promise<Witness<T>[] | undefined> {
    for (const node of this.nodes.inTurn()) {
      if (node.isLate && this.current.length > 0 && !this.hasDissent) continue;
      await this.#hear(node);
      for (const witness of this.current) {
        const same = this.current.filter(({ gist }) => gist === witness.gist);
        if (same.length < witness.needed || this.nodes.needsChainConfirmed(witness.node)) continue;
        const agreed = await this.#agreeOnCommit(same, witness.needed);
        if (agreed) return agreed;
        this.#commitsDiffer = true;
        break;
      }
    }
    return undefined;
  }

  /**
   * Further pages are read at the commit of the first. It is not too high if enough nodes have this
   * page at it, and not too low if as many name no later one. Returns those that name no later one.
   */
  async #agreeOnCommit(same: Witness<T>[], needed: number): Promise<Witness<T>[] | undefined> {
    if (!this.question.pathAt) return same;
    const named = (witness: Witness<T>) => commitOf(witness, this.question);
    const ascending = same.map(named).sort((a, b) => a - b);
    for (const commit of new Set(ascending.slice(needed - 1).reverse())) {
      const others = same.filter((witness) => named(witness) !== commit);
      let count = same.length - others.length;
      for (const other of others)
        if (count < needed && (await this.#hasPageAt(other, commit))) count++;
      if (count >= needed) return same.filter((witness) => named(witness) <= commit);
    }
    return undefined;
  }

  async #hasPageAt({ node, gist }: Witness<T>, commit: number): Promise<boolean> {
    const { question } = this;
    let path = question.pathAt?.(commit) ?? question.path;
    for (let pauses = 0; pauses < LAG_PAUSES_MAX; pauses++) {
      const reply = await this.nodes.ask(node, { path }, question.read).catch(asFailure);
      if (!(reply instanceof NodeError)) {
        if (commitOf(reply, question) >= commit) return question.gist?.(reply.value) === gist;
      } else if (reply.status === 400) {
        path = question.path; // Version 0.3.0 lists only as of its newest commit.
      } else if (reply.result !== "no-such-commit") break;
      await pause(ROUND_MS);
    }
    return false;
  }

  get hasDissent(): boolean {
    return this.#commitsDiffer || new Set(this.current.map(({ gist }) => gist)).size > 1;
  }

  async #hear(node: Peer): Promise<void> {
    const { question } = this;
    const agree = question.gist ? (question.agree ?? this.nodes.agree) : 1;
    try {
      const { value, stale, warning } = await this.nodes.ask(node, question, question.read);
      this.#witnesses.push({
        node,
        value,
        warning,
        stale: question.isFixed ? undefined : stale,
        gist: question.gist?.(value),
        needed: question.needed?.(value) ?? agree,
      });
    } catch (error) {
      const problem = asFailure(error);
      const gist = question.gist && problem.result;
      if (!problem.isDefinite || question.doubts) this.failures.push(problem);
      else this.#witnesses.push({ ...node.notes, node, problem, gist, needed: agree });
    }
  }

  /** The failures of current nodes that know no outcome of the transaction. */
  get doubts(): NodeError[] {
    if (!this.question.gist) return [];
    return this.failures.filter(({ result, stale }) => !stale && NO_OUTCOME.includes(result));
  }

  get mayPass(): boolean {
    const answers = this.failures.filter(({ status }) => status > 0);
    return (answers.length > 0 ? answers : this.failures).some(({ isTransient }) => isTransient);
  }
}

function adopt<T>(nodes: Nodes, witness: Witness<T>, isConfirmed: boolean): T {
  const doubt = `too few other nodes confirm the answer of ${witness.node.url}`;
  nodes.warnAbout(witness.node, witness);
  if (witness.needed > 1) nodes.warnings.set("unconfirmed", !isConfirmed && doubt);
  if (witness.problem) throw witness.problem;
  return witness.value as T;
}

function newestOf<T>(agreed: Witness<T>[], question: Question<T>): Witness<T> {
  return agreed.reduce((a, b) => (commitOf(b, question) > commitOf(a, question) ? b : a));
}

/** The answer that counts, perhaps after a warning. Otherwise it throws the failure that says most. */
export async function askNodes<T>(nodes: Nodes, question: Question<T>): Promise<T> {
  for (let disputes = 0; ; ) {
    const round = new Round(nodes, question);
    const agreed = await round.findAgreed();
    // The first node may have the caller's own write before the others do.
    if (agreed && (disputes > 0 || agreed[0] === round.current[0]))
      return adopt(nodes, newestOf(agreed, question), true);
    const best = round.current[0] ?? round.witnesses[0];
    // A stale node may have missed a recovery that has undone the transaction.
    if (round.doubts.length > 0 && round.current.length === 0) throw mostTelling(round.doubts);
    if (round.doubts.length > 1 && disputes > 0) throw mostTelling(round.doubts);
    if (round.hasDissent || round.doubts.length > 0) {
      if (disputes++ === ROUNDS_MAX)
        throw new NodeError("the nodes give different answers; try again, or name further nodes");
      await pause(ROUND_MS);
    } else if (new Set(round.witnesses.flatMap(({ node }) => node.chain ?? [])).size > 1) {
      throw new NodeError("the nodes name different chains; give genesisId", 421, "wrong-chain");
    } else if (best) {
      return adopt(nodes, best, false);
    } else if (round.mayPass && performance.now() < (question.patientUntil ?? 0)) {
      await pause(250);
    } else {
      const failure = mostTelling(round.failures);
      const doubt = `only stale nodes (${failure.stale}) answer, so they may not know it yet`;
      nodes.warnings.set(
        "stale absence",
        NO_OUTCOME.includes(failure.result) && failure.stale && doubt,
      );
      throw failure;
    }
  }
}

/** Undefined if the question fails with this result. */
export function orAbsent<T>(answer: Promise<T>, absence: string): Promise<T | undefined> {
  return answer.catch((error) => {
    if (error instanceof NodeError && error.isDefinite && error.result === absence)
      return undefined;
    throw error;
  });
}
