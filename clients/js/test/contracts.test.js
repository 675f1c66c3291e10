// SPDX-License-Identifier: Apache-2.0
// Contracts beside nodes that lie, lag or wait (docs/spec/client-rules.md, Contracts).
import assert from "node:assert/strict";
import { beforeEach, test } from "node:test";
import { actorOf, decodeTransaction, Key, OutcomeOpen, signTransaction } from "creto";
import { atCommit, GENESIS, record, startClient, stopLongTimers } from "./mock.js";

const key = new Key();
const [CONTRACT, CODE, OTHER] = ["c0", "de", "07"].map((byte) => byte.repeat(32));
const TERMS = { validUntil: 9 };
const FINAL = { state: "final", result: "ok", commit_index: 3, position: 0 };
const REFUSAL = { operation: 0, fuel_used: 5, message: "no\u001b\u202e" };
const FAILED = { result: "contract-failed", operations: ["contract-failed"], trace: [REFUSAL] };

function traceOf({ output = "true", fuel_used = 150_000, code = CODE, contract = CONTRACT } = {}) {
  const start = { op: "start", contract, code, function: "f", account: key.account };
  return [{ operation: 0, fuel_used, output, actions: [start] }];
}

/** `trial` and `outcome` replace members of the honest answers. `sent` gets each transaction. */
function node({ trial, outcome = () => ({}), sent = [] } = {}) {
  return ({ path, body }) => {
    if (path === "/v1/trials")
      return { json: { result: "ok", operations: ["ok"], trace: traceOf(), ...trial } };
    const item = (id) => ({ id, ...FINAL, trace: traceOf(), ...outcome(body.length > 0) });
    if (body.length === 0) return { json: item(path.split("/")[3]) };
    const tx = decodeTransaction(body.subarray(4));
    sent.push(tx);
    return { json: { results: [item(tx.id)] } };
  };
}

async function call(context, nodes, options, more = {}) {
  const { client } = await startClient(context, nodes, options);
  return client.call(key, CONTRACT, "f", { ...TERMS, ...more });
}

beforeEach(stopLongTimers);

test("over-fuel is no outcome, and a retry has the same bytes and no dry run", async (t) => {
  const [sent, stored] = [[], []];
  const words = ["fee-unpaid", "over-fuel", "over-fuel"];
  const outcome = () => words.length > 0 && { state: "unknown", result: words.shift() };
  const { client, nodes } = await startClient(t, [node({ sent, outcome })]);
  const onSigned = (tx) => stored.push([tx.id, sent.length]);
  const error = await client.call(key, CONTRACT, "f", { ...TERMS, onSigned }).catch((e) => e);
  assert.ok(error instanceof OutcomeOpen);
  assert.equal((await client.execute(error.transaction)).output, "true");
  assert.deepEqual(stored, [[error.transaction.id, 0]]);
  assert.deepEqual(
    sent.map(({ bytes }) => [...bytes]),
    Array(4).fill([...error.transaction.bytes]),
  );
  assert.equal(nodes[0].requests.filter(({ path }) => path === "/v1/trials").length, 1);
});

test("nothing is sent if the transaction cannot be stored", async (t) => {
  const sent = [];
  const onSigned = () => Promise.reject(new Error("disk full"));
  await assert.rejects(call(t, [node({ sent })], {}, { onSigned }), /disk full/);
  assert.deepEqual(sent, []);
});

test("the fuel is twice that of the dry run within its limits, or as given", async (t) => {
  for (const [fuel_used, fuel, signed] of [
    [5, undefined, 200_000],
    [150_000, undefined, 300_000],
    [6_000_000, undefined, 10_000_000],
    [5, 77, 77],
  ]) {
    const sent = [];
    await call(t, [node({ sent, trial: { trace: traceOf({ fuel_used }) } })], {}, { fuel });
    assert.deepEqual([sent[0].operations[0].fuel, sent[0].operations[0].code], [signed, CODE]);
  }
});

/** A node of a chain with fees. `paths` gets each request for a quote. */
function quoting(quote, sent, paths = []) {
  return (request) => {
    if (!request.query.has("quote")) return node({ sent, trial: { needs_quote: true } })(request);
    paths.push(`${request.path}?${request.query}`);
    return node({ trial: { quote } })({ path: "/v1/trials" });
  };
}

