// SPDX-License-Identifier: Apache-2.0
// The token file of the command: one line `URL TOKEN` for each node.
import type { Warnings } from "./errors.js";
import { builtin, isWindows } from "./platform.js";
import { baseOf } from "./transport.js";

function parseTokens(text: string, path: string): Map<string, string> {
  const tokens = new Map<string, string>();
  text.split("\n").forEach((line, i) => {
    const words = line.replace(/(^|\s)#.*/s, "").match(/\S+/g);
    if (!words) return;
    const url = baseOf(words[0]);
    if (!url || words.length !== 2 || /[^!-~]/.test(words[1]))
      throw new TypeError(
        `${path}:${i + 1}: expected a URL and its token, as in https://a.example:7443 TOKEN`,
      );
    tokens.set(url, words[1]);
  });
  return tokens;
}

export class TokenFile {
  #tokens = new Map<string, string>();
  #stamp = "";

  constructor(
    readonly path: string,
    readonly warnings: Warnings,
  ) {
    this.#load();
  }

  /** If the file has become unusable, its earlier tokens stay, with a warning. */
  tokenOf(url: string): string | undefined {
    let fault: string | undefined;
    try {
      this.#load();
    } catch (error) {
      fault = `${(error as Error).message}; the earlier tokens stay in use`;
    }
    this.warnings.set("tokens", fault);
    return this.#tokens.get(url);
  }

  #load(): void {
    const { readFileSync, statSync } = builtin("node:fs");
    const { ino, size, ctimeMs, mode } = this.#access(() => statSync(this.path));
    const stamp = `${ino} ${size} ${ctimeMs}`;
    if (stamp === this.#stamp) return;
    if (!isWindows && mode & 0o007)
      throw new TypeError(`${this.path}: other users have access to it: chmod o= it`);
    const text = this.#access(() => readFileSync(this.path, "utf8"));
    this.#tokens = parseTokens(text, this.path);
    this.#stamp = stamp;
  }

  /** The error leaves out the path: it may be a token, given by mistake. */
  #access<T>(action: () => T): T {
    try {
      return action();
    } catch (error) {
      throw new TypeError(`cannot read the token file: ${(error as { code?: string }).code}`);
    }
  }
}
