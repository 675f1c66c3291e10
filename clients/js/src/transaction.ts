// SPDX-License-Identifier: Apache-2.0
import { blake3 } from "@noble/hashes/blake3.js";
import { randomBytes } from "@noble/hashes/utils.js";
import { concat, equal, littleEndian, Reader, sized, toBytes, toHex } from "./bytes.js";
import type { Key } from "./key.js";
import {
  decodeOperation,
  encodeAlgorithm,
  encodeId,
  encodeOperation,
  type Operation,
} from "./operations.js";

const TAG = toBytes("CTX1\x01\0");

export interface Transaction {
  id: string;
  /** Store them before they are sent. Sending the same bytes again is always safe. */
  bytes: Uint8Array;
  account: string;
  valid_until_commit: number;
  operations: Operation[];
}

export interface Terms {
  genesisId: string;
  /** The last commit that may execute it. */
  validUntil: number;
  /** Needed if the account has changed its key. */
  account?: string;
  /** 32 hexadecimal digits that tell equal transactions apart. Default: random. */
  clientId?: string;
  /** Each operation has its own result. Default: all take effect, or none. */
  independent?: boolean;
}

/** Needs no network. */
export function signTransaction(key: Key, operations: Operation[], terms: Terms): Transaction {
  if (!(operations.length >= 1 && operations.length <= 1024))
    throw new RangeError("a transaction has a list of 1 to 1,024 operations");
  const own = { algorithm: key.algorithm, key: toHex(key.publicKey) };
  const signed = concat(
    TAG,
    littleEndian(terms.independent ? 1 : 0, 2),
    encodeId(terms.genesisId).subarray(0, 8),
    encodeId(terms.account ?? key.account),
    terms.clientId === undefined ? randomBytes(16) : encodeId(terms.clientId, 16),
    littleEndian(terms.validUntil, 8),
    littleEndian(operations.length, 2),
    ...operations.map((op) => encodeOperation(op.op === "register" ? { ...own, ...op } : op)),
  );
  const bytes = concat(
    signed,
    encodeAlgorithm(key.algorithm),
    sized(key.sign(blake3(signed), "creto/tx/1"), 2),
  );
  if (bytes.length > 256 * 1024) throw new RangeError("a transaction has at most 256 KiB");
  return decodeTransaction(bytes);
}

/** For stored bytes. It does not verify the signature. */
export function decodeTransaction(bytes: Uint8Array): Transaction {
  const [transaction, signature] = decodeSignedPart(bytes);
  const length = [2420, 3309, 4627][signature.number(1) - 1];
  if (signature.sized(2).length !== length || signature.rest.length > 0)
    throw new RangeError("the signature is malformed");
  return transaction;
}

export function decodeSignedPart(bytes: Uint8Array): [Transaction, Reader] {
  const reader = new Reader(bytes);
  if (!equal(reader.take(TAG.length), TAG)) throw new RangeError("it is not a transaction");
  reader.take(2 + 8); // flags, chain
  const account = reader.id();
  reader.take(16); // client id
  const valid_until_commit = reader.number(8);
  const operations = Array.from({ length: reader.number(2) }, () => decodeOperation(reader));
  const id = toHex(blake3(bytes.subarray(0, bytes.length - reader.rest.length)));
  return [{ id, bytes, account, valid_until_commit, operations }, reader];
}
