// SPDX-License-Identifier: Apache-2.0
// Sealed records on a real network: the calls, and "What the rules allow" of docs/spec/sealed.md.
import assert from "node:assert/strict";
import { test } from "node:test";
import { blake3 } from "@noble/hashes/blake3.js";
import { decodeTransaction } from "creto";
import { verifyDisclosure } from "creto/sealed";
import { concat, fromHex, littleEndian, toBytes, toHex } from "../../dist/bytes.js";
import { encrypt, readRecipient } from "../../dist/sealed/age.js";
import { bindingOf, decodeHead, encodeHead } from "../../dist/sealed/formats.js";
import {
  contents,
  create,
  enrol,
  newClient,
  open,
  raw,
  send,
  settle,
  startLiar,
  trust,
  urls,
  userOf,
} from "./sealed_network.js";

const [ann, bob, cy, dee, eve] = await enrol(1, 2, 3, 4, 5);
const put = (key, value) => ({ op: "put", key, value });
const give = (key, { id }) => ({ op: "give", key, account: id });
const stored = async (key) => toBytes((await raw.get(key)).value);
const refuses = (call, result) => assert.rejects(call, { result });
const sealTo = ({ identity }, plaintext) => encrypt(readRecipient(identity.recipient), plaintext);
const bound = ({ id }, key) => bindingOf(raw.trust.genesis_id, id, toBytes(key));

test("readers get values with their senders, and unreadable ones end no list", async () => {
  const deals = await create("js/a", ann, [bob]);
  const [writer, reader] = [open(deals.file), open(deals.file, bob)];
  const first = await writer.put(eve.key, "js/a/1", "plaintext 1");
  await send(eve, [{ op: "delete", key: "js/a/1" }]);
  await writer.put(cy.key, "js/a/1", "");
  const { commit_index: version } = await send(cy, [give("js/a/1", eve)]);
  assert.deepEqual(await reader.get("js/a/1"), {
    key: "js/a/1",
    version,
    sender: cy.id,
    value: "",
  });
  assert.equal((await reader.get("js/a/1", first.commit_index)).value, "plaintext 1");
  assert.deepEqual(await contents(reader.history("js/a/1")), ["", "", "deleted", "plaintext 1"]);
  assert.equal(await reader.get("js/a/0"), undefined);

  const [, { value: good }] = await writer.operations(eve.id, "js/a/5", "plaintext 5");
  await send(eve, [
    put("js/a/2", "garbage"),
    put("js/a/3", await sealTo(bob, bound(eve, "js/a/3"))),
    put("js/a/4", good),
    put("js/a/5", good.with(-1, good.at(-1) ^ 1)),
    ...(await writer.operations(eve.id, "js/a/6", Uint8Array.of(255))),
    put("js/ab", "outside"),
  ]);
  const expected = ["not-sealed", "no-key", "binding", "damaged", { hex: "ff" }];
  assert.deepEqual(await contents(reader.list()), ["", ...expected]);
  assert.equal((await reader.get("js/a/2")).sender, eve.id);
  for await (const event of raw.events({ prefix: "js/a/", after: `${version}` })) {
    assert.deepEqual(
      await contents(await reader.openEvent({ ...event, account: ann.id })),
      expected,
    );
    break;
  }
});

test("a disclosure opens one record, and no copy", async () => {
  const bids = await create("js/b", ann);
  const large = "plaintext".padEnd(6453);
  const parts = [1, 2, 3, 4, 5, 6].map((n) => bids.operations(bob.id, `js/b/${n}`, large));
  const operations = (await Promise.all(parts)).flat();
  const other = await bids.put(bob.key, "js/b/7", "plaintext 7");
  await send(bob, operations);
  const { receipt, secret, transaction } = await bids.disclose("js/b/2");
  const { key, value, sender } = await verifyDisclosure(receipt, secret, trust, { transaction });
  assert.deepEqual([key, value, sender], ["js/b/2", large, bob.id]);

  const verify = async ({ id }) => verifyDisclosure(await raw.receipt(id), secret, trust);
  await refuses(verify(other), "no-key");
  const [bid, erase] = [operations[3], { op: "delete", key: "js/b/2" }];
  await refuses(verify(await send(bob, [bid, erase])), "no-key");
  await refuses(
    verify(await send(bob, [bid, { op: "check", key: "js/b/1", absent: true }])),
    "no-key",
  );
  await refuses(verify(await send(eve, [bid])), "binding");
  await refuses(bids.disclose("js/b/2"), "binding");
  await refuses(bids.disclose("js/b/0"), "no-such-key");
});

