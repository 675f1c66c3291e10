// SPDX-License-Identifier: Apache-2.0
// The views, lists and links of the live page. Answers that no node gives are made in the browser.
import assert from "node:assert/strict";
import { test } from "node:test";
import { blake3 } from "@noble/hashes/blake3.js";
import axe from "axe-core";
import { Client, Key } from "creto";
import { toBytes, toHex } from "../../dist/bytes.js";
import { creto, key, openPage, urls } from "./network.js";

const client = new Client(urls[0]); // the node of the page, so that it has each write
const send = async (operations, terms, signer = key) =>
  client.submit(await client.sign(signer, operations, terms));
const put = (name, value) => ({ op: "put", key: name, value });

const shop = new Key();
const names = Array.from({ length: 45 }, (_, i) => `explore/list/${i + 10}`);
const ageFile = Buffer.concat([Buffer.from("age-encryption.org/v1\n"), Buffer.alloc(1200, 255)]);
await send([{ op: "register" }], {}, shop);
const members = ["--member", key.account, "--member", shop.account];
const board = ["--threshold", "2", ...members, "--json"];
const { stdout } = await creto("group", "new", ...board, "--api", urls[0]);
const group = /"group":"(\w{64})"/.exec(stdout)?.[1] ?? assert.fail(stdout);
const proposing = await client.propose(key, group, [put("explore/minutes", "agreed")]);
await client.submit(proposing);
const written = await send([
  put("explore/sealed", ageFile),
  put("explore/sealed-text", "age-encryption.org/v1\nabc"),
  put(Buffer.from("explore/\xff", "latin1"), "binary key"),
  put("explore/\u202eeman", "direction"),
]);
await client.submitAll(await Promise.all(names.map((name) => client.sign(key, [put(name, "x")]))));
const transfer = { op: "transfer", to: shop.account, amount: 1050 };
const paid = await send([transfer], { once: "explore/rent" });

