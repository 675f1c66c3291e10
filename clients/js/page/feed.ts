// SPDX-License-Identifier: Apache-2.0
// The latest transactions. A network that is faster than a reader shows the newest at each look.
import { checkFromNode } from "./check.js";
import { byLine, idLink } from "./links.js";
import { readPage } from "./lists.js";
import { node } from "./node.js";
import { describeTransaction, type Executed, LATEST } from "./transactions.js";
import { button, byId, fill, make, time } from "./view.js";

const FEED_ROWS = 6;

let latest: Executed[] = [];
let readUpTo = 0; // a commit

export function resetFeed(): void {
  readUpTo = 0;
}

const row = (tx: Executed) =>
  make(
    "li",
    idLink(tx.id),
    make("span", ...describeTransaction(tx)),
    byLine(tx.account),
    make("small", time(tx.timestamp_ms).slice(11)),
    button("Receipt", () => checkFromNode((client) => client.receipt(tx.id))),
  );

/** It stands still under the pointer, and while it has the keyboard's focus. */
export async function showFeed(commit: number): Promise<void> {
  const feed = byId("feed");
  const isHovered = feed.matches(":hover") && matchMedia("(hover)").matches;
  if (commit === readUpTo || isHovered || feed.querySelector(":focus-visible")) return;
  if (commit < readUpTo) resetFeed(); // a recovery has abandoned commits
  const source = { ...LATEST, always: `after=${readUpTo}` };
  const { items, next } = await readPage<Executed>(node, source, undefined, FEED_ROWS);
  const older = readUpTo === 0 || next !== undefined ? [] : latest;
  const kept = older.filter(({ id }) => !items.some((tx) => tx.id === id));
  const newest = [...items, ...kept].slice(0, FEED_ROWS);
  fill(feed, newest.map(row));
  [latest, readUpTo] = [newest, commit];
}
