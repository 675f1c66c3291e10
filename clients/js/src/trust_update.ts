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
import { demand } from "./errors.js";
import type { Nodes, Peer, Query } from "./nodes.js";
import { encodeId } from "./operations.js";
import { poll } from "./poll.js";
import type { Reply } from "./reply.js";
import { Tasks } from "./tasks.js";
import { type Committee, eraOf, isQuorum, SEATS_MAX, type Trust, writeTrust } from "./trust.js";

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
/** After so many of its changes without a proof, the list of a node is ignored. */
const UNPROVEN_MAX = 4;
/** The time that a context loses to a node whose changes few others list, and nobody proves. */
const DOUBT_MS = 3000;
const STRAGGLER_MS = 1000;
const UPDATE_MS_MAX = 600_000;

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

/** Gives all nodes the same task. Once two thirds have done it, the others have one more second. */
async function canvass<T>(nodes: Nodes, task: (asker: Nodes, node: Peer) => Promise<Reply<T>>) {
  const [tasks, replies] = [new Tasks(), [] as Reply<T>[]];
  const punctual = nodes.all.filter((node) => !node.isAvoided());
  const asked = punctual.length > 0 && !nodes.stakes ? punctual : nodes.all;
  const needed = nodes.stakes?.quorum ?? 2n * nodes.paired.needed - 1n;
  const most = nodes.with({ signal: tasks.signal, needed });
  const haveAll = () => replies.length === asked.length;
  const haveMost = () => most.areEnough(replies.filter(({ error }) => error?.status !== 0));
  await tasks.run(async () => {
    for (const node of asked) tasks.start(task(most, node).then((reply) => replies.push(reply)));
    while (!haveAll() && !haveMost()) await tasks.change();
    await tasks.until(haveAll, STRAGGLER_MS);
  });
  for (const node of asked) if (!replies.some((each) => each.node === node)) node.demote();
  return replies;
}

const askAll = <T>(nodes: Nodes, query: Query<T>) =>
  canvass(nodes, (asker, node) => asker.hear(node, query));

/** The changes that each node lists after this epoch. The list that reaches furthest is first. */
async function listChanges(nodes: Nodes, after: number) {
  const last = Math.min(after + PAGE_EPOCHS, eraOf(after) + 1e9 - 1);
  const isInPage = (epoch: number) => Number.isSafeInteger(epoch) && after < epoch && epoch <= last;
  const read = (text: string) => {
    const { changes, through } = parseJson<{ changes: number[]; through: number }>(text);
    return { changes: changes.filter(isInPage), through: isInPage(through) ? through : after };
  };
  const replies = await askAll(nodes, { path: `/v1/committees?after=${after}`, read });
  const quiet = replies.filter(
    ({ value, stale, epoch }) => value?.changes.length === 0 && epoch && !stale,
  );
  const isQuiet = nodes.stakes && nodes.with({ needed: nodes.stakes.quorum }).areEnough(quiet);
  const pages = (isQuiet ? quiet : replies).flatMap(({ node, value }) =>
    value ? { node, ...value, unproven: 0, leftMs: DOUBT_MS } : [],
  );
  return pages.sort((a, b) => b.through - a.through);
}

/** A node may have pruned the summary, or hide it. Then the others are asked, too. */
export async function fetchChange(nodes: Nodes, epoch: number, trust: Trust) {
  let change: Change | undefined;
  const read = (text: string) => {
    change = readCertificate(text, epoch, trust);
    demand("last_ms" in change.end, "it has no summary");
    return change;
  };
  const path = `/v1/epochs/${epoch}?full=1`;
  const hear = (asker: Nodes, node: Peer) => asker.hear(node, { path, read });
  return (await poll(nodes, { hear, isSingle: true })).chosen?.value ?? change;
}

/** The epoch of a change, and then the first ones after its gap, if a node names one. */
async function* proofsOf(nodes: Nodes, epoch: number, last: number): AsyncGenerator<number> {
  yield epoch;
  const later = new Set<number>();
  for (const { error } of await askAll(nodes, { path: `/v1/epochs/${epoch}`, read: String })) {
    const next = error?.nextEpoch ?? 0;
    for (let i = 0; next > epoch && i < GAP_TRIES_MAX && next + i <= last; i++) later.add(next + i);
  }
  yield* [...later].sort((a, b) => a - b);
}

