// SPDX-License-Identifier: Apache-2.0
// The file, the keys and the values of a collection (docs/spec/sealed.md).
import { sha256 } from "@noble/hashes/sha2.js";
import { randomBytes } from "@noble/hashes/utils.js";
import {
  concat,
  decodeFile,
  equal,
  fromHex,
  littleEndian,
  Reader,
  toBytes,
  toHex,
} from "../bytes.js";
import { demand } from "../errors.js";
import { encodeId } from "../operations.js";
import { SealError } from "../seal_guard.js";
import { RECIPIENT_BYTES } from "./age.js";

export const VALUE_BYTES_MAX = 6453;
export const READERS_MAX = 32;
export const NO_PREVIOUS = "00".repeat(32);
const FORMAT = "creto-seal-1";
const HEAD_TAG = toBytes("CSH1");

/** What the file of a collection pins. */
export interface Pins {
  genesis_id: string;
  name: string;
  manager: string;
}

export interface HeadReader {
  account: string;
  keyHash: string;
  /** Of the record with that key. */
  version: number;
}

export interface Head {
  era: number;
  generation: number;
  previous: string;
  recipient: Uint8Array;
  readers: HeadReader[];
}

export const hashOf = (bytes: Uint8Array) => toHex(sha256(bytes));

export function checkPins({ genesis_id, name, manager }: Pins): Pins {
  if (typeof name !== "string" || !/^\P{Cc}*[^\p{Cc}/]$/u.test(name) || toBytes(name).length > 100)
    throw new TypeError("a name has 1 to 100 bytes, no control character, and no slash at its end");
  return { genesis_id: toHex(encodeId(genesis_id)), name, manager: toHex(encodeId(manager)) };
}

export function readPins(file: string | Uint8Array): Pins {
  try {
    const json = JSON.parse(decodeFile(file));
    demand(json.format === FORMAT, "another format");
    return checkPins(json);
  } catch {
    // The cause could quote an identity file that was given by mistake.
    throw new TypeError("not the contents of a collection file");
  }
}

export const writePins = (pins: Pins) => `${JSON.stringify({ format: FORMAT, ...pins })}\n`;

// ---- keys of records ----

const nameOf = (keyHash: string) => keyHash.slice(0, 32);

export const prefixOfReader = (account: string) => `readers/${account}/`;
export const keyOfReader = (account: string, hash: string) =>
  prefixOfReader(account) + nameOf(hash);
export const keyOfHead = ({ name }: Pins) => `${name}/.seal`;
export const prefixOfLinks = ({ name }: Pins) => `${name}/.former/`;
export const prefixOfGrants = ({ name }: Pins, hash: string) => `${name}/.grant/${nameOf(hash)}/`;

/** Of a link or a grant. Nobody can take it first. */
export const newKey = (prefix: string, generation: number) =>
  `${prefix}${generation}/${toHex(randomBytes(8))}`;

export function isKeyOfValue({ name }: Pins, key: Uint8Array): boolean {
  const prefix = toBytes(`${name}/`);
  return equal(key.subarray(0, prefix.length), prefix) && key[prefix.length] !== ".".charCodeAt(0);
}

// ---- values of records ----

export function encodeHead({ era, generation, previous, recipient, readers }: Head): Uint8Array {
  return concat(
    HEAD_TAG,
    littleEndian(era, 8),
    littleEndian(generation, 4),
    fromHex(previous),
    recipient,
    littleEndian(readers.length, 1),
    ...readers.flatMap((r) => [fromHex(r.account), fromHex(r.keyHash), littleEndian(r.version, 8)]),
  );
}

export function decodeHead(bytes: Uint8Array): Head {
  try {
    const reader = new Reader(bytes);
    reader.take(HEAD_TAG.length);
    const head = {
      era: reader.number(8),
      generation: reader.number(4),
      previous: reader.id(),
      recipient: reader.take(RECIPIENT_BYTES),
      readers: Array.from({ length: reader.number(1) }, () => ({
        account: reader.id(),
        keyHash: reader.id(),
        version: reader.number(8),
      })),
    };
    const { generation, previous, readers } = head;
    demand(equal(encodeHead(head), bytes), "its tag or its length is wrong");
    demand(generation > 0, "generations count from 1");
    demand(generation > 1 || previous === NO_PREVIOUS, "generation 1 has no predecessor");
    demand(readers.length >= 1 && readers.length <= READERS_MAX, "it must have 1 to 32 readers");
    const ascends = readers.every(({ account }, i) => i === 0 || readers[i - 1].account < account);
    demand(ascends, "its readers are not in order");
    return head;
  } catch (error) {
    throw new SealError("bad-head", `the head is malformed: ${(error as Error).message}`);
  }
}

export const linkOf = (head: Head) => concat(fromHex(head.previous), sha256(head.recipient));

export function bindingOf(genesisId: string, sender: string, key: Uint8Array): Uint8Array {
  return toBytes(`creto-sealed-1 ${hashOf(concat(encodeId(genesisId), encodeId(sender), key))}\n`);
}

/** The value after the binding, if the plaintext begins with that. */
export function unbind(plaintext: Uint8Array, binding: Uint8Array): Uint8Array | undefined {
  const fits = equal(plaintext.subarray(0, binding.length), binding);
  return fits ? plaintext.subarray(binding.length) : undefined;
}

/** The value after any binding. */
export function skipBinding(plaintext: Uint8Array): Uint8Array | undefined {
  const rest = unbind(plaintext, toBytes("creto-sealed-1 "));
  return rest && rest.length > 64 ? rest.subarray(65) : undefined; // the digits and the line feed
}
