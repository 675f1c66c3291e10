// SPDX-License-Identifier: Apache-2.0
// Turns a deploy, call or upgrade into operations by a dry run, and their outcome into a result
// (docs/spec/client-rules.md, Contracts).

import { blake3 } from "@noble/hashes/blake3.js";
import { type Text, toHex } from "./bytes.js";
import { type Likeness, likenessOfCounts } from "./likeness.js";
import type { Nodes } from "./nodes.js";
import {
  type Action,
  changesContract,
  effectOfRun,
  FUEL_MAX,
  type Operation,
  type Run,
  runsCode,
} from "./operations.js";
import type { Outcome } from "./outcomes.js";
import type { TraceStep } from "./steps.js";
import type { Terms, Transaction } from "./transaction.js";
import { ContractError, type DryRun, runDry } from "./trials.js";

const FUEL_LEAST = 200_000;
const DAY_MS = 86_400_000;
const NOBODY = "00".repeat(32);

/** A WebAssembly module, or the hash of one that the chain has. */
export type Code = Uint8Array | string;

export interface RunOptions extends Partial<Pick<Terms, "account" | "validUntil" | "once">> {
  /** At most 8,192 bytes. */
  input?: Text | Uint8Array;
  /** The sender pays for all of it. Default: twice that of the dry run, from 200,000 to 10 M. */
  fuel?: number;
  /** The highest fee, in units. Above it nothing is signed: ContractError "fee-too-high". */
  maxFee?: bigint | number;
  /**
   * Gets the transaction before it is sent. Store its `bytes` here, and give them to `execute`
   * after a crash. If it throws, nothing is sent.
   */
  onSigned?: (transaction: Transaction) => unknown;
}

export interface CallOptions extends RunOptions {
  /** What the caller pays to the contract. */
  amount?: bigint | number;
  /** The hash of the only code that may run. Default: the one that ran in the dry run. */
  code?: string;
}

export interface DeployOptions extends RunOptions {
  /** What the sender pays to the new contract. */
  amount?: bigint | number;
  /** Who may upgrade it. Default: the sender. */
  owner?: string;
  /** How long an upgrade is announced before it can take effect. Default: a day. */
  noticeMs?: number;
  /** It has no owner, and never changes. */
  freeze?: boolean;
}

/** What is left out stays as it is. */
export interface UpgradeOptions extends RunOptions {
  code?: Code;
  owner?: string;
  noticeMs?: number;
  /** It never changes again. */
  freeze?: boolean;
  /** Takes back the announced upgrade. It goes with none of the four above. */
  cancel?: boolean;
}

/** What a final deploy, call or upgrade has done. */
export interface Execution {
  /** Of the transaction, for `receipt`. */
  id: string;
  commit_index: number;
  contract: string;
  /** Only an upgrade can be other than "done". */
  effect: "done" | "announced" | "cancelled";
  output: Text;
  fuel_used: number;
  actions: Action[];
}

/** An operation without its fuel, and the module that it needs. */
export interface Intent {
  operation: Run;
  module?: Uint8Array;
}

/** A misspelt option must not be lost. With `clientId` a second dry run could still sign anew. */
function checkOptions(options: RunOptions, ...own: string[]): void {
  const known = [...own, "input", "fuel", "maxFee", "once", "account", "validUntil", "onSigned"];
  const unknown = Object.keys(options).find((name) => !known.includes(name));
  if (unknown) throw new TypeError(`there is no option ${unknown}; there are ${known.join(", ")}`);
}

function withCode(operation: Run, code?: Code): Intent {
  if (!(code instanceof Uint8Array)) return { operation: { ...operation, code } };
  return { operation: { ...operation, code: toHex(blake3(code)) }, module: code };
}

