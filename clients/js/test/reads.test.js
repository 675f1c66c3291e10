// SPDX-License-Identifier: Apache-2.0
import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { decodeTransaction, Key, signTransaction } from "creto";
import {
  GENESIS,
  HEADERS,
  hung,
  problem,
  proxy404,
  record,
  STALE,
  startClient,
  stopLongTimers,
} from "./mock.js";

describe("reads", () => {
  test("a proxy's 404 is no answer", async (t) => {
    const both = await startClient(t, [proxy404, record("new")]);
    assert.equal((await both.client.get("k")).value, "new");
    const alone = await startClient(t, [proxy404]);
    await assert.rejects(alone.client.get("k"), { status: 0, message: /proxy/ });
    const old = await startClient(t, [() => ({ ...problem(404, "no-such-key"), headers: {} })]);
    assert.equal(await old.client.get("k"), undefined);
  });

  test("a history passes a gap only on request", async (t) => {
    const gap = { first_commit: 5, last_commit: 6, cursor: "5" };
    const page = (version, more) => ({
      json: { key: "k", versions: [{ version, deleted: true, transaction: GENESIS }], ...more },
    });
    const pruned = problem(410, "pruned", { gap });
    async function walk(answers, passes) {
      const { client, warnings } = await startClient(t, [() => answers.shift()]);
      const seen = [];
      const onGap = passes ? (...commits) => seen.push(commits) : undefined;
      for await (const { version } of client.history("k", { onGap })) seen.push(version);
      return [...seen, ...warnings];
    }
    assert.deepEqual(await walk([page(7, { gap }), page(1)], true), [7, [5, 6], 1]);
    assert.deepEqual(await walk([pruned, page(1)], true), [[5, 6], 1]);
    assert.match((await walk([page(7, { gap })], false)).join(), /^7,commits 5 to 6/);
    await assert.rejects(walk([pruned], false), { result: "pruned" });
    await assert.rejects(walk([pruned, page(1, { gap })], true), /do not end/);
  });

  test("a stale node comes last", async (t) => {
    const absent = () => ({ ...problem(404, "no-such-key"), headers: STALE });
    const answers = [record("old", STALE), record("old", { "Creto-Level": "3" }), absent];
    const { client, warnings } = await startClient(t, [...answers, record("new")]);
    assert.equal((await client.get("k")).value, "new");
    assert.deepEqual(warnings, []);
  });

  test("a warning is given once while its cause lasts", async (t) => {
    let headers = STALE;
    const { client, warnings } = await startClient(t, [() => record("v", headers)()]);
    for (headers of [STALE, STALE, HEADERS, STALE, { "Creto-Warning": "passed on" }])
      await client.get("k");
    assert.deepEqual(
      warnings.map((text) => text.match(/cut-off|passed on/)[0]),
      ["cut-off", "cut-off", "passed on"],
    );
  });

  test("an exception of onWarning reaches the caller each time", async (t) => {
    const onWarning = (text) => assert.fail(new RangeError(text));
    const { client } = await startClient(t, [record("old", STALE)], { onWarning });
    await assert.rejects(client.get("k"), RangeError);
    await assert.rejects(client.get("k"), RangeError);
  });

  test("without a genesis id the chain is the one that two nodes name", async (t) => {
    const foreign = record("foreign", { ...HEADERS, "Creto-Chain": "22".repeat(8) });
    const answers = [foreign, record("ours"), record("ours")];
    const { client } = await startClient(t, answers, { genesisId: undefined });
    assert.equal((await client.get("k")).value, "ours");
  });

  test("an answer about another key is passed over", async (t) => {
    const other = () => ({ json: { key: "other", value: "wrong" } });
    const { client } = await startClient(t, [other, record("right")]);
    assert.equal((await client.get("k")).value, "right");
  });

  test("a key that a proxy could change travels as a parameter", async (t) => {
    const { client, nodes } = await startClient(t, [() => problem(404, "no-such-key")]);
    for (const key of ["a/b", "a//b", "a/../b", "a\\b"]) await client.get(key);
    assert.deepEqual(
      nodes[0].requests.map(({ path, query }) => [decodeURIComponent(path), query.get("key")]),
      [
        ["/v1/state/a/b", null],
        ["/v1/state/a//b", "a//b"],
        ["/v1/state/", "a/../b"],
        ["/v1/state/", "a\\b"],
      ],
    );
  });

  test("with agree a liar is overruled, and a lone answer has a warning", async (t) => {
    const start = (...answers) => startClient(t, answers, { agree: 2 });
    const lied = await start(record("lie"), record("true"), record("true"));
    assert.equal((await lied.client.get("k")).value, "true");
    assert.deepEqual(lied.warnings, []);
    const lone = await start(record("true"), proxy404, proxy404);
    assert.equal((await lone.client.get("k")).value, "true");
    assert.match(lone.warnings[0], /too few/);
    const split = await start(record("a"), record("b"), proxy404);
    await assert.rejects(split.client.get("k"), /different answers/);
  });

  test("a node that hangs is waited for once", async (t) => {
    const { client, nodes } = await startClient(t, [hung, record("v"), proxy404], { agree: 2 });
    for (let i = 0; i < 3; i++) assert.equal((await client.get("k")).value, "v");
    assert.equal(nodes[0].requests.length, 1);
  });

  test("the contents of a proposal must have its id", async (t) => {
    const terms = { genesisId: GENESIS, validUntil: 9 };
    const [real, forged] = ["real", "forged"].map(
      (key) => signTransaction(new Key(), [{ op: "delete", key }], terms).bytes,
    );
    const { id } = decodeTransaction(real);
    const sends = (bytes) => () => {
      const transaction = Buffer.from(bytes.subarray(0, -2423)).toString("hex");
      return { json: { id, state: "open", operations: [], transaction } };
    };
    const { client } = await startClient(t, [sends(forged), sends(real)]);
    assert.deepEqual((await client.proposal(id)).operations, [{ op: "delete", key: "real" }]);
  });
});

