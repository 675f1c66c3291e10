// SPDX-License-Identifier: Apache-2.0
// The trace in the results of a receipt, and all that took effect (docs/spec/contracts.md, Traces).
import { blake3 } from "@noble/hashes/blake3.js";
import { fromHex, Reader, toHex, toText } from "./bytes.js";
import { demand } from "./errors.js";
import {
  type Action,
  decodeAction,
  type Effect,
  effectOfRun,
  type Operation,
  runsCode,
} from "./operations.js";
import type { TraceStep, Trap } from "./steps.js";
import { RESULTS, TRAPS } from "./tables.js";

const MARK = 255;
const OPERATIONS_MAX = 1024;
const NO_FUNCTION = 2 ** 32 - 1;
const ACTIONS_MAX = 256;
/** Actions and outputs, and 32 steps with the longest message. */
const BYTES_MAX = 32_768 + 32 * (10 + 256);

interface Step {
  operation: number;
  fuel_used: number;
  output: Uint8Array;
  actions: Action[];
}

/** The result of each operation, and the trace if there is one. */
export function splitResults(field: Uint8Array): [Uint8Array, Uint8Array?] {
  const mark = field.indexOf(MARK);
  return mark < 0 ? [field] : [field.subarray(0, mark), field.subarray(mark + 1)];
}

function readStep(reader: Reader): Step {
  return {
    operation: reader.number(2),
    fuel_used: reader.number(4),
    output: reader.sized(2),
    actions: Array.from({ length: reader.number(2) }, () => decodeAction(reader)),
  };
}

export function decodeTrace(trace?: Uint8Array): Step[] {
  if (!trace) return [];
  const [reader, steps] = [new Reader(trace), [] as Step[]];
  try {
    demand(trace.length > 0 && trace.length <= BYTES_MAX, "it has a wrong length");
    while (reader.rest.length > 0) {
      const step = readStep(reader);
      const isNext = step.operation > (steps.at(-1)?.operation ?? -1);
      demand(isNext && step.operation < OPERATIONS_MAX, "its steps are not in order");
      steps.push(step);
    }
    demand(
      steps.flatMap(({ actions }) => actions).length <= ACTIONS_MAX,
      "it has too many actions",
    );
  } catch (cause) {
    throw new Error(`the trace is malformed: ${(cause as Error).message}`, { cause });
  }
  return steps;
}

/** Undefined: a later protocol may have further reasons. */
function readTrap(output: Uint8Array): Trap | undefined {
  if (output.length !== 1 + 4 + 32 || !TRAPS[output[0]]) return undefined;
  const reader = new Reader(output);
  const [[reason, text], index, code] = [TRAPS[reader.number(1)], reader.number(4), reader.id()];
  return { reason, text, code, ...(index !== NO_FUNCTION && { function: index }) };
}

/** As a node shows it. The result of its operation says what the output means. */
export function describeStep({ output, actions, ...head }: Step, results: Uint8Array): TraceStep {
  const result = RESULTS[results[head.operation]];
  if (result === "ok") return { ...head, output: toText(output), actions };
  if (result === "contract-failed") return { ...head, message: toText(output) };
  const trap = result === "trapped" && readTrap(output);
  return { ...head, ...(trap && { trap }) };
}

/** A module is shown by its hash and its length. */
export function withoutModule(operation: Operation): Effect {
  if (operation.op !== "code") return operation;
  const module = fromHex(String(operation.module ?? ""));
  return { op: "code", code: toHex(blake3(module)), bytes: module.length };
}

/** The operations that took effect, each followed by the actions of the contracts that it ran. */
export function effectsOf(operations: Operation[], results: Uint8Array, steps: Step[]): Effect[] {
  const numbers = [...operations.keys()].filter((i) => runsCode(operations[i]));
  const fits = steps.length === numbers.length && steps.every((s, i) => s.operation === numbers[i]);
  demand(
    fits && results.length === operations.length,
    "the results are not those of the transaction",
  );
  return operations.flatMap((operation, i) => {
    if (results[i] !== 0) return [];
    const step = steps.find((each) => each.operation === i);
    if (!step) return [withoutModule(operation)];
    const run = { ...operation, fuel_used: step.fuel_used, output: toText(step.output) };
    const effect = operation.op === "upgrade" && { effect: effectOfRun(operation, step.actions) };
    return [{ ...run, ...effect }, ...step.actions];
  });
}
