// SPDX-License-Identifier: Apache-2.0
// The records of a bridge's contract in Creto (docs/spec/attestors.md).
import { type Address, bytesToHex, concatHex, type Hex, zeroHash } from "viem";
import { bytesOf, type Client, chainOf, NodeError, type Text, verifyReceipt } from "./creto.js";
import { Failure, NOT_FOUND, USAGE } from "./errors.js";
import { type Chain, Evm } from "./evm.js";
import { encodeSet, Inbox, type Message, OWN, ownMessage, partsOfId } from "./inbox.js";
import { clientOf, idOf, needed, type Options } from "./options.js";

export interface Attestor {
  account: string;
  address: Address;
}

/** CALLER/ID, the end of the keys of a message's records. */
export const nameOf = ({ caller, id }: Pick<Message, "caller" | "id">) =>
  `${caller.slice(2)}/${id.slice(2)}`;

export function parseName(name: string): Pick<Message, "caller" | "id"> {
  const [caller, id] = name.split("/");
  return { caller: `0x${caller}`, id: `0x${id}` };
}

const parse = <T>(value: Text): T => JSON.parse(new TextDecoder().decode(bytesOf(value)));

export class Bridge {
  private constructor(
    readonly client: Client,
    readonly evm: Evm,
    readonly id: string,
    readonly chain: Chain,
    readonly inbox: Inbox,
  ) {}

  /** Checks that both nodes have the chains of this bridge. With `trust`, messages need receipts. */
  static async open(word: string, options: Options, trust?: Uint8Array): Promise<Bridge> {
    const [id, client, evm] = [
      idOf(word),
      clientOf(options, trust),
      new Evm(needed(options, "rpc")),
    ];
    const record = await client.get(`${id}/chain`);
    if (record?.owner !== id) throw new Failure(NOT_FOUND, `this chain has no bridge ${id}`);
    const chain = parse<Chain>(record.value);
    await evm.checkChain(chain);
    const inbox = await Inbox.open(evm, chain.inbox);
    if (inbox.genesis !== `0x${(await chainOf(client)).genesisId}`)
      throw new Failure(USAGE, `the inbox ${chain.inbox} is for another Creto network`);
    return new Bridge(client, evm, id, chain, inbox);
  }

  /** A record of the contract. */
  get(key: string) {
    return this.client.get(`${this.id}/${key}`);
  }

  async json<T>(key: string): Promise<T> {
    const record = await this.get(key);
    if (!record) throw new Error(`the bridge has no record ${key}`);
    return parse<T>(record.value);
  }

  /** Its value by a receipt, if the client has a trust file. */
  async #proven(key: string): Promise<Text | undefined> {
    if (!this.client.trust) return (await this.get(key))?.value;
    const whole = `${this.id}/${key}`;
    const receipt = await this.client.recordReceipt(whole);
    const proven = verifyReceipt(receipt, this.client.trust, { expect: { key: whole, age: 600 } });
    return "owner" in proven && proven.owner === this.id ? proven.value : undefined;
  }

  /** The keys below a folder, without it. */
  async *names(folder: string): AsyncGenerator<string> {
    const prefix = `${this.id}/${folder}/`;
    for await (const { key } of this.client.list(prefix)) yield String(key).slice(prefix.length);
  }

  async originOf(epoch: bigint | "latest"): Promise<{ epoch: number; origin: string } | undefined> {
    try {
      return await this.client.read(`/v1/epochs/${epoch}`);
    } catch (error) {
      if (error instanceof NodeError && error.result === "no-such-epoch") return undefined;
      throw error;
    }
  }

  /** Undefined: it was not sent, or is the anchor of an epoch still to come. */
  async message(name: string): Promise<Message | undefined> {
    const value = await this.#proven(`out/${name}`);
    if (value === undefined) return undefined;
    const { caller, id } = parseName(name);
    if (caller !== zeroHash) {
      const bytes = bytesOf(value);
      return {
        caller,
        id,
        receiver: bytesToHex(bytes.slice(0, 20)),
        data: bytesToHex(bytes.slice(20)),
      };
    }
    const { kind, number } = partsOfId(id);
    if (kind === OWN.set) {
      const attestors = parse<Attestor[]>((await this.#proven(`set/${number}`)) ?? "");
      return ownMessage(kind, number, encodeSet(attestors.map(({ address }) => address)));
    }
    const origin = (await this.originOf(number))?.origin;
    return origin ? ownMessage(kind, number, `0x${origin}`) : undefined;
  }

  /** All that are stored for a message, under any set. They are not verified. */
  async signaturesOf(message: Message): Promise<Hex[]> {
    const stored: Hex[] = [];
    for await (const { value } of this.client.list(`${this.id}/signed/${nameOf(message)}/`))
      stored.push(bytesToHex(bytesOf(value)));
    return stored;
  }

  /** The signatures of a quorum of the inbox's set. Undefined: there are too few so far. */
  async collect(message: Message): Promise<Hex | undefined> {
    const { number, size } = await this.inbox.sets();
    const valid = await this.inbox.order(message, number, await this.signaturesOf(message));
    const quorum = Math.floor((2 * size) / 3) + 1;
    return valid.length >= quorum ? concatHex(valid.slice(0, quorum)) : undefined;
  }
}
