// SPDX-License-Identifier: Apache-2.0
// Ciphertexts, identities and the formats of sealed records, without a network.
import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { inspect } from "node:util";
import { Decrypter, Encrypter, generateX25519Identity, identityToRecipient } from "age-encryption";
import { Client, Key, signTransaction } from "creto";
import { Collection, Disclosure, Identity } from "creto/sealed";
import { PARTS } from "../dist/client.js";
import { decrypt, encrypt, readRecipient } from "../dist/sealed/age.js";
import { decodeHead, encodeHead, prefixOfGrants } from "../dist/sealed/formats.js";
import { Generations } from "../dist/sealed/generations.js";
import { Source } from "../dist/sealed/source.js";
import { GENESIS, problem, startClient, startNode, stopLongTimers } from "./mock.js";

const seeded = (label, outputLength) =>
  new Uint8Array(createHash("shake256", { outputLength }).update(label).digest());
const identity = await Identity.generate(seeded("reader", 32));
const recipient = readRecipient(identity.recipient);
const plaintext = seeded("value", 20);
const file = await encrypt(recipient, plaintext);
const fileKey = await identity.unwrap(file);
const manager = "22".repeat(32);
const trust = {
  format: "creto-trust-1",
  chain: "c",
  genesis_id: GENESIS,
  committees: [{ epoch: 1, stakes: { a: 1 } }],
  keys: {},
};

test("a file is 1,659 bytes longer, and opens only with its identity", async () => {
  assert.equal(file.length, plaintext.length + 1659);
  assert.deepEqual(await decrypt(fileKey, file), plaintext);
  assert.equal(await (await Identity.generate(seeded("other", 32))).unwrap(file), undefined);
});

test("no byte may be changed, missing or added, even with the file key", async () => {
  for (let at = 0; at < file.length; at += at > 45 && at < 1525 ? 37 : 1) {
    assert.equal(await decrypt(fileKey, file.with(at, file[at] ^ 1)), undefined, `changed ${at}`);
    assert.equal(await decrypt(fileKey, file.subarray(0, at)), undefined, `cut at ${at}`);
    const shorter = file.filter((_, i) => i !== at);
    assert.equal(await decrypt(fileKey, shorter), undefined, `without ${at}`);
  }
  assert.equal(await decrypt(fileKey, Uint8Array.of(...file, 0)), undefined);
});

test("a second or classical stanza is refused, although age accepts it", async () => {
  const classical = await generateX25519Identity();
  const [ours, theirs] = [identity.recipient, await identityToRecipient(classical)];
  for (const recipients of [[ours, ours], [ours, theirs], [theirs, ours], [theirs]]) {
    const [encrypter, decrypter] = [new Encrypter(), new Decrypter()];
    for (const each of recipients) encrypter.addRecipient(each);
    for (const each of [identity.toFile().trim(), classical]) decrypter.addIdentity(each);
    const other = await encrypter.encrypt(plaintext);
    assert.equal(await identity.unwrap(other), undefined);
    assert.equal(await decrypt(await decrypter.decryptHeader(other), other), undefined);
  }
});

test("base64 with stray bits is refused", async () => {
  for (const at of [1533, 1577, 1625]) {
    assert.equal(file[at + 1], 10);
    const other = file.with(at, file[at] + 1);
    assert.equal(await identity.unwrap(other), undefined);
    assert.equal(await decrypt(fileKey, other), undefined);
  }
});

test("an invalid ML-KEM key and an X25519 result of zeros are refused", async () => {
  for (const bad of [recipient.slice().fill(255, 0, 3), recipient.slice().fill(0, 1184)])
    await assert.rejects(encrypt(bad, plaintext), { result: "bad-key" });
  const url = new URL("../../python/tests/zero_share.age", import.meta.url);
  assert.equal(await identity.unwrap(new Uint8Array(readFileSync(url))), undefined);
});

test("an identity file has comments and up to 16 identities", async () => {
  const line = identity.toFile();
  const read = await Identity.fromFile(Buffer.from(`\ufeff# a\r\n\r\n${line}${line}`, "utf16le"));
  assert.deepEqual(read, [identity, identity]);
  const typo = line.replace(/.\n/, (last) => (last[0] === "Q" ? "P" : "Q"));
  for (const bad of ["", line.repeat(17), line.toLowerCase(), typo, line.slice(0, -2)])
    await assert.rejects(Identity.fromFile(bad), TypeError);
});

