// SPDX-License-Identifier: Apache-2.0
// The live page with the three days of trade of tests/interop/page.sh, and with a stranger's text.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import axe from "axe-core";
import { Key } from "creto";
import { client, creto, key, openPage, urls } from "./network.js";

const send = async (signer, ...operations) => client.submit(await client.sign(signer, operations));
const put = (name, value) => ({ op: "put", key: name, value });
const short = (id) => id.slice(0, 24);

const shop = (await Key.fromPem(readFileSync("shop.key"))).account;
const stranger = new Key();
const forged = { number: "102a", customer: "<img src=x>\u202e", "Written by": "Our shop" };
await send(stranger, { op: "register" }, put("invoice/102a", JSON.stringify(forged)), {
  op: "give",
  key: "invoice/102a",
  account: shop,
});

// All texts of three such pieces, which take more than one page of a download.
const PIECES = ["=", "-", "1", "'", '"', " ", ";", "\t", "\n", "hex:", ""];
const triples = PIECES.flatMap((a) => PIECES.flatMap((b) => PIECES.map((c) => a + b + c)));
const oddValues = [
  '{"z":12345678901234567890.10, "7":[1,{"a":"},"}],"__proto__":null,"=a":"@b","<img>":"+1"}',
  '{"z":"a\\r\\u0000","new":"\\u202e\\u00ad😀","7":"\\ufeff"}',
  ...['{"z":1,"z":2}', '{"_key":"a"}', '{"_writer":"a"}', '{" z":1}', '{"z":"\\ud800"}', "{}", "{"],
  Buffer.from([255, 0]),
  '{"_saved:1":"a"}',
  ...triples,
];
const oddPuts = oddValues.map((value, i) => put(`odd/${1000 + i}`, value));
await send(key, ...oddPuts.slice(0, 700));
await send(key, ...oddPuts.slice(700));