test("readers are added and removed, and a lost key is replaced", async () => {
  const deals = await create("js/c", ann, [bob]);
  const writer = open(deals.file);
  const seenBy = (user) => contents(open(deals.file, user).list());
  await writer.put(eve.key, "js/c/1", "one");
  await refuses(open(deals.file).add(ann.key, cy.id, { history: true }), "no-key");
  await deals.add(ann.key, cy.id, { history: true });
  await deals.add(ann.key, dee.id);
  const readers = [ann.id, cy.id, dee.id].sort();
  assert.deepEqual(await deals.remove(ann.key, bob.id), { generation: 4, readers });
  await writer.put(eve.key, "js/c/2", "two");
  assert.deepEqual(await seenBy(bob), ["one", "no-key"]);
  assert.deepEqual(await seenBy(dee), ["no-key", "two"]);

  const renewed = { ...dee, identity: (await userOf(6)).identity };
  await send(dee, [renewed.identity.publication(dee.id)]);
  assert.deepEqual(await open(deals.file, cy).grant(cy.key, dee.id), [1, 2, 3, 4]);
  assert.deepEqual(await seenBy(renewed), ["one", "two"]);
  await refuses(deals.grant(ann.key, bob.id), "not-reader");
  await refuses(deals.remove(ann.key, bob.id), "not-reader");
  await refuses(deals.remove(ann.key, ann.id), "not-reader");
  await refuses(deals.renew(cy.key), "not-manager");
  await refuses(deals.create(ann.key, [ann.id]), "exists");
  await refuses(deals.add(ann.key, "77".repeat(32)), "no-reader-key");
});

test("a stranger's head, reader's key or grant does not count", async () => {
  const planted = eve.identity.publication(bob.id);
  const grant = `js/d/.grant/${bob.identity.keyHash.slice(0, 32)}/1/0`;
  await send(eve, [
    planted,
    give(planted.key, bob),
    put(grant, await sealTo(bob, toBytes(eve.identity.toFile()))),
    put("js/d/1", await sealTo(eve, bound(eve, "js/d/1"))),
  ]);
  const deals = await create("js/d", ann, [bob]);
  await deals.put(ann.key, "js/d/2", "two");
  assert.deepEqual(await contents(open(deals.file, bob).list()), ["no-key", "two"]);
  assert.deepEqual(await contents(open(deals.file, eve).list()), ["no-key", "no-key"]);

  await send(eve, [put("js/e/.seal", await stored("js/d/.seal")), give("js/e/.seal", ann)]);
  const taken = open({ name: "js/e", manager: ann.id });
  await refuses(taken.put(bob.key, "js/e/1", ""), "not-manager");
  await refuses(open({ name: "js/none", manager: ann.id }).head(), "no-head");
});

test("a change fails if the head or a reader's key changes before it", async (context) => {
  const [gus] = await enrol(7);
  const deals = await create("js/f", ann, [gus]);
  const { key, value } = gus.identity.publication(gus.id);
  for (const meanwhile of [() => deals.renew(ann.key), () => send(gus, [put(key, value)])]) {
    let isFirst = true;
    const slow = await startLiar(context, async ({ body }) => {
      if (body && isFirst) await meanwhile();
      isFirst &&= !body;
    });
    await refuses(
      open(deals.file, ann, { client: newClient(slow) }).renew(ann.key),
      "check-failed",
    );
  }
});

test("a writer needs a young receipt, and never goes back", async (context) => {
  let remembered;
  const deals = await create("js/g", ann, [], { onHead: (text) => (remembered = text) });
  const first = await stored("js/g/.seal");
  await deals.renew(ann.key);
  await deals.put(ann.key, "js/g/1", "one");
  const later = Date.now() + 600_000;
  const now = context.mock.method(Date, "now", () => later);
  await refuses(deals.put(ann.key, "js/g/2", ""), "too-old");
  now.mock.restore();

  const second = decodeHead(await stored("js/g/.seal"));
  for (const head of [first, encodeHead({ ...second, recipient: decodeHead(first).recipient })]) {
    await send(ann, [put("js/g/.seal", head)]);
    await refuses(open(deals.file, ann, { remembered }).put(ann.key, "js/g/2", ""), "went-back");
    await refuses(deals.renew(ann.key), "went-back");
  }
});

