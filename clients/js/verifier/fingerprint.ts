// SPDX-License-Identifier: Apache-2.0
// The fingerprint of a network file, as the CLI prints it (docs/reference/contexts.md).
import { blake3 } from "@noble/hashes/blake3.js";
import { toBytes, toHex, toPlain } from "../src/bytes.js";
import { parseStrictly } from "../src/trust.js";

/** The CLI writes the escapes of control characters with capital digits. */
const writeText = (text: string) =>
  JSON.stringify(text).replace(/\\(?:u(.{4})|.)/g, (whole, digits?: string) =>
    digits ? `\\u${digits.toUpperCase()}` : whole,
  );

/** Without spaces, and with the fields in the order of their UTF-8 bytes. */
function writeSorted(value: unknown): string {
  if (typeof value === "string") return writeText(value);
  if (typeof value !== "object" || value === null) return String(value);
  if (Array.isArray(value)) return `[${value.map(writeSorted).join(",")}]`;
  const fields = Object.entries(value)
    .sort(([a], [b]) => (toHex(toBytes(a)) < toHex(toBytes(b)) ? -1 : 1))
    .map(([name, each]) => `${writeText(name)}:${writeSorted(each)}`);
  return `{${fields.join(",")}}`;
}

/** Endorsements prove themselves, so adding one does not change the fingerprint. */
export function fingerprintOf(file: Uint8Array): string {
  const network = parseStrictly<{ trust: { cosigners?: unknown[] } }>(toPlain(file));
  network.trust.cosigners &&= [];
  return toHex(blake3(toBytes(writeSorted(network))));
}
