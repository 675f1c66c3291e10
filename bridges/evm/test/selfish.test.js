// SPDX-License-Identifier: Apache-2.0
// Neither junk nor the age of a bridge keeps an attestor from its work.
import assert from "node:assert/strict";
import { subscribe } from "node:diagnostics_channel";
import { mkdtempSync } from "node:fs";
import { after, afterEach, test } from "node:test";
import { fileURLToPath } from "node:url";
import { concatHex, encodeFunctionData, hexToBytes, numberToHex } from "viem";
import { RunningAttestor } from "../dist/bridges/evm/src/attest.js";
import { Bridge, nameOf } from "../dist/bridges/evm/src/bridge.js";
import { clock } from "../dist/bridges/evm/src/clock.js";
import { artifact } from "../dist/bridges/evm/src/evm.js";
import { parseFilter } from "../dist/bridges/evm/src/filters.js";
import { Lister } from "../dist/bridges/evm/src/listing.js";
import { reportsOf, writeReport } from "../dist/bridges/evm/src/reports.js";
import { Reviewer, requestsOf } from "../dist/bridges/evm/src/reviews.js";
import { survey } from "../dist/bridges/evm/src/survey.js";
import { until } from "./chain.js";
import { releasedModule } from "./released.js";
import { variant } from "./sample.js";
import { capture, World } from "./world.js";

const MODULE = fileURLToPath(new URL("../dist/modules/attestors.wasm", import.meta.url));
const word = (number) => numberToHex(number, { size: 32 });
const world = await World.start();
after(() => world.stop());
const { chain, client, admin } = world;
const { a, b, c, d } = world.members;
const [receiver] = await chain.ask("eth_accounts");
const probe = await chain.evm.deploy(world.payer, "Probe", []);
const pinned = { ...(await world.newBridge()).chain, depth: 0 };

let [now, serial, requests] = [0, 0, 0];
clock.now = () => now;
// How often a client polls for events, outcomes and receipts depends on its speed.
subscribe("undici:request:create", ({ request }) => {
  if (!/^\/v1\/(events|transactions\/|receipts)/.test(request.path)) requests++;
});

const running = [];
afterEach(() => {
  for (const attestor of running.splice(0)) attestor.close();
});

async function open(bridge, { options }, state = mkdtempSync(world.path("state"))) {
  running.push(await RunningAttestor.open(bridge.id, { ...options, state }));
  return running.at(-1);
}

async function catchUp(attestor) {
  await until("it has caught up", async () => {
    const { value: hasMore, error } = await capture(() => attestor.round());
    assert.ifError(error);
    return !hasMore && attestor.failures.size === 0;
  });
}

async function deploy(module) {
  const from = (await chain.evm.block("latest")).number + 1;
  const input = JSON.stringify({
    chain: pinned,
    attestors: [a, b, c, d].map(({ account, address }) => ({ account, address })),
    filters: [parseFilter(`${probe}:Ping(uint256 indexed number, bytes data)`, from)],
    allow: [admin.account],
  });
  const printed = await world.creto("contract", "deploy", module, input, "--notice", "0", "--json");
  return Bridge.open(JSON.parse(printed).contract, world.options);
}

async function submit(operations) {
  assert.equal((await client.submit(await client.sign(admin.key, operations))).result, "ok");
}

async function send(bridge, count, caller = `0x${admin.account}`) {
  const next = () => ({ caller, id: word(++serial), receiver, data: "0x" });
  const messages = Array.from({ length: count }, next);
  const call = { op: "call", contract: bridge.id, function: "send", fuel: 200_000 };
  const calls = messages.map(({ id }) => ({
    ...call,
    input: hexToBytes(concatHex([id, receiver])),
  }));
  while (calls.length > 0) await submit(calls.splice(0, 20));
  return messages;
}

