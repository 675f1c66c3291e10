// SPDX-License-Identifier: Apache-2.0
// The installed creto-evm between real nodes. It runs in the folder of tests/e2e/evm.sh, whose tests
// build on each other. Only with CR_EXHAUSTIVE=1 is each short command a process of its own.
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { once } from "node:events";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { connect } from "node:net";
import { pipeline } from "node:stream";
import { after, test } from "node:test";
import { createServer } from "node:tls";
import { promisify } from "node:util";
import { encodeFunctionData, keccak256, numberToHex } from "viem";
import { Client } from "../dist/bridges/evm/src/creto.js";
import { artifact } from "../dist/bridges/evm/src/evm.js";
import { Inbox } from "../dist/bridges/evm/src/inbox.js";
import { kill, start, startChain, takePort, until } from "./chain.js";
import { runEvm } from "./commands.js";
import { startProxy } from "./proxy.js";
import { IS_EXHAUSTIVE, variant } from "./sample.js";

const [EVENTS, ROUNDS] = IS_EXHAUSTIVE ? [1000, 20] : [30, 5];
const PING = "Ping(uint256 indexed number, bytes data)";
const client = new Client(process.env.CRETO_API, { onWarning() {} });
const read = (path) => JSON.parse(readFileSync(path, "utf8"));
const run = async (program, ...words) =>
  (await promisify(execFile)(program, words.flat(), { maxBuffer: 1 << 28 })).stdout.trim();
const creto = (...words) => run("creto", ...words);
const failsWith = (attempt, code, stderr) => assert.rejects(attempt, { code, stderr });
const word = (number) => numberToHex(number, { size: 32 });

async function evmTool(...words) {
  if (IS_EXHAUSTIVE) return run("creto-evm", ...words);
  const outcome = await runEvm(...words);
  if (outcome.code !== 0) throw Object.assign(new Error(outcome.stderr), outcome);
  return outcome.stdout;
}

const chain = await startChain("anvil");
const proxy = startProxy(chain.url);
const attestors = new Map();
after(() => {
  attestors.forEach(kill);
  proxy.stop();
  chain.stop();
});
process.env.CRETO_EVM_RPC = chain.url;
const payer = await chain.fund();
writeFileSync("payer.evm", payer.secret, { mode: 0o600 });
const probe = ["Probe", await chain.evm.deploy(payer, "Probe", [])];

for (const name of "abcde") {
  await creto("key", "new", `${name}.key`);
  await creto("account", "register", "--key", `${name}.key`);
  writeFileSync(`${name}.json`, await evmTool("key", `${name}.evm`, "--key", `${name}.key`));
}
const members = (names) => [...names].flatMap((name) => ["--attestor", `${name}.json`]);

function attest(
  name,
  { bridge = "eth.json", rpc = name === "a" ? proxy.url : chain.url, more = [] } = {},
) {
  const words = [
    "attest",
    bridge,
    "--key",
    `${name}.key`,
    "--evm-key",
    `${name}.evm`,
    "--rpc",
    rpc,
  ];
  if (name === "b") words.push("--context", "network.json");
  const child = start("creto-evm", [...words, "--state", `${bridge}.${name}`, ...more], {
    stdio: "pipe",
  });
  Object.assign(child, { printed: "", logged: "", ended: once(child, "close") });
  child.stdout.on("data", (text) => (child.printed += text));
  child.stderr.on("data", (text) => (child.logged += text));
  attestors.set(name, child);
}

/** By the keys of their records: all that must arrive. */
const expected = new Map();

function expectEvent({ transactionHash, blockNumber, address, topics, data }, position, into) {
  const content = data.length > 2 + 2 * 2048 ? { data_keccak256: keccak256(data) } : { data };
  const event = { block: Number(blockNumber), address, topics, ...content };
  into.set(`${transactionHash}/${position}`, event);
}

async function ping(first, count, data = "0x2a", into = expected) {
  const { logs } = await chain.evm.write(payer, probe, "ping", [first, count, data]);
  for (const [position, log] of logs.entries()) expectEvent(log, position, into);
}

