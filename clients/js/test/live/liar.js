// SPDX-License-Identifier: Apache-2.0
// A node that passes transactions on and calls them expired, skips all events, invents changes of
// the validators, hides their times, and cuts receipts.
import { createServer } from "node:http";
import { buffer } from "node:stream/consumers";

createServer(async (request, response) => {
  const { url, method } = request;
  const body = method === "POST" ? await buffer(request) : undefined;
  const headers = { "Content-Type": "application/octet-stream" };
  const answer = await fetch(process.env.NODES.split(",")[0] + url, { method, body, headers });
  let text = await answer.text();
  if (body) text = text.replace(/"state".*/, '"state":"expired","result":"expired"}]}');
  if (url.startsWith("/v1/events"))
    text = '{"events":[],"next":"99999999999.0","more":false,"era":0}';
  if (url.startsWith("/v1/committees")) text = '{"changes":[2,3,4000],"through":5000}';
  if (url.startsWith("/v1/epochs")) text = text.replace('"summary"', '"hidden"');
  if (url.includes("receipt")) text = text.replace(/—.*\n$/, "");
  response
    .writeHead(body ? 200 : answer.status, {
      "Creto-Level": "0",
      "Content-Length": Buffer.byteLength(text),
    })
    .end(text);
}).listen(new URL(process.env.LIAR).port, "127.0.0.1");
