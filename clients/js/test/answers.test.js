// SPDX-License-Identifier: Apache-2.0
// Nodes that name their commits: no minority changes a result (docs/spec/answers.md).
import assert from "node:assert/strict";
import { beforeEach, test } from "node:test";
import { Key, OutcomeOpen, signTransaction } from "creto";
import {
  atCommit,
  GENESIS,
  problem,
  proxy404,
  record,
  startClient,
  stopLongTimers,
} from "./mock.js";

const key = new Key();
const terms = { genesisId: GENESIS, validUntil: 9, clientId: "00".repeat(16) };
const tx = signTransaction(key, [{ op: "transfer", to: GENESIS, amount: 1n }], terms);
const FINAL = { id: tx.id, state: "final", result: "ok", commit_index: 7, position: 0 };
const REJECTED = { ...FINAL, state: "rejected", result: "overdraft" };
const counts = (nodes) => nodes.map(({ requests }) => requests.length);
const says =
  (json, commit = 7) =>
  () => ({ json, headers: atCommit(commit) });
const refuse = (text) => assert.fail(text);

/** The value of the record is the commit. The node can wait for commits up to 50. */
const counting =
  (newest) =>
  ({ query }) => {
    const at = Number(query.get("at")) || undefined;
    const far = problem(404, "no-such-commit", { outcome: "unknown" });
    if (at > 50) return { ...far, headers: atCommit(newest) };
    return says({ key: "k", value: `${at ?? newest}`, at }, at ?? newest)();
  };
const reports = (item) => (request) =>
  request.body.length > 0 ? says({ results: [item] })() : counting(5)(request);

beforeEach(stopLongTimers);

test("two of four nodes are asked at the same time", async (t) => {
  const waiting = [];
  const meets = async () => {
    await new Promise((resolve) => {
      if (waiting.push(resolve) === 2) for (const each of waiting) each();
    });
    return record("v", atCommit(5))();
  };
  const { client, nodes } = await startClient(t, Array(4).fill(meets), { onWarning: refuse });
  assert.equal((await client.get("k")).value, "v");
  assert.deepEqual(counts(nodes), [1, 1, 0, 0]);
});

test("a value that changes takes two round trips", async (t) => {
  const { client, nodes } = await startClient(t, [5, 6, 7, 8].map(counting), { onWarning: refuse });
  assert.deepEqual(await client.get("k"), { key: "k", value: "6" });
  assert.deepEqual(counts(nodes), [2, 2, 0, 0]);
  assert.match(nodes[0].requests[1].url, /at=6&time=\d+$/);
  assert.equal(nodes[0].requests[1].url, nodes[1].requests[1].url);
});

test("a liar is named and asked last, and fails no call through onWarning", async (t) => {
  for (const commit of [5, 999]) {
    const named = [];
    const onWarning = (text) => refuse(named.push(text) && text);
    const answers = [record("lie", atCommit(commit)), ...[5, 5, 5].map(counting)];
    const { client, nodes } = await startClient(t, answers, { onWarning });
    assert.equal((await client.get("k")).value, "5");
    const text = `${nodes[0].url} is overruled by other validators`;
    assert.deepEqual(named, commit === 5 ? [text] : []);
    const [before] = counts(nodes);
    await client.get("k");
    assert.equal(counts(nodes)[0], before);
  }
});

test("a liar's headers neither raise the floor nor cause a warning", async (t) => {
  for (const commit of [1, 999]) {
    const liar = record("5", { ...atCommit(commit), "Creto-Warning": "beware" });
    const { client } = await startClient(t, [liar, counting(5), counting(5)], {
      onWarning: refuse,
    });
    for (let i = 0; i < 2; i++) assert.equal((await client.get("k")).value, "5");
  }
});

test("a witness waits for the id, and later reads see the outcome", async (t) => {
  const { client, nodes } = await startClient(t, Array(4).fill(reports(FINAL)));
  assert.equal((await client.get("k")).value, "5");
  assert.equal((await client.submit(tx)).state, "final");
  const sent = nodes.map(({ requests }) => requests.slice(1).map(({ path }) => path));
  assert.deepEqual(sent, [["/v1/transactions"], ["/v1/transactions/outcomes"], [], []]);
  assert.equal((await client.get("k")).value, "7");
});

test("a missing header does not keep the floor down", async (t) => {
  const liar = (request) => ({ ...reports(FINAL)(request), headers: undefined });
  const { client } = await startClient(t, [liar, reports(FINAL), reports(FINAL)]);
  await client.submit(tx);
  assert.equal((await client.get("k")).value, "7");
});

test("a doubt carries no outcome", async (t) => {
  const doubts = (first_commit) => () =>
    problem(404, "unknown-transaction", { outcome: "unknown", first_commit });
  for (const lie of [FINAL, { id: tx.id, state: "received", result: "expired" }]) {
    const liar = says({ commit_index: 7, ...lie, outcome: "unknown" });
    const { client } = await startClient(t, [liar, doubts(2), doubts(3)]);
    assert.equal(await client.outcome(tx.id), undefined);
  }
});

test("a confirmed height serves for one second", async (t) => {
  let now = performance.now();
  t.mock.method(performance, "now", () => now);
  const status = { genesis_id: GENESIS, ready: true, tx_ttl_max: 65536, commit_index: 7 };
  const { client } = await startClient(t, Array(3).fill(says(status)));
  for (const expected of [20_007, 20_007, 20_009]) {
    assert.equal((await client.sign(key, [{ op: "register" }])).valid_until_commit, expected);
    status.commit_index++;
    now += 600;
  }
});

