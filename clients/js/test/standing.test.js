// SPDX-License-Identifier: Apache-2.0
// The standing of nodes passes the vectors that all clients share.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { Standing } from "../dist/standing.js";

const file = new URL("../../../tests/vectors/standing.json", import.meta.url);
const { histories } = JSON.parse(readFileSync(file, "utf8"));

test("histories give the shared standings", () => {
  assert.ok(histories.length > 0);
  for (const { name, events, at, standing, js, ...history } of histories) {
    const nodes = Array.from({ length: history.nodes }, () => new Standing());
    const told = events.filter(([second, node, event]) => nodes[node].note(event, 1000 * second));
    const now = 1000 * at;
    const got = {
      order: [...nodes.keys()].sort((a, b) => nodes[a].rankAt(now) - nodes[b].rankAt(now)),
      avoided: [...nodes.keys()].filter((i) => nodes[i].isAvoidedAt(now)),
      reports: told.length,
    };
    assert.deepEqual({ name, ...got }, { name, avoided: [], reports: 0, ...standing, ...js });
  }
});
