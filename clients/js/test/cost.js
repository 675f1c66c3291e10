// SPDX-License-Identifier: Apache-2.0
// Measures what a checked read and write cost the client, against those of one node.
//   node test/cost.js CLIENT.KEY URL URL URL URL
// The clients take turns. A write is `sign` and `submit`. The time of ML-DSA varies by chance, so
// it is measured apart, and its mean is added to both. A series of checked writes asks for the
// status once a second. In the row "lone" each write asks for it, and in "submit" none does.
import { readFileSync } from "node:fs";
import { Client, Key } from "creto";

const [TURNS, WARMING_TURNS] = [12, 3];
const HOUR_MS = 3_600_000;
const [keyFile, ...urls] = process.argv.slice(2);
const key = await Key.fromPem(readFileSync(keyFile));
const clients = [new Client(urls[0]), new Client(urls)];

function cpuMs() {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
}

let signingMs = 0;
const signer = {
  ...key,
  sign(...words) {
    const before = cpuMs();
    const signature = key.sign(...words);
    signingMs += cpuMs() - before;
    return signature;
  },
};

async function measure(name, count, call) {
  const [sums, calls] = [[0, 0], TURNS * count];
  for (let turn = -WARMING_TURNS; turn < TURNS; turn++) {
    if (turn === 0) signingMs = 0;
    for (const i of turn % 2 ? [0, 1] : [1, 0]) {
      const before = cpuMs() - signingMs;
      for (let n = 0; n < count; n++) await call(clients[i]);
      if (turn >= 0) sums[i] += cpuMs() - signingMs - before;
    }
  }
  const [plain, checked] = sums.map((sum) => (sum + signingMs / 2) / calls);
  const [a, b, ratio] = [plain, checked, checked / plain].map((number) => number.toFixed(2));
  console.log(`${name}: ${a} ms of CPU plain, ${b} ms checked, ${ratio} times`);
}

const put = { op: "put", key: `${key.account}/cost`, value: "x".repeat(100) };
const write = async (client) => client.submit(await client.sign(signer, [put]));
await measure("write", 10, write);

const now = performance.now.bind(performance);
let skippedMs = 0;
performance.now = () => now() + skippedMs;
await measure("lone", 10, (client) => {
  skippedMs += HOUR_MS;
  return write(client);
});

const { valid_until_commit: validUntil } = await clients[0].sign(key, [put]);
await measure("submit", 10, async (client) =>
  client.submit(await client.sign(signer, [put], { validUntil })),
);
await measure("read", 50, (client) => client.get(put.key));
