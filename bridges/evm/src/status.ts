// SPDX-License-Identifier: Apache-2.0
// creto-evm status
import { Bridge } from "./bridge.js";
import { printable } from "./creto.js";
import { explain, Failure, UNKNOWN } from "./errors.js";
import type { Options } from "./options.js";
import { type Survey, survey } from "./survey.js";

const timeOf = (ms: number | null) => (ms === null ? "unknown" : new Date(ms).toISOString());

function* describeBridge({ bridge, final_block, inbox, set, filters }: Survey) {
  yield `bridge       ${bridge}`;
  yield `final block  ${final_block}`;
  yield `inbox        ${inbox.address}  set ${inbox.set}  ${inbox.stopped ? "STOPPED" : "open"}`;
  if (inbox.chosen)
    yield `chosen set   ${inbox.chosen.set}  in force from ${timeOf(inbox.chosen.from_ms)}`;
  yield `newest set   ${set.number}  ${set.problem ?? set.state}`;
  for (const { address, topics, from } of filters)
    yield `filter       ${address}  from ${from}  ${topics.map((each) => each ?? "any").join(" ")}`;
}

function* describeAttestors({ attestors }: Survey) {
  yield `${"attestor".padEnd(44)}account   key       reported block  balance`;
  for (const { address, account, key_proven, reported_block, balance } of attestors) {
    const key = { true: "proven", false: "UNPROVEN", null: "-" }[`${key_proven}` as const];
    const block = String(reported_block ?? "-");
    yield [address, account.slice(0, 8), key.padEnd(8), block.padEnd(14), balance].join("  ");
  }
}

function* describeOpen({ open_votes, unsigned_messages, not_examined, inbox }: Survey) {
  const rest = (count: number) => (count > 0 ? `; ${count} older records were not examined` : "");
  yield `open votes: ${open_votes.length}${rest(not_examined.votes)}`;
  for (const { event, since_ms, set, votes, differ, missing } of open_votes) {
    const remark = differ ? ", which DIFFER" : "";
    yield `  ${event}`;
    yield `    votes: ${votes} in set ${set}${remark}; last: ${timeOf(since_ms)}`;
    for (const address of missing) yield `    not voted: ${address}`;
  }
  yield `unsigned messages: ${unsigned_messages.length}${rest(not_examined.messages)}`;
  for (const { message, since_ms, signatures, missing } of unsigned_messages) {
    yield `  ${message}`;
    yield `    signatures: ${signatures} of ${inbox.size}; sent: ${timeOf(since_ms)}`;
    for (const address of missing) yield `    not signed: ${address}`;
  }
}

export async function status([word]: string[], options: Options): Promise<void> {
  const found = await Bridge.open(word, options)
    .then(survey)
    .catch((error) => {
      throw error instanceof Failure ? error : new Failure(UNKNOWN, explain(error));
    });
  if (options.json) return console.log(JSON.stringify(found));
  const parts = [describeBridge(found), describeAttestors(found), describeOpen(found)];
  console.log(parts.map((lines) => [...lines].map(printable).join("\n")).join("\n\n"));
}
