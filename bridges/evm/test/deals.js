// SPDX-License-Identifier: Apache-2.0
// Escrows and inboxes in a World, for tests that hold the keys of the attestors.
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { concatHex } from "viem";
import { Inbox } from "../dist/bridges/evm/src/inbox.js";
import { runEscrow } from "./commands.js";

export const [RELEASE, REFUND] = ["0x01", "0x02"];
export const SENDER = `0x${"ca".repeat(32)}`;

/** Returns the output of a command that has ended with this code, and has said that. */
export async function exits(code, command, text = /(?:)/) {
  const result = await command;
  assert.equal(result.code, code, result.stderr);
  assert.match(code === 0 ? result.stdout : result.stderr, text);
  return result.stdout;
}

const membersOf = (world) =>
  Object.values(world.members).sort((a, b) => (a.address < b.address ? -1 : 1));

export async function newInbox(world) {
  const [{ evm }, addresses] = [world.chain, membersOf(world).map(({ address }) => address)];
  return Inbox.open(evm, await evm.deploy(world.payer, "Inbox", [SENDER, addresses]));
}

export async function signAll(world, inbox, message) {
  const data = inbox.typedData(1n, message);
  return concatHex(await Promise.all(membersOf(world).map((m) => m.evmKey.signTypedData(data))));
}

/** A step of creto-evm-escrow, with the key NAME.evm. */
export const step = (world, name, ...words) =>
  runEscrow(world.path(`${name}.evm`), words, "--rpc", world.chain.url);

/** The payer deposits. Returns the id of the deal, and the file of its signed decision. */
export async function newDeal(world, { inbox, escrow }, seller, amount, data = RELEASE) {
  const words = ["deposit", escrow, seller, amount, world.admin.account, "--unchecked"];
  const [hash, position] = (await exits(0, step(world, "payer", ...words))).split("/");
  const id = (await world.chain.evm.receipt(hash)).logs[position].topics[1];
  const [message, file] = [{ caller: SENDER, id, receiver: escrow, data }, world.path(id)];
  const signatures = await signAll(world, inbox, message);
  writeFileSync(file, JSON.stringify({ ...message, signatures }));
  return { id, file };
}
