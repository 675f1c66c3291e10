// SPDX-License-Identifier: Apache-2.0
// What contracts have done, as the answers of a node show it (docs/reference/http-contracts.md).
import type { Text } from "./bytes.js";
import { demand } from "./errors.js";
import { type Action, type Operation, runsCode } from "./operations.js";

export interface Trap {
  /** A label such as "unreachable". */
  reason: string;
  text: string;
  /** The code that was running, and the index of its function if one ran. */
  code: string;
  function?: number;
  /** Of that function. Only dry runs and queries have it, if the module has names. */
  name?: Text;
}

/** How the code of a contract has ended. */
export interface Ending {
  fuel_used: number;
  /** If it has succeeded. */
  output?: Text;
  /** With the result "contract-failed". */
  message?: Text;
  /** With the result "trapped". */
  trap?: Trap;
}

/** What one deploy, call or upgrade has done. */
export interface TraceStep extends Ending {
  /** Its number in the transaction, from 0. */
  operation: number;
  /** If it took effect. */
  actions?: Action[];
}

const isCount = (value: unknown) => Number.isSafeInteger(value) && Number(value) >= 0;
const isId = (value: unknown) => typeof value === "string" && /^[0-9a-f]{64}$/.test(value);

export function isText(value: unknown): value is Text {
  const hex = (value as { hex?: unknown } | null)?.hex;
  return typeof value === "string" || (typeof hex === "string" && /^([0-9a-f]{2})*$/.test(hex));
}

export function isEnding(ending: Ending): boolean {
  return (
    isCount(ending?.fuel_used) &&
    [ending.output, ending.message].every((text) => text === undefined || isText(text)) &&
    (ending.trap === undefined || typeof ending.trap?.reason === "string")
  );
}

function isAction(action: Action): boolean {
  if (typeof action?.op !== "string" || !isId(action.account)) return false;
  return action.op !== "start" || (isId(action.contract) && isId(action.code));
}

function isStep(step: TraceStep): boolean {
  if (!isEnding(step) || !isCount(step.operation)) return false;
  return (
    step.actions === undefined || (Array.isArray(step.actions) && step.actions.every(isAction))
  );
}

/** Undefined: there is none, or the node has yet to fetch that part of the history. */
export function readTrace(trace: unknown): TraceStep[] | undefined {
  if (trace === undefined || trace === "unavailable") return undefined;
  demand(Array.isArray(trace) && trace.every(isStep), "its trace is malformed");
  return trace;
}

/** What the step of an operation that took effect must show. */
function showsEffect({ output, actions }: TraceStep, operation: Operation): boolean {
  if (output === undefined || actions === undefined) return false;
  if (actions.length === 0) return operation.op === "upgrade";
  const [start] = actions;
  if (start.op !== "start") return false;
  const { contract = start.contract, code = start.code } = operation as Record<string, unknown>;
  return contract === start.contract && code === start.code;
}

/**
 * Whether this can be the trace of a final transaction.
 * @param results Without them, all operations took effect.
 */
export function fitsOperations(
  trace: TraceStep[],
  operations: Operation[],
  results?: string[],
): boolean {
  const numbers = [...operations.keys()].filter((i) => runsCode(operations[i]));
  const fits = (step: TraceStep, number: number) =>
    step.operation === number &&
    ((results?.[number] ?? "ok") !== "ok" || showsEffect(step, operations[number]));
  return trace.length === numbers.length && trace.every((step, i) => fits(step, numbers[i]));
}
