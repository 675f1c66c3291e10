// SPDX-License-Identifier: Apache-2.0
// Goal: one judge for the calls of all clients, and cells that run side by side.
// Method: a result is compared with what rules.sh has written. Each cell prints its name, a tab, and
// its fault if it has one.
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { env, isOk, start, until } from "./clients.mjs";

export const CALLS = ["follow", "read", "list", "receipt", "write"];
export const isChosen = (name) => new RegExp(process.argv[2] ?? "").test(name);

const STARTING_MAX = 6;
const STARTING_MS = 150;
const queue = [];
let starting = 0;
let turns = Promise.resolve();

/**
 * Few cells start at a time, so that good nodes and mocks answer quickly also on a busy machine. A
 * cell calls `hasBegun` when its client is ready, and soon after that it leaves its place.
 */
async function paced(run) {
  if (starting < STARTING_MAX) starting++;
  else await new Promise((resolve) => queue.push(resolve));
  // Starting a process blocks the mocks, which accept one connection in each turn of the event loop.
  turns = turns.then(() => sleep(2));
  await turns;
  let hasLeft = false;
  const leave = () => {
    if (hasLeft) return;
    hasLeft = true;
    if (queue.length > 0) queue.shift()();
    else starting--;
  };
  return run(() => setTimeout(leave, STARTING_MS)).finally(leave);
}

export async function cell(name, run) {
  if (!isChosen(name)) return;
  const fault = await paced(run).then(
    () => "",
    (error) => `${error.message || error}`.replace(/\s+/g, " "),
  );
  console.log(`${name}\t${fault}`);
}

export function demand(condition, fault) {
  if (!condition) throw new Error(fault);
}

const verified = new Map();
async function verify(receipt, { id, trust }) {
  const file = `receipt${verified.size}`;
  writeFileSync(file, receipt);
  const [code] = await once(
    start("creto-verify", file, "--trust", trust, "--expect", `id=${id}`),
    "close",
  );
  return code === 0 ? "proven" : "false receipt";
}

/** The items of a call as one text. */
export async function resultOf(name, { items }, chain) {
  if (name === "write" || items.length === 0) return items.join();
  if (name === "receipt") {
    if (!verified.has(items[0])) verified.set(items[0], verify(items[0], chain));
    return verified.get(items[0]);
  }
  const records = items.map(JSON.parse).flatMap((item) => item.records ?? item.operations ?? item);
  return records.map(({ key, value }) => `${key}=${value}`).join();
}

export async function demandResult(name, call, expected, chain) {
  const result = await resultOf(name, call, chain);
  demand(!call.error && result === expected, `got "${result}" for "${expected}": ${call}`);
}

let writes = 0;

/** Begins a call about the records of rules.sh. */
export function begin(client, name, chain, after = "0.0") {
  const words = {
    write: [`written/${++writes}`, chain.key],
    read: ["item/1"],
    list: ["item/"],
    follow: ["item", after],
    receipt: [chain.id],
  }[name];
  return Object.assign(client.begin(name, ...words), { words });
}

/** Makes a call, whose result must be right. A follower goes on afterwards. */
export async function demandRight(client, name, chain, after) {
  const call = begin(client, name, chain, after);
  const expected = chain.right[name];
  const count = expected.split(",").length;
  await call.wait(({ items }) => name === "follow" && items.length >= count);
  const first = name === "follow" ? call.items.slice(0, count) : call.items;
  const seen = { items: first, error: call.error, toString: () => `${call}` };
  await demandResult(name, seen, expected, chain);
  if (name === "write") await until("a node has the record", () => chain.has(call.words[0]));
  return call;
}

export const MAIN = {
  key: "client.key",
  trust: "trust.json",
  id: env.NEW_ID,
  has: (key) => isOk(`${env.NODES.split(",")[0]}/v1/state/${key}`),
  right: {
    write: "ok",
    read: "item/1=new",
    list: "item/1=new,item/2=two",
    follow: "item/1=old,item/1=new,item/2=two",
    receipt: "proven",
  },
};

const other = "item/1=other";
export const OTHER = {
  key: "other/client.key",
  trust: "other/trust.json",
  id: env.OTHER_ID,
  has: (key) =>
    isOk(`${env.OTHER}/v1/state/${key}`, { authorization: `Bearer ${env.OTHER_TOKEN}` }),
  right: { write: "ok", read: other, list: other, follow: other, receipt: "proven" },
};
