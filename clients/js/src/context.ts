// SPDX-License-Identifier: Apache-2.0
// Reads a network file, or a stored context (docs/reference/contexts.md).
import { blake3 } from "@noble/hashes/blake3.js";
import { isUnicode, toBytes, toHex, toPlain } from "./bytes.js";
import { type Endorsement, isEndorsed, signersOf } from "./certificate.js";
import { within } from "./errors.js";
import { builtin, environment } from "./platform.js";
import { isObject, type Json } from "./shape.js";
import { baseOf, type TlsOptions } from "./transport.js";
import { isName, parseStrictly, readTrust, SEATS_MAX, type Trust } from "./trust.js";

export interface Member {
  name: string;
  url: string;
  authority?: string;
  since?: number;
}

export interface Context {
  nodes: Member[];
  /** That of the network file, and the newest one. */
  firstTrust: Trust;
  trust: Trust;
  /** The verified items of `trust.cosigners` in the network file. */
  endorsements: Endorsement[];
  own?: Member;
  tokenFile?: string;
  tls?: TlsOptions;
  names?: Record<string, string>;
}

const NETWORK_FORMAT = "creto-network-1";
const ENDORSEMENTS_MAX = 1024;

/** For each member: what it must be, and its test. */
type Form = Record<string, [expected: string, fits: (value: unknown) => unknown]>;

const matching = (form: RegExp) => (value: unknown) =>
  typeof value === "string" && form.test(value);
const optional = (fits: (value: unknown) => unknown) => (value: unknown) =>
  value === undefined || fits(value);
