// SPDX-License-Identifier: Apache-2.0
// Makes a trust file without a node, by the rules of `creto trust new` (docs/spec/receipts.md).
import { blake3 } from "@noble/hashes/blake3.js";
import { concat, equal, littleEndian, parseJson, toBytes, toHex, toPlain } from "./bytes.js";
import {
  addChange,
  type Certificate,
  type Change,
  changeOf,
  committeeOf,
  type Endorsement,
  isEndorsed,
  isNewest,
  isSignedByQuorum,
  type Seat,
  signersOf,
} from "./certificate.js";
import { demand, within } from "./errors.js";
import { encodeId } from "./operations.js";
import { type Committee, eraOf, readTrust, type Trust, writeTrust } from "./trust.js";

export const CERTIFICATES_FORMAT = "creto-certificates-1";
const ERA_EPOCHS = 1e9;

export interface CertificatesOptions {
  /** Epochs as `NUMBER:ORIGIN`, from a source that you trust. Each recovery needs one. */
  trusted?: string[];
  /** Is awaited before each certificate and key. What it throws ends the work. */
  onProgress?: (done: number, total: number) => unknown;
}

export interface ProvenTrust {
  /** The text of the trust file. */
  trust: string;
  /** When its last epoch began, if that is proven. It knows of no later change or recovery. */
  timestamp_ms?: number;
  /** What the certificates leave open. */
  warnings: string[];
}

/** The state after some certificates. `trust.committees` has those of all eras. */
interface Walk {
  trust: Trust & { epoch: number };
  seats: Seat[];
  /** The origin of each trusted epoch. */
  trusted: Map<number, string>;
  timestamp_ms?: number;
  warnings: Set<string>;
}

export const idOfGenesis = (genesis: string | Uint8Array) => toHex(blake3(toBytes(genesis)));

/** The errors of encoders repeat the value, which would let a file write our message. */
function unlessDamaged<T>(read: () => T): T {
  try {
    return read();
  } catch (cause) {
    throw new Error("it is damaged", { cause });
  }
}

function readGenesis(genesis: string | Uint8Array, genesisId: string) {
  const genesis_id = idOfGenesis(genesis);
  if (genesis_id !== toHex(encodeId(genesisId)))
    throw new TypeError("the genesis file does not have this id");
  const text = new TextDecoder().decode(toBytes(genesis));
  const { chain, validators: seats } = parseJson<{ chain: string; validators: Seat[] }>(text);
  const committee = committeeOf(1, seats);
  const keys = Object.fromEntries(Object.keys(committee.stakes).map((signer) => [signer, []]));
  const format = "creto-trust-1";
  return { seats, trust: { format, chain, genesis_id, epoch: 1, committees: [committee], keys } };
}

function readCertificates(file: string | Uint8Array, genesisId: string) {
  const { format, genesis_id, certificates, cosigners } = unlessDamaged(() =>
    parseJson<Record<string, unknown>>(toPlain(file)),
  );
  demand(
    format === CERTIFICATES_FORMAT && Array.isArray(certificates) && Array.isArray(cosigners),
    "they are not a file of 'creto trust new --certificates'",
  );
  demand(genesis_id === genesisId, "they are of another chain, or the genesis file was changed");
  return { certificates: certificates as Certificate[], cosigners: cosigners as Endorsement[] };
}

function readTrusted(words: string[], certificates: Certificate[]): Walk["trusted"] {
  const trusted: Walk["trusted"] = new Map();
  for (const word of words) {
    const [, digits, origin] = /^(\d{1,16}):([0-9a-f]{64})$/.exec(word.toLowerCase()) ?? [];
    const epoch = Number(digits);
    demand(origin, "each must be NUMBER:ORIGIN, with an origin of 64 hexadecimal digits");
    demand((trusted.get(epoch) ?? origin) === origin, `epoch ${epoch} has two origins`);
    demand(
      certificates.some((each) => each?.epoch === epoch),
      `the certificates do not have epoch ${epoch}; ask for a file that was made with this --trusted`,
    );
    trusted.set(epoch, origin);
  }
  return trusted;
}

