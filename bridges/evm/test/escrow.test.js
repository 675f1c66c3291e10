// SPDX-License-Identifier: Apache-2.0
// creto-evm-escrow with unusual tokens, wrong set-ups and a busy limit, by the rules of Berlin.
import assert from "node:assert/strict";
import { after, test } from "node:test";
import { packaged } from "../dist/bridges/evm/src/evm.js";
import { OWN, ownMessage } from "../dist/bridges/evm/src/inbox.js";
import { runEvm } from "./commands.js";
import { exits, newDeal, newInbox, REFUND, RELEASE, SENDER, signAll, step } from "./deals.js";
import { deployReleased } from "./released.js";
import { IS_EXHAUSTIVE, variant } from "./sample.js";
import { World } from "./world.js";

const DAY = 86_400;
const STYLES = { reverts: 0, "returns nothing": 1, "returns false": 2 };
const world = await World.start({ hardfork: "berlin" });
after(() => world.stop());
const { chain, payer } = world;
const { evm } = chain;
const seller = (await world.newEvmKey("seller")).address;
const other = (await world.newEvmKey("other")).address;
const settle = ({ file }) => step(world, "other", "settle", file);

async function newMarket(style = 0) {
  const inbox = await newInbox(world);
  const token = await evm.deploy(payer, "OddToken", [10_000n, style]);
  return {
    inbox,
    token,
    escrow: await evm.deploy(payer, "Escrow", [token, inbox.address, SENDER, 100n]),
    tell: (name, ...args) => evm.write(payer, ["OddToken", token], name, args),
    balanceOf: (address) => evm.read(["OddToken", token], "balanceOf", [address]),
  };
}

for (const [name, style] of Object.entries(STYLES)) {
  test(`a token that ${name} pays once, after a pause or past its blocklist`, async () => {
    const market = await newMarket(style);
    const { token, escrow, tell, balanceOf } = market;
    await tell("approve", escrow, 1n);
    const paused = await newDeal(world, market, seller, 10);
    await tell("setPaused", true);
    await exits(1, settle(paused), /TokenRefused/);
    await exits(1, step(world, "payer", "pay", token, seller, 1), /refuses|returns false/);
    await tell("setPaused", false);
    await exits(0, settle(paused), new RegExp(`^10 to ${seller}`));
    if (!IS_EXHAUSTIVE && name !== "returns false") return;

    for (const [party, address, opponent, decision] of [
      ["seller", seller, "payer", RELEASE],
      ["payer", payer.address, "seller", REFUND],
    ]) {
      const deal = await newDeal(world, market, seller, 20, decision);
      const redirect = (by, to = other) => step(world, by, "redirect", escrow, deal.id, to);
      await tell("setBlocked", address, true);
      await exits(1, redirect("other"), /NotAParty/);
      await exits(1, redirect(party, escrow), /InvalidReceiver/);
      await exits(0, redirect(opponent));
      await exits(1, settle(deal), /can run 'redirect'/);
      await exits(0, redirect(party));
      await exits(0, settle(deal), new RegExp(`^20 to ${other}`));
      await tell("setBlocked", address, false);
      await exits(1, settle(deal), /NoSuchDeal/);
    }
    assert.deepEqual(await Promise.all([seller, other, escrow].map(balanceOf)), [10n, 40n, 0n]);
  });
}

test("with a fee on transfers, deposits are refused, and settle says what arrives", async () => {
  const market = await newMarket();
  const deal = await newDeal(world, market, seller, 10);
  await market.tell("setFee", 3n);
  await assert.rejects(newDeal(world, market, seller, 10), /TokenDeliveredLess/);
  await exits(0, settle(deal), /^7 to/);
  assert.equal(await market.balanceOf(seller), 7n);
  const burning = await evm.deploy(payer, "DemoToken", [100n, 1n]);
  await exits(0, step(world, "payer", "pay", burning, seller, 5), /\/0$/);
  await exits(1, step(world, "payer", "pay", other, seller, 5), /is no contract/);
});

const toMidnight = async () =>
  chain.wait(DAY + 60 - (Number((await evm.reader.getBlock()).timestamp) % DAY));

