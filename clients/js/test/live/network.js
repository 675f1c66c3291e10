// SPDX-License-Identifier: Apache-2.0
// The network of tests/interop/libraries.sh. Tests run in its folder.
import { execFile } from "node:child_process";
import { readFileSync } from "node:fs";
import { promisify } from "node:util";
import { Client, Key } from "creto";
import { chromium } from "playwright-core";

export const urls = process.env.NODES.split(",");
export const trust = readFileSync("trust.json");
export const key = await Key.fromPem(readFileSync("client.key"));
export const client = new Client(urls, { trust });

export const creto = (...words) =>
  promisify(execFile)(`${process.env.CRETO_BIN_DIR}/creto`, [...words, "--home", "."]);
export const put = async (name, value, via = client) =>
  via.submit(await via.sign(key, [{ op: "put", key: name, value }]));

/** No name resolves, so it reaches only the nodes. */
export async function openPage(context) {
  const browser = await chromium.launch({
    executablePath: "/usr/bin/chromium",
    args: ["--no-proxy-server", "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"],
  });
  context.after(() => browser.close());
  return browser.newPage();
}
