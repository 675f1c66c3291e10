// SPDX-License-Identifier: Apache-2.0
// Keeps plain values out of sealed collections, and their own records whole
// (docs/spec/sealed-guard.md). It needs no cryptography.
import { toBytes, toHex } from "./bytes.js";
import { NodeError, printable } from "./errors.js";
import type { Nodes } from "./nodes.js";
import { encodeId, type Operation } from "./operations.js";
import { fromBinary, type Hazard, isHead, toBinary } from "./seal_hazards.js";
import { type FoundHead, readersOf, SealSurvey } from "./seal_survey.js";
import { unlessAborted } from "./tasks.js";

/** A rule of sealed records forbids the call, or the ledger has rejected its transaction. */
export class SealError extends Error {
  override name = "SealError";

  /** @param result A label such as "not-manager", or the result of the transaction. */
  constructor(
    readonly result: string,
    reason: string,
  ) {
    super(printable(`${result}: ${reason}`));
  }
}

const CLEARED_MAX = 16_384;
const KEYS_READ_MAX = 16;
const AGE_HEADER_BYTES = 1627;
/** The last digit of canonical base64 has no stray bits. */
const BASE64_OF_1120 = "[A-Za-z0-9+/]{1493}[AQgw]";
const BASE64_OF_32 = "[A-Za-z0-9+/]{42}[AEIMQUYcgkosw048]";
const AGE_HEADER = new RegExp(
  `^age-encryption[.]org/v1\n-> mlkem768x25519 ${BASE64_OF_1120}\n${BASE64_OF_32}\n--- ${BASE64_OF_32}\n$`,
);

/** Whether it begins with the only header that is allowed, in canonical base64. */
export const hasAgeHeader = (file: Uint8Array) => AGE_HEADER.test(toBinary(file, AGE_HEADER_BYTES));

/** For each head that these operations write, the accounts of its readers. */
export function readersOfHeads(operations: Operation[]): string[][] {
  return operations.flatMap((operation) => {
    if (operation.op !== "put" || !toBinary(operation.key).endsWith("/.seal")) return [];
    const readers = readersOf(toBytes(operation.value));
    return isHead(operation.value) && readers.length > 0 ? [readers] : [];
  });
}

const ADVICE = {
  "not-sealed": "use its call put",
  "damages-collection": "only its calls may change its head, links and grants",
  "wrong-collection": "the value is sealed for a wider collection, so use this collection's file",
};

const UNDOING = "To undo this put, put these bytes under the same key";

export function refusalOf({ label, name }: Hazard): SealError {
  const shown = new TextDecoder().decode(fromBinary(name));
  const reason = `${shown} is a sealed collection; ${ADVICE[label]}`;
  return new SealError(label, `${reason}. A client with the option unguarded does not check this`);
}

/** Older programs set a head in this way, on purpose. */
const isTolerated = ({ isLoneHead, accounts }: Hazard) => isLoneHead && accounts.length === 1;

/** Decides which hazards are real. */
export class SealGuard {
  /** The names of the collections that the client has opened. */
  readonly #opened = new Set<string>();
  /** The ids of recent transactions that have passed, so that their submission asks nothing. */
  readonly #cleared = new Set<string>();
  #survey?: SealSurvey;

  constructor(
    readonly nodes: Nodes,
    readonly isOff = false,
  ) {}

  add(name: string): void {
    if (!this.isOff) this.#opened.add(toBinary(name));
  }

  get hasOpened(): boolean {
    return this.#opened.size > 0;
  }

  clear(id: string): void {
    if (this.#cleared.size === CLEARED_MAX) this.#cleared.clear();
    this.#cleared.add(id);
  }

  hasCleared(id: string): boolean {
    return this.#cleared.has(id);
  }

  /** Throws what is certain without a node. */
  checkOpened(hazards: Hazard[]): void {
    for (const hazard of hazards)
      if (this.#opened.has(hazard.name) && !hazard.receiver && !isTolerated(hazard))
        throw refusalOf(hazard);
  }

  async check(hazards: Hazard[], signal?: AbortSignal): Promise<void> {
    await this.refuse(await this.findReal(hazards, signal));
  }

  /** A warning has the head that is replaced, because the nodes may prune it. */
  async refuse(real: Hazard[]): Promise<void> {
    for (const hazard of real) {
      if (!isTolerated(hazard)) throw refusalOf(hazard);
      const heads = await new SealSurvey(this.nodes).findHeads(new Set([hazard.name]));
      const head = heads.get(hazard.name);
      const undoing = head ? `. ${UNDOING}: ${toHex(head.value)}` : "";
      this.nodes.warnings.give(refusalOf(hazard).message + undoing);
    }
  }

  /** @throws NodeError if a question has no answer. */
  async findReal(hazards: Hazard[], signal?: AbortSignal): Promise<Hazard[]> {
    if (this.isOff || hazards.length === 0) return [];
    if (!this.#survey?.isCurrent) this.#survey = new SealSurvey(this.nodes);
    return unlessAborted(this.#ask(this.#survey, hazards), signal);
  }

  async #ask(survey: SealSurvey, hazards: Hazard[]): Promise<Hazard[]> {
    const heads = await survey.findHeads(new Set(hazards.map(({ name }) => name)));
    const real = [];
    let keysRead = 0;
    for (const hazard of hazards) {
      const head = heads.get(hazard.name);
      if (hazard.receiver && (!head || head.owner === hazard.receiver)) continue;
      if (this.#opened.has(hazard.name) || (head && (await concerns(survey, hazard, head))))
        real.push(hazard);
      else if (head && hazard.key && keysRead < KEYS_READ_MAX) {
        if (await survey.hasCiphertext(hazard.key)) real.push(hazard);
        else keysRead++;
      }
    }
    return real;
  }
}

async function concerns(survey: SealSurvey, hazard: Hazard, head: FoundHead): Promise<boolean> {
  const { name, key, sealedFor } = hazard;
  const accounts = hazard.accounts.map((each) => toHex(encodeId(each)));
  if (accounts.includes(head.writer) || (await survey.isReservedFor(name, head))) return true;
  if (sealedFor) {
    // A stranger's head within a collection must not stop those who seal to it.
    const outer = (await survey.findHeads(new Set([sealedFor]))).get(sealedFor);
    if (outer?.writer === head.writer) return true;
    if (!outer?.readers.includes(head.writer)) return false;
  }
  for (const account of accounts) {
    try {
      if (await survey.takesPart(name, head, account)) return true;
    } catch (error) {
      // Without lists, only the record itself shows that the account writes plain values.
      const hasNoIndex = error instanceof NodeError && error.result === "not-indexed";
      if (!(hasNoIndex && key && (await survey.hasPlainValueOf(key, account)))) throw error;
    }
  }
  return false;
}
