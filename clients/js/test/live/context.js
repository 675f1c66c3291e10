// SPDX-License-Identifier: Apache-2.0
// Contexts and current receipts, on five nodes with short epochs. In the end node3 is removed.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { setTimeout as pause } from "node:timers/promises";
import { Client, OutcomeOpen, verifyReceipt } from "creto";
import { creto, key, put, urls } from "./network.js";
import { startLiar } from "./sealed_network.js";

const file = JSON.parse(readFileSync("network.json"));
const honest = new Client({ context: "network.json" });

/** `places` has the URL of each name. */
function open(places, options) {
  const nodes = Object.entries(places).map(([name, url]) => ({ name, url }));
  return new Client({ context: JSON.stringify({ ...file, nodes }), onWarning() {}, ...options });
}

test("a node cannot pass off an old receipt", async (t) => {
  await put("js/licence", "granted", honest);
  const old = await honest.recordReceipt("js/licence");
  const node0 = await startLiar(t, ({ url }) => (url.includes("/receipts/") ? old : undefined));
  const { commit_index } = await put("js/licence", "revoked", honest);
  for (const url of urls) await new Client(url).get("js/licence", commit_index);
  const client = open({ node0, node1: urls[1], node2: urls[2] }, { trust: honest.trust });
  assert.equal(
    verifyReceipt(await client.recordReceipt("js/licence"), client.trust).value,
    "revoked",
  );
});

test("one foreign node is believed only with receipts", async (t) => {
  const node0 = await startLiar(t, async ({ truth }) => {
    const { status, text } = await truth();
    return {
      status,
      text: text.replace('"true"', '"lie"').replace(/"(balance|position)":\d+/, '"$1":77'),
    };
  });
  const warnings = [];
  const client = open({ node0 }, { trust: honest.trust, onWarning: (text) => warnings.push(text) });
  const tx = await honest.sign(key, [{ op: "put", key: "js/narrow", value: "true" }]);
  assert.deepEqual(await client.submit(tx), await honest.submit(tx));
  assert.deepEqual(await client.outcome(tx.id), await honest.outcome(tx.id));
  assert.equal((await client.get("js/narrow")).value, "true");
  assert.deepEqual(warnings, []);
  assert.deepEqual(await client.account(key.account), await honest.account(key.account));
  assert.match(warnings.join(), /too few/);

  const lost = await honest.sign(key, [{ op: "put", key: "js/lost", value: "" }]);
  const results = [{ id: lost.id, state: "final", result: "ok", commit_index: 3, position: 0 }];
  const swallows = await startLiar(t, ({ body, url }) => {
    if (body || url.endsWith("/receipt")) return JSON.stringify({ results });
  });
  await assert.rejects(open({ node0: swallows }, { timeoutMs: 1000 }).submit(lost), OutcomeOpen);
});

test("a removed validator loses its weight", async () => {
  const places = { node2: urls[2], node3: urls[3] };
  const running = open(places);
  assert.ok(await running.get("js/licence"));
  await creto("validator", "remove", "node3");
  const readOn = async () => {
    while (await running.get("js/licence")) await pause(200);
  };
  await assert.rejects(readOn(), /has no URL of node[014]/);
  await assert.rejects(open(places).get("js/licence"), /has no URL of node[014]/);
});
