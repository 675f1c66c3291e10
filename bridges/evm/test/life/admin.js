// SPDX-License-Identifier: Apache-2.0
// What the admin and the members do with a bridge. anvil must confirm what a command says.
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { getContractAddress } from "viem";
import { CONFLICT, UNKNOWN } from "../../dist/bridges/evm/src/errors.js";
import { packaged } from "../../dist/bridges/evm/src/evm.js";
import { runEscrow, runEvm } from "../commands.js";
import { DEPTH, LAG_MAX } from "./anvil.js";
import { meet } from "./dice.js";

const DEPOSITED =
  "Deposited(bytes32 indexed deal, bytes32 indexed judge, address, address, uint256)";

const optionsOf = (members) => members.flatMap(({ file }) => ["--attestor", file]);
const setsOf = ({ anvil, inbox }, block) => anvil.read(inbox, "sets", [], block);
const needsAttestors = ({ stderr }) => /too few attestors|has proved|first epoch/.test(stderr);

async function configure({ world, file, bridge }, words) {
  const { code, stdout, stderr } = await runEvm("configuration", file, words);
  assert.equal(code, 0, stderr);
  await world.call(bridge, "configure", JSON.parse(stdout));
}

async function countContracts(anvil, from) {
  let count = 0;
  for (let nonce = BigInt(await anvil.ask("eth_getTransactionCount", from, "latest")); nonce--;)
    if ((await anvil.ask("eth_getCode", getContractAddress({ from, nonce }), "latest")) !== "0x")
      count++;
  return count;
}

export async function found(life) {
  const { world, anvil, dice } = life;
  const [members, { payer }] = [life.members.slice(0, 4), world.options];
  const depth = dice.oneIn(3) ? ["--depth", DEPTH] : [];
  const { stdout } = await life.succeed(runEvm, [
    "new",
    life.file,
    optionsOf(members),
    depth,
    "--payer",
    payer,
  ]);
  life.inbox = ["Inbox", stdout.match(/inbox +(\w+)/)[1]];
  life.bridge = stdout.match(/contract +(\w+)/)[1];
  const terms = { owner: world.admin.account, input: JSON.stringify({ bridge: life.bridge }) };
  life.judge = (
    await world.client.deploy(world.admin.key, packaged("modules/judge.wasm"), terms)
  ).contract;
  const words = [
    payer,
    "deploy",
    life.token[1],
    life.inbox[1],
    life.judge,
    dice.pick([250, 10_000]),
  ];
  const escrow = (await life.succeed(runEscrow, words)).stdout;
  assert.equal(await countContracts(anvil, life.payer.address), 2, "a contract is deployed twice");
  life.escrow = ["Escrow", escrow];
  await world.call(life.judge, "bind", { escrow });
  await configure(life, [
    "--watch",
    `${escrow}:${DEPOSITED}`,
    "--from",
    anvil.head,
    "--caller",
    life.judge,
  ]);
  await anvil.mine(LAG_MAX);
  life.named = new Set(members);
  await life.until("the first set is checked", async () => (await deliverSet(life)) === 0);
}

/** The members that hold a key of this set of the inbox. */
export async function holdersOf({ anvil, inbox, members }, set) {
  const holds = await Promise.all(
    members.map(({ address }) => anvil.read(inbox, "isAttestor", [set, address])),
  );
  return members.filter((_, i) => holds[i]);
}

async function newestSet({ world, bridge }) {
  const sets = await world.records(bridge, "set");
  return { number: BigInt(sets.size), attestors: JSON.parse(sets.get(`${sets.size}`)) };
}

async function nameSet(life, members) {
  life.note(`  the admin names ${members.map(({ name }) => name)}`);
  await configure(life, optionsOf(members));
}

/** Returns the exit code. */
async function deliverSet(life) {
  const before = await life.anvil.events(life.inbox, "SetChosen");
  const words = ["set", life.file, "--payer", life.world.options.payer];
  const { code, stdout, endedAt } = await life.transact(runEvm, words, needsAttestors);
  if (code !== 0) {
    assert.equal(
      (await life.anvil.events(life.inbox, "SetChosen")).length,
      before.length,
      `set exits with ${code}, but has chosen one`,
    );
    return code;
  }
  const [sets, { number, attestors }] = [await setsOf(life, endedAt), await newestSet(life)];
  const from = new Date(1000 * Number(sets.nextFrom)).toISOString();
  assert.equal(
    stdout,
    sets.nextFrom
      ? `set ${sets.nextNumber}  in force from ${from}`
      : `set ${sets.number}  in force`,
  );
  for (const { address } of attestors)
    assert.ok(
      await life.anvil.read(life.inbox, "isAttestor", [number, address]),
      "the inbox has another set",
    );
  return code;
}

