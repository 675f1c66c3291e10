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
import { ACTIONS, OPERATIONS, RUNS_CODE } from "./tables.js";

export const ALGORITHMS = ["ML-DSA-44", "ML-DSA-65", "ML-DSA-87"] as const;
export type Algorithm = (typeof ALGORITHMS)[number];

/** Of a transaction. */
export const FUEL_MAX = 10_000_000;

type Data = Text | Uint8Array;
type Governance = Exclude<
  keyof typeof OPERATIONS,
  "register" | "transfer" | "put" | "delete" | "check" | Run["op"]
>;

/** An operation that runs the code of a contract. */
export type Run = { op: "deploy" | "call" | "upgrade"; [member: string]: unknown };

/** As in docs/reference/json-operations.md. */
export type Operation =
  | { op: "register"; algorithm?: Algorithm; key?: string }
  | { op: "transfer"; to: string; amount: bigint | number }
  | { op: "put"; key: Data; value: Data }
  | { op: "delete"; key: Data }
  | { op: "check"; key: Data; absent?: true; version?: number; value?: Data }
  | Run
  | { op: Governance; [member: string]: unknown };

/** What happens while a contract runs. `account` has acted: the contract, or its caller. */
export type Action = { account: string } & (
  | { op: "start"; contract: string; code: string; function?: string }
  | { op: "transfer"; to: string; amount: bigint }
  | { op: "put"; key: Text; value: Text }
  | { op: "delete"; key: Text }
  | { op: "event"; name: string; data?: Text }
);

/**
 * An operation that took effect, or an action. A deploy, call or upgrade has `fuel_used` and
 * `output`, and its actions follow it. An upgrade also has `effect`, as in an `Execution`. "code" has
 * `code` and `bytes` in place of the module.
 */
export type Effect = Operation | Action;

export const runsCode = (effect: Effect): effect is Run => RUNS_CODE.includes(effect.op);

export const changesContract = ({ code, owner, notice_ms, freeze }: Run) =>
  Boolean(code || owner || freeze) || notice_ms !== undefined;

/** An upgrade has the result "ok" also if the contract stays as it is. Then it has no actions. */
export function effectOfRun(run: Run, actions: Action[]): "done" | "announced" | "cancelled" {
  if (actions.length > 0) return "done";
  return changesContract(run) ? "announced" : "cancelled";
}

/**
 * Who has done an entry of `operations`. Some operations have a member `account`, too, but there it
 * is the one that they are about.
 * @param effect The entry.
 * @param sender The `account` of its event or receipt.
 * @example const isOurs = effect.op === "transfer" && actorOf(effect, event.account) === contract;
 */
export function actorOf(effect: Effect, sender: string): string {
  return effect.op in ACTIONS && "account" in effect ? String(effect.account) : sender;
}

function parseForm([op, row]: [string, string]) {
  const [tag, ...words] = row.split(" ");
  const members = words.map((word) => {
    const [name, kind] = word.split(/[:?]/);
    return { name, kind, isOptional: word.includes("?") };
  });
  return { op, tag: fromHex(tag), members };
}
type Form = ReturnType<typeof parseForm>;

const FORMS = Object.entries(OPERATIONS).map(parseForm);
const FORMS_OF_ACTIONS = Object.entries(ACTIONS).map(parseForm);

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

export function checkLabel(label: unknown): string {
  if (typeof label !== "string" || !/^[\w.-]{1,64}$/.test(label))
    throw new RangeError("a name has 1 to 64 letters, digits, '_', '-' and '.'");
  return label;
}

const writeModule = (module: string | Uint8Array) =>
  sized(module instanceof Uint8Array ? module : fromHex(module), 4);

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
    data: [(text: Data) => sized(toBytes(text), 2), (r) => toText(r.sized(2)), "0000"],
    label: [
      (label: string) => sized(toBytes(checkLabel(label)), 2),
      (r) => checkLabel(toText(r.sized(2))),
      "0000",
    ],
    module: [writeModule, (r) => toHex(r.sized(4)), "00000000"],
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
  if (unknown) throw new TypeError(`${op} has no field ${unknown}`);
  if (op === "check" && !hasOneCondition(given))
    throw new TypeError("check needs one of absent, version and value");
  const parts = form.members.map(({ name, kind, isOptional }) => {
    const [write, , absent = ""] = KINDS[kind];
    try {
      if (given[name] === undefined && isOptional) return fromHex(absent);
      if (given[name] === undefined) throw new TypeError("it is missing");
      const value = kind in LENGTHS ? toBytes(given[name] as Data) : given[name];
      checkLength(kind, value);
      return write(value as never);
    } catch (cause) {
      throw new TypeError(`${name} of ${op}: ${(cause as Error).message}`, { cause });
    }
  });
  return concat(form.tag, ...parts);
}

const LENGTHS: Record<string, [least: number, most: number]> = {
  text: [1, 256],
  value: [0, 8192],
  data: [0, 8192],
};

function checkLength(kind: string, value: unknown): void {
  if (!(kind in LENGTHS)) return;
  const [[least, most], { length }] = [LENGTHS[kind], toBytes(value as Data)];
  if (length < least || length > most)
    throw new RangeError(`it must have ${least} to ${most} bytes`);
}

const exactly = (name: string, value: unknown) =>
  typeof value === "bigint" ? exact(name, value) : value;

function findForm(forms: Form[], reader: Reader, what: string): Form {
  const form = forms.find(({ tag }) => tag.every((byte, i) => byte === reader.rest[i]));
  if (!form) throw new RangeError(`unknown ${what}; a newer version of this library may know it`);
  return form;
}

function readMembersOf(form: Form, reader: Reader): Record<string, unknown> {
  const operation: Record<string, unknown> = { op: form.op };
  reader.take(form.tag.length);
  for (const { name, kind, isOptional } of form.members) {
    const [, read, absent = ""] = KINDS[kind];
    const isAbsent = isOptional && toHex(reader.rest.subarray(0, absent.length / 2)) === absent;
    if (isAbsent) reader.take(absent.length / 2);
    else if (kind === "newcomer") Object.assign(operation, read(reader));
    else operation[name] = exactly(name, read(reader));
  }
  return operation;
}

export function decodeOperation(reader: Reader): Operation {
  const operation = readMembersOf(findForm(FORMS, reader, "operation"), reader);
  if (operation.op === "check" && !hasOneCondition(operation)) operation.value = "";
  return operation as Operation;
}

export function decodeAction(reader: Reader): Action {
  const account = reader.id();
  const form = findForm(FORMS_OF_ACTIONS, reader, "action");
  const action = readMembersOf(form, reader);
  for (const { name, kind } of form.members) if (name in action) checkLength(kind, action[name]);
  return { ...action, account } as Action;
}
