// SPDX-License-Identifier: Apache-2.0
// The request log, which NODE_DEBUG=creto turns on. A browser has its own.
import { printable } from "./errors.js";
import { builtin, isNode } from "./platform.js";

let debuglog: { (format: string, text: string): void; enabled: boolean } | undefined;

/** The library escapes each byte of a key. Letters and digits are easier to read as they are. */
const readable = (url: string) =>
  url.replace(/%([0-9a-f]{2})/g, (escaped, hex) => {
    const character = String.fromCharCode(Number.parseInt(hex, 16));
    return /[\w-]/.test(character) ? character : escaped;
  });

/** `end` is the HTTP status, or why there is none. No header and no body is logged. */
export function logRequest(method: string, url: string, end: number | string, sentAt: number) {
  if (!isNode) return;
  debuglog ??= builtin("node:util").debuglog("creto");
  if (!debuglog.enabled) return;
  const ms = Math.round(performance.now() - sentAt);
  debuglog("%s", printable(`${method} ${readable(url)}: ${end} (${ms} ms)`));
}
