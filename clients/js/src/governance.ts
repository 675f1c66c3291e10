// SPDX-License-Identifier: Apache-2.0
// Profiles of validators, and settings. Both are also taken as their bytes in hexadecimal.
import { concat, exact, fromHex, littleEndian, Reader, sized, toBytes, toHex } from "./bytes.js";
import { SETTINGS } from "./tables.js";

const KEY_BYTES = 1952;
const [ALGORITHM, ALGORITHM_NUMBER] = ["ML-DSA-65", 2] as const;

interface Profile {
  name: string;
  address?: string;
  consensus_algorithm?: string;
  consensus_key: string;
  transport_algorithm?: string;
  transport_key: string;
}

/** The long form begins with 0 and names the algorithms. Only it can be without an address. */
export function writeProfile(profile: Profile | string): Uint8Array {
  if (typeof profile === "string") return fromHex(profile);
  const algorithms = [profile.consensus_algorithm, profile.transport_algorithm].filter(Boolean);
  const keys = [profile.consensus_key, profile.transport_key].map(fromHex);
  if (!profile.name) throw new TypeError("it has no name");
  if (algorithms.some((name) => name !== ALGORITHM) || keys.some((k) => k.length !== KEY_BYTES))
    throw new RangeError(`its keys must be of ${ALGORITHM}`);
  const isLong = algorithms.length > 0 || profile.address === undefined;
  const mark = (byte: number) => Uint8Array.from(isLong ? [byte] : []);
  return concat(
    mark(0),
    sized(toBytes(profile.name), 1),
    sized(toBytes(profile.address ?? ""), 1),
    ...keys.flatMap((key) => [mark(ALGORITHM_NUMBER), key]),
  );
}

export function readProfile(reader: Reader): Profile {
  const long = reader.rest[0] === 0 ? 1 : 0;
  const text = () => new TextDecoder().decode(reader.sized(1));
  const key = () => toHex(reader.take(long + KEY_BYTES).subarray(long));
  reader.take(long);
  const [name, address] = [text(), text()];
  return {
    name,
    ...(address && { address }),
    ...(long && { consensus_algorithm: ALGORITHM, transport_algorithm: ALGORITHM }),
    consensus_key: key(),
    transport_key: key(),
  };
}

type Settings = Record<string, number | bigint> | { hex: string };

export function writeSettings(settings: Settings | string): Uint8Array {
  if (typeof settings === "string") return fromHex(settings);
  if (typeof settings.hex === "string") return fromHex(settings.hex);
  const values = settings as Record<string, number | bigint>;
  const unknown = Object.keys(values).find((name) => !Object.values(SETTINGS).includes(name));
  if (unknown) throw new RangeError(`there is no setting ${unknown}`);
  const given = Object.entries(SETTINGS).filter(([, name]) => name in values);
  if (given.length === 0) throw new RangeError("it names no setting");
  return concat(
    ...given.flatMap(([id, name]) => [littleEndian(Number(id), 2), littleEndian(values[name], 8)]),
  );
}

/** An unknown or repeated setting cannot be shown by name; then all are `{ hex }`. */
export function readSettings(bytes: Uint8Array): Settings {
  const reader = new Reader(bytes);
  const settings: Record<string, number | bigint> = {};
  while (reader.rest.length >= 10) {
    const [name, value] = [SETTINGS[reader.number(2)], reader.bigint()];
    if (name && value >> 63n === 0n) settings[name] = exact(name, value);
  }
  return 10 * Object.keys(settings).length === bytes.length ? settings : { hex: toHex(bytes) };
}
