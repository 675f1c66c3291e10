// SPDX-License-Identifier: Apache-2.0
// The operations that begin a generation, and those of grants (docs/spec/sealed.md, rules 5 to 7).
import { toBytes } from "../bytes.js";
import type { Operation } from "../operations.js";
import { SealError } from "../seal_guard.js";
import { encrypt, readRecipient } from "./age.js";
import {
  encodeHead,
  type Head,
  hashOf,
  keyOfHead,
  keyOfReader,
  linkOf,
  NO_PREVIOUS,
  newKey,
  type Pins,
  prefixOfGrants,
  prefixOfLinks,
  READERS_MAX,
} from "./formats.js";
import type { Generation } from "./generations.js";
import type { Heads, StoredHead } from "./heads.js";
import { Identity } from "./identity.js";
import { findReaderKey, type ReaderKey } from "./reader_keys.js";

/** A head, or one that a group has yet to approve. */
export interface Change {
  generation: number;
  /** Their accounts, in ascending order. */
  readers: string[];
  /** The id of the proposal, while the managing group has not executed it. */
  proposal?: string;
}

export interface Wish {
  creates?: boolean;
  add?: string[];
  remove?: string[];
}

export const describeHead = ({ generation, readers }: Head): Change => ({
  generation,
  readers: readers.map(({ account }) => account),
});

export async function makeGrant(pins: Pins, { number, identity }: Generation, to: ReaderKey) {
  const value = await encrypt(to.recipient, toBytes(identity.toFile())).catch(() => {
    throw new SealError("bad-key", `the key of ${to.account} is not valid`);
  });
  return { op: "put", key: newKey(prefixOfGrants(pins, to.keyHash), number), value } as const;
}

function chooseReaders(heads: Heads, wish: Wish, former?: Head, undone?: Head): string[] {
  const { creates, add = [], remove = [] } = wish;
  const { name } = heads.pins;
  if (creates && former) throw new SealError("exists", `the collection ${name} exists`);
  if (!creates && !former) throw new SealError("no-head", `the collection ${name} does not exist`);
  const present = former ? describeHead(former).readers : [];
  const stranger = remove.find((account) => !present.includes(account));
  if (stranger) throw new SealError("not-reader", `${stranger} is not a reader`);
  const kept = present.filter((account) => {
    const stays =
      !undone || add.includes(account) || describeHead(undone).readers.includes(account);
    if (!stays)
      heads.proofs.source.nodes.warnings.give(
        `a recovery has undone the removal of ${account} from ${name}; it is left out again`,
      );
    return stays && !remove.includes(account);
  });
  const readers = [...new Set([...kept, ...add])].sort();
  if (readers.length > READERS_MAX)
    throw new SealError("too-many", `a collection has at most ${READERS_MAX} readers`);
  return readers;
}

function operationsOfHead(pins: Pins, head: Head, former?: StoredHead): Operation[] {
  const key = keyOfHead(pins);
  const operations: Operation[] = [
    { op: "check", key, ...(former ? { version: former.version } : { absent: true }) },
  ];
  for (const { account, keyHash, version } of head.readers)
    operations.push({ op: "check", key: keyOfReader(account, keyHash), version });
  if (former) {
    const link = newKey(prefixOfLinks(pins), former.generation);
    operations.push({ op: "put", key: link, value: linkOf(former) });
  }
  return [...operations, { op: "put", key, value: encodeHead(head) }];
}

/** The operations of the two transactions. `sender` makes the identity. Nothing is sent. */
export async function planChange(heads: Heads, sender: string, wish: Wish) {
  const { pins, proofs } = heads;
  const { head: former, undone } = await heads.forManager();
  const accounts = chooseReaders(heads, wish, former, undone);
  if (!accounts.includes(sender) && !accounts.includes(pins.manager))
    throw new SealError("not-reader", `${sender} makes the identity, so it must be a reader`);
  const readers = [];
  for (const account of accounts)
    readers.push(await findReaderKey(proofs, account, former, undone));
  const generation = { number: (former?.generation ?? 0) + 1, identity: await Identity.generate() };
  const head: Head = {
    era: proofs.era,
    generation: generation.number,
    previous: former ? hashOf(linkOf(former)) : NO_PREVIOUS,
    recipient: readRecipient(generation.identity.recipient),
    readers,
  };
  const grants = await Promise.all(readers.map((reader) => makeGrant(pins, generation, reader)));
  return { head, grants, operations: operationsOfHead(pins, head, former) };
}