describe("a list with agree", () => {
  /** Lists a and b on a page each, up to this commit. The value of b is the commit of its page. */
  const lists =
    (newest, edit = () => {}) =>
    ({ query }) => {
      const commit = Number.parseInt(query.get("cursor") ?? query.get("at") ?? newest, 10);
      if (commit > newest) return problem(404, "no-such-commit", { outcome: "unknown" });
      const json = query.has("cursor")
        ? { commit_index: commit, records: [{ key: "b", value: commit }] }
        : {
            commit_index: commit,
            records: [{ key: "a", timestamp_ms: 7 }],
            next: `${commit}.62..`,
          };
      edit(json);
      return { json };
    };
  async function expectCommit(t, commit, ...answers) {
    stopLongTimers(t);
    const { client } = await startClient(t, answers, { agree: 2 });
    const records = [];
    for await (const each of client.list()) records.push(each);
    assert.deepEqual(records, [
      { key: "a", timestamp_ms: 7 },
      { key: "b", value: commit },
    ]);
  }

  for (const [name, liar] of Object.entries({
    "too high a commit": lists(99),
    "too low a commit": lists(1),
    "another commit in the cursor": lists(5, (page) => Object.assign(page, { next: "99.62.." })),
    "a missing time": lists(5, (page) => delete page.records[0].timestamp_ms),
  }))
    test(`overrules ${name}`, (t) => expectCommit(t, 5, liar, lists(5), lists(5)));

  test("keeps the commit of its cursor", async (t) => {
    stopLongTimers(t);
    const liar = lists(5, (page) => Object.assign(page, { commit_index: 6 }));
    const { client } = await startClient(t, [liar, lists(6), lists(6)], { agree: 2 });
    assert.equal((await client.read("/v1/state?cursor=5.62..")).commit_index, 5);
  });

  for (const isOld of [false, true])
    test(`waits for a node that lags${isOld ? ", of version 0.3.0" : ""}`, async (t) => {
      const commits = [5, 7];
      const lags = (request) =>
        isOld && request.query.has("at")
          ? problem(400, "malformed")
          : lists(commits.shift() ?? 9)(request);
      await expectCommit(t, 8, lists(8), lags, proxy404);
    });
});
