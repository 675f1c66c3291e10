// SPDX-License-Identifier: Apache-2.0
// Verifies receipts offline (docs/spec/receipts.md).
import { sha256 } from "@noble/hashes/sha2.js";
import { ml_dsa44 } from "@noble/post-quantum/ml-dsa.js";
import {
  concat,
  equal,
  fromBase64,
  fromHex,
  littleEndian,
  parseJson,
  sized,
  toBytes,
  toText,
} from "./bytes.js";
import { type Contents, demand, leafOf, readContents } from "./contents.js";

/** The file of `creto trust new`. */
export interface Trust {
  format: string;
  chain: string;
  genesis_id: string;
  committees: { epoch: number; stakes: Record<string, number | bigint> }[];
  keys: Record<string, string[]>;
}

export type Proven = Contents & { signers: string[]; epoch: number };
/** In the order of the checks. After "quorum", a newer trust file may help. */
export type Step = "format" | "contents" | "inclusion" | "chain" | "signatures" | "quorum";

export class ReceiptError extends Error {
  override name = "ReceiptError";
  constructor(
    readonly step: Step,
    readonly reason: string,
  ) {
    super(`${step}: ${reason}`);
  }
}

const FORM =
  /^c2sp\.org\/tlog-proof@v1\nextra (\S{1,61484})\nindex (0|[1-9]\d{0,18})\n((?:[^\s=]{43}=\n){0,64})\n([!-~]{1,159})\n([1-9]\d{0,18})\n([^\s=]{43}=)\n\n(.*)$/s;
const ADVICE = "run 'creto trust update', or fetch the receipt again";

export function parseReceipt(receipt: string | Uint8Array) {
  const parts = FORM.exec(String(toText(toBytes(receipt))));
  demand(parts, "it is not a receipt, or it was changed; its line ends must be LF");
  const [, extra, index, path, origin, size, root, signatures] = parts;
  return {
    extra: fromBase64(extra),
    index: BigInt(index),
    path: path.split("\n").slice(0, -1).map(fromBase64),
    origin,
    size: BigInt(size),
    root: fromBase64(root),
    signatures,
  };
}
type Receipt = ReturnType<typeof parseReceipt>;

export function readTrust(file: Trust | string | Uint8Array): Trust {
  const isText = typeof file === "string" || file instanceof Uint8Array;
  try {
    const trust = isText ? parseJson<Trust>(new TextDecoder().decode(toBytes(file))) : file;
    const isStake = (stake: number | bigint) => littleEndian(stake, 8).some(Boolean);
    demand(trust.format === "creto-trust-1" && trust.keys, "another format");
    demand(
      trust.committees.every((c) => Object.values(c.stakes).every(isStake)),
      "no stake",
    );
    return trust;
  } catch (cause) {
    throw new TypeError("not the contents of a trust file; 'creto trust new' makes one", { cause });
  }
}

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
  if (known.length === 0)
    throw new ReceiptError("quorum", `the trust file does not have this key of ${name}; ${ADVICE}`);
  const valid = known.filter(({ key }) => ml_dsa44.verify(value.subarray(12), message, key));
  demand(valid.length > 0, `that of ${name} is false`);
  return valid.map(({ signer }) => signer);
}

function checkSignatures(receipt: Receipt, trust: Trust): Map<string, string[]> {
  const signers = new Map<string, string[]>();
  const lines = receipt.signatures.split("\n", 132);
  demand(lines.pop() === "" && lines.length <= 129, "a line is malformed");
  for (const line of lines) {
    const [, name, value] = /^— ([!-~]{1,159}) ([^\s=]{3243}=)$/.exec(line) ?? [];
    demand(name && (signers.size === 0) === (name === receipt.origin), "a line is malformed");
    demand(!signers.has(name), `that of ${name} is repeated`);
    signers.set(name, findSigners(receipt, name, fromBase64(value), trust));
  }
  signers.delete(receipt.origin);
  return signers;
}

function findEpoch(signers: string[], trust: Trust): number {
  for (const { epoch, stakes } of [...trust.committees].reverse()) {
    const sum = (some: string[]) => some.reduce((sum, signer) => sum + BigInt(stakes[signer]), 0n);
    const members = Object.keys(stakes);
    if (3n * sum(members.filter((member) => signers.includes(member))) > 2n * sum(members))
      return epoch;
  }
  throw new Error(`the signers have too little stake in every epoch of the trust file; ${ADVICE}`);
}

function during<T>(step: Step, check: () => T): T {
  try {
    return check();
  } catch (error) {
    throw error instanceof ReceiptError ? error : new ReceiptError(step, (error as Error).message);
  }
}

/**
 * Returns what the receipt proves, or throws a ReceiptError. Compare that with what you expect: it
 * can be a rejection, or about something else. `transaction` is needed above 45,000 bytes.
 */
export function verifyReceipt(
  receipt: string | Uint8Array,
  trustFile: Trust | string | Uint8Array,
  transaction?: Uint8Array,
): Proven {
  const trust = readTrust(trustFile);
  const parts = during("format", () => parseReceipt(receipt));
  const contents = during("contents", () => readContents(parts.extra, transaction));
  if (!isIncluded(parts))
    throw new ReceiptError("inclusion", "the path does not lead to the tree head");
  const state = "key" in contents ? `/state/${contents.commit_index}` : "";
  if (parts.origin !== `creto/${trust.chain}/${trust.genesis_id}${state}`) {
    throw new ReceiptError("chain", `the trust file is not for ${parts.origin}`);
  }
  const signers = during("signatures", () => checkSignatures(parts, trust));
  const epoch = during("quorum", () => findEpoch([...signers.values()].flat(), trust));
  return { ...contents, signers: [...signers.keys()].map((name) => name.split("/")[2]), epoch };
}
