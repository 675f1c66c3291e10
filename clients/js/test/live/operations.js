// SPDX-License-Identifier: Apache-2.0
// The part of tests/operations that needs this library. Each line names a function and its
// argument, in JSON, and is answered by a line with the result.
import { readFileSync } from "node:fs";
import { createInterface } from "node:readline";
import { Client, Key, verifyReceipt } from "creto";

const trust = readFileSync("trust.json");
const key = await Key.fromPem(readFileSync("client.key"));
const client = new Client([process.env.CRETO_API], { trust });

const functions = {
  async submit(operation) {
    const tx = await client.sign(key, [operation]);
    await client.submit(tx);
    return [tx.id, tx.operations];
  },
  verify: (receipt) => verifyReceipt(receipt, trust).operations,
};

const plain = (_, value) => (typeof value === "bigint" ? Number(value) : value);
for await (const line of createInterface({ input: process.stdin })) {
  const [name, argument] = JSON.parse(line);
  console.log(JSON.stringify(await functions[name](argument), plain));
}
