// SPDX-License-Identifier: Apache-2.0
// Turns the words of a command into keys, clients and values. Each failure names its option.
import { readFileSync, statSync } from "node:fs";
import { type Address, type Hex, isAddress, type PrivateKeyAccount } from "viem";
import { privateKeyToAccount } from "viem/accounts";
import { Client, Key } from "./creto.js";
import { explain, Failure, log, NOT_FOUND, USAGE } from "./errors.js";

const text = { type: "string" } as const;
const list = { type: "string", multiple: true } as const;

export const OPTIONS = {
  api: text,
  context: text,
  key: text,
  account: text,
  trust: text,
  rpc: text,
  "evm-key": text,
  payer: text,
  state: text,
  metrics: text,
  attestor: list,
  watch: list,
  unwatch: list,
  caller: list,
  forbid: list,
  "in-place-of": text,
  inbox: text,
  signature: list,
  admin: text,
  as: text,
  depth: text,
  block: text,
  from: text,
  id: text,
  timeout: text,
  confirmations: text,
  "max-fee": text,
  tip: text,
  nonce: text,
  resume: { type: "boolean" },
  json: { type: "boolean" },
  help: { type: "boolean" },
} as const;

type Name = keyof typeof OPTIONS;
type Value<Option> = Option extends { multiple: true }
  ? string[]
  : Option extends typeof text
    ? string
    : boolean;
export type Options = { [N in Name]?: Value<(typeof OPTIONS)[N]> };
type TextName = { [N in Name]: Value<(typeof OPTIONS)[N]> extends string ? N : never }[Name];

const VARIABLES: Partial<Record<Name, string>> = {
  api: "CRETO_API",
  key: "CRETO_KEY",
  trust: "CRETO_TRUST",
  rpc: "CRETO_EVM_RPC",
};

export function needed(options: Options, name: TextName): string {
  const variable = VARIABLES[name];
  const value = options[name] ?? (variable && process.env[variable]);
  if (value) return value;
  throw new Failure(
    USAGE,
    `--${name} is missing${variable ? `; ${variable} can give it, too` : ""}`,
  );
}

export function readFile(path: string): Buffer {
  try {
    return readFileSync(path);
  } catch (error) {
    throw new Failure(NOT_FOUND, `${path}: cannot read: ${explain(error)}`);
  }
}

/** Editors of Windows add a byte order mark, or save UTF-16. */
function readText(path: string): string {
  const bytes = readFile(path);
  const encoding = { 255: "utf-16le", 254: "utf-16be" }[bytes[0]] ?? "utf-8";
  return new TextDecoder(encoding).decode(bytes);
}

export function readJson(path: string): Record<string, unknown> {
  const content = readText(path);
  try {
    return { ...JSON.parse(content) };
  } catch {
    throw new Failure(USAGE, `${path}: it is not JSON`);
  }
}

/** `bytes`: how many it must have. */
export function hexOf(word: string, what: string, bytes?: number): Hex {
  const digits = word.trim().replace(/^0x/, "").toLowerCase();
  if (/^([0-9a-f]{2})*$/.test(digits) && (bytes === undefined || digits.length === 2 * bytes))
    return `0x${digits}`;
  const form = bytes === undefined ? "pairs of" : 2 * bytes;
  throw new Failure(USAGE, `${what}: expected ${form} hexadecimal digits`);
}

/** Mixed case is a checksum. */
export function addressOf(word: unknown, what: string): Address {
  if (typeof word === "string" && isAddress(word)) return word.toLowerCase() as Address;
  throw new Failure(USAGE, `${what}: it is no address, or its checksum is wrong`);
}

export function numberOf(word: string, what: string): number {
  if (/^\d{1,15}$/.test(word)) return Number(word);
  throw new Failure(USAGE, `${what}: '${word}' is no whole number`);
}

/** An id, or a file in which `creto` has written one. */
export function idOf(word: string): string {
  if (/^[0-9a-f]{64}$/i.test(word)) return word.toLowerCase();
  const { contract, account, id } = readJson(word);
  return hexOf(String(contract ?? account ?? id), `the id in ${word}`, 32).slice(2);
}

export function evmKeyOf(path: string): PrivateKeyAccount {
  const secret = hexOf(readText(path), path, 32);
  if (statSync(path).mode & 0o077)
    throw new Failure(USAGE, `${path}: others can read this key; run: chmod 600 ${path}`);
  return privateKeyToAccount(secret);
}

/** Who signs in Creto. */
export interface Sender {
  key: Key;
  account: string;
}

export async function senderOf(options: Options): Promise<Sender> {
  const [path, phraseFile] = [needed(options, "key"), process.env.CRETO_PASSPHRASE_FILE];
  const phrase = phraseFile ? readText(phraseFile).split(/\r?\n/)[0] : undefined;
  const key = await Key.fromPem(readFile(path), phrase).catch((error) => {
    throw new Failure(USAGE, `${path}: ${explain(error)}`);
  });
  return { key, account: options.account ? idOf(options.account) : key.account };
}

/** An option goes before a variable, and CRETO_CONTEXT before CRETO_API. */
export function contextOf({ api, context }: Options): string | undefined {
  if (api && context) throw new Failure(USAGE, "--context takes the place of --api; give only one");
  if (context) return context;
  return api ? undefined : process.env.CRETO_CONTEXT || undefined;
}

export function clientOf(options: Options, trust?: Uint8Array): Client {
  const context = contextOf(options);
  const nodes = context ? [] : needed(options, "api").split(",");
  const [ca, cert] = [process.env.CRETO_CA_FILE, process.env.CRETO_CERT_FILE].map((path) =>
    path ? readText(path) : undefined,
  );
  try {
    return new Client(nodes, {
      context,
      trust,
      tls: ca || cert ? { ca, cert, key: cert } : undefined,
      tokenFile: process.env.CRETO_TOKEN_FILE || undefined,
      onWarning: (warning) => log("warn", "creto", `text=${JSON.stringify(warning)}`),
    });
  } catch (error) {
    throw new Failure(USAGE, explain(error));
  }
}
