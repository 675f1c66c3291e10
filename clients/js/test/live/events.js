// SPDX-License-Identifier: Apache-2.0
// No event is lost or repeated, for clients that nobody here wrote and for our own.
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer, get } from "node:http";
import { test } from "node:test";
import { setTimeout as pause } from "node:timers/promises";
import { Client } from "creto";
import { EventSource } from "eventsource";
import { creto, openPage, put, urls } from "./network.js";

const COUNT = 400;
const PATH = "/v1/events?after=0&prefix=stream/";

/** Cuts each connection at some byte, and sends the next one to another node. */
async function startCutter(context) {
  const cutter = { cuts: 0 };
  let turn = 0;
  const server = createServer(({ url, headers }, response) => {
    if (url !== PATH) return response.end();
    let left = 400 + ((++turn * 137) % 800);
    response.writeHead(200, { "Content-Type": "text/event-stream" }).write("retry: 5\n");
    const upstream = get(urls[turn % urls.length] + url, { headers }, (stream) =>
      stream.on("data", (bytes) => {
        if (left <= 0) return;
        response.write(bytes.subarray(0, left));
        left -= bytes.length;
        if (left > 0) return;
        cutter.cuts++;
        upstream.destroy();
      }),
    );
    upstream.on("error", () => {}).on("close", () => response.end());
    response.on("close", () => upstream.destroy());
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  context.after(() => server.close().closeAllConnections());
  return Object.assign(cutter, { url: `http://127.0.0.1:${server.address().port}` });
}

/** It also runs in the browser. */
function listen([url, count]) {
  const [source, ids] = [new EventSource(url), []];
  return new Promise((resolve) =>
    source.addEventListener("transaction", ({ data }) => {
      if (ids.push(JSON.parse(data).id) === count) resolve(ids);
    }),
  ).finally(() => source.close());
}

async function readSlowly(bytesPerSecond) {
  let text = "";
  for await (const bytes of (await once(get(urls[0] + PATH), "response"))[0]) {
    text += bytes;
    const ids = text.match(/(?<="id":")\w{64}/g);
    if (ids?.length >= COUNT) return ids;
    await pause((1000 * bytes.length) / bytesPerSecond);
  }
}

async function follow(nodes) {
  const ids = [];
  for await (const { id } of new Client(nodes).events({ after: "0", prefix: "stream/" }))
    if (ids.push(id) === COUNT) return ids;
}

async function watch(nodes) {
  const { stdout } = await creto(
    "watch",
    "--after=0",
    "--prefix=stream/",
    `--limit=${COUNT}`,
    `--api=${nodes}`,
  );
  return stdout.match(/(?<="id":")\w{64}/g);
}

test("over cut connections, a killed node and other nodes", async (context) => {
  const [page, ...cutters] = await Promise.all(
    [openPage, startCutter, startCutter].map((open) => open(context)),
  );
  await page.goto(cutters[0].url);
  const outcomes = [await put("stream/first", "")];
  const readers = [
    page.evaluate(listen, [PATH, COUNT]),
    listen([cutters[1].url + PATH, COUNT]),
    readSlowly(10_000),
    follow(urls.slice(2)),
    watch(urls.slice(2)),
  ];
  for (let turn = 0; outcomes.length < COUNT; turn++) {
    if (turn === 10) await creto("localnet", "kill", "2");
    outcomes.push(
      ...(await Promise.all(Array.from({ length: 19 }, (_, i) => put(`stream/${i}`, "")))),
    );
  }
  await creto("localnet", "restart", "2");
  outcomes.sort((a, b) => a.commit_index - b.commit_index || a.position - b.position);
  for (const ids of await Promise.all(readers))
    assert.deepEqual(
      ids,
      outcomes.map(({ id }) => id),
    );
  assert.ok(cutters.every(({ cuts }) => cuts >= 100));
});