async function transact([name, to], functionName, args) {
  const data = encodeFunctionData({ abi: artifact(name).abi, functionName, args });
  const hash = await chain.ask("eth_sendTransaction", { from: receiver, to, data });
  await chain.mine();
  return hash;
}

const ping = () => transact(["Probe", probe], "ping", [1, 1, "0x"]);

async function consume({ inbox }, message) {
  const signers = [a, b, c].sort((x, y) => (x.address < y.address ? -1 : 1));
  const sign = ({ evmKey }) => evmKey.signTypedData(inbox.typedData(1n, message));
  const signatures = concatHex(await Promise.all(signers.map(sign)));
  await transact(["Inbox", inbox.address], "consume", [
    message.caller,
    message.id,
    "0x",
    signatures,
  ]);
}

const openOf = async (bridge) => [...(await world.records(bridge.id, "open")).keys()];

test("the message of a successor is open under the id of the lost caller", async () => {
  const [bridge, lost] = [await deploy(MODULE), word(7)];
  const successor = { caller: admin.account, of: lost.slice(2) };
  await world.call(bridge.id, "configure", { successor });
  const [message] = await send(bridge, 1, lost);
  assert.equal((await survey(bridge)).unsigned_messages[0].message, nameOf(message));
});

variant("a stranger's records do not hide a report", async () => {
  const bridge = await deploy(MODULE);
  await writeReport({ ...a, bridge }, 1, { block: await chain.evm.block(1), done: {} });
  const folder = `evm/${bridge.id}/progress/1/${a.account}/`;
  const junk = Array.from({ length: 10_001 }, (_, i) => ({
    op: "put",
    key: `${folder}-${i}`,
    value: "",
  }));
  while (junk.length > 0) await submit(junk.splice(0, 300));
  assert.equal((await reportsOf(bridge, 1))[0]?.block.number, 1);
});

/** Whether an attestor looks at one of 20,000 requests, which come in pages of 20. */
async function looksAt(wanted, passes) {
  const [count, size, bridge] = [20_000, 20, { id: "bridge" }];
  const recordOf = (_, i) => ({ key: `${requestsOf(bridge)}${word(i)}/x`, value: "1", version: i });
  const records = Array.from({ length: count }, recordOf);
  async function read(path) {
    if (path.includes("votes")) return { records: [] };
    const at = Number(path.match(/cursor=(\d+)/)?.[1] ?? 0);
    const next = at + size < count ? String(at + size) : undefined;
    return { records: records.slice(at, at + size), next };
  }
  const seen = new Set();
  const round = {
    self: { bridge: { ...bridge, client: { read } } },
    reader: { receipt: async (transaction) => void seen.add(Number(transaction)) },
    ballots: { flush() {} },
    counters: {},
    final: 1,
  };
  const reviewer = new Reviewer();
  for (let i = 0; i < (passes * count) / size && !seen.has(wanted); i++, now += 2000)
    await reviewer.review(round, []);
  return seen.has(wanted);
}

variant("old junk does not delay a request, and no junk starves it", async () => {
  assert.ok(await looksAt(19_999, 1));
  for (const wanted of [0, 19_998]) assert.ok(await looksAt(wanted, 200));
});

test("a false answer that an event has arrived only delays it", async (t) => {
  const bridge = await deploy(MODULE);
  const [misled, hash] = [await open(bridge, a), await ping()];
  const { logs, blockNumber } = await chain.ask("eth_getTransactionReceipt", hash);
  const value = JSON.stringify({ ...logs[0], block: Number(blockNumber) });
  const lie = t.mock.method(misled.self.bridge.client, "list", (prefix) =>
    prefix.includes("/in/") ? [{ key: `${prefix}0`, value }] : client.list(prefix),
  );
  for (let i = 0; i < 2; i++, now += 60_000) await catchUp(misled);
  lie.mock.restore();
  for (const member of [b, c]) await catchUp(await open(bridge, member));
  assert.equal(await bridge.get(`in/${hash}/0`), undefined);
  await catchUp(misled);
  assert.ok(await bridge.get(`in/${hash}/0`));
});

