// SPDX-License-Identifier: Apache-2.0
import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { test } from "node:test";
import { Client, Key, verifyReceipt } from "creto";
import { client, key, put, trust, urls } from "./network.js";

test("a dead node and a liar change nothing", async () => {
  const unlucky = () => new Client([process.env.DEAD, process.env.LIAR, urls[1]], { trust });
  const { id, state } = await put("js/lied", "about", unlucky());
  assert.equal(state, "final");
  assert.equal(verifyReceipt(await unlucky().receipt(id), trust).id, id);
  assert.equal((await unlucky().events({ prefix: "js/lied", after: "0" }).next()).value.id, id);
});

test("a payment that all nodes get is made once", async () => {
  const shop = new Key("ML-DSA-87");
  await client.submit(await client.sign(shop, [{ op: "register" }]));
  const { bytes } = await client.sign(key, [{ op: "transfer", to: shop.account, amount: 5 }]);
  await Promise.all(urls.map((url) => new Client(url).submit(bytes)));
  assert.equal((await new Client(urls, { trust, agree: 2 }).submit(bytes)).state, "final");
  assert.equal((await client.account(shop.account)).balance, 5n);
});

test("any key can be read and proven", async () => {
  for (const name of ["..", "a?b#%41 +", { hex: "00ff" }]) {
    assert.equal(await client.get(name), undefined);
    const { commit_index } = await put(name, name);
    assert.deepEqual((await new Client(urls[3]).get(name, commit_index)).value, name);
    assert.deepEqual((await client.list(name).next()).value.key, name);
    assert.deepEqual(verifyReceipt(await client.recordReceipt(name), trust).value, name);
  }
});

test("who knows only the id checks a large transaction", async () => {
  const value = "x".repeat(8000);
  const operations = [..."abcdef"].map((name) => ({ op: "put", key: `js/large/${name}`, value }));
  const { id } = await client.submit(await client.sign(key, operations));
  const [receipt, transaction] = [await client.receipt(id), await client.signedPart(id)];
  assert.throws(() => verifyReceipt(receipt, trust), /too large/);
  const expect = { id, key: "js/large/f", value };
  assert.deepEqual(verifyReceipt(receipt, trust, { expect, transaction }).operations, operations);
});

test("key files of others are read", async () => {
  for (const file of ["creto.locked", "openssl.locked", "openssl.plain"])
    assert.equal((await Key.fromPem(readFileSync(file), process.env.PHRASE)).account, key.account);
  await assert.rejects(Key.fromPem(readFileSync("creto.locked"), "wrong"), /passphrase/);
  writeFileSync("js.plain", await key.toPem());
  writeFileSync("js.locked", await key.toPem(process.env.PHRASE));
});
