// SPDX-License-Identifier: Apache-2.0
// The parties of one life, and its time. A tick is a block, and a round of each attestor.
import assert from "node:assert/strict";
import { clock } from "../../dist/bridges/evm/src/clock.js";
import { UNKNOWN, USAGE } from "../../dist/bridges/evm/src/errors.js";
import { World } from "../world.js";
import { Anvil, DEPTH, LAG_MAX } from "./anvil.js";
import { Dice, meet } from "./dice.js";
import { Member } from "./member.js";
import { Provider } from "./provider.js";

const TICK_MS = 12_000;
const TRIES_MAX = 30;
/** After so many tries of one thing the passing faults rest, so that bad luck fails no life. */
export const TRIES_WITH_FAULTS = 10;

let nowMs = 0;
clock.now = () => nowMs;
clock.sleep = async (ms) => {
  nowMs += ms;
};

export class Life {
  story = [];
  members = [];
  /** The members that a set has ever named, and the one of them that is down, if any. */
  named = new Set();
  down;
  /** What the users have meant, and were told. The judge compares it with the chain. */
  deposits = new Map();
  decisions = new Map();
  redirected = new Set();
  /** Of Creto, each as NUMBER:ORIGIN. */
  recoveries = [];
  #providers = [];

  constructor(seed) {
    this.dice = new Dice(seed);
  }

  async start() {
    const hardfork = this.dice.pick(["berlin", "london", "osaka", "osaka"]);
    meet(`chain: ${hardfork}`);
    const world = await World.start({ members: "abcde", hardfork, epochRounds: 100 });
    Object.assign(this, { world, anvil: new Anvil(world.chain.url), file: world.path("eth.json") });
    for (const name of ["payer", "buyer", "seller"]) {
      this[name] = await world.newEvmKey(name);
      this.anvil.wallets.set(this[name].address, this[name]);
    }
    for (const name of "abcde")
      this.members.push(new Member(this, name, await this.#newProvider(name)));
    this.provider = await this.#newProvider("users");
    Object.assign(process.env, {
      CRETO_API: world.api,
      CRETO_KEY: world.options.key,
      CRETO_EVM_RPC: this.provider.url,
    });

    const style = this.dice.below(3);
    meet(`token: ${["reverts", "returns nothing", "returns false"][style]}`);
    this.token = [
      "OddToken",
      await world.chain.evm.deploy(this.buyer, "OddToken", [10n ** 6n, style]),
    ];
    await this.anvil.change("evm_setAutomine", false);
    await this.anvil.mine(DEPTH + LAG_MAX);
  }

  async #newProvider(party) {
    this.#providers.push(await new Provider(this.anvil, this.dice.for(party)).listen());
    return this.#providers.at(-1);
  }

  async stop() {
    for (const member of this.members) member.kill();
    for (const provider of this.#providers) provider.close();
    await this.anvil?.close();
    await this.world?.stop();
  }

  note(text) {
    const short = text.replace(/([0-9a-f]{6})[0-9a-f]{30,}([0-9a-f]{4})/gi, "$1..$2");
    const line = `${this.anvil.head} ${short}`;
    this.story.push(line);
    if (process.env.LIFE_LOG) console.info(line);
  }

  async tick(ms = TICK_MS) {
    nowMs += ms;
    await this.anvil.mine();
    const running = [...this.named].filter((member) => member !== this.down);
    const rounds = await Promise.allSettled(running.map((member) => member.round()));
    for (const { reason } of rounds) if (reason) throw reason;
  }

  /** Repeats `attempt` until it returns something. */
  async insist(what, attempt) {
    const wasCalm = this.provider.isCalm;
    for (let tries = 0; tries < TRIES_MAX; tries++) {
      if (tries === TRIES_WITH_FAULTS) for (const each of this.#providers) each.isCalm = true;
      const result = await attempt(tries);
      if (!result) continue;
      for (const each of this.#providers) each.isCalm = wasCalm;
      return result;
    }
    assert.fail(`never happened: ${what}`);
  }

  /** Ticks, with ever longer pauses, until `condition` returns something. */
  until(what, condition) {
    return this.insist(
      what,
      async (tries) => (await condition(tries)) || this.tick(TICK_MS * (1 + tries ** 2)),
    );
  }

  /** One run of a command, which does not wait. */
  async run(program, ...words) {
    const outcome = await program(words.flat(2), "--timeout", 0);
    const text = [" ", ...words.flat(2), "->", ...Object.values(outcome)].join(" ");
    this.note(text.replaceAll(`${this.world.folder}/`, ""));
    meet(`exit code ${outcome.code}`);
    assert.notEqual(outcome.code, USAGE, "a command blames its words for a fault of a node");
    return outcome;
  }

  /**
   * Repeats a command while the outcome of its transaction is unknown, and then mines whatever it
   * has left. `isWaiting` says that an exit with 5 has another cause.
   */
  async transact(program, words, isWaiting = () => false) {
    const { provider, anvil, dice } = this;
    const before = provider.given.length;
    const outcome = await this.insist(`an outcome of ${words}`, async (tries) => {
      const fee =
        provider.stuck && dice.oneIn(2)
          ? ["--max-fee", 100 * 2 ** tries, "--tip", 10 * 2 ** tries]
          : [];
      const given = provider.given.length;
      const outcome = await this.run(program, words, fee);
      if (outcome.code !== UNKNOWN || isWaiting(outcome)) return outcome;
      const isNamed = provider.given.slice(before).some((hash) => outcome.stderr.includes(hash));
      assert.ok(
        isNamed || provider.given.length === given,
        "a command exits with 5, and names no transaction",
      );
      if (provider.isCalm || dice.oneIn(3)) await provider.unstick();
      await anvil.mine(dice.pick([1, 1, DEPTH]));
    });
    const endedAt = anvil.head;
    await provider.unstick();
    await anvil.mine();
    return { ...outcome, endedAt };
  }

  /** Repeats a command until it exits with 0. */
  succeed(program, words) {
    return this.insist(`success of ${words}`, async () => {
      const outcome = await this.transact(program, words);
      return outcome.code === 0 && outcome;
    });
  }
}
