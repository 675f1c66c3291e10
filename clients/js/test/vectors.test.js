// SPDX-License-Identifier: Apache-2.0
import assert from "node:assert/strict";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer } from "node:http";
import { buffer } from "node:stream/consumers";
import { test } from "node:test";
import { blake3 } from "@noble/hashes/blake3.js";
import {
  Client,
  decodeTransaction,
  Key,
  OutcomeOpen,
  ReceiptError,
  signTransaction,
  verifyReceipt,
} from "creto";
import { fromHex, parseJson, sized } from "../dist/bytes.js";

const read = (path) => readFileSync(new URL(`../../../tests/${path}`, import.meta.url));
const load = (name) => parseJson(read(`vectors/${name}.json`).toString());
const { trusts, good, bad, harmless, traces, ends, expectations, texts, together, attached } =
  load("receipts");
const [anyKey, anyTerms] = [new Key(), { genesisId: "00".repeat(32), validUntil: 1 }];

for (const { algorithm, seed, genesis_id, transaction, id, binary } of load("transactions")) {
  test(`a transaction of ${algorithm}`, () => {
    const terms = {
      genesisId: genesis_id,
      validUntil: transaction.valid_until_commit,
      clientId: transaction.client_id,
      independent: transaction.mode === "independent",
    };
    assert.equal(
      signTransaction(new Key(algorithm, fromHex(seed)), transaction.operations, terms).id,
      id,
    );
    assert.deepEqual(decodeTransaction(fromHex(binary)).operations, transaction.operations);
  });
}

test("the other operations are encoded as they were decoded", () => {
  for (const name of ["evidence", "keys", "nested", "others", "staking", "validator-a"]) {
    const bytes = read(`fuzz/corpus/tx_fuzz/${name}`);
    const again = signTransaction(anyKey, decodeTransaction(bytes).operations, anyTerms);
    assert.ok(bytes.includes(again.bytes.subarray(72, -2423)), name);
  }
});

test("what cannot be signed exactly is refused", () => {
  const pay = (amount) => ({ op: "transfer", to: anyKey.account, amount });
  for (const op of [
    pay(-1),
    pay(0.5),
    pay(2 ** 60),
    { op: "put", key: "k" },
    { op: "put", key: "\ud800", value: "" },
  ])
    assert.throws(() => signTransaction(anyKey, [op], anyTerms));
});

for (const [name, { trust, receipt, proves }] of Object.entries(good)) {
  test(`the receipt ${name} verifies, but with no changed byte`, () => {
    const bytes = Buffer.from(receipt);
    assert.deepEqual(verifyReceipt(bytes, trusts[trust]), proves);
    const keyIdOfLog = bytes.indexOf(" ", bytes.indexOf("—") + 4) + 1; // another one is unknown
    for (const at of bytes.subarray(0, name === "put" ? undefined : bytes.indexOf("—")).keys()) {
      if (at >= keyIdOfLog && at < keyIdOfLog + 6) continue;
      if (bytes[at] === 0xe2) continue; // mail may break a dash
      assert.throws(
        () => verifyReceipt(bytes.with(at, bytes[at] ^ (1 << (at % 8))), trusts[trust]),
        ReceiptError,
      );
    }
  });
}

for (const { name, step, says, replace, trust } of bad) {
  test(name, () =>
    assert.throws(
      () => verifyReceipt(good.quorum.receipt.replace(...replace), { ...trusts.four, ...trust }),
      { step, message: new RegExp(says) },
    ),
  );
}

for (const { name, step, results, then, times } of traces) {
  test(`traces: ${name}`, () => {
    const [, old] = /extra (.*)/.exec(good.call.receipt);
    const [extra, field] = [Buffer.from(old, "base64"), fromHex(results + then.repeat(times))];
    const signedPart = extra.subarray(88 + extra.readUInt16LE(86));
    const changed = Buffer.concat([
      extra.subarray(0, 54),
      blake3(field),
      sized(field, 2),
      signedPart,
    ]);
    const receipt = good.call.receipt.replace(old, changed.toString("base64"));
    assert.throws(() => verifyReceipt(receipt, trusts.contracts), { step });
  });
}

