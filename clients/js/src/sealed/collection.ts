// SPDX-License-Identifier: Apache-2.0
// The calls of an application on sealed records. They follow docs/spec/sealed.md.

import { type Text, toBytes, toHex } from "../bytes.js";
import { type Client, PARTS } from "../client.js";
import { isFresh } from "../currency.js";
import type { Signer } from "../key.js";
import { encodeId, type Operation } from "../operations.js";
import type { Outcome } from "../outcomes.js";
import { SealError } from "../seal_guard.js";
import type { LedgerEvent } from "../types.js";
import { type Change, describeHead } from "./changes.js";
import { Disclosure } from "./disclosure.js";
import { checkPins, isKeyOfValue, type Pins, readPins, writePins } from "./formats.js";
import { Generations } from "./generations.js";
import { Heads } from "./heads.js";
import { Identity } from "./identity.js";
import { lastPuts, Proofs } from "./proofs.js";
import { Source } from "./source.js";
import { type Opened, Opener, type SealedValue } from "./values.js";
import { WriteCache } from "./write_cache.js";
import { type Sender, Writes } from "./writes.js";

export interface CollectionOptions {
  /** The reader's own, also older ones. A writer needs none. */
  identities?: Identity | Identity[];
  /**
   * Gets a text, without secrets, whenever a new head is proven. Store it for `remembered`: then a
   * restart does not let a writer go back, nor a recovery bring a removed reader back.
   */
  onHead?: (remembered: string) => unknown;
  remembered?: string | Uint8Array;
  /**
   * For a pruned history. Reads believe the nodes' head, and the writer that they name. The
   * manager takes a head that it owns. `put` and `disclose` still need receipts.
   */
  unproven?: boolean;
}

export interface SenderOptions {
  /** Needed if the account has changed its key. */
  account?: string;
}

const readId = (id: string) => toHex(encodeId(id));
const readIds = (ids: string | string[]) => [ids].flat().map(readId);
const senderOf = (key: Signer, { account = key.account }: SenderOptions): Sender => ({
  key,
  account: readId(account),
});

/**
 * The records below a name, whose values only its readers can open.
 *
 * Each call can throw a NodeError as those of the client do, and a SealError if the head is missing
 * ("no-head"), is malformed ("bad-head") or was not written by the manager ("not-manager"). Calls
 * that write throw OutcomeOpen as `submit` does, and a SealError with the result of a transaction
 * that has failed. They also refuse a head that is older than one they have proven ("went-back").
 */
export class Collection {
  readonly #pins: Pins;
  readonly #source: Source;
  readonly #heads: Heads;
  readonly #generations: Generations;
  readonly #writes: Writes;
  readonly #unproven: boolean;

  /**
   * Opens a collection, and sends nothing. From now on `client` refuses plain puts below its name.
   * @param client It must have a trust file.
   * @param file The contents of the collection's file, or the name and the manager for a new one.
   * @throws TypeError or RangeError if an argument is malformed, or the file is of another chain.
   * @example const deals = new Collection(client, readFileSync("ab.json"), { identities });
   */
  constructor(
    client: Client,
    file: string | Uint8Array | { name: string; manager: string },
    options: CollectionOptions = {},
  ) {
    const parts = PARTS.get(client);
    if (!parts || !client.trust) throw new TypeError("a collection needs a Client with trust");
    const genesis_id = readId(client.trust.genesis_id);
    const isText = typeof file === "string" || file instanceof Uint8Array;
    const pins = isText ? readPins(file) : checkPins({ genesis_id, ...file });
    if (pins.genesis_id !== genesis_id || parts.nodes.known.genesisId !== genesis_id)
      throw new TypeError("the collection belongs to another chain than the client");
    const identities = [options.identities ?? []].flat();
    if (!identities.every((each) => each instanceof Identity))
      throw new TypeError("identities are what Identity.fromFile or Identity.generate resolve to");
    this.#pins = pins;
    this.#source = new Source(parts.nodes, parts.receipts);
    this.#heads = new Heads(new Proofs(this.#source), pins, { ...options });
    this.#generations = new Generations(this.#source, pins, identities);
    this.#writes = new Writes(client, parts, this.#heads, this.#generations);
    this.#unproven = Boolean(options.unproven);
    parts.guard.add(pins.name);
  }

