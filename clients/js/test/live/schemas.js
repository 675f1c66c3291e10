// SPDX-License-Identifier: Apache-2.0
// The schemas of docs/openapi.json.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import Ajv from "ajv/dist/2020.js";

const read = (path) => readFileSync(`${process.env.CRETO_ROOT}/${path}`, "utf8");
export const { paths, components } = JSON.parse(read("docs/openapi.json"));
export const ajv = new Ajv({ strict: false, validateFormats: false }).addSchema({ components });

export function expectFit(route, method, status, type, text) {
  const { responses } = paths[route][method];
  const { schema } = (responses[status] ?? components.responses.Problem).content[type];
  if (!type.endsWith("json")) return;
  assert.ok(ajv.validate(schema.$ref, JSON.parse(text)), `${route}: ${ajv.errorsText()}`);
}
