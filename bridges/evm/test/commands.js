// SPDX-License-Identifier: Apache-2.0
// Runs the commands of both programs in this process, also side by side.
import { AsyncLocalStorage } from "node:async_hooks";
import { format } from "node:util";
import { cretoEvm } from "../dist/bridges/evm/src/commands.js";
import { cretoEvmEscrow } from "../example/steps.js";

const outputs = new AsyncLocalStorage();

for (const [method, stream] of Object.entries({ log: "stdout", error: "stderr" })) {
  const print = console[method];
  console[method] = (...parts) => {
    const output = outputs.getStore();
    if (output) output[stream] += `${format(...parts)}\n`;
    else print(...parts);
  };
}

async function run(program, words) {
  const output = { stdout: "", stderr: "" };
  const code = await outputs.run(output, program, words.flat(2).map(String));
  return { code, stdout: output.stdout.trim(), stderr: output.stderr.trim() };
}

export const runEvm = (...words) => run(cretoEvm, words);
export const runEscrow = (...words) => run(cretoEvmEscrow, words);
