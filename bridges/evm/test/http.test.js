// SPDX-License-Identifier: Apache-2.0
// Requests to the EVM node meet what providers and their proxies do.
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import { after, test } from "node:test";
import { gzipSync } from "node:zlib";
import { isUnanswered } from "../dist/bridges/evm/src/errors.js";
import { Evm } from "../dist/bridges/evm/src/evm.js";
import { takePort } from "./chain.js";
import { variant } from "./sample.js";

const TEXT = '{"result":"0x7"}';
const [HUGE, GZIP] = [TEXT + " ".repeat(11 << 20), { "Content-Encoding": "gzip" }];
const ANSWERS = {
  "/packed": (response) => response.writeHead(200, GZIP).end(gzipSync(TEXT)),
  "/moved": (response) => response.writeHead(308, { Location: "/packed" }).end(),
  "/private": (response) => response.end(response.req.headers.authorization && TEXT),
  "/endless": (response) => response.write(HUGE),
  "/inflating": (response) => response.writeHead(200, GZIP).end(gzipSync(HUGE)),
  "/late": (response) => response.write("{"),
};
const port = takePort();
const server = createServer((request, response) => ANSWERS[request.url](response));
await once(server.listen(port, "127.0.0.1"), "listening");
after(() => server.close().closeAllConnections());
const ask = (path, user = "") =>
  new Evm(`http://${user}127.0.0.1:${port}${path}`).reader.getChainId();

test("an answer may be packed, redirected or behind a password", async () => {
  assert.deepEqual(
    await Promise.all([ask("/packed"), ask("/moved"), ask("/private", "a:b@")]),
    [7, 7, 7],
  );
});

test("an answer has a limit, also when it is unpacked", async () => {
  await assert.rejects(ask("/endless"), { name: "ResponseBodyTooLargeError" });
  await assert.rejects(ask("/inflating"), /larger than/);
});

variant("a late body is no answer, and loses its connection", async () => {
  const closed = once(server, "request").then(([, response]) => once(response, "close"));
  await assert.rejects(ask("/late"), isUnanswered);
  await closed;
});
