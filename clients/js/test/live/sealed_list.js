// SPDX-License-Identifier: Apache-2.0
// sealed_list.js URLS PREFIX proven|unproven|small-cache|full-cache: for sealed_tables.sh.
import { readFileSync } from "node:fs";
import { Client } from "creto";
import { Collection, Identity } from "creto/sealed";
import { LIMITS } from "../../dist/sealed/write_cache.js";

const [urls, prefix, mode] = process.argv.slice(2);
if (mode === "small-cache") LIMITS.valueBytes = 0;
if (mode === "full-cache") LIMITS.writes = 0;
const client = new Client(urls.split(","), { trust: readFileSync("trust.json") });
const deals = new Collection(client, readFileSync("deals.json"), {
  identities: await Identity.fromFile(readFileSync("a.age")),
  unproven: mode === "unproven",
});
for await (const row of deals.list(prefix)) console.log(JSON.stringify(row));