for (const { name, before, replace, after } of harmless) {
  test(`harmless: ${name}`, () => {
    const text = before + good.quorum.receipt.replaceAll(...replace) + after;
    assert.deepEqual(verifyReceipt(Buffer.from(text), trusts.four), good.quorum.proves);
  });
}

test("files of Windows verify, also without their last line feed", () => {
  const little = (text) => Buffer.from(`\ufeff${text.trimEnd()}`, "utf16le");
  for (const encode of [
    little,
    (text) => little(text).swap16(),
    (text) => Buffer.concat([little(text), Buffer.from("\n")]),
  ]) {
    const proven = verifyReceipt(encode(good.quorum.receipt), encode(JSON.stringify(trusts.four)));
    assert.deepEqual(proven, good.quorum.proves);
  }
});

test("a damaged trust file names its member", () => {
  for (const member of ["chain", "genesis_id", "committees", "keys"])
    assert.throws(
      () => verifyReceipt(good.quorum.receipt, { ...trusts.four, [member]: undefined }),
      new RegExp(`"${member}"`),
    );
  const committees = [...trusts.four.committees, { epoch: 9, stakes: {} }];
  assert.throws(
    () => verifyReceipt(good.quorum.receipt, { ...trusts.four, committees }),
    /"committees"/,
  );
});

test("a huge file is no receipt", () => {
  assert.throws(
    () => verifyReceipt(good.quorum.receipt + "\n".repeat(4 << 20), trusts.four),
    /too large/,
  );
});

for (const { name, committees, earlier, verdict } of ends) {
  test(`ends: ${name}`, () => {
    const verify = (options) =>
      verifyReceipt(good.quorum.receipt, { ...trusts.four, committees, earlier }, options);
    if (verdict === "abandoned") return assert.throws(verify, { step: "abandoned" });
    if (verdict === "refused") assert.throws(verify, /quorum: its signers were replaced/);
    else assert.equal(verify().retired ? "retired" : "current", verdict);
    for (const options of [{ strict: true }, { expect: { age: 4e9 } }]) {
      if (verdict === "current") verify(options);
      else assert.throws(() => verify(options), { step: "quorum" });
    }
  });
}

for (const { name, receipt, transaction, step } of attached) {
  test(`attached: ${name}`, () => {
    const verify = () =>
      verifyReceipt(good[receipt].receipt, trusts[good[receipt].trust], fromHex(transaction));
    if (step) assert.throws(verify, { step });
    else assert.deepEqual(verify(), good[receipt].proves);
  });
}

for (const { name, receipt, also, expect, proves, step } of together) {
  test(`together: ${name}`, () => {
    const verify = () =>
      verifyReceipt(texts[receipt], trusts.bank, { expect, also: also.map((each) => texts[each]) });
    if (step) assert.throws(verify, { step });
    else assert.deepEqual(verify(), proves);
  });
}

for (const { name, receipt, expect, verdict } of expectations) {
  test(`expected: ${name}`, () => {
    const verify = () =>
      verifyReceipt(good[receipt].receipt, trusts[good[receipt].trust], { expect });
    if (verdict === "meets") assert.deepEqual(verify(), good[receipt].proves);
    else assert.throws(verify, verdict === "usage" ? TypeError : { step: "expected" });
  });
}

test("an expectation that is undefined or misplaced is refused", () => {
  for (const options of [
    { expect: undefined },
    { expect: { id: undefined } },
    { key: "k" },
    Promise.resolve({ expect: {} }),
  ])
    assert.throws(() => verifyReceipt(good.quorum.receipt, trusts.four, options), TypeError);
});

