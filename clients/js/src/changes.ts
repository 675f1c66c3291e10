// SPDX-License-Identifier: Apache-2.0
// The puts and deletes below a prefix, out of events that list whole transactions.
import type { Text } from "./bytes.js";
import { hasOnly } from "./errors.js";
import type { Follower } from "./events.js";
import { percent } from "./subject.js";
import type { LedgerEvent, LedgerRecord } from "./types.js";

/** A put or a delete that has taken effect. */
export type Change = {
  key: Text;
  /** The account or contract that has done it. */
  writer: string;
  transaction: string;
  commit_index: number;
} & ({ op: "put"; value: Text } | { op: "delete"; value?: undefined });

/** The changes of whole transactions, perhaps of none. */
export interface ChangeBatch {
  changes: Change[];
  /** Store it together with the results of these changes, and continue after it. */
  position: string;
}

export interface ChangeOptions {
  /** The `position` of a batch or of a list; "0.0" replays all. Default: from the call on. */
  after?: string | null;
  /** Ends the batches without an error. */
  signal?: AbortSignal;
}

/** With an empty or misplaced position, a follower would begin at the present and miss changes. */
export function checkChangeOptions(options: ChangeOptions): ChangeOptions {
  if (!hasOnly(options, "after", "signal"))
    throw new TypeError("the options of changes are after and signal, as in { after: position }");
  const after = options.after ?? undefined;
  if (after !== undefined && (typeof after !== "string" || after === ""))
    throw new TypeError(
      "after is the position of a batch or of a list, or undefined for the present",
    );
  return options;
}

export type Listing = AsyncGenerator<LedgerRecord> & {
  /** Where the changes to these records begin. It throws a TypeError before the loop. */
  readonly position: string;
};

/** An undefined position would let a follower begin at the present, and so miss changes. */
export function withPosition(
  records: AsyncGenerator<LedgerRecord>,
  find: () => string | undefined,
) {
  const get = () => {
    const position = find();
    if (!position) throw new TypeError("a list has its position only after it was read");
    return position;
  };
  return Object.defineProperty(records, "position", { get }) as Listing;
}

type Write = { op: string; key: Text; value?: Text; account?: string };

/** Pure; tests/vectors/follow.json binds it. */
export function changesOf(events: LedgerEvent[], prefix: Text): Change[] {
  const start = percent(prefix);
  return events.flatMap((event) => {
    if (event.event !== "transaction") return [];
    const { id: transaction, commit_index } = event;
    return (event.operations as unknown as Write[])
      .filter(({ op, key }) => ["put", "delete"].includes(op) && percent(key).startsWith(start))
      .map(({ op, key, value, account: writer = event.account }) => {
        return {
          op,
          key,
          ...(op === "put" && { value }),
          writer,
          transaction,
          commit_index,
        } as Change;
      });
  });
}

/** Yields a batch whenever the position differs from the one that the caller knows. */
export async function* batchesOf(follower: Follower, prefix: Text, after?: string | null) {
  let known = after;
  for await (const { events, position } of follower.rounds()) {
    if (position !== known) yield { changes: changesOf(events, prefix), position };
    known = position;
  }
}
