// SPDX-License-Identifier: Apache-2.0
// What certificates of epochs and endorsements of keys prove (docs/spec/certificates.md).
import { blake3 } from "@noble/hashes/blake3.js";
import { ml_dsa65 } from "@noble/post-quantum/ml-dsa.js";
import { concat, equal, fromHex, littleEndian, Reader, sized, toBytes, toHex } from "./bytes.js";
import { demand } from "./errors.js";
import { encodeId } from "./operations.js";
import { type Committee, eraOf, isName, isQuorum, SEATS_MAX, type Trust } from "./trust.js";

export interface Seat {
  name: string;
  address: string;
  stake: number | bigint;
  consensus_key: string;
  transport_key: string;
}
interface Vote {
  seat: number;
  consensus_key: string;
  signature: string;
}
export interface Certificate {
  epoch: number;
  commit_index: number;
  commit_digest: string;
  effects_digest: string;
  protocol: number;
  settings: string;
  validators: Seat[];
  votes: Vote[];
  summary?: string;
  /** Of a recovery: the digest of the last commit that it has kept. */
  previous_digest?: string;
}
export interface Endorsement {
  era: number;
  key: string;
  consensus_key: string;
  signature: string;
}
/** What a certificate says. The origin is a hash of all the rest. */
export interface Change {
  committee: Committee;
  origin: string;
  /** Of the epoch before. */
  end: { last_commit: number; last_ms?: number };
}

const ML_DSA_65 = Uint8Array.of(2);
const DRAFT_PROTOCOL = 1003;

function keyOf(hex: string): Uint8Array {
  const key = concat(ML_DSA_65, fromHex(hex));
  demand(key.length === 1953, "a key has another length");
  return key;
}

export const accountOf = (key: string) => toHex(blake3(concat(toBytes("CRACCT1\0"), keyOf(key))));

/** The names in the trust file of the validator with this consensus key. */
export function signersOf(all: string[], key: string, era: number): string[] {
  const ending = `/${accountOf(key)}/${era}`;
  return all.filter((signer) => signer.endsWith(ending));
}

function isSigned(message: Uint8Array, context: string, key: string, signature: string): boolean {
  return ml_dsa65.verify(fromHex(signature), message, fromHex(key), { context: toBytes(context) });
}

/** Version 2 has no algorithms before its keys, and version 1 no protocol or settings either. */
function tableOf({ protocol, settings, validators }: Certificate): Uint8Array {
  const version = protocol === 1 ? 1 : protocol === DRAFT_PROTOCOL ? 2 : 3;
  const encodeKey = (hex: string) => keyOf(hex).subarray(version < 3 ? ML_DSA_65.length : 0);
  const seats = validators.map((seat) =>
    concat(
      sized(toBytes(seat.name), 1),
      sized(toBytes(seat.address), 1),
      littleEndian(seat.stake, 8),
      encodeKey(seat.consensus_key),
      encodeKey(seat.transport_key),
    ),
  );
  const rules = version > 1 ? [littleEndian(protocol, 4), encodeId(settings)] : [];
  return concat(toBytes(`CVT${version}`), ...rules, littleEndian(seats.length, 2), ...seats);
}

function originOf(certificate: Certificate, genesisId: string): Uint8Array {
  return blake3(
    concat(
      toBytes("creto/epoch-origin/1"),
      encodeId(genesisId),
      littleEndian(certificate.epoch, 8),
      littleEndian(certificate.commit_index, 8),
      encodeId(certificate.commit_digest),
      encodeId(certificate.effects_digest),
      blake3(tableOf(certificate)),
    ),
  );
}

export function committeeOf(epoch: number, seats: Seat[]): Committee {
  const members = seats.filter(({ stake }) => stake > 0);
  // `{ hex }` in place of a name would have the same hash.
  demand(
    members.every(({ name }) => isName(name)),
    "a validator has an invalid name",
  );
  const signerOf = (seat: Seat) => `${seat.name}/${accountOf(seat.consensus_key)}/${eraOf(epoch)}`;
  return { epoch, stakes: Object.fromEntries(members.map((seat) => [signerOf(seat), seat.stake])) };
}

/** Checks no signature. In protocol 1 the effects digest is not the hash of a summary. */
export function changeOf(certificate: Certificate, genesisId: string): Change {
  const origin = toHex(originOf(certificate, genesisId));
  const summary = fromHex(certificate.summary ?? "");
  const isSummary = equal(summary.subarray(0, 4), toBytes("CEF2"));
  const end: Change["end"] = { last_commit: certificate.commit_index };
  if (isSummary && equal(blake3(summary), encodeId(certificate.effects_digest)))
    end.last_ms = new Reader(summary.subarray(76)).number(8);
  return { committee: committeeOf(certificate.epoch, certificate.validators), origin, end };
}

/** The members of a committee in this era who have signed the origin. */
export function votersOf(change: Change, votes: Vote[], { stakes }: Committee, era: number) {
  const origin = fromHex(change.origin);
  demand(votes.length <= SEATS_MAX, "it has too many votes");
  return votes
    .filter((vote) => isSigned(origin, "creto/epoch/1", vote.consensus_key, vote.signature))
    .flatMap((vote) => signersOf(Object.keys(stakes), vote.consensus_key, era));
}

/** Whether a quorum of the newest committee has signed its origin. */
export function isSignedByQuorum(change: Change, votes: Vote[], trust: Trust): boolean {
  const newest = trust.committees[trust.committees.length - 1];
  return isQuorum(votersOf(change, votes, newest, eraOf(change.committee.epoch)), newest);
}

/** Whether the newest committee has the same members and stakes. */
export function isNewest(trust: Trust, committee: Committee): boolean {
  const text = (each?: Committee) =>
    Object.entries(each?.stakes ?? {})
      .sort()
      .join();
  return text(committee) === text(trust.committees.at(-1));
}

export function addChange(trust: Trust, { committee, origin, end }: Change): void {
  Object.assign(trust, { epoch: committee.epoch, origin });
  if (isNewest(trust, committee)) return;
  trust.committees = trust.committees.map((each) =>
    "last_commit" in each ? each : { ...each, ...end },
  );
  trust.committees.push(committee);
  for (const signer of Object.keys(committee.stakes)) trust.keys[signer] ??= [];
}

export function isEndorsed(endorsement: Endorsement, genesisId: string): boolean {
  const { era, key, consensus_key, signature } = endorsement;
  const digest = blake3(concat(encodeId(genesisId), littleEndian(era, 8), fromHex(key)));
  return key.length === 2624 && isSigned(digest, "creto/cosigner/1", consensus_key, signature);
}
