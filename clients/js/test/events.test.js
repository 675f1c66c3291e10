// SPDX-License-Identifier: Apache-2.0
import assert from "node:assert/strict";
import { createServer } from "node:http";
import { describe, test } from "node:test";
import { setTimeout as pause } from "node:timers/promises";
import { Client, Key, signTransaction } from "creto";
import {
  GENESIS,
  HEADERS,
  hung,
  listen,
  problem,
  proxy404,
  STALE,
  startClient,
  startNode,
  stopLongTimers,
} from "./mock.js";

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

  test("idle rounds keep their distance, although the only node claims to have more", async (t) => {
    const stop = new AbortController();
    let requests = 0;
    const liar = () => {
      if (++requests === 5) stop.abort();
      return { json: { events: [], next: "9", era: 0, more: true } };
    };
    const { client } = await startClient(t, [liar]);
    const startedAt = performance.now();
    assert.deepEqual(await Array.fromAsync(client.events({ after: "9", signal: stop.signal })), []);
    assert.ok(performance.now() - startedAt >= 300);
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

describe("a follower with two URLs", { timeout: 60_000 }, () => {
  // The timers that make a node late, and those that end the time of a silent node.
  const LATE = [1000, 6000];
  const SILENT = [1000, 4000, 9000];

  /** The first node begins each answer, and leaves the rest to the test. */
  async function start(t, answer, after) {
    const [endTimers, responses, warnings] = [stopLongTimers(t), [], []];
    const trickler = createServer((_, response) => {
      response.writeHead(200, HEADERS).write(" ".repeat(200_000));
      responses.push(response);
    });
    const urls = [
      `http://127.0.0.1:${await listen(t, trickler)}`,
      (await startNode(t, answer)).url,
    ];
    const client = new Client(urls, { onWarning: (text) => warnings.push(text) });
    const events = client.events({ after, signal: t.signal });
    const next = async () => (await events.next()).value?.commit;
    const first = next();
    while (responses.length === 0) await pause(5);
    function passTime(timers) {
      const interval = setInterval(() => timers.forEach(endTimers), 5);
      t.after(() => clearInterval(interval));
    }
    return { first, next, responses, warnings, passTime, endTimers };
  }

  const oneByOne = (request) =>
    has([Number.parseInt(request.query.get("after"), 10) + 1], { height: 2 })(request);
  const pageAfter = (id) => JSON.stringify(oneByOne({ query: new Map([["after", id]]) }).json);

  for (const [when, after, ...troubles] of [
    ["for events", "2.0"],
    ["for the present", undefined],
    ["while the other one restarts", "2.0", proxy404, has([], { height: 2, headers: STALE })],
  ]) {
    test(`waits once for a node that trickles: ${when}`, async (t) => {
      const answer = (request) => (troubles.shift() ?? oneByOne)(request);
      const { first, next, responses, warnings, passTime } = await start(t, answer, after);
      passTime(SILENT);
      assert.deepEqual([await first, await next()], [3, 4]);
      assert.equal(responses.length, 1);
      assert.match(warnings.join(), /too few other nodes confirm/);
    });
  }

  test("waits once for a node that trickles, and then breaks off", async (t) => {
    const { first, next, responses, endTimers } = await start(t, oneByOne, "2.0");
    LATE.forEach(endTimers);
    responses[0].destroy();
    assert.deepEqual([await first, await next()], [3, 4]);
    assert.equal(responses.length, 1);
  });

  test("learns of a recovery while a node trickles", async (t) => {
    const { first, passTime } = await start(t, () => problem(409, "recovered"), "2.0.0");
    passTime(SILENT);
    await assert.rejects(first, { result: "recovered" });
  });

  test("waits for a long answer if the other node is stale", async (t) => {
    const { first, responses, passTime } = await start(t, has([], { headers: STALE }), "2.0");
    passTime(SILENT);
    await pause(100);
    responses[0].end(pageAfter(2));
    assert.equal(await first, 3);
  });

  test("still compares the events of a node that is only late", async (t) => {
    const { first, next, responses, warnings, passTime } = await start(t, oneByOne, "2.0");
    passTime(LATE);
    for (const i of [0, 1]) {
      const commit = i === 0 ? first : next();
      assert.equal(await Promise.race([commit, pause(100, "waits")]), "waits");
      while (!responses[i]) await pause(5);
      responses[i].end(pageAfter(2 + i));
      assert.equal(await commit, 3 + i);
    }
    assert.deepEqual(warnings, []);
  });
});
