// SPDX-License-Identifier: Apache-2.0
// The contracts of release 0.4.0, built from its commit at their first use.
import { execFileSync } from "node:child_process";
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
} from "node:fs";
import { fileURLToPath } from "node:url";
import { encodeDeployData } from "viem";

const RELEASE = "01a3bd4";
const root = fileURLToPath(new URL("../../..", import.meta.url));
const built = `${root}build/evm-${RELEASE}`;

function build() {
  mkdirSync(`${root}build`, { recursive: true });
  const tree = mkdtempSync(`${built}.`);
  const run = (cwd, program, ...words) => execFileSync(program, words, { cwd });
  try {
    run(root, "git", "archive", `--output=${tree}/source.tar`, RELEASE, "contracts", "bridges/evm");
    run(tree, "tar", "-xf", "source.tar");
    symlinkSync(`${root}bridges/evm/node_modules`, `${tree}/bridges/evm/node_modules`);
    run(`${tree}/bridges/evm`, process.execPath, "--liftoff-only", "tools/compile.js");
    const out = "../bridges/evm/dist";
    run(`${tree}/contracts`, "make", `OUT=${out}`, `${out}/attestors.wasm`, `${out}/judge.wasm`);
    renameSync(`${tree}/bridges/evm/dist`, built);
  } catch (error) {
    if (!existsSync(built)) throw error; // otherwise another test was quicker
  } finally {
    rmSync(tree, { recursive: true });
  }
}

function pathOf(name) {
  if (!existsSync(built)) build();
  return `${built}/${name}`;
}

/** The path of "attestors" or "judge". */
export const releasedModule = (name) => pathOf(`${name}.wasm`);

export const releasedArtifact = (name) =>
  JSON.parse(readFileSync(pathOf(`artifacts/${name}.json`), "utf8"));

/** Returns the address. An account of the node pays. The chain needs the rules of Cancun. */
export async function deployReleased({ ask, mine }, name, args) {
  const [from] = await ask("eth_accounts");
  const data = encodeDeployData({ ...releasedArtifact(name), args });
  const hash = await ask("eth_sendTransaction", { from, data });
  for (; ; await mine()) {
    const receipt = await ask("eth_getTransactionReceipt", hash);
    if (receipt) return receipt.contractAddress;
  }
}
