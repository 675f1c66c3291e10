// SPDX-License-Identifier: Apache-2.0
// browser.cjs SITE: searches and reads the site from file://, on the screen of a phone.
const assert = require("node:assert/strict");
const { test } = require("node:test");
const { pathToFileURL } = require("node:url");
const { chromium } = require("playwright-core");

const SITE = `${pathToFileURL(process.argv[2])}/`;
const AMONG_THE_FIRST_THREE = {
  Byzantine: "docs/concepts.md",
  bizantine: "docs/concepts.md",
  multisig: "docs/guides/groups.md",
  HSM: "docs/guides/hardware-keys.md",
  "signer-away": "docs/guides/signer.md",
  "smart contracts": "docs/guides/contracts.md",
  GDPR: "docs/guides/personal-data.md",
  keep_days: "docs/guides/disk.md",
  "no signer answers; see docs/guides/keys.md.": "docs/guides/keys.md",
  verifyReceipt: "api/javascript.md",
  verify_receipt: "api/python.md",
  cr_client_open: "api/c.md",
};

test("a reader finds pages without a network", async (context) => {
  const browser = await chromium.launch({
    executablePath: "/usr/bin/chromium",
    args: ["--no-proxy-server", "--host-resolver-rules=MAP * ~NOTFOUND"],
  });
  context.after(() => browser.close());
  const page = await browser.newPage({ viewport: { width: 390, height: 800 } });
  page.setDefaultTimeout(300_000);
  const faults = [];
  page.on("request", (request) => request.url().startsWith(SITE) || faults.push(request.url()));
  page.on("requestfailed", (request) => faults.push(request.url()));
  page.on("pageerror", (error) => faults.push(error));

  await page.goto(`${SITE}index.html`);
  assert.ok(await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth), "the page is too wide");
  await page.fill("input", "<img src=x>");
  await page.press("input", "Enter");
  await page.locator("[role=status]", { hasText: "“<img src=x>”" }).waitFor();

  for (const [query, path] of Object.entries(AMONG_THE_FIRST_THREE)) {
    await page.fill("input", query);
    const found = (await page.locator(".results small").allTextContents()).slice(0, 3);
    assert.ok(found.includes(path.replace(".md", "")), `${query} finds ${found}`);
  }
  await page.fill("input", "qqqqzzzz");
  assert.equal(await page.locator(".results li").count(), 0);

  await page.fill("input", "CretoNodeDown");
  await page.locator(".results a").first().click();
  await page.waitForURL(/runbooks\.html/);
  assert.equal(await page.textContent(":target"), "CretoNodeDown");

  await page.context().grantPermissions(["clipboard-read", "clipboard-write"]);
  await page.goto(SITE + "docs/guides/groups.md".replace(".md", ".html"));
  const command = page.locator(".command", { hasText: /^\$ for .*\n> / }).first();
  await command.getByRole("button").click();
  await command.locator("[data-state=Copied]").waitFor();
  assert.match(await page.evaluate(() => navigator.clipboard.readText()), /^for .*; do\n( {4}creto .*\n)+done$/);
  assert.ok(await command.locator(".continued").first().isHidden(), "a continued line looks like output");
  assert.ok(await page.locator("header svg").isVisible(), "the logo is missing");
  assert.deepEqual(faults, []);
});