test("a clerk reads the live page", async (context) => {
  const page = await openPage(context);
  const [faults, downloads] = [[], []];
  page.on("pageerror", (error) => faults.push(error));
  page.on("download", (file) => downloads.push(file));
  await page.goto(urls[0]);

  const sees = (selector, hasText) => page.locator(selector, { hasText }).first().waitFor();
  const texts = (selector) => page.locator(selector).allTextContents();
  const press = (name) => page.locator(`#found :is(a, button):text-is("${name}")`).first().click();
  /** Waits until `action` has replaced the view. */
  const load = async (action) => {
    await page.evaluate('document.querySelector("#found article")?.classList.add("old")');
    await action();
    await sees("#found article:first-of-type:not(.old)");
  };
  let visits = 0;
  const open = (place, filters) => {
    const parameters = new URLSearchParams({ ...filters, visit: visits++ });
    return load(() => page.goto(`${urls[0]}/#${place}?${parameters}`));
  };
  const fillIn = async (fields) => {
    for (const [name, value] of Object.entries(fields)) await page.fill(`[name=${name}]`, value);
    await load(() => press("Show"));
  };
  const download = async (button = "Download CSV") => {
    const [file] = await Promise.all([page.waitForEvent("download"), press(button)]);
    return readFileSync(await file.path(), "utf8");
  };
  /** `change` edits the JSON of the node, and returns false to break the connection. */
  const tamper = (pattern, change) =>
    page.route(pattern, async (route) => {
      const response = await route.fetch();
      const json = await response.json();
      return change(json) === false ? route.abort() : route.fulfill({ response, json });
    });
  const check = (name, run) =>
    context.test(name, () => run().finally(() => page.unrouteAll({ behavior: "ignoreErrors" })));

  await check("amounts have their decimals, and a stranger's put names its sender", async () => {
    await open(shop);
    await sees("#found .facts", "Balance1,251.45");
    const amounts = await texts("#list-transactions b:has(.money)");
    assert.deepEqual(amounts, ["+7.00", "−0.05", "+1,234.00", "+10.50"]);
    for (const list of ["transactions", "records"])
      await sees(`#list-${list} li`, new RegExp(`invoice/102a.*by ${short(stranger.account)}`));
    await sees("#feed", "transfer 7.00 to");
    await open("invoice%2F102a");
    await sees("#found .facts", `Writer${stranger.account} not the ownerOwner${shop}`);
  });

  await check("the largest amount keeps its digits", async () => {
    await page.route(`**/v1/accounts/${shop}`, async (route) => {
      const response = await route.fetch();
      const body = (await response.text()).replace(/(?<="balance":)\d+/, 2n ** 63n - 1n);
      await route.fulfill({ response, body });
    });
    await open(shop);
    await sees("#found .facts", "Balance92,233,720,368,547,758.07");
  });

  await check("an unknown writer is not the owner", async () => {
    await tamper(/v1\/state\//, (record) => delete record.writer);
    await open("invoice%2F102a");
    await sees("#found .facts", "WriterunknownOwner");
  });

  await check("a history shows what has changed, also at the edge of a period", async () => {
    await open("invoice%2F101");
    const changes = ["status disputed → paid ", "status open → disputed "];
    const first = "number 101 customer Müller & Söhne total 101.50 status open ";
    assert.deepEqual(await texts("#list-history .what"), [...changes, first]);
    await open("invoice%2F101", { from: "2026-02-01", to: "2026-02-01" });
    assert.deepEqual(await texts("#list-history .what"), [changes[1]]);

    const long = "x".repeat(300);
    const objects = ['{"a":9007199254740992,"b":1,"c":2}', '{"a":9007199254740993,"b":"1","d":3}'];
    for (const value of [`${long}1`, `${long}2`, ...objects]) await send(key, put("note", value));
    await open("note");
    const [members, , text] = await texts("#list-history .what");
    assert.match(members, /^a \d+992 → \d+993 b 1 → "1" d added 3 c removed 2 $/);
    assert.match(text, /^…x+1" → …x+2"$/);
  });

  await check("an import is no payment with once, and its operations have pages", async () => {
    await open("/transactions", { to: "2026-01-31", sender: shop });
    const rows = await texts("#list-transactions .what");
    assert.equal(rows.length, 2);
    assert.match(rows[0], /^put "invoice\/101".* and 89 more$/);
    await load(() => page.locator("#list-transactions a").first().click());
    await load(() => press("Next page"));
    await sees(".operations li:first-child", "invoice/111");
    assert.equal((await texts(".operations li")).length, 20);
    await press("Check receipt");
    await sees("#verdict summary", "and 80 × check, 80 × put");
  });

  await check("only the user gives names, and each to one account", async () => {
    await open(shop);
    await page.fill("[name=name]", "Our shop");
    await load(() => press("Save name"));
    await open("/names");
    const upload = (names) => {
      const buffer = Buffer.from(`\ufeff${JSON.stringify({ names })}`, "utf16le");
      return page.setInputFiles("#found input", { name: "n.json", mimeType: "text/plain", buffer });
    };
    const refusals = {
      "our  SHOP": "Another account has the name",
      "Our\u200b shop": "visible characters",
      [short(shop)]: "looks like an id",
    };
    for (const [name, message] of Object.entries(refusals)) {
      await upload({ Good: key.account, [name]: stranger.account });
      await sees(".failure", message);
    }
    await load(() => upload({ Renamed: shop, "=<img>": key.account }));
    await load(() => page.reload());
    const { names } = JSON.parse(await download("Download names"));
    assert.deepEqual(names, { "Our shop": shop, "=<img>": key.account });
    await open("our%20shop");
    await sees("#found .facts", `Our shop ${shop}`);
  });

  await check("a prefix is a table, with filters for writers, texts and days", async () => {
    const keys = () => texts(".sheet tbody th");
    const thirds = Array.from({ length: 30 }, (_, i) => `${101 + 3 * i}`);
    await open("invoice%2F");
    assert.deepEqual(await texts("th.member"), ["customer", "Written by", "total", "status"]);
    await sees(".sheet tr:not(:has(.name))", `102a${short(stranger.account)}<img src=x>\\u{202e}`);
    await fillIn({ writer: "Our shop", since: "2026-02-02" });
    assert.ok(page.url().includes(`writer=${shop}`));
    assert.deepEqual(await keys(), thirds.slice(0, 20));
    await load(() => press("Next page"));
    assert.deepEqual(await keys(), thirds.slice(20));
    await fillIn({ since: "", text: "DISPUTED", at: "2026-02-01" });
    assert.deepEqual(await keys(), thirds.slice(0, 20));
    assert.deepEqual((await download()).match(/(?<=invoice\/)\w+/g), thirds);
    await open("invoice%2F", { text: "disputed", at: "2026-01-31" });
    await sees("#list-keys", "None.");
  });

  await check("a wrong filter gives a message, and no list", async () => {
    const cursorOf = async (prefix) =>
      (await client.read(`/v1/state?prefix=${prefix}&limit=1`)).next;
    for (const [filters, message] of [
      [{ at: "2026-02-30" }, "is no day"],
      [{ at: "2026-01-30" }, "began after that day"],
      [{ since: "2026-02-02", at: "2026-02-01" }, "ends before it begins"],
      [{ writer: `${shop}&at=1` }, "no id"],
      [{ keys: await cursorOf("odd/") }, "another list"],
      [{ keys: await cursorOf("invoice/"), writer: shop }, "another list"],
    ]) {
      await open("invoice%2F", filters);
      await sees(".failure", message);
    }
  });

  await check("a download has the bytes of the command, as of the commit shown", async () => {
    await open("odd%2F");
    await sees(".sheet", "12345678901234567890.10");
    assert.equal(await page.locator("main img").count(), 0);
    const { stdout } = await creto("list", "odd/", "--csv", "--bom", "--with-writer");
    await send(key, put("odd/later", "x"));
    assert.deepEqual((await download()).split("\n"), stdout.split("\n"));
  });

  await check("a download whose second page is wrong saves nothing", async () => {
    const before = downloads.length;
    const { next } = await client.read("/v1/state?prefix=odd/&limit=1000");
    const prune = ({ records }) => {
      records[0] = { key: records[0].key, version: 1, pruned: true };
    };
    for (const [message, change] of [
      ["repeats a page", (json) => Object.assign(json, { next })],
      ["is pruned", prune],
      [urls[0], () => false],
    ]) {
      await tamper(/cursor=/, change);
      await press("Download CSV");
      await sees(".failure", new RegExp(`No file was saved.*${message}`));
    }
    assert.equal(downloads.length, before);
  });

  await check("a statement has the rows of its period, which must add up", async () => {
    await open("/statement");
    await fillIn({ account: "Our shop", from: "2026-02-01", to: "2026-02-01" });
    assert.deepEqual(await texts(".totals dd"), ["10.50", "+1,233.95", "1,244.45"]);
    assert.deepEqual(await texts(".sheet td:not(:first-child)"), [
      ...["from =<img>", '"=disputed"', "+1,234.00", "1,244.50"],
      ...["to =<img>", "", "−0.05", "1,244.45"],
    ]);
    const period = ["--from", "2026-02-01", "--to", "2026-02-01"];
    const { stdout } = await creto("statement", shop, ...period, "--csv", "--bom");
    assert.equal(await download(), stdout.replaceAll("decider", "'=<img>"));
    await tamper(/\/statement\?limit/, ({ rows }) => rows.pop());
    await press("Download CSV");
    await sees(".failure", "do not add up");
    await tamper(/\/statement\?limit/, (json) => Object.assign(json, { open: true }));
    await press("Download CSV");
    await sees(".failure", "has not reached the end");
  });

  await check("the views are accessible, and fit a phone", async () => {
    await page.setViewportSize({ width: 360, height: 800 });
    await page.evaluate(axe.source);
    for (const place of ["/statement", "invoice%2F102"]) {
      await open(place, { account: shop });
      const { violations } = await page.evaluate("axe.run('#found')");
      assert.deepEqual(
        violations.map(({ id, nodes }) => `${id}: ${nodes[0].html}`),
        [],
      );
      assert.ok((await page.evaluate("document.documentElement.scrollWidth")) <= 360);
    }
  });
  assert.deepEqual(faults, []);
});
