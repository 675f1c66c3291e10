// SPDX-License-Identifier: Apache-2.0
// A writer against a model of the ledger, which takes the place of `fetch`. Time is virtual.
import assert from "node:assert/strict";
import { test } from "node:test";
import { Client, decodeTransaction, NotSigned, OutcomeOpen } from "creto";
import { PARTS } from "../dist/client.js";
import { GENESIS, HEADERS, problem } from "./mock.js";

const SEEDS = process.env.CR_EXHAUSTIVE === "1" ? 60 : 4;
const TIMEOUT_MS = 500;
const [ACCOUNT, ORGANISATION] = ["22".repeat(32), "33".repeat(32)];
const TAIL_BYTES = 3 + 2420;

const range = (length) => Array.from({ length }, (_, n) => n);
const ended = (call) => call.catch((error) => error);
const resultsOf = async (calls) => (await Promise.all(calls.map(ended))).map((end) => end.result);

/** It keeps every transaction that it gets, and executes one when the test says so. */
class Ledger {
  transactions = new Map();
  outcomes = new Map();
  /** The operations that took effect. */
  effects = [];
  height = 1;
  /** Runs for each copy of an open transaction. It may return a refusal, or throw. */
  onSubmit = (tx) => this.execute(tx);

  open = () => [...this.transactions.values()].filter(({ id }) => !this.outcomes.has(id));
  sizes = () => [...this.transactions.values()].map(({ operations }) => operations.length);

  execute({ id, operations }) {
    const results = operations.map(({ key }) => (key === "foreign" ? "not-owner" : "ok"));
    this.effects.push(...operations.filter((_, i) => results[i] === "ok"));
    const place = { commit_index: this.outcomes.size + 1, position: 0 };
    this.outcomes.set(id, { state: "final", result: "ok", ...place, operations: results });
  }

  expire({ id }) {
    this.outcomes.set(id, { state: "expired", result: "expired" });
  }

  submit(tx) {
    if (!this.transactions.has(tx.id)) this.transactions.set(tx.id, tx);
    const refusal = !this.outcomes.has(tx.id) && this.onSubmit(tx);
    const word = refusal ? { state: "rejected", result: refusal } : { state: "received" };
    return { id: tx.id, ...(this.outcomes.get(tx.id) ?? word) };
  }

  answer(path, body) {
    if (body) return { json: { results: [this.submit(decodeTransaction(body.subarray(4)))] } };
    const commit_index = this.height;
    if (path === "/v1/node/status")
      return { json: { genesis_id: GENESIS, ready: true, tx_ttl_max: 65536, commit_index } };
    if (path === `/v1/accounts/${ACCOUNT}`)
      return { json: { id: ACCOUNT, balance: 0, organisation: this.quota && ORGANISATION } };
    if (path !== `/v1/organisations/${ORGANISATION}`) return problem(404, "no-such-organisation");
    const [quota, used] = this.quota.map((bytes) => ({ transactions: 9, accounts: 1, bytes }));
    const window = { first_commit: 1, last_commit: 9 };
    return { json: { id: ORGANISATION, quota, used, commit_index: 1, window } };
  }
}

function start(t, options) {
  const ledger = new Ledger();
  const [realFetch, realNow] = [fetch, performance.now];
  t.after(() => ([globalThis.fetch, performance.now] = [realFetch, realNow]));
  t.mock.timers.enable({ apis: ["setTimeout", "Date"] });
  t.mock.method(Math, "random", () => 0);
  performance.now = () => Date.now();
  globalThis.fetch = async (url, { body }) => {
    const { json, status } = ledger.answer(new URL(url).pathname, body);
    return Response.json(json, { status, headers: HEADERS });
  };
  const pass = async (ms) => {
    for (let left = ms; left > 0; left -= 100) {
      await new Promise(setImmediate);
      t.mock.timers.tick(100);
    }
  };
  const sign = () => new Uint8Array(2420);
  const key = { algorithm: "ML-DSA-44", publicKey: new Uint8Array(), account: ACCOUNT, sign };
  const client = new Client("http://127.0.0.1:1", { genesisId: GENESIS, timeoutMs: TIMEOUT_MS });
  return { ledger, pass, key, client, writer: client.writer(key, options) };
}

test("a lone call leaves at once, and calls behind four transactions share one", async (t) => {
  const { ledger, writer, pass } = start(t);
  ledger.onSubmit = () => {};
  for (const n of range(9)) {
    writer.put(`k${n}`, "v");
    await new Promise(setImmediate);
  }
  assert.deepEqual(ledger.sizes(), [1, 1, 1, 1]);
  ledger.onSubmit = ledger.execute;
  await Promise.all([writer.close(), pass(200)]);
  assert.deepEqual(ledger.sizes(), [1, 1, 1, 1, 5]);
  await assert.rejects(writer.delete("k"), { name: "NotSigned", result: "closed" });
});