test("the fuel is that of the agreed quote", async (t) => {
  const sent = [];
  const honest = quoting({ fee: 9, fuel: [170_000] }, sent);
  for (const liar of [quoting({ fee: 9, fuel: [170_001] }, sent), node({ sent })]) {
    await call(t, [liar, honest, honest]);
    assert.equal(sent.at(-1).operations[0].fuel, 170_000);
  }
});

test("old nodes give way to enough that quote", async (t) => {
  const sent = [];
  const [old, newer] = [quoting(undefined, sent), quoting({ fee: 9, fuel: [170_000] }, sent)];
  await assert.rejects(call(t, [old, old, old, newer], {}, { maxFee: 9 }), /newer than/);
  await call(t, [old, old, newer, newer], {}, { maxFee: 9 });
  assert.equal(sent.at(-1).operations[0].fuel, 170_000);
});

test("nothing is signed above maxFee, or if the fee is unknown", async (t) => {
  const [sent, paths] = [[], []];
  const nodes = [quoting({ fee: 9, fuel: [170_000] }, sent, paths)];
  await assert.rejects(call(t, nodes, {}, { maxFee: 8n }), { result: "fee-too-high" });
  await assert.rejects(call(t, nodes, {}, { maxFee: -1 }), RangeError);
  await assert.rejects(call(t, [quoting(undefined, sent)], {}, { maxFee: 9 }), /newer than/);
  assert.deepEqual([sent, paths], [[], ["/v1/trials?quote=1&open=0&max_fee=8"]]);
  assert.equal((await call(t, nodes, {}, { maxFee: 9 })).output, "true");
});

test("a trace that has no room in the answer to a batch is looked up", async (t) => {
  const outcome = (isBatch) => isBatch && { trace: "unavailable" };
  assert.equal((await call(t, [node({ outcome })])).output, "true");
});

test("one node of three cannot fail a dry run", async (t) => {
  const fails = node({ trial: FAILED });
  assert.equal((await call(t, [fails, node(), node()])).output, "true");
  const message = 'contract-failed: "no\\u001b?"';
  await assert.rejects(call(t, [fails, fails, node()]), {
    message,
    contractMessage: REFUSAL.message,
  });
});

test("with agree a liar chooses neither code nor fuel, and outputs may differ", async (t) => {
  for (const lie of [{ code: OTHER }, { fuel_used: 5_000_000 }, { fuel_used: 1 }]) {
    const sent = [];
    const says = (step) => node({ sent, trial: { trace: traceOf(step) } });
    await call(t, [says(lie), says({ output: "9:00" }), says({ output: "9:01" })], { agree: 2 });
    assert.deepEqual([sent[0].operations[0].fuel, sent[0].operations[0].code], [300_000, CODE]);
  }
});

test("with agree a liar's trace does not count, and without it no unfit one", async (t) => {
  const says = (trace) => node({ outcome: () => ({ trace }) });
  const lie = says(traceOf({ output: "false" }));
  assert.equal((await call(t, [lie, node(), node()], { agree: 2 })).output, "true");
  const alone = call(t, [lie, node(), says("unavailable")], { agree: 2, timeoutMs: 300 });
  await assert.rejects(alone, OutcomeOpen);
  const [step] = traceOf({ output: "false" });
  for (const unfit of [
    undefined,
    "unavailable",
    [null],
    [step, step],
    [{ ...step, operation: 1 }],
    [{ ...step, actions: [] }],
    [{ ...step, actions: [{ op: "start" }] }],
    [{ ...step, output: 7 }],
    traceOf({ output: "false", code: OTHER }),
    traceOf({ output: "false", contract: OTHER }),
  ])
    assert.equal((await call(t, [says(unfit), node()])).output, "true");
});

