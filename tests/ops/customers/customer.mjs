// SPDX-License-Identifier: Apache-2.0
// customer.py, for the JavaScript library of 0.3.0.
import assert from "node:assert/strict";
import { existsSync, readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { Client, Key, verifyReceipt } from "creto";

const [urls, receiver] = process.argv.slice(2);
const trust = readFileSync("trust.json");
const key = await Key.fromPem(readFileSync("client.key", "utf8"));
const client = new Client(urls.split(","), { trust });

async function* followPayments() {
  for await (const event of client.events({ after: "0" }))
    if (event.operations.some((op) => op.to === receiver)) yield event;
}

const payments = followPayments();
while (!existsSync("enough")) {
  const tx = await client.sign(key, [{ op: "transfer", to: receiver, amount: 1n }]);
  await client.submit(tx);
  assert.equal(verifyReceipt(await client.receipt(tx), trust).state, "final");
  assert.equal((await payments.next()).value.id, tx.id);
  console.log(tx.id);
  await sleep(200);
}
await payments.return();
