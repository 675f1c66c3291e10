// SPDX-License-Identifier: Apache-2.0
// The trust file, which says whose signatures make a quorum (docs/spec/receipts.md).
import { littleEndian, parseJson, toPlain } from "./bytes.js";
import { demand } from "./errors.js";

export interface Committee {
  epoch: number;
  stakes: Record<string, number | bigint>;
  last_commit?: number;
  last_ms?: number;
  kept_commit?: number;
}

/** The file of `creto trust new`. */
export interface Trust {
  format: string;
  chain: string;
  genesis_id: string;
  /** The last one that is proven. */
  epoch?: number;
  origin?: string;
  committees: Committee[];
  /** Those before a recovery. */
  earlier?: Committee[];
  keys: Record<string, string[]>;
}

const isName = (name: unknown) => typeof name === "string" && /^[!-.0-~]+$/.test(name);
const isStake = (stake: number | bigint) => littleEndian(stake, 8).some(Boolean);
const isKey = (key: string) => typeof key === "string" && /^[0-9a-f]{2624}$/i.test(key);
const isCommittee = ({ epoch, stakes, last_commit = 0, last_ms = 0, kept_commit = 0 }: Committee) =>
  !Array.isArray(stakes) &&
  Object.keys(stakes).length > 0 &&
  Object.values(stakes).every(isStake) &&
  [epoch, last_commit, last_ms, kept_commit].every((number) => littleEndian(number, 8));

const MEMBERS: Record<string, (trust: Trust) => boolean> = {
  chain: ({ chain }) => isName(chain),
  genesis_id: ({ genesis_id }) =>
    typeof genesis_id === "string" && /^[0-9a-f]{64}$/i.test(genesis_id),
  committees: ({ committees }) => committees.length > 0 && committees.every(isCommittee),
  earlier: ({ earlier = [] }) =>
    earlier.every((each) => isCommittee(each) && "kept_commit" in each),
  keys: ({ keys }) =>
    !Array.isArray(keys) && Object.values(keys).every((list) => list.every(isKey)),
};

export function readTrust(file: Trust | string | Uint8Array): Trust {
  const isText = typeof file === "string" || file instanceof Uint8Array;
  let fault = "not the contents of a trust file";
  try {
    const trust = isText ? parseJson<Trust>(toPlain(file)) : file;
    demand(trust.format === "creto-trust-1", "another format");
    for (const [member, isWhole] of Object.entries(MEMBERS)) {
      fault = `"${member}" of the trust file is damaged`;
      demand(isWhole(trust), fault);
    }
    return trust;
  } catch (cause) {
    throw new TypeError(`${fault}; 'creto trust new' makes one`, { cause });
  }
}

/** JSON.stringify refuses stakes above 2^53. */
export function writeTrust(trust: Trust): string {
  const mark = (_: string, value: unknown) => (typeof value === "bigint" ? `\0${value}` : value);
  return `${JSON.stringify(trust, mark, 1).replace(/"\\u0000(\d+)"/g, "$1")}\n`;
}

/** The stake of the signers, and that of all. */
export function weigh(signers: string[], { stakes }: Committee): [bigint, bigint] {
  const sum = (some: string[]) => some.reduce((sum, signer) => sum + BigInt(stakes[signer]), 0n);
  const members = Object.keys(stakes);
  return [sum(members.filter((member) => signers.includes(member))), sum(members)];
}

export function isQuorum(signers: string[], committee: Committee): boolean {
  const [stake, total] = weigh(signers, committee);
  return 3n * stake > 2n * total;
}
