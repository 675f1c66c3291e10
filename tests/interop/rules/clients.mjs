// SPDX-License-Identifier: Apache-2.0
// Goal: all clients have one interface, so that the code that judges them exists once.
// Method: the command is started for each call. A library has a driver, which reads lines of words
// with tabs between them, where NAME is a client's number and "-" is a word that is not given:
//   NAME open URLS AGREE SECONDS TRUST_FILE TOKEN_FILE CA_FILE
//   NAME write KEY KEY_FILE | read KEY | list PREFIX | follow PREFIX AFTER | receipt ID | close
// It answers by lines "NAME item TEXT" and "NAME warning TEXT", and last by "NAME done" or
// "NAME error TEXT". A tab in a text stands for a line break. What is not found has no item.
import { spawn } from "node:child_process";
import http from "node:http";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";

export const { env } = process;
export const CLIENTS = ["command", "C", "JavaScript", "Python", "asyncio"];
const DEADLINE_MS = 60_000;
const here = new URL(".", import.meta.url).pathname;
const children = new Set();
let count = 0;

process.on("exit", () => {
  for (const child of children) child.kill("SIGKILL");
});
process.on("SIGTERM", () => process.exit(1));

export function start(program, ...words) {
  const child = spawn(program.includes("/") ? program : `${env.CRETO_BIN_DIR}/${program}`, words);
  children.add(child);
  child.stdin.on("error", () => {});
  child.on("close", () => children.delete(child));
  return child;
}

export async function until(what, condition) {
  for (const end = Date.now() + DEADLINE_MS; !(await condition()); await sleep(100))
    if (Date.now() > end) throw new Error(`it does not happen: ${what}`);
}

export const isOk = (url, headers) =>
  new Promise((resolve) =>
    http
      .get(url, { headers }, (answer) => resolve(answer.resume().statusCode === 200))
      .on("error", () => resolve(false)),
  );

/** What a call has said so far. */
class Call {
  items = [];
  warnings = [];
  #wake = () => {};

  take(kind, text) {
    if (kind === "item") this.items.push(text);
    else if (kind === "warning") this.warnings.push(text);
    else this.hasEnded = true;
    if (kind === "error") this.error = text;
    this.#wake();
  }

  /** Waits for the end of the call, or for `isEnough`. */
  async wait(isEnough = () => false) {
    let timer;
    await new Promise((resolve, reject) => {
      timer = setTimeout(() => reject(new Error(`silence after ${this}`)), DEADLINE_MS);
      this.#wake = () => (this.hasEnded || isEnough(this)) && resolve();
      this.#wake();
    }).finally(() => clearTimeout(timer));
    return this;
  }

  toString() {
    const items = this.items.map((item) => item.slice(-70));
    return JSON.stringify({ error: this.error, warnings: [...new Set(this.warnings)], items });
  }
}

function openCommand({ urls, agree, seconds, trust, tokens, ca }) {
  const option = (name, value) => (value ? [name, value] : []);
  const shared = [
    ...["--api", urls, ...(agree ? ["--agree"] : [])],
    ...[...option("--token-file", tokens), ...option("--ca-file", ca)],
  ];
  const wordsOf = {
    write: (key, file) => ["put", key, "x", "--key", file, "--timeout", `${seconds}s`, "--json"],
    read: (key) => ["get", key, "--json"],
    list: (prefix) => ["list", prefix, "--json"],
    follow: (prefix, after) => ["watch", "--prefix", prefix, "--after", after],
    receipt: (id) => ["tx", "receipt", id],
  };
  let child;
  function begin(name, ...words) {
    const call = new Call();
    const lines = [];
    if (trust) env.CRETO_TRUST = trust;
    child = start("creto", ...wordsOf[name](...words), ...shared);
    delete env.CRETO_TRUST;
    createInterface(child.stderr).on("line", (line) => call.take("warning", line));
    createInterface(child.stdout).on("line", (line) =>
      name === "follow" ? call.take("item", line) : lines.push(line),
    );
    child.on("close", (code) => {
      const { outcome, result } = name === "write" && lines[0] ? JSON.parse(lines[0]) : {};
      if (outcome === "definite") call.take("item", result);
      else if (code === 0) call.items = name === "receipt" ? [`${lines.join("\n")}\n`] : lines;
      if (code === 0 || code === 3 || outcome === "definite") call.take("done");
      else call.take("error", `exit code ${code}: ${call.warnings.join(" ")}`);
    });
    return call;
  }
  return { begin, close: () => child?.kill() };
}

function startDriver(...words) {
  const child = start(...words);
  const calls = new Map();
  let errors = "";
  child.stderr.on("data", (text) => {
    errors += text;
  });
  createInterface(child.stdout).on("line", (line) => {
    const [name, kind, ...text] = line.split("\t");
    calls.get(name)?.take(kind, text.join("\n"));
  });
  const fail = (call) => call.take("error", `the driver has ended: ${errors.slice(-300)}`);
  child.on("close", () => calls.forEach(fail));
  function begin(name, ...words) {
    const call = new Call();
    calls.set(name, call);
    child.stdin.write(`${[name, ...words].map((word) => word || "-").join("\t")}\n`);
    if (!children.has(child)) fail(call);
    return call;
  }
  return begin;
}

const drivers = {};
const programs = {
  C: ["rules_client"],
  JavaScript: [process.execPath, `${here}client.mjs`, env.BUNDLE],
  Python: [env.PYTHON, `${here}client.py`],
  asyncio: [env.PYTHON, `${here}client.py`, "asyncio"],
};

async function openLibrary(kind, { urls, agree, seconds, trust, tokens, ca }) {
  drivers[kind] ??= startDriver(...programs[kind]);
  const begin = drivers[kind].bind(null, `${++count}`);
  const { error } = await begin("open", urls, agree, seconds, trust, tokens, ca).wait();
  if (error) throw new Error(error);
  return { begin, close: () => begin("close") };
}

/** Runs `use` with a new client, whose `begin(CALL, WORD...)` returns a Call. */
export async function withClient(kind, given, use) {
  const options = { seconds: 60, ...given, urls: [given.urls].flat().join(",") };
  const client = kind === "command" ? openCommand(options) : await openLibrary(kind, options);
  try {
    return await use(client);
  } finally {
    client.close();
  }
}

let gateways = 0;

/** Each gateway has an address of its own on the loopback, so that all share one port. */
export async function startGateway({ urls, agree, trust, tokens, ca }) {
  const address = `127.0.48.${++gateways}:${env.GATEWAY_PORT}`;
  const files = Object.entries({ "--trust": trust, "--token-file": tokens, "--ca-file": ca });
  const child = start(
    ...["creto", "gateway", "--listen", address, "--api", [urls].flat().join(",")],
    ...[...(agree ? ["--agree"] : []), ...files.filter(([, file]) => file).flat()],
  );
  let log = "";
  child.stderr.on("data", (text) => {
    log += text;
  });
  await until("the gateway listens", () => {
    if (!children.has(child)) throw new Error(`the gateway has ended: ${log}`);
    return isOk(`http://${address}/livez`);
  });
  return { url: `http://${address}`, stop: () => child.kill() };
}

/** The same as withClient; the kind "gateway" is the C library behind a gateway of its own. */
export async function withAny(client, options, use) {
  if (client !== "gateway") return withClient(client, options, use);
  const { url, stop } = await startGateway(options);
  return withClient("C", { urls: url, seconds: options.seconds ?? 60 }, use).finally(stop);
}
