// SPDX-License-Identifier: Apache-2.0
// A client of a contract, written by `creto contract bindings`.
import type { CallOptions, Client, Signer, Text } from "creto";

/** An integer from 2^53 on is a bigint. */
export type Numeric = number | bigint;
export type Options = Omit<CallOptions, "input">;

export function encode(value: unknown): string {
  if (typeof value === "bigint") return String(value);
  if (typeof value === "number" && !(Math.abs(value) <= Number.MAX_SAFE_INTEGER))
    throw new RangeError(`${value} is not exact; use a bigint`);
  if (Array.isArray(value)) return `[${value.map(encode).join(",")}]`;
  if (typeof value !== "object" || value === null) return JSON.stringify(value);
  const members = Object.entries(value).filter(([, member]) => member !== undefined);
  return `{${members.map(([name, member]) => `${encode(name)}:${encode(member)}`).join(",")}}`;
}

/** The value is not checked against the interface. */
export function decode(data: Text): unknown {
  if (typeof data !== "string") throw new SyntaxError("the contract has written bytes that are not JSON");
  // JSON.parse would round large integers, so it gets the position of each number in a list.
  const numbers: Numeric[] = [];
  const text = data.replace(/"(?:[^"\\]|\\.)*"|(-?\d+)(?:\.\d+)?(?:[eE][+-]?\d+)?/g, (token, whole) => {
    if (whole === undefined) return token;
    const isLarge = token === whole && !Number.isSafeInteger(Number(token));
    return ` ${numbers.push(isLarge ? BigInt(token) : Number(token)) - 1} `;
  });
  return JSON.parse(text, (_, value) => (typeof value === "number" ? numbers[value] : value));
}
