// SPDX-License-Identifier: Apache-2.0
// Verifies receipts offline (docs/spec/receipts.md).
import { sha256 } from "@noble/hashes/sha2.js";
import { ml_dsa44 } from "@noble/post-quantum/ml-dsa.js";
import { addSecond, type Supported } from "./also.js";
import {
  concat,
  equal,
  fromBase64,
  fromHex,
  littleEndian,
  sized,
  toBytes,
  toPlain,
} from "./bytes.js";
import {
  type Balance,
  type Contents,
  type ContractEntry,
  lacksTransaction,
  leafOf,
  readContents,
  type Shown,
} from "./contents.js";
import { readTrustOrNetwork } from "./context.js";
import { demand } from "./errors.js";
import { compare, type Expected, readExpected } from "./expected.js";
import { type Committee, isQuorum, type Trust, weigh } from "./trust.js";

/** `retired`: the signers were replaced, so a thief of their keys could have made it. */
type Signed = Supported & { signers: string[]; epoch: number; retired?: true };
export type Proven = Contents & Signed;
export type ProvenBalance = Balance & Signed;
export type ProvenContract = ContractEntry & Signed;
/** In the order of the checks. After "quorum", a newer trust file may help. */
export type Step =
  | "format"
  | "contents"
  | "inclusion"
  | "chain"
  | "signatures"
  | "quorum"
  | "abandoned"
  | "expected";

export class ReceiptError extends Error {
  override name = "ReceiptError";
  constructor(
    readonly step: Step,
    readonly reason: string,
  ) {
    super(`${step}: ${reason}`);
  }
}

const ADVICE =
  "ask for a newer network file. If you can query the nodes, run 'creto trust update', or else 'creto receipt renew'";
const NO_KEYS =
  "the file was written before the nodes ran, and lacks their keys; ask a member to run 'creto context update FILE'";
export const RETIRED =
  "its signers are retired, so a thief of their keys could have made it; 'creto receipt renew' has it signed again";
const SIGNATURES_MAX = 129; // of the log and the validators
const HASH = /^([^\s=]{43}=)$/;
const SIGNATURE = /^— ([!-~]{1,159}) ([^\s=]{3243}=)$/;
/** A line of other software, such as a witness. */
const FOREIGN = /^— (?!creto\/)[!-\uffff]+ [!-\uffff]+$/;

/** What it becomes in ASCII or a code page, and if it is read as code page 1252, 437, 850 or 866. */
const MANGLED_DASH = /\n(--?|\?|\?\?\?|\ufffd|â€”|ΓÇö|ÔÇö|тАФ) /g;

/** Without the blanks around each line, and the empty lines around all. */
function linesOf(file: string | Uint8Array): string[] {
  return `\n${toPlain(file)}\n`
    .replace(/(?<![ \t])[ \t]*\n[ \t]*|\n[ \t]*/g, "\n")
    .replace(/^\n+|(?<!\n)\n+$/g, "")
    .replace(MANGLED_DASH, "\n— ")
    .split("\n");
}

export function parseReceipt(receipt: string | Uint8Array) {
  demand(receipt.length <= 4 << 20, "it is too large to be a receipt");
  const lines = linesOf(receipt);
  let count = 0;
  const next = (form: RegExp) => {
    const match = form.exec(lines[count++] ?? "");
    demand(match && count <= lines.length, "it has another form");
    return match[1];
  };
  const nextNumber = (form: RegExp) => {
    const number = BigInt(next(form));
    demand(number < 1n << 63n, "it is too large");
    return number;
  };
  try {
    next(/^c2sp\.org\/tlog-proof@v1$/);
    const extra = fromBase64(next(/^extra (\S{1,61484})$/));
    const index = nextNumber(/^index (0|[1-9]\d{0,18})$/);
    const path = [];
    while (lines[count] && path.length < 64) path.push(fromBase64(next(HASH)));
    next(/^$/);
    const origin = next(/^([!-~]{1,159})$/);
    const size = nextNumber(/^(0|[1-9]\d{0,18})$/);
    const root = fromBase64(next(HASH));
    next(/^$/);
    const signatures = [];
    for (let i = count; i < lines.length && signatures.length <= SIGNATURES_MAX; i++)
      if (!FOREIGN.test(lines[i])) signatures.push({ text: lines[i], number: i + 1 });
    return { extra, index, path, origin, size, root, signatures };
  } catch (cause) {
    throw new Error(`line ${count} is not that of a receipt`, { cause });
  }
}
type Receipt = ReturnType<typeof parseReceipt>;

