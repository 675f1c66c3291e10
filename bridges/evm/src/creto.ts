// SPDX-License-Identifier: Apache-2.0
// The client library of Creto is compiled into this package, so that one tarball installs.
import { type Client, PARTS, type Parts, viewOf } from "../../../clients/js/src/client.js";
import type { Proven } from "../../../clients/js/src/receipt.js";
import { findChain } from "../../../clients/js/src/status.js";
import type { Trust } from "../../../clients/js/src/trust.js";
import { fetchChange } from "../../../clients/js/src/trust_update.js";

export { toBytes as bytesOf } from "../../../clients/js/src/bytes.js";
export { printable } from "../../../clients/js/src/errors.js";
export {
  Client,
  ContractError,
  Key,
  type LedgerRecord,
  NodeError,
  type Operation,
  OutcomeOpen,
  type Text,
} from "../../../clients/js/src/index.js";
export { eraOf, type Trust, writeTrust } from "../../../clients/js/src/trust.js";

/** The genesis id, the era and a recent commit, as enough nodes confirm them. */
export const chainOf = (client: Client) => findChain((PARTS.get(client) as Parts).nodes);

/** What a receipt proves of this key. The client must have a trust file. */
export async function provenRecord(client: Client, key: string): Promise<Proven> {
  const { nodes, receipts } = PARTS.get(client) as Parts;
  return (await receipts.fetch(nodes, { key })).proven as Proven;
}

/** Undefined: no node has a certificate signed by the newest validators of the trust file. */
export async function certifiedOrigin(client: Client, epoch: number): Promise<string | undefined> {
  const { nodes } = PARTS.get(client) as Parts;
  return (await fetchChange(nodes, epoch, client.trust as Trust))?.origin;
}

/** A context refuses answers from after a recovery. This client takes them, by the same weights. */
export function acrossEras(client: Client): Client {
  const parts = PARTS.get(client) as Parts;
  return viewOf(parts, parts.nodes.with({ stakes: undefined }));
}
