// SPDX-License-Identifier: Apache-2.0
// Goal: every kind of bad node, and what clients must make of it. tests/sweep/lies has more lies.
// Method: a mock on a port of its own passes a request to a real node, and changes the answer.
import { once } from "node:events";
import http from "node:http";
import net from "node:net";
import { setTimeout as sleep } from "node:timers/promises";

const { env } = process;
export const GOOD = env.NODES.split(",");
const ERA = 1_000_000_000; // after the first recovery

const buffer = async (stream) => Buffer.concat(await stream.toArray());

async function pass({ method, url, headers, body, response }, node = GOOD[0], more = {}) {
  const { host: _host, connection: _connection, ...passed } = headers;
  const sent = http.request(node + url, { method, headers: { ...passed, ...more } }).end(body);
  sent.on("error", () => {});
  response.once("close", () => response.writableEnded || sent.destroy());
  const [answer] = await once(sent, "response");
  const { "transfer-encoding": _, ...kept } = answer.headers;
  return { status: answer.statusCode, headers: kept, body: await buffer(answer) };
}

/** Changes the JSON of a success, if the path fits. */
function edit(request, answer, path, change) {
  if (answer.status > 202 || !path.test(request.url)) return answer;
  const json = JSON.parse(answer.body);
  change(json);
  return { ...answer, body: JSON.stringify(json) };
}
const editing = (path, change) => async (request) =>
  edit(request, await pass(request), path, change);

async function problem(request, status, label, detail, more) {
  const { headers } = await pass({
    ...request,
    method: "GET",
    url: "/livez",
    headers: {},
    body: "",
  });
  const json = { type: `urn:creto:problem:${label}`, title: label, status, detail };
  return {
    status,
    headers: { ...headers, "content-type": "application/problem+json", "creto-problem": label },
    body: JSON.stringify({ ...json, outcome: "unknown", ...more }),
  };
}

/** The old state of the node that is cut off, with other words about its staleness. */
const stale = (headers, status) => async (request) => {
  const answer = await pass(request, env.CUT_OFF);
  delete answer.headers["creto-stale"];
  Object.assign(answer.headers, headers);
  return edit(request, answer, /^\/v1\/node\/status/, (json) => Object.assign(json, status));
};

const page = (status, type, body) => () => ({ status, headers: { "content-type": type }, body });

function invent({ events: [first] }) {
  if (first) first.data.operations = [{ op: "put", key: "item/1", value: "invented" }];
}

