// SPDX-License-Identifier: Apache-2.0
// The views of a transaction, of a commit, and of the latest transactions.
import type { Client } from "../src/client.js";
import { type Effect, type Operation, runsCode } from "../src/operations.js";
import { readTrace } from "../src/steps.js";
import { withoutModule } from "../src/trace.js";
import type { Movement } from "../src/types.js";
import { receiptButtons } from "./check.js";
import { operation, stepLines, summary } from "./effects.js";
import { commitLink, fullIdLink, idLink, joined, validatorLink } from "./links.js";
import { cursorOf, ROWS, type Source, showList, showPage } from "./lists.js";
import { find, type Validators } from "./node.js";
import { type Article, type Content, count, facts, make, signed, time } from "./view.js";

interface Outcome {
  id: string;
  result: string;
  commit_index: number;
  position: number;
  timestamp_ms?: number;
  movements?: Movement[];
}
/** A transaction in a list. An account's list lacks the details if they cannot be read. */
export interface Executed extends Outcome {
  account?: string;
  operations?: Effect[];
}
interface Contents extends Outcome {
  state: string;
  account: string;
  operations?: string[];
  trace?: unknown;
  transaction: { operations: Operation[] };
}
interface Commits {
  commits: {
    digest: string;
    timestamp_ms: number;
    transactions: number;
    transaction_list: Executed[];
    leaders?: { validator: number }[];
    movements?: Movement[];
  }[];
  next?: number;
  next_position?: number;
}

export const LATEST: Source = { path: "/v1/transactions/latest", member: "transactions" };

export function describeTransaction({ result, operations }: Executed): Content[] {
  if (result !== "ok") return [make("span.badge.bad", `rejected: ${result}`)];
  // Independent operations may all have failed, although the result is "ok".
  return operations ? summary(operations) : [make("span.quiet", "executed, effects unknown")];
}

export const transactionRow = (tx: Executed, what = describeTransaction(tx)) => [
  idLink(tx.id),
  make("div.what", ...what),
  commitLink(tx.commit_index, tx.timestamp_ms),
];

function movementLines(movements?: Movement[]): HTMLElement | undefined {
  const line = ({ kind, account, amount }: Movement) =>
    make("p", signed(amount), ` ${kind} of `, idLink(account));
  return movements && make("div", ...movements.map(line));
}

function operationRows(tx: Contents): HTMLElement[] {
  const trace = readTrace(tx.trace);
  return tx.transaction.operations.map((op, i) => {
    const step = trace?.find((each) => each.operation === i);
    const isUnknown = runsCode(op) && tx.trace === "unavailable";
    const result = tx.operations?.[i] ?? tx.result;
    return make(
      "li",
      result === "ok" ? "" : make("span.badge.bad", `without effect: ${result}`),
      " ",
      ...operation(withoutModule(op)),
      ...(step ? stepLines(step) : []),
      isUnknown ? make("p.action.quiet", "This node has yet to fetch what the contract did.") : "",
    );
  });
}

export async function transactionView(node: Client, id: string): Promise<Article> {
  const tx = await find<Contents>(node, `/v1/transactions/${id}/contents`);
  if (!tx) return [];
  const operations = operationRows(tx);
  const results = tx.state === "final" ? (tx.operations ?? []) : [];
  const failed = results.filter((result) => result !== "ok").length;
  const known = {
    Id: fullIdLink(tx.id),
    State:
      failed > 0 ? `final, but ${failed} of ${operations.length} operations have failed` : tx.state,
    In: commitLink(tx.commit_index, tx.timestamp_ms),
    Sender: fullIdLink(tx.account),
    Movements: movementLines(tx.movements),
  };
  return [
    make("h2", "Transaction"),
    facts(known),
    make("ol.operations", ...operations),
    receiptButtons(id.slice(0, 16), (client) => client.receipt(id)),
  ];
}

async function leaderLinks(node: Client, leaders: { validator: number }[]): Promise<HTMLElement> {
  const { validators } = await node.read<Validators>("/v1/validators");
  const names = leaders.map(({ validator }) => validators[validator]?.name ?? `seat ${validator}`);
  return joined(names.map(validatorLink));
}

export async function commitView(node: Client, index: number): Promise<Article> {
  const position = encodeURIComponent(cursorOf("commit") ?? 0);
  const path = `/v1/commits?from=${index}&limit=1&transactions=1&position=${position}`;
  const answer = await find<Commits>(node, path);
  const commit = answer?.commits[0];
  if (!commit) return [];
  const list = commit.transaction_list;
  const next = list[ROWS]?.position ?? answer.next_position;
  const neighbours = [
    ...(index > 1 ? [commitLink(index - 1)] : []),
    ...(answer.next ? [commitLink(index + 1)] : []),
  ];
  const known = {
    Time: time(commit.timestamp_ms),
    Digest: make("code", commit.digest),
    Leaders: commit.leaders?.length ? await leaderLinks(node, commit.leaders) : "",
    Transactions: count(commit.transactions),
    Movements: movementLines(commit.movements),
    Neighbours: neighbours.length > 0 ? joined(neighbours, "· ") : "",
  };
  const page = { items: list.slice(0, ROWS), next: next?.toString() };
  return [
    make("h2", `Commit ${count(index)}`),
    facts(known),
    commit.transactions > 0 ? showPage("commit", page, transactionRow) : "",
  ];
}

export async function latestView(node: Client): Promise<Article> {
  return [
    make("h2", "Transactions ", make("small", "the newest first")),
    await showList<Executed>(node, "transactions", LATEST, transactionRow),
  ];
}
