// SPDX-License-Identifier: Apache-2.0
// The records of a bridge's contract in Creto (docs/spec/attestors.md).
import { type Address, bytesToHex, concatHex, type Hex, zeroHash } from "viem";
import { bytesOf, type Client, ContractError, chainOf, NodeError, type Text } from "./creto.js";
import { Failure, NOT_FOUND, USAGE } from "./errors.js";
import { type Chain, Evm } from "./evm.js";
import { encodeSet, Inbox, type Message, OWN, ownMessage, partsOfId } from "./inbox.js";
import { clientOf, idOf, needed, type Options } from "./options.js";
import { Proofs, type Value } from "./proofs.js";

export interface Attestor {
  account: string;
  address: Address;
}

export interface Sent {
  message: Message;
  commit: number;
}

/** Proofs, or the word of the nodes. */
type Source = Pick<Proofs, "record" | "origin">;

/** CALLER/ID, the end of the keys of a message's records. */
export const nameOf = ({ caller, id }: Pick<Message, "caller" | "id">) =>
  `${caller.slice(2)}/${id.slice(2)}`;

export function parseName(name: string): Pick<Message, "caller" | "id"> {
  const [caller, id] = name.split("/");
  return { caller: `0x${caller}`, id: `0x${id}` };
}

const parse = <T>(value: Text): T => JSON.parse(new TextDecoder().decode(bytesOf(value)));

async function ownRecord(client: Client, id: string, key: string): Promise<Value | undefined> {
  const record = await client.get(`${id}/${key}`);
  return record?.owner === id ? record : undefined;
}

/** The contract of 0.4.0 does not have this function. */
export async function isUpgraded(client: Client, id: string): Promise<boolean> {
  try {
    await client.query(id, "version");
    return true;
  } catch (error) {
    if (error instanceof ContractError && error.result === "no-such-function") return false;
    throw error;
  }
}

export class Bridge {
  readonly #word: Source = {
    record: (key) => this.get(key),
    origin: async (epoch) => (await this.originOf(BigInt(epoch)))?.origin,
  };

  private constructor(
    readonly client: Client,
    readonly evm: Evm,
    readonly id: string,
    readonly chain: Chain,
    readonly inbox: Inbox,
    /** Absent if the client has no trust file. */
    readonly proofs?: Proofs,
  ) {}

  /** Checks that both nodes have the chains of this bridge. */
  static async open(word: string, options: Options, trust?: Uint8Array): Promise<Bridge> {
    const [id, client, evm] = [
      idOf(word),
      clientOf(options, trust),
      new Evm(needed(options, "rpc")),
    ];
    const proofs = client.trust && new Proofs(client, id);
    const record = await (proofs ? proofs.firstRecord("chain") : ownRecord(client, id, "chain"));
    if (!record) throw new Failure(NOT_FOUND, `this chain has no bridge ${id}`);
    const chain = parse<Chain>(record.value);
    await evm.checkChain(chain);
    const inbox = await Inbox.open(evm, chain.inbox);
    if (inbox.chainId !== chain.chain_id) throw new Error("the EVM node names two chain ids");
    if (inbox.genesis !== `0x${(await chainOf(client)).genesisId}`)
      throw new Failure(USAGE, `the inbox ${chain.inbox} is for another Creto network`);
    return new Bridge(client, evm, id, chain, inbox, proofs);
  }

  /** A record of the contract, by the word of the nodes. */
  get(key: string) {
    return this.client.get(`${this.id}/${key}`);
  }

  /** A record that is never erased; by a receipt, if the client has a trust file. */
  async json<T>(key: string): Promise<T> {
    const record = await (this.proofs ? this.proofs.setting(key) : this.get(key));
    if (!record) throw new Error(`the bridge has no record ${key}`);
    return parse<T>(record.value);
  }

  /** Its value by a receipt, if the client has a trust file. */
  async proven(key: string): Promise<Text | undefined> {
    return (await (this.proofs ?? this.#word).record(key))?.value;
  }

  /** False: messages that the contract of version 0.4.0 has sent may be missing below open/. */
  async listsAllOpen(): Promise<boolean> {
    return (await this.get("open")) !== undefined;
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
    return (await this.sent(name))?.message;
  }

  /** All of it is proven, if the client has a trust file. */
  sent(name: string): Promise<Sent | undefined> {
    return this.#read(name, this.proofs ?? this.#word);
  }

  /** By the word of the nodes. It serves to check signatures, and must never be signed. */
  async claimed(name: string): Promise<Message | undefined> {
    return (await this.#read(name, this.#word))?.message;
  }

  async #read(name: string, source: Source): Promise<Sent | undefined> {
    const record = await source.record(`out/${name}`);
    const message = record && (await this.#decode(name, record.value, source));
    return message && { message, commit: record.version };
  }

  async #decode(name: string, value: Text, source: Source): Promise<Message | undefined> {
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
      const attestors = await this.json<Attestor[]>(`set/${number}`);
      return ownMessage(kind, number, encodeSet(attestors.map(({ address }) => address)));
    }
    const origin = await source.origin(Number(number));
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
