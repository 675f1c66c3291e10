// SPDX-License-Identifier: Apache-2.0
// node client.mjs KEY_FILE LIBRARY: makes the calls that clients.py sends, with the JavaScript library.
import { readFileSync } from "node:fs";
import { createInterface } from "node:readline";

const { Client, Key } = await import(process.argv[3]);
const signer = await Key.fromPem(readFileSync(process.argv[2]));
let client, warning;

function onWarning(text) {
  if (!text.includes("overruled")) warning = text;
}

async function call(op, key, value) {
  if (op === "open") {
    [client, warning] = [new Client({ context: key, onWarning }), undefined];
  } else if (op === "get") {
    return (await client.get(key))?.value;
  } else {
    const { result } = await client.submit(await client.sign(signer, [{ op, key, ...(value && { value }) }]));
    if (!["ok", "no-such-key"].includes(result)) throw new Error(result);
  }
}

for await (const line of createInterface({ input: process.stdin })) {
  const said = await call(...line.split(" ")).then((value = "") => `ok ${value}`, String);
  console.log(warning ?? said);
}
process.exit();
