// SPDX-License-Identifier: Apache-2.0
// Dry runs and queries: code that a node runs on its newest state, without keeping anything.
import type { Text } from "./bytes.js";
import { demand, NodeError, printable } from "./errors.js";
import type { Likeness } from "./likeness.js";
import type { Nodes } from "./nodes.js";
import { olderRefusal } from "./older.js";
import { checkLabel, encodeId, FUEL_MAX, type Operation, runsCode } from "./operations.js";
import { type Outcome, readLabels } from "./outcomes.js";
import { plainWordOf } from "./poll.js";
import { askNodes, type Question } from "./reads.js";
import { resultOf } from "./reply.js";
import type { Json } from "./shape.js";
import type { Ending, TraceStep, Trap } from "./steps.js";
import { fitsOperations, isEnding, readTrace } from "./steps.js";
import { pathOfId } from "./subject.js";
import { decodeSignedPart, encodeUnsigned, type Terms } from "./transaction.js";

/** What a transaction would do now. */
export interface DryRun {
  /** "ok", or why it would be rejected. */
  result: string;
  /** The result of each operation. It is empty if the transaction is refused as a whole. */
  operations: string[];
  /** The state on which it ran. */
  commit_index?: number;
  /** A step for each deploy, call and upgrade. A new contract does not have its real id here. */
  trace: TraceStep[];
  /** The first 64 lines that the contracts have logged. */
  logs: Text[];
  /**
   * The fee, and the fuel to sign for each operation without one. It may be missing if the
   * transaction is free or fails, and older nodes never send it.
   */
  quote?: { fee: bigint; fuel: number[] };
}

export interface DryRunOptions {
  /** The highest fee, in units. The reserve of fuel shrinks to keep it; else "fee-too-high". */
  maxFee?: bigint | number;
  /** An upgrade runs as if its notice had passed, and so does its `migrate`. */
  skipNotice?: boolean;
}

export interface QueryResult {
  output: Text;
  fuel_used: number;
  /** The state on which it ran. */
  commit_index: number;
  logs: Text[];
}

function explain(result: string, ending?: Ending): string {
  if (ending?.message !== undefined) return `${result}: ${JSON.stringify(ending.message)}`;
  if (!ending?.trap) return result;
  const { reason, text, name, function: index } = ending.trap;
  const place = index === undefined ? "" : ` in function ${JSON.stringify(name ?? index)}`;
  return `${result}: ${reason}${place} (${text})`;
}

/** A deploy, call, upgrade or query has failed, and has had no effect. */
export class ContractError extends Error {
  override name = "ContractError";
  /** With the result "contract-failed": what the contract has said. */
  declare contractMessage?: Text;
  /** With the result "trapped". */
  declare trap?: Trap;

  /**
   * @param result A label such as "contract-failed", "trapped", "out-of-fuel" or "check-failed".
   * @param logs Of a dry run or query.
   * @param outcome Of the transaction. Undefined: a dry run or query has failed, and nothing was signed.
   */
  constructor(
    readonly result: string,
    ending?: Ending,
    readonly logs: Text[] = [],
    readonly outcome?: Outcome,
  ) {
    super(printable(explain(result, ending)));
    if (ending?.message !== undefined) this.contractMessage = ending.message;
    if (ending?.trap) this.trap = ending.trap;
  }
}

/** Operations without `fuel` share what the others leave. */
function addFuel(operations: Operation[]): Operation[] {
  const fuels = operations.filter(runsCode).map((each) => each.fuel);
  const declared = fuels.reduce<number>((sum, fuel) => sum + Number(fuel ?? 0), 0);
  const sharers = fuels.filter((fuel) => fuel === undefined).length;
  const share = Math.floor(Math.max(0, FUEL_MAX - declared) / sharers);
  return operations.map((each) => (runsCode(each) ? { ...each, fuel: each.fuel ?? share } : each));
}

type Trial = DryRun & { needsQuote?: boolean };

const RULE_OPERATIONS_MAX = 32;

function parametersOf(open: number[], { maxFee, skipNotice }: DryRunOptions): string {
  const parameters = new URLSearchParams({ quote: "1" });
  if (open.length > 0) parameters.set("open", open.join("."));
  if (maxFee !== undefined) parameters.set("max_fee", `${BigInt(maxFee)}`);
  if (skipNotice) parameters.set("notice", "skip");
  return `?${parameters}`;
}

