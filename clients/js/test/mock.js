// SPDX-License-Identifier: Apache-2.0
// Small servers that answer as nodes do.
import { once } from "node:events";
import { createServer } from "node:http";
import { buffer } from "node:stream/consumers";
import { Client } from "creto";

export const GENESIS = "11".repeat(32);
export const HEADERS = { "Creto-Level": "0", "Creto-Chain": GENESIS.slice(0, 16) };
export const STALE = { ...HEADERS, "Creto-Stale": "cut-off" };

export async function listen(context, server) {
  await once(server.listen(0, "127.0.0.1"), "listening");
  context.after(() => server.close().closeAllConnections());
  return server.address().port;
}

/** `answer` returns `{ json }` or `{ text }`, perhaps with `status` and `headers`; nothing hangs. */
export async function startNode(context, answer) {
  const requests = [];
  const server = createServer(async (request, response) => {
    const { pathname: path, searchParams: query } = new URL(request.url, "http://node");
    requests.push({ url: request.url, path, query, headers: request.headers });
    const reply = await answer({ path, query, body: await buffer(request) });
    if (!reply) return;
    response.writeHead(reply.status ?? 200, reply.headers ?? HEADERS);
    response.end(reply.text ?? JSON.stringify(reply.json));
  });
  return { url: `http://127.0.0.1:${await listen(context, server)}`, requests };
}

/** A client of one node for each answer, and the warnings that it gives. */
export async function startClient(context, answers, options = {}) {
  const nodes = await Promise.all(answers.map((answer) => startNode(context, answer)));
  const warnings = [];
  const client = new Client(
    nodes.map(({ url }) => url),
    { genesisId: GENESIS, onWarning: (text) => warnings.push(text), ...options },
  );
  return { client, nodes, warnings };
}

export const problem = (status, label, more = {}) => ({
  status,
  json: { type: `urn:creto:problem:${label}`, detail: label, outcome: "definite", ...more },
});
export const record = (value, headers) => () => ({ json: { key: "k", value }, headers });
export const proxy404 = () => ({ status: 404, text: '{"result":"no-such-key"}', headers: {} });
export const hung = () => undefined;

/** The headers of a node that names its commit. */
export const atCommit = (commit, epoch = 1) => ({
  "Creto-Level": "0",
  "Creto-Commit": commit,
  "Creto-Epoch": epoch,
});

/**
 * Only the answers decide then whom a client asks: no node is late, even on a busy machine.
 * Returns a function that ends the timers of one length.
 */
export function stopLongTimers(context) {
  const [start, stopped] = [setTimeout, new Set()];
  context.mock.method(globalThis, "setTimeout", (action, ms, ...words) => {
    if (!(ms >= 1000)) return start(action, ms, ...words);
    stopped.add({ action: () => action(...words), ms });
    return start(() => {}, ms).unref();
  });
  return (ms) => {
    for (const timer of [...stopped]) if (timer.ms === ms && stopped.delete(timer)) timer.action();
  };
}
