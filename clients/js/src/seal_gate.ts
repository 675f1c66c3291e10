// SPDX-License-Identifier: Apache-2.0
// The guard of sealed collections for signed transactions, which may have been sent before.
import { asFailure, NodeError } from "./errors.js";
import type { Nodes } from "./nodes.js";
import {
  isRefusal,
  type Outcome,
  OutcomeOpen,
  orUnknown,
  questionOfOutcome,
  Refused,
} from "./outcomes.js";
import { askNodes } from "./reads.js";
import type { SealGuard } from "./seal_guard.js";
import { findHazards, type Hazard } from "./seal_hazards.js";
import { pause, Tasks, unlessAborted } from "./tasks.js";
import type { Transaction } from "./transaction.js";

const RETRY_MS = 200;

/** An executed transaction can do no further harm, and its sender needs the outcome. */
async function check(guard: SealGuard, nodes: Nodes, suspects: Map<Transaction, Hazard[]>) {
  const real = new Set(await guard.findReal([...suspects.values()].flat(), nodes.signal));
  for (const [{ id }, hazards] of suspects) {
    const own = hazards.filter((hazard) => real.has(hazard));
    if (
      own.length > 0 &&
      !(await orUnknown(askNodes<Outcome>(nodes, questionOfOutcome(id))))?.commit_index
    )
      await guard.refuse(own);
    guard.clear(id);
  }
}

/** Like a delivery, it tries for `timeoutMs`, and then leaves the outcome open. */
export async function admit(guard: SealGuard, nodes: Nodes, all: Transaction[], timeoutMs: number) {
  const suspects = new Map<Transaction, Hazard[]>();
  for (const each of all) {
    const hazards = findHazards(each.operations, [each.account]);
    guard.checkOpened(hazards);
    if (hazards.length > 0 && !guard.hasCleared(each.id)) suspects.set(each, hazards);
  }
  if (suspects.size === 0) return;

  let failure = new NodeError("no answer in time");
  const tasks = new Tasks(nodes.signal);
  const run = async () => {
    if (timeoutMs < 2 ** 31) tasks.after(timeoutMs, () => tasks.fail(failure));
    for (const view = nodes.with({ signal: tasks.signal }); ;) {
      const error = await check(guard, view, suspects).catch(asFailure);
      if (!error) return;
      failure = error;
      if (!error.isTransient) throw error;
      await unlessAborted(pause(1000 * (error.retryAfter ?? 0) || RETRY_MS), tasks.signal);
    }
  };
  await tasks.run(run).catch((error) => {
    const reason = nodes.signal?.aborted ? "it is cancelled" : asFailure(error).message;
    const open = isRefusal(failure.result)
      ? new Refused(all[0], failure.result)
      : new OutcomeOpen(all[0], reason);
    throw Object.defineProperty(open, "outcomes", { value: all.map(() => undefined) });
  });
}