/** With `options` it asks for a quote. */
function questionOf(account: string, given: Operation[], terms: Terms, options?: DryRunOptions) {
  const body = encodeUnsigned(account, addFuel(given), terms);
  const [{ operations }] = decodeSignedPart(body);
  const runs = given.filter(runsCode);
  const open = operations // `once` adds operations, so the numbers are not those of `given`.
    .flatMap((each, number) => (runsCode(each) ? [number] : []))
    .filter((number, i) => runs[i].fuel === undefined && number < RULE_OPERATIONS_MAX);
  const read = (_: string, json: Json): Trial => {
    const [result, results] = [resultOf(json), readLabels(json.operations)];
    const trace = readTrace(json.trace) ?? [];
    const fits = results.length === operations.length && fitsOperations(trace, operations, results);
    const isWhole = fits && (terms.independent || results.every((each) => each === "ok"));
    demand(result && (result !== "ok" || isWhole), "its answer is about something else");
    const { commit_index, logs = [], quote } = json as Partial<DryRun>;
    const trial: Trial = { result, operations: results, commit_index, trace, logs };
    demand(!quote || (options && quote.fuel.length === open.length), "its quote does not fit");
    if (quote) trial.quote = { fee: BigInt(quote.fee), fuel: quote.fuel };
    if (json.needs_quote) trial.needsQuote = true;
    return trial;
  };
  return { path: `/v1/trials${options ? parametersOf(open, options) : ""}`, body, read };
}

/** Passes over older nodes, which make no quotes. Undefined: too few others agree. */
async function findQuoted(nodes: Nodes, question: Question<Trial>): Promise<Trial | undefined> {
  const confirmed: Trial[] = [];
  await askNodes<Trial>(nodes, {
    ...question,
    survey: { wordOf: (reply) => (reply.value?.quote ? plainWordOf(reply) : "doubt") },
    onConfirmed: (trial) => confirmed.push(trial),
  }).catch((error) => {
    if (!(error instanceof NodeError)) throw error;
  });
  return confirmed[0];
}

/** `compare` is for answers that say nothing of a quote. Others must be equal. */
export async function runDry(
  nodes: Nodes,
  account: string,
  operations: Operation[],
  terms: Terms,
  options: DryRunOptions,
  compare?: (a: DryRun, b: DryRun) => Likeness | undefined,
): Promise<DryRun> {
  const { maxFee, skipNotice } = options;
  if (maxFee !== undefined && BigInt.asUintN(63, BigInt(maxFee)) !== BigInt(maxFee))
    throw new RangeError("maxFee is from 0 to 2^63 - 1");
  const isPlain = (trial: Trial) => !trial.quote && !trial.needsQuote;
  const ask = (quotes: boolean) =>
    askNodes<Trial>(nodes, {
      ...questionOf(account, operations, terms, quotes ? options : undefined),
      compare: (a, b) => (isPlain(a) && isPlain(b) ? compare?.(a, b) : undefined),
    });
  const insists = maxFee !== undefined || Boolean(skipNotice);
  let run = await ask(insists);
  if (run.needsQuote) run = await ask(true);
  if (!insists || run.result !== "ok") return run;
  if (!run.quote)
    run = (await findQuoted(nodes, questionOf(account, operations, terms, options))) ?? run;
  if (!run.quote) throw olderRefusal("/v1/trials?quote", "maxFee or skipNotice");
  return maxFee !== undefined && run.quote.fee > maxFee ? { ...run, result: "fee-too-high" } : run;
}

export async function query(nodes: Nodes, contract: string, name: string, body: Uint8Array) {
  encodeId(contract);
  checkLabel(name);
  if (/^\.\.?$/.test(name)) throw new RangeError(`a URL cannot name the function ${name}`);
  const read = (_: string, json: Json) => {
    const answer = json as Json & Ending & QueryResult & { result: string };
    demand(resultOf(json) && isEnding(answer), "its answer is not a query result");
    return answer;
  };
  const path = `${pathOfId("contracts", contract)}/query/${name}`;
  const answer = await askNodes(nodes, { path, body, read });
  const { result, output, fuel_used, commit_index, logs = [] } = answer;
  if (result !== "ok") throw new ContractError(result, answer, logs);
  return { output, fuel_used, commit_index, logs };
}
