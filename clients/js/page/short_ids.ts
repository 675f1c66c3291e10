// SPDX-License-Identifier: Apache-2.0
// Finds the ids that begin with some digits.
import type { Client } from "../src/client.js";
import { printedIds } from "./links.js";
import { isId } from "./names.js";
import { find } from "./node.js";

const IDS_MAX = 8;

/** These name accounts and proposals that may have no transaction, so /v1/ids lacks them. */
const LISTS = ["/v1/validators", "/v1/settings", "/v1/proposals", "/v1/contracts?limit=1000"];

function idsIn(json: unknown, depth = 6): string[] {
  if (isId(json)) return [json];
  if (typeof json !== "object" || json === null || depth === 0) return [];
  return Object.values(json).flatMap((member) => idsIn(member, depth - 1));
}

export async function completeId(node: Client, digits: string): Promise<string[]> {
  const answers = await Promise.all([
    find(node, `/v1/ids/${digits}`),
    ...LISTS.map((path) => find(node, path).catch(() => undefined)),
  ]);
  const ids = [...idsIn(answers), ...printedIds].filter((id) => id.startsWith(digits));
  return [...new Set(ids)].slice(0, IDS_MAX);
}
