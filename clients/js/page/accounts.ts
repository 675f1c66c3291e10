// SPDX-License-Identifier: Apache-2.0
// The views of accounts, groups and contracts.
import type { Client } from "../src/client.js";
import { actorOf, runsCode } from "../src/operations.js";
import type { Account, Contract } from "../src/types.js";
import { memberLinks } from "./effects.js";
import { commitLink, fullIdLink, idLink, linkTo, SAFE_DIGITS, statementLink } from "./links.js";
import { showList } from "./lists.js";
import { money, signed } from "./money.js";
import { nameForm } from "./naming.js";
import { find } from "./node.js";
import { duration } from "./quantities.js";
import { recordRow, recordsOf } from "./table.js";
import {
  describeTransaction,
  doubtLine,
  type Executed,
  showTransactions,
  transactionRow,
  transactionsOf,
} from "./transactions.js";
import { type Article, count, type Facts, facts, make, quote, time } from "./view.js";

const LINES_MAX = 4; // of one transaction in a list

/** What a transaction has paid to or from an account, a line for each amount. */
function paymentLines(id: string, { operations = [], account = "" }: Executed): HTMLElement[] {
  return operations.flatMap((effect) => {
    if (effect.op !== "transfer") return [];
    const [from, to, amount] = [actorOf(effect, account), effect.to, BigInt(effect.amount)];
    if (from === id && to === id) return make("p", money(amount), " to itself");
    if (from === id) return make("p", signed(-amount), " to ", idLink(to, SAFE_DIGITS));
    if (to === id) return make("p", signed(amount), " from ", idLink(from, SAFE_DIGITS));
    return [];
  });
}

function accountRow(id: string, tx: Executed) {
  const payments = paymentLines(id, tx);
  const hidden = payments.length - LINES_MAX;
  // A slash takes from a stake, not from the balance.
  const movements = tx.movements?.filter(({ account, kind }) => account === id && kind !== "slash");
  const what = [
    ...(payments.length > 0 ? payments.slice(0, LINES_MAX) : describeTransaction(tx)),
    hidden > 0 ? make("p.quiet", `and ${count(hidden)} more payments`) : "",
    ...(movements ?? []).map(({ kind, amount }) => make("p", signed(amount), ` ${kind}`)),
    doubtLine(tx),
  ];
  const isPaidBySender = payments.length > 0 && !tx.operations?.some(runsCode);
  return transactionRow(tx, what, isPaidBySender);
}

function describeContract(contract?: Contract): Facts {
  if (!contract) return {};
  const { code, code_bytes, owner, frozen, notice_ms, deployed_at, upgrade } = contract;
  const { from_ms, until_ms, input_hash: _, ...changes } = upgrade ?? {};
  return {
    Code: make("span", make("code", code), ` of ${count(code_bytes)} bytes`),
    Owner: owner && fullIdLink(owner),
    Upgrades: frozen ? "never: it is frozen" : `after a notice of ${duration(notice_ms)}`,
    Announced: upgrade && make("span", quote(changes), ` ${time(from_ms)} to ${time(until_ms)}`),
    Deployed: commitLink(deployed_at),
    "Code changed": contract.upgraded_at ? commitLink(contract.upgraded_at) : undefined,
  };
}

function describeAccount(account: Account): Facts {
  const { algorithm, locked, threshold, members, organisation, recovery, registered_at } = account;
  return {
    Key: algorithm && `${algorithm}${locked ? ", locked" : ""}`,
    Threshold: threshold === undefined ? "" : `approvals of weight ${count(threshold)}`,
    Members: members && memberLinks(members),
    Organisation: organisation && fullIdLink(organisation),
    Recovery: recovery && fullIdLink(recovery),
    Registered: registered_at === undefined ? "" : commitLink(registered_at),
  };
}

export async function accountView(node: Client, id: string): Promise<Article> {
  const account = await find<Account>(node, `/v1/accounts/${id}`);
  if (!account) return [];
  const [details, transactions, records] = await Promise.all([
    account.contract ? node.contract(id).then(describeContract) : describeAccount(account),
    showTransactions(node, transactionsOf(id), (tx) => accountRow(id, tx)),
    showList(node, "records", recordsOf(`owner=${id}`), recordRow),
  ]);
  return [
    make("h2", account.contract ? "Contract" : account.members ? "Group" : "Account"),
    facts({ Id: fullIdLink(id), Balance: money(account.balance), ...details }),
    make("p.actions", statementLink(id), linkTo(`#/records?writer=${id}`, "Records that it wrote")),
    nameForm(id),
    make("h3", "Transactions"),
    ...transactions,
    make("h3", "Records that it owns"),
    records,
  ];
}

function contractRow({ id, code, owner, frozen, balance, upgrade, deployed_at }: Contract) {
  const control = frozen || !owner ? ["frozen"] : ["owned by ", idLink(owner)];
  return [
    idLink(id, SAFE_DIGITS),
    make(
      "div.what",
      money(balance),
      ", code ",
      make("code", code.slice(0, SAFE_DIGITS)),
      ", ",
      ...control,
      " ",
      upgrade ? make("span.badge.warn", "upgrade announced") : "",
    ),
    commitLink(deployed_at),
  ];
}

export async function contractsView(node: Client): Promise<Article> {
  const source = { path: "/v1/contracts", member: "contracts" };
  return [
    make("h2", "Contracts ", make("small", "the oldest first")),
    await showList(node, "contracts", source, contractRow),
  ];
}
