// SPDX-License-Identifier: Apache-2.0
// Compares what a receipt proves with what its reader expects (docs/spec/receipts.md).

import type { Supported } from "./also.js";
import { fromHex, littleEndian, type Text, toBytes, toHex } from "./bytes.js";
import { resultsOf, type Shown } from "./contents.js";
import { demand } from "./errors.js";
import { hasData } from "./event_data.js";
import { type Effect, encodeId } from "./operations.js";

export interface Expected {
  /** Default: "final" or "present". */
  state?: Shown["state"];
  id?: string;
  /** Of a record: its writer. */
  sender?: string;
  key?: Text | Uint8Array;
  value?: Text | Uint8Array;
  /** Of the record, such as a contract; or of the contract. */
  owner?: string;
  receiver?: string;
  /** In units: the sum of all transfers to the receiver, less those from it. */
  amount?: bigint | number;
  /** Of a balance. */
  account?: string;
  /** At most, in seconds. */
  age?: number;
  /** It has run; or, with the state "contract", the receipt is about it. */
  contract?: string;
  code?: string;
  function?: string;
  event?: string;
  /** Of that event. Of a JSON object, some members are enough. */
  data?: Text | Uint8Array;
  /** The contract cannot change within so many seconds. */
  notice?: number;
}

/** Ids and texts are hexadecimal, and numbers decimal. */
type Wanted = Partial<Record<keyof Expected, string>>;

const hexOf = (text: Text | Uint8Array) => toHex(toBytes(text));
const readId = (id: string) => toHex(encodeId(id));

function readState(state: string): string {
  demand(
    ["final", "rejected", "present", "absent", "balance", "contract"].includes(state),
    "there is no such state",
  );
  return state;
}

function readKey(key: Text | Uint8Array): string {
  demand(hexOf(key), "it is empty");
  return hexOf(key);
}

function readNumber(value: bigint | number): string {
  demand(littleEndian(value, 8).some(Boolean), "it must be 1 or more");
  return `${value}`;
}

const READERS = new Map<string, (value: never) => string>([
  ["state", readState],
  ["id", readId],
  ["sender", readId],
  ["key", readKey],
  ["value", hexOf],
  ["owner", readId],
  ["receiver", readId],
  ["amount", readNumber],
  ["account", readId],
  ["age", readNumber],
  ["contract", readId],
  ["code", readId],
  ["function", readKey],
  ["event", readKey],
  ["data", hexOf],
  ["notice", readNumber],
]);

/** Anybody can deploy the same code, or emit the same event. */
const NEEDS = {
  value: "key",
  code: "contract",
  function: "contract",
  event: "contract",
  data: "event",
};

/** An unknown or undefined member is refused: it would let any receipt pass. */
export function readExpected(expected?: Expected): Wanted {
  if (expected?.constructor !== Object) throw new TypeError("expect must be a plain object");
  const wanted: Wanted = {};
  for (const [name, value] of Object.entries(expected)) {
    try {
      const read = READERS.get(name);
      demand(read, `the fields are ${[...READERS.keys()].join(", ")}`);
      wanted[name as keyof Expected] = read(value as never);
    } catch (cause) {
      throw new TypeError(`${name} of expect: ${(cause as Error).message}`, { cause });
    }
  }
  for (const [name, needed] of Object.entries(NEEDS))
    if (name in wanted && !(needed in wanted))
      throw new TypeError(`expect: ${name} needs ${needed}`);
  const isOfContract = wanted.state === "contract";
  if (isOfContract && !wanted.contract) throw new TypeError("expect: this state needs contract");
  if (wanted.notice && !isOfContract)
    throw new TypeError("expect: notice needs the state contract");
  if (wanted.owner && !wanted.key && !isOfContract) throw new TypeError("expect: owner needs key");
  if (!wanted.receiver !== !wanted.amount)
    throw new TypeError("expect: receiver and amount need each other");
  return wanted;
}

