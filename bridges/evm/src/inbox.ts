// SPDX-License-Identifier: Apache-2.0
// The contract Inbox.sol, and the messages that it takes (docs/spec/attestors.md).
import {
  type Address,
  concatHex,
  encodeAbiParameters,
  type Hex,
  hashTypedData,
  numberToHex,
  recoverAddress,
  zeroAddress,
  zeroHash,
} from "viem";
import type { Evm, Paying } from "./evm.js";

export interface Message {
  caller: Hex;
  id: Hex;
  receiver: Address;
  data: Hex;
}

export interface Sets {
  number: bigint;
  size: number;
  stopped: boolean;
  nextNumber: bigint;
  nextSize: number;
  nextFrom: bigint;
  stops: number;
}

/** The first byte of the id of the inbox's own messages. */
export const OWN = { anchor: 1, set: 2, stop: 3 } as const;

export function ownMessage(kind: number, number: number | bigint, data: Hex = "0x"): Message {
  const id = concatHex([numberToHex(kind, { size: 1 }), numberToHex(number, { size: 31 })]);
  return { caller: zeroHash, id, receiver: zeroAddress, data };
}

/** Of an own message. */
export const partsOfId = (id: Hex) => ({
  kind: Number(id.slice(0, 4)),
  number: BigInt(`0x${id.slice(4)}`),
});

export const encodeSet = (addresses: Address[]): Hex =>
  encodeAbiParameters([{ type: "address[]" }], [addresses]);

const FIELDS = [
  { name: "genesis", type: "bytes32" },
  { name: "set", type: "uint64" },
  { name: "caller", type: "bytes32" },
  { name: "id", type: "bytes32" },
  { name: "receiver", type: "address" },
  { name: "data", type: "bytes" },
] as const;

const HALF_ORDER = 0x7fffffffffffffffffffffffffffffff5d576e7357a4501ddfe92f46681b20a0n;

/** viem also recovers forms that the inbox refuses. One of those would spoil a whole quorum. */
function isCanonical(signature: Hex): boolean {
  return (
    /^0x[0-9a-f]{128}1[bc]$/.test(signature) &&
    BigInt(`0x${signature.slice(66, 130)}`) <= HALF_ORDER
  );
}

export class Inbox {
  constructor(
    readonly evm: Evm,
    readonly address: Address,
    readonly chainId: number,
    readonly genesis: Hex,
    /** Absent: each read is of the newest block. */
    readonly block?: bigint,
  ) {}

  static async open(evm: Evm, address: Address): Promise<Inbox> {
    const genesis = await evm.read<Hex>(["Inbox", address], "genesis");
    return new Inbox(evm, address, await evm.reader.getChainId(), genesis);
  }

  /** Behind one URL, several nodes may each have another newest block. */
  async atOneBlock(): Promise<Inbox> {
    const { number } = await this.evm.block("latest");
    return new Inbox(this.evm, this.address, this.chainId, this.genesis, BigInt(number));
  }

  read<T>(name: string, args: unknown[] = []): Promise<T> {
    return this.evm.read<T>(["Inbox", this.address], name, args, this.block);
  }

  write(payer: Paying, name: string, args: unknown[]) {
    return this.evm.write(payer, ["Inbox", this.address], name, args);
  }

  sets(): Promise<Sets> {
    return this.read<Sets>("sets");
  }

  isTaken({ caller, id }: Pick<Message, "caller" | "id">): Promise<boolean> {
    return this.read<boolean>("isTaken", [caller, id]);
  }

  /** What an attestor of this set signs. */
  typedData(set: bigint, message: Message) {
    const { chainId, address: verifyingContract, genesis } = this;
    return {
      domain: { name: "Creto inbox", version: "1", chainId, verifyingContract },
      types: { Message: FIELDS },
      primaryType: "Message",
      message: { genesis, set, ...message },
    } as const;
  }

  isAttestor(set: bigint, address: Address): Promise<boolean> {
    return this.read<boolean>("isAttestor", [set, address]);
  }

  /** By their signers, in lower case. A signature of anything else gives a random address. */
  async signersOf(message: Message, set: bigint, signatures: Hex[]): Promise<Map<Address, Hex>> {
    const signers = new Map<Address, Hex>();
    const hash = hashTypedData(this.typedData(set, message));
    for (const signature of signatures.filter(isCanonical)) {
      const signer = await recoverAddress({ hash, signature }).catch(() => undefined);
      if (signer) signers.set(signer.toLowerCase() as Address, signature);
    }
    return signers;
  }

  /** Keeps the valid ones, one for each attestor of this set, in the order that the inbox wants. */
  async order(message: Message, set: bigint, signatures: Hex[]): Promise<Hex[]> {
    const valid: [Address, Hex][] = [];
    for (const [signer, signature] of await this.signersOf(message, set, signatures))
      if (await this.isAttestor(set, signer)) valid.push([signer, signature]);
    return valid.sort(([a], [b]) => (a < b ? -1 : 1)).map(([, signature]) => signature);
  }
}
