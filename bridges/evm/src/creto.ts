// SPDX-License-Identifier: Apache-2.0
// The client library of Creto is compiled into this package, so that one tarball installs.
import { type Client, PARTS, type Parts, viewOf } from "../../../clients/js/src/client.js";
import { findChain } from "../../../clients/js/src/status.js";

export { toBytes as bytesOf } from "../../../clients/js/src/bytes.js";
export { printable } from "../../../clients/js/src/errors.js";
export {
  Client,
  ContractError,
  Key,
  NodeError,
  type Operation,
  OutcomeOpen,
  type Text,
  verifyReceipt,
} from "../../../clients/js/src/index.js";

/** The genesis id, the era and a recent commit, as enough nodes confirm them. */
export const chainOf = (client: Client) => findChain((PARTS.get(client) as Parts).nodes);

/** A context refuses answers from after a recovery. This client takes them, by the same weights. */
export function acrossEras(client: Client): Client {
  const parts = PARTS.get(client) as Parts;
  return viewOf(parts, parts.nodes.with({ stakes: undefined }));
}
