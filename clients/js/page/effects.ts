// SPDX-License-Identifier: Apache-2.0
// Shows operations, and what contracts have done. All that they wrote stays text.
import { fromHex, type Text } from "../src/bytes.js";
import { actorOf, type Effect, runsCode } from "../src/operations.js";
import type { TraceStep, Trap } from "../src/steps.js";
import { decodeSignedPart } from "../src/transaction.js";
import { idLink, joined, keyLink, SAFE_DIGITS } from "./links.js";
import { money } from "./money.js";
import { isId } from "./names.js";
import { duration, showSetting } from "./quantities.js";
import { showValue } from "./values.js";
import { type Content, count, LINE_CHARACTERS, make, quote } from "./view.js";

type Member = { account: string; weight: number };

const ID_MEMBERS = "to account validator proposal group contract owner registrar recovery".split(
  " ",
);
const KEY_CHARACTERS = 48; // of a public key, which has thousands
const BINARY_MEMBERS = ["proof", "hex", "transaction"];
const RECORD_OPERATIONS = ["put", "delete", "check", "give"];
/** A line reads well without the names of these members. */
const UNNAMED = ["amount", "contract", "function", "name", "proposal", "settings"];

export const memberLinks = (members: Member[]) =>
  joined(
    members.map(({ account, weight }) =>
      make("span", idLink(account, SAFE_DIGITS), weight > 1 ? ` × ${count(weight)}` : ""),
    ),
  );

/** The id of a proposal is the hash of its bytes, which need not be a valid transaction. */
function proposalLink(hex: string): Content | undefined {
  try {
    return idLink(decodeSignedPart(fromHex(hex))[0].id, SAFE_DIGITS);
  } catch {
    return undefined;
  }
}

const isInteger = (value: unknown) => typeof value === "bigint" || Number.isInteger(value);

/** Settings that cannot be decoded are `{ hex }`. */
function showSettings(settings: unknown, most?: number): Content {
  const all = Object.entries(settings ?? {});
  if (!all.every(([, value]) => isInteger(value))) return quote(settings, most);
  return joined(all.map(([name, value]) => make("span", `${name}=`, showSetting(name, value))));
}

function showMember(op: string, name: string, value: unknown, most?: number): Content {
  if (ID_MEMBERS.includes(name) && isId(value)) return idLink(value, SAFE_DIGITS);
  if (name === "key" && RECORD_OPERATIONS.includes(op)) return keyLink(value as Text);
  if (name === "prefix") return keyLink(value as Text);
  if (name === "value") return showValue(value as Text, most);
  if (name === "amount") return money(value as bigint);
  if (name === "settings") return showSettings(value, most);
  if (name === "notice_ms" && isInteger(value)) return duration(value as number);
  if (name === "members") return memberLinks(value as Member[]);
  if (name === "code") return make("code", String(value).slice(0, SAFE_DIGITS));
  if (BINARY_MEMBERS.includes(name)) return `of ${count(String(value).length / 2)} bytes`;
  return quote(value, name === "key" ? KEY_CHARACTERS : most);
}

function member(op: string, name: string, value: unknown, most?: number): Content[] {
  const proposal = op === "propose" && name === "transaction" && proposalLink(String(value));
  if (proposal) return [" ", proposal];
  const isUnnamed = UNNAMED.includes(name) || op === "put" || op === "delete";
  const label = isUnnamed
    ? " "
    : ` ${name.replace("_used", " used").replace("notice_ms", "notice")} `;
  return [label, showMember(op, name, value, most)];
}

/** A narrow line loses its end, so what tells most comes first. */
function rankOf(op: string, name: string): number {
  if (op === "transfer" && name === "amount") return -1;
  return Number(name === "code" && op !== "code");
}

/** An operation or an action, in one line. Values are cut after `most` characters. */
export function operation(effect: Effect, most?: number): Content[] {
  const actor = actorOf(effect, "");
  const { op, ...members }: { op: string; [name: string]: unknown } = effect;
  if (actor) delete members.account;
  // A node adds these to a nested proposal. Its link leads to them.
  if (op === "propose")
    for (const name of ["proposal", "group", "operations"]) delete members[name];
  const names = Object.keys(members).sort((a, b) => rankOf(op, a) - rankOf(op, b));
  return [
    make("b", op),
    ...names.flatMap((name) => member(op, name, members[name], most)),
    ...(actor ? [" by ", idLink(actor, SAFE_DIGITS)] : []),
  ];
}

/** Actions are indented below their operation. */
export const effectLine = (effect: Effect) =>
  make(actorOf(effect, "") ? "p.action" : "p", ...operation(effect));

/**
 * The put of `--once`: the first operation has checked that its key is absent, and its value is the
 * name of another operation. An import begins with a check and a put, too.
 */
function findOncePut([first, ...rest]: Effect[]): (Effect & { op: "put" }) | undefined {
  if (first?.op !== "check" || !first.absent || rest.length < 2) return undefined;
  const key = JSON.stringify(first.key);
  return rest
    .filter((effect) => effect.op === "put")
    .find((put) => JSON.stringify(put.key) === key && rest.some(({ op }) => op === put.value));
}

/** Such as "480 × check, 480 × put". */
export function tally(effects: { op: string }[]): string {
  const counts = new Map<string, number>();
  for (const { op } of effects) counts.set(op, (counts.get(op) ?? 0) + 1);
  return [...counts].map(([op, times]) => `${count(times)} × ${op}`).join(", ");
}

/** A transaction in one line: the operation that says most. Checks change nothing. */
export function summary(effects: Effect[]): Content[] {
  const once = findOncePut(effects);
  const changes = effects.filter((effect) => effect.op !== "check" && effect !== once);
  const head =
    changes.find(runsCode) ??
    changes.find(({ op }) => op === "transfer") ??
    changes.find(({ op }) => op !== "register") ??
    changes[0] ??
    effects[0];
  if (!head) return [make("span.quiet", "no effect")];
  return [
    ...operation(head, LINE_CHARACTERS),
    changes.length > 1 ? ` and ${count(changes.length - 1)} more` : "",
    ...(once ? [", once as ", keyLink(once.key as Text)] : []),
  ];
}

function trapLine({ reason, text, code, function: index }: Trap): HTMLElement {
  const place = index === undefined ? [] : [" in function ", quote(index)];
  const parts = [
    quote(reason),
    ...place,
    " of",
    ...member("trap", "code", code),
    ": ",
    quote(text),
  ];
  return make("p.action", make("b", "trap"), " ", ...parts);
}

const textLine = (name: string, text: unknown) =>
  make("p.action", make("b", name), " ", quote(text));

export function failureLines({ message, trap }: TraceStep): HTMLElement[] {
  if (trap) return [trapLine(trap)];
  return message === undefined ? [] : [textLine("message", message)];
}

const NO_CHANGE = "No change: this only announces an upgrade, or cancels one.";

export function stepLines(step: TraceStep): HTMLElement[] {
  return [
    ...(step.actions?.length === 0 ? [make("p.action", NO_CHANGE)] : []),
    ...(step.actions ?? []).map(effectLine),
    ...(step.output ? [textLine("output", step.output)] : []),
    ...failureLines(step),
    make("p.action.quiet", `${count(step.fuel_used)} fuel used`),
  ];
}
