// SPDX-License-Identifier: Apache-2.0
// Compiles the Solidity files into dist/artifacts/NAME.json. A warning is an error.
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import solc from "solc";

const paths = ["contracts", "test"].flatMap((folder) =>
  readdirSync(folder)
    .filter((name) => name.endsWith(".sol"))
    .map((name) => `${folder}/${name}`),
);
const read = (path) => readFileSync(path, "utf8");
const input = {
  language: "Solidity",
  sources: Object.fromEntries(paths.map((path) => [path, { content: read(path) }])),
  settings: {
    evmVersion: "berlin", // consortium chains seldom change the rules of their genesis
    optimizer: { enabled: true, runs: 10_000 },
    outputSelection: Object.fromEntries(
      paths.map((path) => [path, { "*": ["abi", "evm.bytecode.object"] }]),
    ),
  },
};
const findImport = (path) => ({ contents: read(`node_modules/${path}`) });
const output = JSON.parse(solc.compile(JSON.stringify(input), { import: findImport }));

const isOurs = ({ severity, sourceLocation }) =>
  severity === "error" || paths.includes(sourceLocation?.file);
const problems = (output.errors ?? []).filter(isOurs);
for (const { formattedMessage } of problems) console.error(formattedMessage);
if (problems.length > 0) process.exit(1);

mkdirSync("dist/artifacts", { recursive: true });
for (const path of paths) {
  for (const [name, { abi, evm }] of Object.entries(output.contracts[path])) {
    const artifact = { abi, bytecode: `0x${evm.bytecode.object}` };
    writeFileSync(`dist/artifacts/${name}.json`, JSON.stringify(artifact));
  }
}
