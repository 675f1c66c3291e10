// SPDX-License-Identifier: Apache-2.0
// What a receipt is about, checked against its leaf (docs/spec/receipts.md).
import { blake3 } from "@noble/hashes/blake3.js";
import { concat, equal, littleEndian, Reader, type Text, toBytes, toHex, toText } from "./bytes.js";
import { demand } from "./errors.js";
import type { Effect } from "./operations.js";
import type { TraceStep } from "./steps.js";
import { RESULTS } from "./tables.js";
import { decodeTrace, describeStep, effectsOf, splitResults, withoutModule } from "./trace.js";
import { decodeSignedPart, decodeTransaction } from "./transaction.js";

export type Contents = { commit_index: number; timestamp_ms: number } & (
  | {
      state: "final" | "rejected";
      id: string;
      result: string;
      position: number;
      account: string;
      /** What took effect, with the actions of contracts. `actorOf` says who has done each. */
      operations: Effect[];
      /** A step for each deploy, call and upgrade, also with the message or trap of a failure. */
      trace?: TraceStep[];
    }
  | { state: "present"; key: Text; value: Text; owner: string; version: number }
  | { state: "absent"; key: Text }
);

export interface Balance {
  state: "balance";
  account: string;
  balance: bigint;
  commit_index: number;
  timestamp_ms: number;
}

export interface ContractEntry {
  state: "contract";
  contract: string;
  code: string;
  owner?: string;
  notice_ms: number;
  frozen: boolean;
  upgraded_at?: number;
  /** What an announcement would change. It may have lapsed. */
  upgrade?: {
    code?: string;
    owner?: string;
    notice_ms?: number;
    freeze?: true;
    input_hash: string;
  };
  commit_index: number;
  timestamp_ms: number;
}

export type Shown = Contents | Balance | ContractEntry;

const CONTRACT = 41; // the kind of its entry
const NO_ID = "00".repeat(32);
const NUMBER_STAYS = 2n ** 64n - 1n;

export function leafOf(extra: Uint8Array): Uint8Array {
  return extra.subarray(0, extra[0] === 1 ? 86 : 41);
}

/** Of a transaction: the results and the trace. */
const fieldOfResults = (extra: Uint8Array) => new Reader(extra.subarray(86)).sized(2);

/** Of a transaction: one for each operation. */
export function resultsOf(extra: Uint8Array): Uint8Array {
  return splitResults(fieldOfResults(extra))[0];
}

/** Whether it is about a transaction that is too large for it. */
export function lacksTransaction(extra: Uint8Array): boolean {
  return extra[0] === 1 && extra.length === 86 + 2 + fieldOfResults(extra).length;
}

/** Of a proven transaction: each operation with its result, also those without effect. */
export function attemptsOf(extra: Uint8Array, apart: Uint8Array = new Uint8Array()) {
  const inside = extra.subarray(86 + 2 + fieldOfResults(extra).length);
  const [{ operations }] = decodeSignedPart(inside.length > 0 ? inside : apart);
  return [...resultsOf(extra)].map((result, i) => ({
    operation: withoutModule(operations[i]),
    result: RESULTS[result] ?? "unknown",
  }));
}

/** Only a whole signature may follow the signed part. */
function idOfGiven(bytes: Uint8Array): string {
  const [{ id }, { rest }] = decodeSignedPart(bytes);
  return rest.length > 0 ? decodeTransaction(bytes).id : id;
}

function readTransaction(extra: Reader, apart?: Uint8Array): Contents {
  const place = {
    commit_index: extra.number(8),
    position: extra.number(4),
    timestamp_ms: extra.number(8),
    id: extra.id(),
  };
  const result = RESULTS[extra.number(1)] ?? "unknown";
  const [digest, field] = [extra.take(32), extra.sized(2)];
  const bytes = extra.rest.length > 0 ? extra.rest : apart;
  demand(bytes, "the transaction is too large for its receipt: give its bytes, too");
  demand(bytes === apart || toHex(blake3(bytes)) === place.id, "they do not fit the leaf");
  const [{ id, account, operations }] = decodeSignedPart(bytes);
  demand(id === place.id && equal(blake3(field), digest), "they do not fit the leaf");
  demand(!apart || idOfGiven(apart) === id, "the given transaction is another one");
  const [results, trace] = splitResults(field);
  const steps = decodeTrace(trace);
  const state = result === "ok" ? "final" : "rejected";
  return {
    state,
    ...place,
    result,
    account,
    operations: effectsOf(operations, results, steps),
    ...(trace && { trace: steps.map((step) => describeStep(step, results)) }),
  };
}

/** A digest of the state tree (docs/spec/state-tree.md). */
function stateNode(left: Uint8Array, right: Uint8Array, isLeaf = false): Uint8Array {
  const digest = blake3(concat(left, right), { key: toBytes("creto/state/2".padEnd(32, "\0")) });
  digest[0] = isLeaf ? digest[0] | 128 : digest[0] & 127;
  return digest;
}

