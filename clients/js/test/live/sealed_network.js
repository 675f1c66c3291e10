// SPDX-License-Identifier: Apache-2.0
// The network of tests/interop/sealed.sh, its users, and a node that lies as a test tells it.
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer } from "node:http";
import { buffer } from "node:stream/consumers";
import { Client, Key } from "creto";
import { Collection, Identity } from "creto/sealed";

export const urls = process.env.NODES.split(",");
export const trust = readFileSync("trust.json");
export const newClient = (nodes = urls, options = {}) => new Client(nodes, { trust, ...options });
/** It opens no collection, so it may write anything. */
export const raw = newClient();

/** Waits until every node has executed what one has. */
export async function settle(result) {
  const ask = async (url) => (await (await fetch(`${url}/v1/node/status`)).json()).commit_index;
  const commit = Math.max(...(await Promise.all(urls.map(ask))));
  for (const url of urls)
    await (
      await fetch(`${url}/v1/state/-?at=${commit}`, { headers: { Prefer: "wait=30" } })
    ).text();
  return result;
}

export async function send({ key }, operations, terms) {
  return settle(await raw.submit(await raw.sign(key, operations, terms)));
}

/** The same number gives the same user. */
export async function userOf(number) {
  const seed = new Uint8Array(32).fill(number);
  const key = new Key("ML-DSA-44", seed);
  return { key, id: key.account, identity: await Identity.generate(seed) };
}

/** Registers users, and publishes their keys. */
export async function enrol(...numbers) {
  const users = await Promise.all(numbers.map(userOf));
  const sign = ({ key, id, identity }) =>
    raw.sign(key, [{ op: "register" }, identity.publication(id)]);
  await settle(await raw.submitAll(await Promise.all(users.map(sign))));
  return users;
}

/** Each call of the result waits until all nodes have what it has written. */
export function open(file, user, { client = newClient(), ...options } = {}) {
  const collection = new Collection(client, file, { identities: user?.identity, ...options });
  for (const name of ["create", "add", "remove", "renew", "grant", "put"]) {
    const call = collection[name].bind(collection);
    collection[name] = (...given) => call(...given).then(settle);
  }
  return collection;
}

export async function create(name, manager, readers = [], options = {}) {
  const collection = open({ name, manager: manager.id }, manager, options);
  await collection.create(manager.key, [manager.id, ...readers.map(({ id }) => id)]);
  return collection;
}

/** Each value, or why it has none. */
export async function contents(values) {
  const all = [];
  for await (const each of values) all.push(each.value ?? each.unreadable ?? "deleted");
  return all;
}

/** `lie` gets a request, and returns a text, `{ status, text }`, or nothing for the truth. */
export async function startLiar(context, lie) {
  const server = createServer(async (request, response) => {
    const body = request.method === "POST" ? await buffer(request) : undefined;
    const truth = async (url = request.url) => {
      const headers = { Prefer: "wait=2", "Content-Type": "application/octet-stream" };
      const answer = await fetch(urls[0] + url, { method: request.method, body, headers });
      return { status: answer.status, text: await answer.text() };
    };
    const reply =
      (await lie({ url: decodeURIComponent(request.url), body, truth })) ?? (await truth());
    response.writeHead(reply.status ?? 200, { "Creto-Level": "0" }).end(reply.text ?? reply);
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  context.after(() => server.close().closeAllConnections());
  return `http://127.0.0.1:${server.address().port}`;
}