  /** The text of its file. Give it to writers and readers by a way that they trust. */
  get file(): string {
    return writePins(this.#pins);
  }

  #keyOf(key: Text | Uint8Array): Uint8Array {
    const bytes = toBytes(key);
    if (!isKeyOfValue(this.#pins, bytes))
      throw new RangeError(`a key begins with ${this.#pins.name}/, and no dot follows that`);
    return bytes;
  }

  // ---- readers ----

  /**
   * Writes the first generation.
   * @param key That of the manager, or of a member of the managing group.
   * @param readers 1 to 32 accounts that have published a key, with the sender or its group.
   * @returns The generation and its readers. With `proposal`, the group has yet to approve it.
   * @throws SealError "exists", "not-manager", "not-reader", "no-reader-key", "bad-key" or
   * "too-many" before anything is sent; "check-failed" if the head or a key has changed meanwhile.
   * @example await deals.create(key, [key.account, partner]);
   */
  async create(key: Signer, readers: string[], options: SenderOptions = {}): Promise<Change> {
    return this.#writes.change(senderOf(key, options), { creates: true, add: readIds(readers) });
  }

  /**
   * Begins a generation with further readers.
   * @param key As for `create`.
   * @param readers One account, or several.
   * @param options With `history` they also get the generations that `identities` open. If the
   * result has `proposal`, they do not: call `grant` when the group has approved it.
   * @returns As `create` does.
   * @throws As `create` does; SealError "no-key" if `history` lacks an identity.
   * @example await deals.add(key, auditor, { history: true });
   */
  async add(
    key: Signer,
    readers: string | string[],
    options: SenderOptions & { history?: boolean } = {},
  ): Promise<Change> {
    const [sender, add] = [senderOf(key, options), readIds(readers)];
    if (options.history) await this.#writes.findGrantable((await this.#heads.forReader()).head);
    const change = await this.#writes.change(sender, { add });
    if (options.history && !change.proposal)
      for (const account of add) await this.#writes.grant(sender, account);
    return change;
  }

  /**
   * Begins a generation without these readers. They can open the earlier ones for ever, and what
   * writers seal in the next 2 minutes.
   * @param key As for `create`.
   * @param readers One account, or several.
   * @returns As `create` does.
   * @throws As `create` does; SealError "not-reader" if one of them is none.
   * @example await deals.remove(key, partner);
   */
  async remove(
    key: Signer,
    readers: string | string[],
    options: SenderOptions = {},
  ): Promise<Change> {
    return this.#writes.change(senderOf(key, options), { remove: readIds(readers) });
  }

  /**
   * Begins a generation with the newest keys of the same readers. That is needed when a reader has
   * retired a key, after a recovery, and when the PUT of the head is pruned.
   * @param key As for `create`.
   * @returns As `create` does.
   * @throws As `create` does.
   * @example await deals.renew(key);
   */
  async renew(key: Signer, options: SenderOptions = {}): Promise<Change> {
    return this.#writes.change(senderOf(key, options), {});
  }

  /**
   * Seals all generations that `identities` open to the newest key of a reader.
   * @param key That of any account which may write below the name.
   * @param reader An account that the head has.
   * @returns The numbers of these generations.
   * @throws SealError "not-reader", "no-reader-key", "bad-key", "other-era" or "no-key".
   * @example await deals.grant(key, partner);
   */
  async grant(key: Signer, reader: string, options: SenderOptions = {}): Promise<number[]> {
    return this.#writes.grant(senderOf(key, options), readId(reader));
  }

  /**
   * Proves the head.
   * @returns Its generation and its readers.
   * @example const { readers } = await deals.head();
   */
  async head(): Promise<Change> {
    return describeHead((await this.#heads.forReader()).head);
  }

  // ---- writes ----

  /**
   * Seals a value and writes it. If the readers change meanwhile, it seals the value again.
   * @param key The key of the sender, who need not be a reader.
   * @param recordKey The whole key of the record, with the collection's name.
   * @param value At most 6,453 bytes.
   * @returns The final outcome.
   * @throws RangeError for a key outside the collection, or a larger value.
   * @throws SealError "other-era" after a recovery, until the manager has renewed the head.
   * @throws OutcomeOpen: submit its `transaction` again, and do not call this again.
   * @example await deals.put(key, "deals/ab/17", "price 41.50");
   */
  async put(
    key: Signer,
    recordKey: Text | Uint8Array,
    value: Text | Uint8Array,
    options: SenderOptions = {},
  ): Promise<Outcome> {
    return this.#writes.put(senderOf(key, options), this.#keyOf(recordKey), toBytes(value));
  }

  /**
   * Seals a value for a transaction of your own, or for a proposal. Send it at once, and not as
   * `independent`. A proposal has room for a value of about 6,000 bytes.
   * @param sender The account or group that will send it. From any other one it is unreadable.
   * @param recordKey As for `put`.
   * @param value As for `put`.
   * @returns A check of the head, and the put. After "check-failed", call this again.
   * @throws As `put` does.
   * @example await client.propose(key, group, await deals.operations(group, "deals/ab/18", "yes"));
   */
  async operations(
    sender: string,
    recordKey: Text | Uint8Array,
    value: Text | Uint8Array,
  ): Promise<Operation[]> {
    return this.#writes.seal(readId(sender), this.#keyOf(recordKey), toBytes(value));
  }

  // ---- reads ----

  #newOpener(unproven = this.#unproven): Opener {
    if (this.#generations.readers.length === 0) throw new TypeError("reading needs identities");
    return new Opener(this.#heads, this.#generations, unproven);
  }

  async #open(opener: Opener, key: Uint8Array, at?: number): Promise<Opened | undefined> {
    if (at !== undefined || opener.unproven) {
      const record = await this.#source.get(key, at);
      return record && opener.openVersion(key, record);
    }
    const record = await this.#heads.proofs.record(key);
    const isOld = !isFresh(record.timestamp_ms) && "the newest receipt is over 2 minutes old";
    this.#source.nodes.warnings.set("old receipt", isOld);
    return record.state === "present" ? opener.openVersion(key, record) : undefined;
  }

  /**
   * Reads a value, and proves who has put it.
   * @param key The whole key of the record.
   * @param at A commit, for the value as it was after that commit. Default: the newest.
   * @returns Undefined if there is no such record. Else it has `value`, or `unreadable`.
   * @throws RangeError for a key outside the collection; TypeError without `identities`.
   * @example const { value, sender } = await deals.get("deals/ab/17");
   */
  async get(key: Text | Uint8Array, at?: number): Promise<SealedValue | undefined> {
    return (await this.#open(this.#newOpener(), this.#keyOf(key), at))?.result;
  }

  /**
   * Lists values, also unreadable ones.
   * @param prefix The beginning of their whole keys. Default: all of the collection.
   * @returns Them in the order of their keys, all as of one commit.
   * @throws As `get` does.
   * @example for await (const { key, value, unreadable } of deals.list()) console.log(key);
   */
  async *list(prefix: Text | Uint8Array = `${this.#pins.name}/`): AsyncGenerator<SealedValue> {
    const [opener, cache] = [this.#newOpener(), new WriteCache()];
    const form = opener.unproven ? "values-once" : "hashes";
    try {
      for await (const record of this.#source.list(this.#keyOf(prefix), "", form)) {
        const key = toBytes(record.key);
        if (isKeyOfValue(this.#pins, key))
          yield (await opener.openVersion(key, record, cache)).result;
      }
    } finally {
      cache.close();
    }
  }

  /**
   * Lists the versions of a value, also unreadable and deleted ones.
   * @param key The whole key of the record.
   * @returns The versions, the newest first.
   * @throws As `get` does, or NodeError "pruned" if no node has the older versions.
   * @example for await (const { version, value } of deals.history("deals/ab/17")) console.log(version);
   */
  async *history(key: Text | Uint8Array): AsyncGenerator<SealedValue> {
    const [opener, bytes] = [this.#newOpener(), this.#keyOf(key)];
    for await (const entry of this.#source.history(bytes))
      yield (await opener.openVersion(bytes, entry)).result;
  }

  /**
   * Opens the values that the transaction of an event has put, as its receipt shows them.
   * @param event One of `client.events`.
   * @returns The last value of each key of this collection, also if it is unreadable.
   * @throws As `get` does, or NodeError "pruned" if no node has the receipt.
   * @example for await (const event of client.events({ prefix })) await deals.openEvent(event);
   */
  async openEvent(event: LedgerEvent): Promise<SealedValue[]> {
    const opener = this.#newOpener();
    const isOurs = ({ key }: { key: Uint8Array }) => isKeyOfValue(this.#pins, key);
    if (event.event !== "transaction" || !lastPuts(event).some(isOurs)) return [];
    const tx = this.#unproven ? event : (await this.#heads.proofs.transaction(event.id)).proven;
    const values = [];
    for (const put of lastPuts(tx).filter(isOurs))
      values.push((await opener.openPut(put, tx.commit_index)).result);
    return values;
  }

  /**
   * Makes what lets anybody open this one value, by `verifyDisclosure` or `creto-verify --open`.
   * @param key As for `get`.
   * @param at As for `get`.
   * @returns The receipt of its PUT, and its secret.
   * @throws As `get` does; SealError "no-such-key", or with the reason why it is unreadable.
   * @example const { receipt, secret } = await deals.disclose("deals/ab/17");
   */
  async disclose(key: Text | Uint8Array, at?: number): Promise<Disclosure> {
    const opened = await this.#open(this.#newOpener(false), this.#keyOf(key), at);
    if (!opened?.fileKey || !opened.evidence)
      throw new SealError(opened?.result.unreadable ?? "no-such-key", "it has no readable value");
    return new Disclosure(opened.fileKey, opened.evidence.receipt, opened.evidence.signedPart);
  }
}
