// SPDX-License-Identifier: Apache-2.0
// Uses creto-verify.html in Chromium, from file:// and offline. A file is a path, or [name, contents].
// biome-ignore-all lint/performance/useDomNodeTextContent: only visible text counts
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { basename } from "node:path";
import { pathToFileURL } from "node:url";
import { chromium } from "playwright-core";

function encodeFile(file) {
  const [name, contents] = Array.isArray(file) ? file : [basename(file), readFileSync(file)];
  return [name, Buffer.from(contents).toString("base64")];
}

/** Runs in the page. One call for all inputs is many times faster than a call for each. */
async function enter({ trust, receipts, texts, strict }) {
  const byId = (id) => document.getElementById(id);
  const drop = (id, files) => {
    const dataTransfer = new DataTransfer();
    for (const [name, base64] of files)
      dataTransfer.items.add(
        new File([Uint8Array.from(atob(base64), (c) => c.charCodeAt(0))], name),
      );
    byId(id).dispatchEvent(new DragEvent("drop", { dataTransfer, bubbles: true }));
  };
  if (byId("strict").checked !== strict) byId("strict").click();
  for (const [id, value] of Object.entries(texts)) {
    if (byId(id).value === value) continue;
    byId(id).value = value;
    byId(id).dispatchEvent(new Event("input", { bubbles: true }));
  }
  if (trust) drop("sources", trust);
  if (receipts) byId("clear").click();
  if (receipts) drop("receipts", receipts);
  while (byId("results").ariaBusy === "true") await new Promise((done) => setTimeout(done, 5));
  const verdicts = [...document.querySelectorAll("article")].map((card) => ({
    ...card.dataset,
    exit: Number(card.dataset.exit),
    text: card.innerText,
  }));
  return { verdicts, basis: byId("basis").innerText, sum: byId("sum").innerText };
}

export async function openVerifier(html) {
  const browser = await chromium.launch({
    executablePath: "/usr/bin/chromium",
    args: ["--no-proxy-server", "--host-resolver-rules=MAP * ~NOTFOUND"],
  });
  const page = await browser.newPage({ offline: true });
  const [url, faults] = [pathToFileURL(html).href, []];
  page.setDefaultTimeout(120_000);
  page.on("pageerror", (error) => faults.push(error));
  page.on("console", (message) => message.type() === "error" && faults.push(message.text()));
  page.on("request", (request) => request.url() === url || faults.push(request.url()));
  await page.goto(url);
  assert.deepEqual(faults, []);

  /**
   * `trust` and `receipts` are lists of files; without one, the page keeps what it has. Returns the
   * texts `basis` and `sum`, and `verdicts` with { exit, step, state, kind, text } for each receipt.
   * `exit` is the code of creto-verify. There are none if the trust file or `expect` is refused.
   */
  async function check({
    trust,
    receipts,
    expect = [],
    strict = false,
    trusted = "",
    id = "",
  } = {}) {
    const texts = { expect: expect.join("\n"), trusted, "genesis-id": id };
    const files = { trust: trust?.map(encodeFile), receipts: receipts?.map(encodeFile) };
    const shown = await page.evaluate(enter, { ...files, texts, strict });
    assert.deepEqual(faults, []);
    return shown;
  }
  return { page, check, close: () => browser.close() };
}
