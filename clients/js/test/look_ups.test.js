// SPDX-License-Identifier: Apache-2.0
// Which requests a client with a context makes, how it logs them, and when it warns of its context.
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { promisify } from "node:util";
import { Client, decodeTransaction, Key } from "creto";
import { recallHeight } from "../dist/heights.js";
import { atCommit, problem, record, startNode, stopLongTimers } from "./mock.js";

const vectorsOf = (name) =>
  JSON.parse(readFileSync(new URL(`../../../tests/vectors/${name}.json`, import.meta.url), "utf8"));
const { file } = vectorsOf("contexts");
const key = new Key();
const PUT = { op: "put", key: "invoice/1", value: "paid" };
/** The guard of sealed collections asks nothing about it. */
const PLAIN_PUT = { op: "put", key: "price", value: "41" };

function answerAsValidator({ path, body }) {
  const { genesis_id } = file.trust;
  if (path === "/v1/committees") return { json: { changes: [], through: 1 } };
  if (path === "/v1/node/status")
    return { json: { genesis_id, ready: true, tx_ttl_max: 65536, commit_index: 5, epoch: 1 } };
  if (body.length === 0) return problem(404, "no-such-key");
  const isWitness = path.endsWith("/outcomes");
  const id = isWitness ? body.toString("hex", 0, 32) : decodeTransaction(body.subarray(4)).id;
  return {
    json: { results: [{ id, state: "final", result: "ok", commit_index: 4, position: 0 }] },
  };
}

/** No node is late, and the look-ups age only by `wait`. */
async function startNetwork(t, { count = 4, hasTlsNode = false, ...options } = {}) {
  stopLongTimers(t);
  let now = 1000;
  t.mock.method(performance, "now", () => now);
  const answer = (request) => {
    const stale = decodeURI(request.path).endsWith("stale") && { "Creto-Stale": "cut-off" };
    return { ...answerAsValidator(request), headers: { ...atCommit(5), ...stale } };
  };
  const mocks = await Promise.all(Array.from({ length: count }, () => startNode(t, answer)));
  const nodes = mocks.map(({ url }, i) => ({ name: file.nodes[i].name, url }));
  if (hasTlsNode) nodes[0].url = nodes[0].url.replace("http:", "https:");
  const warnings = [];
  const onWarning = (text) => warnings.push(text);
  const client = new Client({ context: JSON.stringify({ ...file, nodes }), onWarning, ...options });
  /** The second part of each path. */
  const takeRequests = () =>
    mocks.flatMap(({ requests }) => requests.splice(0).map(({ path }) => path.split("/")[2]));
  const put = async (operation) => {
    assert.equal((await client.submit(await client.sign(key, [operation]))).state, "final");
    return takeRequests();
  };
  return { client, warnings, takeRequests, put, wait: (seconds) => (now += 1000 * seconds) };
}

const countsOf = (requests, ...kinds) =>
  kinds.map((kind) => requests.filter((each) => each === kind).length);

test("sightings confirm the shared heights", () => {
  for (const { name, sightings, usual, height } of vectorsOf("heights")) {
    const nodes = [0, 1, 2, 3].map((i) => {
      const [epoch, commit, isOld] = sightings[i] ?? [];
      const sighting = epoch && { epoch, commit, until: isOld ? 10 : 11 };
      return { weight: 1n, sighting, usualEpoch: usual ? usual[i] : epoch };
    });
    assert.equal(recallHeight(nodes, 2n, 10) ?? null, height, name);
  }
});

test("a lone put makes fewer than six requests", async (t) => {
  const { put, wait } = await startNetwork(t);
  assert.deepEqual(countsOf(await put(PUT), "committees", "state", "node"), [4, 2, 2]);
  for (const [operation, seconds, statuses] of [
    [PUT, 2, 0],
    [PUT, 10, 0],
    [PLAIN_PUT, 4, 0],
    [PLAIN_PUT, 6, 2],
  ]) {
    wait(seconds);
    const requests = await put(operation);
    assert.deepEqual(countsOf(requests, "node"), [statuses]);
    assert.ok(requests.length < 6, requests.join());
  }
});

