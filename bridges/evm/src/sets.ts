// SPDX-License-Identifier: Apache-2.0
// How a set of attestors gets from Creto to the inbox (docs/spec/attestor-sets.md). After a
// recovery of Creto the two may have different sets under one number, so only addresses count.
import { setTimeout as pause } from "node:timers/promises";
import { bytesToHex, concatBytes, type Hex, hexToBytes, numberToBytes } from "viem";
import { callAll, type Self } from "./attestor.js";
import { type Attestor, Bridge, nameOf } from "./bridge.js";
import { bytesOf, chainOf } from "./creto.js";
import { CONFLICT, Failure, log, UNKNOWN } from "./errors.js";
import type { Paying } from "./evm.js";
import { encodeSet, type Inbox, type Message, OWN, ownMessage, type Sets } from "./inbox.js";
import { evmKeyOf, needed, numberOf, type Options } from "./options.js";
import { Payer, paying } from "./payer.js";

const FUEL = 250_000;
/** As in Inbox.sol. Inboxes up to 0.5.0 have no such limit. */
const SET_STEP_MAX = 100n;
const WAY_OUT = 'see "When set numbers are far apart" in the admin\'s guide (admin.md)';

/** Where the contract in Creto lets an attestor store its signatures. */
export interface Seat {
  set: bigint;
  place: number;
}

/** How far the newest set of Creto has come. In a conflict, the admin must name a set again. */
export interface Standing {
  number: bigint;
  sets: Sets;
  state: "in-force" | "chosen" | "waiting" | "conflict";
  problem?: string;
}

const newestOf = async (bridge: Bridge) => BigInt(await bridge.json<number>("set"));
const membersOf = (bridge: Bridge, set: bigint) => bridge.json<Attestor[]>(`set/${set}`);
const addressesOf = (members: Attestor[]) => members.map(({ address }) => address);
const messageOf = (set: bigint, members: Attestor[]) =>
  ownMessage(OWN.set, set, encodeSet(addressesOf(members)));

/** The contract of 0.4.0 has written no message for the first set. */
export const takesProofs = async (bridge: Bridge, set: bigint) =>
  set > 1n || (await bridge.get(`out/${nameOf(ownMessage(OWN.set, set))}`)) !== undefined;

const placeIn = (members: Attestor[], { account, evmKey }: Self) =>
  members.findIndex(
    (each) => each.account === account && each.address === evmKey.address.toLowerCase(),
  );

// ---- an attestor ----

/** Any set of Creto will do, but programs of 0.4.0 look only under the inbox's number. */
export async function seatOf(self: Self, inboxSet: bigint): Promise<Seat> {
  const { bridge, evmKey } = self;
  if (!(await bridge.inbox.isAttestor(inboxSet, evmKey.address)))
    throw new Error(`the inbox has set ${inboxSet}, without this account and EVM key`);
  const newest = await newestOf(bridge);
  const candidates = inboxSet <= newest ? [inboxSet] : [];
  for (let set = newest; set > 0n; set--) candidates.push(set);
  for (const set of candidates) {
    const place = placeIn(await membersOf(bridge, set), self);
    if (place >= 0) return { set, place };
  }
  throw new Error(
    "the inbox has this EVM key, but no set in Creto has it with this account; " +
      "give --account, or ask the admin to name such a set",
  );
}

export async function storedAt(bridge: Bridge, message: Message, { set, place }: Seat) {
  const record = await bridge.get(`signed/${nameOf(message)}/${set}/${place}`);
  return record && bytesToHex(bytesOf(record.value));
}

/** Stores signatures, in one transaction. */
export async function store(
  self: Self,
  { set }: Seat,
  signed: { message: Message; signature: Hex }[],
) {
  const calls = signed.map(({ message, signature }) => {
    const input = concatBytes([
      hexToBytes(message.caller),
      hexToBytes(message.id),
      numberToBytes(set, { size: 8 }).reverse(),
      hexToBytes(signature),
    ]);
    return { input, fuel: FUEL };
  });
  await callAll(self, "sign", calls);
}

