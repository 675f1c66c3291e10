// SPDX-License-Identifier: Apache-2.0
// Checks a receipt, and shows each step.

import { accountOf } from "../src/certificate.js";
import type { Client } from "../src/client.js";
import { lacksTransaction, resultsOf, subjectOf } from "../src/contents.js";
import { readTrustOrNetwork } from "../src/context.js";
import {
  type Proven,
  type ProvenBalance,
  parseReceipt,
  RETIRED,
  ReceiptError,
  type Step,
  verifyReceipt,
} from "../src/receipt.js";
import { eraOf, type Trust } from "../src/trust.js";
import { effectLine, failureLines, tally } from "./effects.js";
import { parseExpectations } from "./expectations.js";
import { commitLink, idLink, joined, keyLink, SAFE_DIGITS, validatorLink } from "./links.js";
import { ROWS } from "./lists.js";
import { money } from "./money.js";
import { connect, type Status, type Validators } from "./node.js";
import { showValue } from "./values.js";
import {
  button,
  byId,
  type Content,
  facts,
  fill,
  make,
  saveFile,
  time,
  warningLines,
} from "./view.js";

const STEPS: Record<Exclude<Step, "abandoned" | "expected">, string> = {
  format: "The file is a receipt",
  contents: "Its contents are intact",
  inclusion: "Its contents are in the signed history",
  chain: "The history belongs to this network",
  signatures: "Signatures by known keys are valid",
  quorum: "The signers hold over ⅔ of the stake",
};
const NO_TRUST = {
  format: "creto-trust-1",
  chain: "none",
  genesis_id: "0".repeat(64),
  committees: [{ epoch: 1, stakes: { nobody: 1 } }],
  keys: {},
};

const given: {
  receipt?: string | Uint8Array;
  trust?: Trust;
  transaction?: Uint8Array;
  also?: Uint8Array[];
  /** What the node has said about itself when it sent the receipt. */
  warnings?: string[];
} = {};
let checks = 0; // only the last one is shown

interface Cosigners {
  cosigners: { era: number; key: string; consensus_key: string }[];
  next?: number;
}

/** Without a trust file there is only this node's word for who the validators are. */
async function askForTrust(node: Client): Promise<Trust> {
  const { chain, genesis_id } = await node.read<Status>("/v1/node/status");
  const { epoch, validators } = await node.read<Validators>("/v1/validators");
  const members = validators.filter(({ stake }) => stake > 0);
  const keys: Trust["keys"] = {};
  for (let from: number | undefined = 0; from !== undefined;) {
    const page: Cosigners = await node.read(`/v1/cosigners?from=${from}`);
    for (const { era, key, consensus_key } of page.cosigners) {
      const member = members.find(({ signer }) => signer === accountOf(consensus_key));
      if (member && era === eraOf(epoch)) keys[member.name] = [...(keys[member.name] ?? []), key];
    }
    from = page.next;
  }
  const stakes = Object.fromEntries(members.map(({ name, stake }) => [name, stake]));
  return { ...NO_TRUST, chain, genesis_id, committees: [{ epoch, stakes }], keys };
}

function show(passed: number, hasFailed: boolean, tone = "", ...verdict: Content[]): void {
  fill(
    byId("steps"),
    Object.values(STEPS).map((text, i) => {
      const [row, word] =
        i < passed
          ? ["li.good", "passed"]
          : i === passed && hasFailed
            ? ["li.bad", "failed"]
            : ["li", ""];
      return make(row, make("span", text), make("small", word));
    }),
  );
  byId("verdict").className = tone;
  byId("verdict").replaceChildren(...make("div", ...verdict).childNodes);
}

function describe(proven: Proven | ProvenBalance): Record<string, Content> {
  if (proven.state === "balance")
    return { Account: idLink(proven.account, SAFE_DIGITS), Balance: money(proven.balance) };
  if (proven.state === "absent") return { Key: keyLink(proven.key) };
  if (proven.state === "present")
    return {
      Key: keyLink(proven.key),
      Value: showValue(proven.value),
      Owner: idLink(proven.owner, 64),
      Writer: proven.writer ? idLink(proven.writer, 64) : "not proven",
    };
  const effects = proven.operations.map(effectLine);
  if (effects.length > ROWS) {
    const rest = make("summary", `and ${tally(proven.operations.slice(ROWS))}`);
    effects.push(make("details", rest, ...effects.splice(ROWS)));
  }
  const failures = (proven.trace ?? []).flatMap(failureLines);
  const why = proven.state === "final" ? "each operation has failed" : proven.result;
  return {
    Effect: effects.length > 0 ? make("div", ...effects) : `none (${why})`,
    Failure: failures.length > 0 ? make("div", ...failures) : "",
    Id: idLink(proven.id, SAFE_DIGITS),
    Sender: idLink(proven.account, SAFE_DIGITS),
  };
}

/** A transaction with independent operations is final even if all of them have failed. */
function describeFailures(proven: Proven | ProvenBalance, receipt: string | Uint8Array): string {
  if (proven.state !== "final") return "";
  const results = resultsOf(parseReceipt(receipt).extra);
  const failed = results.filter((result) => result !== 0).length;
  return failed > 0 ? `, but ${failed} of ${results.length} operations have failed` : "";
}