function isIncluded({ extra, index, path, size, root }: Receipt): boolean {
  let node = sha256(concat(Uint8Array.of(0), leafOf(extra)));
  let used = 0;
  for (let at = index, last = size - 1n; last > 0n; at >>= 1n, last >>= 1n) {
    if ((at ^ 1n) > last) continue;
    const sibling = path[used++] ?? new Uint8Array();
    node = sha256(concat(Uint8Array.of(1), ...(at & 1n ? [sibling, node] : [node, sibling])));
  }
  return index < size && used === path.length && equal(node, root);
}

/** The signers of the trust file who have made this signature. Any may sign for the log. */
function findSigners(receipt: Receipt, name: string, value: Uint8Array, trust: Trust): string[] {
  const message = concat(
    toBytes("subtree/v1\n\0"),
    sized(toBytes(name), 1),
    value.subarray(4, 12),
    sized(toBytes(receipt.origin), 1),
    littleEndian(receipt.size, 16).reverse(),
    receipt.root,
  );
  const known = Object.entries(trust.keys)
    .filter(
      ([signer]) =>
        name === receipt.origin || name === `creto/${trust.chain}/${signer.split("/")[0]}`,
    )
    .flatMap(([signer, keys]) => keys.map((key) => ({ signer, key: fromHex(key) })))
    .filter(({ key }) =>
      equal(sha256(concat(toBytes(`${name}\n\x06`), key)).subarray(0, 4), value.subarray(0, 4)),
    );
  const valid = known.filter(({ key }) => ml_dsa44.verify(value.subarray(12), message, key));
  demand(valid.length > 0 || known.length === 0, `that of ${name} is false`);
  return valid.map(({ signer }) => signer);
}

/** Lines of unknown keys do not count. `unknown` is the name of one that is not of the log. */
function checkSignatures(receipt: Receipt, trust: Trust) {
  const signers = new Map<string, string[]>();
  let unknown = "";
  for (const [i, { text, number }] of receipt.signatures.entries()) {
    const [, name, value] = SIGNATURE.exec(text) ?? [];
    demand(
      name && i < SIGNATURES_MAX && (i === 0) === (name === receipt.origin),
      `line ${number} is malformed`,
    );
    const found = findSigners(receipt, name, fromBase64(value), trust);
    if (i === 0) continue;
    demand(found.length === 0 || !signers.has(name), `that of ${name} is repeated`);
    if (found.length > 0) signers.set(name, found);
    else unknown = name;
  }
  return { signers, unknown };
}

const newestFirst = ({ earlier = [], committees }: Trust) => [...earlier, ...committees].reverse();

function findCommittee(signers: string[], unknown: string, trust: Trust): Committee {
  const committee = newestFirst(trust).find((each) => isQuorum(signers, each));
  if (committee) return committee;
  const lists = Object.values(trust.keys);
  demand(lists.length === 0 || lists.some((keys) => keys.length > 0), NO_KEYS);
  demand(!unknown, `the trust file does not have this key of ${unknown}; ${ADVICE}`);
  throw new Error(`the signers have too little stake in every epoch of the trust file; ${ADVICE}`);
}

/** Old keys prove nothing after their time. Throws if it has ended before this commit. */
function areRetired(signers: string[], contents: Shown, trust: Trust): boolean {
  const { commit_index: commit, timestamp_ms: ms } = contents;
  for (const [age, committee] of newestFirst(trust).entries()) {
    const [stake, total] = weigh(signers, committee);
    const { last_commit = commit, last_ms = ms } = committee;
    if (commit <= last_commit && ms <= last_ms && 3n * stake >= total) return age > 0;
  }
  throw new Error(`its signers were replaced before commit ${commit} or its time; ${ADVICE}`);
}