/** A member of the newest set signs that set in its own name, which the inbox never accepts. */
export async function proveKey(self: Self): Promise<void> {
  const { bridge, evmKey } = self;
  const set = await newestOf(bridge);
  const members = await membersOf(bridge, set);
  const [message, seat] = [messageOf(set, members), { set, place: placeIn(members, self) }];
  if (seat.place < 0 || !(await takesProofs(bridge, set))) return;
  const signFor = (number: bigint) => evmKey.signTypedData(bridge.inbox.typedData(number, message));
  const [stored, proof] = [await storedAt(bridge, message, seat), await signFor(set)];
  if (stored === proof) return;
  // An attestor without another seat keeps its signature for the inbox here.
  if (stored && stored === (await signFor((await bridge.inbox.sets()).number))) return;
  await store(self, seat, [{ message, signature: proof }]);
  log("info", "proved-key", `set=${set}`);
}

// ---- anybody ----

/**
 * The members that have not proved their keys. A signature in the name of the inbox's set is a
 * proof, too, and the only one that an attestor of 0.4.0 gives.
 */
export async function unprovenOf(bridge: Bridge, set: bigint): Promise<Attestor[]> {
  const members = await membersOf(bridge, set);
  const message = messageOf(set, members);
  const signatures = await bridge.signaturesOf(message);
  let unproven = members;
  for (const number of new Set([set, (await bridge.inbox.sets()).number])) {
    const signers = await bridge.inbox.signersOf(message, number, signatures);
    unproven = unproven.filter(({ address }) => !signers.has(address));
    if (unproven.length === 0) break;
  }
  return unproven;
}

async function hasSameMembers(bridge: Bridge, inbox: Inbox, set: bigint, size: number) {
  const addresses = addressesOf(await membersOf(bridge, set));
  const known = await Promise.all(addresses.map((each) => inbox.isAttestor(set, each)));
  return addresses.length === size && !known.includes(false);
}

async function compare(bridge: Bridge, inbox: Inbox): Promise<Standing> {
  const sets = await inbox.sets(); // first, so that Creto is not behind merely by time
  const number = await newestOf(bridge);
  const hasNext = sets.nextNumber > 0n;
  const [last, size] = hasNext ? [sets.nextNumber, sets.nextSize] : [sets.number, sets.size];
  if (number > last) return { number, sets, state: "waiting" };
  const isDropped = hasNext && sets.nextFrom === 0n;
  if (number === last && !isDropped && (await hasSameMembers(bridge, inbox, number, size)))
    return { number, sets, state: hasNext ? "chosen" : "in-force" };
  const cause = isDropped
    ? `a stop has dropped set ${last}`
    : `the inbox has a set ${last} that Creto does not have (lost in a recovery, or forged)`;
  const times = number < last ? ` ${last + 1n - number} times, up to set ${last + 1n}` : "";
  const hint = last - number > SET_STEP_MAX ? `, or replace the bridge; ${WAY_OUT}` : "";
  const problem = `${cause}; the admin must name a new one${times}${hint}`;
  return { number, sets, state: "conflict", problem };
}

/** A conflict counts only if one block shows it. */
export async function standingOf(bridge: Bridge): Promise<Standing> {
  const standing = await compare(bridge, bridge.inbox);
  return standing.problem ? compare(bridge, await bridge.inbox.atOneBlock()) : standing;
}

/** Whether the inbox has its first set, of which no quorum has proved its keys. */
export async function isUntried(bridge: Bridge): Promise<boolean> {
  const { number, size } = await bridge.inbox.sets();
  if (number > 1n || !(await takesProofs(bridge, number))) return false;
  return 3 * (await unprovenOf(bridge, number)).length >= size;
}

// ---- creto-evm set ----

