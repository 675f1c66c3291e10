// SPDX-License-Identifier: Apache-2.0
// What a command has signed, from before it is sent until its outcome is printed. The same command
// finds it again, and so pays nothing twice (docs/guides/evm-transactions.md).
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
import { bytesToHex, type Hex, hexToBytes, isHex, keccak256, stringify, toHex } from "viem";
import { ContractError, OutcomeOpen } from "./creto.js";
import { explain, FAILED, Failure, UNKNOWN, warn } from "./errors.js";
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

function folderOfFiles(): string {
  const state = process.env.XDG_STATE_HOME ?? "";
  return join(isAbsolute(state) ? state : join(homedir(), ".local/state"), "creto/evm");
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

  constructor(readonly purpose: Purpose) {
    const name = keccak256(toHex(stringify(purpose.words))).slice(2, 34);
    this.path = join(folderOfFiles(), `${name}.json`);
    this.kept = this.#read() ?? {};
  }

  #read(): Kept | undefined {
    if (!existsSync(this.path)) return undefined;
    try {
      const { format, ...kept } = readJson(this.path) as Kept & { format?: unknown };
      const all = [kept.creto ?? [], kept.signed ?? []].flat();
      if (format === FORMAT && all.length > 0 && all.every((each) => isHex(each))) return kept;
      throw new Error(`${this.path}: it is damaged, or from a later version`);
    } catch (error) {
      const advice = "an earlier run may have paid, so look at the chain before you remove it";
      throw new Failure(UNKNOWN, `${explain(error)}; ${advice}`);
    }
  }

  #isOurs = () => stringify(this.#read() ?? this.kept) === stringify(this.kept);

  keep(change: Kept): void {
    if (!this.#isOurs())
      throw new Failure(UNKNOWN, "the same command is running elsewhere; wait for its outcome");
    const kept = { ...this.kept, ...change };
    try {
      writeDurably(this.path, `${JSON.stringify({ format: FORMAT, ...kept })}\n`);
    } catch (error) {
      const text = `cannot keep the transaction: ${explain(error)}; set XDG_STATE_HOME`;
      if (!this.purpose.isOnce) throw new Failure(FAILED, text);
      warn(text); // a full disk must not hold up a stop
    }
    this.kept = kept;
  }

  remove(): void {
    if (existsSync(this.path) && this.#isOurs()) rmSync(this.path);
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

  unknown(id: string, reason: string): Failure {
    return new Failure(
      UNKNOWN,
      `the outcome of the transaction ${id} is not known; ` +
        `run the same command again, which finds it in ${this.path}: ${reason}`,
    );
  }
}
