// SPDX-License-Identifier: Apache-2.0
// The half of an attestor that signs messages for the inbox.
import { concatBytes, hexToBytes, numberToBytes, zeroHash } from "viem";
import { callAll, type Self } from "./attestor.js";
import { type Attestor, nameOf, parseName } from "./bridge.js";
import { explain, log } from "./errors.js";
import { OWN, ownMessage, partsOfId } from "./inbox.js";

const FUEL = 250_000;
const MESSAGES_IN_A_ROUND = 32;
const ANCHORS_KEPT = 1000;

export class Signer {
  readonly #self: Self;
  /** The names of the messages to look at. */
  readonly #open = new Set<string>();
  /** The set of the inbox for which all messages have been listed. */
  #listedFor?: bigint;
  #isFollowing = false;
  readonly #closing = new AbortController();
  /** The newest one whose anchor it has looked for. */
  #epoch?: number;

  constructor(self: Self) {
    this.#self = self;
  }

  /** `commit` is one that the node has reached. Returns whether there is more work. */
  async work(commit: number): Promise<boolean> {
    const { bridge, evmKey, account } = this.#self;
    const { number: set } = await bridge.inbox.sets();
    const address = evmKey.address.toLowerCase();
    const attestors = await bridge.json<Attestor[]>(`set/${set}`);
    const place = attestors.findIndex(
      (each) => each.account === account && each.address === address,
    );
    if (place < 0) throw new Error(`the inbox has set ${set}, without this account and EVM key`);
    if (!this.#isFollowing) this.#follow(commit);
    if (this.#listedFor !== set) {
      for await (const name of bridge.names("out")) this.#open.add(name);
      this.#listedFor = set;
    }
    await this.#openDueAnchors();
    let done = 0;
    for (const name of [...this.#open].slice(0, MESSAGES_IN_A_ROUND)) {
      this.#open.delete(name);
      this.#open.add(name); // at the end, so that one that fails holds up no other
      if ((await this.#sign(name, set, place)) && this.#open.delete(name)) done++;
    }
    return done > 0 && this.#open.size > 0;
  }

  close(): void {
    this.#closing.abort();
  }

  /** A caller may have asked for an anchor long before its epoch, and cannot ask again. */
  async #openDueAnchors(): Promise<void> {
    const { bridge } = this.#self;
    const latest = (await bridge.originOf("latest"))?.epoch ?? 0;
    const done = Math.max(this.#epoch ?? latest - 1, latest - ANCHORS_KEPT);
    for (let epoch = Math.max(done + 1, 0); epoch <= latest; epoch++) {
      const name = nameOf(ownMessage(OWN.anchor, epoch));
      if (await bridge.get(`out/${name}`)) this.#open.add(name);
    }
    this.#epoch = latest;
  }

  async #follow(commit: number): Promise<void> {
    const { client, id } = this.#self.bridge;
    const prefix = `${id}/out/`;
    [this.#isFollowing, this.#listedFor] = [true, undefined];
    try {
      for await (const event of client.events({
        prefix,
        after: `${Math.max(0, commit - 1)}.0`,
        signal: this.#closing.signal,
      })) {
        for (const each of event.event === "transaction" ? event.operations : []) {
          const key = each.op === "put" ? String(each.key) : "";
          if (key.startsWith(prefix)) this.#open.add(key.slice(prefix.length));
        }
      }
    } catch (error) {
      if (!this.#closing.signal.aborted)
        log("warn", "failed", `in=events text=${JSON.stringify(explain(error))}`);
    }
    this.#isFollowing = false;
  }

  /** Of sets only the newest, and of anchors only recent ones. */
  async #isWanted(name: string, set: bigint): Promise<boolean> {
    const { bridge } = this.#self;
    const message = parseName(name);
    if (await bridge.inbox.isTaken(message)) return false;
    if (message.caller !== zeroHash) return true;
    const { kind, number } = partsOfId(message.id);
    if (kind === OWN.set)
      return number > set && number === BigInt(await bridge.json<number>("set"));
    const latest = (await bridge.originOf("latest"))?.epoch ?? 0;
    return number > latest - ANCHORS_KEPT && number <= latest + 2;
  }

  /** False: it must be tried again. */
  async #sign(name: string, set: bigint, place: number): Promise<boolean> {
    const { bridge, evmKey, progress } = this.#self;
    if (!(await this.#isWanted(name, set)) || (await bridge.get(`signed/${name}/${set}/${place}`)))
      return true;
    const [message, record] = [await bridge.message(name), await bridge.get(`out/${name}`)];
    if (!message || !record) return false;
    progress.note([{ key: `out/${name}`, commit: record.version }]);
    const signature = await evmKey.signTypedData(bridge.inbox.typedData(set, message));
    const input = concatBytes([
      hexToBytes(message.caller),
      hexToBytes(message.id),
      numberToBytes(set, { size: 8 }).reverse(),
      hexToBytes(signature),
    ]);
    await callAll(this.#self, "sign", [{ input, fuel: FUEL }]);
    log("info", "signed", `message=${name} set=${set}`);
    return true;
  }
}