/** A bridge that has begun with 0.4.0. One message from then is not delivered. */
async function newUpgradedBridge(age) {
  const bridge = await deploy(releasedModule("attestors"));
  const [waiting, ...taken] = await send(bridge, 1 + 30 * age);
  for (const message of taken) await consume(bridge, message);
  for (let i = 0; i < age; i++) await ping();
  await world.creto("contract", "upgrade", bridge.id, MODULE);
  const all = await Promise.all([a, b, c].map((member) => open(bridge, member)));
  for (let i = 0; i < 60 && !(await bridge.listsAllOpen()); i++, now += 60_000)
    await Promise.all(all.map(catchUp));
  for (const attestor of all) attestor.close();
  return { bridge, waiting };
}

/** The requests to both nodes, until it has voted for an event and signed a message. */
async function countStart(bridge, folder) {
  const [[message], hash] = [await send(bridge, 1), await ping()];
  requests = 0;
  const attestor = await open(bridge, d, folder);
  await catchUp(attestor);
  attestor.close();
  const count = requests;
  assert.ok(await bridge.get(`signed/${nameOf(message)}/1/3`));
  assert.ok(await bridge.get(`votes/${hash}/0`));
  return count;
}

variant("after an upgrade, a whole attestor starts as cheaply at ten times the age", async (t) => {
  const [counts, lists] = [[], []];
  for (const age of [1, 10]) {
    const { bridge, waiting } = await newUpgradedBridge(age);
    lists.push([await bridge.listsAllOpen(), await openOf(bridge), nameOf(waiting)]);
    const folder = world.path(`age${age}.state`);
    counts.push([await countStart(bridge, folder), await countStart(bridge, folder)]);
    assert.ok(await bridge.get(`signed/${nameOf(waiting)}/1/3`));
  }
  const [young, old] = counts;
  t.diagnostic(`new, restarted: ${young}, and then ${old}`);
  assert.ok(old.every((count, i) => count <= 2 * young[i]));
  for (const [isWhole, names, name] of lists) assert.deepEqual([isWhole, names], [true, [name]]);
});

test("one attestor can neither end the listing, nor open a message after it", async () => {
  const bridge = await deploy(releasedModule("attestors"));
  const [first, second] = await send(bridge, 2);
  await world.creto("contract", "upgrade", bridge.id, MODULE);
  const list = ({ key }, { caller, id }) =>
    client.call(key, bridge.id, "list", { input: hexToBytes(concatHex([caller, id])) });
  const end = ({ key }) => client.call(key, bridge.id, "listed");
  await assert.rejects(list(admin, first), /no attestor/);
  await assert.rejects(end(admin), /no attestor/);
  await list(d, { ...first, id: word(0) });
  for (const member of [d, d, a]) await end(member);
  await list(b, first);
  await end(b);
  await list(d, second);
  assert.deepEqual([await bridge.listsAllOpen(), await openOf(bridge)], [true, [nameOf(first)]]);
});

test("an attestor ends its listing only after the last message, and pays once", async (t) => {
  const bridge = await deploy(releasedModule("attestors"));
  const messages = await send(bridge, 101);
  t.mock.method(bridge.inbox, "isTaken", async () => false);
  const lister = new Lister({ ...a, bridge });
  async function step() {
    assert.ifError((await capture(() => lister.work(0))).error);
    return [(await openOf(bridge)).length, Boolean(await bridge.get("listed"))];
  }
  assert.deepEqual(await step(), [0, false]);
  await world.creto("contract", "upgrade", bridge.id, MODULE);
  assert.deepEqual(await step(), [100, false]);
  assert.deepEqual(await step(), [messages.length, true]);
  const submitted = t.mock.method(bridge.client, "submit");
  for (const _ of ["once", "again"]) await step();
  assert.equal(submitted.mock.callCount(), 0);
});
