// SPDX-License-Identifier: Apache-2.0
// What must hold after each step of a life. It reads anvil itself, and believes no provider.
import assert from "node:assert/strict";
import { holdersOf } from "./admin.js";
import { DEPTH } from "./anvil.js";
import { SPARE } from "./deals.js";

const sumOf = (events) => events.reduce((sum, { args }) => sum + args.amount, 0n);

/** No attestor lies, so even a single vote must be for a final event. */
async function checkEvents({ world, anvil, bridge }, deposits) {
  const final = new Map();
  for (const { name, block, address, topics, data } of deposits)
    if (block <= anvil.head - DEPTH) final.set(name, { block, address, topics, data });
  for (const [name, value] of await world.records(bridge, "in"))
    assert.deepEqual(JSON.parse(value), final.get(name), `the event ${name} is false`);
  for (const name of (await world.records(bridge, "votes")).keys())
    assert.ok(final.has(name), `a vote for ${name} is false`);
}

async function checkMoney(life, deposits) {
  const { anvil, escrow, token } = life;
  const amounts = deposits.map(({ args }) => args.amount);
  assert.equal(new Set(amounts).size, amounts.length, "a deposit is paid in twice");
  for (const amount of amounts) assert.ok(life.deposits.get(amount), "a failed deposit is paid in");

  const payments = await anvil.events(escrow, "Settled");
  const open = new Map(deposits.map(({ args }) => [args.deal, args.amount]));
  for (const { deal, receiver, amount } of payments.map(({ args }) => args)) {
    assert.equal(amount, open.get(deal), `${deal} is paid twice, or with another amount`);
    open.delete(deal);
    const party = life.decisions.get(deal);
    assert.equal(
      receiver,
      life.redirected.has(`${deal}/${party}`) ? SPARE[party] : life[party].address,
    );
  }
  assert.equal(
    await anvil.read(token, "balanceOf", [escrow[1]]),
    sumOf(deposits) - sumOf(payments),
  );
  for (const holder of [life.seller.address, ...Object.values(SPARE)]) {
    const received = payments.filter(({ args }) => args.receiver === holder);
    assert.equal(await anvil.read(token, "balanceOf", [holder]), sumOf(received));
  }
}

async function checkSets(life) {
  for (const { args } of await life.anvil.events(life.inbox, "SetChosen")) {
    const holders = await holdersOf(life, args.number);
    assert.equal(holders.length, args.attestors.length, "the inbox has a key that nobody holds");
  }
}

export async function judge(life) {
  const deposits = await life.anvil.events(life.escrow, "Deposited");
  await checkEvents(life, deposits);
  await checkMoney(life, deposits);
  await checkSets(life);
}
