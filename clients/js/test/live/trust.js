// SPDX-License-Identifier: Apache-2.0
// After two validators have got new keys, a client with the old trust file still gets receipts.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { Client, verifyReceipt } from "creto";
import { key, put, trust, urls } from "./network.js";

test("a client follows the validators, also past a liar", async () => {
  let stored;
  const onTrust = (file) => {
    stored = file;
  };
  const client = new Client([process.env.LIAR, ...urls], { trust, onTrust });
  const receipt = await client.receipt((await put("js/rotated", "yes", client)).id);
  assert.throws(() => verifyReceipt(receipt, trust), { step: "quorum" });
  assert.equal(verifyReceipt(receipt, stored, { strict: true }).state, "final");
  assert.deepEqual(JSON.parse(stored).committees, JSON.parse(readFileSync("new.json")).committees);

  const expect = { account: key.account };
  const proven = verifyReceipt(await client.balanceReceipt(key.account), stored, { expect });
  assert.equal(BigInt(proven.balance), (await client.account(key.account)).balance);
});
