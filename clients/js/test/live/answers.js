// SPDX-License-Identifier: Apache-2.0
// The answers that the end-to-end tests have fetched and kept fit docs/openapi.json.
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { test } from "node:test";
import { expectFit, paths } from "./schemas.js";

const kept = `${process.env.CRETO_BIN_DIR}/../Testing/answers`;
const files = existsSync(kept) ? readdirSync(kept) : [];
if (files.length === 0) {
  console.log("skipped: no end-to-end test has run in this build");
  process.exit(77);
}

test(`${files.length} answers of the end-to-end tests fit`, () => {
  const routes = Object.keys(paths)
    .sort((a, b) => b.length - a.length)
    .filter((route) => paths[route].get);
  for (const file of files) {
    const [path, ...lines] = readFileSync(`${kept}/${file}`, "utf8").split("\n").slice(0, -1);
    const route = routes.find((route) =>
      new RegExp(`^${route.replace(/{\w+}/, ".*")}(\\?|$)`).test(path),
    );
    if (!paths[route]?.get.responses[200].content["application/json"]) continue;
    for (const line of lines) expectFit(route, "get", 200, "application/json", line);
  }
});
