// SPDX-License-Identifier: Apache-2.0
// Wraps a file key as the stanza mlkem768x25519, with the primitives of node.js. age-encryption
// computes X25519 in JavaScript, which takes as long as a whole plain put.
import { expand, extract } from "@noble/hashes/hkdf.js";
import { sha256 } from "@noble/hashes/sha2.js";
import { sha3_256 } from "@noble/hashes/sha3.js";
import { ml_kem768 } from "@noble/post-quantum/ml-kem.js";
import { Stanza } from "age-encryption";
import { concat, toBase64, toBytes } from "../bytes.js";
import { builtin } from "../platform.js";

const MLKEM_KEY_BYTES = 1184;
const NOTHING = new Uint8Array();
/** The version of HPKE, and the suite: MLKEM768-X25519, HKDF-SHA256, ChaCha20Poly1305. */
const SUITE = concat(toBytes("HPKE-v1HPKE"), Uint8Array.of(0x64, 0x7a, 0, 1, 0, 3));

const unpadded = (bytes: Uint8Array) => toBase64(bytes).replace(/=+$/, "");

/** X-Wing. OpenSSL refuses an X25519 result of zeros. */
function encapsulate(recipient: Uint8Array): { share: Uint8Array; secret: Uint8Array } {
  const crypto = builtin("node:crypto");
  const theirs = recipient.subarray(MLKEM_KEY_BYTES);
  const x = unpadded(theirs).replaceAll("+", "-").replaceAll("/", "_");
  const publicKey = crypto.createPublicKey({
    format: "jwk",
    key: { kty: "OKP", crv: "X25519", x },
  });
  const ephemeral = crypto.generateKeyPairSync("x25519");
  const ours = ephemeral.publicKey.export({ format: "der", type: "spki" }).subarray(-32);
  const classical = crypto.diffieHellman({ privateKey: ephemeral.privateKey, publicKey });
  const { cipherText, sharedSecret } = ml_kem768.encapsulate(
    recipient.subarray(0, MLKEM_KEY_BYTES),
  );
  const secret = sha3_256(concat(sharedSecret, classical, ours, theirs, toBytes("\\.//^\\")));
  return { share: concat(cipherText, ours), secret };
}

/** The key schedule of HPKE in its base mode (RFC 9180, 5.1). */
function deriveKeyAndNonce(shared: Uint8Array): [Uint8Array, Uint8Array] {
  const extractLabeled = (salt: Uint8Array, label: string, input = "") =>
    extract(sha256, concat(SUITE, toBytes(label + input)), salt);
  const context = concat(
    Uint8Array.of(0),
    extractLabeled(NOTHING, "psk_id_hash"),
    extractLabeled(NOTHING, "info_hash", "age-encryption.org/mlkem768x25519"),
  );
  const secret = extractLabeled(shared, "secret");
  const expandLabeled = (label: string, count: number) =>
    expand(sha256, secret, concat(Uint8Array.of(0, count), SUITE, toBytes(label), context), count);
  return [expandLabeled("key", 32), expandLabeled("base_nonce", 12)];
}

export function wrapFileKey(recipient: Uint8Array, fileKey: Uint8Array): Stanza {
  const { share, secret } = encapsulate(recipient);
  const [key, nonce] = deriveKeyAndNonce(secret);
  const cipher = builtin("node:crypto").createCipheriv("chacha20-poly1305", key, nonce);
  const body = concat(cipher.update(fileKey), cipher.final(), cipher.getAuthTag());
  return new Stanza(["mlkem768x25519", unpadded(share)], body);
}
