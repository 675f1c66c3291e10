// SPDX-License-Identifier: Apache-2.0
// Says what a receipt proves. Ids and values are whole, and what a user wrote is in quotes.
import { isSealed } from "../page/values.js";
import { type Content, count, type Facts, facts, make, quote, time } from "../page/view.js";
import { type Text, toBytes } from "../src/bytes.js";
import type { ContractEntry } from "../src/contents.js";
import type { Effect } from "../src/operations.js";
import { RETIRED } from "../src/receipt.js";
import type { TraceStep } from "../src/steps.js";
import type { Findings } from "./verdict.js";

type Proven = Findings["proven"];
type Attempt = Findings["attempts"][number];

const TITLES: Record<Proven["state"], string> = {
  final: "Proven: the transaction took effect",
  rejected: "Failed: the transaction was rejected",
  present: "Proven: the record had this value",
  absent: "Proven: the record did not exist",
  balance: "Proven: the account had this balance",
  contract: "Proven: the contract had this code",
};

const code = (id?: string) => id && make("code", id);

/** No receipt proves the decimals of the token. */
const units = (amount: bigint) => make("b", `${count(amount)} units`);

const showValue = (value: Text) =>
  isSealed(value) ? make("i", `sealed, ${count(toBytes(value).length)} bytes`) : quote(value);

function showMember(name: string, value: unknown): Content {
  if (name === "amount") return units(value as bigint);
  return name === "value" ? showValue(value as Text) : quote(value);
}

const showMembers = (members: object) =>
  facts(
    Object.fromEntries(
      Object.entries(members).map(([name, value]) => [name, showMember(name, value)]),
    ),
  );

function showAction({ op, ...members }: Effect): HTMLElement {
  return make("li", make("b", op), showMembers(members));
}

function showStep({ operation: _, actions, ...members }: TraceStep): Content[] {
  if (!actions) return [showMembers(members)];
  if (actions.length > 0) return [showMembers(members), make("ul", ...actions.map(showAction))];
  return [make("p.warn", "No change: this only announces an upgrade, or cancels one.")];
}

function showAttempt({ operation: { op, ...members }, result }: Attempt, step?: TraceStep) {
  const rest = [showMembers(members), ...(step ? showStep(step) : [])];
  if (result === "ok") return make("li", make("b", op), ...rest);
  return make("li.void", make("b.bad", `WITHOUT EFFECT (${result}): ${op}`), ...rest);
}

function describeWriter({ writer, put_by, put_commit = 0 }: Proven): Content {
  if (writer) return make("code", writer);
  if (!put_by) return "not proven: the owner may have been given this record";
  return `not proven: account ${put_by} put this value in commit ${count(put_commit)}`;
}

const describeContract = (entry: ContractEntry): Facts => ({
  Contract: code(entry.contract),
  Code: code(entry.code),
  Owner: code(entry.owner) ?? "none",
  Frozen: entry.frozen ? "yes" : "no",
  Notice: `${count(entry.notice_ms)} ms`,
  "Upgraded in": entry.upgraded_at ? `commit ${count(entry.upgraded_at)}` : undefined,
  "Announced upgrade": entry.upgrade && showMembers(entry.upgrade),
});

function describeSubject({ proven, attempts }: Findings): Facts {
  if (proven.state === "contract") return describeContract(proven);
  if (proven.state === "balance")
    return { Account: code(proven.account), Balance: units(proven.balance) };
  if (proven.state === "absent") return { Key: quote(proven.key) };
  if (proven.state === "present")
    return {
      Key: quote(proven.key),
      Value: showValue(proven.value),
      Version: count(proven.version),
      Owner: code(proven.owner),
      Writer: describeWriter(proven),
    };
  const stepOf = (i: number) => proven.trace?.find(({ operation }) => operation === i);
  return {
    "Rejected as": proven.state === "rejected" ? proven.result : undefined,
    Operations: make("ul", ...attempts.map((attempt, i) => showAttempt(attempt, stepOf(i)))),
    Sender: code(proven.account),
    Transaction: code(proven.id),
  };
}

export function describeFindings(findings: Findings): Facts {
  const { proven, disclosed } = findings;
  const position = "position" in proven ? `, position ${proven.position}` : "";
  return {
    Disclosed: disclosed.length > 0 ? make("div", ...disclosed.map(showMembers)) : undefined,
    ...describeSubject(findings),
    Time: `${time(proven.timestamp_ms)}, commit ${count(proven.commit_index)}${position}`,
    "Existed by": proven.existed_by_ms ? time(proven.existed_by_ms + 999) : undefined,
    "Signed by": `${[...proven.signers].sort().join(", ")}: a quorum as in epoch ${proven.epoch}`,
  };
}

export function warningsOf({ proven, attempts, disclosed }: Findings): string[] {
  const warnings = proven.retired ? [RETIRED] : [];
  if (attempts.some(({ operation }) => "transaction" in operation || "proposal" in operation))
    warnings.push("only the proposal's own receipt shows that it has executed");
  if (disclosed.some(({ sender }) => !sender))
    warnings.push("the sender of the disclosed value is not proven");
  return warnings;
}

/** A transaction with independent operations is final even if all of them have failed. */
export function headlineOf({ proven: { state }, attempts }: Findings) {
  const failed = attempts.filter(({ result }) => result !== "ok").length;
  if (state !== "final" || failed === 0)
    return { title: TITLES[state], hasFailed: state === "rejected" };
  const word = failed < attempts.length ? "Partly failed" : "Failed";
  return {
    title: `${word}: ${failed} of ${attempts.length} operations had no effect`,
    hasFailed: true,
  };
}