function stateRoot(key: Uint8Array, entry: Uint8Array, proof: Reader): Uint8Array {
  const [tag, [kind, count]] = [toText(proof.take(4)), proof.take(2)];
  demand(
    tag === "CSP2" && (entry.length > 0 ? kind === 1 : kind === 2 || kind === 3),
    "the proof is of another kind",
  );
  let digest =
    kind === 1 ? stateNode(key, blake3(concat(toBytes("CSE2"), entry)), true) : new Uint8Array(32);
  if (kind === 2) {
    const other = proof.take(32);
    demand(!equal(other, key), "the record exists");
    digest = stateNode(other, proof.take(32), true);
  }
  demand(proof.rest.length === 32 * count, "the proof has a wrong length");
  for (let depth = count - 1; depth >= 0; depth--) {
    const sibling = proof.take(32);
    digest =
      (key[depth >> 3] << (depth & 7)) & 128
        ? stateNode(sibling, digest)
        : stateNode(digest, sibling);
  }
  return digest;
}

const entryKey = (kind: number, name: Uint8Array) =>
  blake3(concat(toBytes("CEK1"), Uint8Array.of(kind), name));

function readUpgrade(entry: Reader): ContractEntry["upgrade"] {
  const [code, owner, notice] = [entry.id(), entry.id(), entry.bigint()];
  return {
    ...(code !== NO_ID && { code }),
    ...(owner !== NO_ID && { owner }),
    ...(notice !== NUMBER_STAYS && { notice_ms: Number(notice) }),
    ...(entry.number(1) !== 0 && { freeze: true }),
    input_hash: entry.id(),
  };
}

function readContract(entry: Reader) {
  demand(equal(entry.take(2), Uint8Array.of(CONTRACT, 1)), "the contract has an unknown format");
  const [contract, code] = [toHex(entry.sized(2)), entry.id()];
  entry.take(4); // the length of the code
  const [upgraded_at, owner, notice_ms] = [entry.number(8), entry.id(), entry.number(8)];
  const [frozen, isAnnounced] = [entry.number(1) !== 0, entry.number(8) !== 0];
  const upgrade = isAnnounced && readUpgrade(entry);
  demand(entry.rest.length === 0, "the contract has an unknown format");
  return {
    contract,
    code,
    notice_ms,
    frozen,
    ...(owner !== NO_ID && { owner }),
    ...(upgraded_at > 0 && { upgraded_at }),
    ...(upgrade && { upgrade }),
  };
}

/** The entry key tells records, accounts and contracts apart. */
function readState(extra: Reader): Shown {
  const [commit, effects, summary, key] = [8, 32, 196, 32].map((count) => extra.take(count));
  const [name, proof] = [extra.sized(2), new Reader(extra.sized(2))];
  const isAccount = equal(key, entryKey(1, name)) && name.length === 32 && extra.rest.length > 0;
  const isContract = equal(key, entryKey(CONTRACT, name)) && name.length === 32;
  const at = (offset: number) => new Reader(summary.subarray(offset));
  const moment = { commit_index: at(36).number(8), timestamp_ms: at(76).number(8) };
  demand(
    equal(blake3(summary), effects) && equal(commit, littleEndian(moment.commit_index, 8)),
    "they do not fit the leaf",
  );
  demand(
    (isAccount || isContract || equal(key, entryKey(2, name))) &&
      equal(stateRoot(key, extra.rest, proof), at(164).rest),
    "the record does not match the state",
  );
  if (isContract) return { state: "contract", ...readContract(extra), ...moment };
  if (extra.rest.length === 0) return { state: "absent", key: toText(name), ...moment };
  demand(
    (isAccount ? ["0101", "0102"] : ["0201"]).includes(toHex(extra.take(2))),
    "the record has an unknown format",
  );
  if (isAccount) {
    const balance = new Reader(extra.rest.subarray(1 + 8)).bigint();
    return { state: "balance", account: toHex(name), balance, ...moment };
  }
  const [owner, version] = [extra.id(), extra.number(8), extra.sized(2)] as const;
  return {
    state: "present",
    key: toText(name),
    ...moment,
    value: toText(extra.rest),
    owner,
    version,
  };
}

export function readContents(extra: Uint8Array, transaction?: Uint8Array): Shown {
  const reader = new Reader(extra.subarray(1));
  demand(extra[0] === 1 || extra[0] === 2, "the leaf is of an unknown kind");
  const apart = transaction?.length === 0 ? undefined : transaction;
  demand(extra[0] === 1 || !apart?.length, "the receipt is not of the given transaction");
  return extra[0] === 1 ? readTransaction(reader, apart) : readState(reader);
}

/** What a receipt claims to be about, in hexadecimal. */
export function subjectOf(extra: Uint8Array): {
  id?: string;
  key?: string;
  account?: string;
  contract?: string;
} {
  if (extra[0] === 1) return { id: new Reader(extra.subarray(21)).id() };
  const reader = new Reader(extra.subarray(41 + 196));
  const [key, name] = [reader.take(32), reader.sized(2)];
  if (equal(key, entryKey(CONTRACT, name))) return { contract: toHex(name) };
  return equal(key, entryKey(1, name)) ? { account: toHex(name) } : { key: toHex(name) };
}
