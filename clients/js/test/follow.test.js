// SPDX-License-Identifier: Apache-2.0
// The follower's rule passes the vectors that all clients share, and changes come with positions.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { changesOf } from "../dist/changes.js";
import { judgeRound, KEPT_OUTDATED, KEPT_UNNAMED } from "../dist/follow_rule.js";
import { atCommit, startClient } from "./mock.js";

const file = new URL("../../../tests/vectors/follow.json", import.meta.url);
const vectors = JSON.parse(readFileSync(file, "utf8"));
const ERA = 1e9;

function placeOf(text = "0.0") {
  const [commit, position = 999999999] = text.split(" ")[0].split(".");
  return (BigInt(commit) << 32n) + BigInt(position);
}

function sourceOf({ weight = 1, era = 0, events = [], kept = KEPT_UNNAMED, ...node }) {
  return {
    state: node.state ?? (node.refuses ? "refused" : node.next ? "page" : "unasked"),
    weight: BigInt(weight),
    isAvoided: node.avoided,
    isRepeated: node.repeated,
    searched: placeOf(node.searched),
    events: events.map((gist) => ({ place: placeOf(gist), gist })),
    next: placeOf(node.next),
    era,
    more: node.more,
    isStale: node.stale,
    keptCommit: kept === "outdated" ? KEPT_OUTDATED : kept,
    problem: node.refuses,
  };
}

test("rounds have the shared verdicts", () => {
  assert.ok(vectors.rounds.length > 0);
  for (const { name, needed = 2, compares = true, verdict: wanted, ...round } of vectors.rounds) {
    const sources = round.nodes.map(sourceOf);
    const after = round.after === null ? undefined : placeOf("1.0");
    const verdict = judgeRound({
      sources,
      needed: BigInt(needed),
      isStrict: round.strict,
      compares,
      after,
      hasEra: round.has_era ?? after !== undefined,
      waitSeconds: 5,
    });
    const indexesOf = (some = []) => some.map((source) => sources.indexOf(source));
    const found = {
      name,
      step: verdict.step,
      node: Math.max(0, sources.indexOf(verdict.node)),
      count: verdict.count ?? 0,
      wait: verdict.waitSeconds ?? 0,
      confirmed: Boolean(verdict.isConfirmed),
      ahead: Boolean(verdict.isAhead),
      more: Boolean(verdict.more),
      nodes: indexesOf(verdict.nodes),
      overruled: indexesOf(verdict.overruled),
      reports: indexesOf(verdict.reports),
      after: verdict.after ?? 0n,
      searched: sources.map((source) => verdict.searched?.get(source) ?? 0n),
    };
    assert.deepEqual(found, {
      ...{ name, node: 0, count: 0, wait: 0, nodes: [], overruled: [], reports: [] },
      ...{ confirmed: false, ahead: false, more: false },
      ...wanted,
      after: placeOf(wanted.after),
      searched: sources.map((_, i) => placeOf(wanted.searched?.[i])),
    });
  }
});

test("events have the shared changes", () => {
  const { events, prefix, changes } = vectors.changes;
  const whole = events.map(({ event, data }) => ({ event, ...data }));
  assert.deepEqual(changesOf(whole, prefix), changes);
});

/** Its present and its list are at commit 4. Each page searches two commits; commit 7 has a change. */
function ledger({ path, query }) {
  const headers = atCommit(4, ERA + 3);
  if (path === "/v1/state") return { json: { commit_index: 4, records: [] }, headers };
  const after = Number.parseInt(query.get("after") ?? "2", 10);
  const operations = ["other", "a/1"].map((key) => ({ op: "delete", key }));
  const events = after === 6 ? [{ id: "7.0", event: "transaction", data: { operations } }] : [];
  return { json: { events, next: `${after + 2}`, more: true, era: ERA }, headers };
}

async function take(batches) {
  const { changes, position } = (await batches.next()).value;
  return [changes.map(({ key }) => key), position];
}

test("the present and quiet rounds give positions", async (t) => {
  const { client, nodes } = await startClient(t, [ledger, ledger, ledger]);
  const batches = client.changes("a/");
  assert.deepEqual(await take(batches), [[], `4.999999999.${ERA}`]);
  assert.deepEqual(await take(batches), [[], `6.999999999.${ERA}`]);
  assert.deepEqual(await take(batches), [["a/1"], `8.999999999.${ERA}`]);
  const { query } = nodes[0].requests.at(-1);
  assert.deepEqual([query.get("type"), query.get("prefix")], ["put,delete", "a/"]);
});

test("changes begin where a list ended", async (t) => {
  const { client } = await startClient(t, [ledger, ledger, ledger]);
  const records = client.list("a/");
  assert.throws(() => records.position, TypeError);
  assert.ok((await records.next()).done);
  assert.equal(records.position, `4.999999999.${ERA}`);
  const batches = client.changes("a/", { after: records.position });
  assert.deepEqual(await take(batches), [[], `6.999999999.${ERA}`]);
});

test("an empty or misplaced position is refused", async (t) => {
  const { client } = await startClient(t, [ledger, ledger, ledger]);
  for (const options of [{ after: "" }, { after: 0 }, { position: "4.0" }, "4.0", new Map()])
    assert.throws(() => client.changes("a/", options), TypeError);
});
