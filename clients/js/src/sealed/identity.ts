// SPDX-License-Identifier: Apache-2.0
// The secret key of a reader, or of one generation of a collection.
import { sha256 } from "@noble/hashes/sha2.js";
import { randomBytes } from "@noble/hashes/utils.js";
import { toHex, toPlain } from "../bytes.js";
import { encodeId } from "../operations.js";
import { readIdentity, recipientOf, unwrap, writeIdentity, writeRecipient } from "./age.js";
import { keyOfReader } from "./formats.js";

const IDENTITIES_MAX = 16;

/** An age identity with ML-KEM-768 and X25519. Only `toFile` shows its secret. */
export class Identity {
  /** The SHA-256 of its recipient. The first 32 digits are the key name. */
  readonly keyHash: string;
  readonly #text: string;
  readonly #recipient: Uint8Array;

  private constructor(text: string, recipient: Uint8Array) {
    this.keyHash = toHex(sha256(recipient));
    this.#text = text;
    this.#recipient = recipient;
  }

  /**
   * Makes an identity.
   * @param secret 32 bytes. Default: random ones.
   * @throws RangeError if the secret has another length.
   * @example const identity = await Identity.generate();
   */
  static async generate(secret: Uint8Array = randomBytes(32)): Promise<Identity> {
    if (!(secret instanceof Uint8Array) || secret.length !== 32)
      throw new RangeError("the secret of an identity has 32 bytes");
    const text = writeIdentity(secret);
    return new Identity(text, await recipientOf(text));
  }

  /**
   * Reads a file of `creto seal key` or `age-keygen -pq`.
   * @param file Its contents.
   * @returns Its 1 to 16 identities.
   * @throws TypeError with the number of the line that is wrong.
   * @example const identities = await Identity.fromFile(readFileSync("a.age"));
   */
  static async fromFile(file: string | Uint8Array): Promise<Identity[]> {
    const secrets = [];
    for (const [i, line] of toPlain(file).split("\n").entries()) {
      if (/^\s*(#|$)/.test(line)) continue;
      try {
        secrets.push(readIdentity(line.trim()));
      } catch {
        throw new TypeError(`line ${i + 1} is not an identity, AGE-SECRET-KEY-PQ-1...`);
      }
    }
    if (secrets.length < 1 || secrets.length > IDENTITIES_MAX)
      throw new TypeError(`an identity file has 1 to ${IDENTITIES_MAX} identities`);
    return Promise.all(secrets.map((secret) => Identity.generate(secret)));
  }

  /** The public half, `age1pq1...`. */
  get recipient(): string {
    return writeRecipient(this.#recipient);
  }

  /**
   * Writes the secret.
   * @returns One line of an identity file.
   * @example writeFileSync("a.age", identity.toFile(), { mode: 0o600, flag: "wx" });
   */
  toFile(): string {
    return `${this.#text}\n`;
  }

  /**
   * Makes the operation that publishes the recipient as a reader's key. To retire the key, delete
   * the record that it puts.
   * @param account The reader. It must be the sender; a group sends it as a proposal.
   * @throws RangeError if the id is malformed.
   * @example await client.write(key, [identity.publication(key.account)]);
   */
  publication(account: string): { op: "put"; key: string; value: string } {
    const key = keyOfReader(toHex(encodeId(account)), this.keyHash);
    return { op: "put", key, value: this.recipient };
  }

  /** @internal The file key of an age file, if that is sealed to this identity. */
  unwrap(file: Uint8Array): Promise<Uint8Array | undefined> {
    return unwrap(this.#text, file);
  }
}
