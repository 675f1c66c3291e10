// SPDX-License-Identifier: Apache-2.0
// Goal: all clients work inside a company's network, as docs/reference/proxies.md says.
// Method: rules.sh runs nginx and HAProxy before a node with TLS and tokens. Mocks are the proxy of
// HTTPS_PROXY, and a second node of HAProxy, which is not ready. Last, certificate and token change.
import { execFile } from "node:child_process";
import { once } from "node:events";
import { copyFileSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import http from "node:http";
import https from "node:https";
import { connect } from "node:net";
import { pipeline } from "node:stream";
import { buffer } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import { CLIENTS, env, until, withAny } from "./clients.mjs";
import { begin, CALLS, cell, demand, demandResult, demandRight, OTHER } from "./judge.mjs";

const ALL = [...CLIENTS, "gateway"];
const KEYS = ["invoice/2/../1", "doc/https://shop.example/7", "/a;b?c#d%2F+ e", ".."];
const at = (host, port, path = "ledger") => `https://${host}:${port}/${path}`;
const PROXIES = {
  nginx: at("127.0.0.1", env.NGINX_PORT),
  HAProxy: at("127.0.0.1", env.HAPROXY_PORT),
};
const ROUTES = {
  ...PROXIES,
  "nginx that rewrites paths": at("127.0.0.1", env.NGINX_PORT, "rewriting"),
  HTTPS_PROXY: at("ledger.example", 443),
  // 0.0.0.0 leads to the loopback without a name server, but is not exempt like the loopback.
  NO_PROXY: at("0.0.0.0", env.NGINX_PORT),
};
const REFUSED = at("0.0.0.0", env.HAPROXY_PORT);
const creto = (...words) => promisify(execFile)(`${env.CRETO_BIN_DIR}/creto`, words);

function writeTokens(file, urls, token) {
  const lines = urls.map((url) => `${url} ${token}\n`);
  writeFileSync(`${file}.new`, lines.join(""), { mode: 0o600 });
  renameSync(`${file}.new`, file);
}

/** Sets the variables for all clients of the suite: they must not use the proxy for the loopback. */
export async function startTunnels() {
  const server = http.createServer().on("connect", ({ url, headers }, socket) => {
    socket.on("error", () => {});
    const isKnown = headers["proxy-authorization"] === `Basic ${btoa("ann:p@ss")}`;
    if (!isKnown || url !== "ledger.example:443")
      return socket.end("HTTP/1.1 403 Forbidden\r\nContent-Length: 0\r\n\r\n");
    socket.write("HTTP/1.1 200 OK\r\n\r\n");
    pipeline(socket, connect(env.NGINX_PORT, "127.0.0.1"), socket, () => {});
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  env.HTTPS_PROXY = `http://ann:p%40ss@127.0.0.1:${server.address().port}`;
  env.NO_PROXY = `.internal.example, 0.0.0.0:${env.NGINX_PORT}`;
}

const optionsOf = (urls) => ({ urls, trust: OTHER.trust, tokens: "proxy.tokens", ca: "proxy.crt" });

async function callAll(client) {
  for (const key of KEYS)
    await demandResult("read", await client.begin("read", key).wait(), `${key}=itself`);
  await demandResult("read", await client.begin("read", "absent//../x").wait(), "");
  for (const call of CALLS.toReversed()) await demandRight(client, call, OTHER);
}

async function demandError(client, why) {
  const call = await begin(client, "read", OTHER).wait();
  demand(why.test(call.error ?? ""), `it does not say ${why}: ${call}`);
}

async function request(url, { token = env.OTHER_TOKEN, ca = "proxy.crt", body, ...more } = {}) {
  const headers = { authorization: `Bearer ${token}`, ...more.headers };
  const options = { agent: false, ca: readFileSync(ca), signal: AbortSignal.timeout(60_000) };
  const sent = https.request(url, { ...options, ...more, headers });
  const [answer] = await once(sent.end(body), "response");
  return answer.on("error", () => {});
}
const statusOf = (...words) =>
  request(...words).then(
    (answer) => answer.resume().statusCode,
    (error) => error.code,
  );
const put = (key) => creto("put", key, "x", "--home", "other");

/** What the libraries do not use. */
function tryHttp([name, url]) {
  return [
    cell(`${name}: a stream is not buffered`, async () => {
      const stream = await request(`${url}/v1/events?prefix=stream/${name}&after=0.0`);
      let text = "";
      stream.on("data", (part) => {
        text += part;
      });
      for (const key of [`stream/${name}/1`, `stream/${name}/2`]) {
        await put(key);
        await until(`the stream has ${key}`, () => text.includes(key));
      }
      stream.destroy();
    }),
    cell(`${name}: a long poll waits for its event`, async (hasBegun) => {
      hasBegun();
      const path = `/v1/events?prefix=poll/${name}&after=0.0&limit=1`;
      const waiting = request(url + path, { headers: { prefer: "wait=60" } }).then(buffer);
      const [page] = await Promise.all([waiting, sleep(2000).then(() => put(`poll/${name}`))]);
      demand(`${page}`.includes(`"poll/${name}"`), `got ${page}`);
    }),
    cell(`${name}: a body of 1 MiB passes`, async () => {
      const headers = { "content-type": "application/octet-stream" };
      const query = { method: "POST", headers, body: Buffer.alloc(2 ** 20) };
      const { length } = await buffer(await request(`${url}/v1/transactions/query`, query));
      demand(length === 24 * 2 ** 15, `the answer has ${length} bytes`);
    }),
    cell(`${name}: health needs no token, a record does, and TLS is 1.3`, async () => {
      const got = [
        await statusOf(`${url}/readyz`, { token: "wrong" }),
        await statusOf(`${url}/v1/state/item/1`, { token: "wrong" }),
        await statusOf(`${url}/readyz`, { maxVersion: "TLSv1.2" }),
      ];
      demand(got.join() === "200,401,EPROTO", `got ${got}`);
    }),
  ];
}

async function checkHealth(hasBegun) {
  hasBegun();
  const files = { cert: readFileSync("other/tls.crt"), key: readFileSync("other/tls.key") };
  const asked = [];
  const server = https.createServer(files, ({ url }, response) => {
    asked.push(url);
    response.writeHead(url === "/readyz" ? 503 : 200).end();
  });
  await once(server.listen(env.UNREADY_PORT, "127.0.0.1"), "listening");
  await until("HAProxy checks the second node", () => asked.length > 2);
  for (let i = 0; i < 4; i++) await statusOf(`${PROXIES.HAProxy}/v1/status`);
  demand(`${[...new Set(asked)]}` === "/readyz", `it was asked for ${asked}`);
}

const isServed = async (client) => !(await begin(client, "read", OTHER).wait()).error;

async function renewToken(client, hasBegun) {
  hasBegun();
  const [home, tokens] = [["--home", "other/node0"], `${client}.tokens`];
  const make = async (name) =>
    (await inTurn("token", "new", name, "--right", "read", ...home)).stdout.trim();
  const hasStatus = (token, status) => async () =>
    (await statusOf(`${env.OTHER_TLS}/v1/status`, { token, ca: "other/tls.crt" })) === status;
  const name = client.toLowerCase();
  const [old, renewed] = [await make(`old-${name}`), await make(`new-${name}`)];
  await until("the node takes a new token", hasStatus(renewed, 200));
  writeTokens(tokens, [env.OTHER_TLS], old);
  await withAny(client, { urls: env.OTHER_TLS, tokens, ca: "other/tls.crt" }, async (opened) => {
    await demandRight(opened, "read", OTHER);
    await inTurn("token", "remove", `old-${name}`, ...home);
    await until("the node refuses a removed token", hasStatus(old, 401));
    await demandError(opened, /token/);
    writeTokens(tokens, [env.OTHER_TLS], renewed);
    await until("the client reads its token file again", () => isServed(opened));
  });
}

let last = Promise.resolve();
function inTurn(...words) {
  last = last.catch(() => {}).then(() => creto(...words));
  return last;
}

async function renewCertificate() {
  copyFileSync("other/tls.crt", "gateway.crt");
  copyFileSync("proxy.key", "other/tls.key");
  copyFileSync("proxy.crt", "other/tls.crt");
  const isRenewed = async () => (await statusOf(`${env.OTHER_TLS}/readyz`)) === 200;
  await until("the node shows its new certificate", isRenewed);
  await withAny("gateway", { ...optionsOf(env.OTHER_TLS), ca: "gateway.crt" }, async (opened) => {
    await demandError(opened, /certificate/);
    copyFileSync("proxy.crt", "gateway.crt");
    await until("the gateway reads its authorities again", () => isServed(opened));
  });
}

export async function crossProxies() {
  writeTokens("proxy.tokens", [...Object.values(ROUTES), REFUSED, env.OTHER_TLS], env.OTHER_TOKEN);
  const cellsOf = (client) => [
    ...Object.entries(ROUTES).map(([name, url]) =>
      cell(`${name}: all calls, ${client}`, () => withAny(client, optionsOf(url), callAll)),
    ),
    cell(`HTTPS_PROXY: a refused tunnel is named, ${client}`, () =>
      withAny(client, optionsOf(REFUSED), (opened) => demandError(opened, /proxy/i)),
    ),
    client !== "command" &&
      cell(`renewal: a token, ${client}`, (hasBegun) => renewToken(client, hasBegun)),
  ];
  await Promise.all([
    cell("HAProxy: a node that is not ready gets no requests", checkHealth),
    ...Object.entries(PROXIES).flatMap(tryHttp),
    ...ALL.flatMap(cellsOf),
  ]);
  await cell("renewal: the node's certificate, and the gateway's authorities", renewCertificate);
}
