// SPDX-License-Identifier: Apache-2.0
// creto-evm key, creto-evm new, creto-evm configuration
import { existsSync, writeFileSync } from "node:fs";
import { resolve } from "node:path";
import { blake3 } from "@noble/hashes/blake3.js";
import { type Address, bytesToHex, zeroAddress } from "viem";
import { generatePrivateKey } from "viem/accounts";
import type { Attestor } from "./bridge.js";
import { type Client, ContractError, chainOf, type Operation } from "./creto.js";
import { CONFLICT, Failure, USAGE } from "./errors.js";
import { Evm, packaged } from "./evm.js";
import { type Filter, parseFilter } from "./filters.js";
import { Inbox } from "./inbox.js";
import {
  addressOf,
  clientOf,
  evmKeyOf,
  hexOf,
  idOf,
  needed,
  numberOf,
  type Options,
  readJson,
  type Sender,
  senderOf,
} from "./options.js";
import { paying } from "./payer.js";
import type { Pending } from "./pending.js";

const DAY_MS = 86_400_000;
const MODULE = "modules/attestors.wasm";

/** Makes the key if the file is new, and prints what the admin needs of an attestor. */
export async function makeKey([path]: string[], options: Options): Promise<void> {
  const { account } = await senderOf(options);
  if (!existsSync(path)) {
    writeFileSync(path, `${generatePrivateKey()}\n`, { flag: "wx", mode: 0o600, flush: true });
    console.error(`creto-evm: ${path} is a new key; keep a copy of it`);
  }
  console.log(JSON.stringify({ account, address: evmKeyOf(path).address.toLowerCase() }));
}

export function attestorOf(path: string): Attestor {
  const { account, address } = readJson(path);
  return {
    account: hexOf(String(account), `the account in ${path}`, 32).slice(2),
    address: addressOf(address, `the address in ${path}`),
  };
}

export async function filtersOf(options: Options): Promise<Filter[]> {
  if (!options.watch) return [];
  const from =
    options.from === undefined
      ? (await new Evm(needed(options, "rpc")).block("latest")).number + 1
      : numberOf(options.from, "--from");
  return options.watch.map((word) => parseFilter(word, from));
}

async function submit(client: Client, transaction: Parameters<Client["submit"]>[0]): Promise<void> {
  const { state, result } = await client.submit(transaction);
  if (state !== "final") throw new ContractError(result);
}

/** A module does not fit a proposal, so the member stores it first. */
async function propose(
  client: Client,
  { key, account }: Sender,
  group: string,
  deploy: Operation,
  pending: Pending,
) {
  await submit(
    client,
    await client.sign(key, [{ op: "code", module: packaged(MODULE) }], { account }),
  );
  const transaction = await client.propose(key, group, [deploy], { account });
  pending.onSigned(transaction);
  await submit(client, transaction);
}

/** What `init` gets, once the inbox has its address. */
async function planInput(evm: Evm, attestors: Attestor[], options: Options) {
  const depth = options.depth === undefined ? undefined : numberOf(options.depth, "--depth");
  const [filters, allow] = [await filtersOf(options), (options.caller ?? []).map(idOf)];
  const identity = await evm.identity();
  await evm.finalBlock(depth).catch((error) => {
    const isAboutTag = /finalized|block|invalid (argument|param)/i.test(
      error.details ?? error.name,
    );
    if (depth !== undefined || !isAboutTag) throw error;
    throw new Failure(USAGE, "the EVM node knows no block 'finalized'; give --depth");
  });
  return (inbox: Address) =>
    JSON.stringify({ chain: { ...identity, depth, inbox }, attestors, filters, allow });
}

/** The inbox of a bridge whose contract a recovery of Creto has lost. */
async function adoptInbox(evm: Evm, word: string, genesisId: string): Promise<Address> {
  const { address, genesis } = await Inbox.open(evm, addressOf(word, "--inbox"));
  if (genesis === `0x${genesisId}`) return address;
  throw new Failure(USAGE, `--inbox: ${address} is for another Creto network`);
}

export async function newBridge([path]: string[], options: Options): Promise<void> {
  if (existsSync(path)) throw new Failure(CONFLICT, `${path} exists already; name a new file`);
  const [client, evm] = [clientOf(options), new Evm(needed(options, "rpc"))];
  const [sender, evmKey] = [await senderOf(options), evmKeyOf(needed(options, "payer"))];
  const group = options.as === undefined ? undefined : idOf(options.as);
  const owner = options.admin === undefined ? (group ?? sender.account) : idOf(options.admin);
  const attestors = (options.attestor ?? []).map(attestorOf);
  const inputFor = await planInput(evm, attestors, options);
  const module = packaged(MODULE);
  const code = bytesToHex(blake3(module)).slice(2);
  const deploy = { op: "deploy", code, owner, notice_ms: DAY_MS } as const;

  const { genesisId, era } = await chainOf(client);
  const settings = [options.watch, options.from, options.caller, options.depth, options.inbox];
  const words = ["new", resolve(path), genesisId, era, attestors, owner, group, settings];

  await paying(evm, evmKey, options, { words }, async (payer, pending) => {
    // The inbox costs gas, so Creto tries all the rest first.
    const trial = [{ op: "code", module } as const, { ...deploy, input: inputFor(zeroAddress) }];
    const tryOut = async () => {
      const { result, trace } = await client.dryRun(group ?? sender.account, trial);
      if (result !== "ok") throw new ContractError(result, trace[0]);
      return Math.min(2 * trace[0].fuel_used, 10_000_000);
    };
    if (!pending.kept.creto) await tryOut();
    const addresses = attestors.map(({ address }) => address);
    const inbox =
      options.inbox !== undefined
        ? await adoptInbox(evm, options.inbox, genesisId)
        : await evm.deploy(payer, "Inbox", [`0x${genesisId}`, addresses]);
    console.log(`inbox     ${inbox}`);
    console.error("creto-evm: before any deposit, check the running attestors by 'creto-evm set'");

    const input = inputFor(inbox);
    if (group) {
      await pending.inCreto(
        (bytes) => submit(client, bytes),
        async () =>
          propose(client, sender, group, { ...deploy, input, fuel: await tryOut() }, pending),
      );
      console.log(`proposal  ${pending.kept.proposal}`);
      console.error(`creto-evm: when it has executed: creto contract show ID --out ${path}`);
      return;
    }
    const terms = { account: sender.account, owner, input, onSigned: pending.onSigned };
    const { contract } = await pending.inCreto(
      (bytes) => client.execute(bytes),
      () => client.deploy(sender.key, module, terms),
    );
    console.log(`contract  ${contract}`);
    writeFileSync(path, `${JSON.stringify({ contract })}\n`, { flag: "wx" });
  });
}
