// SPDX-License-Identifier: Apache-2.0
// Failures, and the exit codes of docs/reference/exit-codes.md.
import { BaseError, ContractFunctionRevertedError } from "viem";
import { NodeError, OutcomeOpen, printable } from "./creto.js";

export const FAILED = 1;
export const USAGE = 2;
export const NOT_FOUND = 3;
export const UNKNOWN = 5;
export const CONFLICT = 7;
export const HALTED = 8;

export class Failure extends Error {
  constructor(
    readonly code: number,
    message: string,
  ) {
    super(message);
  }
}

/** One line that is safe to print. The long messages of viem have the URL, which may be a secret. */
export function explain(error: unknown): string {
  if (!(error instanceof BaseError))
    return printable(error instanceof Error ? error.message : String(error)).slice(0, 500);
  const reverted = error.walk((cause) => cause instanceof ContractFunctionRevertedError);
  const name = (reverted as ContractFunctionRevertedError | null)?.data?.errorName;
  const text = `EVM: ${error.shortMessage} ${name ?? error.details ?? ""}`;
  return printable(text.slice(0, 300).replace(/\s+/g, " ").trim());
}

/** Waits for a command, and prints its failure. */
export async function exitCodeOf(program: string, command: Promise<unknown>): Promise<number> {
  try {
    await command;
    return 0;
  } catch (error) {
    console.error(`${program}: ${explain(error)}`);
    if (error instanceof Failure) return error.code;
    return error instanceof NodeError || error instanceof OutcomeOpen ? UNKNOWN : FAILED;
  }
}

export function log(level: "info" | "warn", event: string, fields: string): void {
  console.error(
    `${new Date().toISOString()} level=${level} part=attestor event=${event} ${fields}`,
  );
}
