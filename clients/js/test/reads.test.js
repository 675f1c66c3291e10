// SPDX-License-Identifier: Apache-2.0
import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { decodeTransaction, Key, signTransaction } from "creto";
import { GENESIS, HEADERS, hung, problem, proxy404, record, STALE, startClient } from "./mock.js";

describe("reads", () => {
  test("a proxy's 404 is no answer", async (t) => {
    const both = await startClient(t, [proxy404, record("new")]);
    assert.equal((await both.client.get("k")).value, "new");
    const alone = await startClient(t, [proxy404]);
    await assert.rejects(alone.client.get("k"), { status: 0, message: /proxy/ });
    const old = await startClient(t, [() => ({ ...problem(404, "no-such-key"), headers: {} })]);
    assert.equal(await old.client.get("k"), undefined);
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