/** Undefined if no node proves it within `ms`. After `deadline` it asks for no further epoch. */
async function proveChange(
  nodes: Nodes,
  trust: Trust,
  [first, last]: number[],
  ms: number,
  deadline: number,
) {
  const signal = AbortSignal.timeout(Math.ceil(ms));
  const end = Math.min(deadline, performance.now() + ms);
  try {
    for await (const epoch of proofsOf(nodes, first, last)) {
      const change = await fetchChange(nodes.with({ signal }), epoch, trust);
      if (change || performance.now() > end) return change;
    }
  } catch (error) {
    if (!signal.aborted) throw error;
  }
}

/** It passes over a change that no node proves: a node may have invented it. */
async function addCommittees(nodes: Nodes, trust: Trust, deadline: number): Promise<void> {
  let isProven = true;
  for (let after = trust.epoch ?? 1; performance.now() < deadline; ) {
    const pages = await listChanges(nodes, after);
    const changes = [...new Set(pages.flatMap((page) => page.changes))].sort((a, b) => a - b);
    const through = pages[0]?.through ?? after;
    // A gap may reach into this page.
    if (!isProven && changes[0] !== after + 1) changes.unshift(after + 1);
    for (const [i, listed] of changes.entries()) {
      const listers = pages.filter((page) => page.changes.includes(listed));
      if (listers.length > 0 && listers.every((page) => page.unproven >= UNPROVEN_MAX)) continue;
      const isDoubted =
        nodes.stakes &&
        listers.length > 0 &&
        listers.length < pages.length &&
        !nodes.areEnough(listers);
      const leftMs = isDoubted ? Math.max(...listers.map((page) => page.leftMs)) : UPDATE_MS_MAX;
      if (leftMs <= 0) continue;
      const [begunAt, last] = [performance.now(), (changes[i + 1] ?? through + 1) - 1];
      const change = await proveChange(nodes, trust, [listed, last], leftMs, deadline);
      isProven = change !== undefined;
      if (change) addChange(trust, change);
      if (change) nodes.stakes?.adopt(trust);
      if (performance.now() > deadline) return;
      for (const page of isProven ? [] : listers) {
        page.unproven++;
        page.leftMs -= performance.now() - begunAt;
      }
    }
    const settled = pages.filter((page) => page.changes.every((at) => at <= (trust.epoch ?? 1)));
    const checked = nodes.areEnough(settled) ? nodes.findReached(settled)?.through : after;
    if (nodes.areEnough(pages) || nodes.stakes?.narrow) nodes.stakes?.adopt(trust, checked);
    if ((nodes.findReached(pages)?.through ?? after) < after + PAGE_EPOCHS) return;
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

async function addKeys(nodes: Nodes, node: Peer, trust: Trust, deadline: number) {
  const taken = new Map<string, number>();
  const read = (text: string) => {
    const page = parseJson<{ cosigners: Endorsement[]; next?: number }>(text);
    for (const endorsement of page.cosigners) addKey(trust, endorsement, taken);
    return Number(page.next ?? 0);
  };
  for (let from = 0; ; ) {
    const reply = await nodes.hear(node, { path: `/v1/cosigners?from=${from}`, read });
    if (!reply.value || performance.now() > deadline) return reply;
    from = reply.value;
  }
}

/** Returns a copy with what the nodes can prove within this time. It enters no later era. */
export async function updateTrust(
  nodes: Nodes,
  known: Trust,
  timeoutMs: number,
  withKeys: boolean,
) {
  const trust = { ...known, keys: { ...known.keys } };
  const halfMs = Math.min(Math.max(timeoutMs, STRAGGLER_MS), UPDATE_MS_MAX) / 2;
  await addCommittees(nodes, trust, performance.now() + halfMs);
  const deadline = performance.now() + halfMs;
  if (withKeys) await canvass(nodes, (asker, node) => addKeys(asker, node, trust, deadline));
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
