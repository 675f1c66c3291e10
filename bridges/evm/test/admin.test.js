// SPDX-License-Identifier: Apache-2.0
// The steps of bridges/evm/admin.md and docs/releases/0.4.0.md, with a validator of Creto and anvil.
import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { after, afterEach, test } from "node:test";
import { fileURLToPath } from "node:url";
import { concatHex, numberToHex } from "viem";
import { RunningAttestor } from "../dist/bridges/evm/src/attest.js";
import { Bridge, nameOf } from "../dist/bridges/evm/src/bridge.js";
import { chainOf } from "../dist/bridges/evm/src/creto.js";
import { encodeSet, OWN, ownMessage } from "../dist/bridges/evm/src/inbox.js";
import { standingOf } from "../dist/bridges/evm/src/sets.js";
import { until } from "./chain.js";
import { runEscrow, runEvm } from "./commands.js";
import { deployReleased, releasedModule } from "./released.js";
import { capture, World } from "./world.js";

const DAY = 86_400;
const DEPOSITED =
  "Deposited(bytes32 indexed deal, bytes32 indexed judge, address, address, uint256)";

const world = await World.start({ members: "abcdef", epochRounds: 10 });
after(() => world.stop());
const { chain, members, admin } = world;
const nodes = ["--api", world.api, "--rpc", chain.url];
const token = await chain.evm.deploy(world.payer, "DemoToken", [10_000n, 0n]);

const addressOf = (number) => numberToHex(number, { size: 20 });
const seller = addressOf(0x5011);
const moduleOf = (name) => fileURLToPath(new URL(`../dist/modules/${name}.wasm`, import.meta.url));
const asSet = (names) => [...names].flatMap((name) => ["--attestor", world.path(`${name}.json`)]);

/** Returns what the command has printed. */
async function exits(wanted, command, text = /^/) {
  const { code, stdout, stderr } = await command;
  assert.equal(code, wanted, stderr);
  assert.match(stderr, text);
  return stdout;
}

const prepare = ({ id }, ...words) => runEvm("configuration", id, nodes, words);
const prepared = async (...words) => JSON.parse(await exits(0, prepare(...words)));
const execute = ({ id }, change) => world.call(id, "configure", change);
const configure = async (bridge, ...words) => execute(bridge, await prepared(bridge, ...words));
const set = ({ id }) => runEvm("set", id, nodes, "--payer", world.options.payer, "--timeout", 0);
const escrowStep = (...words) => exits(0, runEscrow(world.options.payer, words, nodes));

async function deploy(path, input) {
  const words = [path, JSON.stringify(input), "--notice", "0", "--json"];
  return JSON.parse(await world.creto("contract", "deploy", words)).contract;
}

// ---- attestors ----

const running = [];
function stopAttestors() {
  for (const attestor of running.splice(0)) attestor.close();
}
afterEach(stopAttestors);

async function attest({ id }, names) {
  for (const name of names) {
    const options = { ...members[name].options, state: world.path(`${id}.${name}`) };
    running.push(await RunningAttestor.open(id, options));
  }
}

async function round() {
  await chain.mine();
  assert.ifError((await capture(() => Promise.all(running.map((each) => each.round())))).error);
}

/** Repeats a command while the attestors work, until its outcome is known. */
async function patiently(command) {
  let result;
  await until(`${command} has an outcome`, async () => {
    await round();
    result = await command();
    return result.code !== 5;
  });
  return result;
}

async function handOver(bridge) {
  const delivery = patiently(() => set(bridge));
  assert.match(await exits(0, delivery), /in force from/);
  await chain.wait(DAY);
  await until("the set is in force, without a warning", async () => {
    await round();
    const { stdout, stderr } = await set(bridge);
    return stdout.endsWith("in force") && stderr === "";
  });
}

// ---- escrows ----

async function connect(bridge, judge, escrow, ...more) {
  await world.call(judge, "bind", { escrow });
  await configure(bridge, "--watch", `${escrow}:${DEPOSITED}`, "--caller", judge, ...more);
  return { bridge, judge, sender: judge, escrow };
}

async function newMarket(bridge) {
  const judge = await deploy(moduleOf("judge"), { bridge: bridge.id });
  return connect(bridge, judge, await escrowStep("deploy", token, bridge.chain.inbox, judge, 500));
}

async function deposit({ escrow }, amount) {
  const event = await escrowStep("deposit", escrow, seller, amount, admin.account);
  await chain.mine(4);
  return event;
}

/** Returns the deal. */
async function release({ bridge, judge }, event) {
  const arrived = () => world.client.get(`${bridge.id}/in/${event}`);
  await until("the deposit arrives", () => round().then(arrived));
  await world.call(judge, "release", { event });
  return JSON.parse((await arrived()).value).topics[1];
}