test("a wrong trace names its node, and a missing one does not", async (t) => {
  const operation = { op: "call", contract: CONTRACT, code: CODE, function: "f", fuel: 9 };
  const tx = signTransaction(key, [operation], { genesisId: GENESIS, ...TERMS });
  const reports = (change) => (request) => {
    const item = { id: tx.id, ...FINAL, trace: traceOf(), ...change };
    if (request.path.startsWith("/v1/state")) return record("v", atCommit(3))();
    return { json: request.body.length > 0 ? { results: [item] } : item, headers: atCommit(3) };
  };
  const missing = { trace: "unavailable" };
  const wrong = [traceOf({ output: "false" }), traceOf({ code: OTHER }), []];
  for (const change of [...wrong.map((trace) => ({ trace })), { ...missing, position: 1 }, missing])
    for (const place of [0, 1]) {
      const answers = Array(4).fill({}).with(place, change).map(reports);
      const { client, nodes, warnings } = await startClient(t, answers);
      await client.get("k"); // The second node is a witness from now on.
      assert.equal((await client.execute(tx)).output, "true");
      const text = `${nodes[place].url} is overruled by other validators`;
      assert.deepEqual(warnings, change === missing ? [] : [text]);
    }
});

test("with agree only the commit of a query, dry run or contract may differ", async (t) => {
  const operations = [{ op: "call", contract: CONTRACT, function: "f" }];
  const reads = [
    [(output) => ({ result: "ok", fuel_used: 1, output }), (c) => c.query(CONTRACT, "f")],
    [(code) => ({ id: CONTRACT, code }), (c) => c.contract(CONTRACT)],
    [
      (output) => ({ result: "ok", operations: ["ok"], trace: traceOf({ output }) }),
      (c) => c.dryRun(key.account, operations, TERMS),
    ],
    [(output) => ({ id: OTHER, ...FINAL, trace: traceOf({ output }) }), (c) => c.outcome(OTHER)],
  ];
  for (const [answer, read] of reads) {
    const says = (word, commit_index) => () => ({ json: { commit_index, ...answer(word) } });
    const nodes = [says("lie", 1), says("truth", 2), says("truth", 3)];
    const { client, warnings } = await startClient(t, nodes, { agree: 2 });
    assert.match(JSON.stringify(await read(client)), /truth/);
    assert.deepEqual(warnings, []);
  }
});

test("a node that lacks the history agrees that a transaction is final", async (t) => {
  const says = (trace) => () => ({ json: { id: OTHER, ...FINAL, trace } });
  const { client } = await startClient(t, [says("unavailable"), says(), says([null])], {
    agree: 2,
  });
  assert.deepEqual(await client.outcome(OTHER), { id: OTHER, ...FINAL, failed: 0 });
  assert.equal((await client.read(`/v1/transactions/${OTHER}`)).state, "final");
});

test("mistakes are refused before a node is asked", async (t) => {
  const { client, nodes } = await startClient(t, [node()]);
  const sign = (...operations) =>
    signTransaction(key, operations, { genesisId: GENESIS, ...TERMS });
  const half = { op: "call", contract: CONTRACT, function: "f", fuel: 5_000_001 };
  await assert.rejects(client.call(key, CONTRACT, "f", { clientId: OTHER }), /no option clientId/);
  await assert.rejects(client.call(key, CONTRACT, "a b", TERMS), /function of call: a name has/);
  await assert.rejects(
    client.call(key, CONTRACT, "f", { ...TERMS, input: "x".repeat(8193) }),
    /8192/,
  );
  await assert.rejects(client.upgrade(key, CONTRACT, { code: undefined }), /or else cancel/);
  await assert.rejects(client.deploy(key, CODE, { freeze: true, owner: OTHER }), /no owner/);
  await assert.rejects(client.query(CONTRACT, "../../trials"), RangeError);
  await assert.rejects(client.query(CONTRACT, ".."), RangeError);
  await assert.rejects(client.execute(sign({ op: "register" })), /use submit/);
  assert.throws(() => sign(half, half), /10,000,000 fuel/);
  assert.throws(() => sign({ op: "event", name: "paid" }), /unknown operation/);
  assert.deepEqual(nodes[0].requests, []);
});

test("the account that an operation is about is not its actor", () => {
  assert.equal(actorOf({ op: "give", key: "k", account: OTHER }, key.account), key.account);
  assert.equal(actorOf({ op: "delete", key: "k", account: OTHER }, key.account), OTHER);
});