export function during<T>(step: Step, check: () => T): T {
  try {
    return check();
  } catch (error) {
    throw error instanceof ReceiptError ? error : new ReceiptError(step, (error as Error).message);
  }
}

export interface VerifyOptions {
  /** What it must prove. Without this it can prove a rejection, or something else. */
  expect?: Expected;
  /** Refuses a receipt whose signers are retired. So does an expected age. */
  strict?: boolean;
  /** Needed above 45,000 bytes. */
  transaction?: Uint8Array;
  /** Second receipts: a later one proves by when it existed, that of a PUT who wrote a record. */
  also?: (string | Uint8Array)[];
}

/** Everything but what the caller expects. */
export function prove(parts: Receipt, trust: Trust, transaction?: Uint8Array): Shown & Signed {
  const contents = during("contents", () => readContents(parts.extra, transaction));
  if (!isIncluded(parts))
    throw new ReceiptError("inclusion", "the path does not lead to the tree head");
  const state = "id" in contents ? "" : `/state/${contents.commit_index}`;
  if (parts.origin !== `creto/${trust.chain}/${trust.genesis_id.toLowerCase()}${state}`)
    throw new ReceiptError("chain", `the trust file is not for ${parts.origin}`);
  const { signers, unknown } = during("signatures", () => checkSignatures(parts, trust));
  const all = [...signers.values()].flat();
  const { epoch, kept_commit: kept } = during("quorum", () => findCommittee(all, unknown, trust));
  if (kept !== undefined && contents.commit_index > kept)
    throw new ReceiptError("abandoned", `a recovery has undone all commits after ${kept}`);
  const retired = during("quorum", () => areRetired(all, contents, trust));
  const names = [...signers.keys()].map((name) => name.split("/")[2]);
  return { ...contents, signers: names, epoch, ...(retired && { retired }) };
}

const parse = (receipt: string | Uint8Array) => during("format", () => parseReceipt(receipt));

/** Returns what it proves, or throws a ReceiptError. A balance or contract must be expected. */
export function verifyReceipt(
  receipt: string | Uint8Array,
  trustFile: Trust | string | Uint8Array,
  options: VerifyOptions & { expect: { account: string } },
): ProvenBalance;
export function verifyReceipt(
  receipt: string | Uint8Array,
  trustFile: Trust | string | Uint8Array,
  options: VerifyOptions & { expect: { state: "contract" } },
): ProvenContract;
export function verifyReceipt(
  receipt: string | Uint8Array,
  trustFile: Trust | string | Uint8Array,
  options?: VerifyOptions | Uint8Array,
): Proven;
export function verifyReceipt(
  receipt: string | Uint8Array,
  trustFile: Trust | string | Uint8Array,
  options?: VerifyOptions | Uint8Array,
): Shown & Signed {
  const given = options instanceof Uint8Array ? { transaction: options } : (options ?? {});
  const { transaction, expect, strict, also = [], ...others }: VerifyOptions = given;
  if (given.constructor !== Object || Object.keys(others).length > 0 || !Array.isArray(also))
    throw new TypeError("the options are expect, strict, transaction and the list also");
  const expected = "expect" in given ? readExpected(expect) : undefined;
  const trust = readTrustOrNetwork(trustFile);
  const parts = parse(receipt);
  // Of several receipts, the transaction is of the one that lacks it.
  const check = (each: Receipt) => {
    const takesIt = also.length === 0 || during("contents", () => lacksTransaction(each.extra));
    return prove(each, trust, takesIt ? transaction : undefined);
  };
  const proven = check(parts);
  for (const text of also) {
    const second = check(parse(text));
    during("contents", () => addSecond(proven, second));
    if (second.retired) proven.retired = true;
  }
  if (proven.retired && (strict || expected?.age)) throw new ReceiptError("quorum", RETIRED);
  if (expected || proven.state === "balance" || proven.state === "contract")
    during("expected", () => compare(expected ?? {}, proven, parts.extra));
  return proven;
}