async function expectPayment({ bridge, sender }, deal, amount) {
  const balance = () => chain.evm.read(["DemoToken", token], "balanceOf", [seller]);
  const before = await balance();
  const message = patiently(() => runEvm("message", bridge.id, sender, deal, nodes, "--timeout=0"));
  writeFileSync(world.path("message.json"), await exits(0, message));
  await escrowStep("settle", world.path("message.json"));
  assert.equal((await balance()) - before, BigInt(amount));
}

// ---- changes ----

const filterOf = (number) => `${token}:Transfer:to=${addressOf(number)}`;
const watched = async (bridge) => (await bridge.json("filters")).map(({ topics }) => +topics[2]);

test("changes that were prepared side by side do not undo each other", async () => {
  const bridge = await world.newBridge({ file: "changes.json", watch: [1, 2].map(filterOf) });
  const changes = [
    await prepared(bridge, "--watch", filterOf(3), "--caller", members.a.account),
    await prepared(bridge, "--unwatch", filterOf(1), "--forbid", admin.account),
    await prepared(bridge, "--watch", filterOf(4), "--caller", members.b.account),
  ];
  for (const change of [...changes, changes[0]])
    await world.creto("contract", "call", bridge.id, "configure", JSON.stringify(change, null, 1));
  assert.deepEqual(await watched(bridge), [2, 3, 4]);
  const callers = new Set((await world.records(bridge.id, "callers")).keys());
  assert.deepEqual(callers, new Set([members.a.account, members.b.account]));
  await exits(3, prepare(bridge, "--unwatch", filterOf(1)), /has no filter/);
  await exits(3, prepare(bridge, "--forbid", admin.account), /has no caller/);

  const late = await prepared(bridge, asSet("abcde"));
  await configure(bridge, asSet("abcf"));
  await assert.rejects(execute(bridge, late), /another set has been named/);
  await configure(bridge, "--unwatch", filterOf(2), "--unwatch", filterOf(3));
  await configure(bridge, "--unwatch", filterOf(4));
  assert.deepEqual(await watched(bridge), []);
});

test("a change of 32 filters fits one call", async () => {
  const numbers = Array.from({ length: 32 }, (_, i) => i + 1);
  const watch = numbers.slice(0, -1).map(filterOf);
  const bridge = await world.newBridge({ file: "many.json", watch });
  await configure(bridge, "--watch", filterOf(32));
  assert.deepEqual(await watched(bridge), numbers);
});

// ---- sets ----

const mistyped = { account: members.e.account, address: addressOf(0x404) };
writeFileSync(world.path("x.json"), JSON.stringify(mistyped));

/** Waits until the mistyped key is the only one without a proof. */
async function expectMistypedKey(bridge) {
  const text = new RegExp(`keys of set \\d: ${mistyped.address}\\.`);
  await until("the others have proved their keys", async () => {
    await round();
    const { code, stderr } = await set(bridge);
    assert.equal(code, 5, stderr);
    return text.test(stderr);
  });
}

test("a mistyped key is found in the first set, and no later set with it is signed", async () => {
  const attestor = [..."abcx"].map((name) => world.path(`${name}.json`));
  const bridge = await world.newBridge({ file: "keys.json", attestor });
  const words = ["deposit", (await newMarket(bridge)).escrow, seller, 1, admin.account, nodes];
  await exits(0, runEscrow(world.options.payer, words), /too few attestors have proved/);
  await attest(bridge, "abce");
  await expectMistypedKey(bridge);
  await exits(0, runEscrow(world.options.payer, words), /^(?!.*too few attestors)/s);
  await configure(bridge, asSet("cbax"));
  await expectMistypedKey(bridge);
  stopAttestors();
  await attest(bridge, "abce"); // at their start they look at all open messages
  await round();
  const signed = await world.records(bridge.id, `signed/${nameOf(ownMessage(OWN.set, 2))}/1`);
  assert.equal(signed.size, 0);
  await configure(bridge, asSet("abce"));
  await handOver(bridge);
});

test("answers of a node that lags make no conflict", async () => {
  const bridge = await world.newBridge({ file: "lag.json" });
  const read = bridge.evm.read.bind(bridge.evm);
  bridge.evm.read = async (contract, name, args, block) =>
    name === "isAttestor" && block === undefined ? false : read(contract, name, args, block);
  assert.equal((await standingOf(bridge)).state, "in-force");
});

// ---- from 0.4.0 ----

