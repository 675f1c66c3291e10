// SPDX-License-Identifier: Apache-2.0
// Network files and stored contexts (docs/reference/contexts.md).
import assert from "node:assert/strict";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { test } from "node:test";
import { setTimeout as pause } from "node:timers/promises";
import { Client, Key, signTransaction } from "creto";
import { PARTS } from "../dist/client.js";
import { atCommit, hung, problem, proxy404, record, startNode, stopLongTimers } from "./mock.js";

const path = new URL("../../../tests/vectors/contexts.json", import.meta.url);
const { file, bad, weights } = JSON.parse(readFileSync(path, "utf8"));
const value = (text, epoch) => record(text, atCommit(5, epoch));

/** A network file with a node for each answer. Only its `list` names changes of the validators. */
async function startNetwork(t, answers, stakes = [1, 1, 1, 1]) {
  const serve = (answer) => (request) =>
    request.path === "/v1/committees"
      ? { json: answer.list ?? { changes: [], through: 1 }, headers: answer.headers ?? {} }
      : answer(request);
  const mocks = await Promise.all(answers.map((answer) => startNode(t, serve(answer))));
  const copy = structuredClone(file);
  const [committee] = copy.trust.committees;
  for (const [i, signer] of Object.keys(committee.stakes).entries())
    committee.stakes[signer] = stakes[i];
  copy.nodes = mocks.map(({ url }, i) => ({ name: file.nodes[i].name, url }));
  return JSON.stringify(copy);
}

test("a damaged file names its member", () => {
  for (const { path, value, member } of bad) {
    const copy = structuredClone(file);
    path.slice(0, -1).reduce((at, step) => at[step], copy)[path.at(-1)] = value;
    assert.throws(
      () => new Client({ context: JSON.stringify(copy) }),
      (error) => error instanceof TypeError && error.message.includes(`"${member}"`),
      member,
    );
  }
  const repeated = JSON.stringify(file).replace("{", '{"nodes":[],');
  assert.throws(() => new Client({ context: repeated }), /"nodes" is repeated/);
});

test("a file works as editors and mail pass it on", () => {
  const text = `\ufeff${JSON.stringify(file, null, "\u00a0").replaceAll("\n", "\r\n")}`;
  for (const context of [text, Buffer.from(text), Buffer.from(text, "utf16le")])
    assert.deepEqual(new Client({ context }).trust, file.trust);
});

test("nodes have the shared weights", () => {
  for (const { name, nodes = file.nodes, later, ...expected } of weights) {
    const trust = { ...file.trust, committees: [...file.trust.committees, ...later] };
    const client = new Client({ context: JSON.stringify({ ...file, nodes }), trust });
    const { all, needed, stakes } = PARTS.get(client).nodes;
    const weights = all.map(({ weight }) => Number(weight));
    assert.deepEqual({ weights, needed: Number(needed), narrow: !!stakes.narrow }, expected, name);
  }
});

test("stakes count, and too few answers are a failure", async (t) => {
  const get = async (...words) =>
    new Client({ context: await startNetwork(t, ...words), onWarning() {} }).get("k");
  const [lie, truth] = [value("lie"), value("true")];
  assert.equal((await get([lie, lie, truth, truth], [1, 1, 3, 3])).value, "true");
  await assert.rejects(get([truth, proxy404, proxy404, proxy404]), /too few validators/);
  const recovered = value("later", 1_000_000_001);
  assert.equal((await get([recovered, truth, truth])).value, "true");
  await assert.rejects(get([recovered, recovered, truth]), /creto context update --trusted/);
});

test("an invented gap has little time", async (t) => {
  let [requests, now] = [0, performance.now()];
  t.mock.method(performance, "now", () => now);
  const liar = () => {
    [requests, now] = [requests + 1, now + 1000];
    return { ...problem(404, "no-such-epoch", { next_epoch: 801 }), headers: {} };
  };
  liar.list = { changes: [800, 850], through: 900 };
  const context = await startNetwork(t, [liar, ...Array(3).fill(value("x"))]);
  assert.equal((await new Client({ context }).get("k")).value, "x");
  assert.ok(requests < 12, `${requests} requests`);
});

test("no certificate is sought if over two thirds list no change, until the next check", async (t) => {
  stopLongTimers(t);
  let [sought, now] = [0, performance.now()];
  t.mock.method(performance, "now", () => now);
  const answers = Array.from({ length: 4 }, () => ({ path }) => {
    if (path.startsWith("/v1/epochs/")) sought++;
    return value("x")();
  });
  for (const answer of answers) answer.headers = atCommit(5);
  answers[0].list = { changes: [2], through: 2 };
  const client = new Client({ context: await startNetwork(t, answers) });
  await client.get("k");
  assert.equal(sought, 0);
  answers[1].list = answers[0].list;
  now += 30_001;
  await client.get("k");
  while (sought === 0) await pause(10);
});

