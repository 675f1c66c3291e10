// SPDX-License-Identifier: Apache-2.0
// This library's part of the exchange in tests/interop/sealed.sh, which describes the steps.
import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { Key } from "creto";
import { Identity, verifyDisclosure } from "creto/sealed";
import { contents, create, enrol, open, trust } from "./sealed_network.js";

const LARGE = readFileSync("large", "utf8");

const steps = {
  async write() {
    const [user] = await enrol(21);
    const collection = await create("of/js", user);
    await collection.put(user.key, "of/js/empty", "");
    await collection.renew(user.key);
    await collection.put(user.key, "of/js/large", LARGE);
    const { receipt, secret } = await collection.disclose("of/js/large");
    const [key, age] = [await user.key.toPem(), user.identity.toFile()];
    const files = { key, age, json: collection.file, "tlog-proof": receipt, secret };
    for (const [ending, text] of Object.entries(files)) writeFileSync(`js.${ending}`, text);
  },
  async read() {
    for (const party of ["python", "command"]) {
      const file = (ending) => readFileSync(`${party}.${ending}`);
      const collection = open(file("json"), { identity: await Identity.fromFile(file("age")) });
      assert.deepEqual(await contents(collection.list(`of/${party}/age-`)), ["", LARGE]);
      assert.equal((await collection.get(`of/${party}/empty`)).value, "");
      assert.equal((await collection.get(`of/${party}/large`)).value, LARGE);
      assert.equal(
        (await verifyDisclosure(file("tlog-proof"), file("secret"), trust)).value,
        LARGE,
      );
      const key = await Key.fromPem(file("key"));
      if (party === "python") await collection.renew(key);
      await collection.put(key, `of/${party}/js`, "by js");
    }
  },
};

await steps[process.argv[2]]();
