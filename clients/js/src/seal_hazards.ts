// SPDX-License-Identifier: Apache-2.0
// What operations would do to a sealed collection, if there were one (docs/spec/sealed-guard.md).
// Keys and names are binary strings here, with one character for each byte.
import { fromHex, type Text, toBytes } from "./bytes.js";
import type { Operation } from "./operations.js";
import { decodeSignedPart } from "./transaction.js";

const NAME_BYTES_MAX = 100;
const KEY_BYTES_MAX = 256;
const LINK_BYTES = 64;

type Data = Text | Uint8Array;

export interface Hazard {
  label: "not-sealed" | "damages-collection" | "wrong-collection";
  name: string;
  /** The sender, and the groups for which it proposes. */
  accounts: string[];
  /** Of the operation in the outermost transaction. */
  index: number;
  /** The key that gets a plain value. */
  key?: string;
  /** The account that is given a grant. */
  receiver?: string;
  /** The shorter name for which the value is sealed. */
  sealedFor?: string;
  /** The transaction only puts a head. */
  isLoneHead?: boolean;
}

export function toBinary(data: Data, bytesMax = KEY_BYTES_MAX): string {
  const start = typeof data === "string" && data.slice(0, bytesMax);
  if (start && !/[^ -~]/.test(start)) return start;
  return String.fromCharCode(...toBytes(data).subarray(0, bytesMax));
}

export const fromBinary = (text: string) => Uint8Array.from(text, (each) => each.charCodeAt(0));

const begins = (value: Data, start: string) => toBinary(value, start.length) === start;
export const isHead = (value: Data) => begins(value, "CSH1");
export const isCiphertext = (value: Data) => begins(value, "age-encryption.org/v1\n");

/** The collections that a key could belong to, the shortest name first. */
export function namesOf(key: string): string[] {
  const names = [];
  for (let at = key.indexOf("/", 1); at > 0 && at <= NAME_BYTES_MAX; at = key.indexOf("/", at + 1))
    names.push(key.slice(0, at));
  return names;
}

/** An operation on a record. */
interface Access {
  op: string;
  key: string;
  value?: "plain" | "ciphertext" | "head" | "link";
  absent?: unknown;
  account?: unknown;
}

function kindOf(key: string, value: Data): Access["value"] {
  if (isCiphertext(value)) return "ciphertext";
  if (key.endsWith("/.seal") && isHead(value)) return "head";
  return key.includes("/.former/") && toBytes(value).length === LINK_BYTES ? "link" : "plain";
}

function accessOf(operation: Operation): Access | undefined {
  const { op, key, value, absent, account } = operation as Record<string, Data>;
  if (op !== "put" && op !== "check" && op !== "delete" && op !== "give") return undefined;
  const binary = toBinary(key);
  const kind = value === undefined ? undefined : kindOf(binary, value);
  return { op, key: binary, value: kind, absent, account };
}

/** The encoder or the node refuses what is malformed, and says why. */
export function unlessMalformed<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch {
    return undefined;
  }
}

/** What a transaction does beside one access. */
interface Beside {
  count: number;
  /** The CHECKs of heads, by their keys. */
  checks: Map<string, Access>;
  accesses: (Access | undefined)[];
}

function isChangeOfReaders(name: string, { checks, accesses }: Beside): boolean {
  const check = checks.get(`${name}/.seal`);
  const isLink = (each?: Access) => each?.op === "put" && each.key.startsWith(`${name}/.former/`);
  return Boolean(check && (check.absent || accesses.some(isLink)));
}

type Harm = Omit<Hazard, "name" | "accounts" | "index">;

function harmOf({ op, key, value, account }: Access, name: string, beside: Beside): Harm | false {
  if (value === "plain") return { label: "not-sealed", key };
  const [rest, label] = [key.slice(name.length), "damages-collection" as const];
  if (op === "give" && rest.startsWith("/.grant/"))
    return { label, receiver: String(account).toLowerCase() };
  if (op === "give" || op === "delete")
    return /^\/\.(seal$|former\/|grant\/)/.test(rest) && { label };
  if (op === "check") return false;
  if (rest === "/.seal") {
    if (value !== "head") return { label };
    return !isChangeOfReaders(name, beside) && { label, isLoneHead: beside.count === 1 };
  }
  const sealedFor = namesOf(key)
    .reverse()
    .find((each) => beside.checks.has(`${each}/.seal`));
  if (value !== "ciphertext" || !sealedFor) return false;
  return sealedFor.length < name.length && { label: "wrong-collection", sealedFor };
}

function hazardsOfProposal(hex: unknown, accounts: string[]): Hazard[] {
  const inner = unlessMalformed(() => decodeSignedPart(fromHex(String(hex)))[0]);
  return inner ? findHazards(inner.operations, [...accounts, inner.account]) : [];
}

export function findHazards(given: Operation[], accounts: string[], once?: Data): Hazard[] {
  if (!Array.isArray(given)) return [];
  const operations: Operation[] = once ? [...given, { op: "put", key: once, value: "" }] : given;
  const accesses = operations.map((each) => unlessMalformed(() => accessOf(each)));
  const beside: Beside = { count: operations.length, checks: new Map(), accesses };
  for (const each of accesses)
    if (each?.op === "check" && each.key.endsWith("/.seal")) beside.checks.set(each.key, each);

  const hazards: Hazard[] = [];
  for (const [index, operation] of operations.entries()) {
    if (operation?.op === "propose")
      for (const each of hazardsOfProposal(operation.transaction, accounts))
        hazards.push({ ...each, index });
    const access = accesses[index];
    if (!access) continue;
    for (const name of namesOf(access.key)) {
      const harm = harmOf(access, name, beside);
      if (harm) hazards.push(Object.assign(harm, { name, accounts, index }));
    }
  }
  return hazards;
}
