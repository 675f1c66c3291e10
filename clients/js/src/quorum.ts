// SPDX-License-Identifier: Apache-2.0
// When a client waits for more than two thirds of the stake (docs/spec/answers.md, Current results).
import type { Nodes } from "./nodes.js";

const PAUSE_MS_MIN = 1000;
const PAUSE_MS_MAX = 30_000;
const STALE_READ =
  "too few validators answer, so the value may be stale; 'creto context check' tests each node";
const STALE_WRITE =
  "the outcome is definite, but too few validators report it, so other clients may not see it yet";

/** Of each client, since a call has last reached a quorum. */
const misses = new WeakMap<object, { pauseMs: number; pausedUntil: number; isTold?: true }>();

function missOf({ known }: Nodes) {
  const miss = misses.get(known) ?? { pauseMs: 0, pausedUntil: 0 };
  misses.set(known, miss);
  return miss;
}

/** 0 if the client has no context, or a narrow one. */
export const quorumOf = ({ stakes }: Nodes) => (stakes && !stakes.narrow ? stakes.quorum : 0n);

const isPaused = ({ known }: Nodes) => performance.now() < (misses.get(known)?.pausedUntil ?? 0);

/** 0 during a pause. */
export const soughtQuorumOf = (nodes: Nodes) => (isPaused(nodes) ? 0n : quorumOf(nodes));

export function noteQuorumReached(nodes: Nodes): void {
  misses.delete(nodes.known);
  nodes.warnings.set("no quorum");
}

/** A call has waited in vain, or nodes have denied it access. Concurrent calls count once. */
export function pauseQuorum(nodes: Nodes): void {
  if (isPaused(nodes)) return;
  const miss = missOf(nodes);
  miss.pauseMs = Math.min(2 * miss.pauseMs || PAUSE_MS_MIN, PAUSE_MS_MAX);
  miss.pausedUntil = performance.now() + miss.pauseMs;
}

export const warnOfStaleRead = (nodes: Nodes) => nodes.warnings.set("no quorum", STALE_READ);

/** If `onWarning` throws, that must not hide a definite outcome. */
export function warnOfStaleWrite(nodes: Nodes): void {
  const miss = missOf(nodes);
  if (!miss.isTold) nodes.warnings.tell(STALE_WRITE);
  miss.isTold = true;
}
