// SPDX-License-Identifier: Apache-2.0
// Dry runs and queries: code that a node runs on its newest state, without keeping anything.
import type { Text } from "./bytes.js";
import { demand, printable } from "./errors.js";
import type { Nodes } from "./nodes.js";
import { checkLabel, encodeId, FUEL_MAX, type Operation, runsCode } from "./operations.js";
import { type Outcome, readLabels } from "./outcomes.js";
import { askNodes } from "./reads.js";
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

export function questionOfDryRun(account: string, given: Operation[], terms: Terms) {
  const body = encodeUnsigned(account, addFuel(given), terms);
  const [{ operations }] = decodeSignedPart(body);
  const read = (_: string, json: Json): DryRun => {
    const [result, results] = [resultOf(json), readLabels(json.operations)];
    const trace = readTrace(json.trace) ?? [];
    const fits = results.length === operations.length && fitsOperations(trace, operations, results);
    const isWhole = fits && (terms.independent || results.every((each) => each === "ok"));
    demand(result && (result !== "ok" || isWhole), "its answer is about something else");
    const { commit_index, logs = [] } = json as Partial<DryRun>;
    return { result, operations: results, commit_index, trace, logs };
  };
  return { path: "/v1/trials", body, read };
}

export async function query(nodes: Nodes, contract: string, name: string, body: Uint8Array) {
  encodeId(contract);
  checkLabel(name);
  if (/^\.\.?$/.test(name)) throw new RangeError(`a URL cannot name the function ${name}`);
  const read = (_: string, json: Json) => {
    const answer = json as Json & Ending & QueryResult & { result: string };
    demand(resultOf(json) && isEnding(answer), "its answer is not that of a query");
    return answer;
  };
  const path = `${pathOfId("contracts", contract)}/query/${name}`;
  const answer = await askNodes(nodes, { path, body, read });
  const { result, output, fuel_used, commit_index, logs = [] } = answer;
  if (result !== "ok") throw new ContractError(result, answer, logs);
  return { output, fuel_used, commit_index, logs };
}