/** Of a transaction, the last operation on the key counts. */
function hasRecord(contents: Shown, { key, value, owner, sender }: Wanted): boolean {
  const isValue = (text: Text | Uint8Array) => value === undefined || hexOf(text) === value;
  if (contents.state === "balance" || contents.state === "contract") return false;
  if (contents.state === "absent")
    return hexOf(contents.key) === key && value === undefined && !owner;
  if (contents.state === "present") {
    const isOwned = !owner || owner === contents.owner;
    return hexOf(contents.key) === key && isValue(contents.value) && isOwned;
  }
  // Anybody can call a contract that writes.
  const writer = owner ?? sender;
  let has = false;
  for (const op of contents.operations) {
    const account = "account" in op ? op.account : contents.account;
    if ((op.op === "put" || op.op === "delete") && hexOf(op.key) === key)
      has = op.op === "put" && isValue(op.value) && (!writer || writer === account);
  }
  return has;
}

const fits = (wanted?: string, value?: string) => wanted === undefined || wanted === value;

/** No contract runs within itself, so its events belong to its last start. */
function hasRun(effects: Effect[], wanted: Wanted): boolean {
  let isRunning = false;
  for (const op of effects) {
    if (op.op === "start" && op.contract === wanted.contract)
      isRunning =
        fits(wanted.code, op.code) &&
        fits(wanted.sender, op.account) &&
        fits(wanted.function, hexOf(op.function ?? ""));
    if (!isRunning) continue;
    if (!wanted.event) return true;
    if (op.op !== "event" || op.account !== wanted.contract || hexOf(op.name) !== wanted.event)
      continue;
    if (wanted.data === undefined || hasData(toBytes(op.data ?? ""), fromHex(wanted.data)))
      return true;
  }
  return false;
}

function compareContract(wanted: Wanted, contents: Shown): void {
  if (contents.state !== "contract" || wanted.function || wanted.event) {
    demand(
      "operations" in contents && hasRun(contents.operations, wanted),
      `it does not show such a call${wanted.event ? " with this event" : ""}`,
    );
    return;
  }
  demand(wanted.contract === contents.contract, "it is not about this contract");
  demand(fits(wanted.code, contents.code), "the contract has other code");
  demand(fits(wanted.owner, contents.owner), "the contract does not have this owner");
  if (!wanted.notice || contents.frozen) return;
  demand(!contents.upgrade, "an upgrade was announced");
  demand(contents.notice_ms >= 1000 * Number(wanted.notice), "the notice is shorter");
}

export function compare(wanted: Wanted, contents: Shown & Supported, extra: Uint8Array): void {
  const tx = "id" in contents ? contents : undefined;
  const account = contents.state === "balance" ? contents.account : undefined;
  const usual = wanted.account ? "balance" : tx ? "final" : "present";
  const age = Math.floor((Date.now() - contents.timestamp_ms) / 1000);
  let paid = 0n;
  for (const op of tx?.operations ?? []) {
    if (op.op !== "transfer") continue;
    // An expected sender must have paid itself: anybody can call a contract that pays.
    const payer = "account" in op ? op.account : tx?.account;
    const counts = !wanted.sender || payer === wanted.sender;
    if (counts && op.to === wanted.receiver) paid += BigInt(op.amount);
    // Otherwise the same money could go in and out many times.
    if (payer === wanted.receiver) paid -= BigInt(op.amount);
  }
  if (paid < 0n) paid = 0n;
  demand(contents.state === (wanted.state ?? usual), `its state is ${contents.state}`);
  demand(!wanted.id || wanted.id === tx?.id, "it is not about this id");
  demand(
    !wanted.sender || wanted.sender === (tx?.account ?? contents.writer),
    "it does not show this sender",
  );
  demand(!wanted.account || wanted.account === account, "it is not about this account");
  demand(!wanted.key || hasRecord(contents, wanted), "it does not show this record");
  demand(!wanted.amount || wanted.amount === `${paid}`, `it pays this receiver ${paid} units`);
  if (wanted.contract) compareContract(wanted, contents);
  demand(
    wanted.key ||
      wanted.receiver ||
      wanted.contract ||
      contents.state !== "final" ||
      !resultsOf(extra).some(Boolean),
    "some of its operations had no effect",
  );
  demand(!wanted.age || age <= Number(wanted.age), `it is ${age} s old`);
}
