// SPDX-License-Identifier: Apache-2.0
// Measures the puts that an application gets, with a signature for each or with shared ones.
//   node test/writes.js URL,URL,...|CONTEXT CLIENT.KEY plain|shared CALLERS SECONDS
// Each caller writes 128 bytes to a new key, and waits for the result. A second of warming up comes
// first. For another version of the library, copy this file into the folder of its package.
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { readFileSync } from "node:fs";
import { Client, Key } from "creto";

const WARMING_MS = 1000;
const [urls, keyFile, way, callers, seconds] = process.argv.slice(2);
if (!(["plain", "shared"].includes(way) && callers >= 1 && seconds > 0)) {
  console.error("usage: node writes.js URLS KEYFILE plain|shared CALLERS SECONDS");
  process.exit(2);
}
const signer = await Key.fromPem(readFileSync(keyFile));
const client = new Client(urls.includes("://") ? urls.split(",") : { context: urls });
const writer = way === "shared" ? client.writer(signer) : undefined;
const [prefix, value] = [randomUUID().slice(0, 8), "x".repeat(128)];

async function put(key) {
  if (writer) return writer.put(key, value);
  return client.submit(await client.sign(signer, [{ op: "put", key, value }]));
}

const from = performance.now() + WARMING_MS;
const until = from + 1000 * seconds;
const latencies = [];

async function runCaller(caller) {
  for (let n = 0, began = performance.now(); began < until; n++) {
    assert.equal((await put(`${prefix}/${caller}/${n}`)).result, "ok");
    const ended = performance.now();
    if (ended >= from && ended < until) latencies.push(ended - began);
    began = ended;
  }
}

await Promise.all(Array.from({ length: callers }, (_, caller) => runCaller(caller)));
assert.ok(latencies.length > 0, "no put has ended in time; measure for longer");
latencies.sort((a, b) => a - b);
const quantile = (share) => Number(latencies[Math.floor(share * latencies.length)].toFixed(1));
const puts_per_second = Math.round(latencies.length / seconds);
console.log(JSON.stringify({ puts_per_second, p50_ms: quantile(0.5), p99_ms: quantile(0.99) }));
