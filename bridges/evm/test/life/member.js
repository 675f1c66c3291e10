// SPDX-License-Identifier: Apache-2.0
// A member that runs the product's attestor, and looks after it as the guide says.
import assert from "node:assert/strict";
import { cpSync, existsSync, renameSync, rmSync } from "node:fs";
import { RunningAttestor } from "../../dist/bridges/evm/src/attest.js";
import { explain, Failure, HALTED } from "../../dist/bridges/evm/src/errors.js";
import { capture } from "../world.js";
import { meet } from "./dice.js";

export class Member {
  /** Only a recovery of Creto excuses a halt, because no final block changes in a life. */
  mayHalt = false;
  #life;
  #attestor;
  #resume = false;

  constructor(life, name, provider) {
    this.#life = life;
    Object.assign(this, life.world.members[name], { name, provider });
  }

  async round() {
    const { error, stderr } = await capture(async () => {
      const options = { ...this.options, rpc: this.provider.url, resume: this.#resume };
      this.#attestor ??= await RunningAttestor.open(this.#life.file, options);
      this.#resume = false;
      await this.#attestor.round();
    });
    for (const line of stderr.match(/(?<=event=).*/g) ?? [])
      this.#life.note(`    ${this.name}: ${line}`);
    if (!error) return;
    this.#life.note(`    ${this.name}: ${explain(error)}`);
    if (!this.#attestor && !(error instanceof Failure)) return; // the program tries to start again
    assert.ok(error.code === HALTED && this.mayHalt, `${this.name} exits: ${explain(error)}`);
    meet("attestor: halted and resumed");
    this.kill();
    this.#resume = true;
  }

  kill() {
    this.#attestor?.close();
    this.#attestor = undefined;
  }

  /** Leaves the folder as it was at a request in the middle of a round. */
  async killAt(request) {
    const [folder, copy] = [this.options.state, `${this.options.state}.copy`];
    let requests = 0;
    this.provider.onRequest = () => {
      if (requests++ === request && existsSync(folder)) cpSync(folder, copy, { recursive: true });
    };
    await this.round();
    this.provider.onRequest = () => {};
    this.kill();
    if (!existsSync(copy)) return;
    this.loseFolder();
    renameSync(copy, folder);
  }

  loseFolder() {
    this.kill();
    rmSync(this.options.state, { recursive: true, force: true });
  }
}
