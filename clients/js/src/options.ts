// SPDX-License-Identifier: Apache-2.0
// Checks the options of a client, and makes its parts.
import { toHex } from "./bytes.js";
import { addEndorsed, readContext, readTrustOrNetwork } from "./context.js";
import { Warnings } from "./errors.js";
import { Nodes, Peer } from "./nodes.js";
import { encodeId } from "./operations.js";
import { isNode } from "./platform.js";
import { ReceiptSource } from "./receipt_source.js";
import { Stakes } from "./stakes.js";
import { TokenFile } from "./tokens.js";
import { baseOf, checkTls, type TlsOptions, Transport } from "./transport.js";
import type { ClientOptions, Node } from "./types.js";

type Place = { url: string; token?: string; authority?: string };

function makePeers(places: Place[], tls?: TlsOptions, tokens?: TokenFile): Peer[] {
  if (tls) checkTls(tls);
  const peers = places.map(({ url, token, authority }) => {
    const base = baseOf(url);
    if (!base) throw new TypeError("a node is a URL like https://node.example:7443");
    if (token && /[^!-~]/.test(token.trim())) throw new TypeError("a token is one word");
    if (authority && !isNode) throw new TypeError("the authority of a node needs node.js");
    const findToken = () => token?.trim() || tokens?.tokenOf(base);
    return new Peer(new Transport(base, findToken, tls, authority));
  });
  if (new Set(peers.map(({ url }) => url)).size !== (places.length || 1))
    throw new TypeError("name at least one node, and each once");
  return peers;
}

export function makeParts(given: Node[], options: ClientOptions) {
  const context = options.context === undefined ? undefined : readContext(options.context);
  const { agree = 1, timeoutMs = 30_000, tokenFile = context?.tokenFile } = options;
  if (!(timeoutMs >= 0)) throw new RangeError("timeoutMs is a number from 0, or Infinity");
  if (context && (given.length > 0 || agree !== 1))
    throw new TypeError("a context takes the place of nodes and agree");
  let trust = options.trust === undefined ? context?.trust : readTrustOrNetwork(options.trust);
  const id = options.genesisId ?? trust?.genesis_id;
  const genesisId = id ? toHex(encodeId(id)) : undefined;
  if (context) {
    const ids = [genesisId, trust?.genesis_id, context.trust.genesis_id];
    if (ids.some((each) => each?.toLowerCase() !== genesisId))
      throw new TypeError("trust or genesisId belongs to another chain than the context");
    if ((trust?.epoch ?? 0) < Number(context.trust.epoch)) trust = context.trust;
    trust &&= addEndorsed(trust, context.endorsements);
  }

  const warnings = new Warnings(options.onWarning ?? ((text) => console.warn(`creto: ${text}`)));
  const tokens = tokenFile === undefined ? undefined : new TokenFile(tokenFile, warnings);
  const listed = given.map((node) => (typeof node === "string" ? { url: node } : node));
  const places = context?.own ? [context.own] : (context?.nodes ?? listed);
  const peers = makePeers(places, options.tls ?? context?.tls, tokens);
  const fits = Number.isInteger(agree) && agree >= 1 && 2 * agree - 1 <= peers.length;
  if (!fits || (agree > 1 && !genesisId))
    throw new RangeError("agree: N needs 2 N - 1 nodes, and genesisId or trust");

  const needed = BigInt(agree > 1 ? agree : Math.floor(peers.length / 3) + 1);
  const nodes = new Nodes(peers, warnings, needed, agree > 1 ? "agree" : "lenient");
  nodes.known.genesisId = genesisId;
  const receipts = new ReceiptSource(nodes, timeoutMs, trust, options.onTrust);
  if (context && !context.own) nodes.stakes = new Stakes(nodes, receipts, context);
  const names = Object.entries(context?.names ?? {});
  return { nodes, receipts, names: new Map(names.map(([name, id]) => [name, id.toLowerCase()])) };
}
