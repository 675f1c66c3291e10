// SPDX-License-Identifier: Apache-2.0
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer, get } from "node:http";
import { test } from "node:test";
import axe from "axe-core";
import { client, creto, key, openPage, put, trust, urls } from "./network.js";

/** Serves a node below /ledger/ and calls it stale. After `hide` it answers 404 in its place. */
async function startProxy(context, node) {
  let isHiding = false;
  const server = createServer(({ url }, response) => {
    if (isHiding || !url.startsWith("/ledger/")) return response.writeHead(404).end("Not Found");
    get(node + url.slice("/ledger".length), (answer) => {
      response.writeHead(answer.statusCode, { ...answer.headers, "creto-stale": "cut-off" });
      answer.pipe(response);
    }).on("error", () => response.destroy());
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  context.after(() => server.close().closeAllConnections());
  const hide = () => {
    isHiding = true;
  };
  return { url: `http://127.0.0.1:${server.address().port}/ledger/`, hide };
}

test("the live page", async (context) => {
  const page = await openPage(context);
  const faults = [];
  const sees = (selector, hasText) => page.locator(selector, { hasText }).first().waitFor();
  const drop = (name, bytes) =>
    page.setInputFiles("#files", { name, mimeType: "text/plain", buffer: Buffer.from(bytes) });
  page.on("pageerror", (error) => faults.push(error));
  page.on(
    "request",
    (request) => request.url().startsWith(`${urls[3]}/`) || faults.push(request.url()),
  );
  await page.goto(urls[3]);
  await sees("#feed li");
  const nasty = "<img src=x>\u202e'&amp;";
  const { id, commit_index } = await put(nasty, `"\n${nasty}`);
  const receipt = await client.receipt(id);

  await context.test("finds a transaction, and its text stays text", async () => {
    const searches = {
      [nasty]: "History",
      [key.account]: "Account",
      [commit_index]: "Commit",
      [id]: "Transaction",
    };
    for (const [query, title] of Object.entries(searches)) {
      await page.fill("#query", query);
      await page.keyboard.press("Enter");
      await sees("#found h2", title);
    }
    await page.getByRole("button", { name: "Check receipt" }).click();
    for (const panel of ["#found", "#verdict"]) await sees(panel, "<img src=x>\\u{202e}'&amp;");
    await page.mouse.move(0, 0);
    await put("page/latest", nasty);
    await sees("#feed", "page/latest");
    assert.equal(await page.locator("main img").count(), 0);
  });

  await context.test("checks a large payment, and names its unit", async () => {
    const value = "x".repeat(8000);
    const filler = [..."abcdef"].map((name) => ({ op: "put", key: `page/large/${name}`, value }));
    const payment = { op: "transfer", to: key.account, amount: 1050 };
    const large = await client.submit(await client.sign(key, [payment, ...filler]));
    await page.fill("#query", large.id);
    await page.keyboard.press("Enter");
    await sees("#found", "page/large/a");
    await page.getByRole("button", { name: "Check receipt" }).click();
    await sees("#verdict", /^Valid.*1,050 units/);
    await page.mouse.move(0, 0);
  });

  await context.test("does not show failed operations as a success", async () => {
    const unpaid = { op: "transfer", to: "ab".repeat(32), amount: 5 };
    const tx = await client.sign(key, [unpaid, unpaid], { independent: true });
    await client.submit(tx);
    await page.fill("#query", tx.id);
    await page.keyboard.press("Enter");
    await sees("#found", "2 of 2 operations have failed");
    await page.getByRole("button", { name: "Check receipt" }).click();
    await sees("#verdict.warn", "2 of 2 operations have failed");
    await page.mouse.move(0, 0);

    const other = await page.context().browser().newPage();
    await other.goto(`${urls[3]}/#${key.account}`);
    await other.locator("#found .what", { hasText: "no effect" }).first().waitFor();
    // A node that cannot read a commit lists its transactions without their operations.
    const json = await client.read(`/v1/accounts/${key.account}/transactions?limit=1`);
    await other.route(/details=1/, (route) => route.fulfill({ json }));
    await other.reload();
    await other.locator("#found .what", { hasText: "effects unknown" }).first().waitFor();
    await other.close();
  });

  await context.test("below a path, shows a stale node and a proxy's 404", async (context) => {
    const { url, hide } = await startProxy(context, urls[3]);
    const other = await page.context().browser().newPage();
    const shows = (selector, hasText) => other.locator(selector, { hasText }).first().waitFor();
    await other.goto(`${url}#page%2Flatest`);
    await shows("#found h2", "Record");
    await shows("#found .warning", "cut-off");
    await other.getByRole("button", { name: "Check receipt" }).click();
    await shows("#verdict.warn", /^Valid.*cut-off/);
    hide();
    await other.goto(`${url}#page%2Flarge%2Fa`);
    await shows("#found", "is it a proxy?");
    assert.doesNotMatch(await other.textContent("#found"), /knows nothing/);
    await other.close();
  });

  await context.test("the chart shows the time before the visit", async () => {
    const other = await page.context().browser().newPage();
    const json = await client.read("/v1/transactions/latest?limit=1");
    json.transactions[0].timestamp_ms = Date.now() - 30_000;
    await other.route(/limit=200/, (route) =>
      route.fulfill({ json: { ...json, next: undefined } }),
    );
    await other.goto(urls[3]);
    await other.locator('#chart path[d*="M2"][d*="v-1h"]').waitFor({ state: "attached" });
    await other.close();
  });

  await context.test("shows a killed validator, and its return", async () => {
    await creto("localnet", "kill", "1");
    await sees("#validators tr", /node1(down|suspected)/);
    await put("page/without", "node1");
    await sees("#dag tr:nth-child(2) .vertex:is(.missing, .skipped):visible");
    await creto("localnet", "restart", "1");
    await sees("#validators tr", "node1alive");
  });

  await context.test("is accessible on a desk and a phone", async () => {
    await page.evaluate(axe.source);
    for (const [width, colorScheme] of [
      [1280, "light"],
      [360, "dark"],
    ]) {
      await page.setViewportSize({ width, height: 800 });
      await page.emulateMedia({ colorScheme, reducedMotion: "reduce" });
      const { violations } = await page.evaluate("axe.run()");
      const serious = violations.filter(({ impact }) => /serious|critical/.test(impact));
      assert.deepEqual(
        serious.map(({ id, nodes }) => `${id}: ${nodes[0].html}`),
        [],
      );
      assert.ok((await page.evaluate("document.documentElement.scrollWidth")) <= width);
    }
  });

  await context.test("checks receipts while its node is down, and recovers", async () => {
    await creto("localnet", "kill", "3");
    await sees("#health", "offline");
    await drop("trust.json", trust);
    await sees("#chosen", "trusting");
    for (const [name, bytes] of [
      ["forged", receipt.replace("AAAA", "AAAB")],
      ["other.tx", "junk"],
    ]) {
      await drop("true", receipt);
      await sees("#verdict", /^Proven: the transaction is final/);
      await drop(name, bytes);
      await sees("#verdict", "Not proven");
    }
    await creto("localnet", "restart", "3");
    await sees("#health", "live");
  });

  await context.test("takes a second receipt, and what is expected", async () => {
    await drop("record", await client.recordReceipt(nasty));
    await sees("#verdict", "not proven");
    await drop("record.put", receipt);
    await page.fill("#expect", `sender=${key.account}`);
    await page.keyboard.press("Enter");
    await sees("#verdict", /^Proven: the record was present/);
    await page.fill("#expect", `sender=${"0".repeat(64)}`);
    await page.keyboard.press("Enter");
    await sees("#verdict", "expected");
  });
  assert.deepEqual(faults, []);
});
