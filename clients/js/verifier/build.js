// SPDX-License-Identifier: Apache-2.0
// node build.js ESBUILD OUT: writes the one HTML file, with the licence of each package in it.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";

const [esbuild, out] = process.argv.slice(2);
const parts = `${out}.parts`;
const read = (path) => readFileSync(path, "utf8");
const hashOf = (text) => `'sha256-${createHash("sha256").update(text).digest("base64")}'`;

function listLicences() {
  const { outputs } = JSON.parse(read(`${parts}/meta.json`));
  const folders = Object.values(outputs)
    .flatMap(({ inputs }) => Object.keys(inputs))
    .flatMap((path) => /^.*node_modules\/(@[^/]+\/)?[^/]+/.exec(path)?.[0] ?? []);
  const notices = ["..", ...new Set(folders.sort())].map((folder) => {
    const { name, version } = JSON.parse(read(`${folder}/package.json`));
    return `==== ${name} ${version} ====\n\n${read(`${folder}/LICENSE`)}`;
  });
  return notices.join("\n\n").replaceAll("&", "&amp;").replaceAll("<", "&lt;");
}

const options = [
  "--bundle",
  "--minify",
  "--format=esm",
  "--log-level=error",
  "--legal-comments=none",
];
const places = [`--outdir=${parts}`, `--metafile=${parts}/meta.json`];
execFileSync(esbuild, ["verifier.ts", "verifier.css", ...options, ...places], { stdio: "inherit" });
const [script, style] = [read(`${parts}/verifier.js`), read(`${parts}/verifier.css`)];
assert(!/<\/script|<!--|[\r\0]/i.test(script), "the parser of HTML would change the script");

const policy = [
  "default-src 'none'",
  `script-src ${hashOf(script)}`,
  `style-src ${hashOf(style)}`,
  "base-uri 'none'",
  "form-action 'none'",
  "require-trusted-types-for 'script'",
].join("; ");
const { version } = JSON.parse(read("../package.json"));
const texts = {
  policy,
  script,
  style,
  version,
  icon: read("../page/icon.svg"),
  licences: listLicences(),
};
writeFileSync(
  out,
  read("index.html").replace(/\{\{(\w+)\}\}/g, (_, name) => texts[name]),
);
