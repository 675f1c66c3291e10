// SPDX-License-Identifier: Apache-2.0
// Shows one sealed value to somebody who is not a reader (docs/spec/sealed.md, Disclosure).
import { fromHex, type Text, toBytes, toHex, toPlain, toText } from "../bytes.js";
import type { Shown } from "../contents.js";
import { readTrustOrNetwork } from "../context.js";
import { type Proven, type VerifyOptions, verifyReceipt } from "../receipt.js";
import { SealError } from "../seal_guard.js";
import type { Trust } from "../trust.js";
import { decrypt } from "./age.js";
import { bindingOf, unbind } from "./formats.js";
import { lastPuts, type Put } from "./proofs.js";

/** What opens one record. Logs and JSON do not show its secret. */
export class Disclosure {
  readonly #fileKey: Uint8Array;

  /**
   * @param receipt Of the PUT. The command names this file `X.tlog-proof`.
   * @param transaction What `verifyDisclosure` also needs if that has more than 45,000 bytes.
   */
  constructor(
    fileKey: Uint8Array,
    readonly receipt: string,
    readonly transaction?: Uint8Array,
  ) {
    this.#fileKey = fileKey;
  }

  /** The text of the file `X.secret`. */
  get secret(): string {
    return `${toHex(this.#fileKey)}\n`;
  }
}

export interface Disclosed {
  key: Text;
  value: Text;
  sender: string;
  /** What the receipt proves, with the commit, the time and the signers. */
  proven: Proven;
}

/**
 * Opens a disclosed value without a network. It does not prove that the readers could read it.
 * @param receipt The receipt of the PUT.
 * @param secret The contents of the secret's file.
 * @param trust A trust file.
 * @param options Those of `verifyReceipt`.
 * @returns The key, the value, and who has put it.
 * @throws ReceiptError if the receipt is false; TypeError if the secret or `trust` is malformed.
 * @throws SealError "no-key" if the secret opens no PUT that took effect and is the last write of
 * its key, or "binding" if the value was sealed for another sender, key or chain.
 * @example const { key, value, sender } = await verifyDisclosure(receipt, secret, trust);
 */
export async function verifyDisclosure(
  receipt: string | Uint8Array,
  secret: string | Uint8Array,
  trust: Trust | string | Uint8Array,
  options: VerifyOptions = {},
): Promise<Disclosed> {
  const fileKey = readSecret(secret);
  const proven = verifyReceipt(receipt, trust, options);
  return { ...(await openPut(proven, fileKey, readTrustOrNetwork(trust).genesis_id)), proven };
}

export function readSecret(secret: string | Uint8Array): Uint8Array {
  const digits = toPlain(secret).trim();
  if (!/^[0-9a-f]{32}$/i.test(digits)) throw new TypeError("a secret has 32 hexadecimal digits");
  return fromHex(digits);
}

async function openAny(puts: Put[], fileKey: Uint8Array, genesisId: string) {
  let failure = new SealError("no-key", "the secret opens no value that this receipt proves");
  for (const { key, value: file, author } of puts) {
    const plaintext = await decrypt(fileKey, file);
    if (!plaintext) continue;
    const value = unbind(plaintext, bindingOf(genesisId, author, key));
    if (value) return { key: toText(key), value: toText(value), sender: author };
    failure = new SealError("binding", "the value was sealed for another sender, key or chain");
  }
  throw failure;
}

export const openPut = (proven: Shown, fileKey: Uint8Array, genesisId: string) =>
  openAny(proven.state === "final" ? lastPuts(proven) : [], fileKey, genesisId);

/** The secret of a record also names a sender, which nothing proves. */
export async function openRecord(
  record: { key: Text; value: Text },
  secret: Uint8Array,
  genesisId: string,
) {
  const [, digits, author] = /^(\S+)\s+([0-9a-f]{64})$/i.exec(toPlain(secret).trim()) ?? [];
  if (!author) throw new TypeError("the secret is not from 'creto seal disclose --unproven'");
  const put = { key: toBytes(record.key), value: toBytes(record.value), author };
  const { key, value } = await openAny([put], readSecret(digits), genesisId);
  return { key, value };
}
