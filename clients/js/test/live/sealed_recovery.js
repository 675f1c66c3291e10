// SPDX-License-Identifier: Apache-2.0
// A recovery undoes the removal of a reader. tests/interop/sealed.sh runs one step at a time.
import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { contents, create, enrol, newClient, open, userOf } from "./sealed_network.js";

const [ann, bob] = await Promise.all([11, 12].map(userOf));
const file = { name: "js/recovered", manager: ann.id };

const steps = {
  async create() {
    await enrol(11, 12);
    await (await create(file.name, ann, [bob])).put(ann.key, "js/recovered/1", "one");
  },
  async remove() {
    const onHead = (text) => writeFileSync("js.head", text);
    await open(file, ann, { onHead }).remove(ann.key, bob.id);
  },
  async renew() {
    const warnings = [];
    const client = newClient(undefined, { onWarning: (text) => warnings.push(text) });
    const deals = open(file, ann, { client, remembered: readFileSync("js.head") });
    await assert.rejects(open(file).put(ann.key, "js/recovered/2", ""), { result: "other-era" });
    assert.equal((await deals.head()).readers.length, 2);
    assert.deepEqual(await deals.renew(ann.key), { generation: 2, readers: [ann.id] });
    assert.match(warnings.join(), /left out again/);
    await deals.put(ann.key, "js/recovered/2", "two");
    assert.deepEqual(await contents(open(file, bob).list()), ["one", "no-key"]);
  },
};

await steps[process.argv[2]]();
