// SPDX-License-Identifier: Apache-2.0
// A proxy before an EVM node, whose answers about logs are bad in the way that `mode` says.
import { createServer } from "node:http";
import { send } from "../dist/clients/js/src/http.js";
import { takePort } from "./chain.js";

const INVENTED = `0x${"99".repeat(32)}`;

/** Cheaper than `fetch`. Returns `status`, `headers` and `text`. */
export async function forward(url, message) {
  const parts = [];
  const head = await send(url, message, (part) => void parts.push(part)).ended;
  return { ...head, text: Buffer.concat(parts).toString() };
}

/** It changes the data of each event, and repeats a transaction under another hash. */
function lie(request, answer, hashes) {
  if (request.method === "eth_getLogs" && answer.result?.length > 0) {
    hashes.real = answer.result[0].transactionHash;
    answer.result.push({ ...answer.result[0], transactionHash: INVENTED });
  }
  for (const log of answer.result?.logs ?? []) log.data = "0xbad0";
}

export function startProxy(url) {
  const proxy = { mode: "true", served: 0, url: "" };
  const hashes = {};
  const server = createServer(async (incoming, response) => {
    const request = JSON.parse(Buffer.concat(await incoming.toArray()));
    if (request.params?.[0] === INVENTED) request.params[0] = hashes.real;
    const headers = { "Content-Type": "application/json" };
    const answer = await forward(url, { method: "POST", headers, body: JSON.stringify(request) })
      .then(({ text }) => JSON.parse(text))
      .catch(() => ({}));
    if (proxy.mode === "lying") lie(request, answer, hashes);
    const text = JSON.stringify(answer);
    const mode = request.method === "eth_getLogs" ? proxy.mode : "true";
    if (mode !== "true") proxy.served++;
    response.writeHead(200, headers);
    if (mode === "huge") response.end(text + " ".repeat(20 << 20));
    else if (mode === "cut") response.end(text.slice(0, -9));
    else if (mode === "late") response.write(text.slice(0, 9));
    else response.end(text);
  });
  const port = takePort();
  server.listen(port, "127.0.0.1").unref();
  return Object.assign(proxy, {
    url: `http://127.0.0.1:${port}`,
    stop: () => server.close().closeAllConnections(),
  });
}
