// SPDX-License-Identifier: Apache-2.0
// What an attestor signs beside lying nodes, what its start costs, and what its operator sees.
import assert from "node:assert/strict";
import { once } from "node:events";
import { readdirSync, readFileSync, statSync, truncateSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { after, afterEach, test } from "node:test";
import { concatHex, encodeFunctionData, hexToBytes, numberToHex, toFunctionSelector } from "viem";
import { RunningAttestor } from "../dist/bridges/evm/src/attest.js";
import { Bridge, nameOf } from "../dist/bridges/evm/src/bridge.js";
import { chainOf } from "../dist/bridges/evm/src/creto.js";
import { artifact } from "../dist/bridges/evm/src/evm.js";
import { OWN, ownMessage } from "../dist/bridges/evm/src/inbox.js";
import { serveMetrics } from "../dist/bridges/evm/src/metrics.js";
import { Progress } from "../dist/bridges/evm/src/progress.js";
import { Walk } from "../dist/bridges/evm/src/walk.js";
import { takePort, until } from "./chain.js";
import { runEvm } from "./commands.js";
import { forward } from "./proxy.js";
import { releasedModule } from "./released.js";
import { variant } from "./sample.js";
import { capture, World } from "./world.js";

const word = (number) => numberToHex(number, { size: 32 });
const RECEIPT_MS = 10_000;
const IS_TAKEN = toFunctionSelector("isTaken(bytes32,bytes32)");
const world = await World.start({ members: "abcde" });
const { chain, client, admin, payer } = world;
const { a, b, c, d, e } = world.members;
const [receiver] = await chain.ask("eth_accounts");
after(() => world.stop());

const isPassedOn = ([name]) => /^creto-|^content-type/.test(name);

/** `lie` gets the path and body of a request, and the true answer. `redirect` changes a path. */
async function startLiar(url) {
  const liar = { requests: [], lie: undefined };
  const server = createServer(async (incoming, response) => {
    try {
      const { method } = incoming;
      const headers = Object.fromEntries(Object.entries(incoming.headers).filter(isPassedOn));
      const body = method === "POST" ? Buffer.concat(await incoming.toArray()) : undefined;
      const request = `${decodeURIComponent(incoming.url)} ${body ?? ""}`;
      liar.requests.push(request);
      const path = liar.redirect?.(incoming.url) ?? incoming.url;
      const answer = await forward(url + path, { method, headers, body });
      const { text } = answer;
      const kept = [...answer.headers].filter(isPassedOn);
      response.writeHead(answer.status, kept.flat()).end(liar.lie?.(request, text) || text);
    } catch {
      response.destroy();
    }
  });
  await once(server.listen(takePort(), "127.0.0.1"), "listening");
  after(() => server.close().closeAllConnections());
  return Object.assign(liar, { url: `http://127.0.0.1:${server.address().port}` });
}

const [creto, evm] = [await startLiar(world.api), await startLiar(chain.url)];
const running = [];
afterEach(() => {
  for (const attestor of running.splice(0)) attestor.close();
  [creto.lie, creto.redirect, evm.lie] = [];
});

let serial = 0;
const newBridge = (more) => world.newBridge({ file: `${++serial}.json`, ...more });
const entryOf = ({ account, address }) => ({ account, address });

async function open(bridge, member = a, folder = `${++serial}.state`) {
  const options = { ...member.options, api: creto.url, rpc: evm.url, state: world.path(folder) };
  running.push(await RunningAttestor.open(bridge.id, options));
  return running.at(-1);
}

async function round(attestor) {
  const { value, error } = await capture(() => attestor.round());
  assert.ifError(error);
  return value;
}

const runUntil = (attestor, what, condition) =>
  until(what, async () => condition(await round(attestor)));
const catchUp = (attestor) =>
  runUntil(attestor, "it has caught up", (hasMore) => !hasMore && attestor.failures.size === 0);

async function submit({ key }, operations) {
  assert.equal((await client.submit(await client.sign(key, operations))).result, "ok");
}

const callOf = (bridge, name, parts, fuel) => {
  const input = hexToBytes(concatHex(parts));
  return { op: "call", contract: bridge.id, function: name, input, fuel };
};

async function send(bridge, count = 1) {
  const caller = `0x${admin.account}`;
  const next = () => ({ caller, id: word(++serial), receiver, data: "0x2a" });
  const messages = Array.from({ length: count }, next);
  const calls = messages.map(({ id, data }) => callOf(bridge, "send", [id, receiver, data], 2e5));
  while (calls.length > 0) await submit(admin, calls.splice(0, 20));
  return messages;
}

async function signAs(members, { inbox }, message) {
  const sorted = members.toSorted((x, y) => (x.address < y.address ? -1 : 1));
  const data = inbox.typedData(1n, message);
  return concatHex(await Promise.all(sorted.map(({ evmKey }) => evmKey.signTypedData(data))));
}

async function consume(bridge, message) {
  const args = [message.caller, message.id, message.data, await signAs([b, c, d], bridge, message)];
  const data = encodeFunctionData({ abi: artifact("Inbox").abi, functionName: "consume", args });
  await chain.ask("eth_sendTransaction", { from: receiver, to: bridge.inbox.address, data });
  await chain.mine();
}

function reportTaken(bridge, messages, members) {
  const names = messages.flatMap(({ caller, id }) => [caller, id]);
  return Promise.all(members.map((each) => submit(each, [callOf(bridge, "taken", names, 2e6)])));
}

async function hasSigned(bridge, message) {
  return (await bridge.signaturesOf(message)).includes(await signAs([a], bridge, message));
}

// ---- a lying node of Creto ----

test("a false chain, filter or set does not count, and neither does an old one", async (t) => {
  const probe = await chain.evm.deploy(payer, "Probe", []);
  const watched = `0x${"77".repeat(20)}`;
  const watch = [`${watched}:Ping(uint256 indexed number, bytes data)`];
  const bridge = await newBridge({ watch, depth: "3" });
  creto.lie = (_, text) =>
    text
      .replace(watched, probe.toLowerCase())
      .replace(/(?<=depth\\":)3/, "0")
      .replace(d.address, e.address);
  const attestor = await open(bridge);
  const seen = attestor.self.bridge;
  assert.match((await seen.get("chain")).value, /"depth":0/);
  assert.equal(seen.chain.depth, 3);
  assert.equal((await seen.json("set/1"))[3].address, d.address);
  await chain.evm.write(payer, ["Probe", probe], "ping", [1, 1, "0x"]);
  await chain.mine(4);
  await catchUp(attestor);
  assert.equal((await world.records(bridge.id, "votes")).size, 0);

  const old = await client.recordReceipt(`${bridge.id}/set`);
  await world.call(bridge.id, "configure", { attestors: [a, b, c, e].map(entryOf) });
  await until("it has the new set", async () => (await seen.json("set")) === 2);
  creto.lie = (request) => request.startsWith("/v1/receipts/") && old;
  t.mock.timers.enable({ apis: ["Date"], now: Date.now() + 61_000 });
  await assert.rejects(seen.json("set"), /older version of set/);
  t.mock.timers.tick(600_000);
  await assert.rejects(seen.proven("set"), /over 10 minutes old/);
});

test("an anchor needs the certificate of its epoch", async () => {
  const bridge = await newBridge();
  const trusted = JSON.parse(readFileSync(a.options.trust)).epoch;
  await until("an epoch ends", async () => (await bridge.originOf("latest"))?.epoch > trusted);
  const { epoch, origin, commit_digest } = await bridge.originOf("latest");
  const anchor = ownMessage(OWN.anchor, epoch, `0x${origin}`);
  await world.call(bridge.id, "anchor", { epoch });
  const falsify = (text, hash) => text.replace(hash, word(0xbad).slice(2));
  creto.lie = (_, text) => falsify(falsify(text, origin), commit_digest);
  const attestor = await open(bridge);
  await runUntil(attestor, "it refuses", async () => {
    assert.deepEqual(await bridge.signaturesOf(anchor), []);
    return /no node of Creto proves it/.test(attestor.failures.get("message"));
  });
  creto.lie = (_, text) => falsify(text, origin);
  await runUntil(attestor, "it signs the true origin", () => hasSigned(bridge, anchor));
  const again = await open(bridge);
  await catchUp(again);
  assert.equal(again.metrics().find(([name]) => name === "signatures_total")[1], 0);
});

test("a message with a false receipt is not signed, and holds up no other", async () => {
  const bridge = await newBridge();
  const [bad, good] = await send(bridge, 2);
  const other = await client.recordReceipt(`${bridge.id}/out/${nameOf(good)}`);
  creto.lie = (request) =>
    /^\/v1\/receipts/.test(request) && request.includes(nameOf(bad)) && other;
  const attestor = await open(bridge, a, "bad.state");
  await runUntil(attestor, "the other is signed", () => hasSigned(bridge, good));
  assert.match(attestor.failures.get("message"), new RegExp(`^${nameOf(bad)}: `));
  assert.deepEqual(await bridge.signaturesOf(bad), []);
  creto.lie = undefined;
  await catchUp(await open(bridge, a, "bad.state"));
  assert.ok(await hasSigned(bridge, bad));
});

test("an invented recovery only delays an attestor", async () => {
  const bridge = await newBridge();
  const [attestor, [message]] = [await open(bridge), await send(bridge)];
  await until("an epoch ends", () => bridge.originOf("latest"));
  const inNextEra = (text) => text.replace(/"epoch":\d+/, '"epoch":1000000000');
  creto.redirect = (path) => path.replace("/epochs/1000000000", "/epochs/latest");
  for (const falsified of [/^\/v1\/(node\/status|epochs)/, /^\/v1\/node\/status/]) {
    creto.lie = (request, text) => falsified.test(request) && inNextEra(text);
    await round(attestor);
    assert.match(attestor.failures.get("signatures"), /does not prove the recovery/);
  }
  assert.deepEqual(await bridge.signaturesOf(message), []);
  creto.lie = undefined;
  await runUntil(attestor, "it signs", () => hasSigned(bridge, message));
});

// ---- what the inbox has taken ----

test("no false answer, reorganisation or false report drops a message", async () => {
  const bridge = await newBridge();
  const [denied, undone, closed, taken] = await send(bridge, 4);
  await reportTaken(bridge, [closed], [b, c, d]);
  await reportTaken(bridge, [denied, undone, taken], [b, c]);
  await consume(bridge, taken);
  const snapshot = await chain.ask("evm_snapshot");
  await consume(bridge, undone);
  const about = IS_TAKEN + nameOf(denied).replace("/", "");
  evm.lie = (request, text) => request.includes(about) && text.replace(word(0), word(1));
  const attestor = await open(bridge);
  for (let i = 0; i < 20; i++) await round(attestor);
  const listOpen = async () => [...(await world.records(bridge.id, "open")).keys()];
  assert.deepEqual(await listOpen(), [denied, undone, taken].map(nameOf));
  assert.ok(!(await hasSigned(bridge, denied)));

  evm.lie = undefined;
  await chain.ask("evm_revert", snapshot);
  await chain.mine(8);
  await runUntil(attestor, "one is reported", async () => (await listOpen()).length < 3);
  assert.deepEqual(await listOpen(), [denied, undone].map(nameOf));
  for (const message of [denied, undone, closed])
    await runUntil(attestor, `${message.id} is signed`, () => hasSigned(bridge, message));
  assert.ok(!(await hasSigned(bridge, taken)));
});

/** The requests to both nodes, until an earlier message is signed and nothing is left. */
async function countStart(bridge, folder) {
  const [message] = await send(bridge);
  [creto.requests, evm.requests] = [[], []];
  const attestor = await open(bridge, a, folder);
  await catchUp(attestor);
  attestor.close();
  const requests = [...creto.requests, ...evm.requests];
  assert.ok(await hasSigned(bridge, message));
  return { all: requests.length, asked: requests.filter((each) => each.includes(IS_TAKEN)).length };
}

variant("a start needs at most twice the requests at ten times the age", async (t) => {
  const counts = [];
  for (const age of [4, 40]) {
    const bridge = await newBridge();
    const messages = await send(bridge, age);
    for (const message of messages) await consume(bridge, message);
    await reportTaken(bridge, messages, [b, c, d]);
    const folder = `age${age}.state`;
    counts.push({
      new: await countStart(bridge, folder),
      restarted: await countStart(bridge, folder),
    });
  }
  t.diagnostic(JSON.stringify(counts));
  const [young, old] = counts;
  for (const kind of ["new", "restarted"]) {
    assert.ok(old[kind].all <= 2 * young[kind].all, kind);
    assert.ok(old[kind].asked <= 4, kind);
  }
});

variant("on a bridge of 0.4.0, old messages hold up neither new ones nor a restart", async () => {
  const attestors = [a, b, c, d].map(entryOf);
  const input = JSON.stringify({
    chain: (await newBridge()).chain,
    attestors,
    allow: [admin.account],
  });
  const module = readFileSync(releasedModule("attestors"));
  const { contract } = await client.deploy(admin.key, module, { input });
  const bridge = await Bridge.open(contract, world.options);
  const messages = await send(bridge, 20);
  for (const message of messages.slice(0, -1)) await consume(bridge, message);
  const sentAt = (await chainOf(client)).commit;
  await until("they are old", async () => (await chainOf(client)).commit > sentAt + 1);

  creto.lie = (request) => /^\/v1\/state\?prefix=\w+\/out\//.test(request) && "no list";
  const attestor = await open(bridge, a, "released.state");
  await round(attestor);
  const [fresh] = await send(bridge);
  await runUntil(attestor, "the new one is signed", () => hasSigned(bridge, fresh));
  assert.ok(!(await hasSigned(bridge, messages.at(-1))));
  creto.lie = undefined;
  await catchUp(attestor);
  attestor.close();
  assert.ok(await hasSigned(bridge, messages.at(-1)));
  assert.ok((await countStart(bridge, "released.state")).asked <= 4);
});

test("a walk reads each page at a recent commit, and then begins again", async () => {
  const names = Array.from({ length: 1002 }, (_, i) => `${1000 + i}`);
  const puts = names.map((name) => ({ op: "put", key: `plain/out/${name}`, value: "" }));
  const walk = new Walk({ id: "plain", client }, "out");
  const step = async (count) => walk.step(count, (await chainOf(client)).commit);
  await submit(admin, puts.slice(0, -1));
  const first = await step(1000);
  await submit(admin, puts.slice(-1));
  const { version } = await client.get(puts.at(-1).key);
  assert.deepEqual([...first, ...(await walk.step(1000, version))], names);
  assert.deepEqual([walk.isOver, await step(1)], [true, ["1000"]]);
});

test("the journal has at most two files", async () => {
  const folder = world.path("journal.state");
  const progress = new Progress(folder, "bridge");
  for (const commit of [1, 2, 3]) {
    progress.note([{ key: "out/1", commit }]);
    const { size } = statSync(`${folder}/signed.jsonl`);
    truncateSync(`${folder}/signed.jsonl`, 64 << 20);
    progress.note([]);
    truncateSync(`${folder}/signed.old.jsonl`, size);
  }
  progress.note([{ key: "out/2", commit: 4 }]);
  const commits = [];
  for await (const { commit } of progress.entries()) commits.push(commit);
  assert.deepEqual([commits, readdirSync(folder).length], [[3, 4], 2]);
});

// ---- the operator ----

async function newTroubledBridge() {
  const bridge = await newBridge();
  const [waiting, taken] = await send(bridge, 2);
  await consume(bridge, taken);
  await world.call(bridge.id, "configure", { attestors: [a, b, c, e].map(entryOf) });
  for (const [event, member] of [a, b].entries())
    await world.call(bridge.id, "attest", { transaction: word(7), position: 0, event }, member);
  const forged = [
    waiting.caller,
    waiting.id,
    "0x0100000000000000",
    await signAs([e], bridge, waiting),
  ];
  await submit(b, [callOf(bridge, "sign", forged, 25e4)]);
  await bridge.inbox.write(payer, "stop", [await signAs([a, b], bridge, ownMessage(OWN.stop, 0))]);
  const attestor = await open(bridge);
  await runUntil(attestor, "a has signed", () => hasSigned(bridge, waiting));
  return { bridge, attestor, waiting };
}

variant("status names what waits, and for whom", async () => {
  const { bridge, waiting } = await newTroubledBridge();
  await submit(admin, [{ op: "transfer", to: a.account, amount: 7n }]);
  const status = (...more) =>
    runEvm("status", bridge.id, "--api", world.api, "--rpc", evm.url, more);
  const addresses = (...members) => members.map(({ address }) => address);
  const found = JSON.parse((await status("--json")).stdout);
  const [[vote], [message, set]] = [found.open_votes, found.unsigned_messages];
  assert.deepEqual([found.inbox.set, found.inbox.stopped, found.set.state], [1, true, "waiting"]);
  assert.deepEqual(
    found.attestors.map((each) => each.key_proven),
    [true, false, false, false],
  );
  assert.equal(found.attestors[0].balance, "7");
  assert.deepEqual([vote.votes, vote.differ, vote.missing], [2, true, addresses(c, e)]);
  assert.deepEqual([message.message, message.missing], [nameOf(waiting), addresses(b, c, d)]);
  assert.deepEqual([set.message, set.signatures], [nameOf(ownMessage(OWN.set, 2)), 0]);
  assert.ok(vote.since_ms >= message.since_ms && message.since_ms > 0);
  const { stdout } = await status();
  for (const text of ["STOPPED", "UNPROVEN", `not voted: ${e.address}`, `not signed: ${d.address}`])
    assert.ok(stdout.includes(text), text);

  for (const member of [b, c]) await round(await open(bridge, member));
  assert.match((await status()).stdout, /unsigned messages: 1\n {2}0{64}/);
  evm.lie = (request) => request.includes(IS_TAKEN) && "{}";
  const failed = await status();
  assert.deepEqual([failed.code, failed.stdout], [5, ""]);
});

test("the metrics are those of the alerts and of the guide", async (t) => {
  const { bridge, attestor } = await newTroubledBridge();
  const address = `127.0.0.1:${takePort()}`;
  const server = await serveMetrics(address, bridge.id, () => attestor.metrics());
  t.after(() => server.close().closeAllConnections());
  const scrape = async (...lines) => {
    await capture(() => attestor.survey());
    const text = await (await fetch(`http://${address}/metrics`)).text();
    const plain = text.replaceAll(`{bridge="${bridge.id}"}`, "");
    for (const line of lines) assert.ok(plain.includes(`\ncreto_evm_${line}\n`), line);
    return text;
  };
  const namesIn = (text) => [...new Set(text.match(/creto_evm_\w+/g))].sort();
  const read = (path) => readFileSync(new URL(`../../../${path}`, import.meta.url), "utf8");
  const served = namesIn(
    await scrape("inbox_stopped 1", "unproven_keys 3", "open_votes 1", "chosen_set 0"),
  );
  assert.deepEqual(namesIn(read("bridges/evm/attestor.md")), served);
  for (const name of namesIn(read("ops/prometheus/evm-alerts.yml")))
    assert.ok(served.includes(name), name);

  const set = await bridge.message(nameOf(ownMessage(OWN.set, 2)));
  const members = [a, b, c, e].map((each) => each.address);
  await bridge.inbox.write(payer, "chooseSet", [2, members, await signAs([b, c, d], bridge, set)]);
  creto.lie = () => "nothing";
  await scrape("chosen_set 2");
  assert.ok(attestor.failures.has("survey"));

  const codeWith = async (text) => (await runEvm("attest", bridge.id, "--metrics", text)).code;
  assert.equal(await codeWith(address), 1);
  for (const text of ["", "7091", "127.0.0.1:0", "127.0.0.1:65536", `http://${address}`])
    await assert.rejects(serveMetrics(text), { code: 2 });
});

variant(
  "a start outlasts a long update of its trust, and the next one continues there",
  async (t) => {
    const bridge = await newBridge();
    await world.creto("validator", "rotate", "--home", "node0");
    const changes = async () => (await client.read("/v1/committees?after=1")).changes;
    await until("the keys have changed", async () => (await changes()).length > 0);
    const isCertificate = (request) => request.includes("?full=1");
    async function readsCertificates() {
      creto.requests = [];
      (await open(bridge, a, "trust.state")).close();
      return creto.requests.some(isCertificate);
    }
    // The time for a receipt ends whenever a certificate is fetched.
    const [{ timeout }, waits] = [AbortSignal, []];
    t.mock.method(AbortSignal, "timeout", (ms) => {
      if (ms !== RECEIPT_MS) return timeout(ms);
      waits.push(new AbortController());
      return waits.at(-1).signal;
    });
    creto.lie = (request) => {
      if (isCertificate(request)) for (const wait of waits) wait.abort();
    };
    assert.ok(await readsCertificates());
    assert.ok(!(await readsCertificates()));
    const cache = world.path("trust.state/trust.cache");
    writeFileSync(cache, readFileSync(cache, "utf8").replaceAll("node0", "node1"));
    assert.ok(await readsCertificates());
  },
);

test("a start after a recovery lists what is lost, although no receipt passes", async () => {
  const node = (...words) => world.creto(words, "--home", "node0");
  const bridge = await newBridge();
  await world.stopNode();
  await node("backup", "new", "backup");
  await world.startNode();
  await assert.rejects(open({ id: admin.account }, a, "recovery.state"), { code: 3 });
  const [lost] = await send(bridge);
  const attestor = await open(bridge, a, "recovery.state");
  await catchUp(attestor);
  attestor.close();

  await world.stopNode();
  await node("repair", "--set-aside", "data", "--apply");
  await node("backup", "restore", "backup");
  for (const verb of ["new", "sign", "apply"]) await node("recover", verb, "manifest.json");
  await world.startNode();
  const { era } = await chainOf(world.client);
  await until(
    "the era has a certificate",
    async () => (await fetch(`${world.api}/v1/epochs/${era}`)).ok,
  );
  const { error, stdout } = await capture(() => open(bridge, a, "recovery.state"));
  assert.deepEqual([error.code, stdout], [8, `out/${nameOf(lost)}\n`]);
  await assert.rejects(open(bridge), /the trust file or the node of Creto has missed a recovery/);
});