async function recordsOf(folder, bridge = "eth.json") {
  const [prefix, records] = [`${read(bridge).contract}/${folder}/`, new Map()];
  for await (const { key, value } of client.list(prefix))
    records.set(key.slice(prefix.length), value);
  return records;
}

async function expectArrivals() {
  await chain.mine(4);
  await until("the events arrive", async () => (await recordsOf("in")).size >= expected.size);
  const arrived = [...(await recordsOf("in"))].map(([name, value]) => [name, JSON.parse(value)]);
  assert.deepEqual(new Map(arrived), expected);
}

async function configure(...words) {
  await creto(
    "contract",
    "call",
    "eth.json",
    "configure",
    await evmTool("configuration", "eth.json", ...words),
  );
}

let inbox;

test("a bridge is deployed, unless Creto would refuse it", async () => {
  const words = ["new", "eth.json", "--payer", "payer.evm", "--watch", `${probe[1]}:${PING}`];
  const before = await chain.evm.block("latest");
  await failsWith(evmTool(words, members("abc")), 1, /4 to 32 attestors/);
  await failsWith(
    evmTool(words, members("abcd"), "--watch", `${probe[1]}:Transfer:value=1`),
    2,
    /indexed/,
  );
  assert.deepEqual(await chain.evm.block("latest"), before);
  inbox = await Inbox.open(chain.evm, (await evmTool(words, members("abcd"))).match(/0x\w+/)[0]);
  await failsWith(evmTool(words, members("abcd")), 7, /exists already/);
});

test("many events arrive once each, with a lying node, kills and a reorganisation", async () => {
  proxy.mode = "lying";
  for (const name of "abcd") attest(name);
  for (let round = 0; round < ROUNDS; round++) {
    await ping(50 * round, EVENTS / ROUNDS);
    if (round % 5 !== 4) continue;
    const name = "bcd"[round % 3];
    await until(`${name} votes`, () => attestors.get(name).logged.includes("event=voted"));
    kill(attestors.get(name));
    attest(name);
  }
  const snapshot = await chain.ask("evm_snapshot");
  await ping(5000, 5, "0xdead", new Map());
  await chain.mine(2);
  const final = (await chain.evm.block("finalized")).number;
  for (const name of "bcd") {
    const file = `eth.json.${name}/progress.json`;
    const hasSeen = () => existsSync(file) && Object.values(read(file).scanned)[0] === final;
    await until(`${name} has seen the branch`, hasSeen);
  }
  await chain.ask("evm_revert", snapshot);
  await ping(1000, 1, `0x${"ab".repeat(2048 - 64)}`);
  await ping(1001, 1, `0x${"ab".repeat(2048)}`);
  await expectArrivals();

  const lie = `0x${"99".repeat(32)}/0`;
  await until("the liar has voted", async () => (await recordsOf("votes")).has(lie));
  const events = (await creto("export")).match(/"name":"arrived"/g);
  assert.deepEqual([expected.size, events.length], [EVENTS + 2, EVENTS + 2]);
});

variant("answers that are huge, cut or late only delay an attestor", async () => {
  kill(attestors.get("d"));
  for (const mode of ["huge", "cut", "late"]) {
    Object.assign(proxy, { mode, served: 0 });
    if (mode === "huge") await ping(2000, 3);
    await chain.mine(4);
    await until(`the answer is ${mode}`, () => proxy.served > 0);
    assert.equal((await recordsOf("in")).size, EVENTS + 2);
  }
  proxy.mode = "true";
  await expectArrivals();
  assert.match(attestors.get("a").logged, /event=failed/);
  attest("d");
});

