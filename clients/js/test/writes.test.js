// SPDX-License-Identifier: Apache-2.0
import assert from "node:assert/strict";
import { beforeEach, test } from "node:test";
import { decodeTransaction, Key, OutcomeOpen, Refused, signTransaction } from "creto";
import { GENESIS, problem, proxy404, record, STALE, startClient, stopLongTimers } from "./mock.js";

const key = new Key();
const terms = { genesisId: GENESIS, validUntil: 9 };
const put = (value) => ({ op: "put", key: "k", value });
const tx = signTransaction(key, [put(""), put("")], { ...terms, independent: true });
const FINAL = { state: "final", result: "ok", commit_index: 3, position: 0 };

function idsIn(body) {
  const ids = [];
  for (let at = 0; at < body.length; at += 4 + body.readUInt32LE(at))
    ids.push(decodeTransaction(body.subarray(at + 4, at + 4 + body.readUInt32LE(at))).id);
  return ids;
}

const says =
  (item) =>
  ({ body }) => ({ json: { results: idsIn(body).map((id) => ({ id, ...item })) } });
const status = (commit_index) => () => ({
  json: { genesis_id: GENESIS, ready: true, tx_ttl_max: 65536, commit_index },
});

beforeEach(stopLongTimers);

test("one node cannot report a failed operation, and reads begin at the true one", async (t) => {
  const honest = (request) =>
    request.body.length ? says({ ...FINAL, operations: ["ok", "ok"] })(request) : record("own")();
  const liar = says({ ...FINAL, operations: ["ok", "not-owner"] });
  const { client, nodes } = await startClient(t, [liar, proxy404, honest]);
  assert.equal((await client.submit(tx)).failed, 0);
  assert.equal((await client.get("k")).value, "own");
  assert.equal(nodes[0].requests.length, 1);
});

test("the results of operations are looked up at a node that leaves them out", async (t) => {
  const operations = ["not-owner", "not-owner"];
  const node = (request) =>
    request.body.length ? says(FINAL)(request) : { json: { id: tx.id, ...FINAL, operations } };
  const { client } = await startClient(t, [node]);
  assert.deepEqual(await client.submit(tx), { id: tx.id, ...FINAL, operations, failed: 2 });
});

test("an 'expired' of version 0.1.0 is checked", async (t) => {
  const found = { id: tx.id, ...FINAL, operations: ["ok", "ok"] };
  const late = says({ state: "expired", result: "expired" });
  const node = (request) => ({
    ...(request.body.length ? late(request) : { json: found }),
    headers: {},
  });
  assert.equal((await (await startClient(t, [node])).client.submit(tx)).state, "final");
});

test("Refused needs all nodes; a node that may have the transaction leaves it open", async (t) => {
  const refuses = says({ state: "unknown", result: "unknown-account" });
  const ending = new AbortController();
  const fail = async (...answers) => {
    const { client } = await startClient(t, answers);
    return client
      .withSignal(ending.signal)
      .submit(tx)
      .catch((error) => error);
  };
  const refused = await fail(refuses, refuses);
  assert.ok(refused instanceof Refused && refused instanceof OutcomeOpen);
  assert.match(refused.message, /register/);
  let turns = 0;
  const holds = (request) => (++turns > 1 ? ending.abort() : says({ state: "received" })(request));
  assert.equal((await fail(refuses, holds)).name, "OutcomeOpen");
  assert.equal(turns, 2);
});

test("submitAll splits at 1 MiB, and keeps the order", async (t) => {
  const large = Array.from({ length: 30 }, () => put("x".repeat(8000)));
  const txs = Array.from({ length: 6 }, () => signTransaction(key, large, terms));
  const { client, nodes } = await startClient(t, [says(FINAL)]);
  const ids = (list) => list.map(({ id }) => id);
  assert.deepEqual(ids(await client.submitAll(txs)), ids(txs));
  assert.equal(nodes[0].requests.length, 2);
});

test("with agree one node may be down, and a liar cannot raise the height", async (t) => {
  const { client } = await startClient(t, [status(10 ** 9), proxy404, status(7)], { agree: 2 });
  assert.equal((await client.sign(key, [put("")])).valid_until_commit, 20_007);
});

test("likely mistakes get a warning or an error", async (t) => {
  const { client, warnings } = await startClient(t, [status(7)]);
  await client.sign(key, [put("a"), put("a")], { clientId: "00".repeat(16), validUntil: 9 });
  assert.deepEqual(warnings, []);
  await client.sign(key, [put("a"), put("b")], { clientId: "00".repeat(16) });
  assert.match(warnings.join("\n"), /different values.*\n.*pays twice/);
  await assert.rejects(client.sign(key, [put("")], { once: "o", independent: true }), TypeError);
  await assert.rejects(key.toPem("\ufeffwords"), /byte order mark/);
});

test("one node of three neither raises nor lowers the height", async (t) => {
  for (const lie of [999_999, 0]) {
    const { client } = await startClient(t, [status(lie), status(50_000), status(50_000)]);
    assert.equal((await client.sign(key, [put("")])).valid_until_commit, 70_000);
  }
});

const unknown = () => problem(404, "unknown-transaction", { outcome: "unknown" });
const executed = { ...FINAL, operations: ["ok", "ok"] };

test("a stale node may have missed a recovery", async (t) => {
  const stale = (request) => ({
    ...(request.body.length ? says(executed)(request) : { json: { id: tx.id, ...executed } }),
    headers: STALE,
  });
  const current = (request) =>
    request.body.length ? says({ ...executed, commit_index: 8 })(request) : unknown();
  const open = () => startClient(t, [stale, current, current]);
  assert.equal(await (await open()).client.outcome(tx.id), undefined);
  assert.equal((await (await open()).client.submit(tx)).commit_index, 8);
});

test("with agree a liar invents no outcome", async (t) => {
  const liar = () => ({ json: { id: tx.id, ...executed } });
  const { client } = await startClient(t, [liar, unknown, unknown], { agree: 2 });
  assert.equal(await client.outcome(tx.id), undefined);
});

test("a node is not asked again before its Retry-After", async (t) => {
  const times = [];
  const busy = (seconds) => ({
    ...problem(429, "overloaded"),
    headers: { "Retry-After": seconds },
  });
  const final = says({ ...FINAL, operations: ["ok", "ok"] });
  const recovers = (request) => (times.push(performance.now()) > 1 ? final(request) : busy("1"));
  const { client, nodes } = await startClient(t, [() => busy("60"), recovers]);
  assert.equal((await client.submit(tx)).state, "final");
  assert.ok(times[1] - times[0] >= 1000);
  assert.equal(nodes[0].requests.length, 1);
  const alone = await startClient(t, [() => busy("60")], { timeoutMs: 100 });
  await assert.rejects(alone.client.submit(tx), OutcomeOpen);
});
