// SPDX-License-Identifier: Apache-2.0
// Tells the contract which open messages the inbox has taken, so that no start looks at them again.
// Not every EVM node keeps the state of its final block. So a message must be taken in the newest
// block, and still be so when that block has become final.
import { concatHex, type Hex, hexToBytes } from "viem";
import { callAll, type Self } from "./attestor.js";
import { type Attestor, parseName } from "./bridge.js";
import { bytesOf, type Text } from "./creto.js";
import { log } from "./errors.js";

const WAITING_MAX = 10_000;
const MESSAGES_IN_A_CALL = 32;
const fuelFor = (messages: number) => 250_000 + 25_000 * messages;

/** `value` is empty, or has a set and a bit for each of its places. */
export function hasReported(value: Text, set: number, place: number): boolean {
  const reports = Buffer.from(bytesOf(value));
  const isOfSet = reports.length > 0 && reports.readBigUInt64LE(0) === BigInt(set);
  return isOfSet && ((reports.readUInt32LE(8) >>> place) & 1) === 1;
}

export class TakenReporter {
  /** For each message, a block in which it was taken. */
  readonly #waiting = new Map<string, number>();

  constructor(readonly self: Self) {}

  /** `names` are some of the open messages. */
  async work(names: string[]): Promise<void> {
    const { bridge, account } = this.self;
    if (names.length === 0 && this.#waiting.size === 0) return;
    const set = await bridge.json<number>("set");
    const attestors = await bridge.json<Attestor[]>(`set/${set}`);
    const place = attestors.findIndex((each) => each.account === account);
    if (place < 0) return;
    await this.#report(set, place);
    for (const name of names) {
      if (this.#waiting.has(name) || this.#waiting.size === WAITING_MAX) continue;
      if (await this.#isDue(name, set, place))
        this.#waiting.set(name, (await bridge.evm.block("latest")).number);
    }
  }

  /** Whether it is open and taken, and this attestor has not said so. */
  async #isDue(name: string, set: number, place: number): Promise<boolean> {
    const { bridge } = this.self;
    const record = await bridge.get(`open/${name}`);
    if (!record || hasReported(record.value, set, place)) return false;
    return bridge.inbox.isTaken(parseName(name));
  }

  async #report(set: number, place: number): Promise<void> {
    const final = this.self.progress.saved.final?.number ?? -1;
    const ripe = [...this.#waiting].filter(([, block]) => block <= final);
    const taken: Hex[] = [];
    for (const [name] of ripe.slice(0, MESSAGES_IN_A_CALL)) {
      const { caller, id } = parseName(name);
      this.#waiting.delete(name);
      if (await this.#isDue(name, set, place)) taken.push(concatHex([caller, id]));
    }
    if (taken.length === 0) return;
    const call = { input: hexToBytes(concatHex(taken)), fuel: fuelFor(taken.length) };
    await callAll(this.self, "taken", [call]);
    log("info", "taken", `messages=${taken.length}`);
  }
}
