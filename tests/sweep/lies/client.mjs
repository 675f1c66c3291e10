// SPDX-License-Identifier: Apache-2.0
// Goal: the JavaScript library, whose bundle is the argument, as a client of the sweep of lies.
// Method: each line of the input is a call with the Arguments of clients.py, and gets a new client.
// With the further argument "calls" it lists the public calls.
import { writeFileSync } from "node:fs";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";

const { Client, Collection, Identity, Key } = await import(process.argv[2]);
const DISPATCHER = Symbol.for("undici.globalDispatcher.2");
const WRAPPER = Symbol.for("undici.globalDispatcher.1"); // older releases of the library use it
const PATIENCE_MS = 120_000;
const keys = {};

const camel = (name) => name.replace(/_(.)/g, (_, letter) => letter.toUpperCase());
const revive = (_, value) => (value?.bytes ? Buffer.from(value.bytes, "hex") : value);
const keyOf = ({ file }) => (keys[file] ??= Key.fromPem(file));

function plain(name, value) {
  if (this[name] instanceof Uint8Array) return Buffer.from(this[name]).toString("hex");
  return typeof value === "bigint" ? Number(value) : value;
}

async function open({ client: [urls, given], folder, collection, identity, manager }, say) {
  const store = (name) => (text) => writeFileSync(`${folder}/${name}`, text);
  const options = { ...given, onWarning: say, onTrust: store("trust") };
  const client = given.context ? new Client(options) : new Client(urls, options);
  if (!collection) return client;
  return new Collection(client, collection.file ?? { name: collection, manager }, {
    identities: await Identity.fromFile(identity.file),
    onHead: store("remembered"),
  });
}

/** Two calls share a transaction, and one of them fails. */
async function writeTwo(writer) {
  const calls = [writer.put("shared", "x"), writer.delete("nothing")];
  const [outcomes] = await Promise.all([Promise.all(calls), writer.close()]);
  return outcomes;
}

async function call(order, say) {
  const values = await Promise.all(order.values.map((each) => (each?.file ? keyOf(each) : each)));
  if (Object.keys(order.options).length > 0) values.push(order.options);
  const result = await (await open(order, say))[camel(order.name)](...values);
  if (order.name === "writer") return writeTwo(result);
  if (!result?.[Symbol.asyncIterator]) return result;
  const items = [];
  for await (const item of result) if (items.push(item) === order.items) break;
  return items;
}

/** A front knows by the connection to which run a request belongs. */
function dropConnections() {
  const old = globalThis[DISPATCHER];
  if (!old) return undefined;
  globalThis[DISPATCHER] = new old.constructor();
  globalThis[WRAPPER] = new globalThis[WRAPPER].constructor(globalThis[DISPATCHER]);
  return old.destroy();
}

if (process.argv[3] === "calls") {
  const namesOf = (kind) => Object.getOwnPropertyNames(kind.prototype).slice(1);
  console.log(JSON.stringify([namesOf(Client), namesOf(Collection)]));
} else {
  for await (const line of createInterface(process.stdin)) {
    const messages = [];
    const ending = call(JSON.parse(line, revive), (text) => messages.push(text)).then(
      (result) => [0, result],
      (error) => [1, `${error.name}: ${error.message}`],
    );
    const ended = await Promise.race([ending, sleep(PATIENCE_MS, [-1, "it does not end"])]);
    const answer = JSON.stringify([...ended, messages.join("\n")], plain);
    await dropConnections();
    console.log(answer);
  }
  process.exit();
}
