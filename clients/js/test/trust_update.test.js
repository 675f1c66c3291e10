// SPDX-License-Identifier: Apache-2.0
// Updates of the trust beside nodes that waste its time. The certificates are true ones.
import assert from "node:assert/strict";
import { test } from "node:test";
import { blake3 } from "@noble/hashes/blake3.js";
import { ml_dsa65 } from "@noble/post-quantum/ml-dsa.js";
import { Client, trustFromGenesis } from "creto";
import { concat, fromHex, littleEndian, toBytes, toHex } from "../dist/bytes.js";
import { changeOf } from "../dist/certificate.js";
import { atCommit, record, startNode, stopLongTimers } from "./mock.js";

const ZEROS = "0".repeat(64);
const keys = [0, 1, 2, 3].map((seed) => ml_dsa65.keygen(new Uint8Array(32).fill(seed)));
const seats = keys.map(({ publicKey }, i) => {
  const key = toHex(publicKey);
  return {
    seat: i,
    name: "abcd"[i],
    address: "host:1",
    stake: 100,
    consensus_key: key,
    transport_key: key,
  };
});
const genesis = JSON.stringify({ chain: "test", validators: seats });
const id = toHex(blake3(toBytes(genesis)));
const trust = JSON.stringify({ ...JSON.parse(trustFromGenesis(genesis, id)), origin: id });
const range = (first, end) => Array.from({ length: end - first }, (_, i) => first + i);

/** Each change adds one to the stake of the first validator. */
function certify(epoch, changes) {
  const summary = concat(toBytes("CEF2"), new Uint8Array(192));
  const stake = 100 + changes.filter((change) => change <= epoch).length;
  const certificate = {
    epoch,
    commit_index: 10 * epoch,
    commit_digest: ZEROS,
    effects_digest: toHex(blake3(summary)),
    protocol: 4,
    settings: ZEROS,
    validators: [{ ...seats[0], stake }, ...seats.slice(1)],
    summary: toHex(summary),
  };
  const { origin } = changeOf(certificate, id);
  const context = toBytes("creto/epoch/1");
  const votes = [0, 1, 2].map((seat) => ({
    seat,
    consensus_key: seats[seat].consensus_key,
    signature: toHex(ml_dsa65.sign(fromHex(origin), keys[seat].secretKey, { context })),
  }));
  return { ...certificate, votes, origin, genesis_id: id, validators_hash: ZEROS };
}

/** A node for each list, and a client of each kind. Each certificate takes 40 s of their 300. */
async function startClients(t, changes, lists) {
  const counts = { fetched: 0 };
  stopLongTimers(t);
  t.mock.method(performance, "now", () => 40_000 * counts.fetched);
  const headers = atCommit(990, 99);
  const serve = (listed) => (request) => {
    const after = Number(request.query.get("after"));
    if (request.path === "/v1/committees")
      return { json: { changes: listed.filter((epoch) => epoch > after), through: 99 }, headers };
    if (request.path === "/v1/cosigners") return { json: { cosigners: [] }, headers };
    if (!request.path.startsWith("/v1/epochs/")) return record("x", headers)();
    counts.fetched++;
    return { json: certify(Number(request.path.split("/")[3]), changes), headers };
  };
  const mocks = await Promise.all(lists.map((listed) => startNode(t, serve(listed))));
  const nodes = mocks.map(({ url }, i) => ({ name: seats[i].name, url }));
  const context = JSON.stringify({
    format: "creto-network-1",
    nodes,
    trust: JSON.parse(trust),
    genesis,
  });
  const [urls, timeoutMs] = [mocks.map(({ url }) => url), 300_000];
  return {
    counts,
    withUrls: new Client(urls, { trust, timeoutMs }),
    withContext: new Client({ context, timeoutMs }),
  };
}

test("invented changes hide no true one", async (t) => {
  const lists = [range(2, 100), [90], [90], [90]];
  const { counts, withUrls, withContext } = await startClients(t, [90], lists);
  for (const client of [withUrls, withContext]) {
    await client.updateTrust();
    assert.equal(client.trust.committees.at(-1).epoch, 90);
  }
  assert.ok(counts.fetched < 20, `${counts.fetched} certificates`);
});

test("each true change gives more time", async (t) => {
  const { withUrls } = await startClients(t, range(2, 9), Array(4).fill(range(2, 9)));
  await withUrls.updateTrust();
  assert.equal(withUrls.trust.committees.at(-1).epoch, 8);
});

test("an update that is cut short fails, and keeps its progress", async (t) => {
  const { withUrls, withContext } = await startClients(t, [90], Array(4).fill(range(2, 100)));
  await assert.rejects(withUrls.updateTrust(), /out of date/);
  assert.ok(withUrls.trust.epoch > 2);
  await assert.rejects(withContext.get("k"), /out of date/);
  await assert.rejects(withContext.get("k"), /out of date/);
});

const COSIGNER_KEY = "ab".repeat(1312);
const [FIRST] = Object.keys(JSON.parse(trust).keys);

function endorse(era = 0) {
  const digest = blake3(concat(fromHex(id), littleEndian(era, 8), fromHex(COSIGNER_KEY)));
  const context = toBytes("creto/cosigner/1");
  const signature = toHex(ml_dsa65.sign(digest, keys[0].secretKey, { context }));
  return { era, key: COSIGNER_KEY, consensus_key: seats[0].consensus_key, signature };
}

const networkWith = (fields) => ({
  format: "creto-network-1",
  nodes: [{ name: "a", url: "http://127.0.0.1:1" }],
  trust: { ...JSON.parse(trust), ...fields },
  genesis,
});
const trustOf = (file) => new Client(["http://127.0.0.1:1"], { trust: file }).trust;

test("a network file serves as a trust file, with the keys that it endorses", () => {
  const network = networkWith({ cosigners: [endorse(), endorse(), endorse(1e9)], candidates: {} });
  const expected = JSON.parse(trust);
  expected.keys[FIRST] = [COSIGNER_KEY];
  for (const file of [network, JSON.stringify(network), toBytes(JSON.stringify(network))])
    assert.deepEqual(trustOf(file), expected);
  assert.deepEqual(network.trust.keys[FIRST], []);
  assert.deepEqual(trustOf(networkWith({ cosigners: [endorse(1e9)] })), JSON.parse(trust));
});

test("a network file with a bad endorsement is refused", () => {
  const good = endorse();
  const forged = { ...good, key: "cd".repeat(1312) };
  for (const cosigners of [
    [good, forged],
    [{ ...good, era: 1 }],
    [null],
    null,
    {},
    Array(1025).fill(good),
  ])
    assert.throws(() => trustOf(networkWith({ cosigners })), /"trust.cosigners" is damaged/);
});

test("endorsed keys are added to a newer trust file", () => {
  const context = JSON.stringify(networkWith({ cosigners: [endorse()] }));
  const client = new Client({ context, trust: { ...JSON.parse(trust), epoch: 7 } });
  assert.deepEqual([client.trust.epoch, client.trust.keys[FIRST]], [7, [COSIGNER_KEY]]);
});
