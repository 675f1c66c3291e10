// SPDX-License-Identifier: Apache-2.0
// The state of a bridge on both chains, as `creto-evm status --json` prints it.
import type { Address } from "viem";
import { parseVotes } from "./ballots.js";
import { type Attestor, type Bridge, nameOf, parseName } from "./bridge.js";
import type { LedgerRecord } from "./creto.js";
import type { Filter } from "./filters.js";
import { OWN, ownMessage, type Sets } from "./inbox.js";
import { reportsOf } from "./reports.js";
import { type Standing, standingOf, takesProofs, unprovenOf } from "./sets.js";

const RECORDS_MAX = 10_000;

export type Survey = Awaited<ReturnType<typeof survey>>;

/** The newest records below a folder, the oldest of them first, and how many others there are. */
async function newestOf(bridge: Bridge, folder: string, most: number) {
  const prefix = `${bridge.id}/${folder}/`;
  let records: (LedgerRecord & { name: string })[] = [];
  let count = 0;
  const trimmed = () => records.sort((a, b) => a.version - b.version).slice(-most);
  for await (const record of bridge.client.list(prefix)) {
    const name = String(record.key).slice(prefix.length);
    if (name.startsWith("0".repeat(64))) continue; // an anchor or a set
    records.push({ ...record, name });
    if (++count % most === 0) records = trimmed();
  }
  return { records: trimmed(), others: Math.max(0, count - most) };
}

async function surveyAttestors(bridge: Bridge, set: bigint, members: Attestor[]) {
  const unproven = (await takesProofs(bridge, set)) ? await unprovenOf(bridge, set) : undefined;
  const reports = await reportsOf(bridge, Number(set));
  const attestors = [];
  for (const [place, { account, address }] of members.entries()) {
    attestors.push({
      account,
      address,
      balance: String((await bridge.client.account(account))?.balance ?? 0),
      key_proven: unproven?.every((each) => each.address !== address) ?? null,
      reported_block: reports[place]?.block.number ?? null,
    });
  }
  return attestors;
}

async function surveyVotes(bridge: Bridge, newest: bigint, members: Attestor[]) {
  const { records, others } = await newestOf(bridge, "votes", RECORDS_MAX);
  const open = records.map(({ name, value, timestamp_ms }) => {
    const { set, hashes } = parseVotes(value);
    const votes = hashes.filter((hash) => hash !== undefined);
    const missing = members.filter((_, place) => BigInt(set) !== newest || !hashes[place]);
    return {
      event: name,
      since_ms: timestamp_ms ?? null,
      set,
      votes: votes.length,
      differ: new Set(votes).size > 1,
      missing: missing.map(({ address }) => address),
    };
  });
  return { open, others };
}

/** As far as Creto knows them: a recovery may have lost their set. */
async function membersOfInbox(bridge: Bridge, { number, sets }: Standing): Promise<Address[]> {
  const set = sets.number < number ? sets.number : number;
  const addresses: Address[] = [];
  for (const { address } of await bridge.json<Attestor[]>(`set/${set}`))
    if (await bridge.inbox.isAttestor(sets.number, address)) addresses.push(address);
  return addresses;
}

/** Undefined: the inbox has taken it, or a quorum has signed it. */
async function surveyMessage(bridge: Bridge, name: string, sets: Sets, members: Address[]) {
  const { inbox } = bridge;
  if (await inbox.isTaken(parseName(name))) return undefined;
  const message = await bridge.claimed(name);
  if (!message)
    throw new Error(`the node of Creto lists the message ${name}, but does not have it`);
  const stored = await bridge.signaturesOf(message);
  const signers = await inbox.signersOf(message, sets.number, stored);
  const missing = members.filter((address) => !signers.has(address));
  const signatures =
    members.length === sets.size
      ? members.length - missing.length
      : (await inbox.order(message, sets.number, stored)).length;
  if (3 * signatures > 2 * sets.size) return undefined;
  const since_ms = (await bridge.get(`out/${name}`))?.timestamp_ms ?? null;
  return { message: name, since_ms, signatures, missing };
}

async function surveyMessages(bridge: Bridge, standing: Standing, most: number) {
  const folder = (await bridge.listsAllOpen()) ? "open" : "out";
  const { records, others } = await newestOf(bridge, folder, most);
  const names = records.map(({ name }) => name);
  if (standing.state === "waiting") names.push(nameOf(ownMessage(OWN.set, standing.number)));
  const members = names.length > 0 ? await membersOfInbox(bridge, standing) : [];
  const unsigned = [];
  for (const name of names) {
    const found = await surveyMessage(bridge, name, standing.sets, members);
    if (found) unsigned.push(found);
  }
  return { unsigned, others };
}

/** It examines only the newest `messagesMax` messages, because each takes several requests. */
export async function survey(bridge: Bridge, messagesMax = RECORDS_MAX) {
  const standing = await standingOf(bridge);
  const { number, sets, state, problem } = standing;
  const members = await bridge.json<Attestor[]>(`set/${number}`);
  const votes = await surveyVotes(bridge, number, members);
  const messages = await surveyMessages(bridge, standing, messagesMax);
  const chosen = { set: Number(sets.nextNumber), from_ms: 1000 * Number(sets.nextFrom) };
  return {
    bridge: bridge.id,
    final_block: (await bridge.evm.finalBlock(bridge.chain.depth)).number,
    inbox: {
      address: bridge.inbox.address,
      set: Number(sets.number),
      size: sets.size,
      stopped: sets.stopped,
      chosen: sets.nextFrom > 0n ? chosen : null,
    },
    set: { number: Number(number), state, problem: problem ?? null },
    filters: await bridge.json<Filter[]>("filters"),
    attestors: await surveyAttestors(bridge, number, members),
    open_votes: votes.open,
    unsigned_messages: messages.unsigned,
    not_examined: { votes: votes.others, messages: messages.others },
  };
}