async function newReleasedMarket() {
  const first = [..."abcd"].map((name) => JSON.parse(readFileSync(members[name].file)));
  const genesis = `0x${(await chainOf(world.client)).genesisId}`;
  const inbox = await deployReleased(chain, "Inbox", [genesis, first.map((each) => each.address)]);
  const input = { chain: { ...(await chain.evm.identity()), inbox }, attestors: first };
  const bridge = await Bridge.open(await deploy(releasedModule("attestors"), input), world.options);
  const judge = await deploy(releasedModule("judge"), { bridge: bridge.id });
  const escrow = await deployReleased(chain, "Escrow", [token, inbox, `0x${judge}`, 500n]);
  return connect(bridge, judge, escrow);
}

test("a bridge of 0.4.0 pays its deposits before, across and after its upgrade", async () => {
  const old = await newReleasedMarket();
  const { bridge } = old;
  await exits(0, set(bridge));
  await exits(0, prepare(bridge, "--watch", filterOf(1)), /one change at a time/);
  const events = [await deposit(old, 1), await deposit(old, 2), await deposit(old, 3)];
  await attest(bridge, "abce");
  await configure(bridge, asSet("abcx"));
  await expectMistypedKey(bridge);
  await configure(bridge, asSet("abce"));
  await handOver(bridge);
  await expectPayment(old, await release(old, events[0]), 1);
  const [decided, unseen] = [await release(old, events[1]), await deposit(old, 4)];

  await world.creto("contract", "upgrade", bridge.id, moduleOf("attestors"));
  await world.creto("contract", "upgrade", old.judge, moduleOf("judge"));
  await exits(0, prepare(bridge, "--watch", filterOf(1)), /^$/);
  await assert.rejects(world.call(old.judge, "refund", { event: events[1] }), /is decided/);
  const market = await newMarket(bridge);
  await expectPayment(market, await release(market, await deposit(market, 5)), 5);
  await expectPayment(old, await release(old, unseen), 4);
  await configure(bridge, asSet("abce")); // all signatures so far become void
  await handOver(bridge);
  await expectPayment(old, decided, 2);
  await expectPayment(old, await release(old, events[2]), 3);
});

test("an inbox of 0.4.0 with the greatest set number is told to be replaced", async () => {
  const { bridge } = await newReleasedMarket();
  const [number, thieves] = [2n ** 64n - 1n, [..."abef"].map((name) => members[name].address)];
  const message = ownMessage(OWN.set, number, encodeSet(thieves));
  const typed = bridge.inbox.typedData(1n, message);
  const signed = await Promise.all([..."abc"].map((n) => members[n].evmKey.signTypedData(typed)));
  const signatures = concatHex(await bridge.inbox.order(message, 1n, signed));
  await bridge.inbox.write(world.payer, "chooseSet", [number, thieves, signatures]);
  await exits(7, set(bridge), /or replace the bridge; see "When set numbers are far apart"/);
});

// ---- recoveries ----

async function whileDown(...commands) {
  await world.stopNode();
  for (const command of commands) await world.creto(command.split(" "), "--home", "node0");
  await world.startNode();
}

test("a deposit is paid after a recovery has lost the bridge, its judge and a set", async () => {
  const survivor = await world.newBridge({ file: "survivor.json" });
  await attest(survivor, "abcd");
  await patiently(() => set(survivor));
  stopAttestors();
  await whileDown("backup new backup");
  const lost = await newMarket(await world.newBridge({ file: "lost.json" }));
  await attest(lost.bridge, "abcef");
  await configure(lost.bridge, asSet("abef"));
  await handOver(lost.bridge);
  const event = await deposit(lost, 6);
  stopAttestors();
  const steps = ["new", "sign", "apply"].map((verb) => `recover ${verb} manifest.json`);
  await whileDown("repair --set-aside data --apply", "backup restore backup", ...steps);
  const { era } = await chainOf(world.client);
  const { origin } = await world.client.read(`/v1/epochs/${era}`);
  const trusted = ["--genesis", "genesis.json", "--trusted", `${era}:${origin}`];
  await world.creto("trust", "update", "trust.json", trusted);
  await exits(0, set(survivor), /may have lost a later set/);

  const { inbox } = lost.bridge.chain;
  const bridge = await world.newBridge({ file: "again.json", members: "abef", inbox });
  const judge = await deploy(moduleOf("judge"), { bridge: bridge.id });
  for (const other of [admin.account, survivor.id, "0".repeat(64)]) {
    const change = configure(bridge, "--caller", judge, "--in-place-of", other);
    await assert.rejects(change, /only a lost caller/);
  }
  await connect(bridge, judge, lost.escrow, "--in-place-of", lost.judge, "--from", 0);
  await attest(bridge, "abef");
  const market = { ...lost, bridge, judge };
  await expectPayment(market, await release(market, event), 6);
  await exits(7, set(bridge), /Creto does not have.* 2 times, up to set 3/);
  await configure(bridge, asSet("abcd"));
  await exits(7, set(bridge), /Creto does not have/);
  await configure(bridge, asSet("abef"));
  await handOver(bridge);
});
