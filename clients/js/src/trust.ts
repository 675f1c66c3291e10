// SPDX-License-Identifier: Apache-2.0
// The trust file, which says whose signatures make a quorum (docs/spec/receipts.md).
import { isUnicode, littleEndian, parseJson, toPlain } from "./bytes.js";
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

export const SEATS_MAX = 128;

export const eraOf = (epoch: number) => epoch - (epoch % 1e9);

export const isName = (name: unknown) =>
  typeof name === "string" && /^[a-z\d][\w.-]{0,31}$/i.test(name);
const isObject = (value: unknown) => typeof value === "object" && !Array.isArray(value);
const isStake = (stake: number | bigint) => littleEndian(stake, 8).some(Boolean);
const isKey = (key: string) => typeof key === "string" && /^[0-9a-f]{2624}$/i.test(key);
const isCommittee = ({ epoch, stakes, last_commit = 0, last_ms = 0, kept_commit = 0 }: Committee) =>
  isObject(stakes) &&
  Object.keys(stakes).length > 0 &&
  Object.keys(stakes).length <= SEATS_MAX &&
  Object.keys(stakes).every((signer) => isName(signer.split("/")[0].slice(0, 32))) &&
  Object.values(stakes).every(isStake) &&
  isStake(weigh([], { epoch, stakes })[1]) &&
  [epoch, last_commit, last_ms, kept_commit].every((number) => littleEndian(number, 8));

const MEMBERS: Record<string, (trust: Trust) => boolean> = {
  chain: ({ chain }) => isName(chain),
  genesis_id: ({ genesis_id }) =>
    typeof genesis_id === "string" && /^[0-9a-f]{64}$/i.test(genesis_id),
  committees: ({ committees }) => committees.length > 0 && committees.every(isCommittee),
  earlier: ({ earlier = [] }) =>
    earlier.every((each) => isCommittee(each) && "kept_commit" in each),
  keys: ({ keys }) => isObject(keys) && Object.values(keys).every((list) => list.every(isKey)),
};

/** As creto-verify: no repeated member, no NUL, integers of 64 bits, and 1.0 is none of them. */
export function parseStrictly<T = Trust>(text: string): T {
  JSON.parse(text); // the pattern is quick only on valid JSON
  const open: Set<string>[] = [];
  const tokens = /("[^"\\]*(?:\\.[^"\\]*)*")(\s*:)?|[{}]|-?\d[-+.\deE]*/g;
  const strict = text.replace(tokens, (token, quoted?: string, colon?: string) => {
    if (token === "{") open.push(new Set(["$integer"])); // the mark of parseJson
    if (token === "}") open.pop();
    if (quoted && colon) {
      const [names, name] = [open[open.length - 1], JSON.parse(quoted)];
      demand(!names.has(name), `the field ${quoted} is repeated`);
      names.add(name);
    }
    demand(!quoted || !JSON.parse(quoted).includes("\0"), "a text has a NUL");
    demand(!quoted || !/\p{Surrogate}/u.test(JSON.parse(quoted)), "a text has half a character");
    demand(Math.abs(Number(token)) !== Infinity, "a number is too large");
    if (!/^-?\d+$/.test(token)) return Number.isInteger(Number(token)) ? "null" : token;
    demand(BigInt.asIntN(64, BigInt(token)) === BigInt(token), "an integer is too large");
    return token;
  });
  return parseJson<T>(strict);
}

export function readTrust(file: Trust | string | Uint8Array): Trust {
  const isText = typeof file === "string" || file instanceof Uint8Array;
  let fault = "not the contents of a trust file";
  try {
    demand(!isText || isUnicode(file), "it is not UTF-8");
    const trust = isText ? parseStrictly(toPlain(file)) : file;
    demand(trust.format === "creto-trust-1", "another format");
    for (const [member, isWhole] of Object.entries(MEMBERS)) {
      fault = `"${member}" of the trust file is damaged`;
      demand(isWhole(trust), fault);
    }
    return trust;
  } catch (cause) {
    throw new TypeError(`${fault}; 'creto trust new' creates one`, { cause });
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
