// SPDX-License-Identifier: Apache-2.0
// Each command that pays meets each fault of a node. What it says is true, and when it is repeated
// until it succeeds, it has paid once. Without CR_EXHAUSTIVE=1, only `deposit` and `stop` meet all.
import assert from "node:assert/strict";
import { once } from "node:events";
import { readdirSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { after, afterEach, test } from "node:test";
import { fileURLToPath } from "node:url";
import {
  getContractAddress,
  keccak256,
  parseTransaction,
  toFunctionSelector,
  toHex,
  zeroHash,
} from "viem";
import { Bridge, nameOf } from "../dist/bridges/evm/src/bridge.js";
import { Client, OutcomeOpen } from "../dist/bridges/evm/src/creto.js";
import { Evm } from "../dist/bridges/evm/src/evm.js";
import { OWN, ownMessage } from "../dist/bridges/evm/src/inbox.js";
import { store } from "../dist/bridges/evm/src/sets.js";
import { kill, start, takePort, until } from "./chain.js";
import { runEscrow, runEvm } from "./commands.js";
import { exits, newDeal, newInbox, SENDER } from "./deals.js";
import { World } from "./world.js";

const [SEND, RECEIPT] = ["eth_sendRawTransaction", "eth_getTransactionReceipt"];
const GWEI = 10n ** 9n;
const world = await World.start({ epochRounds: 20 });
const { chain, payer, members, options } = world;
const { evm, ask } = chain;
const bridge = await world.newBridge();
const seller = members.a.address;

/** Does the work of the attestors. */
async function signInCreto(name) {
  const message = await bridge.message(nameOf(name));
  const sign = async (member) => {
    const signature = await member.evmKey.signTypedData(bridge.inbox.typedData(1n, message));
    await store({ ...member, bridge }, { set: 1n }, [{ message, signature }]);
  };
  if (!(await bridge.collect(message))) await Promise.all(Object.values(members).map(sign));
}

// ---- a node whose answers come from `rules`, by method; "*" stands for the others ----

const [THROTTLED, LOST] = [Symbol("429"), Symbol("no answer")];
let rules = {};
let sent = [];

async function answer({ method, params = [] }) {
  const data = params[0]?.data;
  if (data?.startsWith(toFunctionSelector("isTaken(bytes32,bytes32)")))
    await signInCreto({ caller: `0x${data.slice(10, 74)}`, id: `0x${data.slice(74)}` });
  if (method === SEND) sent.push(params[0]);
  if (method === "eth_maxPriorityFeePerGas") return toHex(GWEI); // that of anvil follows its blocks
  if (method === "eth_gasPrice" && !rules[method]) return toHex(GWEI);
  const rule = rules[method] ?? rules["*"];
  return rule ? rule(...params) : ask(method, ...params);
}

const port = takePort();
const server = createServer(async (incoming, response) => {
  const request = JSON.parse(Buffer.concat(await incoming.toArray()));
  const reply = await answer(request).then(
    (result) => ({ result }),
    (error) => ({ error: error.walk?.() ?? { code: -32000, message: error.message } }),
  );
  if (reply.result === LOST) response.destroy();
  else if (reply.result === THROTTLED) response.writeHead(429).end();
  else response.end(JSON.stringify({ id: request.id, ...reply }));
}).listen(port, "127.0.0.1");

after(() => {
  server.close().closeAllConnections();
  return world.stop();
});
afterEach(async () => {
  [rules, sent] = [{}, []];
  await ask("evm_setAutomine", true);
});

async function include(bytes) {
  const hash = await ask(SEND, bytes);
  await until("it is in a block", () => ask(RECEIPT, hash));
  return hash;
}

const changed = (bytes, change) => {
  const { r, s, v, yParity, ...fields } = parseTransaction(bytes);
  return payer.signTransaction({ ...fields, ...change });
};

/** Answers as the chain was at that block. */
function laggingAt(block) {
  const at = (tag = "latest") => {
    if (!tag.startsWith("0x")) return block;
    if (BigInt(tag) > BigInt(block)) throw new Error("header not found");
    return tag;
  };
  const ofState = ["eth_call", "eth_estimateGas", "eth_getTransactionCount"].map((method) => [
    method,
    (what, tag) => ask(method, what, at(tag)),
  ]);
  return {
    ...Object.fromEntries(ofState),
    eth_blockNumber: () => block,
    eth_getBlockByNumber: (tag, isWhole) => ask("eth_getBlockByNumber", at(tag), isWhole),
    eth_getTransactionByHash: () => null,
    [RECEIPT]: () => null,
  };
}

// ---- the commands: their words, and whether the chain has what they have printed ----

const rpc = ["--rpc", `http://127.0.0.1:${port}`];
const [api, key] = [
  ["--api", world.api],
  ["--key", options.key],
];
const ofBridge = (words, isTrue) => ({
  program: "../dist/bridges/evm/src/main.js",
  words: [words, "--payer", options.payer, rpc].flat(2),
  run(...more) {
    return runEvm(this.words, more);
  },
  isTrue,
});
const ofEscrow = (words, isTrue) => ({
  program: "../example/escrow.js",
  words: [options.payer, words, rpc].flat(),
  run(...more) {
    return runEscrow(this.words, more);
  },
  isTrue,
});

const inbox = await newInbox(world);
const token = ["DemoToken", await evm.deploy(payer, "DemoToken", [10_000n, 0n])];
const escrow = await evm.deploy(payer, "Escrow", [token[1], inbox.address, SENDER, 10_000n]);
await evm.write(payer, token, "approve", [escrow, 10_000n]);

async function gains(address) {
  const before = await evm.read(token, "balanceOf", [address]);
  return async () => (await evm.read(token, "balanceOf", [address])) === before + 5n;
}

let bridges = 0;
const COMMANDS = {
  deposit: async () =>
    ofEscrow(["deposit", escrow, seller, 5, SENDER.slice(2), "--unchecked"], await gains(escrow)),

  async stop() {
    const open = await newInbox(world);
    const first = await members.a.evmKey.signTypedData(open.typedData(1n, ownMessage(OWN.stop, 0)));
    const words = ["stop", open.address, "--evm-key", world.path("b.evm"), "--signature", first];
    return ofBridge(words, async () => (await open.sets()).stops === 1);
  },

  pay: async () => ofEscrow(["pay", token[1], seller, 5], await gains(seller)),

  deploy: () =>
    ofEscrow(
      ["deploy", token[1], inbox.address, SENDER.slice(2), 7],
      async (address) => (await evm.read(["Escrow", address], "dailyLimit")) === 7n,
    ),

  async settle() {
    const { file } = await newDeal(world, { inbox, escrow }, seller, 5);
    return ofEscrow(["settle", file], await gains(seller));
  },

  new() {
    const attestors = Object.values(members).flatMap(({ file }) => ["--attestor", file]);
    return ofBridge(["new", world.path(`${++bridges}.json`), attestors, api, key], async (text) => {
      const [, address, , contract] = text.split(/\s+/);
      const { value } = await world.client.get(`${contract}/chain`);
      return (
        JSON.parse(value).inbox === address &&
        (await ask("eth_getCode", address, "latest")) !== "0x"
      );
    });
  },

  async anchor() {
    const last = () => bridge.inbox.read("lastAnchor");
    const [, before] = await last();
    await until("an epoch ends", async () => (await bridge.originOf("latest"))?.epoch > before);
    return ofBridge(["anchor", bridge.id, api, key], async (text) => {
      const [, epoch, origin] = await last();
      return text.startsWith(`${epoch}:${origin.slice(2)}  in block`);
    });
  },

  async set() {
    const attestors = Object.values(members).map(({ account, address }) => ({ account, address }));
    await world.call(bridge.id, "configure", { attestors });
    const number = BigInt(await bridge.json("set"));
    await signInCreto(ownMessage(OWN.set, number));
    const isChosen = async () => (await bridge.inbox.sets()).nextNumber === number;
    return ofBridge(["set", bridge.id, api], isChosen);
  },
};

// ---- the faults: the exit code, and what happens when the transaction reaches the node ----

let child;
const FAULTS = {
  429: [5, (bytes) => include(bytes).then(() => ({ "*": () => THROTTLED }))],
  "a lost answer": [0, (bytes) => include(bytes).then(() => ({ [SEND]: () => LOST }))],
  "a null receipt": [5, (bytes) => include(bytes).then(() => ({ [RECEIPT]: () => null }))],
  "a drop": [5, () => ({})],
  "a replacement": [1, (bytes) => replace(bytes, { to: payer.address, data: "0x" })],
  "a wallet's higher fee": [0, (bytes) => replace(bytes, { maxFeePerGas: 99n * GWEI })],
  "a revert": [1, revert],
  "a lagging back end": [5, lag],
  "a reorganisation": [5, reorganise],
  "a kill": [null, (bytes) => include(bytes).then(() => kill(child))],
};

async function replace(bytes, change) {
  await include(await changed(bytes, change));
  await chain.mine(5);
}

/** For one block, the contract is another one, or the address of the new one is taken. */
async function revert(bytes) {
  const { nonce, to } = parseTransaction(bytes);
  const address = to ?? getContractAddress({ from: payer.address, nonce });
  const code = await ask("eth_getCode", address, "latest");
  await ask("anvil_setCode", address, "0x600080fd");
  await include(bytes);
  await ask("anvil_setCode", address, code);
}

async function lag(bytes) {
  const block = await ask("eth_blockNumber");
  await include(bytes);
  return laggingAt(block);
}

/** Some answers are still those of the lost branch. */
async function reorganise(bytes) {
  const snapshot = await ask("evm_snapshot");
  const receipt = await ask(RECEIPT, await include(bytes));
  const count = await ask("eth_getTransactionCount", payer.address, "latest");
  await ask("evm_revert", snapshot);
  await chain.mine();
  return { [RECEIPT]: () => receipt, eth_getTransactionCount: () => count };
}

function arm(happen) {
  rules[SEND] = async (bytes) => {
    rules = { [SEND]: (each) => keccak256(each), ...(await happen(bytes)) };
    return rules[SEND](bytes);
  };
}

const nonceNow = () => evm.reader.getTransactionCount(payer);
const keptFiles = () => readdirSync(world.path("creto/evm"));

async function cross(command, [code, happen]) {
  const nonce = await nonceNow();
  let output;
  arm(happen);
  if (code === null) {
    const program = fileURLToPath(new URL(command.program, import.meta.url));
    child = start(process.execPath, [program, ...command.words]);
    assert.deepEqual(await once(child, "exit"), [null, "SIGKILL"]);
  } else {
    const first = await command.run("--timeout", 0);
    output = await exits(code, first, code === 0 ? /./ : new RegExp(keccak256(sent[0] ?? "0x")));
  }
  if (code === 5) await exits(5, command.run("--timeout", 0));
  await new Promise(setImmediate); // the fault has set its rules
  rules = {};
  if (code !== 0) output = await exits(0, command.run());
  assert.ok(await command.isTrue(output));
  assert.equal(await nonceNow(), nonce + (code === 1 ? 2 : 1));
  assert.deepEqual(keptFiles(), []);
}

for (const [i, [name, prepare]] of Object.entries(COMMANDS).entries()) {
  for (const [j, [cause, fault]] of Object.entries(FAULTS).entries()) {
    if (process.env.CR_EXHAUSTIVE === "1" || i < 2 || j === 0 || j === i)
      test(`${name} meets ${cause}`, async () => cross(await prepare(), fault));
  }
}

// ---- single situations ----

test("one run outlasts a drop and answers with 429", async () => {
  const deposit = await COMMANDS.deposit();
  let refusals = 3;
  rules[SEND] = (bytes) => (sent.length === 1 ? keccak256(bytes) : include(bytes));
  rules[RECEIPT] = (hash) => (refusals-- > 0 ? THROTTLED : ask(RECEIPT, hash));
  await exits(0, deposit.run());
  assert.ok(await deposit.isTrue());
});

test("an event is named by its position, whatever the node's index is", async () => {
  rules[RECEIPT] = async (hash) => {
    const receipt = await ask(RECEIPT, hash);
    for (const log of receipt?.logs ?? []) log.logIndex = null;
    return receipt;
  };
  await exits(0, (await COMMANDS.deposit()).run(), /\/1$/);
});

test("new tells a busy node from one without final blocks", async () => {
  for (const [text, code, advice] of [
    ["rate limit exceeded", 5, /same command again/],
    ["Unknown block", 2, /give --depth/],
  ]) {
    rules.eth_getBlockByNumber = (tag) =>
      tag === "finalized"
        ? Promise.reject(new Error(text))
        : ask("eth_getBlockByNumber", tag, false);
    await exits(code, COMMANDS.new().run(), advice);
  }
});

test("an old nonce does not pass off an equal payment as this one", async () => {
  await evm.write(payer, token, "transfer", [seller, 1n]); // a first payment needs more gas
  const [nonce, fees] = [await nonceNow(), ["--max-fee", 9, "--tip", 1]];
  await exits(0, (await COMMANDS.pay()).run(...fees));
  const again = await COMMANDS.pay();
  rules.eth_getTransactionCount = (address, tag) =>
    tag === "pending" ? toHex(nonce) : ask("eth_getTransactionCount", address, tag);
  await exits(0, again.run(...fees));
  assert.ok(await again.isTrue());
});

test("the offer reaches the node's price, even if the node suggests a lower tip", async () => {
  const pay = await COMMANDS.pay();
  const { baseFeePerGas: base } = await evm.reader.getBlock();
  rules.eth_gasPrice = () => toHex(base + 30n * GWEI);
  await exits(0, pay.run());
  assert.equal(parseTransaction(sent[0]).maxPriorityFeePerGas, 30n * GWEI);
});

test("a stuck deposit gets a higher fee, and is paid once", async () => {
  const deposit = await COMMANDS.deposit();
  await ask("evm_setAutomine", false);
  await exits(5, deposit.run("--timeout", 0), /higher --tip/);
  await exits(5, deposit.run("--timeout", 0, "--tip", 50, "--nonce", 0), /keeps its nonce/);
  await chain.mine();
  await exits(0, deposit.run(), new RegExp(keccak256(sent.at(-1))));
  assert.equal(parseTransaction(sent.at(-1)).maxPriorityFeePerGas, 50n * GWEI);
  assert.ok(await deposit.isTrue());
});

for (const name of ["stop", "cancel"]) {
  test(`${name} takes the place of a stuck payment`, async () => {
    const [pay, stop, nonce] = [await COMMANDS.pay(), await COMMANDS.stop(), await nonceNow()];
    await ask("evm_setAutomine", false);
    await exits(5, pay.run("--timeout", 0, "--tip", 20));
    await exits(5, stop.run("--timeout", 0), new RegExp(`behind another; '--nonce ${nonce} `));
    const urgent = name === "stop" ? stop : ofBridge(["cancel"]);
    await exits(5, urgent.run("--nonce", nonce), /underpriced/);
    await exits(5, urgent.run("--nonce", nonce, "--tip", 50, "--timeout", 0), /in no block/);
    await chain.mine();
    await ask("evm_setAutomine", true);
    await exits(0, urgent.run("--nonce", nonce), /in block/);
    await exits(0, stop.run(), /^stopped/);
    assert.deepEqual([await stop.isTrue(), await pay.isTrue()], [true, false]);
    await exits(0, pay.run());
    assert.ok(await pay.isTrue());
  });
}

test("with --confirmations, a payment outlasts the loss of its block", async () => {
  const [pay, snapshot] = [await COMMANDS.pay(), await ask("evm_snapshot")];
  const run = (wanted) => pay.run("--timeout", 0, "--confirmations", wanted);
  rules[SEND] = include;
  await exits(5, run(2), /too few confirmations/);
  await ask("evm_revert", snapshot);
  await exits(5, run(2));
  await chain.mine();
  await exits(5, run("finalized"), /too few confirmations/);
  await exits(0, run(2));
  assert.ok(await pay.isTrue());
});

test("new and send submit the same bytes to Creto again", async (t) => {
  const { submit } = Client.prototype;
  const words = ["send", bridge.id, seller, "0x2a", "--id", zeroHash, api, key, rpc];
  const group = ["--threshold", "1", "--member", "client.key", "--json"];
  const { id } = JSON.parse(await world.creto("group", "id", group));
  await world.creto("group", "new", group);
  const [alone, proposed, nonce] = [COMMANDS.new(), COMMANDS.new(), await nonceNow()];
  for (const run of [() => alone.run(), () => proposed.run("--as", id), () => runEvm(words)]) {
    const ids = [];
    const { mock } = t.mock.method(Client.prototype, "submit", async function (transaction) {
      const outcome = await submit.call(this, transaction);
      if (!(transaction instanceof Uint8Array || transaction.proposal)) return outcome;
      if (ids.push(outcome.id) === 1) throw new OutcomeOpen(outcome, "the answer is lost");
      return outcome;
    });
    await exits(5, await run(), new RegExp(ids[0]));
    await exits(0, run());
    assert.equal(ids[1], ids[0]);
    mock.restore();
  }
  assert.equal(await nonceNow(), nonce + 2);
});

test("bad options and files send nothing", async () => {
  const [stop, pay] = [await COMMANDS.stop(), await COMMANDS.pay()];
  for (const words of ["--tip 1,5", "--tip 2 --max-fee 1", "--nonce 0", "--confirmations 0"])
    await exits(2, stop.run(...words.split(" ")), new RegExp(words.split(" ")[0]));
  await exits(1, stop.run("--max-fee", 999_999_999), /ether for gas/);
  assert.deepEqual(sent, []);

  rules[SEND] = () => LOST;
  await exits(5, pay.run("--timeout", 0));
  [rules, sent] = [{}, []];
  writeFileSync(world.path(`creto/evm/${keptFiles()[0]}`), "{");
  await exits(5, pay.run(), /may have paid/);
  assert.deepEqual(sent, []);
});

test("without a folder that can be written, commands work, and --nonce pays once", async (t) => {
  t.after(() => Object.assign(process.env, { XDG_STATE_HOME: world.folder }));
  process.env.XDG_STATE_HOME = options.payer;
  for (const name of ["stop", "deposit", "new"]) {
    const command = await COMMANDS[name]();
    const { code, stdout, stderr } = await command.run();
    assert.equal(code, 0, stderr);
    assert.match(stderr, /warning: cannot keep/);
    assert.ok(await command.isTrue(stdout));
  }
  const pay = await COMMANDS.pay();
  const nonce = await evm.reader.getTransactionCount(payer);
  rules[SEND] = () => LOST;
  await exits(5, pay.run("--timeout", 0), new RegExp(`only with --nonce ${nonce};`));
  rules = {};
  await exits(0, pay.run("--nonce", nonce));
  await exits(1, pay.run("--nonce", nonce), /is used/);
  assert.ok(await pay.isTrue());
});

test("a bridge opens without block 0, but not with another block 0", async () => {
  const opensWith = (first) => {
    rules.eth_getBlockByNumber = (tag, isWhole) =>
      tag === "0x0" ? first() : ask("eth_getBlockByNumber", tag, isWhole);
    return Bridge.open(bridge.id, { ...options, rpc: rpc[1] });
  };
  await opensWith(() => null);
  await opensWith(() => Promise.reject(new Error("pruned history unavailable")));
  const unpinned = { ...(await new Evm(rpc[1]).identity()), inbox: bridge.inbox.address };
  assert.equal(unpinned.first_block, undefined);
  await evm.checkChain(unpinned);
  await assert.rejects(
    opensWith(() => THROTTLED),
    { status: 429 },
  );
  await assert.rejects(
    opensWith(() => ({ number: "0x0", hash: zeroHash })),
    /another chain/,
  );
});

test("where gas is free, a key needs no ether", async () => {
  const stop = await COMMANDS.stop();
  await ask("anvil_setNextBlockBaseFeePerGas", "0x0");
  await ask("anvil_setBalance", payer.address, "0x0");
  await chain.mine();
  rules.eth_gasPrice = () => "0x0";
  await exits(0, stop.run());
  assert.equal(parseTransaction(sent[0]).type, "legacy");
  assert.ok(await stop.isTrue());
});
