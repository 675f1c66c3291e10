// SPDX-License-Identifier: Apache-2.0
// The commands of creto-evm (bridges/evm/README.md).
import { parseArgs } from "node:util";
import { attest } from "./attest.js";
import { configuration } from "./configuration.js";
import { exitCodeOf, explain, Failure, USAGE, warn } from "./errors.js";
import { look } from "./look.js";
import { anchor, cancel, message, send, stop } from "./messages.js";
import { OPTIONS, type Options } from "./options.js";
import { SENDING } from "./payer.js";
import { deliverSet } from "./sets.js";
import { makeKey, newBridge } from "./setup.js";
import { status } from "./status.js";

interface Command {
  /** Its words in capitals, and then its options. */
  usage: string;
  meaning: string;
  run(words: string[], options: Options): Promise<unknown>;
}

const NODES = "(--context NAME | --api URLS) --rpc URL";
const SENDER = "--key FILE [--account ID]";
const SERVICE = "[--trust FILE] [--resume] [--metrics HOST:PORT]";
const FILTERS = "[--watch FILTER]... [--from BLOCK] [--caller ID]...";
const REMOVALS = "[--unwatch FILTER]... [--forbid ID]... [--in-place-of ID]";
const GOVERNANCE = "[--depth BLOCKS] [--admin ID] [--as GROUP] [--inbox ADDRESS]";
const PAYER = `--payer FILE ${SENDING}`;
const WAIT = "[--timeout SECONDS]";

const COMMANDS: Record<string, Command> = {
  key: {
    usage: `FILE ${SENDER}`,
    meaning: "Generate an attestor's EVM key, and print what the admin needs",
    run: makeKey,
  },
  new: {
    usage: `FILE --attestor FILE... ${FILTERS} ${GOVERNANCE} ${PAYER} ${SENDER} ${NODES}`,
    meaning: "Deploy the inbox and the contract of a bridge",
    run: newBridge,
  },
  attest: {
    usage: `BRIDGE --evm-key FILE --state FOLDER ${SERVICE} ${SENDER} ${NODES}`,
    meaning: "Vote for final events and sign messages, until you stop it",
    run: attest,
  },
  look: {
    usage: `BRIDGE TRANSACTION [--block NUMBER] ${WAIT} ${SENDER} ${NODES}`,
    meaning: "Ask the attestors to look at a transaction whose events have not arrived",
    run: look,
  },
  status: {
    usage: `BRIDGE [--json] ${NODES}`,
    meaning: "Show the attestor sets, and what is waiting for votes or signatures",
    run: status,
  },
  send: {
    usage: `BRIDGE RECEIVER DATA --id HEX ${WAIT} ${SENDER} ${NODES}`,
    meaning: "Send a message, and print it with its signatures",
    run: send,
  },
  message: {
    usage: `BRIDGE CALLER ID ${WAIT} ${NODES}`,
    meaning: "Print a message that was sent, with its signatures",
    run: message,
  },
  anchor: {
    usage: `BRIDGE ${PAYER} ${SENDER} ${NODES}`,
    meaning: "Write the origin of the newest epoch to the EVM chain",
    run: anchor,
  },
  configuration: {
    usage: `BRIDGE ${FILTERS} ${REMOVALS} [--attestor FILE]... ${NODES}`,
    meaning: "Print the input for the admin's call of the function configure",
    run: configuration,
  },
  set: {
    usage: `BRIDGE ${PAYER} ${NODES}`,
    meaning: "Deliver the newest attestor set to the inbox",
    run: deliverSet,
  },
  stop: {
    usage: `INBOX --evm-key FILE [--signature HEX]... [--payer FILE] ${SENDING} --rpc URL`,
    meaning: "With more than a third of the attestors, stop the inbox",
    run: stop,
  },
  cancel: {
    usage: `${PAYER.replace("[--nonce N]", "--nonce N")} --rpc URL`,
    meaning: "Replace a stuck transaction with one that does nothing",
    run: cancel,
  },
};

function help(): string {
  const lines = Object.entries(COMMANDS).map(
    ([name, { meaning }]) => `  ${name.padEnd(15)}${meaning}`,
  );
  return `usage: creto-evm COMMAND [--help]\n\n${lines.join("\n")}`;
}

function parse(args: string[]) {
  try {
    return parseArgs({ args, options: OPTIONS, allowPositionals: true, tokens: true });
  } catch (error) {
    throw new Failure(USAGE, explain(error));
  }
}

/** `names`: the options as they were typed, with repetitions. */
function warnOfOptions(command: string, names: string[], options: Options): void {
  for (const [name, value] of Object.entries(options)) {
    if (!Array.isArray(value) && names.indexOf(name) !== names.lastIndexOf(name))
      warn(`--${name} is given more than once; only the last value counts`);
  }
  if (options.from && !options.watch) warn("--from has no effect without --watch");
  if (command === "configuration" && options.rpc && (options.from || !options.watch))
    warn("--rpc has no effect with --from, or without --watch");
}

async function main(args: string[]): Promise<unknown> {
  const { values, positionals, tokens } = parse(args);
  const [name = "help", ...words] = positionals;
  if (name === "help") return console.log(help());
  if (!Object.hasOwn(COMMANDS, name))
    throw new Failure(USAGE, `no command '${name}'; see: creto-evm help`);
  const { usage, meaning, run } = COMMANDS[name];
  if (values.help) return console.log(`usage: creto-evm ${name} ${usage}\n\n${meaning}.`);
  const known: string[] = usage.match(/(?<=--)[a-z-]+/g) ?? [];
  const wanted = usage.split(" ").findIndex((word) => !/^[A-Z]+$/.test(word));
  if (words.length !== wanted || Object.keys(values).some((option) => !known.includes(option)))
    throw new Failure(USAGE, `usage: creto-evm ${name} ${usage}`);
  const names = tokens.flatMap((token) => (token.kind === "option" ? [token.name] : []));
  warnOfOptions(name, names, values);
  return run(words, values);
}

export const cretoEvm = (args: string[]) => exitCodeOf("creto-evm", main(args));
