// SPDX-License-Identifier: Apache-2.0
// The JavaScript library as a client of scenarios.py. Each line of the input is a Call of that file.
import { readFileSync } from "node:fs";
import { createInterface } from "node:readline";
import { Client, Key, OutcomeOpen, Rejected } from "creto";

async function perform({ name, values, once, key: file, account, context, timeout_ms }) {
  const client = new Client({ context, timeoutMs: timeout_ms, onWarning: () => {} });
  const key = await Key.fromPem(readFileSync(file));
  try {
    const signer = account ? key.forAccount(account) : key;
    return await client[name](signer, ...values, once === null ? undefined : { once });
  } catch (error) {
    if (error instanceof Rejected)
      return { status: "rejected", result: error.result, operation: error.operation ?? -1 };
    if (error instanceof OutcomeOpen)
      return { status: "open", transaction: Buffer.from(error.transaction.bytes).toString("hex") };
    return { status: error instanceof TypeError ? "invalid" : String(error) };
  }
}

for await (const line of createInterface(process.stdin))
  console.log(JSON.stringify(await perform(JSON.parse(line))));
process.exit();
