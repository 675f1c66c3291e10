// SPDX-License-Identifier: Apache-2.0
// Adds later committees and keys to a trust file. Certificates prove them, so no node is trusted.
import { blake3 } from "@noble/hashes/blake3.js";
import { ml_dsa65 } from "@noble/post-quantum/ml-dsa.js";
import {
  concat,
  fromHex,
  littleEndian,
  parseJson,
  Reader,
  sized,
  toBytes,
  toHex,
} from "./bytes.js";
import { demand, NodeError } from "./errors.js";
import type { Nodes, Peer } from "./nodes.js";
import { encodeId } from "./operations.js";
import { askNodes } from "./reads.js";
import { type Committee, isQuorum, SEATS_MAX, type Trust, writeTrust } from "./trust.js";

interface Seat {
  name: string;
  address: string;
  stake: number | bigint;
  consensus_key: string;
  transport_key: string;
}
interface Certificate {
  epoch: number;
  commit_index: number;
  commit_digest: string;
  effects_digest: string;
  protocol: number;
  settings: string;
  validators: Seat[];
  votes: { consensus_key: string; signature: string }[];
  summary?: string;
}
interface Endorsement {
  era: number;
  key: string;
  consensus_key: string;
  signature: string;
}
/** What a certificate proves. */
interface Change {
  committee: Committee;
  origin: string;
  end: Pick<Committee, "last_commit" | "last_ms">;
}

const ML_DSA_65 = Uint8Array.of(2);
const PAGE_EPOCHS = 8192;
const GAP_TRIES_MAX = 64;

export const eraOf = (epoch: number) => epoch - (epoch % 1e9);

function keyOf(hex: string): Uint8Array {
  const key = concat(ML_DSA_65, fromHex(hex));
  demand(key.length === 1953, "a key has another length");
  return key;
}

export const accountOf = (key: string) => toHex(blake3(concat(toBytes("CRACCT1\0"), keyOf(key))));

/** The names in the trust file of the validator with this consensus key. */
function signersOf(all: string[], key: string, era: number): string[] {
  const ending = `/${accountOf(key)}/${era}`;
  return all.filter((signer) => signer.endsWith(ending));
}

function isSigned(message: Uint8Array, context: string, key: string, signature: string): boolean {
  return ml_dsa65.verify(fromHex(signature), message, fromHex(key), { context: toBytes(context) });
}

function originOf(certificate: Certificate, genesisId: string): Uint8Array {
  const seats = certificate.validators.map((seat) =>
    concat(
      sized(toBytes(seat.name), 1),
      sized(toBytes(seat.address), 1),
      littleEndian(seat.stake, 8),
      keyOf(seat.consensus_key),
      keyOf(seat.transport_key),
    ),
  );
  const table = concat(
    toBytes("CVT3"),
    littleEndian(certificate.protocol, 4),
    encodeId(certificate.settings),
    littleEndian(seats.length, 2),
    ...seats,
  );
  return blake3(
    concat(
      toBytes("creto/epoch-origin/1"),
      encodeId(genesisId),
      littleEndian(certificate.epoch, 8),
      littleEndian(certificate.commit_index, 8),
      encodeId(certificate.commit_digest),
      encodeId(certificate.effects_digest),
      blake3(table),
    ),
  );
}

function committeeOf(epoch: number, seats: Seat[]): Committee {
  const members = seats
    .filter(({ stake }) => stake > 0)
    .map((seat) => [`${seat.name}/${accountOf(seat.consensus_key)}/${eraOf(epoch)}`, seat.stake]);
  return { epoch, stakes: Object.fromEntries(members) };
}

/** Its signers must be a quorum of the newest committee. */
function readCertificate(text: string, epoch: number, trust: Trust): Change {
  const certificate = parseJson<Certificate>(text);
  const newest = trust.committees[trust.committees.length - 1];
  const origin = originOf(certificate, trust.genesis_id);
  demand(certificate.epoch === epoch && certificate.votes.length <= SEATS_MAX, "it is another one");
  const signers = certificate.votes
    .filter((vote) => isSigned(origin, "creto/epoch/1", vote.consensus_key, vote.signature))
    .flatMap((vote) => signersOf(Object.keys(newest.stakes), vote.consensus_key, eraOf(epoch)));
  demand(isQuorum(signers, newest), "no quorum has signed it");
  const summary = fromHex(certificate.summary ?? "");
  const end: Change["end"] = { last_commit: certificate.commit_index };
  if (toHex(blake3(summary)) === toHex(encodeId(certificate.effects_digest)))
    end.last_ms = new Reader(summary.subarray(76)).number(8);
  return { committee: committeeOf(epoch, certificate.validators), origin: toHex(origin), end };
}

function addChange(trust: Trust, { committee, origin, end }: Change): void {
  const text = ({ stakes }: Committee) => Object.entries(stakes).sort().join();
  Object.assign(trust, { epoch: committee.epoch, origin });
  if (text(committee) === text(trust.committees[trust.committees.length - 1])) return;
  trust.committees = trust.committees.map((each) =>
    "last_commit" in each ? each : { ...each, ...end },
  );
  trust.committees.push(committee);
  for (const signer of Object.keys(committee.stakes)) trust.keys[signer] ??= [];
}

