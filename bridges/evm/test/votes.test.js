// SPDX-License-Identifier: Apache-2.0
// No event is lost or held up by a bad node or a hostile attestor. Voters run round by round with a
// virtual clock, behind a proxy with scripted faults. Each test has a new contract of 0.4.0.
import assert from "node:assert/strict";
import { subscribe } from "node:diagnostics_channel";
import { mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { after, beforeEach, test } from "node:test";
import { encodeFunctionData, numberToHex } from "viem";
import { callAll } from "../dist/bridges/evm/src/attestor.js";
import { Bridge } from "../dist/bridges/evm/src/bridge.js";
import { clock } from "../dist/bridges/evm/src/clock.js";
import { artifact } from "../dist/bridges/evm/src/evm.js";
import { parseFilter } from "../dist/bridges/evm/src/filters.js";
import { checkEvm } from "../dist/bridges/evm/src/history.js";
import { Progress } from "../dist/bridges/evm/src/progress.js";
import { reportsOf, tagOf, writeReport } from "../dist/bridges/evm/src/reports.js";
import { agreed, bounded, SPANS_MAX } from "../dist/bridges/evm/src/spans.js";
import { Voter } from "../dist/bridges/evm/src/votes.js";
import { takePort, until } from "./chain.js";
import { runEvm } from "./commands.js";
import { releasedModule } from "./released.js";
import { variant } from "./sample.js";
import { capture, World } from "./world.js";

const world = await World.start({ members: "abcde" });
const { chain, client, admin, members } = world;
const probe = await chain.evm.deploy(world.payer, "Probe", []);
const pinned = { ...(await world.newBridge()).chain, depth: 0 };
const [sender] = await chain.ask("eth_accounts");
const word = (number) => numberToHex(number, { size: 32 });

let [now, pauses] = [0, []];
clock.now = () => now;
clock.sleep = async (ms) => pauses.push(ms);

/** By method: a function of the true result and the first parameter. It may throw a refusal. */
let faults;
let methods;
let cretoRequests = 0;
subscribe("undici:request:create", ({ request }) => {
  if (request.path.startsWith("/v1/")) cretoRequests++;
});

function refuse(message, status = 200, headers = {}) {
  throw Object.assign(new Error(message), { status, headers });
}

const port = takePort();
const rpc = `http://127.0.0.1:${port}`;
const proxy = createServer(async (request, response) => {
  const { id, method, params = [] } = JSON.parse(Buffer.concat(await request.toArray()));
  methods.push(method);
  try {
    const truth = await chain.ask(method, ...params);
    const result = faults[method] ? faults[method](truth, params[0]) : truth;
    response.end(JSON.stringify({ jsonrpc: "2.0", id, result }));
  } catch ({ message, status = 200, headers }) {
    response.writeHead(status, headers);
    response.end(JSON.stringify({ jsonrpc: "2.0", id, error: { code: -32005, message } }));
  }
}).listen(port, "127.0.0.1");
after(() => {
  proxy.close().closeAllConnections();
  return world.stop();
});

const setOf = (names) =>
  [...names].map((name) => ({ account: members[name].account, address: members[name].address }));
const filterFor = (number, from) =>
  parseFilter(`${probe}:Ping(uint256 indexed number, bytes data):number=${number}`, from);
const mine = (count) => chain.ask("anvil_mine", count);
const countOf = (method) => methods.filter((each) => each === method).length;

let bridge;
let filter;
beforeEach(async () => {
  [faults, methods, pauses] = [{}, [], []];
  filter = filterFor(1, (await chain.evm.block("latest")).number + 1);
  const input = JSON.stringify({ chain: pinned, attestors: setOf("abcd"), filters: [filter] });
  const module = readFileSync(releasedModule("attestors"));
  const { contract } = await client.deploy(admin.key, module, { input });
  bridge = await Bridge.open(contract, { api: world.api, rpc });
});

async function ping(number = 1) {
  const call = { abi: artifact("Probe").abi, functionName: "ping", args: [number, 1, "0x2a"] };
  const data = encodeFunctionData(call);
  const hash = await chain.ask("eth_sendTransaction", { from: sender, to: probe, data });
  const receipt = () => chain.ask("eth_getTransactionReceipt", hash);
  await until("it is in a block", receipt);
  return { hash, block: Number((await receipt()).blockNumber) };
}

function attestor(name, folder = mkdtempSync(world.path(name))) {
  const self = { ...members[name], bridge, progress: new Progress(folder, bridge.id) };
  return { self, folder, voter: new Voter(self), stdout: "", stderr: "" };
}
const attestors = (names) => [...names].map((name) => attestor(name));

/** Each does all that is due, and then time passes. The last failure stays in `error`. */
async function rounds(count, all, pauseMs = 20_000) {
  for (let round = 0; round < count; round++, now += pauseMs) {
    for (const each of all) {
      await capture(async () => {
        while (await each.voter.work(await checkEvm(each.self)));
      }, each);
    }
  }
}

const hasArrived = async ({ hash }) => Boolean(await bridge.get(`in/${hash}/0`));
const hasVotes = async ({ hash }) => Boolean(await bridge.get(`votes/${hash}/0`));

/** The report says that all blocks are done, twice. */
async function reportAll(self, set, hash) {
  const block = await chain.evm.block("latest");
  const range = [filter.from, block.number];
  const done = { [tagOf(filter)]: [range, range] };
  await writeReport(self, set, { block: { ...block, hash: hash ?? block.hash }, done });
}

/** Returns an event that these attestors have passed for good. */
async function lose(all) {
  const event = await ping();
  faults = { eth_getLogs: () => [], eth_getBlockByNumber: (b) => ({ ...b, logsBloom: "0x" }) };
  await rounds(2, all);
  faults = {};
  await rounds(1, all);
  assert.deepEqual([await hasVotes(event), await hasArrived(event)], [false, false]);
  return event;
}

test("blooms find what eth_getLogs leaves out at all attestors", async () => {
  const all = attestors("abc");
  faults.eth_getLogs = (logs) => logs.slice(1);
  const events = [await ping(), await ping()];
  await rounds(1, all);
  assert.deepEqual(await Promise.all(events.map(hasArrived)), [false, true]);
  faults.eth_getBlockReceipts = faults.eth_getTransactionReceipt = () => null;
  await rounds(1, all);
  faults = { eth_getLogs: () => [], eth_getBlockReceipts: () => refuse("no such method") };
  await rounds(1, all);
  assert.ok(await hasArrived(events[0]));
  assert.match(all[0].stderr, new RegExp(`event=missed transaction=${events[0].hash}`));
});

test("old blocks are read twice, across a restart, and need no index", async () => {
  const [a, event] = [attestor("a"), await ping()];
  await mine(70);
  faults.eth_getLogs = () => [];
  await rounds(1, [a]);
  faults = { eth_getTransactionReceipt: () => refuse("transaction indexing is in progress") };
  await rounds(1, [attestor("a", a.folder)]);
  assert.ok(await hasVotes(event));
});

test("a folder of release 0.4.0 is checked once more, and a damaged one is refused", async () => {
  const [{ folder }, event] = [attestor("a"), await ping()];
  const saved = { bridge: bridge.id, set: 1, scanned: { [JSON.stringify(filter)]: event.block } };
  writeFileSync(`${folder}/progress.json`, JSON.stringify(saved));
  await rounds(1, [attestor("a", folder)]);
  assert.ok(await hasVotes(event));
  for (const open of [null, { x: 1 }, { x: [null] }, { x: [{ first: 1 }] }]) {
    writeFileSync(`${folder}/progress.json`, JSON.stringify({ ...saved, open }));
    assert.throws(() => attestor("a", folder), /is damaged/);
  }
});

test("odd receipts hold up no other event, and get no false vote", async () => {
  const changes = [
    { logs: null },
    { blockHash: word(1) },
    { status: "0x0" },
    { status: undefined, type: "0x7e", gasUsed: "none" },
  ];
  const [a, events] = [attestor("a"), []];
  for (const change of changes) events.push({ ...(await ping()), change });
  const odd = (raw) => ({ ...raw, ...events.find((e) => e.hash === raw.transactionHash).change });
  faults = { eth_getTransactionReceipt: odd, eth_getBlockReceipts: (raws) => raws.map(odd) };
  await rounds(2, [a]);
  assert.deepEqual(await Promise.all(events.map(hasVotes)), [false, false, false, true]);
  faults = {};
  await rounds(2, [a]);
  assert.deepEqual(await Promise.all(events.map(hasVotes)), [true, true, false, true]);
  assert.equal(a.voter.counters.votes, 3, "it pays once for each");
  assert.equal(a.voter.gauges.openBlocks, 3, "they have not arrived");
});

test("a filter from pruned blocks holds up nothing that the node still has", async () => {
  const [a, pruned, kept] = [attestor("a"), await ping(2), await ping(2)];
  await mine(70);
  const fresh = await ping(2);
  await world.call(bridge.id, "configure", { filters: [filterFor(2, pruned.block - 2)] });
  const unlessPruned = (result, block) => (Number(block) < kept.block ? refuse("pruned") : result);
  faults = {
    eth_getLogs: (logs, { fromBlock }) => unlessPruned(logs, fromBlock),
    eth_getTransactionReceipt: (raw) => unlessPruned(raw, raw.blockNumber),
    eth_getBlockReceipts: (raws) => unlessPruned(raws, raws[0]?.blockNumber),
  };
  await rounds(1, [a]);
  assert.deepEqual(await Promise.all([pruned, kept, fresh].map(hasVotes)), [false, true, true]);
  assert.match(a.error.message, /pruned/);
  faults = { eth_getLogs: faults.eth_getLogs };
  await rounds(2, [a]);
  assert.ok(await hasVotes(pruned));
});

test("a pruned final block holds up no vote, and a changed one halts the attestor", async () => {
  const [a, old] = [attestor("a"), await ping()];
  await rounds(1, [a]);
  const event = await ping();
  const unlessOld = (block) => (Number(block.number) > old.block ? block : refuse("pruned"));
  faults.eth_getBlockByNumber = unlessOld;
  await rounds(1, [a]);
  assert.ok(await hasVotes(event));
  assert.match(a.stderr, /event=unchecked/);
  faults.eth_getBlockByNumber = (block) => ({ ...unlessOld(block), hash: word(1) });
  await rounds(1, [a]);
  assert.deepEqual([a.error.code, a.stdout], [8, `in/${event.hash}/0\n`]);
});

test("a cap of 10 blocks is learnt, and 429 makes it wait", async (t) => {
  await world.call(bridge.id, "configure", { filters: [filter, filterFor(2, filter.from)] });
  const [a, event] = [attestor("a"), await ping()];
  await mine(99);
  faults.eth_getLogs = (logs, { fromBlock, toBlock }) =>
    toBlock - fromBlock < 10 ? logs : refuse("up to a 10 block range", 400);
  await rounds(1, [a], 0);
  t.diagnostic(`${countOf("eth_getLogs")} eth_getLogs, ${methods.length} requests in all`);
  assert.ok(countOf("eth_getLogs") <= 30);
  assert.deepEqual([await hasVotes(event), a.error, pauses], [true, undefined, []]);

  const next = await ping();
  faults = {
    eth_getBlockByNumber: (block) => (pauses.length < 3 ? refuse("busy", 429) : block),
    eth_getLogs: (logs) => (pauses.length < 4 ? refuse("busy", 429, { "Retry-After": 7 }) : logs),
  };
  await rounds(1, [a], 0);
  assert.deepEqual([await hasVotes(next), pauses], [true, [250, 500, 1000, 7000]]);
});

test("an open vote is looked at again, and junk has a budget", async () => {
  const [a, b, d] = attestors("abd");
  const event = await lose([a]);
  const junk = Array.from({ length: 20 }, (_, i) => word(i));
  const votes = junk.map((transaction) => JSON.stringify({ transaction, position: 0, event: 0 }));
  const calls = votes.map((input) => ({ input, fuel: 300_000 }));
  await callAll(d.self, "attest", calls);
  const keys = ["odd", ...junk].map((name) => `evm/${bridge.id}/look/${name}/x`);
  const requests = keys.map((key) => ({ op: "put", key, value: "1" }));
  await client.submit(await client.sign(admin.key, requests));
  await rounds(1, [b, a]);
  assert.deepEqual([a.voter.counters.votes, a.voter.counters.reviews], [1, 1 + 4 + 4]);
  await rounds(1, [d]);
  assert.ok(await hasArrived(event));
});

test("anybody can ask for a transaction, and repeating that pays nothing", async () => {
  const all = attestors("abc");
  const event = await lose(all);
  const options = ["--api", world.api, "--rpc", rpc, "--key", members.e.options.key];
  const look = (...words) => runEvm("look", bridge.id, words, options, "--timeout", 0);
  const requests = async () => (await world.records(`evm/${bridge.id}`, "look")).size;
  assert.equal((await look("0x12")).code, 2);
  assert.equal((await look((await ping(2)).hash)).code, 3);
  faults.eth_getTransactionReceipt = (raw) => ({ ...raw, logs: [] });
  assert.equal((await look(event.hash)).code, 5);
  faults.eth_getTransactionReceipt = () => null;
  assert.match((await look(event.hash)).stderr, /--block/);
  for (const _ of ["first", "again"])
    assert.equal((await look(event.hash, "--block", event.block)).code, 5);
  assert.equal(await requests(), 1);
  await rounds(1, all);
  const { code, stdout } = await look(event.hash, "--block", event.block);
  assert.deepEqual([code, stdout, await requests()], [0, `${event.hash}/0  arrived`, 0]);
});

test("only true reports of more than a third let an attestor skip blocks", async () => {
  const [b, c, d] = attestors("bcd").map(({ self }) => self);
  await ping();
  async function skips() {
    methods = [];
    await rounds(1, attestors("a"));
    return countOf("eth_getLogs") === 0;
  }
  await reportAll(d, 1);
  await reportAll({ ...b, evmKey: d.evmKey }, 1);
  await reportAll(c, 1, word(7));
  assert.equal(await skips(), false, "one is hostile, one forged, and one of another branch");
  await writeReport(b, 1, { block: await chain.evm.block(1), done: { x: [[0, 2]] } });
  assert.equal((await reportsOf(bridge, 1))[1], undefined, "it goes beyond its block");
  await reportAll(c, 1);
  assert.equal(await skips(), true);
  await world.call(bridge.id, "configure", { attestors: setOf("abde") });
  assert.equal(await skips(), true, "the earlier set has reported");
  await ping();
  for (const self of [c, d]) await reportAll(self, 1);
  assert.equal(await skips(), false, "they were retired by then");
});

variant("an idle bridge reports hourly, and a node that stands still is logged once", async () => {
  const a = attestor("a");
  await mine(1);
  await rounds(5, [a], 60_000);
  assert.deepEqual([a.stderr.match(/event=stalled/g).length, a.voter.counters.reports], [1, 1]);
  await mine(1);
  await rounds(1, [a]);
  assert.match(a.stderr, /event=advancing/);

  // Six hours of a chain without events, whose blocks are done as soon as they exist.
  const header = await chain.ask("eth_getBlockByNumber", "latest", false);
  faults.eth_getBlockByNumber = () => header;
  const { scanned } = a.self.progress.saved;
  const reports = [];
  for (let turn = 0; turn < 24; turn++, now += 900_000) {
    scanned[JSON.stringify(filter)] += 1000;
    await capture(() => a.voter.work(scanned[JSON.stringify(filter)]));
    reports.push(a.voter.counters.reports);
  }
  assert.equal(reports[23] - reports[15], 2);
});

variant("a start costs at most twice the requests at ten times the age", async (t) => {
  const unit = { events: 10, blocks: 100 };
  const all = attestors("abc");
  async function requestsAfter(units) {
    for (let i = 0; i < units * unit.events; i++) await ping();
    for (let i = 0; i < units * unit.blocks; i += 20) await mine(20);
    await rounds(3, all, 60_000);
    assert.equal(all[0].voter.gauges.openBlocks, 0);
    const counts = [];
    all[0] = attestor("a", all[0].folder);
    for (const started of [attestor("d"), all[0]]) {
      const event = await ping();
      [methods, cretoRequests] = [[], 0];
      await rounds(2, [started]);
      counts.push(methods.length, cretoRequests);
      assert.ok(await hasVotes(event));
    }
    return counts;
  }
  const [young, old] = [await requestsAfter(1), await requestsAfter(9)];
  t.diagnostic(`new (EVM, Creto), restarted (EVM, Creto): ${young}, and then ${old}`);
  assert.ok(old.every((count, i) => count > 0 && count <= 2 * young[i]));
});

test("spans stay bounded and drop no block, and agreement is exact", () => {
  const blocks = Array.from({ length: 600 }, (_, i) => i * i);
  const spans = bounded(blocks.map((at) => ({ first: at, last: at, check: "once" })));
  assert.equal(spans.length, SPANS_MAX);
  assert.ok(blocks.every((at) => spans.some(({ first, last }) => first <= at && at <= last)));
  const lists = [[[0, 5]], [[3, 9]], [[6, 7]], [[9, 20]]];
  assert.equal(agreed(lists, 2).join(" "), "3,7 9,9");
});
