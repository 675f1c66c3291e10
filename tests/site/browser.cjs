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
  multisig: "docs/guides/accounts.md",
  HSM: "docs/guides/hardware-keys.md",
  "signer-away": "docs/guides/signer.md",
  "smart contracts": "docs/guides/contracts.md",
  GDPR: "docs/guides/sealed.md",
  keep_days: "docs/guides/capacity.md",
  "no signer answers; see docs/guides/keys.md.": "docs/guides/keys.md",
  "see docs/guides/standbys.md": "docs/reference/validators.md",
  verifyReceipt: "api/javascript.md",
  verify_receipt: "api/python.md",
  cr_client_open: "api/c.md",
};
const FIRST = {
  upgrade: "docs/guides/upgrade.html#upgrade-a-network",
  "add validator": "docs/guides/validators.html#adding-a-validator",
  "renew certificate": "docs/guides/tls.html#renew-a-certificate",
  "firewall ports": "docs/guides/install.html#firewall-ports",
};
const REDIRECTS = {
  "docs/guides/runbooks-chain.html#cretoclockwrong": "docs/guides/runbooks.html#cretoclockwrong",
  "docs/guides/groups.html": "docs/guides/accounts.html#groups",
  "docs/guides/network.html#adding-an-organisation": "docs/guides/validators.html#adding-a-validator",
  "docs/guides/evm.html": "bridges/evm/index.html",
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
  const isAborted = (request) => request.failure().errorText === "net::ERR_ABORTED"; // by a redirect
  page.on("request", (request) => request.url().startsWith(SITE) || faults.push(request.url()));
  page.on("requestfailed", (request) => isAborted(request) || faults.push(request.url()));
  page.on("pageerror", (error) => faults.push(error));

  await page.goto(`${SITE}index.html`);
  assert.ok(await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth), "the page is too wide");
  await page.fill("[name=q]", "<img src=x>");
  await page.press("[name=q]", "Enter");
  await page.locator("[role=status]", { hasText: "“<img src=x>”" }).waitFor();

  for (const [query, path] of Object.entries(AMONG_THE_FIRST_THREE)) {
    await page.fill("[name=q]", query);
    const found = (await page.locator(".results small").allTextContents()).slice(0, 3);
    assert.ok(found.includes(path.replace(".md", "")), `${query} finds ${found}`);
  }
  for (const [query, section] of Object.entries(FIRST)) {
    await page.fill("[name=q]", query);
    assert.equal(await page.locator(".results a").first().getAttribute("href"), section);
  }
  const inSpecification = page.locator(".results small", { hasText: "docs/spec/" });
  await page.fill("[name=q]", "quorum");
  assert.equal(await inSpecification.count(), 0);
  await page.check("#everywhere");
  assert.ok((await inSpecification.count()) > 0, "the specification is not searched on request");
  await page.fill("[name=q]", "qqqqzzzz");
  assert.equal(await page.locator(".results li").count(), 0);

  await page.fill("[name=q]", "CretoNodeDown");
  await page.locator(".results a").first().click();
  await page.waitForURL(/runbooks\.html/);
  assert.equal(await page.textContent(":target"), "CretoNodeDown");

  for (const [old, present] of Object.entries(REDIRECTS)) {
    await page.goto(SITE + old, { waitUntil: "commit" });
    await page.waitForURL(SITE + present);
  }

  await page.context().grantPermissions(["clipboard-read", "clipboard-write"]);
  await page.goto(SITE + "docs/guides/gateway.md".replace(".md", ".html"));
  const command = page.locator(".command", { hasText: /^\$ creto gateway .*\n> / }).first();
  await command.getByRole("button").click();
  await command.locator("[data-state=Copied]").waitFor();
  assert.match(await page.evaluate(() => navigator.clipboard.readText()), /^creto gateway .* \\\n {4}--listen .* &$/);
  assert.ok(await command.locator(".continued").first().isHidden(), "a continued line looks like output");
  assert.ok(await page.locator("header svg").isVisible(), "the logo is missing");
  assert.deepEqual(faults, []);
});
