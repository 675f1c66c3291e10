// SPDX-License-Identifier: Apache-2.0
// Goal: the JavaScript library, whose bundle is the argument, as a client of tests/interop/rules.sh.
// Method: the protocol of clients.mjs. One process has all clients.
import { readFileSync } from "node:fs";
import { createInterface } from "node:readline";

const { Client, Key } = await import(process.argv[2]);
const clients = new Map();
const keys = {};
const say = (name, kind, text = "") =>
  console.log(`${name}\t${kind}\t${text.replaceAll("\n", "\t")}`);
const json = (item) => JSON.stringify(item, (_, v) => (typeof v === "bigint" ? Number(v) : v));

function open(name, urls, agree, seconds, trust, tokenFile, ca) {
  const client = new Client(urls.split(","), {
    agree: agree ? 2 : 1,
    timeoutMs: 1000 * seconds,
    trust: trust && readFileSync(trust),
    tokenFile,
    tls: ca && { ca: readFileSync(ca, "utf8") },
    onWarning: (text) => say(name, "warning", text),
  });
  clients.set(name, { client, ending: new AbortController() });
}

async function* itemsOf({ client, ending }, call, word, other) {
  if (call === "write") {
    keys[other] ??= Key.fromPem(readFileSync(other));
    const tx = await client.sign(await keys[other], [{ op: "put", key: word, value: "x" }]);
    yield (await client.submit(tx)).result;
  } else if (call === "read") {
    const record = await client.get(word);
    if (record) yield json(record);
  } else if (call === "list") {
    for await (const record of client.list(word)) yield json(record);
  } else if (call === "follow") {
    const events = client.events({ prefix: word, after: other, signal: ending.signal });
    for await (const event of events) yield json(event);
  } else if (call === "receipt") {
    yield await client.receipt(word);
  } else {
    ending.abort();
  }
}

createInterface(process.stdin)
  .on("line", async (line) => {
    const [name, call, ...words] = line.split("\t").map((w) => (w === "-" ? undefined : w));
    try {
      if (call === "open") open(name, ...words);
      else
        for await (const item of itemsOf(clients.get(name), call, ...words))
          say(name, "item", item);
      say(name, "done");
    } catch (error) {
      say(name, "error", `${error.name}: ${error.message}`);
    }
  })
  .on("close", () => process.exit());
