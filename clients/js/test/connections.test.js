// SPDX-License-Identifier: Apache-2.0
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { chmodSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { createServer as createTlsServer } from "node:https";
import { connect } from "node:net";
import { tmpdir } from "node:os";
import { pipeline } from "node:stream";
import { after, test } from "node:test";
import { Client } from "creto";
import { proxyFor } from "../dist/proxy.js";
import { listen, problem, record, startNode } from "./mock.js";

const folder = mkdtempSync(`${tmpdir()}/creto-js-`);
after(() => rmSync(folder, { recursive: true }));

const request = `req -x509 -newkey ed25519 -nodes -subj /CN=node -keyout key -out cert
-addext subjectAltName=DNS:node.test,IP:127.0.0.1`;
execFileSync("openssl", request.split(/\s/), { cwd: folder, stdio: "ignore" });
const [cert, key] = ["cert", "key"].map((name) => readFileSync(`${folder}/${name}`));

/** It demands a client certificate. */
function startTlsNode(context) {
  const server = createTlsServer({ cert, key, ca: cert, requestCert: true }, (_, response) =>
    response.end('{"key":"k","value":"secret"}'),
  );
  return listen(context, server);
}

/** A client of https://node.test through this proxy. */
async function clientBehind(context, proxy) {
  const port = await listen(context, proxy);
  Object.assign(process.env, { https_proxy: `u:p%40ss@127.0.0.1:${port}`, no_proxy: "other.test" });
  context.after(() => delete process.env.https_proxy);
  return new Client("https://node.test:7443", { tls: { ca: cert, cert, key } });
}

test("NO_PROXY takes domains, ports, networks and *", () => {
  const isDirect = (url, NO_PROXY) => !proxyFor(url, { HTTPS_PROXY: "proxy.test:3128", NO_PROXY });
  for (const [url, list, expected] of [
    ["http://a.test", "", true],
    ["https://localhost", "", true],
    ["https://127.1.2.3", "", true],
    ["https://[::1]:7443", "", true],
    ["https://a.test", "", false],
    ["https://a.test", "*", true],
    ["https://n.a.test", "b.test, .A.test", true],
    ["https://a.test", "*.a.test", true],
    ["https://na.test", "a.test", false],
    ["https://a.test:7443", "a.test:7443", true],
    ["https://a.test:7443", "a.test:443", false],
    ["https://10.1.2.3", "10.0.0.0/8", true],
    ["https://10.1.2.3", "10.0.0.0/16,10.1.2.3/33", false],
    ["https://[fd00::5]", "fd00::/8", true],
  ])
    assert.equal(isDirect(url, list), expected, `${url} with ${list}`);
  assert.throws(() => proxyFor("https://a.test", { https_proxy: "socks5://p.test" }), TypeError);
});

test("tls applies to one client", async (t) => {
  const url = `https://127.0.0.1:${await startTlsNode(t)}`;
  assert.equal((await new Client(url, { tls: { ca: cert, cert, key } }).get("k")).value, "secret");
  await assert.rejects(new Client(url, { tls: { ca: cert } }).get("k"), { status: 0 });
  await assert.rejects(new Client(url).get("k"), { result: "certificate" });
  assert.throws(() => new Client(url, { tls: { ca: "ca.pem" } }), /not its path/);
});

test("the authority in a context counts only at its own URL", async (t) => {
  const { file } = JSON.parse(
    readFileSync(new URL("../../../tests/vectors/contexts.json", import.meta.url)),
  );
  const [a, b] = [await startTlsNode(t), await startTlsNode(t)].map(
    (port) => `https://127.0.0.1:${port}`,
  );
  const get = (authority) => {
    const nodes = [
      { name: "a", url: a, authority: `${cert}` },
      { name: "b", url: b, authority },
    ];
    return new Client({ context: JSON.stringify({ ...file, nodes }), tls: { cert, key } }).get("k");
  };
  assert.equal((await get(`${cert}`)).value, "secret");
  await assert.rejects(get(undefined), { result: "certificate" });
});

test("a client takes another certificate", async (t) => {
  const client = new Client(`https://127.0.0.1:${await startTlsNode(t)}`, { tls: { ca: cert } });
  await assert.rejects(client.get("k"), { status: 0 });
  client.setTls({ ca: cert, cert, key });
  assert.throws(() => client.setTls({ cert }), TypeError);
  assert.equal((await client.get("k")).value, "secret");
  client.setTls({ ca: cert });
  await assert.rejects(client.get("k"), { status: 0 });
});

test("HTTPS_PROXY opens a tunnel", async (t) => {
  const [port, tunnels] = [await startTlsNode(t), []];
  const proxy = createServer().on("connect", ({ url, headers }, socket) => {
    tunnels.push([url, headers["proxy-authorization"]]);
    socket.write("HTTP/1.1 200 OK\r\n\r\n");
    pipeline(socket, connect(port, "127.0.0.1"), socket, () => {});
  });
  assert.equal((await (await clientBehind(t, proxy)).get("k")).value, "secret");
  assert.deepEqual(tunnels, [["node.test:7443", `Basic ${btoa("u:p@ss")}`]]);
});

for (const [name, answer] of Object.entries({ refuses: "HTTP/1.1 407 No\r\n\r\n", closes: "" })) {
  test(`a proxy that ${name} is asked once, and named without its password`, async (t) => {
    let count = 0;
    const proxy = createServer().on("connect", (_, socket) => {
      count++;
      socket.end(answer);
    });
    const error = await (await clientBehind(t, proxy)).get("k").catch((error) => error);
    assert.match(error.message, /through the proxy http:\/\/127/);
    assert.equal(count, 1);
  });
}

test("a token file is read again when it changes, also for a URL with a path", async (t) => {
  const [{ url, requests }, tokenFile] = [await startNode(t, record("v")), `${folder}/tokens`];
  const write = (text) => writeFileSync(tokenFile, text, { mode: 0o600 });
  const warnings = [];
  write(`# nodes\n${url}/ledger/ first # ours\r\n${url} other\n`);
  const client = new Client(`${url}/ledger`, { tokenFile, onWarning: (w) => warnings.push(w) });
  await client.get("k");
  for (const text of [`${url}/ledger second`, "damaged"]) {
    write(text);
    await client.get("k");
  }
  assert.deepEqual(
    requests.map(({ path, headers }) => `${path} ${headers.authorization}`),
    ["first", "second", "second"].map((token) => `/ledger/v1/state/%6b Bearer ${token}`),
  );
  assert.match(warnings[0], /tokens:1: expected a URL/);
  chmodSync(tokenFile, 0o604);
  assert.throws(() => new Client(url, { tokenFile }), /other users/);
});

test("a request is sent again if its token was replaced meanwhile", async (t) => {
  const tokenFile = `${folder}/replaced`;
  const write = (token) => writeFileSync(tokenFile, `${node.url} ${token}`, { mode: 0o600 });
  const node = await startNode(t, () => {
    write("second");
    return node.requests.length === 1 ? problem(401, "unauthorized") : record("v")();
  });
  write("first");
  assert.equal((await new Client(node.url, { tokenFile }).get("k")).value, "v");
});
