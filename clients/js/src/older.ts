// SPDX-License-Identifier: Apache-2.0
// What the nodes of older releases lack, and how the library copes with that. No other module names
// the version of a node. A new feature gets `olderRefusal`, and no workaround
// (docs/internals/routes.md#older-nodes).
//
// The `x-since` fields of docs/openapi.json date the routes, parameters and fields. Older nodes
// also behave differently. The named modules handle the differences that have no function here:
//
//   up to 0.4.0  The headers name no commit. Only a list of records names its commit and takes
//                `at`, and no route takes `time` (reads.ts, delivery.ts).
//                A dry run uses the node's own clock, and quotes neither fee nor fuel
//                (contracts.ts, trials.ts).
//   up to 0.3.0  An event id with an era is refused (events.ts).
//                An outcome lacks the results of its operations (outcomes.ts).
//                A record key is read only from the path (subject.ts).
//                A list takes no `at` (reads.ts).
//                No header says that the node is stale.
//   0.1.0        The node sends no headers of its own, and calls a late copy of an executed
//                transaction expired (outcomes.ts).
import { NodeError } from "./errors.js";
import { ADDITIONS } from "./routes.js";

const LEVEL_READ_ONLY = 3;

/** `addition` is a route or "route?parameter" with an `x-since`. */
export const olderRefusal = (addition: string, what: string): NodeError =>
  new NodeError(`${what} needs nodes newer than ${ADDITIONS[addition]}`);

/** Older nodes refuse an unknown parameter. If only some do, the error has no status. */
export const mayRefuseParameter = (error: NodeError): boolean =>
  !error.status || error.status === 400;

/** Whether an "unknown-transaction" without `first_commit` is from a node with pruned history. */
export const hasPruned = (detail: unknown): boolean =>
  typeof detail === "string" && detail.includes("history begins");

/** Whether a reply with this Creto-Level and without Creto-Stale is from a node that is behind. */
export const isBehind = (level: number): boolean => level >= LEVEL_READ_ONLY;
