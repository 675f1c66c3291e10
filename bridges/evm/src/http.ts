// SPDX-License-Identifier: Apache-2.0
// The `fetch` that viem gets. The streams of the real one cost more than the rest of a request.
import { STATUS_CODES } from "node:http";
import { gunzipSync } from "node:zlib";
import { ResponseBodyTooLargeError } from "viem";
import { findDefaultDispatcher, send } from "./creto.js";

/** viem reads no more of a response that has no stream. */
type Answer = Pick<Response, "ok" | "status" | "statusText" | "headers" | "text">;

/** It leaves proxies and redirections to the real one. `init` has a text and plain headers. */
export async function post(url: string, init: RequestInit, maxSize: number): Promise<Answer> {
  const dispatcher = findDefaultDispatcher();
  if (!dispatcher) return fetch(url, init);
  const parts: Uint8Array[] = [];
  let size = 0;
  const receive = (part: Uint8Array) => {
    size += part.length;
    if (size > maxSize) throw new ResponseBodyTooLargeError({ maxSize, size });
    parts.push(part);
  };
  const message = {
    method: "POST",
    headers: { ...(init.headers as Record<string, string>), "Accept-Encoding": "gzip" },
    body: new TextEncoder().encode(init.body as string),
  };
  const { ended, abort } = send(url, message, receive, dispatcher);
  init.signal?.addEventListener("abort", () => abort(init.signal?.reason));
  const { status, headers } = await ended;
  if (status >= 300 && status < 400) return fetch(url, init);

  let body = Buffer.concat(parts);
  if (size > 0 && /gzip/i.test(headers.get("content-encoding") ?? ""))
    body = gunzipSync(body, { maxOutputLength: maxSize });
  return {
    ok: status < 300,
    status,
    statusText: STATUS_CODES[status] ?? "",
    headers: new Headers([...headers]),
    text: async () => new TextDecoder().decode(body),
  };
}