/** The changes that any node lists after this epoch, and how far the lists reach. */
async function listChanges(nodes: Nodes, after: number): Promise<[number[], number]> {
  const last = Math.min(after + PAGE_EPOCHS, eraOf(after) + 1e9 - 1);
  const isInPage = (epoch: number) => Number.isSafeInteger(epoch) && after < epoch && epoch <= last;
  const read = (text: string) => {
    const { changes, through } = parseJson<{ changes: number[]; through: number }>(text);
    return { changes: changes.filter(isInPage), through: isInPage(through) ? through : after };
  };
  const request = { path: `/v1/committees?after=${after}` };
  const answers = await Promise.allSettled(
    nodes.punctual().map((node) => nodes.ask(node, request, read)),
  );
  const pages = answers.flatMap((answer) =>
    answer.status === "fulfilled" ? [answer.value.value] : [],
  );
  const changes = [...new Set(pages.flatMap((page) => page.changes))].sort((a, b) => a - b);
  return [changes, Math.max(after, ...pages.map((page) => page.through))];
}

/** A node may have pruned the summary, or hide it. Then the others are asked, too. */
async function fetchChange(nodes: Nodes, epoch: number, trust: Trust): Promise<Change | undefined> {
  let change: Change | undefined;
  const read = (text: string) => {
    change = readCertificate(text, epoch, trust);
    demand("last_ms" in change.end, "it has no summary");
    return change;
  };
  const path = `/v1/epochs/${epoch}?full=1`;
  return askNodes(nodes, { path, read, isFixed: true, doubts: true }).catch(() => change);
}

/** The epoch of a change, and then the first ones after its gap, if a node names one. */
async function* proofsOf(nodes: Nodes, epoch: number, last: number): AsyncGenerator<number> {
  yield epoch;
  const later = new Set<number>();
  const note = (error: unknown) => {
    const next = error instanceof NodeError ? (error.nextEpoch ?? 0) : 0;
    for (let i = 0; next > epoch && i < GAP_TRIES_MAX && next + i <= last; i++) later.add(next + i);
  };
  const request = { path: `/v1/epochs/${epoch}` };
  await Promise.all(nodes.punctual().map((node) => nodes.ask(node, request, String).catch(note)));
  yield* [...later].sort((a, b) => a - b);
}

/** It passes over a change that no node proves: a node may have invented it. */
async function addCommittees(nodes: Nodes, trust: Trust, deadline: number): Promise<void> {
  let isProven = true;
  for (let after = trust.epoch ?? 1; performance.now() < deadline; ) {
    const [changes, through] = await listChanges(nodes, after);
    // A gap may reach into this page.
    if (!isProven && changes[0] !== after + 1) changes.unshift(after + 1);
    for (const [i, listed] of changes.entries()) {
      for await (const epoch of proofsOf(nodes, listed, (changes[i + 1] ?? through + 1) - 1)) {
        const change = await fetchChange(nodes, epoch, trust);
        isProven = change !== undefined;
        if (change) addChange(trust, change);
        if (performance.now() > deadline) return;
        if (isProven) break;
      }
    }
    if (through < after + PAGE_EPOCHS) return;
    after = through;
  }
}

/** A faulty validator can endorse any number of keys, so `taken` limits those of one node. */
function addKey(trust: Trust, endorsement: Endorsement, taken: Map<string, number>): void {
  const { era, key, consensus_key, signature } = endorsement;
  const signed = concat(encodeId(trust.genesis_id), littleEndian(era, 8), fromHex(key));
  for (const signer of signersOf(Object.keys(trust.keys), consensus_key, era)) {
    const count = taken.get(signer) ?? 0;
    taken.set(signer, count + 1);
    if (trust.keys[signer].includes(key) || count >= SEATS_MAX || key.length !== 2624) continue;
    if (isSigned(blake3(signed), "creto/cosigner/1", consensus_key, signature))
      trust.keys[signer] = [...trust.keys[signer], key];
  }
}

async function addKeys(nodes: Nodes, node: Peer, trust: Trust, deadline: number): Promise<void> {
  const taken = new Map<string, number>();
  const read = (text: string) => {
    const page = parseJson<{ cosigners: Endorsement[]; next?: number }>(text);
    for (const endorsement of page.cosigners) addKey(trust, endorsement, taken);
    return Number(page.next ?? 0);
  };
  let from = 0;
  do from = (await nodes.ask(node, { path: `/v1/cosigners?from=${from}` }, read)).value;
  while (from > 0 && performance.now() < deadline);
}

/** Returns a copy with what the nodes can prove within this time. It enters no later era. */
export async function updateTrust(nodes: Nodes, known: Trust, timeoutMs: number): Promise<Trust> {
  const trust = { ...known, keys: { ...known.keys } };
  await addCommittees(nodes, trust, performance.now() + timeoutMs / 2);
  const deadline = performance.now() + timeoutMs / 2;
  await Promise.allSettled(nodes.punctual().map((node) => addKeys(nodes, node, trust, deadline)));
  return trust;
}

/**
 * Makes a trust file with the first validators of a chain. A Client adds their keys and all later
 * validators when it fetches a receipt, or by `updateTrust`. A chain that has begun with protocol 1
 * or has had a recovery needs `creto trust new` instead.
 * @param genesis The contents of the genesis file, from any source.
 * @param genesisId Its id, from a source that you trust.
 * @returns The text of the trust file, for the option `trust`.
 * @throws TypeError if the file does not have this id.
 */
export function trustFromGenesis(genesis: string | Uint8Array, genesisId: string): string {
  const genesis_id = toHex(blake3(toBytes(genesis)));
  if (genesis_id !== toHex(encodeId(genesisId)))
    throw new TypeError("the genesis file does not have this id");
  const text = new TextDecoder().decode(toBytes(genesis));
  const { chain, validators } = parseJson<{ chain: string; validators: Seat[] }>(text);
  const committee = committeeOf(1, validators);
  const keys = Object.fromEntries(Object.keys(committee.stakes).map((signer) => [signer, []]));
  const format = "creto-trust-1";
  return writeTrust({ format, chain, genesis_id, epoch: 1, committees: [committee], keys });
}
