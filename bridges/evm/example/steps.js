// SPDX-License-Identifier: Apache-2.0
// The EVM side of the example in docs/guides/evm-escrow.md. CRETO_EVM_RPC names the node.
import { parseArgs } from "node:util";
import { parseEventLogs } from "viem";
import { exitCodeOf } from "../dist/bridges/evm/src/errors.js";
import { artifact, Evm } from "../dist/bridges/evm/src/evm.js";
import { evmKeyOf, idOf, needed, OPTIONS, readJson } from "../dist/bridges/evm/src/options.js";

const USAGE = `usage: creto-evm-escrow KEY-FILE STEP
  token SUPPLY                            prints the address of a new demo token
  pay TOKEN RECEIVER AMOUNT               prints the name of the event
  deploy TOKEN INBOX SENDER DAILY-LIMIT   prints the address of a new escrow
  deposit ESCROW SELLER AMOUNT JUDGE      prints the name of the event
  settle MESSAGE-FILE                     prints who has got how much`;

/** As in the key of its record in Creto. */
const lastEventOf = ({ transactionHash, logs }) => `${transactionHash}/${logs.length - 1}`;

const stepsFor = (evm, key) => ({
  token: (supply) => evm.deploy(key, "DemoToken", [BigInt(supply), 0n]),

  async pay(token, receiver, amount) {
    const terms = [receiver, BigInt(amount)];
    return lastEventOf(await evm.write(key, ["DemoToken", token], "transfer", terms));
  },

  deploy: (token, inbox, sender, limit) =>
    evm.deploy(key, "Escrow", [token, inbox, `0x${idOf(sender)}`, BigInt(limit)]),

  async deposit(address, seller, amount, judge) {
    const escrow = ["Escrow", address];
    const terms = [seller, BigInt(amount), `0x${idOf(judge)}`];
    const token = ["DemoToken", await evm.read(escrow, "token")];
    await evm.write(key, token, "approve", [address, BigInt(amount)]);
    return lastEventOf(await evm.write(key, escrow, "deposit", terms));
  },

  async settle(path) {
    const { receiver, id, data, signatures } = readJson(path);
    const { logs } = await evm.write(key, ["Escrow", receiver], "settle", [id, data, signatures]);
    const [{ args }] = parseEventLogs({ abi: artifact("Escrow").abi, eventName: "Settled", logs });
    return `${args.amount} to ${args.receiver}`;
  },
});

export async function cretoEvmEscrow(args) {
  const { values, positionals } = parseArgs({ args, options: OPTIONS, allowPositionals: true });
  const [keyFile, name, ...words] = positionals;
  if (stepsFor()[name]?.length !== words.length) {
    console.error(USAGE);
    return 2;
  }
  const run = async () =>
    stepsFor(new Evm(needed(values, "rpc")), evmKeyOf(keyFile))[name](...words);
  return exitCodeOf("creto-evm-escrow", run().then(console.log));
}
