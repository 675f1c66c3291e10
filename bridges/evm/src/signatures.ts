// SPDX-License-Identifier: Apache-2.0
// The half of an attestor that signs messages for the inbox. What it signs is proven. What it
// leaves out rests on the word of a node, so a slow review keeps coming back to each message.
import { type Address, bytesToHex, type Hex, zeroHash } from "viem";
import { Agenda } from "./agenda.js";
import type { Self } from "./attestor.js";
import { nameOf, parseName, type Sent } from "./bridge.js";
import { bytesOf } from "./creto.js";
import { explain, log } from "./errors.js";
import { OWN, ownMessage, partsOfId } from "./inbox.js";
import { type Seat, seatOf, store, storedAt, unprovenOf } from "./sets.js";

const MESSAGES_IN_A_STEP = 16;
const FAILED_MAX = 1000;
/** Only so many of the newest epochs get an anchor. */
const ANCHOR_EPOCHS = 1000;
/** Of these, so many are looked for at a start. The review finds the others. */
const ANCHOR_EPOCHS_AT_ONCE = 4;

/** It signs for the set of the inbox, and stores that under its place in a set of the ledger. */
type Role = Seat & { inboxSet: bigint };
type Signed = Sent & { name: string; signature: Hex };

export class Signer {
  /** The messages that it could not sign, with the causes. The longest wait is first. */
  readonly failed = new Map<string, string>();
  /** How many signatures the ledger has taken. */
  stored = 0;
  readonly #self: Self;
  /** In the journal, but not stored yet. */
  readonly #noted = new Set<string>();
  #agenda?: Agenda;
  /** The newest one whose anchor it has looked for. */
  #epoch = 0;

  constructor(self: Self) {
    this.#self = self;
  }

  close(): void {
    this.#agenda?.close();
    [this.#agenda, this.#epoch] = [undefined, 0];
  }

  /** `commit` is one that the node has reached. Returns whether there is more work. */
  async work(commit: number): Promise<boolean> {
    const role = await this.#findRole();
    const fault = this.#agenda?.fault;
    if (fault || this.#agenda?.set !== role.inboxSet) this.close();
    if (fault) throw fault;
    this.#agenda ??= await Agenda.open(this.#self, role.inboxSet, commit);
    const agenda = this.#agenda;
    await this.#signAll(agenda.takeNew(MESSAGES_IN_A_STEP), role);
    await this.#signAll(await this.#findOwn(role), role);
    await this.#signAll(await agenda.takeOld(MESSAGES_IN_A_STEP, commit), role);
    if (this.failed.size === 0) agenda.save();
    return !agenda.isEmpty;
  }

  /** Looks again at these messages, and at some that have failed. */
  async review(names: string[]): Promise<void> {
    if (!this.#agenda) return;
    const role = await this.#findRole();
    if (role.inboxSet !== this.#agenda.set) return;
    const failed = [...this.failed.keys()].slice(0, MESSAGES_IN_A_STEP);
    const others = new Set(names.filter((name) => !failed.includes(name)));
    await this.#signAll([...others], role);
    await this.#signAll(failed, role);
  }

  async #findRole(): Promise<Role> {
    const { number: inboxSet } = await this.#self.bridge.inbox.sets();
    return { inboxSet, ...(await seatOf(this.#self, inboxSet)) };
  }

  /** A set waits for the proofs of its keys, and an anchor may be asked for before its epoch. */
  async #findOwn({ inboxSet }: Role): Promise<string[]> {
    const { bridge } = this.#self;
    const newest = await bridge.json<number>("set");
    const names = newest > inboxSet ? [nameOf(ownMessage(OWN.set, newest))] : [];
    const latest = (await bridge.originOf("latest"))?.epoch ?? 0;
    const most = this.#epoch === 0 ? ANCHOR_EPOCHS_AT_ONCE : MESSAGES_IN_A_STEP;
    for (let age = 0; age < most && latest - age > this.#epoch; age++) {
      const name = nameOf(ownMessage(OWN.anchor, latest - age));
      if (await bridge.get(`out/${name}`)) names.push(name);
    }
    this.#epoch = latest;
    return names.filter((name) => !this.failed.has(name));
  }

  /** In one transaction. A message that fails is set aside, and holds up no other. */
  async #signAll(names: string[], role: Role): Promise<void> {
    for (const name of names) this.failed.delete(name);
    const attempts = names.map((name) =>
      this.#sign(name, role).catch((error) => this.#setAside(name, error)),
    );
    const signed = (await Promise.all(attempts)).filter((each) => each !== undefined);
    if (signed.length === 0) return;
    try {
      this.#note(signed);
      await store(this.#self, role, signed);
      this.#noted.clear();
      this.stored += signed.length;
      for (const { name } of signed) log("info", "signed", `message=${name} set=${role.inboxSet}`);
    } catch (error) {
      for (const { name } of signed) this.#setAside(name, error);
    }
  }

  #note(signed: Signed[]): void {
    const fresh = signed.filter(({ name }) => !this.#noted.has(name));
    this.#self.progress.note(fresh.map(({ name, commit }) => ({ key: `out/${name}`, commit })));
    for (const { name } of fresh) if (this.#noted.size < FAILED_MAX) this.#noted.add(name);
  }

  #setAside(name: string, error: unknown): undefined {
    if (this.failed.size < FAILED_MAX) this.failed.set(name, explain(error));
  }

  /** Of sets only the newest, and of anchors only recent ones. */
  async #isWanted(name: string, inboxSet: bigint): Promise<boolean> {
    const { bridge } = this.#self;
    if (!/^[0-9a-f]{64}\/[0-9a-f]{64}$/.test(name)) return false;
    const message = parseName(name);
    if (message.caller !== zeroHash) return !(await bridge.inbox.isTaken(message));
    const { kind, number } = partsOfId(message.id);
    if (kind === OWN.set) {
      if (number <= inboxSet || number !== BigInt(await bridge.json<number>("set"))) return false;
      if (await bridge.inbox.isTaken(message)) return false;
      return (await unprovenOf(bridge, number)).length === 0;
    }
    const latest = (await bridge.originOf("latest"))?.epoch ?? 0;
    if (number <= latest - ANCHOR_EPOCHS || !(await bridge.originOf(number))) return false;
    return bridge.proofs?.canProveOrigin(Number(number)) ?? false;
  }

  /** This saves a receipt. The stored signature may be for another set of the inbox. */
  async #hasSigned(name: string, { inboxSet, set, place }: Role): Promise<boolean> {
    const { bridge, evmKey } = this.#self;
    const stored = await bridge.get(`signed/${name}/${set}/${place}`);
    const message = stored && (await bridge.claimed(name));
    if (!message) return false;
    const signature = bytesToHex(bytesOf(stored.value));
    const signers = await bridge.inbox.signersOf(message, inboxSet, [signature]);
    return signers.has(evmKey.address.toLowerCase() as Address);
  }

  /** Undefined: it needs no signature, or has it. */
  async #sign(name: string, role: Role): Promise<Signed | undefined> {
    const { bridge, evmKey } = this.#self;
    const { inboxSet } = role;
    if (!(await this.#isWanted(name, inboxSet))) return undefined;
    if (await this.#hasSigned(name, role)) return undefined;
    const sent = await bridge.sent(name);
    if (!sent) {
      if (await bridge.get(`out/${name}`)) throw new Error("no node of Creto proves it");
      return undefined;
    }
    const signature = await evmKey.signTypedData(bridge.inbox.typedData(inboxSet, sent.message));
    if (signature === (await storedAt(bridge, sent.message, role))) return undefined;
    return { ...sent, name, signature };
  }
}
