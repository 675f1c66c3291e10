// SPDX-License-Identifier: Apache-2.0
// Chooses the key of a reader (docs/spec/sealed.md, rule 5).
import { type Text, toBytes } from "../bytes.js";
import { SealError } from "../seal_guard.js";
import type { LedgerRecord } from "../types.js";
import { readRecipient } from "./age.js";
import { type Head, type HeadReader, hashOf, keyOfReader, prefixOfReader } from "./formats.js";
import { asPruned, type Proofs } from "./proofs.js";

const KEYS_TRIED = 64;

export type ReaderKey = HeadReader & { recipient: Uint8Array };
type Candidate = { key: Text; value: Text; version: number };

/** Undefined: the value is no recipient, or the name does not fit. */
function readKey(account: string, { key, value, version }: Candidate): ReaderKey | undefined {
  try {
    const recipient = readRecipient(String(value));
    const keyHash = hashOf(recipient);
    return key === keyOfReader(account, keyHash)
      ? { account, keyHash, version, recipient }
      : undefined;
  } catch {
    return undefined;
  }
}

/** "absent": the record does not exist. Undefined: it does not count. */
async function proveKey(proofs: Proofs, account: string, key: Text, head?: Head) {
  const record = await proofs.record(toBytes(key), { fresh: true });
  if (record.state === "absent") return "absent";
  const found = readKey(account, record);
  if (!found) return undefined;
  // A member of a managing group could name a false key, so the head vouches only after pruning.
  const named = head?.readers.find((reader) => reader.account === account);
  const isNamed = named?.keyHash === found.keyHash && named.version === found.version;
  const verdict = await proofs.isWrittenBy(record, account).catch(asPruned);
  return verdict === true || (verdict === "pruned" && isNamed) ? found : undefined;
}

const newestFirst = (a: { version: number }, b: { version: number }) => b.version - a.version;

/**
 * The key with the highest version that counts. Strangers can give a reader any number of false
 * keys, so the search goes to the end, and skips ahead to the key of the head if that is listed.
 */
export async function findReaderKey(proofs: Proofs, account: string, head?: Head, undone?: Head) {
  const verdicts = new Map<Text, ReaderKey | "absent" | undefined>();
  const named = head?.readers.find((reader) => reader.account === account);
  const isNamed = ({ key }: LedgerRecord) => named && key === keyOfReader(account, named.keyHash);
  for (const list of await proofs.source.lists(prefixOfReader(account), `&owner=${account}`)) {
    const candidates: LedgerRecord[] = [];
    for await (const record of list) if (readKey(account, record)) candidates.push(record);
    candidates.sort(newestFirst);
    const tried = candidates.some(isNamed) ? KEYS_TRIED : candidates.length;
    for (const { key } of candidates.filter((record, i) => i < tried || isNamed(record))) {
      if (!verdicts.has(key)) verdicts.set(key, await proveKey(proofs, account, key, head));
      if (verdicts.get(key)) break; // After "absent", the rest of this list is not believed.
    }
  }
  const [newest] = [...verdicts.values()]
    .filter((key) => typeof key === "object")
    .sort(newestFirst);
  // The reader has replaced an older key, perhaps because it was stolen. So it has if a recovery
  // has undone a head with another one.
  const later = undone?.readers.find((reader) => reader.account === account);
  const wasUndone = later && later.keyHash !== newest?.keyHash;
  if (!newest || newest.version < (named?.version ?? 0) + (wasUndone ? 1 : 0))
    throw new SealError("no-reader-key", `${account} must publish its key again`);
  return newest;
}
