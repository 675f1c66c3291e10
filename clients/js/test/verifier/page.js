// SPDX-License-Identifier: Apache-2.0
// Tests creto-verify.html in the folder that tests/interop/verifier_page.sh has filled.
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { once } from "node:events";
import { readdirSync, readFileSync } from "node:fs";
import { createServer } from "node:http";
import { after, test } from "node:test";
import axe from "axe-core";
import { openVerifier } from "./driver.js";

const { CRETO_BIN_DIR: bin, CRETO_ROOT: root } = process.env;
const read = (path) => readFileSync(path, "utf8");
const { page, check, close } = await openVerifier(`${bin}/../creto-verify.html`);
after(close);

const sourcesOf = (name) => [`exports/${name}/genesis.json`, `exports/${name}/certificates.json`];
const exported = (name) => ({ trust: sourcesOf(name), trusted: read(`exports/${name}/trusted`) });
const kindsOf = async (inputs) => (await check(inputs)).verdicts.map(({ kind }) => kind).join(" ");
const [RECEIPT, TRUST] = ["exports/format-3/receipt", "exports/format-3/trust.json"];
const ALL = readdirSync("receipts").map((name) => `receipts/${name}`);

test("the keyboard alone leads to a verdict", async () => {
  const files = [[TRUST], [RECEIPT]];
  page.on("filechooser", (chooser) => chooser.setFiles(files.shift()));
  await page.evaluate("new Promise(requestAnimationFrame)"); // or a key can overtake the listener
  for (const result of ["#basis dl", "article.good"]) {
    await page.keyboard.press("Tab");
    await page.keyboard.press("Space");
    await page.waitForSelector(result);
  }
});

const VERDICTS = {
  "format-1": "proven refused refused",
  "format-2": "proven refused refused",
  "format-3": "proven proven unknown",
  "format-4": "proven refused refused",
  rotated: "proven warned proven",
  trusted: "proven unknown proven",
  recovered: "proven warned refused",
  skipped: "proven unknown unknown",
};
for (const [name, kinds] of Object.entries(VERDICTS)) {
  test(`${name}: the trust file and the verdicts are those of the commands`, async () => {
    const receipts = [`exports/${name}/receipt`, "receipts/nasty", "lost"];
    const { verdicts, basis } = await check({ ...exported(name), receipts });
    assert.equal(verdicts.map(({ kind }) => kind).join(" "), kinds, basis);
    const [download] = await Promise.all([
      page.waitForEvent("download"),
      page.press("#basis button", "Enter"),
    ]);
    const saved = await download.path();
    assert.equal(read(saved), read(`exports/${name}/trust.json`));
    assert.ok(basis.includes(JSON.parse(read(saved)).genesis_id));
    assert.deepEqual(
      verdicts.map(({ exit }) => exit),
      receipts.map((file) => spawnSync(`${bin}/creto-verify`, [file, "--trust", saved]).status),
    );
  });
}

test("verdicts follow every change of the trust", async () => {
  const id = JSON.parse(read(TRUST)).genesis_id;
  assert.equal(await kindsOf({ ...exported("rotated"), receipts: ["lost"] }), "proven");
  assert.equal(await kindsOf({ id: "0".repeat(64) }), "");
  assert.equal(await kindsOf({ id: ` ${id.toUpperCase()}` }), "proven");
  const left = await page.$eval("#trusted", (field) => {
    field.dispatchEvent(new Event("input", { bubbles: true }));
    return document.querySelectorAll("article, #basis *").length;
  });
  assert.equal(left, 0);
  const { basis, verdicts } = await check({ trust: [sourcesOf("recovered")[1]] });
  assert.match(basis, /give the trusted epoch 1000000000:ORIGIN/);
  assert.deepEqual(verdicts, []);
  assert.equal(await kindsOf({ trusted: exported("recovered").trusted }), "refused");
});

test("a trust file among the receipts is not used", async () => {
  const receipts = ["exports/rotated/trust.json", "lost"];
  assert.equal(await kindsOf({ trust: [TRUST], receipts }), "refused unknown");
});

test("a trust file cannot pass for certificates", async () => {
  const id = JSON.parse(read(TRUST)).genesis_id;
  const inputs = { trust: [["certificates.json", read(TRUST)]], receipts: [RECEIPT] };
  for (const anchor of [{ id }, { trusted: `2:${id}` }]) {
    assert.equal(await kindsOf({ ...inputs, ...anchor }), "");
    assert.ok(await page.isVisible("#anchors"));
  }
  assert.equal(await kindsOf(), "proven");
  await check({ trust: ["genesis.json"] });
  assert.equal(await kindsOf(inputs), "");
});