test("the live page explores", async (context) => {
  const page = await openPage(context);
  const faults = [];
  page.on("pageerror", (error) => faults.push(error));
  const locate = (selector, hasText) => page.locator(selector, { hasText }).first();
  const sees = (selector, hasText) => locate(selector, hasText).waitFor();
  const open = async (fragment) => {
    await page.goto("about:blank");
    await page.goto(`${urls[0]}/#${fragment}`);
  };
  const search = async (query) => {
    await page.fill("#query", query);
    await page.keyboard.press("Enter");
  };
  const fake = (part, json, status = 200) =>
    page.route(
      (url) => url.pathname.includes(part),
      (route) => route.fulfill({ status, json, headers: { "creto-level": "0" } }),
    );
  const check = (name, run) =>
    context.test(name, () => run().finally(() => page.unrouteAll({ behavior: "ignoreErrors" })));

  await check("the feed has the latest, and names a payment with once", async () => {
    await open("");
    const payment = `transfer 1,050 units to ${shop.account.slice(0, 24)}, once as "explore/rent"`;
    await sees("#feed li:first-child", payment);
    await sees("#feed li:nth-child(6)", "explore/list/");
    const later = await send([put("explore/later", "x")]);
    await sees("#feed li:first-child", later.id.slice(0, 12));
    await sees("#feed li:nth-child(2)", payment);
    await sees("#peak", /at most (?!0\/s)/);
  });

  await check("the DAG has the edges that the node reports", async () => {
    const dag = await client.read("/v1/node/dag?edges=1");
    const bitmaps = dag.validators.flatMap(({ rounds, parents }) =>
      parents.filter((_, i) => "pcs".includes(rounds[i]) && dag.first_round + i > 1),
    );
    assert.ok(bitmaps.length > 0);
    for (const bitmap of bitmaps) assert.match(bitmap, /^[7bdef]$/); // three seats of four or more
    assert.equal((await client.read("/v1/node/dag")).validators[0].parents, undefined);

    const rowOf = (seat) => dag.validators[seat].name.at(-1);
    for (const lane of dag.validators) Object.assign(lane, { rounds: "c".repeat(40), parents: [] });
    dag.validators[2].parents[39] = "9";
    await fake("/v1/node/dag", dag);
    const edges = [0, 3].map((seat) => `M31 ${rowOf(2)}L30 ${rowOf(seat)}`).sort();
    await page.locator(`#edges path[d="${edges.join("")}"]`).waitFor({ state: "attached" });
  });

  await check("short ids are found by a page that has not printed them", async () => {
    const { validators } = await client.read("/v1/validators");
    const titles = {
      [written.id]: "Transaction",
      [shop.account]: "Account",
      [proposing.proposal]: "Proposal",
      [validators[0].validator]: "Validator",
    };
    for (const [id, title] of Object.entries(titles)) {
      await fake("/v1/transactions/latest", { transactions: [] });
      await open(id.slice(0, 12));
      await sees("#found h2", title);
      assert.equal(await page.evaluate("location.hash"), `#${id}`);
    }
    await fake("/v1/ids/", { transactions: ["a".repeat(64), `${"a".repeat(63)}b`], accounts: [] });
    await search("AAAAAAAA…");
    await sees("#found", /Ids that begin soa{64}a{63}b/);
  });

  await check("commits and keys are found as they are printed", async () => {
    await search(`commit ${paid.commit_index.toLocaleString("en")}`);
    await sees("#list-commit", paid.id.slice(0, 12));
    await open(written.id);
    await locate("#found a", '{"hex":').click();
    await sees("#found .facts", "binary key");
    await search('"explore/\\u{202e}eman"');
    await sees("#found .facts", "direction");
    await locate("#validators a", "node2").focus();
    const round = await locate("#validators tr", "node2").textContent();
    await send([put("explore/round", "x")]);
    await page.locator("#validators tr", { hasText: "node2", hasNotText: round }).waitFor();
    await page.keyboard.press("Enter"); // the link has kept the focus while its row has changed
    await sees("#found", /ValidatorNamenode2/);
  });

  await check("accounts show amounts and the other party", async () => {
    await open(shop.account);
    await sees("#list-transactions", `+1,050 units from ${key.account.slice(0, 24)}`);
    await locate("#list-transactions .what a").click();
    await sees("#list-transactions", `−1,050 units to ${shop.account.slice(0, 24)}`);
  });

  await check("lists page through, and pages survive reload and the back button", async () => {
    const turn = async (list) => {
      const first = await locate(`#list-${list} li`).textContent();
      await locate(`#list-${list} a`, "Next page").click();
      await page.locator(`#list-${list} li:first-child`, { hasNotText: first }).waitFor();
    };
    for (const fragment of [key.account, "/transactions"]) {
      await open(fragment);
      const rows = [];
      for (let i = 0; i < 3; i++) {
        if (i > 0) await turn("transactions");
        await sees("#list-transactions li");
        rows.push(...(await page.locator("#list-transactions li").allTextContents()));
      }
      const listed = rows.flatMap((row) => row.match(/explore\/list\/\d+/) ?? []);
      assert.deepEqual(listed.sort(), names);
    }
    await open("explore%2Flist%2F");
    await turn("keys");
    await turn("keys");
    await page.reload();
    await sees("#list-keys li:first-child", names[40]);
    await page.goBack();
    await sees("#list-keys li:first-child", names[20]);
    await locate("#list-keys a", "First page").click();
    await sees("#list-keys li:first-child", names[0]);
  });

  await check("an age file is shown as sealed", async () => {
    await open("explore%2Fsealed");
    for (const part of [".facts", "#list-history", "#list-keys"])
      await sees(`#found ${part}`, "sealed, 1,222 bytes");
    await sees("#list-keys", "sealed, 25 bytes");
    await locate("#list-history a").click();
    await sees("#found .operations", "sealed, 1,222 bytes");
    assert.doesNotMatch(await page.textContent("#found"), /ffffffff/);
  });

  await check("proposals and settings have views", async () => {
    await open(proposing.id);
    await locate("#found .operations a", proposing.proposal.slice(0, 24)).click();
    await sees("#found", /open, 1 of 2.*put "explore\/minutes" "agreed"/);
    await locate("#tabs a", "Proposals").click();
    await locate("#list-proposals a", group.slice(0, 12)).click();
    await sees("#found", new RegExp(`Group.*Members.*${shop.account.slice(0, 24)}`));
    const settings = await client.read("/v1/settings");
    settings.next.settings.fee_kib = 1234;
    await fake("/v1/settings", settings);
    await locate("#tabs a", "Settings").click();
    await sees("#found .settings div", "fee_kib0 next epoch: 1,234");
    await sees("#found .facts", `Decider${key.account}`);
  });

  await check("settings have the units and names of the CLI", async () => {
    const settings = await client.read("/v1/settings");
    const values = { unbonding_ms: 1_814_400_000, idle_delay_us: 1500, payload_bytes_max: 2 << 20 };
    Object.assign(settings.settings, values);
    Object.assign(settings.next.settings, values, { unbonding_ms: 5_400_000 });
    settings.decider = toHex(blake3(toBytes("creto/validators/1")));
    await fake("/v1/settings", settings);
    await open("/settings");
    await sees("#found .settings div", "unbonding_ms21d next epoch: 1h30m");
    await sees("#found .settings div", "idle_delay_us1ms500us");
    await sees("#found .settings div", "payload_bytes_max2MiB");
    await sees("#found .facts", "Deciderthe validators");
    assert.equal(await locate("#found .settings dt", "unbonding_epochs").count(), 0);
  });

  await check("views are accessible, and fit a phone", async () => {
    await page.setViewportSize({ width: 360, height: 800 });
    await open(shop.account);
    await sees("#list-records");
    await page.evaluate(axe.source);
    const { violations } = await page.evaluate("axe.run('header, #found')");
    assert.deepEqual(
      violations.map(({ id, nodes }) => `${id}: ${nodes[0].html}`),
      [],
    );
    assert.ok((await page.evaluate("document.documentElement.scrollWidth")) <= 360);
  });

  await check("a pruned history is named, but not beside other results", async () => {
    const pruned = { type: "urn:creto:problem:pruned", status: 410, detail: "it is pruned" };
    await fake("/v1/history/", pruned, 410);
    await fake("/transactions/latest", { transactions: [], first_commit: 1500 });
    await open("/transactions");
    await sees("#found", "no history before commit 1,500");
    await search("explore/gone");
    await sees("#found", "it is pruned");
    await search("explore/later");
    await sees("#found h2", "Record");
    assert.doesNotMatch(await page.textContent("#found"), /pruned/);
  });

  await check("a view appears once the token is given", async () => {
    const json = { type: "urn:creto:problem:unauthorized", status: 401, detail: "no token" };
    await page.route("**/v1/**", (route) =>
      route.request().headers().authorization === "Bearer secret"
        ? route.continue()
        : route.fulfill({ status: 401, json, headers: { "creto-level": "0" } }),
    );
    await open("/records");
    await page.fill("#token", "secret");
    await page.keyboard.press("Enter");
    await sees("#list-records li");
  });

  await check("endless, malformed and hostile answers end in a message", async () => {
    await fake("/v1/transactions/latest", { transactions: [], next: "1.0" });
    await fake("/v1/contracts", { contracts: [null] });
    const hostile = { id: "<img src=x>", group, state: "\u202e<b>", operations: [] };
    await fake("/v1/proposals", { proposals: Array(5000).fill(hostile) });
    await open("/transactions");
    await sees("#found", "None in this part of the history");
    await locate("#tabs a", "Contracts").click();
    await sees("#found .pager .quiet", /null/);
    await locate("#tabs a", "Proposals").click();
    await sees("#list-proposals", /<img src=x>.*\\u\{202e\}<b>/);
    assert.equal(await page.locator("#list-proposals li").count(), 20);
    await open("100%");
    await sees("#found", 'nothing under "100%"');
  });
  assert.deepEqual(faults, []);
});
