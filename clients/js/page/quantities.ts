// SPDX-License-Identifier: Apache-2.0
// Durations, sizes and settings in the units of the CLI (src/config/quantity.c).
import { hasDecimals, money } from "./money.js";
import { type Content, count, make } from "./view.js";

type Quantity = number | bigint;

const TIMES_US = { d: 86_400e6, h: 3600e6, m: 60e6, s: 1e6, ms: 1000, us: 1 };
const SIZES = { GiB: 1n << 30n, MiB: 1n << 20n, KiB: 1n << 10n };
const AMOUNT_SETTINGS = /^(fee_\w+|vote_value|min_stake|emission)$/;

/** Such as 1h30m. */
export function duration(value: Quantity, unit: "ms" | "us" = "ms"): string {
  let [text, rest] = ["", BigInt(value) * BigInt(TIMES_US[unit])];
  for (const [name, us] of Object.entries(TIMES_US)) {
    if (rest >= us) text += `${rest / BigInt(us)}${name}`;
    rest %= BigInt(us);
  }
  return text || `${value}`;
}

/** It never rounds. */
function size(bytes: Quantity): string {
  for (const [name, unit] of Object.entries(SIZES))
    if (bytes > 0 && BigInt(bytes) % unit === 0n) return `${BigInt(bytes) / unit}${name}`;
  return `${count(bytes)} bytes`;
}

/** The name determines the unit. The stored number appears under the pointer. */
export function showSetting(name: string, value: Quantity): Content {
  const titled = (text: string) => Object.assign(make("span", text), { title: count(value) });
  if (name.endsWith("_ms")) return titled(duration(value));
  if (name.endsWith("_us")) return titled(duration(value, "us"));
  if (name.endsWith("_bytes_max")) return titled(size(value));
  return hasDecimals() && AMOUNT_SETTINGS.test(name) ? money(value) : count(value);
}
