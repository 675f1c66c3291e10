// SPDX-License-Identifier: Apache-2.0
// All that a test needs round a bridge: anvil, one validator of Creto, and members with their keys.
// CRETO_BIN_DIR names the folder of the programs.
import { AsyncLocalStorage } from "node:async_hooks";
import { execFile } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { resolve } from "node:path";
import { format, promisify } from "node:util";
import { Bridge } from "../dist/bridges/evm/src/bridge.js";
import { Client } from "../dist/bridges/evm/src/creto.js";
import { senderOf } from "../dist/bridges/evm/src/options.js";
import { newBridge } from "../dist/bridges/evm/src/setup.js";
import { kill, start, startChain, takePort, until } from "./chain.js";

const PROGRAMS = resolve(process.env.CRETO_BIN_DIR ?? "build/bin");
for (const name of ["API", "KEY", "TRUST", "CONTEXT", "EVM_RPC"])
  delete process.env[`CRETO_${name}`];

const outputs = new AsyncLocalStorage();
for (const [method, stream] of Object.entries({ log: "stdout", error: "stderr" })) {
  const print = console[method];
  console[method] = (...words) => {
    const output = outputs.getStore();
    if (output) output[stream] += `${format(...words)}\n`;
    else print(...words);
  };
}

/** Returns what `work` has printed, with its `value` or its `error`. Several may run at once. */
export async function capture(work, output = { stdout: "", stderr: "" }) {
  try {
    output.value = await outputs.run(output, work);
  } catch (error) {
    output.error = error;
  }
  return output;
}

export class World {
  folder = mkdtempSync(`${tmpdir()}/creto-evm.`);
  /** By name: `account`, `key`, `evmKey`, `address`, `file`, and the `options` of `attest`. */
  members = {};
  #node;

  /** `members`: a letter for each. `idleMs`: the pause between the rounds of an idle validator. */
  static async start({ members = "abcd", hardfork, epochRounds = 40, idleMs = 150 } = {}) {
    const world = new World();
    process.env.XDG_STATE_HOME = world.folder;
    [world.chain] = await Promise.all([
      startChain("anvil", hardfork),
      world.#makeNetwork(epochRounds, idleMs),
    ]);
    world.payer = await world.newEvmKey("payer");
    const [key, payer] = [world.path("client.key"), world.path("payer.evm")];
    world.options = { api: world.api, rpc: world.chain.url, key, payer };
    world.admin = await senderOf(world.options);
    await Promise.all([...members].map((name) => world.addMember(name)));
    return world;
  }

  path(name) {
    return resolve(this.folder, name);
  }

  async #run(words, variables) {
    const options = { cwd: this.folder, env: { ...process.env, ...variables } };
    return (await promisify(execFile)(`${PROGRAMS}/creto`, words.flat(), options)).stdout.trim();
  }

  /** Runs the program creto as the admin, in the folder. */
  creto(...words) {
    return this.#run(words, { CRETO_API: this.api, CRETO_KEY: "client.key" });
  }

  async #makeNetwork(epochRounds, idleMs) {
    const port = takePort();
    this.api = `http://127.0.0.1:${port}`;
    const up = `localnet up -n 1 --home . --api-port ${port} --p2p-port ${takePort()}`.split(" ");
    const noSuchLevel = { CRETO_LOG_LEVEL: "none" }; // the node ends before it signs anything
    await this.#run([up, "--epoch-rounds", epochRounds], noSuchLevel).catch(() => {});
    const genesis = readFileSync(this.path("genesis.json"), "utf8")
      .replace(/"idle_delay_us":\d+/, `"idle_delay_us":${1000 * idleMs}`)
      .replace(/"epoch_ms":\d+/, '"epoch_ms":0');
    writeFileSync(this.path("genesis.json"), genesis);
    await this.startNode();
    await this.creto("trust", "new", "--genesis", "genesis.json");
  }

  /** The client is a new one, because the node may have recovered. */
  async startNode() {
    this.#node = start(`${PROGRAMS}/creto`, ["start", "--home", this.path("node0")]);
    const isReady = async () => (await fetch(`${this.api}/readyz`).catch(() => ({}))).ok;
    await until("the validator is ready", isReady);
    this.client = new Client(this.api, { onWarning() {} });
  }

  async stopNode() {
    this.#node.kill();
    await once(this.#node, "exit");
  }

  /** An account with ether, whose key is in the file NAME.evm. */
  async newEvmKey(name) {
    const account = await this.chain.fund();
    writeFileSync(this.path(`${name}.evm`), account.secret, { mode: 0o600 });
    return account;
  }

  async addMember(name) {
    const options = {
      api: this.api,
      rpc: this.chain.url,
      key: this.path(`${name}.key`),
      "evm-key": this.path(`${name}.evm`),
      state: this.path(`${name}.state`),
      trust: this.path("trust.json"),
    };
    await this.creto("key", "new", options.key);
    await this.creto("account", "register", "--key", options.key);
    const [{ key, account }, evmKey] = [await senderOf(options), await this.newEvmKey(name)];
    const [address, file] = [evmKey.address.toLowerCase(), this.path(`${name}.json`)];
    writeFileSync(file, JSON.stringify({ account, address }));
    this.members[name] = { account, key, evmKey, address, file, options };
    return this.members[name];
  }

  /** Returns the Bridge. `more` are options of the command `new`. The admin may send messages. */
  async newBridge({ file = "eth.json", members = "abcd", ...more } = {}) {
    const attestor = [...members].map((name) => this.members[name].file);
    const options = { ...this.options, attestor, caller: [this.admin.account], ...more };
    const { error } = await capture(() => newBridge([this.path(file)], options));
    if (error) throw error;
    return Bridge.open(this.path(file), this.options);
  }

  /** Calls a contract of Creto with JSON, as the admin or as a member. */
  call(contract, name, input, { key, account } = this.admin) {
    return this.client.call(key, contract, name, { account, input: JSON.stringify(input) });
  }

  /** The values below a folder of a contract, by the rest of their keys. */
  async records(contract, folder) {
    const [prefix, records] = [`${contract}/${folder}/`, new Map()];
    for await (const { key, value } of this.client.list(prefix))
      records.set(key.slice(prefix.length), value);
    return records;
  }

  async stop() {
    await Promise.all([kill(this.#node), this.chain.stop()]);
    rmSync(this.folder, { recursive: true });
  }
}