/** Whether it closes with the recovery commit that excludes nobody (docs/spec/recovery.md). */
function excludesNobody(certificate: Certificate, { last_ms }: Change["end"]): boolean {
  const { epoch, commit_index, commit_digest, previous_digest } = certificate;
  if (!previous_digest || last_ms === undefined) return false;
  const commitOf = (row: number) =>
    concat(
      toBytes("CCM1"),
      Uint8Array.of(1, 0, row, 3), // the version, the row and the flags
      littleEndian(commit_index, 8),
      encodeId(previous_digest),
      littleEndian(epoch - 1, 8),
      new Uint8Array(4 + 4 + 8), // no rounds, and no schedule
      littleEndian(last_ms, 8),
      new Uint8Array(2 + 4 + 16), // no leaders, no vertices, and no excluded seats
    );
  return [1, 2].some((row) => equal(blake3(commitOf(row)), encodeId(commit_digest)));
}

type Limit = "last_commit" | "last_ms" | "kept_commit";

function lowerLimits(committee: Committee, limits: Pick<Committee, Limit>): void {
  for (const [name, most] of Object.entries(limits) as [Limit, number][])
    committee[name] = Math.min(committee[name] ?? most, most);
}

/** Commit numbers tell kept from abandoned commits only if there was no fork. */
function endEra({ trust, warnings }: Walk, certificate: Certificate, { end }: Change): void {
  const { epoch, validators } = certificate;
  const isNextEra = epoch === eraOf(trust.epoch) + ERA_EPOCHS;
  if (!isNextEra || !unlessDamaged(() => excludesNobody(certificate, end))) {
    trust.committees = [];
    warnings.add(`no validators from before epoch ${epoch} count; their receipts must be renewed`);
    return;
  }
  const kept = end.last_commit - 1;
  const lastKept = trust.committees.findIndex(({ last_commit = Infinity }) => last_commit > kept);
  trust.committees = trust.committees.slice(0, lastKept + 1);
  for (const each of trust.committees)
    lowerLimits(each, { ...end, last_commit: kept, kept_commit: kept });
  if (!isNewest(trust, committeeOf(trust.epoch, validators)))
    warnings.add(`nothing proves the last validators before the recovery of epoch ${epoch}`);
}

function enterTrusted(walk: Walk, certificate: Certificate, change: Change): void {
  const [{ trust, trusted }, { epoch }] = [walk, certificate];
  demand(change.origin === trusted.get(epoch), "its origin is not the trusted one");
  if (eraOf(epoch) > trust.epoch) endEra(walk, certificate, change);
  else if (epoch === Math.min(...trusted.keys())) trust.committees = [];
  // A thief of former keys may have forged the way here, with any later ends.
  for (const each of trust.committees) if ("last_commit" in each) lowerLimits(each, change.end);
}

function checkVotes({ trust, seats }: Walk, { epoch, votes }: Certificate, change: Change): void {
  demand(
    eraOf(epoch) <= trust.epoch,
    `it follows a recovery, which the genesis cannot prove; ask the operators for its origin, and give the trusted epoch ${epoch}:ORIGIN`,
  );
  const known = votes
    .map((vote) => ({ ...vote, consensus_key: seats[vote.seat]?.consensus_key }))
    .filter((vote) => vote.consensus_key);
  demand(
    unlessDamaged(() => isSignedByQuorum(change, known, trust)),
    `no quorum of epoch ${trust.epoch} has signed it; the file was changed, or needs the trusted epochs that it was made with`,
  );
}