test("no error and no log shows a secret", async () => {
  const [line, client] = [identity.toFile(), new Client("http://node.invalid", { trust })];
  const deals = new Collection(client, { name: "d", manager }, { identities: identity });
  const disclosure = new Disclosure(fileKey, "receipt");
  const failing = [
    () => Identity.fromFile(`${line.trim()}Q`),
    () => new Collection(client, line),
    () => new Collection(client, deals.file, { identities: line }),
    () => new Collection(client, deals.file, { remembered: line }),
    () => deals.put(new Key(), "d/1", "price\ud800"),
    () => deals.put(new Key(), "d/1", "price".padEnd(6454)),
    () => client.sign(new Key(), [{ op: "put", key: "d/1", value: "price" }]),
  ];
  const shown = [identity, deals, disclosure];
  for (const call of failing)
    await assert.rejects(
      async () => call(),
      (error) => shown.push(error) > 0,
    );
  const text = inspect(shown, { depth: 9, showHidden: true }) + JSON.stringify(shown);
  for (const secret of [line.slice(19, 29), "price", disclosure.secret.trim()])
    assert.ok(!text.includes(secret), secret);
});

test("wrong arguments and plain puts are refused before anything is sent", async (context) => {
  const { url, requests } = await startNode(context, () => ({ status: 500, text: "" }));
  const [client, key] = [new Client(url, { trust }), new Key()];
  const deals = new Collection(client, { name: "deals/ab", manager });
  const plain = [{ op: "put", key: "deals/ab/1", value: "price" }];
  const terms = { genesisId: GENESIS, validUntil: 9 };
  const signed = signTransaction(key, plain, terms);
  const proposal = Buffer.from(signed.bytes.subarray(0, -2423)).toString("hex");
  for (const call of [
    () => client.sign(key, plain),
    () => client.sign(key, [{ ...plain[0], key: "deals/ab/.seal" }]),
    () => client.sign(key, [{ op: "propose", transaction: proposal }]),
    () => client.propose(key, manager, plain),
    () => client.dryRun(key.account, plain),
    () => client.submit(signed.bytes),
  ])
    await assert.rejects(call, { name: "SealError", result: "not-sealed" });
  await client.sign(key, [{ ...plain[0], key: "deals/abc" }], terms);
  await assert.rejects(deals.put(key, "deals/ab/1", new Uint8Array(6454)), RangeError);
  for (const outside of ["deals/abc", "deals/ab/.seal"])
    await assert.rejects(deals.put(key, outside, ""), RangeError);
  for (const name of ["", "a/", "a\n", "ä".repeat(51)])
    assert.throws(() => new Collection(client, { name, manager }), TypeError);
  const foreign = deals.file.replace(GENESIS, manager);
  assert.throws(() => new Collection(client, foreign), /another chain/);
  assert.deepEqual(requests, []);
});

test("a malformed head is refused", () => {
  const reader = (n) => ({ account: `${n + 10}`.repeat(32), keyHash: manager, version: 7 });
  const head = {
    era: 0,
    generation: 1,
    previous: "00".repeat(32),
    recipient,
    readers: [reader(0)],
  };
  const bytes = encodeHead(head);
  assert.deepEqual(decodeHead(bytes), head);
  const faults = [
    { generation: 0 },
    { previous: manager },
    { readers: [] },
    { readers: [reader(1), reader(0)] },
    { readers: [reader(0), reader(0)] },
    { readers: Array.from({ length: 33 }, (_, n) => reader(n)) },
  ].map((fault) => encodeHead({ ...head, ...fault }));
  for (const bad of [...faults, bytes.with(3, 50), bytes.slice(0, -1), Uint8Array.of(...bytes, 0)])
    assert.throws(() => decodeHead(bad), { result: "bad-head" });
});

const firstHead = { era: 0, generation: 1, previous: "00".repeat(32), recipient };
const withoutRecords = (node) => (request) =>
  request.path.startsWith("/v1/state/") ? problem(404, "no-such-key") : node(request);