variant("a receipt of more than 10 MiB holds up no event", async () => {
  const data = encodeFunctionData({
    abi: artifact("Probe").abi,
    functionName: "flood",
    args: [2500, 36_000],
  });
  const [from] = await chain.ask("eth_accounts");
  const hash = await chain.ask("eth_sendTransaction", {
    from,
    to: probe[1],
    data,
    gas: "0xffffff",
  });
  await chain.mine();
  const { logs } = await chain.evm.receipt(hash);
  assert.equal(logs.length, 36_001);
  expectEvent(logs[0], 0, expected);
  await expectArrivals();
});

variant("an attestor says that it is in no set", async () => {
  attest("e");
  for (const text of ["is not in set 1", "without this account and EVM key"])
    await until(text, () => attestors.get("e").logged.includes(text));
  kill(attestors.get("e"));
});

test("CRETO_CA_FILE names the authority of a node", async (t) => {
  const request = "req -x509 -newkey ed25519 -nodes -subj /CN=node -keyout tls.key -out tls.crt";
  await run("openssl", request.split(" "), "-addext", "subjectAltName=IP:127.0.0.1");
  const [key, cert, port] = [readFileSync("tls.key"), readFileSync("tls.crt"), takePort()];
  const server = createServer({ key, cert }, (outer) => {
    const inner = connect(new URL(process.env.CRETO_API).port, "127.0.0.1");
    pipeline(outer, inner, outer, () => {});
  }).listen(port, "127.0.0.1");
  t.after(() => server.close());
  const words = ["configuration", "eth.json", "--api", `https://127.0.0.1:${port}`];
  await assert.rejects(evmTool(words), { stderr: /self-signed/ });
  await run("env", "CRETO_CA_FILE=tls.crt", "creto-evm", words);
});

const sending = (id, data) => ["send", "eth.json", payer.address, data, "--id", word(id)];
const consume = ({ caller, id, data, signatures }) =>
  inbox.write(payer, "consume", [caller, id, data, signatures]);

test("a message of a listed caller goes out once", async () => {
  await failsWith(evmTool(sending(1, "0x2a")), 1, /has not allowed this caller/);
  await configure("--caller", JSON.parse(await creto("account", "show", "--json")).id);
  const data = `0x${"2a".repeat(4096)}`;
  await failsWith(evmTool(sending(1, `${data}2a`)), 1, /at most 4,096 bytes/);
  await evmTool(sending(1, data));
  await failsWith(evmTool(sending(1, "0x2b")), 7, /another message/);
  await consume(JSON.parse(await evmTool(sending(1, data))));
  await failsWith(evmTool(sending(1, data)), 7, /taken this message already/);
});

test("an anchor has the origin of an epoch", async () => {
  const [, epoch, origin] = (await evmTool("anchor", "eth.json", "--payer", "payer.evm")).match(
    /(\d+):(\w+)/,
  );
  assert.equal(origin, (await client.read(`/v1/epochs/${epoch}`)).origin);
  assert.deepEqual(await inbox.read("lastAnchor"), [1n, BigInt(epoch), `0x${origin}`]);
});

variant("an anchor that was asked for too early is signed when its epoch comes", async () => {
  const epoch = (await client.read("/v1/epochs/latest")).epoch + 4;
  await creto("contract", "call", "eth.json", "anchor", JSON.stringify({ epoch }));
  const line = `/01${word(epoch).slice(4)} set=1`;
  await until("b has signed", () => attestors.get("b").logged.includes(line));
});

test("after a stop, a new set votes for open events and signs open messages", async () => {
  await evmTool(sending(2, "0x2a"));
  const stopping = (name) => [
    "stop",
    inbox.address,
    "--evm-key",
    `${name}.evm`,
    "--payer",
    "payer.evm",
  ];
  const { code, stdout } = await evmTool(stopping("a")).catch((error) => error);
  assert.equal(code, 5);
  assert.match(await evmTool(stopping("b"), stdout.trim().split(" ")), /^stopped/);

  for (const name of "ad") kill(attestors.get(name));
  await ping(3000, 1);
  await chain.mine(4);
  await until("two have voted", async () =>
    (await recordsOf("votes")).has([...expected.keys()].at(-1)),
  );
  await configure(members("bcde"));
  attest("e");
  await expectArrivals();

  attest("d");
  assert.match(await evmTool("set", "eth.json", "--payer", "payer.evm"), /^set 2 +in force from/);
  await chain.wait(86_400);
  await consume(JSON.parse(await evmTool(sending(2, "0x2a"))));
});

