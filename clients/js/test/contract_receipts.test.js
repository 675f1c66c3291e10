// SPDX-License-Identifier: Apache-2.0
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { verifyReceipt } from "creto";
import { parseJson, toBytes } from "../dist/bytes.js";
import { hasData } from "../dist/event_data.js";

const path = new URL("../../../tests/vectors/contract_receipts.json", import.meta.url);
const { trusts, good, expectations, data } = parseJson(readFileSync(path, "utf8"));

for (const { name, receipt, expect, verdict } of expectations) {
  test(`expected: ${name}`, () => {
    const verify = () => verifyReceipt(good[receipt].receipt, trusts.one, { expect });
    if (verdict === "meets") assert.deepEqual(verify(), good[receipt].proves);
    else assert.throws(verify, verdict === "usage" ? TypeError : { step: "expected" });
  });
}

test("a contract must be expected", () => {
  assert.throws(() => verifyReceipt(good.frozen.receipt, trusts.one), { step: "expected" });
});

test("the data of events", () => {
  for (const { event, wanted, meets } of data)
    assert.equal(hasData(toBytes(event), toBytes(wanted)), meets, `${event} ${wanted}`);
});
