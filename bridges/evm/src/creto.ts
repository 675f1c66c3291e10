// SPDX-License-Identifier: Apache-2.0
// The client library of Creto is compiled into this package, so that one tarball installs.
import { parseJson } from "../../../clients/js/src/bytes.js";
import { type Certificate, changeOf, votersOf } from "../../../clients/js/src/certificate.js";
import { type Client, PARTS, type Parts, viewOf } from "../../../clients/js/src/client.js";
import { demand } from "../../../clients/js/src/errors.js";
import type { Nodes, Peer } from "../../../clients/js/src/nodes.js";
import { poll } from "../../../clients/js/src/poll.js";
import type { Proven } from "../../../clients/js/src/receipt.js";
import { askForStatus } from "../../../clients/js/src/status.js";
import { eraOf, type Trust, weigh } from "../../../clients/js/src/trust.js";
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
export async function chainOf(client: Client) {
  const status = await askForStatus((PARTS.get(client) as Parts).nodes);
  return { ...status, era: eraOf(status.epoch) };
}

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

/**
 * The first commit of an era. Undefined: no node has a certificate of it from a third of the newest
 * stake in the trust file. A quorum cannot be demanded, because a recovery excludes the guilty.
 */
export async function certifiedRecovery(client: Client, era: number): Promise<number | undefined> {
  const { committees, genesis_id } = client.trust as Trust;
  const newest = committees[committees.length - 1];
  const read = (text: string) => {
    const certificate = parseJson<Certificate>(text);
    const change = changeOf(certificate, genesis_id);
    const voters = votersOf(change, certificate.votes, newest, eraOf(newest.epoch));
    const [stake, total] = weigh(voters, newest);
    demand(certificate.epoch === era && 3n * stake >= total, "it proves no recovery");
    return certificate.commit_index;
  };
  const path = `/v1/epochs/${era}?full=1`;
  const hear = (asker: Nodes, node: Peer) => asker.hear(node, { path, read });
  return (await poll((PARTS.get(client) as Parts).nodes, { hear, isSingle: true })).chosen?.value;
}

/** A context refuses answers from after a recovery. This client takes them, by the same weights. */
export function acrossEras(client: Client): Client {
  const parts = PARTS.get(client) as Parts;
  return viewOf(parts, parts.nodes.with({ stakes: undefined }));
}
