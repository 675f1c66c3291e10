// SPDX-License-Identifier: Apache-2.0
// Runs in the network of tests/interop/contracts.sh, with the contract of tests/interop/till.py.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { test } from "node:test";
import { blake3 } from "@noble/hashes/blake3.js";
import { actorOf, Client, Key, verifyReceipt } from "creto";
import { fromHex, parseJson, toHex } from "../../dist/bytes.js";
import { creto, key, openPage, trust, urls } from "./network.js";

const client = new Client(urls, { trust, agree: 2 });
const [small, large] = [readFileSync("js-1.wasm"), readFileSync("js-2.wasm")];
const code = toHex(blake3(small));
const signed = [];
const onSigned = (tx) => signed.push(tx);
const namesOf = (operations) => operations.map(({ op }) => op).join(" ");
const deployed = await client.deploy(key, small, { input: "first", amount: 20, onSigned });
const { contract } = deployed;

/** What the receipt proves. creto-verify must say the same. */
async function prove(id, expect = {}) {
  const [receipt, transaction] = [await client.receipt(id), await client.signedPart(id)];
  writeFileSync("js.r", receipt);
  writeFileSync("js.tx", transaction);
  const words = "js.r --trust trust.json --transaction js.tx --json".split(" ");
  const ofC = execFileSync(`${process.env.CRETO_BIN_DIR}/creto-verify`, words, {
    encoding: "utf8",
  });
  const proven = verifyReceipt(receipt, trust, { transaction, expect });
  assert.deepEqual(proven, parseJson(ofC));
  return proven;
}

test("a module is sent only once, and the receipt proves the id", async () => {
  const second = await client.deploy(key, small, { freeze: true, onSigned });
  assert.deepEqual(
    signed.map(({ operations }) => namesOf(operations)),
    ["code deploy", "deploy"],
  );
  assert.equal((await client.contract(second.contract)).frozen, true);
  const { owner, notice_ms, balance } = await client.contract(contract);
  assert.deepEqual([owner, notice_ms, balance], [key.account, 86_400_000, 20n]);
  assert.equal(await client.contract(key.account), undefined);
  const [stored, , start] = (await prove(deployed.id)).operations;
  assert.deepEqual(stored, { op: "code", code, bytes: small.length });
  assert.deepEqual(start, { op: "start", contract, code, function: "init", account: key.account });
});

test("a call signs the code and twice the fuel, and returns what it did", async () => {
  const done = await client.call(key, contract, "add", { input: Uint8Array.of(255), onSigned });
  const value = { hex: "ff" };
  assert.deepEqual(done.output, value);
  assert.deepEqual(done.actions, [
    { op: "start", contract, code, function: "add", account: key.account },
    { op: "put", key: `${contract}/note`, value, account: contract },
    { op: "event", name: "added", data: value, account: contract },
  ]);
  const call = { op: "call", contract, code, function: "add", fuel: 200_000, input: value };
  const effects = [{ ...call, fuel_used: done.fuel_used, output: value }, ...done.actions];
  assert.deepEqual((await prove(done.id, { key: `${contract}/note`, value })).operations, effects);
  assert.deepEqual((await client.query(contract, "show")).output, value);
  assert.deepEqual(await client.execute(signed.at(-1).bytes), done);

  const { fuel_used } = await client.call(key, contract, "count", { onSigned });
  assert.ok(fuel_used > 100_000);
  assert.equal(signed.at(-1).operations[0].fuel, 2 * fuel_used);
});

test("a contract is the writer of its record, and the payer of its payment", async () => {
  const { id } = await client.call(key, contract, "add", { input: "written" });
  const record = await client.recordReceipt(`${contract}/note`);
  assert.equal(verifyReceipt(record, trust, { also: [await client.receipt(id)] }).writer, contract);

  const shop = new Key();
  await client.submit(await client.sign(shop, [{ op: "register" }]));
  const paid = await client.call(key, contract, "pay", { input: fromHex(shop.account) });
  const { operations, account } = await prove(paid.id, { receiver: shop.account, amount: 7 });
  const actors = operations.map((each) => actorOf(each, account));
  assert.deepEqual(actors, [key.account, key.account, contract]);
  const bySender = { sender: key.account, receiver: shop.account, amount: 7 };
  await assert.rejects(prove(paid.id, bySender), /pays this receiver 0 units/);
});

test("a failure has the contract's message or trap", async () => {
  const refusal = { name: "ContractError", result: "contract-failed", contractMessage: "no" };
  const dry = { ...refusal, logs: ["no"], outcome: undefined };
  await assert.rejects(client.call(key, contract, "refuse", { input: "no" }), dry);
  await assert.rejects(client.query(contract, "refuse", "no"), dry);
  await assert.rejects(client.call(key, contract, "crash"), /trapped: unreachable in function/);
  await assert.rejects(client.query(contract, "add"), /trapped: write-in-query/);
  await assert.rejects(client.call(key, contract, "count", { fuel: 9000 }), /out-of-fuel/);
  await assert.rejects(client.call(key, contract, "add", { code: contract }), /other-code/);
  await assert.rejects(client.deploy(key, Uint8Array.of(1)), { result: "bad-module" });
  await assert.rejects(client.query(key.account, "show"), { result: "no-such-contract" });

  const call = { op: "call", contract, function: "refuse", input: "no", fuel: 100_000 };
  const tx = await client.sign(key, [call]);
  await assert.rejects(client.execute(tx), { ...refusal, logs: [] });
  assert.equal((await client.outcome(tx.id)).trace[0].message, "no");
  assert.deepEqual((await prove(tx.id, { state: "rejected" })).operations, []);
});