test("a stored context has an own node and names", async (t) => {
  process.env.XDG_DATA_HOME = mkdtempSync(`${tmpdir()}/creto-js-`);
  t.after(() => rmSync(process.env.XDG_DATA_HOME, { recursive: true }));
  const [folder, shop] = [`${process.env.XDG_DATA_HOME}/creto/contexts/trade`, "77".repeat(32)];
  mkdirSync(folder, { recursive: true });
  writeFileSync(
    `${folder}/network.json`,
    await startNetwork(t, [value("x"), value("x"), value("own")]),
  );
  writeFileSync(`${folder}/local.json`, JSON.stringify({ own: "c", names: { shop } }));
  writeFileSync(`${folder}/trust.json`, JSON.stringify({ ...file.trust, epoch: 77 }));
  const client = new Client({ context: "trade", onWarning: assert.fail });
  assert.equal((await client.get("k")).value, "own");
  assert.deepEqual(
    [client.idOf("shop"), client.nameOf(shop), client.trust.epoch],
    [shop, "shop", 77],
  );
  assert.throws(() => client.idOf("constructor"), RangeError);
  assert.equal((await new Client({ context: `${folder}/network.json` }).get("k")).value, "x");
  assert.throws(() => new Client({ context: "other" }), /no context "other"/);
  writeFileSync(`${folder}/local.json`, '{"own":"z"}');
  assert.throws(() => new Client({ context: "trade" }), /local.json: "own"/);
});

// ---- quorums ----

const put = { op: "put", key: "k", value: "v" };
const tx = signTransaction(new Key(), [put], { genesisId: file.trust.genesis_id, validUntil: 9 });
const serving = (item) => (request) =>
  request.body.length
    ? { json: { results: [{ id: tx.id, ...item }] }, headers: atCommit(5) }
    : value("x")();
const honest = serving({ state: "final", result: "ok", commit_index: 6, position: 0 });
const denying = () => ({ ...problem(401, "unauthorized"), headers: atCommit(5) });

/** A test may replace the answers later. `seen` has the paths of their requests. */
async function startQuorum(t, answers, onWarning = () => {}) {
  const [seen, warnings] = [[], []];
  const serve = (_, i) => (request) => {
    seen.push(request.path);
    return answers[i](request);
  };
  const context = await startNetwork(t, answers.map(serve));
  const client = new Client({ context, onWarning: (text) => onWarning(warnings.push(text)) });
  return { client, seen, warnings };
}

test("a read and a write ask three of four nodes once", async (t) => {
  stopLongTimers(t);
  const { client, seen, warnings } = await startQuorum(t, Array(4).fill(honest));
  await client.get("k");
  await client.submit(tx);
  assert.deepEqual([seen.length, warnings], [3 + 3, []]);
});

test("tokens for half of the nodes cause one warning and a pause", async (t) => {
  stopLongTimers(t);
  let now = 0;
  t.mock.method(performance, "now", () => now);
  const answers = [honest, honest, denying, denying];
  const { client, seen, warnings } = await startQuorum(t, answers);
  for (const [ms, requests] of [
    [0, 4],
    [999, 6],
    [1000, 10],
    [2999, 12],
  ]) {
    now = ms;
    assert.deepEqual([(await client.get("k")).value, seen.length], ["x", requests]);
  }
  assert.match(warnings.join("\n"), /^.*may be stale.*$/);
  now = 3000;
  for (const answer of [honest, denying]) {
    answers[2] = answer;
    await client.get("k");
  }
  assert.equal(warnings.length, 2);
});

test("a program can refuse stale values, and still gets its outcome", async (t) => {
  const refuse = () => assert.fail("refused");
  const { client, warnings } = await startQuorum(t, [honest, honest, denying, denying], refuse);
  for (const _ of [1, 2]) await assert.rejects(client.get("k"), /refused/);
  for (const _ of [1, 2]) assert.equal((await client.submit(tx)).state, "final");
  assert.match(warnings.slice(2).join("\n"), /^.*may not see it yet$/);
});

test("an outcome waits for a lagging node", async (t) => {
  stopLongTimers(t);
  let requests = 0;
  const lagging = (request) => (++requests > 2 ? honest : serving({ state: "received" }))(request);
  const { client, warnings } = await startQuorum(t, [honest, honest, lagging, denying]);
  await client.submit(tx);
  assert.deepEqual([requests, warnings], [3, []]);
});

test("silent nodes block neither a read nor an outcome", async (t) => {
  const start = (...last) => startQuorum(t, [honest, honest, hung, ...last]);
  const [one, reader, writer] = await Promise.all([start(honest), start(hung), start(hung)]);
  await Promise.all([one.client.get("k"), reader.client.get("k"), writer.client.submit(tx)]);
  assert.deepEqual(
    [one, reader, writer].map(({ warnings }) => warnings.length),
    [0, 1, 1],
  );
});