function mistype({ world }, { name, account }) {
  const file = world.path(`${name}.mistyped`);
  writeFileSync(file, JSON.stringify({ account, address: `0x${name.repeat(40)}` }));
  return { name: `${name} (mistyped)`, file };
}

/** The admin may leave it at any step. */
export async function changeSet(life, typos = 0) {
  const { dice } = life;
  const leaving = life.down ?? dice.pick(life.members);
  const members = life.members.filter((member) => member !== leaving);
  await nameSet(
    life,
    members.map((member, i) => (i < typos ? mistype(life, member) : member)),
  );
  for (const member of members) life.named.add(member);
  if (dice.oneIn(5)) return;
  await life.tick();
  for (let tries = 0; tries < 3; tries++) {
    await life.tick();
    if ((await deliverSet(life)) === 0) return dice.oneIn(3) || life.anvil.passDay();
  }
}

export async function stop(life) {
  const { inbox, world } = life;
  const before = await setsOf(life);
  const [first, second] = await holdersOf(life, before.number);
  const by = (member) => [
    "stop",
    inbox[1],
    "--evm-key",
    member.options["evm-key"],
    "--payer",
    world.options.payer,
  ];
  const needsMore = ({ stdout }) => stdout.startsWith("--signature");
  let outcome = await life.transact(runEvm, by(first), needsMore);
  if (outcome.code === UNKNOWN)
    outcome = await life.transact(runEvm, [by(second), outcome.stdout.split(" ")], needsMore);
  const { stopped, nextFrom } = await setsOf(life, outcome.endedAt);
  const stops = (await setsOf(life)).stops - before.stops;
  assert.ok(
    stops <= (outcome.code === 0 ? 1 : 0),
    `stop exits with ${outcome.code} after ${stops} stops`,
  );
  if (outcome.code === 0)
    assert.ok(stopped && nextFrom === 0n, "stop exits with 0, but the inbox is open or will open");
}

export async function anchor(life) {
  const words = ["anchor", life.file, "--payer", life.world.options.payer];
  for (let tries = 0; tries < 3; tries++) {
    const { code, stdout, endedAt } = await life.transact(runEvm, words, needsAttestors);
    if (code === 0) {
      const [, epoch, origin] = await life.anvil.read(life.inbox, "lastAnchor", [], endedAt);
      assert.equal(stdout.split(" ")[0], `${epoch}:${origin.slice(2)}`);
      assert.equal(origin.slice(2), (await life.world.client.read(`/v1/epochs/${epoch}`)).origin);
      return meet("inbox: anchored");
    }
    await life.tick();
  }
}

/** A back end that lags may show an earlier block, so all get the newest one first. */
export async function status(life) {
  await life.anvil.mine(LAG_MAX);
  const { code, stdout, stderr } = await runEvm("status", life.file, "--json");
  if (code === UNKNOWN) return;
  assert.equal(code, 0, stderr);
  const [{ inbox, open_votes }, sets] = [JSON.parse(stdout), await setsOf(life)];
  assert.deepEqual([BigInt(inbox.set), inbox.stopped], [sets.number, sets.stopped]);
  assert.equal(open_votes.length, (await life.world.records(life.bridge, "votes")).size);
}

/** Whatever has happened, the honest parties bring the inbox into service again. */
export async function repair(life) {
  const down = life.down;
  life.down = undefined;
  await life.anvil.passDay();
  const { number, stopped } = await setsOf(life);
  const holders = await holdersOf(life, number);
  const isHeld = ({ address }) => holders.some((member) => member.address === address);
  if (stopped || !(await newestSet(life)).attestors.every(isHeld)) await nameSet(life, holders);
  await life.until("the newest set reaches the inbox", async () => {
    const code = await deliverSet(life);
    if (code === CONFLICT) {
      meet("inbox: a set must be named again");
      await nameSet(life, holders);
    }
    return code === 0;
  });
  await life.anvil.passDay();
  life.down = down;
  down?.kill();
}
