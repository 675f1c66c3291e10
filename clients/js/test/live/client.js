// SPDX-License-Identifier: Apache-2.0
import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { test } from "node:test";
import { blake3 } from "@noble/hashes/blake3.js";
import { Client, Key, Refused, trustFromGenesis, verifyReceipt } from "creto";
import { concat, fromHex, toBytes, toHex } from "../../dist/bytes.js";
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
  for (const name of ["js/..", "a?b#%41 +", { hex: "00ff" }]) {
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

const all = async (iterator) => {
  const items = [];
  for await (const item of iterator) items.push(item);
  return items;
};
const run = async (...words) => client.submit(await client.sign(...words));

async function register() {
  const fresh = new Key();
  assert.equal((await run(fresh, [{ op: "register" }])).state, "final");
  return fresh;
}

test("once pays once, also with a signer that answers later", async () => {
  const shop = await register();
  const signer = { ...key, sign: async (...words) => key.sign(...words) };
  const pay = () =>
    run(signer, [{ op: "transfer", to: shop.account, amount: 7 }], { once: "js/1" });
  assert.equal((await pay()).state, "final");
  const second = await pay();
  assert.deepEqual([second.result, second.operations[0]], ["check-failed", "check-failed"]);
  assert.equal((await client.account(shop.account)).balance, 7n);
  assert.deepEqual(await client.outcome(second.id), second);
  assert.equal(await client.outcome("ab".repeat(32)), undefined);
});

test("many transactions have their outcomes in order, and each operation its result", async () => {
  const written = { op: "put", key: "js/many", value: "yes" };
  const unpaid = { op: "transfer", to: "ab".repeat(32), amount: 5 };
  const outcomes = await client.submitAll([
    await client.sign(key, [written]),
    await client.sign(key, [unpaid]),
    await client.sign(key, [unpaid, written], { independent: true }),
  ]);
  assert.deepEqual(
    outcomes.map(({ result, failed, operations }) => [result, failed, operations]),
    [
      ["ok", 0, undefined],
      ["unknown-receiver", 0, undefined],
      ["ok", 1, ["unknown-receiver", "ok"]],
    ],
  );
});

test("a key without an account is refused", async () => {
  const refused = await run(new Key(), [{ op: "put", key: "js/no", value: "" }]).catch((e) => e);
  assert.ok(refused instanceof Refused);
  assert.equal(refused.result, "unknown-account");
});

test("nodes agree on all pages of a history and of a list", async () => {
  const [name, warnings] = ["js//../history", []];
  const values = Array.from({ length: 103 }, (_, i) => `${i}`);
  const careful = new Client(urls, { trust, agree: 2, onWarning: (text) => warnings.push(text) });
  for (const value of values) await put(name, value, careful);
  assert.deepEqual(
    (await all(careful.history(name))).map(({ value }) => value),
    values.reverse(),
  );
  assert.deepEqual(await all(careful.history("js/never")), []);
  assert.equal((await all(careful.list("js//"))).length, 1);
  assert.deepEqual(warnings, []);
});

test("events begin at the call", async () => {
  const events = client.events({ prefix: "js/now", after: null });
  const { id } = await put("js/now", "");
  assert.equal((await events.next()).value.id, id);
});

test("a group acts when its second member approves", async () => {
  const [second, salt] = [await register(), "01".repeat(16)];
  const members = [key, second].map(({ account }) => ({ account }));
  await run(key, [{ op: "group", salt, threshold: 2, members }]);
  const weights = members.map(({ account }) => `${account}01000000`).sort();
  const rule = fromHex(`${salt}02000000000000000200${weights.join("")}`);
  const group = toHex(blake3(concat(toBytes("CRGRP1\0"), rule)));
  const operations = [{ op: "put", key: "js/decided", value: "yes" }];
  const tx = await client.propose(key, group, operations);
  assert.equal((await client.submit(tx)).state, "final");
  assert.deepEqual((await client.proposal(tx.proposal)).operations, operations);
  assert.ok((await all(client.proposals())).some(({ id }) => id === tx.proposal));
  await client.submit(await client.approve(second, tx.proposal));
  assert.equal((await client.proposal(tx.proposal)).state, "executed");
  assert.equal((await client.get("js/decided")).owner, group);
  assert.equal(await client.proposal("ab".repeat(32)), undefined);
});

test("the ledger accepts the proofs of a key change and an enrolment", async () => {
  const [owner, next, member] = [await register(), new Key("ML-DSA-65"), new Key()];
  assert.equal((await run(owner, [await client.keyChange(owner.account, next)])).result, "ok");
  const organisation = await register();
  const quota = { account: organisation.account, transactions: 9, bytes: 99_000, accounts: 5 };
  assert.equal((await run(key, [{ op: "quota", ...quota }])).result, "ok");
  await run(organisation, [await client.enrolment(organisation.account, member)]);
  assert.equal((await client.account(member.account)).organisation, organisation.account);
});

test("the genesis and its id are enough to verify a receipt", async () => {
  const [genesis, { genesis_id }] = [readFileSync("genesis.json"), JSON.parse(trust)];
  assert.throws(() => trustFromGenesis(genesis, "ab".repeat(32)), /this id/);
  const auditor = new Client(urls, { trust: trustFromGenesis(genesis, genesis_id) });
  const { id } = await put("js/audited", "");
  assert.equal(verifyReceipt(await auditor.receipt(id), auditor.trust).id, id);
});

test("the calls of a writer share a transaction, and its receipt shows each of them", async () => {
  await put("js/taken", "");
  const writer = client.writer(await register());
  const calls = Array.from({ length: 400 }, (_, n) => writer.put("js/shared", `${n}`.padEnd(128)));
  const foreign = writer.delete("js/taken");
  await writer.close();
  assert.equal((await foreign).result, "not-owner");
  assert.equal(new Set((await Promise.all(calls)).map(({ id }) => id)).size, 2);
  assert.equal((await client.get("js/shared")).value.trim(), "399");
  const { id, operation } = await calls[7];
  const { operations } = verifyReceipt(await client.receipt(id), client.trust);
  assert.equal(operations[operation].value.trim(), "7");
});

test("an operation above the quota fails no other call of a writer", async () => {
  const owner = await register();
  const quota = { account: owner.account, transactions: 9, bytes: 9000, accounts: 1 };
  await run(key, [{ op: "quota", ...quota }]);
  const writer = client.writer(owner);
  const calls = [1, 8000, 1].map((n, i) => writer.put(`js/quota/${i}`, "v".repeat(n)));
  await assert.rejects(calls[1], { result: "above-quota" });
  await assert.rejects(writer.close(), { result: "above-quota" });
  for (const call of [calls[0], calls[2]]) assert.equal((await call).result, "ok");
});