function addCertificate(walk: Walk, certificate: Certificate): void {
  const [{ trust, warnings }, { epoch }] = [walk, certificate];
  const change = unlessDamaged(() => changeOf(certificate, trust.genesis_id));
  demand(epoch > trust.epoch, "it is out of order");
  if (walk.trusted.has(epoch)) enterTrusted(walk, certificate, change);
  else checkVotes(walk, certificate, change);
  const endsCommittee = trust.committees.length > 0 && !isNewest(trust, change.committee);
  if (endsCommittee && epoch > trust.epoch + 1 && epoch !== eraOf(epoch))
    warnings.add(`nothing proves the validators of epochs ${trust.epoch + 1} to ${epoch - 1}`);
  if (endsCommittee && change.end.last_ms === undefined && certificate.protocol !== 1)
    warnings.add("the last commit of some former validators is proven, but not its time");
  addChange(trust, change);
  walk.seats = certificate.validators;
  walk.timestamp_ms = change.end.last_ms;
}

function addKey({ keys, genesis_id }: Trust, endorsement: Endorsement): void {
  const isSigned = unlessDamaged(() => isEndorsed(endorsement, genesis_id));
  demand(isSigned, "its validator has not signed it");
  const key = endorsement.key.toLowerCase();
  for (const signer of signersOf(Object.keys(keys), endorsement.consensus_key, endorsement.era))
    if (!keys[signer].includes(key)) keys[signer].push(key);
}

/** The text is that of the command, byte for byte, so that users can compare checksums. */
function finishWalk({ trust, warnings, timestamp_ms }: Walk): ProvenTrust {
  const { format, chain, genesis_id, epoch, origin = genesis_id } = trust;
  const signers = trust.committees.flatMap(({ stakes }) => Object.keys(stakes));
  const keys = Object.fromEntries(signers.map((signer) => [signer, trust.keys[signer]]));
  const earlier = trust.committees.filter((each) => "kept_commit" in each);
  const committees = trust.committees.slice(earlier.length);
  const file: Trust = { format, chain, genesis_id, epoch, origin, keys, committees };
  if (earlier.length > 0) file.earlier = earlier;
  for (const signer of signers.filter((each) => keys[each].length === 0))
    warnings.add(`a key of ${signer.split("/")[0]} is missing, so its signatures may not count`);
  return { trust: writeTrust(readTrust(file)).trimEnd(), timestamp_ms, warnings: [...warnings] };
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
  return writeTrust(readGenesis(genesis, genesisId).trust);
}

/**
 * Makes the trust file of `creto trust new` without a node.
 * @param genesis The contents of the genesis file, from any source.
 * @param genesisId Its id, from a source that you trust.
 * @param file The contents of the file of `creto trust new --certificates`.
 * @throws TypeError if a file is malformed, or has a certificate or a key that is not proven.
 */
export async function trustFromCertificates(
  genesis: string | Uint8Array,
  genesisId: string,
  file: string | Uint8Array,
  options: CertificatesOptions = {},
): Promise<ProvenTrust> {
  const { trust, seats } = within("the genesis", () => readGenesis(genesis, genesisId));
  const { certificates, cosigners } = within("the certificates", () =>
    readCertificates(file, trust.genesis_id),
  );
  const trusted = within("the trusted epochs", () =>
    readTrusted(options.trusted ?? [], certificates),
  );
  const walk: Walk = { trust, seats, trusted, warnings: new Set() };
  const total = certificates.length + cosigners.length;
  for (const [i, certificate] of certificates.entries()) {
    await options.onProgress?.(i, total);
    within(`the certificate of epoch ${Number(certificate?.epoch)}`, () => {
      demand([certificate?.validators, certificate?.votes].every(Array.isArray), "it is damaged");
      // What a seat leaves out is as in the genesis. The origin covers the result.
      const validators = certificate.validators.map((seat, at) => ({ ...seats[at], ...seat }));
      addCertificate(walk, { ...certificate, validators });
    });
  }
  for (const [i, endorsement] of cosigners.entries()) {
    await options.onProgress?.(certificates.length + i, total);
    within(`key ${i + 1} of the certificates`, () => addKey(trust, endorsement));
  }
  return finishWalk(walk);
}
