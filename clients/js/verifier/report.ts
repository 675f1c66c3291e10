// SPDX-License-Identifier: Apache-2.0
// The card of each verdict, and their sum. Words and signs say all that colours say.
import { count, facts, make, quote, warningLines } from "../page/view.js";
import { type Bundle, companionsOf } from "./files.js";
import { describeFindings, headlineOf, warningsOf } from "./findings.js";
import type { Refusal, Verdict } from "./verdict.js";

/** `exit` is the exit code of creto-verify. */
const KINDS = {
  proven: { exit: 0, tone: "good", sign: "✓", label: "proven" },
  warned: { exit: 0, tone: "warn", sign: "!", label: "proven with a warning" },
  failed: { exit: 0, tone: "bad", sign: "!", label: "failed on the ledger" },
  unexpected: { exit: 1, tone: "bad", sign: "≠", label: "not as expected" },
  refused: { exit: 4, tone: "bad", sign: "×", label: "not proven" },
  unknown: { exit: 5, tone: "quiet", sign: "?", label: "cannot tell" },
  unchecked: { exit: 2, tone: "quiet", sign: "?", label: "not checked" },
};

type Heading = [kind: keyof typeof KINDS, title: string, advice?: string];

const ORIGINAL = "Ask for the original file, as an attachment.";
const CHANGED: Heading = ["refused", "Not proven: it is damaged or forged", ORIGINAL];
const REFUSALS: Record<Refusal["step"], Heading> = {
  files: ["unchecked", "Not checked"],
  format: ["refused", "Not proven: this is not a readable receipt", ORIGINAL],
  contents: ["refused", "Not proven: its parts do not fit together", ORIGINAL],
  inclusion: CHANGED,
  signatures: CHANGED,
  chain: ["refused", "Not proven: it names another chain"],
  quorum: [
    "unknown",
    "Cannot tell with this trust file",
    "It may be true or false. Ask a member for newer certificates, or for a renewed receipt.",
  ],
  abandoned: ["refused", "Not proven: a recovery has undone it"],
  secret: ["refused", "Not proven: the secret does not fit the receipt"],
  expected: ["unexpected", "Not as expected: it proves something else"],
};

function headingOf({ findings, refusal }: Verdict, warnings: string[]): Heading {
  if (refusal) return REFUSALS[refusal.step];
  const { title, hasFailed } = headlineOf(findings);
  if (hasFailed)
    return [
      "failed",
      title,
      "The receipt is valid, and proves that the marked operations had no effect.",
    ];
  return [warnings.length > 0 ? "warned" : "proven", title];
}

/** `shownIds` collects the transactions of all cards: two receipts must not pass for two payments. */
export function showVerdict(bundle: Bundle, verdict: Verdict, shownIds: Set<string>): HTMLElement {
  const { findings, refusal } = verdict;
  const warnings = findings ? warningsOf(findings) : [];
  const id = findings && "id" in findings.proven && findings.proven.id;
  if (id && shownIds.has(id)) warnings.push("a receipt above is of the same transaction");
  if (id) shownIds.add(id);
  const [kind, title, advice] = headingOf(verdict, warnings);
  const { exit, tone, sign } = KINDS[kind];
  const names = [bundle, ...companionsOf(bundle)].map(({ name }) => make("div", quote(name)));
  const card = make(
    `article.${tone}`,
    make("h3", Object.assign(make("span.sign", sign), { ariaHidden: "true" }), make("b", title)),
    ...(advice ? [make("p", advice)] : []),
    ...warningLines(warnings),
    facts({
      [names.length > 1 ? "Files" : "File"]: make("div", ...names),
      "Fault in": refusal && refusal.file !== bundle ? quote(refusal.file.name) : undefined,
      Reason: refusal?.message,
      State: refusal && findings?.proven.state,
      ...(findings && describeFindings(findings)),
    }),
  );
  Object.assign(card.dataset, {
    kind,
    exit,
    step: refusal?.step ?? "",
    state: findings?.proven.state ?? "",
  });
  return card;
}

export function showSum(cards: HTMLElement[]): HTMLElement[] {
  return Object.entries(KINDS).flatMap(([kind, { tone, label }]) => {
    const { length } = cards.filter(({ dataset }) => dataset.kind === kind);
    return length > 0 ? [make(`b.badge.${tone}`, `${count(length)} ${label}`)] : [];
  });
}