test("a needless companion does not pass for proven", async () => {
  const receipts = [RECEIPT, ["receipt.tx", "pay 1,000,000"]];
  assert.equal(await kindsOf({ trust: [TRUST], receipts }), "refused");
});

test("a wrong file in step 1 is explained, and leaves no verdict", async () => {
  const [genesis, certificates] = sourcesOf("format-3");
  for (const [trust, message] of [
    [[["g", read(genesis).replace("\n", "\r\n")]], /saved again/],
    [[["g", `\ufeff${read(genesis)}`]], /saved again/],
    [[["c", read(certificates).slice(0, 999)]], /cut off/],
    [[["c", '{"format":"creto-certificates-2"}']], /newer version/],
    [[["c", '[{"votes":[]}]']], /trust new --certificates/],
    [[genesis, sourcesOf("format-1")[1]], /another chain/],
    [[genesis, TRUST], /or else one trust file/],
    [["client.key"], /it is not a genesis/],
    [[RECEIPT], /belongs in step 2/],
    [[genesis], /Now add the certificates/],
  ]) {
    assert.equal(await kindsOf({ trust: [TRUST], receipts: [RECEIPT] }), "proven");
    const { basis, verdicts } = await check({ trust });
    assert.match(basis, message);
    assert.deepEqual(verdicts, []);
  }
  const ofWindows = Buffer.from(`\ufeff${read(certificates).replaceAll("\n", "\r\n")}`, "utf16le");
  assert.equal(await kindsOf({ trust: [["c", ofWindows]] }), "proven");
});

test("a network file is taken as a trust file, which proves nothing by itself", async () => {
  const network = {
    format: "creto-network-1",
    nodes: [{ name: "node0", url: "https://node.example" }],
    trust: JSON.parse(read(TRUST)),
    genesis: read("genesis.json"),
  };
  const { basis, sum } = await check({
    trust: [["n", JSON.stringify(network)]],
    receipts: [RECEIPT],
  });
  assert.match(basis, /cannot check a finished trust file/);
  assert.equal(sum, "1 proven");
});

test("a network file has the fingerprint of the CLI", async () => {
  const { file, fingerprint } = JSON.parse(read(`${root}/tests/vectors/contexts.json`));
  const { basis } = await check({ trust: [["n", JSON.stringify(file, null, 1)]] });
  assert.ok(basis.replace(/\s/g, "").includes(`Fingerprint${fingerprint}`), basis);
});

test("endorsements add the keys to a network file, and keep its fingerprint", async () => {
  const trust = JSON.parse(read(TRUST));
  for (const signer of Object.keys(trust.keys)) trust.keys[signer] = [];
  const checkWith = async (fields) => {
    const network = {
      format: "creto-network-1",
      nodes: [{ name: "node0", url: "https://node.example" }],
      trust: { ...trust, cosigners: [], ...fields },
      genesis: read("exports/format-3/genesis.json"),
    };
    const shown = await check({ trust: [["n", JSON.stringify(network)]], receipts: [RECEIPT] });
    return { ...shown, fingerprint: /Fingerprint(\w{64})/.exec(shown.basis.replace(/\s/g, ""))[1] };
  };
  const { cosigners } = JSON.parse(read("exports/format-3/certificates.json"));
  const [early, complete] = [await checkWith({}), await checkWith({ cosigners })];
  assert.match(early.verdicts[0].text, /creto context update FILE/);
  assert.deepEqual([complete.sum, complete.fingerprint], ["1 proven", early.fingerprint]);
  assert.notEqual((await checkWith({ candidates: {} })).fingerprint, early.fingerprint);
});

test("receipts find their companions, also those that come later", async () => {
  assert.equal(await kindsOf({ trust: [TRUST], receipts: ["receipts/large"] }), "unchecked");
  await page.setInputFiles("#receipts", ALL);
  const { verdicts, sum } = await check();
  const [deal, large, nasty, part, record, unproven] = verdicts.map(({ text }) => text);
  assert.equal(sum, "5 proven\n1 proven with a warning");
  assert.match(deal, /"price 41.50"\nsender/);
  assert.match(large, /"large\/5"/);
  assert.match(nasty, /Existed by/);
  for (const text of [part, record]) assert.match(text, /Writer\n[0-9a-f]{64}/);
  assert.match(unproven, /sender of the disclosed value is not proven.*"price 41.50"/s);
});

