// SPDX-License-Identifier: Apache-2.0
// The views of a transaction, of a commit, and of the latest transactions.
import type { Client } from "../src/client.js";
import { type Effect, type Operation, runsCode } from "../src/operations.js";
import { readTrace } from "../src/steps.js";
import { withoutModule } from "../src/trace.js";
import type { Movement } from "../src/types.js";
import { receiptButtons } from "./check.js";
import { operation, stepLines, summary, tally } from "./effects.js";
import { accountOf, type Filter, filterForm } from "./forms.js";
import {
  byLine,
  commitLink,
  fullIdLink,
  idLink,
  joined,
  timeLink,
  validatorLink,
} from "./links.js";
import { ROWS, type Source, showList, showPage, withPager } from "./lists.js";
import { signed } from "./money.js";
import { find, type Validators } from "./node.js";
import { PERIOD, withinPeriod } from "./period.js";
import { parameterOf } from "./place.js";
import { type Article, type Content, count, facts, make, time } from "./view.js";

interface Moved {
  movements?: Movement[];
  unconfirmed?: boolean;
}
interface Outcome extends Moved {
  id: string;
  result: string;
  commit_index: number;
  position: number;
  timestamp_ms?: number;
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
  commits: (Moved & {
    digest: string;
    timestamp_ms: number;
    transactions: number;
    transaction_list: Executed[];
    leaders?: { validator: number }[];
  })[];
  next?: number;
  next_position?: number;
}

export const LATEST: Source<Executed> = { path: "/v1/transactions/latest", member: "transactions" };

const FILTERS: Filter[] = [...PERIOD, { name: "sender", label: "Sent by", kind: "account" }];

export function describeTransaction({ result, operations }: Executed): Content[] {
  if (result !== "ok") return [make("span.badge.bad", `rejected: ${result}`)];
  // Independent operations may all have failed, although the result is "ok".
  return operations ? summary(operations) : [make("span.quiet", "executed, effects unknown")];
}

/** `namesSender` says that `what` does so already. */
export const transactionRow = (
  tx: Executed,
  what = describeTransaction(tx),
  namesSender = false,
) => [
  idLink(tx.id),
  make("div.what", ...what),
  namesSender ? "" : byLine(tx.account),
  timeLink(tx.commit_index, tx.timestamp_ms),
];

export const doubtLine = ({ unconfirmed }: Moved) =>
  unconfirmed ? make("p.quiet", "unconfirmed: fees and rewards from only one peer") : "";

function movementLines(moved: Moved): HTMLElement | undefined {
  const line = ({ kind, account, amount }: Movement) =>
    make("p", signed(amount), ` ${kind} of `, idLink(account));
  if (!moved.movements && !moved.unconfirmed) return undefined;
  return make("div", ...(moved.movements ?? []).map(line), doubtLine(moved));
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

/** An import has up to 1,024. */
function showOperations(rows: HTMLElement[]): HTMLElement {
  const start = Math.max(Number.parseInt(parameterOf("operations") ?? "", 10) || 0, 0);
  const items = rows.slice(start, start + ROWS);
  const next = start + ROWS < rows.length ? `${start + ROWS}` : undefined;
  return withPager("operations", { items, next }, make("ol.operations", ...items));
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
    Movements: movementLines(tx),
    Operations: operations.length > ROWS ? tally(tx.transaction.operations) : "",
  };
  return [
    make("h2", "Transaction"),
    facts(known),
    showOperations(operations),
    receiptButtons(id.slice(0, 16), (client) => client.receipt(id)),
  ];
}

async function leaderLinks(node: Client, leaders: { validator: number }[]): Promise<HTMLElement> {
  const { validators } = await node.read<Validators>("/v1/validators");
  const names = leaders.map(({ validator }) => validators[validator]?.name ?? `seat ${validator}`);
  return joined(names.map(validatorLink));
}

export async function commitView(node: Client, index: number): Promise<Article> {
  const position = encodeURIComponent(parameterOf("commit") ?? 0);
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
    Movements: movementLines(commit),
    Neighbours: neighbours.length > 0 ? joined(neighbours, "· ") : "",
  };
  const page = { items: list.slice(0, ROWS), next: next?.toString() };
  return [
    make("h2", `Commit ${count(index)}`),
    facts(known),
    commit.transactions > 0 ? showPage("commit", page, (tx) => transactionRow(tx)) : "",
  ];
}

export const transactionsOf = (id: string): Source<Executed> => ({
  path: `/v1/accounts/${id}/transactions`,
  member: "transactions",
  always: "details=1",
});

/** A transaction whose sender the node cannot read stays in the list. */
async function filterTransactions(node: Client, all: Source<Executed>) {
  const sender = accountOf("sender");
  const narrow = sender && all === LATEST ? transactionsOf(sender) : all;
  const source = await withinPeriod(node, narrow, (commit) => `${commit}.0`);
  const keeps = (tx: Executed) => (tx.account ?? sender) === sender || !!source.endsAt?.(tx);
  return sender ? { ...source, keeps } : source;
}

/** The list with its filters. */
export async function showTransactions(
  node: Client,
  all: Source<Executed>,
  row: (tx: Executed) => Content[],
): Promise<Content[]> {
  const list = await showList(node, "transactions", filterTransactions(node, all), row);
  return [filterForm("transactions", FILTERS), list];
}

export async function latestView(node: Client): Promise<Article> {
  return [
    make("h2", "Transactions ", make("small", "the newest first")),
    ...(await showTransactions(node, LATEST, (tx) => transactionRow(tx))),
  ];
}