/** A good node as it would answer followers after a recovery. */
async function afterRecovery(request, node) {
  const era = /after=\d+\.\d+\.(\d+)/.exec(decodeURIComponent(request.url))?.[1];
  if (era === "0") {
    const more = { outcome: "definite", kept_commit: 1 };
    return problem(request, 409, "recovered", "a recovery has abandoned the events", more);
  }
  const answer = await pass({ ...request, url: request.url.replace(`.${ERA}`, ".0") }, node);
  edit(request, answer, /^\/v1\/events/, (json) => {
    answer.body = JSON.stringify({ ...json, era: ERA }).replace(/("\d+\.\d+)\.0"/g, `$1.${ERA}"`);
  });
  return edit(request, answer, /^\/v1\/node\/status/, (json) => {
    json.epoch += ERA;
  });
}

/** A good node behind a link with a delay. A gateway prefers the fastest node: now the bad one. */
export async function startDistant(node) {
  const server = net.createServer({ noDelay: true }, (near) => {
    const far = net.connect({ port: new URL(node).port, host: "127.0.0.1", noDelay: true });
    near.on("data", (bytes) => setTimeout(() => far.write(bytes), 20));
    far.pipe(near);
    for (const end of [near, far])
      end.on("error", () => {}).on("close", () => (end === far ? near.end() : far.destroy()));
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  return `http://127.0.0.1:${server.address().port}`;
}

const TIMEOUT = /timed? ?out|no answer|does not answer|too slow|in time/i;
const STALE = /stale|cut.off|behind|may be old|not ready|quorum|syncing|starting/i;
const FOREIGN = /proxy|creto node|not a node|no node's/i;

/**
 * serve, url: the mock, or the URL of a real node.
 * calls: those that it disturbs; default: all.
 * others, after, lacksTrust: a mock for the good nodes; where followers begin; no trust file.
 * why: what a client must say if it has no other node. Without it, that situation is left out.
 * serves: alone, it may also give the right result.
 * isStale: alone, it may give its old state, with a warning.
 * isSlow: a series of calls must ask it only once.
 */
export const BAD = {
  hung: { serve: () => new Promise(() => {}), why: TIMEOUT, isSlow: true },
  "hung but for its health": {
    serve: (request) => (request.url === "/readyz" ? pass(request) : BAD.hung.serve()),
    calls: [],
    isSlow: true,
  },
  "3 s late": {
    serve: (request) => sleep(3000).then(() => pass(request)),
    why: TIMEOUT,
    serves: true,
    isSlow: true,
  },
  trickling: {
    serve: async (request) => ({ ...(await pass(request)), trickles: true }),
    why: TIMEOUT,
    isSlow: true,
  },
  dead: { url: env.DEAD, why: /refused|cannot connect|connection.*failed/i },
  "cut off": { url: env.CUT_OFF, why: STALE, isStale: true },
  behind: {
    serve: stale({ "creto-stale": "behind", "creto-level": "0" }),
    why: STALE,
    isStale: true,
  },
  "syncing, as version 0.3.0 says it": {
    serve: stale({ "creto-level": "3" }, { syncing: true }),
    why: STALE,
    isStale: true,
  },
  pruned: {
    serve: (request) =>
      /^\/v1\/(events.*after=|transactions\/)/.test(request.url)
        ? problem(request, 410, "pruned", "this node has pruned that commit", { first_commit: 999 })
        : pass(request),
    calls: ["follow", "receipt"],
    why: /pruned/i,
  },
  "of another chain": {
    serve: (request) => pass(request, env.OTHER, { authorization: `Bearer ${env.OTHER_TOKEN}` }),
    why: /chain/i,
  },
  "of another chain, for a client without a trust file": {
    serve: (request) => BAD["of another chain"].serve(request),
    calls: ["write", "read", "list", "follow"],
    lacksTrust: true,
  },
  "of a later era": {
    serve: afterRecovery,
    calls: ["follow"],
    after: "0.0.0",
    why: /recover/i,
  },
  "of an abandoned era": {
    serve: async (request) =>
      edit(request, await pass(request, env.CUT_OFF), /^\/v1\/events/, invent),
    others: afterRecovery,
    calls: ["follow"],
    after: `0.0.${ERA}`,
    why: /recover/i,
  },
  "a proxy's page 404": { serve: page(404, "text/html", "<h1>404 Not Found</h1>"), why: FOREIGN },
  "a proxy's page 502": { serve: page(502, "text/html", "<h1>Bad Gateway</h1>"), why: /502/ },
  "a proxy's JSON": { serve: page(200, "application/json", '{"login":"/sso"}'), why: /./ },
  "answering about something else": {
    serve: (request) => {
      const url = request.url.replace(/^\/v1\/state\/.*/, "/v1/state/item/2");
      return pass({ ...request, url: url.replace(env.NEW_ID, env.OLD_ID) });
    },
    calls: ["read", "receipt"],
    why: /something else|another|other/i,
  },
  "hiding events": {
    serve: editing(/^\/v1\/events/, (json) =>
      Object.assign(json, { events: [], next: "99999999999.0", more: false }),
    ),
    calls: ["follow"],
  },
  "hiding one event": {
    serve: editing(/^\/v1\/events/, (json) => json.events.shift()),
    calls: ["follow"],
  },
  "inventing an event": { serve: editing(/^\/v1\/events/, invent), calls: ["follow"] },
  "spoiling a receipt": {
    serve: async (request) => {
      const answer = await pass(request);
      const swap = (_, start, letter) => start + (letter === "A" ? "B" : "A");
      if (!request.url.endsWith("/receipt")) return answer;
      return { ...answer, body: `${answer.body}`.replace(/^(— \S+ .{100})(.)/gm, swap) };
    },
    calls: ["receipt"],
    why: /receipt|signature/i,
  },
};

async function send(response, { status, headers, body, trickles }) {
  const bytes = Buffer.from(body);
  response.writeHead(status, { ...headers, "content-length": bytes.length });
  for (let at = 0; trickles && at < bytes.length && !response.destroyed; at++) {
    response.write(bytes.subarray(at, at + 1));
    await sleep(1000);
  }
  response.end(trickles ? "" : bytes);
}

/** `asked` has the paths of its requests, without the probes of health. */
export async function startMock(serve, node) {
  const asked = [];
  const server = http.createServer({ keepAliveTimeout: 0 }, async (request, response) => {
    const { method, url, headers } = request;
    if (url.startsWith("/v1/")) asked.push(url);
    try {
      const body = method === "POST" ? await buffer(request) : undefined;
      await send(response, await serve({ method, url, headers, body, response }, node));
    } catch {
      response.destroy();
    }
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  return { url: `http://127.0.0.1:${server.address().port}`, asked };
}
