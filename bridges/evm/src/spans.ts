// SPDX-License-Identifier: Apache-2.0
// Ranges of blocks that are open or done (docs/spec/attestor-events.md).

/** Both ends belong to it. */
export type Range = [first: number, last: number];

/** What a span still needs, the most thorough last: readings of its logs, or blooms. */
const CHECKS = ["once", "twice", "blooms"] as const;
export type Check = (typeof CHECKS)[number];

/** Blocks that may have an event that has not arrived. */
export interface Span {
  first: number;
  last: number;
  check: Check;
  tries: number;
  due: number;
}

export const SPANS_MAX = 256;

export function isSpan(span: Span): boolean {
  return [span.first, span.last].every(Number.isSafeInteger) && CHECKS.includes(span.check);
}

export function without<T extends { first: number; last: number }>(
  spans: T[],
  ranges: Range[],
): T[] {
  let rest = spans;
  for (const [first, last] of ranges) {
    rest = rest.flatMap((span) => {
      const before = { ...span, last: Math.min(span.last, first - 1) };
      const after = { ...span, first: Math.max(span.first, last + 1) };
      return [before, after].filter((part) => part.first <= part.last);
    });
  }
  return rest;
}

/** Sorts the spans, and joins close neighbours if there are too many. No block is dropped. */
export function bounded(spans: Span[]): Span[] {
  const sorted = spans.filter((span) => span.first <= span.last).sort((a, b) => a.first - b.first);
  while (sorted.length > SPANS_MAX) {
    const extents = sorted.slice(1).map((span, i) => span.last - sorted[i].first);
    const at = extents.indexOf(Math.min(...extents));
    const [a, b] = [sorted[at], sorted[at + 1]];
    sorted.splice(at, 2, {
      first: a.first,
      last: Math.max(a.last, b.last),
      check: CHECKS[Math.max(CHECKS.indexOf(a.check), CHECKS.indexOf(b.check))],
      tries: Math.min(a.tries, b.tries),
      due: Math.max(a.due, b.due),
    });
  }
  return sorted;
}

/** The blocks that are in at least `least` of the lists. Each list counts only once. */
export function agreed(lists: Range[][], least: number): Range[] {
  const edges = new Set(lists.flat().flatMap(([first, last]) => [first, last + 1]));
  const ranges: Range[] = [];
  let begun: number | undefined;
  for (const edge of [...edges].sort((a, b) => a - b)) {
    const hasEdge = (list: Range[]) => list.some(([first, last]) => first <= edge && edge <= last);
    if (lists.filter(hasEdge).length >= least) {
      begun ??= edge;
    } else if (begun !== undefined) {
      ranges.push([begun, edge - 1]);
      begun = undefined;
    }
  }
  return ranges;
}
