// SPDX-License-Identifier: Apache-2.0

import { blake3 } from "@noble/hashes/blake3.js";
import { randomBytes } from "@noble/hashes/utils.js";
import {
  concat,
  equal,
  fromHex,
  littleEndian,
  Reader,
  sized,
  type Text,
  toBytes,
  toHex,
  toText,
} from "./bytes.js";
import { demand } from "./errors.js";
import type { Key, Signer } from "./key.js";
import {
  ALGORITHMS,
  type Algorithm,
  decodeOperation,
  encodeAlgorithm,
  encodeId,
  encodeOperation,
  FUEL_MAX,
  type Operation,
  runsCode,
} from "./operations.js";

const TAG = toBytes("CTX1\x01\0");
/** The tag, flags, chain, account, client id, last commit and count of operations. */
export const HEAD_BYTES = TAG.length + 2 + 8 + 32 + 16 + 8 + 2;
const SIGNATURE_BYTES = [2420, 3309, 4627];
export const OPERATIONS_MAX = 1024;

/** What follows the signed part: the algorithm, a length and the signature. */
export const tailBytesOf = (algorithm: Algorithm) =>
  1 + 2 + SIGNATURE_BYTES[ALGORITHMS.indexOf(algorithm)];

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
  /**
   * 32 hexadecimal digits that tell equal transactions apart. Default: random. Only with the same
   * `validUntil` does the same `clientId` give the same transaction.
   */
  clientId?: string;
  /** Each operation has its own result. Default: all take effect, or none. */
  independent?: boolean;
  /**
   * The key of a record that is written together with the operations, and only if it is absent.
   * A second transaction with this key is rejected with "check-failed", whoever signs it.
   */
  once?: Text | Uint8Array;
}

/** A transaction as the routes of a node show it (docs/reference/json-operations.md). */
export interface TransactionJson {
  chain: string;
  account: string;
  client_id: string;
  valid_until_commit: number | bigint;
  mode: string;
  operations: Operation[];
}

export function encodeSignedPart(json: TransactionJson): Uint8Array {
  return concat(
    TAG,
    littleEndian(json.mode === "independent" ? 1 : 0, 2),
    encodeId(json.chain, 8),
    encodeId(json.account),
    encodeId(json.client_id, 16),
    littleEndian(json.valid_until_commit, 8),
    littleEndian(json.operations.length, 2),
    ...json.operations.map(encodeOperation),
  );
}

/** The check and the put of `once` come first, but after the registration of the account. */
function addOnce(operations: Operation[], { once: key, independent }: Terms): Operation[] {
  if (key === undefined) return operations;
  if (independent) throw new TypeError("once needs all operations to take effect, or none");
  const start = operations[0].op === "register" ? 1 : 0;
  return [
    ...operations.slice(0, start),
    { op: "check", key, absent: true },
    { op: "put", key, value: operations[operations.length - 1].op },
    ...operations.slice(start),
  ];
}

/** The signed part of a transaction of this account. */
export function encodeUnsigned(account: string, given: Operation[], terms: Terms): Uint8Array {
  const operations = given.length >= 1 ? addOnce(given, terms) : [];
  if (!(operations.length >= 1 && operations.length <= OPERATIONS_MAX))
    throw new RangeError("a transaction has a list of 1 to 1,024 operations");
  if (operations.filter(runsCode).reduce((sum, { fuel }) => sum + Number(fuel), 0) > FUEL_MAX)
    throw new RangeError(
      "the operations of a transaction declare at most 10,000,000 fuel together",
    );
  return encodeSignedPart({
    chain: toHex(encodeId(terms.genesisId).subarray(0, 8)),
    account,
    client_id: terms.clientId === undefined ? toHex(randomBytes(16)) : terms.clientId,
    valid_until_commit: terms.validUntil,
    mode: terms.independent ? "independent" : "atomic",
    operations,
  });
}

/**
 * Signs a transaction without a network.
 * @param key A `Key`, or any other signer.
 * @param operations 1 to 1,024 operations.
 * @param terms The chain and the last commit, at least.
 * @returns The transaction, or a promise of it if the signer returns a promise.
 * @throws TypeError or RangeError if an operation, a term or the signature is malformed.
 */
export function signTransaction(key: Key, operations: Operation[], terms: Terms): Transaction;
export function signTransaction(
  key: Signer,
  operations: Operation[],
  terms: Terms,
): Transaction | Promise<Transaction>;
export function signTransaction(key: Signer, operations: Operation[], terms: Terms) {
  const own = () => ({ algorithm: key.algorithm, key: toHex(key.publicKey) });
  const complete = Array.from(operations, (op) =>
    op.op === "register" ? { ...own(), ...op } : op,
  );
  const signed = encodeUnsigned(terms.account ?? key.account, complete, terms);
  const addSignature = (signature: Uint8Array) => {
    const bytes = concat(signed, encodeAlgorithm(key.algorithm), sized(signature, 2));
    if (bytes.length > 256 * 1024) throw new RangeError("a transaction has at most 256 KiB");
    return decodeTransaction(bytes);
  };
  const signature = key.sign(blake3(signed), "creto/tx/1");
  return "then" in signature ? signature.then(addSignature) : addSignature(signature);
}

export const isIndependent = ({ bytes }: Transaction) => (bytes[TAG.length] & 1) === 1;

/** A key to which two puts give different values. That is rarely meant. */
export function findOverwrittenKey(operations: Operation[]): Text | undefined {
  const values = new Map<string, Uint8Array>();
  for (const operation of operations) {
    if (operation.op !== "put") continue;
    const [key, value] = [toBytes(operation.key), toBytes(operation.value)];
    if (!equal(values.get(toHex(key)) ?? value, value)) return toText(key);
    values.set(toHex(key), value);
  }
  return undefined;
}

/** For stored bytes. It does not verify the signature. */
export function decodeTransaction(bytes: Uint8Array): Transaction {
  const [transaction, signature] = decodeSignedPart(bytes);
  const length = SIGNATURE_BYTES[signature.number(1) - 1];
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

/**
 * Checks an answer of GET /v1/transactions/{id}/contents against the id, and returns the signed
 * part. If the answer has `binary`, what it shows is taken from that.
 */
export function checkContents(id: string, answer: Record<string, unknown>): Uint8Array {
  const { binary, transaction } = answer as { binary?: string; transaction: TransactionJson };
  const bytes = binary ? fromHex(binary) : encodeSignedPart(transaction);
  const [decoded, signature] = decodeSignedPart(bytes);
  const { account, operations, valid_until_commit } = decoded;
  demand(
    decoded.id === id.toLowerCase() && account === answer.account,
    "it sends another transaction",
  );
  const mode = isIndependent(decoded) ? "independent" : "atomic";
  if (binary) Object.assign(transaction, { account, mode, operations, valid_until_commit });
  return bytes.subarray(0, bytes.length - signature.rest.length);
}
