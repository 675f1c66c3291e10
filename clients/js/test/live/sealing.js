// SPDX-License-Identifier: Apache-2.0
// The driver for tests/sealing. It lists the public calls, and then makes one for each line.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { createInterface } from "node:readline";
import { Client, Key } from "creto";

const [url, trustFile] = process.argv.slice(2);
const genesisId = JSON.parse(readFileSync(trustFile)).genesis_id;
const keys = new Map();
const camel = (name) => name.replace(/_(.)/g, (_, letter) => letter.toUpperCase());

function revive(_, value) {
  if (value?.bytes) return Buffer.from(value.bytes, "hex");
  if (value?.valid_until) return { validUntil: value.valid_until };
  if (!value?.pem) return value;
  if (!keys.has(value.pem)) keys.set(value.pem, Key.fromPem(value.pem));
  return keys.get(value.pem);
}

/** A refusal must not fail the call that shares its transaction. */
async function write(writer, { op, key, value }) {
  const [other, tried] = [writer.put("other", ""), writer[op](key, value)];
  await Promise.allSettled([other, tried, writer.close()]);
  assert.ok((await other.catch(() => ({}))).commit_index > 0);
  await tried;
}

async function call(name, values, operation) {
  const client = new Client(url, { genesisId });
  const result = await client[camel(name)](...(await Promise.all(values)));
  if (name === "writer") await write(result, operation);
  else if (result.bytes) await client.submit(result);
  return [false, ""];
}

console.log(JSON.stringify(Object.getOwnPropertyNames(Client.prototype).slice(1)));
for await (const line of createInterface(process.stdin)) {
  const ending = await call(...JSON.parse(line, revive)).catch(({ message }) => [true, message]);
  console.log(JSON.stringify(ending));
}