test("a transaction has at most 1,024 operations, and fits into a receipt", async (t) => {
  const { ledger, writer } = start(t);
  await Promise.all(range(1025).map(() => writer.delete("k")));
  for (const last of [4878, 4879])
    await Promise.all([...Array(5).fill(8000), last].map((n) => writer.put("k", "v".repeat(n))));
  assert.deepEqual(ledger.sizes(), [1024, 1, 6, 5, 1]);
  assert.equal([...ledger.transactions.values()][2].bytes.length, 45_000 + TAIL_BYTES);
});

test("a bad operation fails no other, and a caller may reuse its bytes", async (t) => {
  const { ledger, writer, client } = start(t);
  PARTS.get(client).guard.add("sealed");
  const value = Buffer.from("old");
  const calls = ["a", "sealed/1", "foreign", "b"].map((key) => writer.put(key, value));
  const malformed = [writer.put("", "v"), writer.put("k", "v".repeat(8193)), writer.put("k")];
  value.write("new");
  for (const call of malformed) await assert.rejects(call, TypeError);
  assert.deepEqual(await resultsOf(calls), ["ok", "not-sealed", "not-owner", "ok"]);
  assert.deepEqual(ledger.effects.at(-1), { op: "put", key: "b", value: "old" });
});

test("a full writer refuses calls until earlier ones have ended", async (t) => {
  const { writer } = start(t, { callsMax: 2, bytesMax: 100 });
  for (const _ of range(2)) {
    const calls = [50, 50, 1, 1].map((n) => writer.put("k", "v".repeat(n)));
    assert.deepEqual(await resultsOf(calls), ["ok", "overloaded", "ok", "overloaded"]);
  }
});

test("an operation that does not fit into the quota goes alone", async (t) => {
  const { ledger, writer } = start(t);
  ledger.quota = [9000, 5000];
  ledger.onSubmit = (tx) => (tx.bytes.length > 9000 ? "above-quota" : ledger.execute(tx));
  const calls = [1, 1, 2000, 8000, 1].map((n, i) => writer.put(`k${i}`, "v".repeat(n)));
  assert.deepEqual(await resultsOf(calls), ["ok", "ok", "ok", "above-quota", "ok"]);
  await assert.rejects(calls[3], { name: "Refused", operation: 0 });
  await assert.rejects(writer.put("k", "v".repeat(8000)), NotSigned);
  assert.deepEqual(ledger.sizes(), [2, 1, 1, 1]);
  await assert.rejects(writer.close(), { name: "Refused" });
});

test("no quota stops the registrar", async (t) => {
  const { ledger, writer } = start(t);
  ledger.quota = [3000, 0];
  const calls = [1, 6000, 6000].map((n) => writer.put("k", "v".repeat(n)));
  assert.deepEqual(await resultsOf(calls), ["ok", "ok", "ok"]);
});

test("an open transaction holds only its own records, until it has an outcome", async (t) => {
  const { ledger, writer, pass } = start(t);
  ledger.onSubmit = (tx) => (tx.operations[0].value === "1" ? "fee-unpaid" : ledger.execute(tx));
  await assert.rejects(writer.put("k", "1"), OutcomeOpen);
  const results = resultsOf([writer.put({ hex: "6B" }, "2"), writer.put("other", "3")]);
  await pass(TIMEOUT_MS);
  assert.deepEqual(await results, ["timeout", "ok"]);
  ledger.onSubmit = ledger.execute;
  await pass(1000);
  await Promise.all([writer.put("k", "4"), writer.close()]);
  assert.equal(ledger.effects.map(({ value }) => value).join(), "3,1,4");
});

test("calls that must wait for the next window of the quota share a signature", async (t) => {
  const { ledger, writer } = start(t);
  ledger.quota = [9000, 8000];
  await Promise.all(range(9).map((n) => writer.put(`k${n}`, "v".repeat(1000))));
  assert.deepEqual(ledger.sizes(), [6, 3]);
});

test("a pruned outcome holds its records only while its transaction can execute", async (t) => {
  const { ledger, writer, pass } = start(t);
  ledger.onSubmit = (tx) => (tx.operations[0].value === "1" ? "pruned" : ledger.execute(tx));
  const calls = [ended(writer.put("k", "1"))];
  await pass(TIMEOUT_MS);
  for (ledger.height of [20_001, 20_002]) {
    await pass(3000);
    calls.push(ended(writer.put("k", "2")));
    await pass(TIMEOUT_MS);
  }
  assert.deepEqual(await resultsOf(calls), [undefined, "timeout", "ok"]);
});

