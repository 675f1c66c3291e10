// SPDX-License-Identifier: Apache-2.0
// Days as filters. Like all times on the page, they are in UTC.
import type { Client } from "../src/client.js";
import type { Filter } from "./forms.js";
import type { Source } from "./lists.js";
import { parameterOf } from "./place.js";
import { time } from "./view.js";

const DAY_MS = 86_400_000;

export const PERIOD: Filter[] = [
  { name: "from", label: "From", kind: "date" },
  { name: "to", label: "To", kind: "date" },
];

export const dayOf = (ms: number) => new Date(ms).toISOString().slice(0, 10);

function startOfDay(filter: string): number | undefined {
  const day = parameterOf(filter);
  if (day === undefined) return undefined;
  const ms = Date.parse(`${day}T00:00:00Z`);
  if (ms >= 0 && dayOf(ms) === day) return ms;
  throw new Error(`"${day}" is no day since 1970, such as 2026-12-31.`);
}

/** The first and the last millisecond of the days that two filters name. */
export function readPeriod(from = "from", to = "to"): { fromMs?: number; toMs?: number } {
  const [fromMs, lastDay] = [startOfDay(from), startOfDay(to)];
  if (lastDay === undefined) return { fromMs };
  if (lastDay < (fromMs ?? 0)) throw new Error("The period ends before it begins.");
  return { fromMs, toMs: lastDay + DAY_MS - 1 };
}

async function readCommit(node: Client, index?: number) {
  const path = `/v1/commits?limit=1${index ? `&from=${index}` : ""}`;
  return (await node.read<{ commits: { index: number; timestamp_ms: number }[] }>(path)).commits[0];
}

/** The first commit that is later than `ms`, if there is one yet. Agreed time never decreases. */
export async function findCommitAfter(node: Client, ms?: number): Promise<number | undefined> {
  const first = ms !== undefined && (await readCommit(node));
  if (!first) return undefined;
  if (first.timestamp_ms > ms) {
    if (first.index === 1) return 1;
    const start = time(first.timestamp_ms);
    throw new Error(`This node keeps no history before ${start}. Ask an archive node.`);
  }
  const status = await node.read<{ commit_index: number }>("/v1/status");
  let [early, late] = [first.index, Math.min(Number(status.commit_index), 2 ** 48)];
  const isLater = async (index: number) => (await readCommit(node, index)).timestamp_ms > ms;
  if (!(await isLater(late))) return undefined;
  while (late - early > 1) {
    const middle = Math.floor((early + late) / 2);
    if (await isLater(middle)) late = middle;
    else early = middle;
  }
  return late;
}

/**
 * Limits a list that has the newest first to the filters of PERIOD. `cursorBefore` gives the cursor
 * of what is older than a commit.
 */
export async function withinPeriod<T extends { timestamp_ms?: number }>(
  node: Client,
  source: Source<T>,
  cursorBefore: (commit: number) => string,
): Promise<Source<T>> {
  const { fromMs = 0, toMs } = readPeriod();
  const later = await findCommitAfter(node, toMs);
  return {
    ...source,
    first: later ? `cursor=${cursorBefore(later)}` : undefined,
    endsAt: ({ timestamp_ms = fromMs }) => timestamp_ms < fromMs,
  };
}
