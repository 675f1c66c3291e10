// SPDX-License-Identifier: Apache-2.0
// Operations in their binary form (docs/spec/transactions.md).
import {
  concat,
  exact,
  fromHex,
  littleEndian,
  Reader,
  sized,
  type Text,
  toBytes,
  toHex,
  toText,
} from "./bytes.js";
import { readProfile, readSettings, writeProfile, writeSettings } from "./governance.js";
import { OPERATIONS } from "./tables.js";

export const ALGORITHMS = ["ML-DSA-44", "ML-DSA-65", "ML-DSA-87"] as const;
export type Algorithm = (typeof ALGORITHMS)[number];

type Data = Text | Uint8Array;
type Governance = Exclude<
  keyof typeof OPERATIONS,
  "register" | "transfer" | "put" | "delete" | "check"
>;

/** As in docs/reference/json-operations.md. */
export type Operation =
  | { op: "register"; algorithm?: Algorithm; key?: string }
  | { op: "transfer"; to: string; amount: bigint | number }
  | { op: "put"; key: Data; value: Data }
  | { op: "delete"; key: Data }
  | { op: "check"; key: Data; absent?: true; version?: number; value?: Data }
  | { op: Governance; [member: string]: unknown };

const FORMS = Object.entries(OPERATIONS).map(([op, row]) => {
  const [tag, ...words] = row.split(" ");
  const members = words.map((word) => {
    const [name, kind] = word.split(/[:?]/);
    return { name, kind, isOptional: word.includes("?") };
  });
  return { op, tag: fromHex(tag), members };
});

export function encodeId(id: string, bytes = 32): Uint8Array {
  if (id?.length !== 2 * bytes) throw new RangeError(`an id has ${2 * bytes} hexadecimal digits`);
  return fromHex(id);
}

export function encodeAlgorithm(name: Algorithm): Uint8Array {
  if (!ALGORITHMS.includes(name)) throw new RangeError(`the algorithms are ${ALGORITHMS}`);
  return Uint8Array.of(ALGORITHMS.indexOf(name) + 1);
}

type Member = { account: string; weight?: number };

function writeMembers(members: Member[]): Uint8Array {
  const each = members.map((m) =>
    toHex(concat(encodeId(m.account), littleEndian(m.weight ?? 1, 4))),
  );
  return sized(fromHex(each.sort().join("")), 2);
}

function readMembers(reader: Reader): Member[] {
  const list = new Reader(reader.sized(2));
  return Array.from({ length: list.rest.length / 36 }, () => ({
    account: list.id(),
    weight: list.number(4),
  }));
}

function readKey(reader: Reader) {
  const key = reader.sized(2);
  return { algorithm: ALGORITHMS[key[0] - 1], hex: toHex(key.subarray(1)) };
}

function writeFlag(flag: boolean): Uint8Array {
  if (typeof flag !== "boolean") throw new TypeError("it must be true or false");
  return Uint8Array.of(Number(flag));
}

const writeNumber = (value: number | bigint) => littleEndian(value, 8);

// How to write and read a member, and the bytes that stand for its absence.
const KINDS: Record<string, [(value: never) => Uint8Array, (reader: Reader) => unknown, string?]> =
  {
    id: [encodeId, (r) => r.id(), "00".repeat(32)],
    number: [writeNumber, (r) => r.bigint(), "00".repeat(8)],
    limit: [writeNumber, (r) => r.bigint(), "ff".repeat(8)],
    flag: [writeFlag, (r) => r.number(1) === 1, "00"],
    algorithm: [encodeAlgorithm, (r) => ALGORITHMS[r.number(1) - 1]],
    text: [(text: Data) => sized(toBytes(text), 2), (r) => toText(r.sized(2)), "0000"],
    value: [(text: Data) => sized(toBytes(text), 4), (r) => toText(r.sized(4))],
    hex: [(hex: string) => sized(fromHex(hex), 2), (r) => toHex(r.sized(2)), "0000"],
    evidence: [(hex: string) => sized(fromHex(hex), 4), (r) => toHex(r.sized(4))],
    key: [
      (key: { algorithm: Algorithm; hex: string }) =>
        sized(concat(encodeAlgorithm(key.algorithm), fromHex(key.hex)), 2),
      readKey,
      "0000",
    ],
    members: [writeMembers, readMembers],
    newcomer: [writeProfile, readProfile],
    profile: [
      (profile: never) => sized(writeProfile(profile), 2),
      (r) => readProfile(new Reader(r.sized(2))),
      "0000",
    ],
    settings: [
      (settings: never) => sized(writeSettings(settings), 2),
      (r) => readSettings(r.sized(2)),
    ],
  };

/** Without a condition, the binary form of a check would mean an empty value. */
function hasOneCondition({ absent, version, value }: Record<string, unknown>): boolean {
  const given = [absent, version, value].filter((condition) => condition !== undefined);
  return given.length === 1 && (value !== undefined || Boolean(given[0]));
}

/** In JSON, the profile of "validator-add" stands beside its stake. */
function nestProfile(operation: Operation): Operation {
  if (operation.op !== "validator-add" || "profile" in operation) return operation;
  const { op, stake, ...profile } = operation;
  return { op, stake, profile };
}

export function encodeOperation(operation: Operation): Uint8Array {
  const { op, ...given }: Record<string, unknown> = nestProfile(operation);
  const form = FORMS.find((form) => form.op === op);
  if (!form) throw new TypeError(`unknown operation ${op}`);
  const unknown = Object.keys(given).find((name) => !form.members.some((m) => m.name === name));
  if (unknown) throw new TypeError(`${op} has no member ${unknown}`);
  if (op === "check" && !hasOneCondition(given))
    throw new TypeError("check needs one of absent, version and value");
  const parts = form.members.map(({ name, kind, isOptional }) => {
    const [write, , absent = ""] = KINDS[kind];
    try {
      if (given[name] === undefined && isOptional) return fromHex(absent);
      if (given[name] === undefined) throw new TypeError("it is missing");
      if (kind === "text" || kind === "value")
        checkLength(name, toBytes(given[name] as Data).length);
      return write(given[name] as never);
    } catch (cause) {
      throw new TypeError(`${name} of ${op}: ${(cause as Error).message}`, { cause });
    }
  });
  return concat(form.tag, ...parts);
}

function checkLength(name: string, length: number): void {
  const [least, most] = name === "value" ? [0, 8192] : [1, 256];
  if (length < least || length > most)
    throw new RangeError(`it must have ${least} to ${most} bytes`);
}

const exactly = (name: string, value: unknown) =>
  typeof value === "bigint" ? exact(name, value) : value;

export function decodeOperation(reader: Reader): Operation {
  const form = FORMS.find(({ tag }) => tag.every((byte, i) => byte === reader.rest[i]));
  if (!form) throw new RangeError("unknown operation; a newer version of this library may know it");
  const operation: Record<string, unknown> = { op: form.op };
  reader.take(form.tag.length);
  for (const { name, kind, isOptional } of form.members) {
    const [, read, absent = ""] = KINDS[kind];
    const isAbsent = isOptional && toHex(reader.rest.subarray(0, absent.length / 2)) === absent;
    if (isAbsent) reader.take(absent.length / 2);
    else if (kind === "newcomer") Object.assign(operation, read(reader));
    else operation[name] = exactly(name, read(reader));
  }
  if (form.op === "check" && !hasOneCondition(operation)) operation.value = "";
  return operation as Operation;
}