test("a wrong file in step 2 is explained, and shows no contents", async () => {
  const forged = read("receipts/record.put").replace(/index \d+/, "index 99");
  for (const [receipts, message] of [
    [[["r", ""]], /it is empty/],
    [["receipts/large.tx"], /add the receipt/],
    [["receipts/deal.tlog-proof", ["deal.secret", "0".repeat(32)]], /opens no value/],
    [["receipts/record", ["record.put", forged]], /damaged or forged.*Fault in\n"record.put"/s],
  ]) {
    const [{ text }] = (await check({ trust: [TRUST], receipts })).verdicts;
    assert.match(text, message);
    assert.doesNotMatch(text, /Signed by/);
  }
  await page.setInputFiles("#receipts", `${bin}/creto`);
  assert.match((await check()).verdicts[1].text, /too large/);
});

test("values and names of files are text", async () => {
  const receipts = [["<img src=x>\u202e\n", read("receipts/nasty")]];
  const [{ text }] = (await check({ trust: [TRUST], receipts })).verdicts;
  assert.ok(text.includes('"<img src=x>\\u{202e}\\n"'), text);
  assert.ok(text.includes('"</code>\\u{202e}\\n\\u001b[2J"'), text);
  assert.equal(await page.locator("img").count(), 0);
});

test("expectations and strictness apply", async () => {
  const inputs = { ...exported("rotated"), receipts: [RECEIPT, "lost"] };
  assert.equal(await kindsOf({ ...inputs, expect: ["key=a", "value=b"] }), "unexpected proven");
  assert.equal(await kindsOf({ strict: true }), "unknown proven");
  assert.equal(await kindsOf({ expect: ["age=99999"] }), "unknown proven");
  assert.match((await check({ expect: ["amount=10.50"] })).sum, /Nothing was checked: amount/);
});

test("a copy of a receipt does not pass for a second payment", async () => {
  const receipts = [RECEIPT, ["copy", read(RECEIPT)]];
  assert.equal(await kindsOf({ trust: [TRUST], receipts }), "proven warned");
});

test("a proven failure never looks like a success", async () => {
  const { trusts, good } = JSON.parse(read(`${root}/tests/vectors/receipts.json`));
  for (const name of ["rejected", "independent", "payment"]) {
    const trust = [["trust.json", JSON.stringify(trusts[good[name].trust])]];
    const { verdicts, sum } = await check({ trust, receipts: [[name, good[name].receipt]] });
    assert.match(verdicts[0].text, /^!\n(Partly f|F)ailed: .*WITHOUT EFFECT/s);
    assert.equal(sum, "1 failed on the ledger");
  }
});

test("it is accessible, fits a phone, and prints what the verdicts rest on", async () => {
  await check({ ...exported("rotated"), receipts: ["lost", RECEIPT], expect: ["key=a"] });
  await page.evaluate(axe.source);
  assert.deepEqual((await page.evaluate("axe.run()")).violations, []);
  await page.setViewportSize({ width: 360, height: 700 });
  assert.equal(await page.evaluate("document.documentElement.scrollWidth"), 360);
  await page.emulateMedia({ media: "print" });
  const printed = await page.innerText("body");
  assert.match(printed, /Genesis id.*Each must prove\n"key=a".*Proven.*Not as expected/s);
  assert.doesNotMatch(printed, /Choose or drop|Save trust file/);
});

test("it has the licences of its libraries", async () => {
  const licences = await page.textContent("footer pre");
  for (const name of ["@noble/hashes", "@noble/post-quantum", "age-encryption"])
    assert.match(licences, new RegExp(`==== ${name} [\\d.]+ ====[^=]*Copyright`));
});

// This test is the last one, because the driver fails after any error in the console.
test("its policy forbids requests", async (context) => {
  const server = createServer((_, response) => response.end());
  await once(server.listen(0, "127.0.0.1"), "listening");
  context.after(() => server.close());
  const refused = page.waitForEvent("console", (message) =>
    /default-src 'none'/.test(message.text()),
  );
  await assert.rejects(
    page.evaluate((url) => fetch(url), `http://127.0.0.1:${server.address().port}`),
  );
  await refused;
});
