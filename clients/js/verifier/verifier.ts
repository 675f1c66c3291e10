// SPDX-License-Identifier: Apache-2.0
// creto-verify.html. Every input removes all verdicts at once, and then they are made again.
import { parseExpectations } from "../page/expectations.js";
import { byId, type Content, count, facts, make, quote, time } from "../page/view.js";
import { readExpected } from "../src/expected.js";
import type { Trust } from "../src/trust.js";
import { addSources, type Basis, findBasis, type Sources } from "./basis.js";
import { addChoice, bundleFiles, type Given, readFile } from "./files.js";
import { showSum, showVerdict } from "./report.js";
import { judge } from "./verdict.js";

const RECEIPT_MIB_MAX = 4;
const SOURCE_MIB_MAX = 256;

let sources: Sources = {};
/** Undefined: it must be found again. */
let basis: Basis | undefined;
let receipts: Given[][] = [];
/** Inputs take effect in their order, however long it takes to read a file. */
let queue = Promise.resolve();
let latest = new AbortController();

const input = (id: string) => byId<HTMLInputElement>(id);
const show = (id: string, ...contents: Content[]) => byId(id).replaceChildren(...contents);
const showError = (title: string, error: unknown) =>
  make("p.warning.bad", make("b", `${title}: `), (error as Error).message);
const refuseBasis = (error: unknown): Basis => ({ view: [showError("No trust file", error)] });

/** Lets the browser draw and take input. A timer would be slowed down in a hidden tab. */
async function showProgress(signal: AbortSignal, done: number, total: number): Promise<void> {
  byId<HTMLProgressElement>("progress").value = done / total;
  const { port1, port2 } = new MessageChannel();
  await new Promise((resolve) => {
    port1.onmessage = resolve;
    port2.postMessage(0);
  });
  port1.close();
  signal.throwIfAborted();
}

async function updateBasis(signal: AbortSignal): Promise<Basis> {
  const knownId = input("genesis-id").value.replace(/\s/g, "").toLowerCase();
  const found = await findBasis(sources, knownId, {
    trusted: input("trusted")
      .value.split(/[\s,]+/)
      .filter(Boolean),
    onProgress: (done, total) => showProgress(signal, done, total),
  }).catch(refuseBasis);
  signal.throwIfAborted();
  return found;
}

async function checkReceipts(trust: Trust | undefined, signal: AbortSignal): Promise<void> {
  const bundles = bundleFiles(receipts);
  const lines = input("expect")
    .value.split("\n")
    .filter((line) => line.trim());
  const expected = lines.length > 0 ? readExpected(parseExpectations(lines)) : undefined;
  const strict = input("strict").checked;
  if (bundles.length === 0) return show("sum", "No receipts yet.");
  if (!trust) return show("sum", `Receipts that wait for step 1: ${count(bundles.length)}.`);
  const cards = [];
  const shownIds = new Set<string>();
  for (const bundle of bundles) {
    await showProgress(signal, cards.length, bundles.length);
    cards.push(showVerdict(bundle, await judge(bundle, trust, { expected, strict }), shownIds));
  }
  signal.throwIfAborted();
  const terms = facts({
    Checked: `${time(Date.now())}, by the clock of this computer`,
    "Each must prove": expected && make("div", ...lines.map((line) => make("div", quote(line)))),
    "Retired signers": strict ? "are refused" : undefined,
  });
  show("sum", ...showSum(cards));
  show("verdicts", terms, ...cards);
}

async function refresh(signal: AbortSignal): Promise<void> {
  try {
    signal.throwIfAborted();
    const hasAnchor = input("genesis-id").value || input("trusted").value;
    byId("anchors").hidden = !sources.genesis && !sources.certificates && !hasAnchor;
    basis ??= await updateBasis(signal);
    if (!byId("basis").hasChildNodes()) show("basis", ...basis.view);
    await checkReceipts(basis.trust, signal);
  } catch (error) {
    if (!signal.aborted) show("sum", showError("Nothing was checked", error));
  }
  if (!signal.aborted) byId("results").setAttribute("aria-busy", "false");
}

function update(change?: () => unknown): void {
  latest.abort();
  latest = new AbortController();
  const { signal } = latest;
  byId("results").setAttribute("aria-busy", "true");
  show("sum", "Checking…");
  show("verdicts");
  queue = queue.then(change).then(() => refresh(signal));
}

/** After a wrong file nothing is trusted: the user may believe that it has replaced the others. */
function changeBasis(files: File[]): void {
  show("basis");
  update(async () => {
    basis = undefined;
    try {
      if (files.length > 2)
        throw new Error("choose a genesis with certificates, or one trust file");
      const read = await Promise.all(files.map((file) => readFile(file, SOURCE_MIB_MAX)));
      if (read.length > 0) sources = addSources(sources, read);
    } catch (error) {
      sources = {};
      basis = refuseBasis(error);
    }
  });
}

function addReceipts(files: File[]): void {
  update(async () => {
    const read = [];
    for (const file of files) read.push(await readFile(file, RECEIPT_MIB_MAX));
    receipts = addChoice(receipts, read);
  });
}

/** Each step has its own place, so a file among the receipts never becomes the trust file. */
function acceptFiles(id: string, take: (files: File[]) => void): void {
  const chooser = input(id);
  chooser.onchange = () => {
    take([...(chooser.files ?? [])]);
    chooser.value = "";
  };
  chooser.closest("section")?.addEventListener("drop", ({ dataTransfer }) => {
    if (dataTransfer?.files.length) take([...dataTransfer.files]);
  });
}

acceptFiles("sources", changeBasis);
acceptFiles("receipts", addReceipts);
// Otherwise the browser would open a dropped file in place of this page.
document.ondragover = document.ondrop = (event) => event.preventDefault();
byId("anchors").oninput = () => changeBasis([]);
byId("demands").oninput = () => update();
byId("clear").onclick = () => update(() => receipts.splice(0));
byId("print").onclick = () => print();
byId("stopped").remove();
update();