test("with once a second call fails", async () => {
  await client.call(key, contract, "add", { once: "js/once" });
  const again = client.call(key, contract, "refuse", { once: "js/once" });
  await assert.rejects(again, { result: "check-failed", outcome: undefined });
});

test("an upgrade is announced and cancelled, or takes effect", async () => {
  const newCode = toHex(blake3(large));
  async function expectEffect({ id, effect }, expected) {
    const proven = (await prove(id)).operations.find(({ op }) => op === "upgrade");
    assert.deepEqual([effect, proven.effect], [expected, expected]);
  }
  await expectEffect(await client.upgrade(key, contract, { code: large }), "announced");
  assert.equal((await client.contract(contract)).upgrade.code, newCode);
  await assert.rejects(client.upgrade(key, contract, { code: large }), { result: "too-early" });
  await expectEffect(await client.upgrade(key, contract, { cancel: true }), "cancelled");
  const quick = await client.deploy(key, code, { noticeMs: 0 });
  const done = await client.upgrade(key, quick.contract, { code: newCode, input: "moved" });
  await expectEffect(done, "done");
  assert.deepEqual([done.output, done.actions[0].code], ["moved", newCode]);
});

test("a group tries a call, and proposes it", async () => {
  const words = "group new --threshold 1 --member client.key --json".split(" ");
  const { group } = JSON.parse((await creto(...words)).stdout);
  // After a later write, the client reads at nodes that have the group.
  await client.submit(await client.sign(key, [{ op: "put", key: "js/group", value: group }]));
  const call = { op: "call", contract, function: "add", input: "ours" };
  const { result, trace, logs } = await client.dryRun(group, [call]);
  assert.deepEqual([result, logs, trace[0].actions[0].account], ["ok", ["ours"], group]);
  const tx = await client.propose(key, group, [{ ...call, fuel: 2 * trace[0].fuel_used }]);
  await client.submit(tx);
  assert.deepEqual((await client.outcome(tx.proposal)).trace, trace);
});

test("events are filtered by their name", async () => {
  const { id, commit_index } = await client.call(key, contract, "count");
  const added = await client.call(key, contract, "add");
  const first = async (filter) =>
    (await client.events({ account: contract, after: `${commit_index - 1}`, ...filter }).next())
      .value;
  assert.equal((await first()).id, id);
  assert.deepEqual(
    (await first({ event: "added" })).operations,
    (await prove(added.id)).operations,
  );
});

test("the page shows what contracts did, as text", async (context) => {
  const page = await openPage(context);
  const faults = [];
  const sees = (selector, hasText) => page.locator(selector, { hasText }).first().waitFor();
  page.on("pageerror", (error) => faults.push(error));
  const [nasty, shown] = ["<img src=x>\u202e", '"<img src=x>\\u{202e}"'];
  const call = (name) => ({ op: "call", contract, function: name, input: nasty, fuel: 100_000 });
  const tx = await client.sign(key, ["add", "refuse", "crash"].map(call), { independent: true });
  assert.equal((await client.submit(tx)).failed, 2);
  await prove(tx.id, { key: `${contract}/note`, value: nasty });
  await new Client(urls[0]).submit(tx); // so that the node of the page has it

  await page.goto(`${urls[0]}/#/contracts`);
  await page.locator("#list-contracts a", { hasText: contract.slice(0, 24) }).click();
  await sees("#found", new RegExp(`Contract.*${code}`));
  await sees("#list-transactions", `+20 units from ${key.account.slice(0, 24)}`);
  await sees("#list-records", `${contract}/note`);
  await page.goto(`${urls[0]}/#${tx.id}`);
  const by = `by ${contract.slice(0, 24)}`;
  for (const text of [`event "added" data ${shown} ${by}`, `output ${shown}`, `message ${shown}`])
    await sees("#found .action", text);
  await sees("#found .action", 'trap "unreachable" in function');
  await page.getByRole("button", { name: "Check receipt" }).click();
  await sees("#verdict.warn", "2 of 3 operations have failed");
  await sees("#verdict .action", `/note" ${shown} ${by}`);
  await sees("#verdict .action", `message ${shown}`);
  await page.mouse.move(0, 0);
  // The feed shows samples, so it may pass over a call.
  const inFeed = page.locator("#feed li", { hasText: `call ${contract.slice(0, 24)} "show"` });
  while ((await inFeed.count()) === 0) await client.call(key, contract, "show");
  assert.equal(await page.locator("main img").count(), 0);
  assert.deepEqual(faults, []);
});
