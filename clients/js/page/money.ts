// SPDX-License-Identifier: Apache-2.0
// Amounts with the decimals of the setting token_decimals. They never pass through a float.
import type { Client } from "../src/client.js";
import { find } from "./node.js";
import { count, make } from "./view.js";

type Amount = number | bigint;

const DECIMALS_MAX = 9;

/** Until the node has said more, amounts are shown as units, which is never wrong. */
let decimals = 0;

export const hasDecimals = () => decimals > 0;

/** Protocol 1 has no settings. */
export async function readDecimals(node: Client): Promise<void> {
  const answer = await find<{ settings: { token_decimals?: number } }>(node, "/v1/settings");
  const given = answer?.settings.token_decimals ?? 0;
  if (given > DECIMALS_MAX) throw new Error(`The node says that amounts have ${given} decimals.`);
  decimals = given;
}

/** As the command takes it, such as -1234.50. */
export function plainAmount(amount: Amount): string {
  const digits = `${amount}`.replace("-", "").padStart(decimals + 1, "0");
  const whole = digits.slice(0, digits.length - decimals);
  return `${amount < 0 ? "-" : ""}${whole}${hasDecimals() ? `.${digits.slice(-decimals)}` : ""}`;
}

export function money(amount: Amount): HTMLElement {
  const units = `${count(amount)} units`;
  if (!hasDecimals()) return make("span.money", units);
  const text = plainAmount(amount).replace(/\d+/, (whole) => count(BigInt(whole)));
  return Object.assign(make("span.money", text), { title: units });
}

/** A change of a balance. */
export const signed = (amount: bigint) =>
  amount < 0 ? make("b", "−", money(-amount)) : make("b.gain", "+", money(amount));