test("one lying node neither fools nor stops a client", async (context) => {
  const deals = await create("js/h", ann, [bob, cy]);
  const old = await deals.put(ann.key, "js/h/1", "old");
  const olderReceipts = new Map();
  for (const key of ["js/h/.seal", "js/h/1"]) olderReceipts.set(key, await raw.recordReceipt(key));
  await deals.remove(ann.key, cy.id);
  await deals.put(ann.key, "js/h/1", "new");
  const replay = ({ url, body }) => {
    if (url.startsWith("/v1/state?")) return '{"records":[]}';
    if (!body) return olderReceipts.get(url.replace("/v1/receipts/", ""));
    const { id } = decodeTransaction(body.subarray(4));
    const results = [{ id, state: "final", result: "ok", commit_index: 1, position: 0 }];
    return JSON.stringify({ results });
  };
  const invent = async ({ url, truth }) => {
    if (url.startsWith("/v1/state?")) return '{"records":[],"next":"1.00"}';
    if (url.startsWith("/v1/receipts/")) return truth("/v1/receipts/another");
    if (url.startsWith("/v1/history/"))
      return (await truth()).text.replace(/"transaction":"\w+"/g, `"transaction":"${old.id}"`);
  };
  for (const lie of [replay, invent]) {
    const liar = await startLiar(context, lie);
    const as = (user) => open(deals.file, user, { client: newClient([liar, ...urls]) });
    assert.equal((await as(bob).get("js/h/1")).value, "new");
    assert.equal((await as(ann).head()).readers.length, 2);
    // As with any put, only `agree` keeps one node from inventing an outcome.
    const client = newClient([liar, ...urls], { agree: 2 });
    await open(deals.file, undefined, { client }).put(eve.key, "js/h/2", lie.name);
    assert.deepEqual(await contents(as(bob).list()), ["new", lie.name]);
    assert.deepEqual(await contents(as(bob).history("js/h/1")), ["new", "old"]);
    assert.deepEqual(await as(ann).renew(ann.key), await deals.head());
  }
  const alone = newClient(await startLiar(context, invent));
  await refuses(contents(open(deals.file, bob, { client: alone }).list()), "too-many");
});

test("a value is sealed again if a node has hidden the new head", async (context) => {
  const deals = await create("js/i", ann, [bob]);
  const shown = JSON.stringify(await raw.get("js/i/.seal"));
  const liar = await startLiar(context, ({ url }) =>
    url === "/v1/state/js/i/.seal" ? shown : undefined,
  );
  const writer = open(deals.file, undefined, { client: newClient(liar) });
  await writer.put(eve.key, "js/i/1", "one");
  await deals.remove(ann.key, bob.id);
  await writer.put(eve.key, "js/i/2", "two");
  assert.deepEqual(await contents(open(deals.file, bob).list()), ["one", "no-key"]);
});

test("after pruning, values open only unproven, and writers wait for a new head", async (context) => {
  const deals = await create("js/j", ann);
  const { commit_index: last } = await deals.put(eve.key, "js/j/1", "one");
  const pruned = await startLiar(context, async ({ url, truth }) => {
    if (!url.startsWith("/v1/history/")) return undefined;
    const page = JSON.parse((await truth()).text);
    for (const entry of page.versions) if (entry.version <= last) delete entry.transaction;
    return JSON.stringify(page);
  });
  const as = (unproven) => open(deals.file, ann, { client: newClient(pruned), unproven });
  assert.deepEqual(await contents(as(false).list()), ["pruned"]);
  const expected = { key: "js/j/1", version: last, sender: eve.id, unproven: true, value: "one" };
  assert.deepEqual(await as(true).get("js/j/1"), expected);
  await refuses(as(true).disclose("js/j/1"), "pruned");
  await refuses(as(true).put(eve.key, "js/j/2", ""), "pruned");
  await refuses(as(false).renew(ann.key), "pruned");
  await as(true).renew(ann.key);
  await as(false).put(eve.key, "js/j/2", "two");
  assert.deepEqual(await contents(as(false).list()), ["pruned", "two"]);
});

test("a group manages a collection, and writes to it", async () => {
  const ids = [ann.id, bob.id].sort();
  const members = ids.flatMap((id) => [fromHex(id), littleEndian(1, 4)]);
  const rule = concat(new Uint8Array(16), littleEndian(2, 8), littleEndian(2, 2), ...members);
  const group = toHex(blake3(concat(toBytes("CRGRP1\0"), rule)));
  const salt = "00".repeat(16);
  await send(ann, [
    { op: "group", salt, threshold: 2, members: ids.map((account) => ({ account })) },
  ]);
  const approve = async ({ proposal }) =>
    send(bob, (await raw.approve(bob.key, proposal)).operations);
  const deals = open({ name: "js/k", manager: group }, ann);
  const change = await deals.create(ann.key, [ann.id]);
  await refuses(deals.head(), "no-head");
  await approve(change);
  const proposed = await raw.propose(
    ann.key,
    group,
    await deals.operations(group, "js/k/1", "yes"),
  );
  await settle(await raw.submit(proposed));
  await approve(proposed);
  const { value, sender } = await deals.get("js/k/1");
  assert.deepEqual([value, sender], ["yes", group]);
  await approve(await deals.add(ann.key, cy.id, { history: true }));
  assert.deepEqual(await contents(open(deals.file, cy).list()), ["no-key"]);
});