test("one of many callers renews the height before it ends", async (t) => {
  let now = performance.now();
  t.mock.method(performance, "now", () => now);
  const status = { genesis_id: GENESIS, ready: true, tx_ttl_max: 65536, commit_index: 7 };
  const { client } = await startClient(t, Array(3).fill(says(status)));
  const sign = async () => (await client.sign(key, [{ op: "register" }])).valid_until_commit;
  await sign();
  status.commit_index++;
  now += 900;
  assert.deepEqual(await Promise.all([sign(), sign()]), [20_008, 20_007]);
});

test("two of seven report neither a failure nor a success", async (t) => {
  for (const [lie, truth] of [
    [REJECTED, FINAL],
    [FINAL, REJECTED],
  ]) {
    const { client, warnings } = await startClient(
      t,
      [lie, lie, ...Array(5).fill(truth)].map(reports),
    );
    assert.equal((await client.submit(tx)).state, truth.state);
    assert.equal(warnings.filter((text) => /overruled/.test(text)).length, 2);
  }
});

test("a lone success has a warning, and stays open if anybody objects", async (t) => {
  const lone = await startClient(t, [reports(FINAL), proxy404, proxy404]);
  assert.equal((await lone.client.submit(tx)).state, "final");
  assert.match(lone.warnings[0], /too few/);
  const denies = () => problem(403, "forbidden");
  for (const [second, options] of [
    [reports(REJECTED), {}],
    [reports({ id: tx.id, state: "unknown", result: "fee-unpaid" }), {}],
    [denies, { agree: 2 }],
    [denies, { onWarning: refuse }],
  ]) {
    const { client } = await startClient(t, [reports(FINAL), second, denies], options);
    await assert.rejects(client.submit(tx), OutcomeOpen);
  }
});

test("two of seven invent no event", async (t) => {
  const has = (id) => says({ events: [{ id, event: "transaction", data: {} }], next: "7", era: 0 });
  const { client, warnings } = await startClient(
    t,
    ["2.0", "2.0", ...Array(5).fill("3.0")].map(has),
  );
  assert.equal((await client.events({ after: "0" }).next()).value.event_id, "3.0.0");
  assert.equal(warnings.filter((text) => /overruled/.test(text)).length, 2);
});

test("even a single node cannot change contents, or list a foreign key", async (t) => {
  const { account } = key;
  const head = { chain: GENESIS.slice(0, 16), account, client_id: terms.clientId };
  async function amountOf(amount, binary) {
    const operations = [{ op: "transfer", to: GENESIS, amount }];
    const transaction = { ...head, valid_until_commit: 9, operations };
    const { client } = await startClient(t, [says({ ...FINAL, account, transaction, binary })]);
    const contents = await client.read(`/v1/transactions/${tx.id}/contents`);
    return contents.transaction.operations[0].amount;
  }
  assert.equal(await amountOf(1), 1n);
  assert.equal(await amountOf(1050, Buffer.from(tx.bytes).toString("hex")), 1n);
  await assert.rejects(amountOf(1050), /another transaction/);

  const pages = [{ records: [], next: "7.00" }, { records: [{ key: "deed/1" }] }];
  const { client } = await startClient(t, [() => says(pages.shift())()]);
  await assert.rejects(client.list("tmp/").next(), /outside the prefix/);
});

test("a raw list has only keys with the prefix of its query or cursor", async (t) => {
  const records = [{ key: "a b/1" }, { key: { hex: "612062ff" } }];
  const { client } = await startClient(t, [says({ records })]);
  for (const query of ["", "prefix=", "prefix=a+b", "limit=2&prefix=a%20", "cursor=7.00.6120."])
    assert.deepEqual(await client.read(`/v1/state?${query}`), { records });
  for (const query of ["prefix=a+b/", "limit=2&prefix=a+b%FF", "prefix=a%2Bb", "cursor=7.00.62."])
    await assert.rejects(client.read(`/v1/state?${query}`), /outside the prefix/);
});

test("a large debit is exact", async (t) => {
  const { client } = await startClient(t, [() => ({ text: '{"amount":-10000000000000001}' })]);
  assert.deepEqual(await client.read("/v1/later"), { amount: -10_000_000_000_000_001n });
});

test("one archive extends a pruned history, with a warning", async (t) => {
  const versions = [7, 1].map((version) => ({ version, deleted: true, transaction: GENESIS }));
  const pruned = says({ key: "k", versions: [versions[0]], first_commit: 5 });
  const { client, warnings } = await startClient(t, [says({ key: "k", versions }), pruned, pruned]);
  const seen = [];
  for (const _ of [1, 2]) for await (const { version } of client.history("k")) seen.push(version);
  assert.deepEqual(seen, [7, 1, 7, 1]);
  assert.match(warnings[0], /too few other nodes confirm/);
});

test("one archive adds the time of a record, with a warning, but not with agree", async (t) => {
  const pruned = { key: "k", value: "v", owner: GENESIS, version: 1 };
  const whole = { ...pruned, timestamp_ms: 9 };
  for (const [first, options, expected] of [
    [whole, {}, whole],
    [whole, { agree: 2 }, pruned],
    [{ ...whole, transaction: GENESIS }, {}, pruned],
  ]) {
    const answers = [says(first), says(pruned), says(pruned)];
    const { client, warnings } = await startClient(t, answers, options);
    assert.deepEqual(await client.get("k"), expected);
    assert.equal(/too few other nodes confirm/.test(warnings.join()), expected === whole);
  }
});
