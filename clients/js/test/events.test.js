// SPDX-License-Identifier: Apache-2.0
import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { setTimeout as pause } from "node:timers/promises";
import { Client, Key, signTransaction } from "creto";
import { GENESIS, hung, problem, proxy404, STALE, startClient, stopLongTimers } from "./mock.js";

/** A node that has searched up to `height`, and has one event in each of these commits. */
const has =
  (commits, { height = 100, era = 0, headers } = {}) =>
  ({ query }) => {
    const after = Number.parseInt(query.get("after") ?? height, 10);
    const events = (query.has("after") ? commits : [])
      .filter((commit) => commit > after)
      .map((commit) => ({ id: `${commit}.0`, event: "transaction", data: { commit } }));
    return {
      json: {
        events,
        next: `${Math.max(height, after, ...(query.has("after") ? commits : []))}.999999999`,
        era,
      },
      headers,
    };
  };

async function take(client, count, after = "0.0") {
  const commits = [];
  for await (const { commit } of client.events({ after }))
    if (commits.push(commit) === count) break;
  return commits;
}

describe("events", () => {
  const liars = { invents: has([3, 4, 5, 9]), hides: has([9]), skips: has([], { height: 1e9 }) };
  for (const [name, bad] of Object.entries({ ...liars, "is a proxy": proxy404 })) {
    test(`a node that ${name} changes nothing`, async (t) => {
      const { client, warnings } = await startClient(t, [bad, has([3, 5, 9]), has([3, 5, 9])]);
      assert.deepEqual(await take(client, 3), [3, 5, 9]);
      assert.deepEqual(warnings, []);
    });
  }

  test("one node's word about absence does not move the position", async (t) => {
    let rounds = 0;
    const honest = (request) => (rounds++ < 2 ? has([], { height: 2 }) : has([3]))(request);
    const { client } = await startClient(t, [liars.skips, honest, honest]);
    assert.deepEqual(await take(client, 1), [3]);
  });

  test("an event of a lone or a stale node comes with a warning", async (t) => {
    const lone = await startClient(t, [proxy404, has([3]), proxy404]);
    assert.deepEqual(await take(lone.client, 1), [3]);
    assert.match(lone.warnings[0], /too few other nodes/);
    const stale = await startClient(t, [has([3], { headers: STALE })]);
    assert.deepEqual(await take(stale.client, 1), [3]);
    assert.match(stale.warnings[0], /cut-off/);
  });

  test("a follower waits while no node serves it, and warns once", async (t) => {
    let count = 0;
    const { client, warnings } = await startClient(t, [
      (request) => (count++ < 2 ? problem(503, "unavailable") : has([3])(request)),
    ]);
    assert.deepEqual(await take(client, 1), [3]);
    assert.equal(warnings.length, 1);
    assert.match(warnings[0], /no node serves/);
  });

  test("the present is the middle height, and a node that hangs does not delay it", async (t) => {
    const nodes = [1, 4, 1e9].map((height) => has([3, 5], { height }));
    const { client, nodes: mocks } = await startClient(t, [nodes[1], nodes[0], nodes[2], hung]);
    stopLongTimers(t);
    assert.deepEqual(await take(client, 1, null), [5]);
    assert.equal(mocks[0].requests[1].query.get("after"), "4.999999999");
  });

  test("submit waits until the position is taken", async (t) => {
    const order = [];
    const { client } = await startClient(t, [
      async (request) => {
        if (request.path === "/v1/events") await pause(300);
        order.push(request.path);
        return request.path === "/v1/events" ? has([])(request) : problem(403, "forbidden");
      },
    ]);
    const tx = signTransaction(new Key(), [{ op: "register" }], {
      genesisId: GENESIS,
      validUntil: 9,
    });
    client.events();
    await assert.rejects(client.submit(tx), { result: "forbidden" });
    assert.deepEqual(order, ["/v1/events", "/v1/transactions"]);
  });

  test("a recovery ends the events, but not by the word of one node", async (t) => {
    const recovered = (request) =>
      request.query.get("limit") === "1"
        ? problem(409, "recovered", { kept_commit: 2 })
        : has([4], { era: 1e9 })(request);
    const all = await startClient(t, [recovered, recovered, has([5], { headers: STALE })]);
    await assert.rejects(take(all.client, 1, "3.0.0"), { result: "recovered", keptCommit: 2 });
    const one = await startClient(t, [recovered, has([5]), has([5])]);
    assert.deepEqual(await take(one.client, 1, "3.0.0"), [5]);
  });

  test("nor does that word count if the other nodes are stale or down", async (t) => {
    const [recovered, stale] = [() => problem(409, "recovered"), has([5], { headers: STALE })];
    const two = await startClient(t, [recovered, stale, stale]);
    assert.deepEqual(await take(two.client, 1, "3.0.0"), [5]);
    const onWarning = (text) => assert.fail(text);
    const one = await startClient(t, [recovered, stale, proxy404], { onWarning });
    await assert.rejects(take(one.client, 1, "3.0.0"), /no node serves events; waiting/);
  });

  test("a refusal of most nodes ends the events", async (t) => {
    const pruned = () => problem(410, "pruned");
    const { client } = await startClient(t, [pruned, proxy404, pruned]);
    await assert.rejects(take(client, 1), { result: "pruned" });
  });

  test("an empty filter and a wrong id are refused at the call", () => {
    const client = new Client("http://127.0.0.1:1");
    assert.throws(() => client.events({ account: [], after: "0" }), /empty list/);
    assert.throws(() => client.events({ after: "x" }), TypeError);
  });
});