test("settings and profiles are also taken as hexadecimal bytes", () => {
  const key = (digit) => digit.repeat(2 * 1952);
  const profile = { name: "a", address: "b:1", consensus_key: key("1"), transport_key: key("2") };
  const { operations } = signTransaction(
    anyKey,
    [
      { op: "settings", settings: "2d000700000000000000" },
      { op: "settings", settings: "ff000700000000000000" },
      { op: "validator-add", stake: 1, profile: `016103623a31${key("1")}${key("2")}` },
    ],
    anyTerms,
  );
  assert.deepEqual(operations, [
    { op: "settings", settings: { fee_kib: 7 } },
    { op: "settings", settings: { hex: "ff000700000000000000" } },
    { op: "validator-add", stake: 1, ...profile },
  ]);
});

for (const { name, answers, outcome } of load("answers")) {
  test(`answers: ${name}`, async (context) => {
    const tx = signTransaction(anyKey, [{ op: "register" }], anyTerms);
    const server = createServer(async (request, response) => {
      const { status, item } = answers.shift();
      assert.ok((await buffer(request)).subarray(4).equals(tx.bytes));
      response
        .writeHead(status, { "Creto-Level": "0" })
        .end(JSON.stringify({ results: [{ id: tx.id, ...item }] }));
    });
    await once(server.listen(0, "127.0.0.1"), "listening");
    context.after(() => server.close());
    const submitted = new Client(`http://127.0.0.1:${server.address().port}`).submit(tx);
    if (outcome === "open") await assert.rejects(submitted, OutcomeOpen);
    else assert.equal((await submitted).state, outcome);
    assert.equal(answers.length, 0);
  });
}

test("a trust file that creto-verify refuses is refused", () => {
  const text = `{"format":"creto-trust-1","chain":"c","genesis_id":"${anyTerms.genesisId}",
    "committees":[{"epoch":1,"stakes":{"a":1}}],"keys":{}}`;
  assert.throws(() => verifyReceipt("", text), ReceiptError);
  for (const [old, odd] of [
    ['"epoch":1', '"epoch":1.0'],
    ['"epoch":1', '"epoch":1e0'],
    ['"epoch":1', '"epoch":{"$integer":"1"}'],
    ['"epoch":1', '"epoch":2,"epoch":1'],
    ['"epoch":1', '"epoch":1,"x":NaN'],
    ['"a":1', '"a":1,"b":9223372036854775807'],
    ['"a":1', '"a b":1'],
    ['"c"', '"c!"'],
    ['"c"', "1.0"],
    ['"c"', '"c","x":9223372036854775808'],
    ['"c"', '"c","x":"\\u0000"'],
    ['"keys":{}', '"keys":7'],
    ['"a":1', Array.from({ length: 129 }, (_, n) => `"a${n}":1`).join()],
  ])
    assert.throws(() => verifyReceipt("", text.replace(old, odd)), TypeError, odd);
});

test("a given transaction ends with its signed part or signature, and fits no record", () => {
  const verify = ({ receipt, trust }, ...parts) =>
    verifyReceipt(receipt, trusts[trust], Buffer.concat(parts));
  const extra = Buffer.from(/^extra (.*)/m.exec(good.put.receipt)[1], "base64");
  const [part, more] = [extra.subarray(extra.indexOf("CTX1")), Buffer.of(1)];
  const signature = signTransaction(anyKey, [{ op: "register" }], anyTerms).bytes.subarray(-2423);
  verify(good.put, part);
  verify(good.put, part, signature);
  assert.throws(() => verify(good.put, part, more), { step: "contents" });
  assert.throws(() => verify(good.put, part, signature, more), { step: "contents" });
  assert.throws(() => verify(good.present, part), { step: "contents" });
});

test("the file of a key in a hardware module is recognised", async () => {
  await assert.rejects(Key.fromPem(read("fuzz/corpus/key_file_fuzz/pkcs11")), /hardware module/);
});