test("at most 64 transactions are open", async (t) => {
  const { ledger, writer, pass } = start(t);
  ledger.onSubmit = () => "account-locked";
  for (const n of range(64)) await assert.rejects(writer.delete(`k${n}`), OutcomeOpen);
  await Promise.all([assert.rejects(writer.delete("k"), NotSigned), pass(TIMEOUT_MS)]);
});

test("a signal leaves a signed call open, and ends the others", async (t) => {
  const { ledger, client, key, pass } = start(t);
  const ending = new AbortController();
  const writer = client.withSignal(ending.signal).writer(key);
  ledger.onSubmit = () => {};
  const signed = writer.put("k", "1");
  await pass(100);
  const waiting = writer.put("k", "2");
  ending.abort();
  const errors = await Promise.all([signed, waiting, writer.delete("k")].map(ended));
  assert.equal(errors.map(({ name }) => name).join(), "OutcomeOpen,AbortError,AbortError");
  assert.deepEqual(ledger.sizes(), [1]);
});

/** Returns a function that draws a number below its argument. */
function diceOf(seed) {
  let state = Math.imul(seed + 1, 0x9e3779b9);
  return (count) => {
    state = (Math.imul(state, 1664525) + 1013904223) >>> 0;
    return Math.floor((state / 2 ** 32) * count);
  };
}

/** The signer is slow or fails. The node is away, refuses, waits, or loses its answer. */
function addFaults(draw, ledger, key) {
  const [sign, answer] = [key.sign, ledger.answer.bind(ledger)];
  key.sign = async () => {
    if (draw(3) === 0) await new Promise((resolve) => setTimeout(resolve, 200));
    if (draw(12) === 0) throw new Error("the signer fails");
    return sign();
  };
  ledger.onSubmit = () => draw(6) === 0 && ["fee-unpaid", "over-quota"][draw(2)];
  ledger.answer = (path, body) => {
    const reply = draw(20) > 0 && answer(path, body);
    if (!reply || draw(20) === 0) throw new Error("the connection is lost");
    return reply;
  };
}

/** Each call was told the truth, and each signed operation belongs to exactly one call. */
function checkAnswers(ledger, calls) {
  const callOf = new Map();
  for (const call of calls) {
    const { id = call.end.transaction?.id, operation: index, result, commit_index } = call.end;
    if (call.end instanceof Error && !ledger.transactions.has(id)) continue;
    const operation = ledger.transactions.get(id).operations[index];
    assert.deepEqual(operation, call.operation);
    assert.ok(!callOf.has(operation));
    callOf.set(operation, call);
    if (call.end instanceof OutcomeOpen) continue;
    const truth = ledger.outcomes.get(id);
    assert.equal(result, truth.operations?.[index] ?? "expired");
    assert.equal(commit_index, truth.commit_index);
  }
  for (const { operations } of ledger.transactions.values())
    assert.ok(operations.every((operation) => callOf.has(operation)));
  return callOf;
}

// Open transactions, also refused ones, execute or expire at any time and in any order.
for (const seed of range(SEEDS)) {
  test(`seed ${seed}: writes to a record take effect once and in order`, async (t) => {
    const { ledger, writer, key, pass } = start(t, { callsMax: 24 });
    const [draw, calls, flushes] = [diceOf(seed), [], []];
    addFaults(draw, ledger, key);
    for (const _ of range(60)) {
      for (const _ of range(draw(8))) {
        const name = draw(10) > 0 ? `k${draw(12)}` : "foreign";
        const value = `${calls.length}`.padEnd(draw(2) * 8192);
        const operation = draw(5) ? { op: "put", key: name, value } : { op: "delete", key: name };
        const call = { number: calls.length, operation };
        const note = (end) => (call.end = end);
        writer[operation.op](draw(2) ? name : Buffer.from(name), value).then(note, note);
        calls.push(call);
      }
      const earlier = [...calls];
      flushes.push(writer.flush().then(() => earlier.every(({ end }) => end)));
      await pass(100);
      for (const tx of ledger.open()) if (!draw(3)) ledger[draw(8) ? "execute" : "expire"](tx);
    }
    await Promise.all([ended(writer.close()), pass(4 * TIMEOUT_MS)]);
    assert.ok((await Promise.all(flushes)).every(Boolean), "a flush has ended early");
    for (const tx of ledger.open().reverse()) ledger.execute(tx);

    const [callOf, newest] = [checkAnswers(ledger, calls), new Map()];
    for (const effect of ledger.effects) {
      const { number } = callOf.get(effect);
      assert.ok(number > (newest.get(effect.key) ?? -1), `call ${number} was overtaken`);
      newest.set(effect.key, number);
    }
    assert.ok(ledger.effects.length >= 20);
  });
}
