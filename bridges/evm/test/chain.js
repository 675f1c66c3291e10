// SPDX-License-Identifier: Apache-2.0
// Real development nodes on the loopback, from the port EVM_PORT on.
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { setTimeout as pause } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { generatePrivateKey, privateKeyToAccount } from "viem/accounts";
import { Evm } from "../dist/bridges/evm/src/evm.js";

const folder = fileURLToPath(new URL("..", import.meta.url));
/** The ports beyond belong to another test. */
const PORTS = 90;
let taken = 0;
export const takePort = () => Number(process.env.EVM_PORT ?? 18545) + (taken++ % PORTS);

const groups = new Set();
process.on("exit", () => groups.forEach(kill));
process.on("SIGTERM", () => process.exit(1));

/** In a process group of its own, so that its children end with it. */
export function start(program, words, options = {}) {
  const child = spawn(program, words, { detached: true, stdio: "ignore", ...options });
  groups.add(child);
  child.on("exit", () => groups.delete(child));
  return child;
}

export async function kill(child) {
  if (!groups.delete(child)) return;
  process.kill(-child.pid, "SIGKILL");
  await once(child, "exit");
}

export async function until(what, condition) {
  for (const end = Date.now() + 180_000; !(await condition()); await pause(100))
    assert.ok(Date.now() < end, `never happened: ${what}`);
}

/** With anvil, a block is final when four others have followed it. With hardhat at once. */
export async function startChain(kind, hardfork = "osaka") {
  const port = takePort();
  const words = {
    anvil: `--host 127.0.0.1 --hardfork ${hardfork} --slots-in-an-epoch 2 --quiet`,
    hardhat: "node --hostname 127.0.0.1 --config test/hardhat.config.js",
  }[kind].split(" ");
  const env = { ...process.env, CI: "true" }; // so hardhat asks and reports nothing
  const node = start(`${folder}node_modules/.bin/${kind}`, [...words, "--port", port], {
    cwd: folder,
    env,
  });
  const url = `http://127.0.0.1:${port}`;
  const evm = new Evm(url);
  const ask = (method, ...params) => evm.reader.request({ method, params });
  await until(`${kind} answers`, () => ask("eth_chainId").catch(() => false));

  async function fund(secret = generatePrivateKey()) {
    const account = privateKeyToAccount(secret);
    await ask("hardhat_setBalance", account.address, "0xffffffffffffffffff");
    return Object.assign(account, { secret });
  }
  async function mine(count = 1) {
    for (let i = 0; i < count; i++) await ask("evm_mine");
  }
  async function wait(seconds) {
    await ask("evm_increaseTime", seconds);
    await mine();
  }
  return { url, evm, ask, fund, mine, wait, stop: () => kill(node) };
}
