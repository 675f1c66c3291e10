// SPDX-License-Identifier: Apache-2.0
import { blake3 } from "@noble/hashes/blake3.js";
import { randomBytes } from "@noble/hashes/utils.js";
import { ml_dsa44, ml_dsa65, ml_dsa87 } from "@noble/post-quantum/ml-dsa.js";
import { concat, toBytes, toHex } from "./bytes.js";
import { type Algorithm, encodeAlgorithm } from "./operations.js";
import { readPem, writePem } from "./pkcs8.js";

const SCHEMES = { "ML-DSA-44": ml_dsa44, "ML-DSA-65": ml_dsa65, "ML-DSA-87": ml_dsa87 };

/** A secret key. Its files are those of `creto key new` and of OpenSSL 3.5. */
export class Key {
  readonly publicKey: Uint8Array;
  /** The id of the account that this key registers. */
  readonly account: string;
  readonly #seed: Uint8Array;
  readonly #secret: Uint8Array;

  /** A new one, or that of a seed of 32 bytes. */
  constructor(
    readonly algorithm: Algorithm = "ML-DSA-44",
    seed: Uint8Array = randomBytes(32),
  ) {
    const tag = concat(toBytes("CRACCT1\0"), encodeAlgorithm(algorithm));
    const pair = SCHEMES[algorithm].keygen(seed);
    this.publicKey = pair.publicKey;
    this.account = toHex(blake3(concat(tag, pair.publicKey)));
    this.#seed = Uint8Array.from(seed);
    this.#secret = pair.secretKey;
  }

  static async fromPem(pem: string | Uint8Array, passphrase?: string): Promise<Key> {
    return new Key(...(await readPem(new TextDecoder().decode(toBytes(pem)), passphrase)));
  }

  /** The command reads the file only if it has mode 0600. */
  toPem(passphrase?: string): Promise<string> {
    return writePem(this.algorithm, this.#seed, passphrase);
  }

  sign(message: Uint8Array, context: string): Uint8Array {
    return SCHEMES[this.algorithm].sign(message, this.#secret, { context: toBytes(context) });
  }
}
