// SPDX-License-Identifier: Apache-2.0
// The age files of docs/spec/sealed.md. The errors of age-encryption can quote their input, so
// none is passed on.
import { Decrypter, Encrypter, identityToRecipient } from "age-encryption";
import { demand } from "../errors.js";
import { isNode } from "../platform.js";
import { hasAgeHeader, SealError } from "../seal_guard.js";
import { fromBech32, toBech32 } from "./bech32.js";
import { wrapFileKey } from "./stanza.js";

export const RECIPIENT_BYTES = 1216;
const COEFFICIENT_BYTES = 1152; // of ML-KEM-768, with 12 bits for each
const MODULUS = 3329;
const IDENTITY = "AGE-SECRET-KEY-PQ-";
const RECIPIENT = "age1pq";

export const writeIdentity = (secret: Uint8Array) => toBech32(IDENTITY, secret);
export const readIdentity = (text: string) => fromBech32(IDENTITY, text, 32);
export const writeRecipient = (recipient: Uint8Array) => toBech32(RECIPIENT, recipient);
export const readRecipient = (text: string) => fromBech32(RECIPIENT, text, RECIPIENT_BYTES);

export async function recipientOf(identity: string): Promise<Uint8Array> {
  return readRecipient(await identityToRecipient(identity));
}

/** The modulus check of FIPS 203, 7.2. age-encryption 0.3.1 seals to a key that fails it. */
function isReduced(recipient: Uint8Array): boolean {
  for (let at = 0; at < COEFFICIENT_BYTES; at += 3) {
    const pair = recipient[at] | (recipient[at + 1] << 8) | (recipient[at + 2] << 16);
    if ((pair & 0xfff) >= MODULUS || pair >> 12 >= MODULUS) return false;
  }
  return true;
}

export async function encrypt(recipient: Uint8Array, plaintext: Uint8Array): Promise<Uint8Array> {
  try {
    demand(isReduced(recipient), "a coefficient is too large");
    const encrypter = new Encrypter();
    const native = { wrapFileKey: (fileKey: Uint8Array) => [wrapFileKey(recipient, fileKey)] };
    encrypter.addRecipient(isNode ? native : writeRecipient(recipient));
    return await encrypter.encrypt(plaintext);
  } catch {
    throw new SealError("bad-key", "the recipient is not a valid key of ML-KEM-768 and X25519");
  }
}

/** Undefined: the header has another form, is for another identity, or has a false HMAC. */
export async function unwrap(identity: string, file: Uint8Array): Promise<Uint8Array | undefined> {
  if (!hasAgeHeader(file)) return undefined;
  const decrypter = new Decrypter();
  decrypter.addIdentity(identity);
  return decrypter.decryptHeader(file).catch(() => undefined);
}

/** Undefined: the header has another form, or the HMAC or the payload does not verify. */
export async function decrypt(
  fileKey: Uint8Array,
  file: Uint8Array,
): Promise<Uint8Array | undefined> {
  if (!hasAgeHeader(file)) return undefined;
  const decrypter = new Decrypter();
  decrypter.addIdentity({ unwrapFileKey: () => fileKey });
  return decrypter.decrypt(file).catch(() => undefined);
}
