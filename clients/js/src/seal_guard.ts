// SPDX-License-Identifier: Apache-2.0
// Keeps plain values out of sealed collections (docs/spec/sealed.md). It needs no cryptography.
import { fromHex, type Text, toBytes, toHex } from "./bytes.js";
import { printable } from "./errors.js";
import type { Operation } from "./operations.js";
import { decodeSignedPart } from "./transaction.js";

/** A rule of sealed records forbids the call, or the ledger has rejected its transaction. */
export class SealError extends Error {
  override name = "SealError";

  /** @param result A label such as "not-manager", or the result of the transaction. */
  constructor(
    readonly result: string,
    reason: string,
  ) {
    super(printable(`${result}: ${reason}`));
  }
}

const HEAD_READERS_AT = 1265;
const HEAD_READER_BYTES = 72;
const AGE_HEADER_BYTES = 1627;
/** The last digit of canonical base64 has no stray bits. */
const BASE64_OF_1120 = "[A-Za-z0-9+/]{1493}[AQgw]";
const BASE64_OF_32 = "[A-Za-z0-9+/]{42}[AEIMQUYcgkosw048]";
const AGE_HEADER = new RegExp(
  `^age-encryption[.]org/v1\n-> mlkem768x25519 ${BASE64_OF_1120}\n${BASE64_OF_32}\n--- ${BASE64_OF_32}\n$`,
);

/** One character for each byte. */
const toBinary = (bytes: Uint8Array) => String.fromCharCode(...bytes);

/** Whether it begins with the only header that is allowed, in canonical base64. */
export const hasAgeHeader = (file: Uint8Array) =>
  AGE_HEADER.test(toBinary(file.subarray(0, AGE_HEADER_BYTES)));

/** Heads and links are the only records of a collection that are public. */
function isAllowed(key: string, value: Uint8Array): boolean {
  if (key.endsWith("/.seal")) return toBinary(value.subarray(0, 4)) === "CSH1";
  if (/\/\.former\/\d+\/[0-9a-f]{16}$/.test(key)) return value.length === 64;
  return hasAgeHeader(value);
}

/** For each head that these operations write, the accounts of its readers. */
export function readersOfHeads(operations: Operation[]): string[][] {
  return operations.flatMap((operation) => {
    if (operation.op !== "put" || !toBinary(toBytes(operation.key)).endsWith("/.seal")) return [];
    const [head, readers] = [toBytes(operation.value), [] as string[]];
    for (let at = HEAD_READERS_AT; at < head.length; at += HEAD_READER_BYTES)
      readers.push(toHex(head.subarray(at, at + 32)));
    return toBinary(head.subarray(0, 4)) === "CSH1" && readers.length > 0 ? [readers] : [];
  });
}

/** The collections that one client has opened. */
export class SealGuard {
  /** Their names, by the bytes with which their keys begin. */
  readonly #names = new Map<string, string>();

  add(name: string): void {
    this.#names.set(toBinary(toBytes(`${name}/`)), name);
  }

  /** Also looks into proposals. */
  check(operations: Operation[], once?: Text | Uint8Array): void {
    if (this.#names.size === 0) return;
    if (once !== undefined) this.#checkPut(once, "");
    for (const operation of operations) {
      if (operation.op === "put") this.#checkPut(operation.key, operation.value);
      if (operation.op === "propose")
        this.check(decodeSignedPart(fromHex(String(operation.transaction)))[0].operations);
    }
  }

  #checkPut(key: Text | Uint8Array, value: Text | Uint8Array): void {
    const binary = toBinary(toBytes(key).subarray(0, 256));
    for (const [prefix, name] of this.#names) {
      if (binary.startsWith(prefix) && !isAllowed(binary, toBytes(value)))
        throw new SealError("not-sealed", `${name} is a sealed collection; use its call put`);
    }
  }
}