const isId = matching(/^[0-9a-f]{64}$/i);
const isUrl = (url: unknown) => matching(/^[^#?\s]+$/)(url) && baseOf(String(url));
const isEpoch = (epoch: unknown) => Number.isSafeInteger(epoch) && Number(epoch) >= 1;
const PATH: Form[string] = ["an absolute path", optional(matching(/^(\/|[a-z]:)/i))];

const NETWORK: Form = {
  format: [`"${NETWORK_FORMAT}"`, (format) => format === NETWORK_FORMAT],
  nodes: [
    "a list of 1 to 128 nodes",
    (nodes) => Array.isArray(nodes) && nodes.length > 0 && nodes.length <= SEATS_MAX,
  ],
  trust: [
    "a trust file with epoch and origin",
    (trust) => isObject(trust) && isEpoch(trust.epoch) && isId(trust.origin),
  ],
  genesis: ["the text of genesis.json", matching(/^\P{Cs}+$/u)],
};

const NODE: Form = {
  name: ["the name of a validator", isName],
  url: ["a URL like https://node.example:7443", isUrl],
  authority: ["certificates in PEM", optional(matching(/-----BEGIN CERTIFICATE-----/))],
  since: ["an epoch", optional(isEpoch)],
};

const LOCAL: Form = {
  own: ["the name of a node, or a URL", optional((own) => isName(own) || isUrl(own))],
  token_file: PATH,
  ca_file: PATH,
  cert_file: PATH,
  names: ["names with ids", optional((all) => isObject(all) && Object.values(all).every(isId))],
};

function refuse(member: string, why: string): never {
  throw new TypeError(member ? `"${member}" ${why}` : `it ${why}`);
}

function checkMembers(object: unknown, form: Form, place = ""): asserts object is Json {
  if (!isObject(object)) refuse(place, "is not a JSON object");
  const start = place && `${place}.`;
  for (const [name, [expected, fits]] of Object.entries(form))
    if (!fits(object[name])) refuse(start + name, `must be ${expected}`);
  for (const name of Object.keys(object))
    if (!Object.hasOwn(form, name)) refuse(start + name, "is unknown");
}

/** As in creto-verify, an era that is not an integer counts as 0. */
function readEndorsements(list: unknown, genesisId: string): Endorsement[] {
  try {
    if (Array.isArray(list) && list.length <= ENDORSEMENTS_MAX) {
      const isInteger = (era: unknown) => typeof era === "bigint" || Number.isInteger(era);
      const all = list.map((each) => ({ ...each, era: isInteger(each.era) ? each.era : 0 }));
      if (all.every((each) => isEndorsed(each, genesisId))) return all;
    }
  } catch {
    // The error of a decoder would repeat the value.
  }
  refuse("trust.cosigners", "is damaged; get a new copy from a validator's operator");
}

/** Returns a copy of a trust file with the keys of these verified endorsements. */
export function addEndorsed(trust: Trust, endorsements: Endorsement[]): Trust {
  const keys = { ...trust.keys };
  for (const { era, key, consensus_key } of endorsements)
    for (const signer of signersOf(Object.keys(keys), consensus_key, era))
      keys[signer] = [...new Set([...keys[signer], key.toLowerCase()])];
  return { ...trust, keys };
}

function checkNetwork(json: unknown): Context {
  checkMembers(json, NETWORK);
  const nodes = json.nodes as Member[];
  for (const [i, node] of nodes.entries()) {
    checkMembers(node, NODE, `nodes[${i}]`);
    for (const earlier of nodes.slice(0, i)) {
      if (earlier.name === node.name) refuse(`nodes[${i}].name`, "is repeated");
      if (baseOf(earlier.url) === baseOf(node.url)) refuse(`nodes[${i}].url`, "is repeated");
    }
  }
  const { cosigners = [], candidates: _, checked: __, ...rest } = json.trust as Json;
  const listed = within('"trust"', () => readTrust(rest as unknown as Trust));
  if (toHex(blake3(toBytes(String(json.genesis)))) !== listed.genesis_id.toLowerCase())
    refuse("genesis", "does not have the id in the trust file");
  const endorsements = readEndorsements(cosigners, listed.genesis_id);
  const trust = addEndorsed(listed, endorsements);
  return { nodes, trust, firstTrust: trust, endorsements };
}

export const readNetwork = (file: string | Uint8Array) =>
  checkNetwork(parseStrictly<unknown>(toPlain(file)));

/** Undefined if the text is damaged. `readTrust` then reports that. */
function parseIfWhole(file: string | Uint8Array): Trust | undefined {
  try {
    return isUnicode(file) ? parseStrictly(toPlain(file)) : undefined;
  } catch {
    return undefined;
  }
}

/** Reads what a user gives as trust: a trust file or a network file. */
export function readTrustOrNetwork(file: Trust | string | Uint8Array): Trust {
  const json = typeof file === "string" || file instanceof Uint8Array ? parseIfWhole(file) : file;
  if (json?.format !== NETWORK_FORMAT) return readTrust(isObject(json) ? json : file);
  return within("the network file", () => checkNetwork(json).trust);
}

function readFile<T>(path: string, read: (bytes: Uint8Array) => T): T {
  return within(path, () => read(builtin("node:fs").readFileSync(path)));
}

function readLocal(file: Uint8Array, nodes: Member[]): Partial<Context> {
  const json = parseStrictly<unknown>(toPlain(file));
  checkMembers(json, LOCAL);
  const { own: word, token_file, ca_file, cert_file } = json as Record<string, string | undefined>;
  const listed = nodes.find(({ name, url }) => name === word || baseOf(url) === baseOf(word ?? ""));
  if (word && !listed && !isUrl(word)) refuse("own", "is none of the nodes");
  const [ca, cert] = [ca_file, cert_file].map((path) =>
    path ? readFile(path, toPlain) : undefined,
  );
  return {
    own: word ? (listed ?? { name: "", url: word }) : undefined,
    tokenFile: token_file,
    tls: ca || cert ? { ca, cert, key: cert } : undefined,
    names: json.names as Context["names"],
  };
}

/** The stored trust is only a cache, so an unusable one is ignored. */
function findNewest(path: string, first: Trust): Trust {
  try {
    const stored = readFile(path, readTrust);
    const isNewer = Number(stored.epoch) >= Number(first.epoch);
    return isNewer && stored.genesis_id === first.genesis_id ? stored : first;
  } catch {
    return first;
  }
}

function readStored(name: string): Context {
  const { existsSync } = builtin("node:fs");
  const { XDG_DATA_HOME, HOME, USERPROFILE } = environment();
  const data = XDG_DATA_HOME || `${HOME ?? USERPROFILE}/.local/share`;
  const folder = `${data}/creto/contexts/${name}`;
  if (!/^[a-z][\w-]{0,31}$/i.test(name) || !existsSync(folder))
    throw new TypeError(`there is no context "${name}"; 'creto context add' stores one`);
  const context = readFile(`${folder}/network.json`, readNetwork);
  context.trust = findNewest(`${folder}/trust.json`, context.trust);
  if (!existsSync(`${folder}/local.json`)) return context;
  return {
    ...context,
    ...readFile(`${folder}/local.json`, (file) => readLocal(file, context.nodes)),
  };
}

/** Takes the name of a stored context, or the path or the contents of a network file. */
export function readContext(given: string | Uint8Array): Context {
  if (typeof given !== "string" || /^\s*{/.test(given))
    return within("the network file", () => readNetwork(given));
  return /[/.\\]/.test(given) ? readFile(given, readNetwork) : readStored(given);
}
