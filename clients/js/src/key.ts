// SPDX-License-Identifier: Apache-2.0
import { blake3 } from "@noble/hashes/blake3.js";
import { randomBytes } from "@noble/hashes/utils.js";
import { ml_dsa44, ml_dsa65, ml_dsa87 } from "@noble/post-quantum/ml-dsa.js";
import { concat, toBytes, toHex } from "./bytes.js";
import { type Algorithm, encodeAlgorithm, encodeId } from "./operations.js";
import { readPem, writePem } from "./pkcs8.js";

const SCHEMES = { "ML-DSA-44": ml_dsa44, "ML-DSA-65": ml_dsa65, "ML-DSA-87": ml_dsa87 };

/** Anything that signs with ML-DSA, such as a `Key` or the client of a hardware module. */
export interface Signer {
  readonly algorithm: Algorithm;
  readonly publicKey: Uint8Array;
  /** The id of the account for which it signs, unless the terms name another. */
  readonly account: string;
  /** The signature of FIPS 204 (pure ML-DSA) of this message, with this context string. */
  sign(message: Uint8Array, context: string): Uint8Array | Promise<Uint8Array>;
}

/** A secret key. Its files are those of `creto key new` and of OpenSSL 3.5. */
export class Key implements Signer {
  readonly publicKey: Uint8Array;
  /** The id of the account that this key registers, or the one given to `forAccount`. */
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

  /**
   * The same key, which signs for another account. Use it after that account has changed to this
   * key. A key file does not store the account.
   * @throws RangeError if the id is malformed.
   */
  forAccount(account: string): Key {
    return Object.assign(new Key(this.algorithm, this.#seed), {
      account: toHex(encodeId(account)),
    });
  }

  /**
   * Writes the key file. The command reads it only if it has mode 0600.
   * @param passphrase Encrypts the file. Default: it is plain.
   * @returns The text of the file.
   * @throws RangeError if the passphrase is empty or begins with a byte order mark.
   */
  toPem(passphrase?: string): Promise<string> {
    return writePem(this.algorithm, this.#seed, passphrase);
  }

  sign(message: Uint8Array, context: string): Uint8Array {
    return SCHEMES[this.algorithm].sign(message, this.#secret, { context: toBytes(context) });
  }
}