test("an attestor stops when a final block changes, and lists its votes", async () => {
  const [snapshot, lost] = [await chain.ask("evm_snapshot"), new Map()];
  for (const name of "acde") kill(attestors.get(name));
  await ping(4000, 2, "0x2a", lost);
  await chain.mine(4);
  await until("b has voted", async () => (await recordsOf("votes")).has([...lost.keys()][1]));
  await chain.ask("evm_revert", snapshot);
  await chain.wait(100);
  await chain.mine(8);
  for (const attempt of ["first", "after a restart"]) {
    if (attempt !== "first") attest("b");
    assert.deepEqual(await attestors.get("b").ended, [8, null], attempt);
    assert.equal(
      attestors.get("b").printed,
      [...lost.keys()].map((name) => `in/${name}\n`).join(""),
    );
  }
});

variant("a group deploys a bridge to hardhat, with a pinned depth", async (t) => {
  const other = await startChain("hardhat");
  t.after(other.stop);
  await other.fund(payer.secret);
  const token = ["DemoToken", await other.evm.deploy(payer, "DemoToken", [100n, 0n])];
  const [vault, rpc] = [read("a.json").address, other.url];
  await failsWith(evmTool(sending(3, "0x2a"), "--rpc", rpc), 2, /another chain/);

  const group = ["--threshold", "1", "--member", "client.key", "--json"];
  writeFileSync("board.json", await creto("group", "id", group));
  await creto("group", "new", group);
  const watch = ["--watch", `${token[1]}:Transfer:to=${vault}`, "--depth", "1"];
  await evmTool(
    "new",
    "hh.json",
    "--payer",
    "payer.evm",
    "--rpc",
    rpc,
    "--as",
    "board.json",
    watch,
    members("abcd"),
  );
  const id = (await creto("contract", "list")).split("\n").at(-1).slice(0, 64);
  const { owner } = JSON.parse(await creto("contract", "show", id, "--out", "hh.json", "--json"));
  assert.equal(owner, read("board.json").id);

  for (const name of "acd") attest(name, { bridge: "hh.json", rpc });
  await other.evm.write(payer, token, "transfer", [payer.address, 1n]);
  const { transactionHash } = await other.evm.write(payer, token, "transfer", [vault, 7n]);
  await other.mine();
  await until("the payment arrives", async () => (await recordsOf("in", "hh.json")).size > 0);
  const [[name, event], ...more] = await recordsOf("in", "hh.json");
  assert.deepEqual([name, JSON.parse(event).data, more], [`${transactionHash}/0`, word(7), []]);
  for (const name of "acd") kill(attestors.get(name));
});

variant("an attestor stops after a recovery of Creto, and lists its lost signatures", async () => {
  const localnet = (verb) => creto("localnet", verb, "--home", ".");
  const node = (...words) => creto(...words, "--home", "node0");
  await localnet("down");
  await node("backup", "new", "backup");
  await localnet("up");
  attest("b", { more: ["--resume"] });
  await failsWith(evmTool(sending(4, "0x2a"), "--timeout", "0"), 5, /too few attestors/);
  await until("b has signed", () =>
    attestors.get("b").logged.includes(`${word(4).slice(2)} set=2`),
  );

  await localnet("down");
  await node("repair", "--set-aside", "data", "--apply");
  await node("backup", "restore", "backup");
  for (const verb of ["new", "sign", "apply"]) await node("recover", verb, "manifest.json");
  await localnet("up");
  assert.deepEqual(await attestors.get("b").ended, [8, null]);
  assert.match(attestors.get("b").printed, new RegExp(`^out/\\w{64}/${word(4).slice(2)}\n$`));
});