test("quicker deals cannot starve one, and no day pays more than the limit", async () => {
  const market = await newMarket();
  const deal = (amount) => newDeal(world, market, seller, amount);
  const [large, first, second] = [await deal(100), await deal(1), await deal(1)];
  await toMidnight();
  await exits(0, settle(first));
  await exits(5, settle(large), /booked for/);
  const block = await evm.block("latest");
  await exits(5, settle(large), /booked for/);
  assert.deepEqual(await evm.block("latest"), block);
  await toMidnight();
  await exits(5, settle(second), /booked for/);
  await exits(0, settle(large));

  await chain.wait(2 * DAY); // the second one misses its day
  await exits(0, settle(await deal(100)));
  await exits(5, settle(second), /booked for/);
  const { inbox } = market;
  await inbox.write(payer, "stop", [await signAll(world, inbox, ownMessage(OWN.stop, 0))]);
  await toMidnight();
  await exits(1, settle(second), /IsStopped/);
  assert.equal(await market.balanceOf(seller), 201n);
});

variant("an escrow of 0.4.0 takes deposits and pays", async () => {
  const modern = await World.start();
  try {
    const inbox = await newInbox(modern);
    const token = await modern.chain.evm.deploy(modern.payer, "OddToken", [100n, 1]);
    const terms = [token, inbox.address, SENDER, 100n];
    const escrow = await deployReleased(modern.chain, "Escrow", terms);
    const { id, file } = await newDeal(modern, { inbox, escrow }, seller, 10);
    await exits(1, step(modern, "payer", "redirect", escrow, id, other), /0\.4\.0/);
    await exits(0, step(modern, "payer", "settle", file), /^10 to/);
  } finally {
    await modern.stop();
    process.env.XDG_STATE_HOME = world.folder;
  }
});

test("with --api, nothing is deposited unless a decision can come back", async (t) => {
  const [bridge, { token, inbox, balanceOf }] = [await world.newBridge(), await newMarket()];
  const api = ["--api", world.api];
  async function setUp({ address }) {
    const [module, input] = [packaged("modules/judge.wasm"), JSON.stringify({ bridge: bridge.id })];
    const { contract } = await world.client.deploy(world.admin.key, module, { input });
    const escrow = await exits(0, step(world, "payer", "deploy", token, address, contract, 100));
    const deposit = (judge = world.admin.account, nodes = api) =>
      step(world, "payer", "deposit", escrow, seller, 5, judge, ...nodes);
    await exits(1, deposit(), /bound to it/);
    await world.call(contract, "bind", { escrow });
    return { contract, escrow, deposit };
  }
  async function configure(...words) {
    const change = await exits(
      0,
      runEvm("configuration", bridge.id, words, api, "--rpc", chain.url),
    );
    await world.call(bridge.id, "configure", JSON.parse(change));
  }

  const stray = await setUp(inbox);
  await exits(1, stray.deposit(), /does not use the bridge's inbox/);
  const { contract, escrow, deposit } = await setUp(bridge.inbox);
  await exits(1, deposit(), /has not allowed the caller/);
  const event = "Deposited(bytes32 indexed deal, bytes32 indexed judge, address, address, uint256)";
  await configure("--caller", contract, "--watch", `${escrow}:${event}:judge=${SENDER}`);
  await exits(1, deposit(), /no filter/);
  await configure("--watch", `${escrow}:${event}`);
  await exits(1, deposit("77".repeat(32)), /does not exist/);
  await exits(1, deposit(contract), /cannot be a judge/);
  await exits(0, deposit());
  assert.equal(await balanceOf(escrow), 5n);

  // As scripts for 0.4.0 call it. The EVM node stands in for a node of Creto that fails.
  t.after(() => delete process.env.CRETO_API);
  for (const [nodes, warning] of [
    ["", /warning: .* not checked; give --api/],
    [chain.url, /warning: the deal is not checked/],
    [world.api, /warning: the judge \w+ does not exist/],
  ]) {
    process.env.CRETO_API = nodes;
    const { code, stderr } = await deposit("77".repeat(32), []);
    assert.equal(code, 0, stderr);
    assert.match(stderr, warning);
  }
  assert.equal(await balanceOf(escrow), 20n);
  await exits(1, stray.deposit(undefined, []), /does not use the bridge's inbox/);
});