function showProven(proven: Proven | ProvenBalance, failures: string, warnings: string[]): void {
  const subject = "id" in proven ? "the transaction is" : "key" in proven ? "the record was" : "a";
  const hasNoEffect = "operations" in proven && proven.operations.length === 0;
  const caveat = given.trust
    ? "Never take the trust file from whoever gave you the receipt."
    : "This node supplied the keys. Add your network file or trust file to rely on no node.";
  show(
    6,
    false,
    proven.retired || hasNoEffect || failures || warnings.length > 0 ? "warn" : "good",
    make("b", `${given.trust ? "Proven" : "Valid"}: ${subject} ${proven.state}${failures}`),
    ...warningLines(warnings),
    facts({
      ...describe(proven),
      In: commitLink(proven.commit_index, proven.timestamp_ms),
      "Existed by": proven.existed_by_ms ? time(proven.existed_by_ms + 999) : undefined,
      Signers: joined(proven.signers.sort().map(validatorLink)),
      Warning: proven.retired && RETIRED,
    }),
    make("small", caveat),
  );
}

function showRefusal({ step, reason }: ReceiptError, hasTrust: boolean): void {
  const passed = Object.keys(STEPS).indexOf(step);
  if (passed < 0)
    show(
      6,
      false,
      "bad",
      make("b", step === "expected" ? "Not as expected: " : "Abandoned: "),
      reason,
    );
  else if (step === "chain" && !hasTrust)
    show(passed, false, "warn", "The other steps need your network file or trust file.");
  else show(passed, true, "bad", make("b", "Not proven: "), reason);
}

function verify(receipt: string | Uint8Array, trust: Trust): Proven | ProvenBalance {
  const { transaction, also } = given;
  const expect = parseExpectations(byId<HTMLInputElement>("expect").value.split(/\s+/));
  if (Object.keys(expect).length > 0)
    return verifyReceipt(receipt, trust, { transaction, also, expect });
  try {
    return verifyReceipt(receipt, trust, { transaction, also });
  } catch (error) {
    if ((error as ReceiptError).step !== "expected") throw error;
    const { account } = subjectOf(parseReceipt(receipt).extra);
    if (!account) throw new Error("This is the receipt of a contract. Check it with creto-verify.");
    return verifyReceipt(receipt, trust, { also, expect: { account } });
  }
}

/** `load` returns what is to be given from now on. */
async function check(load: () => Promise<typeof given>): Promise<void> {
  const mine = ++checks;
  let trust: Trust = NO_TRUST;
  show(0, false);
  try {
    const loaded = await load();
    if (mine === checks)
      Object.assign(
        given,
        loaded.receipt && { transaction: undefined, also: [], warnings: [] },
        loaded,
      );
    byId("chosen").textContent = given.trust
      ? `trusting ${given.trust.chain}, genesis ${given.trust.genesis_id.slice(0, 32)}…`
      : "";
    const warnings = [...(given.warnings ?? [])];
    trust = given.trust ?? (await askForTrust(connect(warnings)).catch(() => NO_TRUST));
    if (mine !== checks || !given.receipt) return;
    const proven = verify(given.receipt, trust);
    showProven(proven, describeFailures(proven, given.receipt), warnings);
  } catch (error) {
    if (mine !== checks) return;
    if (error instanceof ReceiptError) showRefusal(error, trust !== NO_TRUST);
    else show(0, false, "warn", (error as Error).message);
  }
}

/** With `fileName` it is also saved. A large transaction is a second file. */
export function checkFromNode(
  fetchReceipt: (node: Client) => Promise<string>,
  fileName?: string,
): void {
  byId("receipt").focus();
  check(async () => {
    const warnings: string[] = [];
    const node = connect(warnings);
    const receipt = await fetchReceipt(node);
    const { extra } = parseReceipt(receipt);
    const { id = "" } = subjectOf(extra);
    const transaction = lacksTransaction(extra) ? await node.signedPart(id) : undefined;
    if (fileName) saveFile(fileName, [receipt]);
    if (fileName && transaction) saveFile(`${fileName}.tx`, [transaction]);
    return { receipt, transaction, warnings };
  });
}

export function receiptButtons(
  name: string,
  fetchReceipt: (node: Client) => Promise<string>,
): HTMLElement {
  return make(
    "p.actions",
    button("Check receipt", () => checkFromNode(fetchReceipt)),
    button("Download receipt", () => checkFromNode(fetchReceipt, `${name}.tlog-proof`)),
  );
}

/** A file that is sent as a receipt must not be able to replace the trust file. */
async function readFiles(files: File[]): Promise<typeof given> {
  const loaded: typeof given = {};
  for (const file of files) {
    const isTrust = file.name.endsWith(".json");
    if (file.size > (isTrust ? 64 : 4) << 20)
      throw new Error("This file is too large to be the right one.");
    if (isTrust && (given.trust || loaded.trust))
      throw new Error("Reload the page to use another trust file.");
    const bytes = new Uint8Array(await file.arrayBuffer());
    if (isTrust) loaded.trust = readTrustOrNetwork(bytes);
    else if (/\.(date|put)$/.test(file.name)) loaded.also = [...(loaded.also ?? []), bytes];
    else loaded[file.name.endsWith(".tx") ? "transaction" : "receipt"] = bytes;
  }
  return loaded;
}

export function takeFiles(): void {
  const input = byId<HTMLInputElement>("files");
  const take = (files?: FileList | null) => check(() => readFiles([...(files ?? [])]));
  input.onchange = () => {
    take(input.files);
    input.value = "";
  };
  byId("expect").onchange = () => take();
  document.ondragover = (event) => event.preventDefault();
  document.ondrop = (event) => {
    event.preventDefault();
    take(event.dataTransfer?.files);
  };
  show(0, false);
}
