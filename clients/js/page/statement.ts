// SPDX-License-Identifier: Apache-2.0
// The statement of one account and period. The node computes it.
import type { Text } from "../src/bytes.js";
import type { Client } from "../src/client.js";
import { downloadButton, textCell } from "./csv.js";
import { accountOf, type Filter, filterForm } from "./forms.js";
import { fullIdLink, idLink, keyLink, linkTo, SAFE_DIGITS, timeLink } from "./links.js";
import { orFailure, readPage, type Source, withPager } from "./lists.js";
import { money, plainAmount, readDecimals, signed } from "./money.js";
import { nameOf } from "./names.js";
import { isPruned } from "./node.js";
import { dayOf, PERIOD, readPeriod } from "./period.js";
import { parameterOf, withParameters } from "./place.js";
import { type Article, type Content, make, tableOf, time } from "./view.js";

interface Row {
  commit_index: number;
  timestamp_ms?: number;
  transaction?: string;
  kind: string;
  party?: string;
  reference?: Text;
  amount: bigint;
  balance: bigint;
}
/** Each page has these for the whole period. */
type Totals = {
  opening: number | bigint;
  closing: number | bigint;
  from_commit: number;
  to_commit: number;
};

const ROWS = 50;
const FILTERS: Filter[] = [{ name: "account", label: "Account", kind: "account" }, ...PERIOD];
const COLUMNS = "time kind party party_name reference amount balance transaction commit_index";

function checkSums(rows: Row[], { opening, closing }: Totals): void {
  let sum = BigInt(opening);
  const isRunning = rows.every(({ amount, balance }) => {
    sum += amount;
    return sum === balance;
  });
  if (!isRunning || sum !== BigInt(closing))
    throw new Error("The amounts do not add up to the balances. Ask another node.");
}

function* tabulate(rows: Row[], answer: Record<string, unknown>): Iterable<string[]> {
  const totals = answer as Totals;
  const total = (kind: "opening" | "closing", commit: number) => {
    const balance = plainAmount(totals[kind]);
    return ["", textCell(kind), "", "", "", "", balance, "", `${commit}`];
  };
  if (answer.open && (readPeriod().toMs ?? Infinity) < Date.now())
    throw new Error("This node has not reached the end of the period. Ask another one.");
  checkSums(rows, totals);
  yield COLUMNS.split(" ");
  yield total("opening", Math.max(totals.from_commit - 1, 0));
  for (const { party = "", ...row } of rows) {
    const when = time(row.timestamp_ms).replace(" UTC", "Z").replace(" ", "T");
    yield [
      ...[when, row.kind, party, nameOf(party), row.reference].map(textCell),
      ...[row.amount, row.balance].map(plainAmount),
      textCell(row.transaction),
      `${row.commit_index}`,
    ];
  }
  yield total("closing", totals.to_commit);
}

function showRow({ kind, party, reference, amount, transaction, ...row }: Row): HTMLElement[] {
  const what = party ? [amount < 0 ? "to " : "from ", idLink(party, SAFE_DIGITS)] : [kind];
  return [
    make("td", timeLink(row.commit_index, row.timestamp_ms, transaction)),
    make("td", ...what),
    make("td", reference ? keyLink(reference) : ""),
    make("td.number", signed(amount)),
    make("td.number", money(row.balance)),
  ];
}

function showTotals({ opening, closing }: Totals, isOpen: boolean): HTMLElement {
  const figure = (name: string, value: Content) => make("div", make("dt", name), make("dd", value));
  return make(
    "dl.totals",
    figure("Opening balance", money(opening)),
    figure("Change", signed(BigInt(closing) - BigInt(opening))),
    figure(isOpen ? "Balance so far" : "Closing balance", money(closing)),
  );
}

function explainPruned(error: unknown): never {
  if (!isPruned(error)) throw error;
  throw new Error("This node does not keep all of this period. Begin it later, or ask an archive.");
}

async function showStatement(node: Client): Promise<HTMLElement> {
  const [id, { fromMs, toMs }] = [accountOf("account"), readPeriod()];
  if (!id) return make("p.quiet", "Give the id of an account, or your name for it.");
  const first = [fromMs && `from_ms=${fromMs}`, toMs && `to_ms=${toMs}`].filter(Boolean).join("&");
  const source: Source<Row> = { path: `/v1/accounts/${id}/statement`, member: "rows", first };
  const [page] = await Promise.all([
    readPage(node, source, parameterOf("rows"), ROWS).catch(explainPruned),
    readDecimals(node), // a file has no word for units, so the decimals must be known
  ]);
  const isOpen = page.answer.open === true || toMs === undefined || toMs > Date.now();
  const days = PERIOD.map(({ name }) => parameterOf(name) && `${name} ${parameterOf(name)}`);
  const name = ["statement", nameOf(id) ?? id.slice(0, SAFE_DIGITS), ...days].join(" ");
  const header = [
    ...["Time", "Entry", "Reference"].map((text) => make("th", text)),
    ...["Amount", "Balance"].map((text) => make("th.number", text)),
  ];
  return make(
    "div.statement",
    make("p", fullIdLink(id)),
    make(
      "div.title",
      showTotals(page.answer as Totals, isOpen),
      downloadButton({ name, source, tabulate, command: "creto statement --csv" }),
    ),
    withPager("rows", page, tableOf("Statement", header, page.items.map(showRow))),
  );
}

function periodLinks(): HTMLElement {
  const now = new Date();
  const [year, month] = [now.getUTCFullYear(), now.getUTCMonth()];
  const months = (text: string, first: number, end: number) => {
    const [from, to] = [Date.UTC(year, first), Date.UTC(year, end) - 1].map(dayOf);
    return linkTo(withParameters({ from, to, rows: "" }), text);
  };
  const links = [
    months("This month", month, month + 1),
    months("Last month", month - 1, month),
    months("This year", 0, 12),
    months("Last year", -12, 0),
  ];
  return make("p.actions", ...links);
}

export async function statementView(node: Client): Promise<Article> {
  return [
    make("h2", "Statement ", make("small", "the oldest first")),
    filterForm("rows", FILTERS),
    parameterOf("account") ? periodLinks() : "",
    await orFailure("rows", () => showStatement(node)),
  ];
}
