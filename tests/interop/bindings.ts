// SPDX-License-Identifier: Apache-2.0
// Uses the clients that tests/e2e/contract_interfaces.sh has generated, and returns what they have read.
import type { Client, Signer } from "creto";
import * as calls from "./calls.js";
import * as queries from "./queries.js";

export async function run(client: Client, key: Signer, id: string): Promise<string> {
  const order: queries.InputOfEcho = { amount: 2n ** 63n - 1n, from: "shop", lines: [{ "a-b": '"7' }] };
  const echo = new queries.Contract(client, id);
  const read = await echo.queryEcho(order);
  const done = await new calls.Contract(client, id).callEcho(key, { amount: 5, from: undefined });
  const rounded = await echo.queryEcho({ amount: 2 ** 60 }).catch((error) => error.name);
  const { amount } = calls.readOutputOfEcho(done.output);
  return [read.amount, read.lines?.[0]["a-b"], amount, calls.readEventOfImport("1.5"), rounded].join(" ");
}

// @ts-expect-error: the amount is required
export const incomplete: queries.InputOfEcho = {};
// @ts-expect-error: the value is not listed
export const unlisted: queries.InputOfEcho = { amount: 1, from: "other" };
