// SPDX-License-Identifier: Apache-2.0
// What one node has answered: its headers, and a checked value or a problem.
import { parseJson } from "./bytes.js";
import { isDenial, NodeError } from "./errors.js";
import type { Peer } from "./nodes.js";
import { isBehind } from "./older.js";
import { type Height, NOWHERE } from "./rule.js";
import type { Json } from "./shape.js";
import type { Exchange } from "./transport.js";
import { eraOf } from "./trust.js";

const RETRY_SECONDS_MAX = 60;
const PROBLEM = "urn:creto:problem:";
/** Another node may have the route, the commit or the history. */
const OF_ONE_NODE = ["no-such-resource", "no-such-commit", "pruned"];

export interface Reply<T = unknown> {
  node: Peer;
  height: Height;
  epoch?: number;
  /** Why the node may be behind. */
  stale?: string;
  /** Of a gateway. */
  warning?: string;
  json?: Json;
  value?: T;
  error?: NodeError;
}

export function resultOf(answer: Json): string {
  const label = String(answer.result ?? answer.type).replace(PROBLEM, "");
  return label !== "undefined" && /^[a-z-]{1,40}$/.test(label) ? label : "";
}

const countOf = (headers: Exchange["headers"], name: string) =>
  Number(/^\d{1,15}\b/.exec(headers.get(name) ?? "") ?? 0);

export function readHeaders(headers: Exchange["headers"]) {
  const word = headers.get("creto-stale");
  const known = ["starting", "cut-off", "halted"].find((each) => each === word) ?? "behind";
  const stale = word !== undefined || isBehind(countOf(headers, "creto-level")) ? known : undefined;
  const [epoch, commit] = [countOf(headers, "creto-epoch"), countOf(headers, "creto-commit")];
  const height = commit > 0 ? { era: eraOf(epoch), commit } : NOWHERE;
  return { stale, epoch, height, warning: headers.get("creto-warning") };
}

export function readProblem({ node, stale }: Reply, { status, headers, text }: Exchange) {
  let json: Json = {};
  try {
    json = parseJson<Json | null>(text) ?? {};
  } catch {
    // A page of a proxy is not JSON.
  }
  const start = `${node.url} answers ${status}`;
  const isOfNode = headers.has("creto-level") && (json.state ?? json.because) !== undefined;
  if (!String(json.type).startsWith(PROBLEM) && !isOfNode)
    throw new NodeError(`${start}, but not as a Creto node does; is it a proxy?`);
  const result = resultOf(json);
  const isOwn = status >= 500 || status === 429 || isDenial(result) || OF_ONE_NODE.includes(result);
  const message = `${start}: ${JSON.stringify(String(json.detail ?? json.state ?? json.because))}`;
  const error = new NodeError(message, status, result, json.outcome === "definite" && !isOwn);
  if (stale) error.stale = stale;
  if ([429, 503].includes(status) && /^\d+$/.test(headers.get("retry-after") ?? ""))
    error.retryAfter = Math.min(countOf(headers, "retry-after"), RETRY_SECONDS_MAX);
  if (Number.isSafeInteger(json.kept_commit)) error.keptCommit = Number(json.kept_commit);
  if (Number.isSafeInteger(json.next_epoch)) error.nextEpoch = Number(json.next_epoch);
  const { first_commit, last_commit, cursor } = Object(json.gap);
  if ([first_commit, last_commit].every(Number.isSafeInteger) && typeof cursor === "string")
    error.gap = { first_commit, last_commit, cursor };
  return { json, error };
}
