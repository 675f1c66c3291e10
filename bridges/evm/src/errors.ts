// SPDX-License-Identifier: Apache-2.0
// Failures, and the exit codes of docs/reference/exit-codes.md.
import {
  BaseError,
  BlockNotFoundError,
  ContractFunctionRevertedError,
  HttpRequestError,
  RpcError,
  RpcRequestError,
  TimeoutError,
} from "viem";
import { NodeError, OutcomeOpen, printable } from "./creto.js";

export const FAILED = 1;
export const USAGE = 2;
export const NOT_FOUND = 3;
export const UNKNOWN = 5;
export const CONFLICT = 7;
export const HALTED = 8;

const REPEAT = "run the same command again, which continues with any transaction that is open";
const UNANSWERED = [HttpRequestError, RpcRequestError, RpcError, TimeoutError, BlockNotFoundError];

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
    return printable(error instanceof Error ? error.message : String(error)).slice(0, 700);
  const reverted = error.walk((cause) => cause instanceof ContractFunctionRevertedError);
  const name = (reverted as ContractFunctionRevertedError | null)?.data?.errorName;
  const text = `EVM: ${error.shortMessage} ${name ?? error.details ?? ""}`;
  return printable(text.slice(0, 300).replace(/\s+/g, " ").trim());
}

/** Nodes give a failed execution many codes, so its text counts. */
export const isReverted = (error: unknown): boolean =>
  error instanceof BaseError &&
  /revert|opcode|invalid jump|VM (error|exception|execution)|out of gas|gas required|funds/i.test(
    error.details ?? "",
  );

/** The EVM node has failed or is behind, which says nothing about the chain. */
export const isUnanswered = (error: unknown): boolean =>
  error instanceof BaseError &&
  !isReverted(error) &&
  error.walk((cause) => UNANSWERED.some((kind) => cause instanceof kind)) !== null;

export const warn = (text: string) => console.error(`creto-evm: warning: ${text}`);

/** Waits for a command, and prints its failure. */
export async function exitCodeOf(program: string, command: Promise<unknown>): Promise<number> {
  try {
    await command;
    return 0;
  } catch (error) {
    const advice = isUnanswered(error) ? `; ${REPEAT}` : "";
    console.error(`${program}: ${explain(error)}${advice}`);
    if (error instanceof Failure) return error.code;
    if (isUnanswered(error)) return UNKNOWN;
    return error instanceof NodeError || error instanceof OutcomeOpen ? UNKNOWN : FAILED;
  }
}

export function log(level: "info" | "warn", event: string, fields: string): void {
  console.error(
    `${new Date().toISOString()} level=${level} part=attestor event=${event} ${fields}`,
  );
}
