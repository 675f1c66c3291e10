// SPDX-License-Identifier: Apache-2.0
// An answer of each route fits docs/openapi.json.
import assert from "node:assert/strict";
import { test } from "node:test";
import { key, put, urls } from "./network.js";
import { ajv, expectFit, paths } from "./schemas.js";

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