test("old states and stale nodes show no height", async (t) => {
  const { client, put, wait } = await startNetwork(t);
  await put(PLAIN_PUT);
  wait(6);
  await client.get("a", 5);
  assert.deepEqual(countsOf(await put(PLAIN_PUT), "node"), [2]);
  await client.get("stale").catch(() => {});
  assert.deepEqual(countsOf(await put(PLAIN_PUT), "node"), [2]);
});

test("calls at the same time share their look-ups", async (t) => {
  const { client, takeRequests } = await startNetwork(t);
  await Promise.all(Array.from({ length: 40 }, () => client.sign(key, [PUT])));
  assert.deepEqual(countsOf(takeRequests(), "committees", "state", "node"), [4, 2, 2]);
});

test("an aborted call does not end the look-up of another", async (t) => {
  const { client } = await startNetwork(t);
  const ending = new AbortController();
  const first = client.withSignal(ending.signal).sign(key, [PLAIN_PUT]);
  const second = client.sign(key, [PLAIN_PUT]);
  await new Promise(setImmediate);
  ending.abort();
  await assert.rejects(first, { name: "AbortError" });
  assert.equal((await second).valid_until_commit, 20_005);
});

test("only a new validator without a URL causes one warning", async (t) => {
  const [first] = file.trust.committees;
  const committees = [first, { epoch: 5, stakes: { ...first.stakes, "a/0a/0": 3, "e/0e/0": 1 } }];
  // The file has never had the URL of d.
  const options = { count: 3, trust: { ...file.trust, committees } };
  const { client, warnings } = await startNetwork(t, options);
  await client.get("a");
  await client.updateTrust().catch(() => {});
  assert.equal(warnings.length, 1);
  assert.match(warnings[0], /'creto context update --node e=URL'/);
});

test("with TLS the advice includes the CA certificate", async (t) => {
  const [first] = file.trust.committees;
  const committees = [first, { epoch: 5, stakes: { ...first.stakes, "d/0d/0": 3, "e/0e/0": 1 } }];
  const trust = { ...file.trust, committees };
  const { client, warnings } = await startNetwork(t, { hasTlsNode: true, trust });
  await client.get("a");
  assert.match(warnings.join(), /validator e; .*'creto context update --validator FILE'/);
});

test("no node waits for events if the client knows of a later recovery", async (t) => {
  const epoch = 1e9;
  const answer = ({ path }) => ({
    json:
      path === "/v1/committees"
        ? { changes: [], through: epoch }
        : { events: [], next: "9.0", more: false, era: epoch },
    headers: atCommit(5, epoch),
  });
  const mocks = await Promise.all(file.nodes.map(() => startNode(t, answer)));
  const nodes = mocks.map(({ url }, i) => ({ name: file.nodes[i].name, url }));
  const trust = { ...file.trust, epoch, committees: [{ ...file.trust.committees[0], epoch }] };
  const client = new Client({ context: JSON.stringify({ ...file, nodes, trust }) });
  await assert.rejects(Array.fromAsync(client.events({ after: "9.0.0" })), { result: "recovered" });
  assert.ok(mocks.every(({ requests }) => requests.every(({ headers }) => !headers.prefer)));
});

test("the log shows each request and no token", async (t) => {
  const { url } = await startNode(t, record("x"));
  const program = `import { Client } from "creto";
    await new Client({ url: "${url}", token: "secret" }).get("k");`;
  const logOf = async (NODE_DEBUG) => {
    const options = { cwd: new URL(".", import.meta.url), env: { NODE_DEBUG } };
    const words = ["--input-type=module", "--eval", program];
    return (await promisify(execFile)(process.execPath, words, options)).stderr;
  };
  const line = new RegExp(`^CRETO \\d+: GET ${url}/v1/state/k: 200 \\(\\d+ ms\\)\n$`);
  assert.match(await logOf("creto"), line);
  assert.equal(await logOf(""), "");
});