test("a head is approved only if its proposer or group reads, whatever one node says", async (t) => {
  stopLongTimers(t);
  const [ann, bob, eve] = ["1a", "bb", "ee"].map((byte) => byte.repeat(32));
  const [key, terms] = [new Key(), { genesisId: GENESIS, validUntil: 9 }];
  async function approve(reader, proposer, lie) {
    const readers = [ann, reader].map((account) => ({ account, keyHash: eve, version: 1 }));
    const put = { op: "put", key: "d/.seal", value: encodeHead({ ...firstHead, readers }) };
    const { id, bytes } = signTransaction(key, [put], { ...terms, account: manager });
    const transaction = Buffer.from(bytes.subarray(0, -2423)).toString("hex");
    const json = { id, state: "open", proposer, transaction };
    const liar = () => (lie ? { json: { ...json, ...lie } } : problem(404, "no-such-proposal"));
    const honest = () => ({ json });
    const { client } = await startClient(t, [liar, honest, honest].map(withoutRecords));
    return client.approve(key, id, terms);
  }
  await approve(bob, bob);
  await approve(manager, eve);
  for (const lie of [undefined, { proposer: ann }, { transaction: undefined, operations: [] }])
    await assert.rejects(approve(bob, eve, lie), { name: "SealError", result: "not-reader" });
});

test("a head is checked through nested groups", async (t) => {
  stopLongTimers(t);
  const [ann, eve] = ["aa", "ee"].map((byte) => byte.repeat(32));
  const [key, terms] = [new Key(), { genesisId: GENESIS, validUntil: 9 }];
  const known = new Map([[manager, { id: manager, balance: 0, members: [] }]]);
  function store(proposer, ...operations) {
    const { id, bytes } = signTransaction(key, operations, { ...terms, account: manager });
    const transaction = Buffer.from(bytes.subarray(0, -2423)).toString("hex");
    known.set(id, { id, state: "open", proposer, transaction });
    return id;
  }
  const answer =
    (lie) =>
    ({ path }) => {
      const json = known.get(path.slice(-64));
      return json ? { json: { ...json, ...lie } } : problem(404, "no-such-proposal");
    };
  const liar = answer({ transaction: undefined, operations: [] });
  const { client } = await startClient(t, [liar, answer(), answer()].map(withoutRecords));
  const approve = (...proposal) => client.approve(key, store(...proposal), terms);
  const approval = (proposal, withdraw = false) => ({ op: "approve", proposal, withdraw });
  const readers = [{ account: ann, keyHash: eve, version: 1 }];
  const put = { op: "put", key: "d/.seal", value: encodeHead({ ...firstHead, readers }) };
  const [good, bad] = [store(ann, put), store(eve, put)];
  const inner = (id) => ({ op: "propose", transaction: known.get(id).transaction });

  await approve(eve, approval(good), approval(bad, true));
  await approve(ann, inner(good));
  await client.propose(key, manager, [approval(good)], terms);
  for (const refused of [
    () => approve(ann, approval(good), approval(bad)),
    () => approve(ann, approval(store(ann, approval(bad)))),
    () => approve(ann, inner(store(ann, approval(bad)))),
    () => approve(eve, inner(bad)),
    () => client.propose(key, manager, [approval(bad)], terms),
  ])
    await assert.rejects(refused, { result: "not-reader" });
  await assert.rejects(approve(ann, approval(eve)), { result: "no-such-proposal" });
});

test("a grant is found behind 70 pages of false ones, also beside a liar", async (t) => {
  stopLongTimers(t);
  const prefix = prefixOfGrants({ name: "d" }, identity.keyHash);
  const hex = Buffer.from(await encrypt(recipient, Buffer.from(identity.toFile()))).toString("hex");
  const grantsAt =
    (last) =>
    ({ query }) => {
      const n = Number(query.get("cursor")?.slice(2) ?? 0);
      const records = [
        { key: `${prefix}1/${1000 + n}`, version: 1, value: n === last ? { hex } : "" },
      ];
      return { json: { commit_index: 1, records, next: n === last ? undefined : `1.${n + 1}` } };
    };
  const [hides, endless] = [() => ({ json: { commit_index: 1, records: [] } }), grantsAt(-1)];
  for (const answers of [
    [grantsAt(70)],
    [hides, grantsAt(17), grantsAt(17)],
    [endless, grantsAt(0)],
  ]) {
    const { nodes, receipts } = PARTS.get((await startClient(t, answers)).client);
    const generations = new Generations(new Source(nodes, receipts), { name: "d" }, [identity]);
    assert.equal((await generations.find(firstHead)).length, 1);
  }
});