async function describeUnproven(bridge: Bridge, set: bigint): Promise<string | undefined> {
  const addresses = addressesOf(await unprovenOf(bridge, set));
  if (addresses.length === 0) return undefined;
  const first = addresses.slice(0, 4).join(", ");
  const more = addresses.length > 4 ? ` and ${addresses.length - 4} more` : "";
  return (
    `no attestor has proved these keys of set ${set}: ${first}${more}. ` +
    "Start or update their attestors, or let the admin name a corrected set"
  );
}

async function isNamedBeforeRecovery(bridge: Bridge, set: bigint): Promise<boolean> {
  const { era } = await chainOf(bridge.client);
  if (era === 0) return false;
  const first = await bridge.client.read<{ commit_index: number }>(`/v1/epochs/${era}`);
  return ((await bridge.get(`set/${set}`))?.version ?? 0) < first.commit_index;
}

async function report(bridge: Bridge, { number, sets, state }: Standing): Promise<void> {
  const warn = (text?: string) => text && console.error(`creto-evm: warning: ${text}`);
  const from = new Date(1000 * Number(sets.nextFrom)).toISOString();
  console.log(`set ${number}  in force${state === "chosen" ? ` from ${from}` : ""}`);
  if (state === "in-force" && sets.stopped) warn("the inbox is stopped; only a new set ends that");
  if (await takesProofs(bridge, number)) warn(await describeUnproven(bridge, number));
  if (await isNamedBeforeRecovery(bridge, number))
    warn("a recovery may have lost a later set that was signed; name a new set to void it");
}

/** Returns the transaction. Undefined: too few have signed. */
async function chooseSet(bridge: Bridge, payer: Paying, number: bigint) {
  const members = await membersOf(bridge, number);
  const signatures = await bridge.collect(messageOf(number, members));
  if (!signatures) return undefined;
  const args = [number, addressesOf(members), signatures];
  return (await bridge.inbox.write(payer, "chooseSet", args)).transactionHash;
}

/** Returns when the inbox has the newest set. It waits for attestors up to the time `until`. */
export async function bringSet(bridge: Bridge, payer: Paying, until: number) {
  let sent = payer instanceof Payer ? payer.done("chooseSet")?.transactionHash : undefined;
  for (;;) {
    const standing = await standingOf(bridge);
    const { number, state, problem } = standing;
    if (problem) throw new Failure(CONFLICT, problem);
    // Nobody signs the first set, so this command is its only check.
    const needsProofs = state === "waiting" || (number === 1n && (await takesProofs(bridge, 1n)));
    const unproven = needsProofs ? await describeUnproven(bridge, number) : undefined;
    if (!unproven && state !== "waiting") return standing;
    if (!unproven && !sent) {
      sent = await chooseSet(bridge, payer, number);
      if (sent) continue;
    }
    if (Date.now() >= until) {
      const cause = sent
        ? `the inbox does not show set ${number} after the transaction ${sent}`
        : (unproven ?? "too few attestors have signed so far");
      throw new Failure(UNKNOWN, `${cause}; run the same command again`);
    }
    await pause(250);
  }
}

/** After a recovery, the set that was named to end a stop can equal the one that is stopped. */
async function checkNotStopped(bridge: Bridge, { number, sets, state }: Standing): Promise<void> {
  if (state !== "in-force" || !sets.stopped || (await chainOf(bridge.client)).era === 0) return;
  throw new Failure(
    CONFLICT,
    `the inbox has set ${number} already, and is stopped; the admin must name a new one`,
  );
}

async function deliver(bridge: Bridge, payer: Payer, options: Options): Promise<void> {
  const until = Date.now() + 1000 * numberOf(options.timeout ?? "60", "--timeout");
  const standing = await bringSet(bridge, payer, until);
  await checkNotStopped(bridge, standing);
  await report(bridge, standing);
}

/** Brings the newest set of attestors to the inbox. */
export async function deliverSet([word]: string[], options: Options): Promise<void> {
  const key = evmKeyOf(needed(options, "payer"));
  const bridge = await Bridge.open(word, options);
  const purpose = { words: ["set", bridge.id, await newestOf(bridge)], isOnce: true };
  await paying(bridge.evm, key, options, purpose, (payer) => deliver(bridge, payer, options));
}
