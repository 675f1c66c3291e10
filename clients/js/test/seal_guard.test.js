// SPDX-License-Identifier: Apache-2.0
// What the guard asks, and what it does without an answer. tests/sealing tries its rule.
import assert from "node:assert/strict";
import { test } from "node:test";
import { Key, signTransaction } from "creto";
import { GENESIS, problem, startClient } from "./mock.js";

const key = new Key();
const put = (name, value = "price") => ({ op: "put", key: name, value });
const tx = signTransaction(key, [put("d/1")], { genesisId: GENESIS, validUntil: 9 });
const FINAL = { id: tx.id, state: "final", result: "ok", commit_index: 3, position: 0 };
const HEAD = { json: { key: "d/.seal", value: "CSH1", owner: key.account, version: 1 } };
const PLANTED = {
  "state/d/.seal": { json: { ...HEAD.json, owner: "ab".repeat(32) } },
  "prefixes/d/": problem(404, "no-such-prefix"),
};
const CIPHERTEXT = { ...HEAD.json, key: "d/sealed", value: "age-encryption.org/v1\n" };
const OUTAGE = problem(503, "unavailable", { outcome: "unknown" });

/** `answers` has the replies by path. The clock stands still, unless the test sets it. */
async function start(t, answers, options) {
  const [asked, clock] = [[], { ms: performance.now() }];
  t.mock.method(performance, "now", () => clock.ms);
  const node = ({ path, query, body }) => {
    if (path === "/v1/node/status")
      return { json: { genesis_id: GENESIS, ready: true, tx_ttl_max: 65536, commit_index: 7 } };
    const name = body.length > 0 ? "POST" : decodeURIComponent(path).slice("/v1/".length);
    asked.push(name);
    if (name === "POST") return { json: { results: [FINAL] } };
    if (typeof answers[name] === "function") return answers[name](query);
    return answers[name] ?? problem(404, name === "seals" ? "no-such-resource" : "no-such-key");
  };
  return { ...(await startClient(t, [node], options)), asked, clock };
}

test("the writes of one second share a question", async (t) => {
  const answers = {};
  const { client, asked, clock } = await start(t, answers);
  await Promise.all(["d/1", "d/2", "flat"].map((name) => client.sign(key, [put(name)])));
  assert.deepEqual(asked, ["state/d/.seal"]);
  answers["state/d/.seal"] = HEAD;
  clock.ms += 1001;
  await assert.rejects(client.sign(key, [put("d/3")]), { result: "not-sealed" });
});

test("many names take one question, or one each at an older node", async (t) => {
  const operations = [..."abcde"].map((name) => put(`${name}/1`));
  for (const seals of [{ json: { present: [3] } }, undefined]) {
    const { client, asked } = await start(t, { seals, "state/d/.seal": HEAD });
    await assert.rejects(client.sign(key, operations), { result: "not-sealed" });
    assert.equal(asked.length, seals ? 2 : 6);
    t.mock.restoreAll();
  }
});

test("without an answer nothing is sent, and stored bytes stay open", async (t) => {
  const { client, asked } = await start(t, { "state/d/.seal": OUTAGE }, { timeoutMs: 50 });
  await assert.rejects(client.sign(key, [put("d/1")]), { name: "NodeError" });
  await assert.rejects(client.writer(key).put("d/1", "price"), { name: "NodeError" });
  await assert.rejects(client.submit(tx), { name: "OutcomeOpen", outcomes: [undefined] });
  assert.ok(!asked.includes("POST"));
});

test("a retry gets the outcome of a transaction from before the collection", async (t) => {
  const answers = { "state/d/.seal": HEAD, [`transactions/${tx.id}`]: { json: FINAL } };
  assert.equal((await (await start(t, answers)).client.submit(tx)).state, "final");
});

test("a head that is put alone gets a warning", async (t) => {
  const { client, warnings } = await start(t, { "state/d/.seal": HEAD });
  await client.sign(key, [put("d/.seal", "CSH1")]);
  assert.match(warnings.join(), /damages-collection/);
});

test("without an index only own plain records change", async (t) => {
  const { client } = await start(t, {
    ...PLANTED,
    state: problem(404, "not-indexed", { outcome: "unknown" }),
    "state/d/sealed": { json: CIPHERTEXT },
    "state/d/plain": { json: { ...CIPHERTEXT, key: "d/plain", value: "" } },
  });
  await client.sign(key, [put("d/plain")]);
  for (const name of ["d/sealed", "d/new"])
    await assert.rejects(client.sign(key, [put(name)]), { result: "not-indexed" });
});

test("gifts are left out by the node, or else by the client", async (t) => {
  for (const isOld of [false, true]) {
    const state = (query) => {
      if (isOld && query.has("writer")) return problem(400, "malformed");
      if (query.has(isOld ? "cursor" : "writer"))
        return { json: { commit_index: 1, records: [CIPHERTEXT] } };
      return { json: { commit_index: 1, records: [], next: "1.61.." } };
    };
    const { client } = await start(t, { ...PLANTED, state });
    await assert.rejects(client.sign(key, [put("d/1")]), { result: "not-sealed" });
    t.mock.restoreAll();
  }
});

test("an unguarded client asks nothing", async (t) => {
  const { client, asked } = await start(t, { "state/d/.seal": HEAD }, { unguarded: true });
  await client.submit(tx);
  assert.deepEqual(new Set(asked), new Set(["POST"]));
});