export function intendDeploy(sender: string, code: Code, options: DeployOptions): Intent {
  checkOptions(options, "amount", "owner", "noticeMs", "freeze");
  const { amount, input, fuel, freeze, noticeMs: notice_ms = DAY_MS } = options;
  if (freeze && options.owner) throw new TypeError("a frozen contract has no owner");
  const owner = freeze ? NOBODY : (options.owner ?? sender);
  return withCode({ op: "deploy", owner, notice_ms, amount, input, fuel }, code);
}

export function intendCall(contract: string, name: string, options: CallOptions): Intent {
  checkOptions(options, "amount", "code");
  const { amount, code, input, fuel } = options;
  return { operation: { op: "call", contract, code, function: name, amount, input, fuel } };
}

export function intendUpgrade(contract: string, options: UpgradeOptions): Intent {
  checkOptions(options, "code", "owner", "noticeMs", "freeze", "cancel");
  const { code, owner, noticeMs: notice_ms, freeze, input, fuel } = options;
  const intent = withCode({ op: "upgrade", contract, owner, notice_ms, freeze, input, fuel }, code);
  if (changesContract(intent.operation) === Boolean(options.cancel))
    throw new TypeError("upgrade needs some of code, owner, noticeMs and freeze, or else cancel");
  return intent;
}

const fuelFor = ({ fuel_used }: TraceStep) =>
  Math.min(Math.max(2 * fuel_used, FUEL_LEAST), FUEL_MAX);

function codeOf({ actions: [start] = [] }: TraceStep): string | undefined {
  return start?.op === "start" ? start.code : undefined;
}

/**
 * Nodes need only agree on what is signed. Older nodes run by their own clocks, so an
 * amount of fuel also confirms a smaller one that is still enough.
 */
function compareForSigning(a: DryRun, b: DryRun): Likeness | undefined {
  if (a.result !== "ok" || b.result !== "ok") return undefined;
  const [ours, theirs] = [fuelFor(a.trace[0]), fuelFor(b.trace[0])];
  const isNear = ours < 2 * theirs && theirs < 2 * ours;
  if (!isNear || codeOf(a.trace[0]) !== codeOf(b.trace[0])) return "contrary";
  return likenessOfCounts(ours, theirs);
}

/**
 * The operations to sign. The dry run has the check of `once`, which comes first. So a repeated
 * call fails with "check-failed", whatever the contract would say to it.
 */
export async function prepare(
  nodes: Nodes,
  sender: string,
  { operation, module }: Intent,
  terms: Terms,
  { maxFee }: RunOptions,
): Promise<Operation[]> {
  const before: Operation[] = [];
  const tryOut = () =>
    runDry(nodes, sender, [...before, operation], terms, { maxFee }, compareForSigning);
  let run = await tryOut();
  if (run.result === "no-such-code" && module) {
    before.push({ op: "code", module });
    run = await tryOut();
  }
  const [step] = run.trace;
  if (run.result !== "ok") throw new ContractError(run.result, step, run.logs);
  const code = operation.op === "call" ? codeOf(step) : operation.code;
  const fuel = operation.fuel ?? run.quote?.fuel[0] ?? fuelFor(step);
  return [...before, { ...operation, code, fuel }];
}

/** The one operation of a transaction that runs code. */
export function findRun({ operations }: Transaction): Run {
  const runs = operations.filter(runsCode);
  if (runs.length !== 1)
    throw new TypeError(
      "execute takes one deploy, call or upgrade; use submit, and read its trace",
    );
  return runs[0];
}

/** The delivery has seen that the trace of a final outcome fits the transaction. */
export function executionOf(operation: Run, outcome: Outcome): Execution {
  const { id, state, commit_index = 0, operations, trace: [step] = [] } = outcome;
  const result = state === "final" ? (operations?.[step.operation] ?? "ok") : outcome.result;
  if (state !== "final" || result !== "ok") throw new ContractError(result, step, [], outcome);
  const { output = "", fuel_used, actions = [] } = step;
  const [start] = actions;
  const contract = start?.op === "start" ? start.contract : String(operation.contract);
  const effect = effectOfRun(operation, actions);
  return { id, commit_index, contract, effect, output, fuel_used, actions };
}
