// SPDX-License-Identifier: Apache-2.0
// Bytes, text and numbers as the formats of Creto have them.
import { bytesToHex, concatBytes, hexToBytes } from "@noble/hashes/utils.js";

export { bytesToHex as toHex, concatBytes as concat, hexToBytes as fromHex };

/** A key or value. It is `{ hex }` if its bytes are not UTF-8. */
export type Text = string | { hex: string };

const ENCODER = new TextEncoder();
const DECODER = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

export function toBytes(text: Text | Uint8Array): Uint8Array {
  if (text instanceof Uint8Array) return text;
  if (typeof text !== "string") {
    if (typeof text?.hex !== "string") throw new TypeError("it must be a string, bytes or { hex }");
    return hexToBytes(text.hex);
  }
  if (/\p{Cs}/u.test(text)) throw new TypeError("the text has half of a surrogate pair");
  // A short array lies in the heap, but `encode` always allocates outside it.
  if (text.length > 64 || /[^ -~]/.test(text)) return ENCODER.encode(text);
  const bytes = new Uint8Array(text.length);
  for (let i = 0; i < bytes.length; i++) bytes[i] = text.charCodeAt(i);
  return bytes;
}

export function toText(bytes: Uint8Array): Text {
  try {
    return DECODER.decode(bytes);
  } catch {
    return { hex: bytesToHex(bytes) };
  }
}

/** Without a byte order mark, the zero byte of the first character reveals the byte order. */
function encodingOf([first, second]: Uint8Array): string {
  if ((first === 0xfe && second === 0xff) || (first === 0 && second > 0)) return "utf-16be";
  if ((first === 0xff && second === 0xfe) || (first > 0 && second === 0)) return "utf-16le";
  return "utf-8";
}

/** Makes each byte of an incomplete character invalid by itself, as it is for creto-verify. */
function splitIncomplete(byte: number, at: number, file: Uint8Array): number {
  if (byte < 0xe0) return byte;
  const continues = (distance: number) => file[at + distance] >> 6 === 2;
  return continues(2) && (byte < 0xf0 || continues(3)) ? byte : 0xff;
}

/** False if the file is neither UTF-16 nor valid UTF-8. */
export function isUnicode(file: string | Uint8Array): boolean {
  if (typeof file === "string" || encodingOf(file) !== "utf-8") return true;
  const text = decode(file);
  return !text.includes("\ufffd") || equal(new TextEncoder().encode(text), file);
}

/** A shell may have added half a character to UTF-16. */
function decode(file: Uint8Array): string {
  const encoding = encodingOf(file);
  const decoder = new TextDecoder(encoding, { ignoreBOM: true });
  if (encoding !== "utf-8") return decoder.decode(file.subarray(0, file.length & ~1));
  const text = decoder.decode(file);
  return text.includes("\ufffd") ? decoder.decode(file.map(splitIncomplete)) : text;
}

/** The text of a file in UTF-8 or UTF-16, without a byte order mark. */
export function decodeFile(file: string | Uint8Array): string {
  return (typeof file === "string" ? file : decode(file)).replace(/^\ufeff/, "");
}

const QUOTED_OR_SPACE = /("[^"\\\n]*(?:\\[^\n][^"\\\n]*)*"?)|[\u00a0\u202f\u200b\u3000]/g;

/** A file as it was before mail, editors or Windows changed its encoding, line ends and spaces. */
export function toPlain(file: string | Uint8Array): string {
  return decodeFile(file)
    .replace(/\r\n?/g, "\n")
    .replace(QUOTED_OR_SPACE, (_, quoted?: string) => quoted ?? " ");
}

export function equal(a: Uint8Array, b: Uint8Array): boolean {
  return a.length === b.length && a.every((byte, i) => byte === b[i]);
}

export function toBase64(bytes: Uint8Array): string {
  return btoa(String.fromCharCode(...bytes));
}

/** Takes only the spelling that toBase64 gives. */
export function fromBase64(text: string): Uint8Array {
  const raw = atob(text);
  if (btoa(raw) !== text) throw new RangeError("invalid base64");
  return new Uint8Array(raw.length).map((_, i) => raw.charCodeAt(i));
}

export function littleEndian(value: number | bigint, count: number): Uint8Array {
  const bytes = new Uint8Array(count);
  if (typeof value === "number" && value === (value & 0xffff) && count >= 2) {
    // Most values are lengths, and a bigint would take several allocations for each.
    bytes[0] = value;
    bytes[1] = value >> 8;
    return bytes;
  }
  const bits = Math.min(8 * count, 63);
  if (
    (typeof value !== "bigint" && !Number.isSafeInteger(value)) ||
    BigInt(value) >> BigInt(bits)
  ) {
    throw new RangeError(`${value} is not an exact whole number from 0 to 2^${bits} - 1`);
  }
  for (let i = 0, rest = BigInt(value); rest > 0n; rest >>= 8n) bytes[i++] = Number(rest & 255n);
  return bytes;
}

/** The bytes after their length. */
export function sized(bytes: Uint8Array, lengthBytes: number): Uint8Array {
  return concatBytes(littleEndian(bytes.length, lengthBytes), bytes);
}

export class Reader {
  constructor(public rest: Uint8Array) {}

  take(count: number): Uint8Array {
    if (count > this.rest.length) throw new RangeError("the bytes end too early");
    const taken = this.rest.subarray(0, count);
    this.rest = this.rest.subarray(count);
    return taken;
  }
  bigint(count = 8): bigint {
    return this.take(count).reduceRight((sum, byte) => (sum << 8n) | BigInt(byte), 0n);
  }
  number(count: number): number {
    if (count > 6) return Number(this.bigint(count));
    return this.take(count).reduceRight((sum, byte) => 256 * sum + byte, 0);
  }
  sized(lengthBytes: number): Uint8Array {
    return this.take(this.number(lengthBytes));
  }
  id(): string {
    return bytesToHex(this.take(32));
  }
}

/** Money is always a bigint, and any other integer if a number cannot hold it. */
export function exact(name: string, value: bigint): number | bigint {
  const isMoney = name === "amount" || name === "balance";
  return isMoney || !Number.isSafeInteger(Number(value)) ? value : Number(value);
}

/** JSON.parse would round integers above 2^53. */
export function parseJson<T>(text: string): T {
  const plain = JSON.parse(text); // the patterns are quick only on valid JSON
  if (!/(?<![\w"])\d{16}|"amount"|"balance"|\\u/.test(text)) return plain;
  const marked = text.replace(/"[^"\\]*(?:\\.[^"\\]*)*"|[-+.\deE]+/g, (token) =>
    /^-?\d{16,20}$/.test(token) ? `{"$integer":"${token}"}` : token,
  );
  return JSON.parse(marked, (name, value) => {
    if (Number.isSafeInteger(value)) return exact(name, BigInt(value));
    return value?.$integer?.length <= 21 ? exact(name, BigInt(value.$integer)) : value;
  });
}

/** A text that is equal for equal JSON values, whatever the order of their members. */
export function canonical(json: unknown): string {
  return JSON.stringify(json, (_, value) => {
    if (typeof value === "bigint") return { $integer: `${value}` };
    if (typeof value !== "object" || value === null || Array.isArray(value)) return value;
    return Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1)));
  });
}
