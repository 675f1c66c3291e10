// SPDX-License-Identifier: Apache-2.0
// Sends the transactions of a collection: values, changes of readers, and grants.
import { concat, equal } from "../bytes.js";
import { type Client, type Parts, viewOf } from "../client.js";
import type { Signer } from "../key.js";
import type { Operation } from "../operations.js";
import type { Outcome } from "../outcomes.js";
import { SealError } from "../seal_guard.js";
import type { Transaction } from "../transaction.js";
import { encrypt } from "./age.js";
import { type Change, describeHead, makeGrant, planChange, type Wish } from "./changes.js";
import { bindingOf, encodeHead, type Head, keyOfHead, VALUE_BYTES_MAX } from "./formats.js";
import type { Generation, Generations } from "./generations.js";
import type { Heads } from "./heads.js";
import { findReaderKey } from "./reader_keys.js";

const PUT_ATTEMPTS = 4;
const GRANTS_MAX = 100; // in one transaction

/** A key, and the account for which it signs. */
export interface Sender {
  key: Signer;
  account: string;
}

function needFinal(outcome: Outcome): Outcome {
  if (outcome.state === "final") return outcome;
  throw new SealError(outcome.result, `the transaction ${outcome.id} is ${outcome.state}`);
}

export class Writes {
  constructor(
    readonly client: Client,
    readonly parts: Parts,
    readonly heads: Heads,
    readonly generations: Generations,
  ) {}

  /** One node's word is not enough: it could pretend that a reader was removed. */
  async #submit(transaction: Transaction): Promise<Outcome> {
    return viewOf(this.parts, this.parts.nodes.careful).submit(transaction);
  }

  async #send({ key, account }: Sender, operations: Operation[]): Promise<Outcome> {
    return this.#submit(await this.client.sign(key, operations, { account }));
  }

  async seal(sender: string, key: Uint8Array, value: Uint8Array): Promise<Operation[]> {
    if (value.length > VALUE_BYTES_MAX)
      throw new RangeError("a sealed value has at most 6,453 bytes");
    const { pins } = this.heads;
    const plaintext = concat(bindingOf(pins.genesis_id, sender, key), value);
    const { recipient, version } = await this.heads.forWriter();
    return [
      { op: "check", key: keyOfHead(pins), version },
      { op: "put", key, value: await encrypt(recipient, plaintext) },
    ];
  }

  /** A rejected transaction can never execute, so it is safe to seal again for the new head. */
  async put(sender: Sender, key: Uint8Array, value: Uint8Array): Promise<Outcome> {
    for (let attempt = 1; ; attempt++) {
      const operations = await this.seal(sender.account, key, value);
      const signed = await this.client.sign(sender.key, operations, { account: sender.account });
      const outcome = await this.client.submit(signed);
      if (outcome.result !== "check-failed" || attempt === PUT_ATTEMPTS) return needFinal(outcome);
      await this.heads.proveForWriter(outcome.commit_index);
    }
  }

  async change(sender: Sender, wish: Wish): Promise<Change> {
    const { manager } = this.heads.pins;
    const { key, account } = sender;
    if (account !== manager && !(await this.client.account(manager))?.members)
      throw new SealError("not-manager", `only ${manager} can change the readers`);
    const { head, grants, operations } = await planChange(this.heads, account, wish);
    needFinal(await this.#send(sender, grants));
    // A member of a managing group must not be able to delete them after its removal.
    const gives = grants.map(({ key }): Operation => ({ op: "give", key, account: manager }));
    if (account !== manager) needFinal(await this.#send(sender, gives));
    const proposed =
      account === manager
        ? undefined
        : await this.client.propose(key, manager, operations, { account });
    const outcome = await (proposed ? this.#submit(proposed) : this.#send(sender, operations));
    const { head: found } = await this.heads.forManager(needFinal(outcome).commit_index);
    if (found && equal(encodeHead(found), encodeHead(head))) return describeHead(head);
    if (!proposed) throw new SealError("replaced", "the chain has another head than this change");
    const { state, last_result } = (await this.client.proposal(proposed.proposal)) ?? {};
    if (state === "failed") throw new SealError(String(last_result), "the proposal has failed");
    return { ...describeHead(head), proposal: proposed.proposal };
  }

  async findGrantable(head: Head): Promise<Generation[]> {
    const generations = await this.generations.find(head);
    if (generations.length > 0) return generations;
    throw new SealError("no-key", "the identities open no generation of this collection");
  }

  /** The head that shows the reader also limits the generations, so a removal cannot slip between. */
  async grant(sender: Sender, account: string): Promise<number[]> {
    const head = await this.heads.proveForWriter();
    if (!describeHead(head).readers.includes(account))
      throw new SealError("not-reader", `${account} is not a reader`);
    const generations = await this.findGrantable(head);
    const reader = await findReaderKey(this.heads.proofs, account, head);
    for (let start = 0; start < generations.length; start += GRANTS_MAX) {
      const batch = generations.slice(start, start + GRANTS_MAX);
      const grants = await Promise.all(
        batch.map((each) => makeGrant(this.heads.pins, each, reader)),
      );
      needFinal(await this.#send(sender, grants));
    }
    return generations.map(({ number }) => number).reverse();
  }
}
