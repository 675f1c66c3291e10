// SPDX-License-Identifier: Apache-2.0
// After an upgrade from 0.4.0, adds the earlier messages that the inbox has not taken to the open
// ones. Once a quorum has done so, no start goes through all messages again.
import { hexToBytes, zeroHash } from "viem";
import { callAll, type Self } from "./attestor.js";
import { type Attestor, isUpgraded, parseName } from "./bridge.js";
import { log } from "./errors.js";
import { hasReported } from "./taken.js";
import { Walk } from "./walk.js";

const MESSAGES_IN_A_STEP = 100;
const MESSAGES_IN_A_CALL = 16;
const fuelFor = (messages: number) => 250_000 + 50_000 * messages;

export class Lister {
  readonly #walk: Walk;
  /** Those of a step that has not succeeded yet. */
  #names?: string[];

  constructor(readonly self: Self) {
    this.#walk = new Walk(self.bridge, "out");
  }

  /** Does one step. `commit` is a recent one. */
  async work(commit: number): Promise<void> {
    if (!(await this.#isDue())) return;
    this.#names ??= await this.#walk.step(MESSAGES_IN_A_STEP, commit);
    while (this.#names.length > 0) {
      await this.#list(this.#names.slice(0, MESSAGES_IN_A_CALL));
      this.#names.splice(0, MESSAGES_IN_A_CALL);
    }
    if (this.#walk.isOver) {
      await callAll(this.self, "listed", [{ input: "", fuel: fuelFor(0) }]);
      log("info", "listed", 'text="the messages from before the upgrade are checked"');
    }
    this.#names = undefined;
  }

  async #isDue(): Promise<boolean> {
    const { bridge, account } = this.self;
    if (await bridge.listsAllOpen()) return false;
    if (!(await isUpgraded(bridge.client, bridge.id))) return false;
    const set = await bridge.json<number>("set");
    const attestors = await bridge.json<Attestor[]>(`set/${set}`);
    const place = attestors.findIndex((each) => each.account === account);
    return place >= 0 && !hasReported((await bridge.get("listed"))?.value ?? "", set, place);
  }

  async #list(names: string[]): Promise<void> {
    const { bridge } = this.self;
    const missing: string[] = [];
    for (const name of names) {
      const message = parseName(name);
      if (message.caller === zeroHash || (await bridge.inbox.isTaken(message))) continue;
      if (!(await bridge.get(`open/${name}`))) missing.push(name.replace("/", ""));
    }
    if (missing.length === 0) return;
    const input = hexToBytes(`0x${missing.join("")}`);
    await callAll(this.self, "list", [{ input, fuel: fuelFor(missing.length) }]);
  }
}
