// SPDX-License-Identifier: Apache-2.0
// An answer with a missing or mistyped member is a failure of its node.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { startClient } from "./mock.js";

const file = new URL("../../../tests/vectors/shapes.json", import.meta.url);

function spoil(answer, member, value) {
  const copy = structuredClone(answer);
  const steps = member.match(/\w+/g);
  const last = steps.pop();
  steps.reduce((at, step) => at[step], copy)[last] = value;
  return copy;
}

for (const { path, answer, faults } of JSON.parse(readFileSync(file, "utf8")))
  test(`${path} skips the node, and names the member`, async (t) => {
    for (const [member, value] of faults) {
      const bad = () => ({ json: spoil(answer, member, value) });
      const alone = await startClient(t, [bad]);
      await assert.rejects(
        alone.client.read(path),
        ({ message }) => message.includes(`"${member}" is `),
        member,
      );
      const { client, nodes } = await startClient(t, [bad, () => ({ json: answer })]);
      await client.read(path);
      assert.equal(nodes[1].requests.length, 1);
    }
  });
