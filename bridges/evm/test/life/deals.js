// SPDX-License-Identifier: Apache-2.0
// What buyer, seller and the judge of their deals do. anvil must confirm what a command says.
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { NOT_FOUND } from "../../dist/bridges/evm/src/errors.js";
import { runEscrow, runEvm } from "../commands.js";
import { DEPTH } from "./anvil.js";
import { meet } from "./dice.js";
import { TRIES_WITH_FAULTS } from "./life.js";
import { INDEXED_BLOCKS } from "./provider.js";

/** Where a party that the token has blocked wants its money. */
export const SPARE = { buyer: `0x${"11".repeat(20)}`, seller: `0x${"22".repeat(20)}` };

const depositsOf = ({ anvil, escrow }) => anvil.events(escrow, "Deposited");
const arrivalsOf = ({ world, bridge }) => world.records(bridge, "in");
const paymentOf = async ({ anvil, escrow }, deal) =>
  (await anvil.events(escrow, "Settled")).find(({ args }) => args.deal === deal);

export async function openDeals(life) {
  const open = [];
  for (const event of await depositsOf(life))
    if (!(await paymentOf(life, event.args.deal))) open.push(event);
  return open;
}

/** Each deposit has another amount, by which the judge knows it. */
export async function deposit(life) {
  const { world, escrow, seller, deposits } = life;
  const amount = BigInt(100 + deposits.size);
  const words = [
    world.path("buyer.evm"),
    "deposit",
    escrow[1],
    seller.address,
    amount,
    world.admin.account,
  ];
  const { code, stdout, endedAt } = await life.transact(runEscrow, words);
  const made = (await depositsOf(life)).filter(({ args }) => args.amount === amount);
  assert.deepEqual(
    made.map(({ name }) => name),
    code === 0 ? [stdout] : [],
    `deposit exits with ${code}, and has paid ${made.length} times`,
  );
  assert.ok(code !== 0 || made[0].block <= endedAt, "deposit exits with 0 before it is in a block");
  deposits.set(amount, code === 0);
  return code === 0;
}

/**
 * An open vote names no block. So if nodes have forgotten its transaction, and an attestor has
 * missed it twice, somebody must run `look`. A younger deposit gets no such help.
 */
export async function awaitArrivals(life) {
  await life.anvil.mine(DEPTH);
  const forgotten = life.anvil.head - INDEXED_BLOCKS;
  await life.until("all deposits arrive", async (tries) => {
    const arrived = await arrivalsOf(life);
    const missing = (await depositsOf(life)).filter(({ name }) => !arrived.has(name));
    if (tries === 2 * TRIES_WITH_FAULTS) {
      for (const event of missing.filter(({ block }) => block < forgotten)) {
        meet("deal: old, and arrives only by look");
        await lookAt(life, event);
      }
    }
    return missing.length === 0;
  });
}

export async function look(life) {
  const event = life.dice.pick(await depositsOf(life));
  if (event) await lookAt(life, event);
}

async function lookAt(life, event) {
  const { code } = await life.run(
    runEvm,
    "look",
    life.file,
    event.transactionHash,
    "--block",
    event.block,
  );
  assert.notEqual(code, NOT_FOUND, "look denies a deposit");
  assert.ok(code !== 0 || (await arrivalsOf(life)).has(event.name), "look invents an arrival");
}

/** Decides the open deals that have arrived, and returns them. A recovery can lose a decision. */
export async function decide(life) {
  const { world, judge, dice, decisions } = life;
  const [arrived, decided] = [await arrivalsOf(life), await world.records(judge, "deal")];
  const ready = (await openDeals(life)).filter(({ name }) => arrived.has(name));
  for (const { name: event, args } of ready.filter(({ args }) => !decided.has(args.deal))) {
    const [verb, other, party] = dice.pick([
      ["release", "refund", "seller"],
      ["refund", "release", "buyer"],
    ]);
    await world.call(judge, verb, { event });
    await assert.rejects(world.call(judge, other, { event }), /the deal is decided/);
    life.note(`  ${verb} ${args.deal}`);
    meet(decisions.has(args.deal) ? "deal: decided again after a recovery" : `deal: ${verb}`);
    decisions.set(args.deal, party);
  }
  return ready.map(({ args }) => args.deal);
}

/** Returns whether the deal is paid. */
export async function settle(life, deal) {
  const { world, anvil } = life;
  const message = await life.run(runEvm, "message", life.file, life.judge, deal);
  assert.notEqual(message.code, NOT_FOUND, "message denies a decision");
  if (message.code !== 0) return false;
  writeFileSync(world.path(deal), message.stdout);
  const words = [world.options.payer, "settle", world.path(deal)];
  const isBooked = ({ stderr }) => /OverDailyLimit/.test(stderr);
  const outcome = await life.transact(runEscrow, words, isBooked);
  const payment = await paymentOf(life, deal);
  assert.equal(
    outcome.code === 0,
    Boolean(payment),
    `settle exits with ${outcome.code}, which is false`,
  );
  if (payment) {
    assert.equal(outcome.stdout, `${payment.args.amount} to ${payment.args.receiver}`);
    if (life.dice.oneIn(4)) await life.transact(runEscrow, words); // the judge counts the tokens
  } else if (isBooked(outcome)) {
    meet("deal: over the daily limit");
    await anvil.passDay();
  } else {
    await redirectIfBlocked(life, deal);
  }
  return Boolean(payment);
}

async function redirectIfBlocked(life, deal) {
  const party = life.decisions.get(deal);
  if (!(await life.anvil.read(life.token, "blocked", [life[party].address]))) return;
  await life.succeed(runEscrow, [
    life.world.path(`${party}.evm`),
    "redirect",
    life.escrow[1],
    deal,
    SPARE[party],
  ]);
  life.redirected.add(`${deal}/${party}`);
  meet("deal: redirected");
}

export async function settleOne(life) {
  await awaitArrivals(life);
  const deal = life.dice.pick(await decide(life));
  if (!deal) return;
  await life.tick();
  await settle(life, deal);
}

export async function settleAll(life) {
  await awaitArrivals(life);
  for (const deal of await decide(life))
    await life.until(`the deal ${deal} is paid`, () => settle(life, deal));
}

/** A block of the seller stays for ever. */
export async function troubleToken(life) {
  const { anvil, token, dice } = life;
  const habit = dice.pick(["Blocked", "Paused", "Fee"]);
  meet(`token: ${habit.toLowerCase()}`);
  if (habit === "Blocked") return anvil.write(token, "setBlocked", [life.seller.address, true]);
  const [on, off] = habit === "Fee" ? [1n, 0n] : [true, false];
  await anvil.write(token, `set${habit}`, [on]);
  assert.ok(!(await deposit(life)), "the escrow takes a deposit that has not arrived whole");
  if (habit === "Paused") await settleOne(life);
  await anvil.write(token, `set${habit}`, [off]);
}
