// SPDX-License-Identifier: Apache-2.0
// What a command has signed, from before it is sent until its outcome is printed. The same command
// finds it again, and so pays nothing twice (bridges/evm/transactions.md).
import {
  closeSync,
  existsSync,
  fsyncSync,
  mkdirSync,
  openSync,
  renameSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { homedir } from "node:os";
import { dirname, isAbsolute, join } from "node:path";
import { bytesToHex, type Hex, hexToBytes, keccak256, stringify, toHex } from "viem";
import { ContractError, OutcomeOpen } from "./creto.js";
import { explain, Failure, UNKNOWN, warn } from "./errors.js";
import { readJson } from "./options.js";

export interface Purpose {
  /** What makes two runs the same command. */
  words: unknown[];
  /** A contract refuses a second transaction, which therefore costs only its fee. */
  isOnce?: boolean;
}

interface Kept {
  /** The function of the newest EVM transaction, or "deploy". */
  step?: string;
  /** That transaction, with each fee that was offered. All have one nonce. */
  signed?: Hex[];
  /** A transaction of Creto, and the proposal that it makes. */
  creto?: Hex;
  proposal?: string;
}

const FORMAT = 1;

const digestOf = (value: unknown) => keccak256(toHex(stringify(value))).slice(2, 34);

function folderOfFiles(): string {
  const state = process.env.XDG_STATE_HOME ?? "";
  try {
    return join(isAbsolute(state) ? state : join(homedir(), ".local/state"), "creto/evm");
  } catch {
    return "/nonexistent/creto/evm"; // the user of a container may have no home
  }
}

function writeDurably(path: string, text: string): void {
  mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
  writeFileSync(`${path}.${process.pid}`, text, { mode: 0o600, flush: true });
  renameSync(`${path}.${process.pid}`, path);
  if (process.platform === "win32") return;
  const folder = openSync(dirname(path), "r");
  fsyncSync(folder);
  closeSync(folder);
}

export class Pending {
  readonly path: string;
  kept: Kept;
  /** What the file has. It is behind `kept` if a write has failed. */
  #stored: Kept;

  constructor(readonly purpose: Purpose) {
    this.path = join(folderOfFiles(), `${digestOf(purpose.words)}.json`);
    this.kept = this.#stored = this.#read() ?? {};
  }

  /** Without the checksum, a damaged transaction would look replaced, and be paid again. */
  #read(): Kept | undefined {
    if (!existsSync(this.path)) return undefined;
    try {
      const { format, checksum, ...kept } = readJson(this.path);
      if (format === FORMAT && checksum === digestOf(kept)) return kept;
      throw new Error(`${this.path}: it is damaged, or from a later version`);
    } catch (error) {
      if (this.purpose.isOnce) return undefined; // a bad disk must not hold up a stop
      const advice = "an earlier run may have paid, so look at the chain before you remove it";
      throw new Failure(UNKNOWN, `${explain(error)}; ${advice}`);
    }
  }

  #isOurs = () => stringify(this.#read() ?? this.#stored) === stringify(this.#stored);

  keep(change: Kept): void {
    if (!this.#isOurs())
      throw new Failure(UNKNOWN, "the same command is running elsewhere; wait for its outcome");
    this.kept = { ...this.kept, ...change };
    const contents = { format: FORMAT, checksum: digestOf(this.kept), ...this.kept };
    try {
      writeDurably(this.path, `${JSON.stringify(contents)}\n`);
      this.#stored = this.kept;
    } catch (error) {
      const risk = this.purpose.isOnce ? "" : ", so repeating this command can pay twice";
      warn(`cannot keep the transaction${risk}: ${explain(error)}; set XDG_STATE_HOME`);
    }
  }

  remove(): void {
    try {
      if (existsSync(this.path) && this.#isOurs()) rmSync(this.path);
      this.#stored = {};
    } catch (error) {
      warn(`remove ${this.path}, or the same command repeats this outcome: ${explain(error)}`);
    }
    this.kept = {};
  }

  /** For the option `onSigned` of a client of Creto. */
  onSigned = ({ bytes, proposal }: { bytes: Uint8Array; proposal?: string }) =>
    this.keep({ creto: bytesToHex(bytes), proposal });

  /** Submits the kept transaction of Creto. `first` runs if there is none, or if it has failed. */
  async inCreto<T>(again: (bytes: Uint8Array) => Promise<T>, first: () => Promise<T>): Promise<T> {
    try {
      if (!this.kept.creto) return await first();
      return await again(hexToBytes(this.kept.creto)).catch((error) => {
        if (error instanceof ContractError) return first();
        throw error;
      });
    } catch (error) {
      if (!(error instanceof OutcomeOpen)) throw error;
      throw this.unknown(error.transaction.id, error.reason);
    }
  }

  #howToRepeat(nonce?: number): string {
    if (this.kept === this.#stored)
      return `run the same command again, which finds it in ${this.path}`;
    if (this.purpose.isOnce) return "run the same command again";
    if (nonce === undefined) return "it is not kept, so look it up before you repeat the command";
    return (
      `it is not kept, so repeat the command only with --nonce ${nonce}; ` +
      `if that nonce is used, look up whether this '${this.kept.step}' has succeeded`
    );
  }

  /** Only a transaction of the EVM chain has a `nonce`. */
  unknown(id: string, reason: string, nonce?: number): Failure {
    return new Failure(
      UNKNOWN,
      `the outcome of the transaction ${id} is not known; ${this.#howToRepeat(nonce)}: ${reason}`,
    );
  }
}
