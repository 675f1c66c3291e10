// SPDX-License-Identifier: Apache-2.0
// Adds later committees and keys to a trust file. Certificates prove them, so no node is trusted.
import { parseJson } from "./bytes.js";
import {
  addChange,
  type Certificate,
  type Change,
  changeOf,
  type Endorsement,
  isEndorsed,
  isNewest,
  isSignedByQuorum,
  signersOf,
} from "./certificate.js";
import { demand } from "./errors.js";
import type { Nodes, Peer, Query } from "./nodes.js";
import { poll } from "./poll.js";
import type { Reply } from "./reply.js";
import { Tasks } from "./tasks.js";
import { eraOf, SEATS_MAX, type Trust } from "./trust.js";

const PAGE_EPOCHS = 8192;
const GAP_TRIES_MAX = 64;
/** After so many changes that no certificate shows, a node's list needs the word of others. */
const MISSES_MAX = 4;
/** The time that a context loses to a node whose changes few others list, and nobody proves. */
const DOUBT_MS = 3000;
const STRAGGLER_MS = 1000;
const UPDATE_MS_MAX = 600_000;
export const CUT_SHORT =
  "the trust is out of date: the nodes list more changes of validators than they have proven in time";

export interface Update {
  trust: Trust;
  /** No time limit has kept it from a change. */
  isWhole: boolean;
  /** Some node has sent its keys. */
  hasKeys: boolean;
}

/** Its signers must be a quorum of the newest committee. */
function readCertificate(text: string, epoch: number, trust: Trust): Change {
  const certificate = parseJson<Certificate>(text);
  const change = changeOf(certificate, trust.genesis_id);
  demand(certificate.epoch === epoch, "it is another one");
  demand(isSignedByQuorum(change, certificate.votes, trust), "no quorum has signed it");
  return change;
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
    value ? { node, ...value, misses: 0, leftMs: DOUBT_MS } : [],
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

/**
 * False: it ends before a change that enough nodes list, after `ms` without progress.
 * It skips a change that no node proves: a node may have invented it.
 */
async function addCommittees(nodes: Nodes, trust: Trust, ms: number): Promise<boolean> {
  let [isProven, deadline] = [true, performance.now() + ms];
  for (let after = trust.epoch ?? 1; ;) {
    const pages = await listChanges(nodes, after);
    const changes = [...new Set(pages.flatMap((page) => page.changes))].sort((a, b) => a - b);
    const through = pages[0]?.through ?? after;
    // A gap may reach into this page.
    if (!isProven && changes[0] !== after + 1) changes.unshift(after + 1);
    for (const [i, listed] of changes.entries()) {
      const listers = pages.filter((page) => page.changes.includes(listed));
      const isDoubted =
        listers.length > 0 && listers.length < pages.length && !nodes.areEnough(listers);
      if (isDoubted && listers.every((page) => page.misses >= MISSES_MAX)) continue;
      if (!isDoubted && performance.now() > deadline) return false;
      const leftMs =
        isDoubted && nodes.stakes ? Math.max(...listers.map((page) => page.leftMs)) : UPDATE_MS_MAX;
      if (leftMs <= 0) continue;
      const [begunAt, last] = [performance.now(), (changes[i + 1] ?? through + 1) - 1];
      const change = await proveChange(nodes, trust, [listed, last], leftMs, deadline);
      // An invented change can have a true certificate.
      const isChange = change !== undefined && !isNewest(trust, change.committee);
      const spentMs = performance.now() - begunAt;
      isProven = change !== undefined;
      if (change) addChange(trust, change);
      if (change) nodes.stakes?.adopt(trust);
      for (const page of isChange ? [] : listers) {
        page.misses++;
        page.leftMs -= spentMs;
      }
      if (isChange) deadline = performance.now() + ms;
      else if (isDoubted) deadline += spentMs; // the listers have paid for this time
    }
    const settled = pages.filter((page) => page.changes.every((at) => at <= (trust.epoch ?? 1)));
    const checked = nodes.areEnough(settled) ? nodes.findReached(settled)?.through : after;
    if (nodes.areEnough(pages) || nodes.stakes?.narrow) nodes.stakes?.adopt(trust, checked);
    if ((nodes.findReached(pages)?.through ?? after) < after + PAGE_EPOCHS) return true;
    const further = pages.filter((page) => page.through === after + PAGE_EPOCHS);
    if (further.length > 1 && nodes.areEnough(further)) deadline = performance.now() + ms;
    if (performance.now() > deadline) return false;
    after = through;
  }
}

/** A faulty validator can endorse any number of keys, so `taken` limits those of one node. */
function addKey(trust: Trust, endorsement: Endorsement, taken: Map<string, number>): void {
  const { era, key, consensus_key } = endorsement;
  for (const signer of signersOf(Object.keys(trust.keys), consensus_key, era)) {
    const count = taken.get(signer) ?? 0;
    taken.set(signer, count + 1);
    if (trust.keys[signer].includes(key) || count >= SEATS_MAX) continue;
    if (isEndorsed(endorsement, trust.genesis_id))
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
  for (let from = 0; ;) {
    const reply = await nodes.hear(node, { path: `/v1/cosigners?from=${from}`, read });
    if (!reply.value || performance.now() > deadline) return reply;
    from = reply.value;
  }
}

/** Adds to a copy what the nodes can prove. It enters no later era. */
export async function updateTrust(
  nodes: Nodes,
  known: Trust,
  timeoutMs: number,
  withKeys: boolean,
): Promise<Update> {
  const trust = { ...known, keys: { ...known.keys } };
  const halfMs = Math.min(Math.max(timeoutMs, STRAGGLER_MS), UPDATE_MS_MAX) / 2;
  const isWhole = await addCommittees(nodes, trust, halfMs);
  const deadline = performance.now() + halfMs;
  const replies = withKeys
    ? await canvass(nodes, (asker, node) => addKeys(asker, node, trust, deadline))
    : [];
  return { trust, isWhole, hasKeys: replies.some(({ error }) => !error) };
}
