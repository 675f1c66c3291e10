// SPDX-License-Identifier: Apache-2.0
// Seeded lives of a bridge with an escrow (docs/internals/testing.md). In the end each deposit must
// be released or refunded. A seed fixes the steps and the habits of the nodes, but not the timing.
//   LIFE_SEEDS=7 or 1-100         the default is 64, and 1-100 with CR_EXHAUSTIVE=1
//   LIFE_LOG=story or requests    prints what happens
import assert from "node:assert/strict";
import { anchor, changeSet, found, repair, status, stop } from "./life/admin.js";
import {
  awaitArrivals,
  decide,
  deposit,
  look,
  settleAll,
  settleOne,
  troubleToken,
} from "./life/deals.js";
import { meet, met } from "./life/dice.js";
import { judge } from "./life/judge.js";
import { Life } from "./life/life.js";
import {
  backUp,
  kill,
  loseFolder,
  passYear,
  recover,
  reorganise,
  takeDown,
} from "./life/mishaps.js";

const STEPS_IN_A_LIFE = 14;
const STORY_LINES = 80;

const mistypeSet = (life) => changeSet(life, 2);
const firstDeposit = (life) => life.insist("a deposit succeeds", () => deposit(life));

/** A step that stands twice is twice as likely. */
const STEPS = [
  [deposit, deposit, deposit, deposit, decide, settleOne, settleOne, look, troubleToken],
  [changeSet, changeSet, mistypeSet, stop, anchor, status],
  [kill, loseFolder, takeDown, takeDown, reorganise, passYear, backUp, recover],
].flat();

async function live(life) {
  const dice = life.dice.for("steps");
  const steps = Array.from({ length: STEPS_IN_A_LIFE }, () => dice.pick(STEPS));
  await life.start();
  const end = [deposit, awaitArrivals, repair, settleAll];
  for (const step of [found, backUp, firstDeposit, ...steps, ...end]) {
    life.note(step.name);
    meet(`step: ${step.name}`);
    await step(life);
    if (dice.oneIn(2)) await life.tick();
    await judge(life);
  }
  assert.equal(await life.anvil.read(life.token, "balanceOf", [life.escrow[1]]), 0n);
}

const seeds = process.env.LIFE_SEEDS ?? (process.env.CR_EXHAUSTIVE === "1" ? "1-100" : "64");
const [first, last = first] = seeds.split("-").map(Number);
assert.ok(first <= last, "LIFE_SEEDS: write it like 7 or 1-100");

// Not by node:test, whose hook on each promise slows a life.
const failed = [];
for (let seed = first; seed <= last; seed++) {
  const life = new Life(seed);
  try {
    await live(life);
    console.info(`life ${seed} holds`);
  } catch (error) {
    console.info(
      `${life.story.slice(-STORY_LINES).join("\n")}\nlife ${seed} FAILS: ${error.stack}`,
    );
    failed.push(seed);
  }
  await life.stop();
}
for (const [name, count] of [...met].sort()) console.info(`${String(count).padStart(7)}  ${name}`);
console.info(
  `${last - first + 1 - failed.length} lives hold; failed: ${failed.join(" ") || "none"}`,
);
process.exitCode = failed.length === 0 ? 0 : 1;
