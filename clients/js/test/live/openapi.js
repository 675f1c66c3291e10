// SPDX-License-Identifier: Apache-2.0
// Answers fit docs/openapi.json: one of each route, and those that the last `make test` has kept.
import assert from "node:assert/strict";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { test } from "node:test";
import Ajv from "ajv/dist/2020.js";
import { key, put, urls } from "./network.js";

const read = (path) => readFileSync(`${process.env.CRETO_ROOT}/${path}`, "utf8");
const { paths, components } = JSON.parse(read("docs/openapi.json"));
const ajv = new Ajv({ strict: false, validateFormats: false }).addSchema({ components });

function expectFit(route, method, status, type, text) {
  const { responses } = paths[route][method];
  const { schema } = (responses[status] ?? components.responses.Problem).content[type];
  if (!type.endsWith("json")) return;
  assert.ok(ajv.validate(schema.$ref, JSON.parse(text)), `${route}: ${ajv.errorsText()}`);
}

test("an answer of each route fits", async () => {
  const { id } = await put("openapi", "");
  const { transaction } = await (await fetch(`${urls[0]}/v1/transactions/${id}/contents`)).json();
  const queries = {
    "/v1/events": "?after=0&limit=99&type=commit,transaction",
    "/v1/accounts/{id}/transactions": "?details=1",
    "/v1/node/dag": "?edges=1",
    "/v1/commits": "?transactions=1",
    "/v1/proofs": "?keys=6f70656e617069,00",
    "/v1/tlog/proof": "?index=0&size=2",
  };
  assert.ok(ajv.validate("#/components/schemas/Transaction", transaction));
  for (const [route, { get }] of Object.entries(paths)) {
    const values = {
      id: route.includes("accounts") ? key.account : id,
      key: "openapi",
      digits: id.slice(0, 12),
      epoch: "latest",
      tile: "0/000.p/1",
      file: "page.js",
      function: "read",
    };
    const path = route.replace(/{(\w+)}/g, (_, name) => values[name]) + (queries[route] ?? "");
    const post = {
      method: "POST",
      headers: { "Content-Type": "application/json" },
      body: JSON.stringify(transaction),
    };
    const answer = await fetch(urls[0] + path, get ? {} : post);
    expectFit(
      route,
      get ? "get" : "post",
      answer.status,
      answer.headers.get("Content-Type").split(";")[0],
      await answer.text(),
    );
  }
});

const kept = `${process.env.CRETO_BIN_DIR}/../Testing/answers`;
const files = existsSync(kept) ? readdirSync(kept) : [];
test(`${files.length} answers of the end-to-end tests fit`, { skip: files.length === 0 }, () => {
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
