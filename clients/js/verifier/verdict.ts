// SPDX-License-Identifier: Apache-2.0
// Judges a receipt with its companions, in the order of creto-verify.
import { addSecond } from "../src/also.js";
import { type Text, toPlain } from "../src/bytes.js";
import { attemptsOf, lacksTransaction } from "../src/contents.js";
import { compare, type readExpected } from "../src/expected.js";
import { during, parseReceipt, prove, RETIRED, ReceiptError, type Step } from "../src/receipt.js";
import { openPut, openRecord, readSecret } from "../src/sealed/disclosure.js";
import type { Trust } from "../src/trust.js";
import { type Bundle, companionsOf, endingOf, type Given } from "./files.js";

export interface Demands {
  expected?: ReturnType<typeof readExpected>;
  strict: boolean;
}

export interface Findings {
  proven: ReturnType<typeof prove>;
  attempts: ReturnType<typeof attemptsOf>;
  disclosed: { key: Text; value: Text; sender?: string }[];
}

/** The step "files" fails if a file is missing or cannot be read. */
export class Refusal extends Error {
  constructor(
    readonly step: Step | "files" | "secret",
    readonly file: Given,
    reason: string,
  ) {
    super(reason);
  }
}

/** A true receipt that proves something else than is expected has both. */
export type Verdict =
  { findings: Findings; refusal?: undefined } | { findings?: Findings; refusal: Refusal };

function inFile<T>(file: Given, step: Step, check: () => T): T {
  try {
    return during(step, check);
  } catch (error) {
    throw error instanceof ReceiptError ? new Refusal(error.step, file, error.reason) : error;
  }
}

const withEnding = ({ companions }: Bundle, ...endings: string[]) =>
  companions.filter((each) => endings.includes(endingOf(each) ?? ""));

/** Names the usual mistakes. */
function parseFile(file: Given) {
  try {
    return parseReceipt(file.bytes);
  } catch (error) {
    const start = toPlain(file.bytes.subarray(0, 100)).trim();
    if (endingOf(file) === "tx" || endingOf(file) === "secret")
      throw new Refusal("files", file, "add the receipt that has the same name before its ending");
    let reason = (error as Error).message;
    if (file.bytes.length === 0) reason = "it is empty";
    if (start.startsWith("PK"))
      reason = "it is an archive or a document; unpack the receipts first";
    if (/^[{[]\s*["{]/.test(start))
      reason = "it is JSON; a genesis, certificates or a trust file belong in step 1";
    throw new Refusal("format", file, reason);
  }
}

function proveFile(file: Bundle, trust: Trust) {
  const parts = parseFile(file);
  const transaction = withEnding(file, "tx").at(-1)?.bytes;
  if (!transaction?.length && inFile(file, "contents", () => lacksTransaction(parts.extra)))
    throw new Refusal(
      "files",
      file,
      "its transaction is a file of its own, with the ending .tx; add that, too",
    );
  const proven = inFile(file, "contents", () => prove(parts, trust, transaction));
  const attempts = "id" in proven ? attemptsOf(parts.extra, transaction) : [];
  return { proven, attempts, extra: parts.extra };
}

async function openSecret(file: Given, proven: Findings["proven"], { genesis_id }: Trust) {
  try {
    if (proven.state === "present") return await openRecord(proven, file.bytes, genesis_id);
    return await openPut(proven, readSecret(file.bytes), genesis_id);
  } catch (error) {
    throw new Refusal("secret", file, (error as Error).message);
  }
}

export async function judge(
  bundle: Bundle,
  trust: Trust,
  { expected, strict }: Demands,
): Promise<Verdict> {
  let findings: Findings | undefined;
  try {
    for (const file of [bundle, ...companionsOf(bundle)])
      if (file.fault) throw new Refusal("files", file, file.fault);
    const { proven, attempts, extra } = proveFile(bundle, trust);
    for (const file of withEnding(bundle, "date", "put")) {
      const second = proveFile(file, trust).proven;
      inFile(file, "contents", () => addSecond(proven, second));
      if (second.retired) proven.retired = true;
    }
    const secrets = withEnding(bundle, "secret");
    const disclosed = await Promise.all(secrets.map((file) => openSecret(file, proven, trust)));
    if (proven.retired && (strict || expected?.age)) throw new Refusal("quorum", bundle, RETIRED);
    findings = { proven, attempts, disclosed };
    if (expected) inFile(bundle, "expected", () => compare(expected, proven, extra));
    return { findings };
  } catch (error) {
    if (!(error instanceof Refusal)) throw error;
    return { findings, refusal: error };
  }
}
