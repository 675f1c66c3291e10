// SPDX-License-Identifier: Apache-2.0
// A request behaves the same through a dispatcher of node.js and through `fetch`.
import assert from "node:assert/strict";
import dns from "node:dns";
import { once } from "node:events";
import { createServer } from "node:http";
import { createServer as createTlsServer } from "node:https";
import { test } from "node:test";
import { Client } from "creto";
import { HEADERS, listen, record, startClient, startNode, stopLongTimers } from "./mock.js";

test("node.js makes no Response, which costs more than its request", async (t) => {
  const body = t.mock.getter(Response.prototype, "body");
  const { client } = await startClient(t, [record("v")]);
  assert.equal((await client.get("k")).value, "v");
  assert.equal(body.mock.callCount(), 0);
});

for (const way of ["a dispatcher", "a replaced fetch"]) {
  test(`${way} takes headers, bounds an answer, and follows no redirection`, async (t) => {
    stopLongTimers(t);
    const replaced = way === "a replaced fetch" && t.mock.method(globalThis, "fetch");
    const answers = [
      record("ü".repeat(100_000), { "CRETO-WARNING": ["one", "two"] })(),
      { status: 307, text: "", headers: { Location: "/elsewhere" } },
      { text: " ".repeat((8 << 20) + 1) },
    ];
    const { client, warnings } = await startClient(t, [() => answers.shift()]);
    assert.equal((await client.get("k")).value, "ü".repeat(100_000));
    assert.match(warnings[0], /one, two$/);
    await assert.rejects(client.get("k"), /answers 307/);
    await assert.rejects(client.get("k"), /too long/);
    if (replaced) assert.equal(replaced.mock.callCount(), 3);
  });

  test(`${way} takes no answer that is cut off`, async (t) => {
    if (way === "a replaced fetch") t.mock.method(globalThis, "fetch");
    const server = createServer();
    const read = new Client(`http://127.0.0.1:${await listen(t, server)}`).get("k");
    const [{ socket }, response] = await once(server, "request");
    response.writeHead(200, HEADERS).write('{"key":"k","value":"v"}', () => socket.end());
    await assert.rejects(read, { status: 0 });
  });
}

test("no dispatcher offers HTTP/2", async (t) => {
  const offers = [];
  const server = createTlsServer({ ALPNCallback: ({ protocols }) => void offers.push(protocols) });
  const url = `https://127.0.0.1:${await listen(t, server)}`;
  for (const options of [{}, { tls: { ca: [] } }]) {
    await assert.rejects(new Client(url, options).get("k"), { status: 0 });
    assert.deepEqual(new Set(offers.splice(0).flat()), new Set(["http/1.1"]));
  }
});

test("a fetch that was wrapped before the import gets the requests", async (t) => {
  const { url } = await startNode(t, record("v"));
  const wrapper = t.mock.method(globalThis, "fetch");
  const { send } = await import("../dist/http.js?again");
  await send(url, { method: "GET", headers: {} }, () => {}).ended;
  assert.equal(wrapper.mock.callCount(), 1);
});

test("a global dispatcher is used through fetch, and decides how a name is reached", async (t) => {
  const undici = await import("undici");
  const { url } = await startNode(t, record("v"));
  const named = url.replace("127.0.0.1", "node.test");
  const lookup = (_name, _options, done) => done(null, [{ address: "127.0.0.1", family: 4 }]);
  const redirect = (next) => (request, handler) => next({ ...request, origin: url }, handler);
  const mock = new undici.MockAgent();
  mock.disableNetConnect();
  mock.get(named).intercept({ path: /./ }).reply(200, record("v")().json);

  const former = undici.getGlobalDispatcher();
  t.after(() => undici.setGlobalDispatcher(former));
  const system = t.mock.method(dns, "lookup", lookup);
  const body = t.mock.getter(Response.prototype, "body");
  for (const dispatcher of [
    new undici.Agent({ connect: { lookup } }),
    new undici.Agent({ factory: () => new undici.Pool(url) }),
    new undici.Agent().compose(redirect),
    mock,
  ]) {
    undici.setGlobalDispatcher(dispatcher);
    assert.equal((await new Client(named).get("k")).value, "v");
  }
  assert.deepEqual([body.mock.callCount(), system.mock.callCount()], [4, 0]);
});
