// SPDX-License-Identifier: Apache-2.0
// A local network for the tests of an application. It needs node.js.
import { Client } from "./client.js";
import { Key } from "./key.js";
import { builtin } from "./platform.js";

/** Another program can take a free port before the node does. */
const STARTS_MAX = 3;

/** A network of one validator. */
export interface LocalNetwork {
  /** A client with its context. */
  client: Client;
  /** The path of its network file, for `new Client({ context })`. */
  context: string;
  /** The key of a registered account with money. */
  key: Key;
  /** Its folder, for `creto --home`. */
  home: string;
}

export interface LocalNetworkOptions {
  /** The name or path of the CLI. Default: "creto". */
  binary?: string;
  /** Further options of `creto localnet up`, such as `["--set", "tx_ttl_max=30000"]`. */
  options?: string[];
}

function findFreePort(): Promise<string> {
  const server = builtin("node:net").createServer();
  return new Promise((resolve, reject) => {
    server.on("error", reject);
    server.listen(0, "127.0.0.1", () => {
      const { port } = server.address();
      server.close(() => resolve(String(port)));
    });
  });
}

/** Undefined after a success, or else what went wrong. */
function runLocalnet(binary: string, home: string, words: string[]): Promise<string | undefined> {
  const { execFile } = builtin("node:child_process");
  const missing = `cannot find ${binary}; install the Creto CLI, and add its folder to PATH`;
  return new Promise((resolve) =>
    execFile(binary, ["localnet", ...words, "--home", home], (error, _, stderr) => {
      if (!error) resolve(undefined);
      else resolve(error.code === "ENOENT" ? missing : stderr.trim() || error.message);
    }),
  );
}

/**
 * Starts a new network on free ports in a temporary folder.
 * @param test The context of a test of `node:test`, or `{ after }` for all tests of a file. Its hook
 * stops and deletes the network.
 * @throws Error if the CLI is missing, or the network does not start.
 * @example const { client, key } = await startLocalNetwork(t);
 */
export async function startLocalNetwork(
  test: { after(hook: () => Promise<void>): unknown },
  { binary = "creto", options = [] }: LocalNetworkOptions = {},
): Promise<LocalNetwork> {
  const { mkdtempSync, readFileSync, rmSync } = builtin("node:fs");
  let failure: string | undefined;
  for (let start = 1; start <= STARTS_MAX; start++) {
    const folder = mkdtempSync(`${builtin("node:os").tmpdir()}/creto-`);
    const home = `${folder}/network`;
    const stop = async () => {
      await runLocalnet(binary, home, ["down"]);
      rmSync(folder, { recursive: true });
    };
    const ports = ["--api-port", await findFreePort(), "--p2p-port", await findFreePort()];
    failure = await runLocalnet(binary, home, ["up", "-n", "1", ...ports, ...options]);
    if (!failure) {
      test.after(stop);
      const context = `${home}/network.json`;
      const key = await Key.fromPem(readFileSync(`${home}/client.key`));
      return { client: new Client({ context }), context, key, home };
    }
    await stop();
  }
  throw new Error(`the local network does not start: ${failure}`);
}
