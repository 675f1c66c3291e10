// SPDX-License-Identifier: Apache-2.0
// The policy for connections (docs/spec/client-pool.md).
import assert from "node:assert/strict";
import dns from "node:dns";
import { once } from "node:events";
import { createServer } from "node:http";
import { test } from "node:test";
import { setTimeout as pause } from "node:timers/promises";
import { Client, Key, OutcomeOpen, signTransaction } from "creto";
import { proxyFor } from "../dist/proxy.js";
import {
  GENESIS,
  HEADERS,
  hung,
  listen,
  record,
  startClient,
  startNode,
  stopLongTimers,
} from "./mock.js";

const key = new Key();
const tx = signTransaction(key, [{ op: "register" }], { genesisId: GENESIS, validUntil: 9 });

test("a node gets 16 reads at once, and a cancellation frees their connections", async (t) => {
  stopLongTimers(t);
  let answer = hung;
  const { client, nodes } = await startClient(t, [() => answer()]);
  const ending = new AbortController();
  const reads = (from) => Array.from({ length: 20 }, () => from.get("k").catch((error) => error));
  const [cancelled, later] = [reads(client.withSignal(ending.signal)), reads(client)];
  while (nodes[0].requests.length < 16) await pause(10);
  await pause(100);
  assert.equal(nodes[0].requests.length, 16);
  answer = record("v");
  ending.abort();
  for (const read of cancelled) assert.equal(await read, ending.signal.reason);
  for (const read of later) assert.equal((await read).value, "v");
});

test("every kind of call ends at its signal", async (t) => {
  stopLongTimers(t);
  const { client } = await startClient(t, [hung, hung, hung]);
  for (const signal of [AbortSignal.timeout(50), AbortSignal.abort()]) {
    const view = client.withSignal(signal);
    const calls = [
      view.list().next(),
      view.call(key, GENESIS, "f"),
      view.receipt(tx),
      view.recordReceipt("k"),
    ];
    const events = view.events({ after: "0" }).next();
    await Promise.all([
      ...calls.map((call) => assert.rejects(call, (error) => error === signal.reason)),
      assert.rejects(view.submit(tx), OutcomeOpen),
    ]);
    assert.ok((await events).done);
  }
});

test("of two nodes, one that trickles holds one read for a second", async (t) => {
  const endTimers = stopLongTimers(t);
  const [trickler, other] = [createServer(), await startNode(t, record("v"))];
  const client = new Client([`http://127.0.0.1:${await listen(t, trickler)}`, other.url]);
  const read = client.get("k");
  const [, response] = await once(trickler, "request");
  const closed = once(response, "close");
  response.writeHead(200, HEADERS).write(" ".repeat(200_000));
  await pause(50);
  assert.equal(other.requests.length, 0);
  endTimers(1000);
  assert.equal((await read).value, "v");
  await closed;
  assert.equal((await client.get("k")).value, "v");
});

for (const isFollowing of [false, true]) {
  const write = isFollowing ? "a write behind a new follower" : "a write";
  test(`${write} keeps its timeout if one node hangs and one is down`, async (t) => {
    const endTimers = stopLongTimers(t);
    const down = createServer(({ socket }) => socket.destroy());
    const { url, requests } = await startNode(t, hung);
    const urls = [`http://127.0.0.1:${await listen(t, down)}`, url];
    const client = new Client(urls, { timeoutMs: 3500, onWarning: () => {} });
    if (isFollowing) client.events();
    const ended = client.submit(tx).catch((error) => error);
    while (requests.length === 0) await pause(10);
    endTimers(2000);
    assert.equal(await Promise.race([ended, pause(50, "waits")]), "waits");
    endTimers(3500);
    assert.equal((await ended).name, "OutcomeOpen");
  });
}

test("timeoutMs is any number from 0", async (t) => {
  const results = [{ id: tx.id, state: "final", result: "ok", commit_index: 3, position: 0 }];
  const node = () => pause(20, { json: { results } });
  for (const timeoutMs of [Infinity, 60_000.5, 2 ** 31]) {
    const { client } = await startClient(t, [node], { timeoutMs });
    assert.equal((await client.submit(tx)).state, "final");
  }
  for (const timeoutMs of [Number.NaN, -1])
    await assert.rejects(startClient(t, [node], { timeoutMs }), /timeoutMs/);
});

test("a slow name server is asked once", async (t) => {
  const { url } = await startNode(t, record("v"));
  const addresses = [{ address: "127.0.0.1", family: 4 }];
  const lookup = t.mock.method(dns, "lookup", (_name, _options, done) => {
    setTimeout(done, 1100, null, addresses);
  });
  const client = new Client(url.replace("127.0.0.1", "node.test"));
  for (const { value } of await Promise.all([client.get("k"), client.get("k")]))
    assert.equal(value, "v");
  assert.equal(lookup.mock.callCount(), 1);
});

test("an empty variable for proxies is unset, and a final dot does not matter", () => {
  const env = { https_proxy: "", HTTPS_PROXY: "proxy.test", no_proxy: "" };
  assert.deepEqual(proxyFor("https://a.test", env), { uri: "http://proxy.test" });
  for (const url of ["https://a.test", "https://a.test."])
    for (const NO_PROXY of ["a.test", "a.test.", "a.test:443", "a.test.:443"])
      assert.equal(proxyFor(url, { ...env, NO_PROXY }), undefined);
});
