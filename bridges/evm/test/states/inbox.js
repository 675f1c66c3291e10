// SPDX-License-Identifier: Apache-2.0
// A deployed inbox that can go back to any earlier `state`. anvil answers each question once for
// each state. Histories that end with the same sets and members count as one state.
import assert from "node:assert/strict";
import { encodeFunctionData, stringify } from "viem";
import { artifact } from "../../dist/bridges/evm/src/evm.js";
import { Inbox } from "../../dist/bridges/evm/src/inbox.js";

const { abi } = artifact("Inbox");

export function remember(answers, question, find) {
  const key = stringify(question);
  if (!answers.has(key)) answers.set(key, find());
  return answers.get(key);
}

export class RewindingInbox extends Inbox {
  /** `steps` lead to it from the deployment. `members` are the addresses by number of the set. */
  state;
  states = new Map();
  #signers = new Map();
  #chain;
  #sender;
  /** The steps that anvil has made, each with the snapshot before it. */
  #made = [];
  #queue = Promise.resolve();

  static async open(chain, address, members) {
    const { chainId, genesis } = await Inbox.open(chain.evm, address);
    const inbox = new RewindingInbox(chain.evm, address, chainId, genesis);
    [inbox.#chain, [inbox.#sender]] = [chain, await chain.ask("eth_accounts")];
    await chain.ask("evm_setAutomine", false); // it could mine a transaction after a rewind
    inbox.state = await inbox.#identify([], { 1: members });
    return inbox;
  }

  async #identify(steps, members) {
    const sets = await super.read("sets");
    const parts = [{ ...sets, nextFrom: sets.nextFrom > 0n }, members[sets.number]];
    if (sets.nextFrom > 0n) parts.push(members[sets.nextNumber]);
    const state = { id: this.states.size, steps, members, sets, answers: new Map() };
    return remember(this.states, parts, () => state);
  }

  async #goTo(steps) {
    const first = this.#made.findIndex(({ step }, i) => step !== steps[i]);
    if (first >= 0) await this.#chain.ask("evm_revert", this.#made.splice(first)[0].snapshot);
    for (const step of steps.slice(this.#made.length)) {
      this.#made.push({ step, snapshot: await this.#chain.ask("evm_snapshot") });
      await step();
    }
  }

  /** Runs `find` with anvil in the present state, unless the answer is known. */
  ask(question, find) {
    const { answers, steps } = this.state;
    return remember(answers, question, () => {
      const answer = this.#queue.then(() => this.#goTo(steps)).then(find);
      this.#queue = answer.catch(() => {});
      return answer;
    });
  }

  async #advance(question, step, chosen) {
    const steps = [...this.state.steps, step];
    this.state = await this.ask(question, async () => {
      await this.#goTo(steps);
      return this.#identify(steps, { ...this.state.members, ...chosen });
    });
  }

  async atOneBlock() {
    return this;
  }

  read(name, args) {
    return this.ask([name, args], () => super.read(name, args));
  }

  /** A transaction that reverts leaves the state as it is. */
  async write(_payer, functionName, args) {
    const step = async () => {
      const data = encodeFunctionData({ abi, functionName, args });
      const transaction = { from: this.#sender, to: this.address, data, gas: "0x100000" };
      const hash = await this.#chain.ask("eth_sendTransaction", transaction);
      await this.#chain.mine();
      assert.ok(await this.#chain.ask("eth_getTransactionReceipt", hash));
    };
    const { number, nextNumber } = this.state.sets;
    const isNew = functionName === "chooseSet" && args[0] > number && args[0] > nextNumber;
    await this.#advance([functionName, args], step, isNew && { [args[0]]: args[1] });
    return { transactionHash: "0x" };
  }

  passDay() {
    return this.#advance("day", () => this.#chain.wait(2 * 86_400));
  }

  async signersOf(message, set, signatures) {
    const each = signatures.map((one) =>
      remember(this.#signers, [message, set, one], () => super.signersOf(message, set, [one])),
    );
    return new Map((await Promise.all(each)).flatMap((signers) => [...signers]));
  }
}
