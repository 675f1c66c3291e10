// SPDX-License-Identifier: Apache-2.0
// Bech32 of BIP 173 without its limit of length, as age uses it. No error quotes its input.
import { demand } from "../errors.js";

const DIGITS = "qpzry9x8gf2tvdw0s3jn54khce6mua7l";
const GENERATOR = [0x3b6a57b2, 0x26508e6d, 0x1ea119fa, 0x3d4233dd, 0x2a1462b3];

function checksumOf(prefix: string, words: number[]): number[] {
  const codes = Array.from(prefix, (letter) => letter.charCodeAt(0));
  const all = [...codes.map((c) => c >> 5), 0, ...codes.map((c) => c & 31), ...words];
  let sum = 1;
  for (const word of [...all, 0, 0, 0, 0, 0, 0]) {
    const top = sum >> 25;
    sum = ((sum & 0x1ffffff) << 5) ^ word;
    for (let bit = 0; bit < 5; bit++) sum ^= -((top >> bit) & 1) & GENERATOR[bit];
  }
  return [25, 20, 15, 10, 5, 0].map((shift) => ((sum ^ 1) >> shift) & 31);
}

/** The last number is filled up with zeros. */
function regroup(numbers: Iterable<number>, from: number, to: number): number[] {
  const result = [];
  let [held, bits] = [0, 0];
  for (const number of numbers) {
    held = ((held << from) | number) & 0xffff;
    for (bits += from; bits >= to; bits -= to) result.push((held >> (bits - to)) & ((1 << to) - 1));
  }
  if (bits > 0) result.push((held << (to - bits)) & ((1 << to) - 1));
  return result;
}

/** The text has the case of `prefix`. */
export function toBech32(prefix: string, bytes: Uint8Array): string {
  const [lower, words] = [prefix.toLowerCase(), regroup(bytes, 8, 5)];
  const digits = [...words, ...checksumOf(lower, words)].map((word) => DIGITS[word]).join("");
  return `${prefix}1${prefix === lower ? digits : digits.toUpperCase()}`;
}

/** Takes only the spelling that toBech32 gives for `count` bytes. */
export function fromBech32(prefix: string, text: string, count: number): Uint8Array {
  const digits = text.slice(prefix.length + 1, 2 * count + 64).toLowerCase();
  const words = Array.from(digits, (digit) => DIGITS.indexOf(digit) & 31);
  const bytes = Uint8Array.from(regroup(words, 5, 8).slice(0, count));
  demand(bytes.length === count && toBech32(prefix, bytes) === text, `it is not ${prefix}1...`);
  return bytes;
}
