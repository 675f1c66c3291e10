// SPDX-License-Identifier: Apache-2.0
// What happens to the attestors, and to the two chains.
import { rmSync } from "node:fs";
import { DEPTH } from "./anvil.js";
import { awaitArrivals, deposit } from "./deals.js";
import { meet } from "./dice.js";

const YEAR_BLOCKS = 80;

const anyMember = ({ dice, named }) => dice.pick([...named]);
const atNode = ({ world }, ...words) => world.creto(...words, "--home", "node0");

export async function kill(life) {
  await life.anvil.mine(DEPTH);
  await anyMember(life).killAt(life.dice.below(10));
}

export const loseFolder = (life) => anyMember(life).loseFolder();

/** The one that was down returns. While one is down, each of the others is needed. */
export function takeDown(life) {
  life.down = anyMember(life);
  life.down.kill();
}

/** The attestors see a branch that is not final. Its transactions are mined again, or are lost. */
export async function reorganise(life) {
  const { anvil, dice } = life;
  if (!dice.oneIn(3)) await deposit(life);
  await life.tick();
  const lost = await anvil.reorganise(DEPTH);
  const comeAgain = dice.oneIn(2);
  for (const raw of lost) {
    meet(`transaction: ${comeAgain ? "moved" : "lost"} by a reorganisation`);
    if (comeAgain) await anvil.change("eth_sendRawTransaction", raw);
  }
  await anvil.mine();
}

export async function backUp(life) {
  rmSync(life.world.path("backup"), { recursive: true, force: true });
  await atNode(life, "backup", "new", "backup");
}

/** Nodes forget what was before. No event waits that long, and no backup is that old. */
export async function passYear(life) {
  await awaitArrivals(life);
  await backUp(life);
  await life.anvil.mine(YEAR_BLOCKS);
  life.anvil.horizon = life.anvil.head - YEAR_BLOCKS / 2;
}

/** Creto loses all that came after its backup (docs/guides/recovery.md). */
export async function recover(life) {
  const { world, recoveries } = life;
  const manifest = `manifest${recoveries.length}.json`;
  await world.stopNode();
  await atNode(life, "repair", "--set-aside", "data", "--apply");
  await atNode(life, "backup", "restore", "backup");
  await atNode(life, "recover", "new", manifest);
  recoveries.push((await atNode(life, "recover", "sign", manifest)).match(/\d+:\w{64}/)[0]);
  await atNode(life, "recover", "apply", manifest);
  await world.startNode();
  await world.creto(
    "trust",
    "update",
    "trust.json",
    "--genesis",
    "genesis.json",
    "--trusted",
    recoveries.at(-1),
  );
  await backUp(life);
  for (const member of life.members) member.mayHalt = true;
}
