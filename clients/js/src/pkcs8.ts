// SPDX-License-Identifier: Apache-2.0
// Key files: PKCS#8 with the seed of ML-DSA (RFC 9881), plain or under PBES2 with AES-256-CBC.
import { pbkdf2Async } from "@noble/hashes/pbkdf2.js";
import { scryptAsync } from "@noble/hashes/scrypt.js";
import { sha256 } from "@noble/hashes/sha2.js";
import { randomBytes } from "@noble/hashes/utils.js";
import { concat, fromBase64, fromHex, Reader, toBase64, toHex } from "./bytes.js";
import { ALGORITHMS, type Algorithm } from "./operations.js";

const ML_DSA = ["608648016503040311", "608648016503040312", "608648016503040313"];
const PBES2 = "2a864886f70d01050d";
const PBKDF2 = "2a864886f70d01050c";
const SCRYPT = "2b06010401da47040b";
const AES_256_CBC = "60864801650304012a";

const toNumber = (bytes: Uint8Array) => Number.parseInt(toHex(bytes), 16);

/** The contents of each DER value in these bytes. */
function values(bytes: Uint8Array): Uint8Array[] {
  const list = [];
  for (const reader = new Reader(bytes); reader.rest.length > 0;) {
    const [, length] = reader.take(2);
    list.push(reader.take(length <= 128 ? length : toNumber(reader.take(length - 128))));
  }
  return list;
}

/** For contents below 256 bytes. */
function der(tag: number, contents: Uint8Array): Uint8Array {
  return Uint8Array.of(tag, ...(contents.length < 128 ? [] : [129]), contents.length, ...contents);
}
const sequence = (...parts: Uint8Array[]) => der(0x30, concat(...parts));
const octets = (bytes: Uint8Array) => der(4, bytes);
const integer = (hex: string) => der(2, fromHex(hex));
const named = (oid: string, ...parts: Uint8Array[]) => sequence(der(6, fromHex(oid)), ...parts);

function derive(passphrase: string, [name, parameters]: Uint8Array[]): Promise<Uint8Array> {
  const [salt, ...numbers] = values(parameters);
  const [N, r, p] = numbers.map(toNumber);
  if (toHex(name) === SCRYPT && N * r * p <= 2 ** 24)
    return scryptAsync(passphrase, salt, { N, r, p, dkLen: 32 });
  if (toHex(name) === PBKDF2 && N <= 2 ** 24)
    return pbkdf2Async(sha256, passphrase, salt, { c: N, dkLen: 32 });
  throw new Error("unknown or too costly key derivation");
}

async function crypt(
  way: "encrypt" | "decrypt",
  scheme: Uint8Array,
  data: Uint8Array,
  passphrase: string,
): Promise<Uint8Array> {
  const [derivation, [cipher, iv]] = values(values(scheme)[1]).map(values);
  if (toHex(cipher) !== AES_256_CBC) throw new Error("the cipher is not AES-256-CBC");
  const key = await crypto.subtle.importKey(
    "raw",
    (await derive(passphrase, derivation)).slice(),
    "AES-CBC",
    false,
    [way],
  );
  return new Uint8Array(
    await crypto.subtle[way]({ name: "AES-CBC", iv: iv.slice() }, key, data.slice()),
  );
}

/** The seed stands alone, or before the expanded key. */
function readSeed(info: Uint8Array): [Algorithm, Uint8Array] {
  const [, name, key] = values(values(info)[0]);
  const algorithm = ALGORITHMS[ML_DSA.indexOf(toHex(values(name)[0]))];
  const [seed] = key[0] === 0x30 ? values(values(key)[0]) : values(key);
  if (!algorithm || seed.length !== 32) throw new Error("no seed of ML-DSA");
  return [algorithm, seed];
}

export async function readPem(pem: string, passphrase = ""): Promise<[Algorithm, Uint8Array]> {
  if (pem.includes("BEGIN CRETO PKCS11 KEY")) {
    throw new Error(
      "this key is in a hardware module; use it through `creto gateway --key`, or write a Signer",
    );
  }
  const [, isEncrypted, text = ""] =
    /-----BEGIN (ENCRYPTED )?PRIVATE KEY-----([^-]*)-----END/.exec(pem) ?? [];
  try {
    const bytes = fromBase64(text.replace(/\s/g, ""));
    if (!isEncrypted) return readSeed(bytes);
    const [scheme, data] = values(values(bytes)[0]);
    return readSeed(await crypt("decrypt", scheme, data, passphrase));
  } catch (cause) {
    throw new Error(
      isEncrypted
        ? "the passphrase is missing or wrong"
        : "not an ML-DSA key with its seed, in PKCS#8 PEM",
      { cause },
    );
  }
}

export async function writePem(
  algorithm: Algorithm,
  seed: Uint8Array,
  passphrase?: string,
): Promise<string> {
  let bytes = sequence(
    integer("00"),
    named(ML_DSA[ALGORITHMS.indexOf(algorithm)]),
    octets(der(0x80, seed)),
  );
  if (passphrase === "") throw new RangeError("the passphrase is empty");
  if (passphrase?.startsWith("\ufeff"))
    throw new RangeError("the passphrase begins with a byte order mark; remove it");
  if (passphrase) {
    const costs = sequence(octets(randomBytes(16)), ...["4000", "08", "05"].map(integer));
    const scheme = named(
      PBES2,
      sequence(named(SCRYPT, costs), named(AES_256_CBC, octets(randomBytes(16)))),
    );
    bytes = sequence(scheme, octets(await crypt("encrypt", values(scheme)[0], bytes, passphrase)));
  }
  const label = `${passphrase ? "ENCRYPTED " : ""}PRIVATE KEY-----\n`;
  return `-----BEGIN ${label}${toBase64(bytes).replace(/.{1,64}/g, "$&\n")}-----END ${label}`;
}
