// SPDX-License-Identifier: Apache-2.0
// The EVM side of the example in bridges/evm/escrow.md.
import { parseArgs } from "node:util";
import { erc20Abi, getAddress, isAddressEqual, maxUint256, parseEventLogs } from "viem";
import {
  exitCodeOf,
  explain,
  FAILED,
  Failure,
  isReverted,
  UNKNOWN,
  USAGE,
} from "../dist/bridges/evm/src/errors.js";
import { Evm, emitted } from "../dist/bridges/evm/src/evm.js";
import {
  addressOf,
  evmKeyOf,
  hexOf,
  idOf,
  needed,
  readJson,
} from "../dist/bridges/evm/src/options.js";
import { paying, SENDING } from "../dist/bridges/evm/src/payer.js";
import { checkDeposit } from "./checks.js";

const HELP = `usage: creto-evm-escrow KEY-FILE STEP [--rpc URL]
         ${SENDING}
  token SUPPLY                            prints the address of a new demo token
  pay TOKEN RECEIVER AMOUNT               prints the name of the event
  deploy TOKEN INBOX SENDER DAILY-LIMIT   prints the address of a new escrow
  deposit ESCROW SELLER AMOUNT JUDGE      prints the name of the event
         [--context NAME | --api URLS | --unchecked]
  settle MESSAGE-FILE                     prints who has got how much
  redirect ESCROW DEAL ADDRESS            what the deal pays to this key goes to that address`;

const OPTIONS = Object.fromEntries(
  HELP.match(/(?<=--)[a-z-]+/g).map((name) => [
    name,
    { type: name === "unchecked" ? "boolean" : "string" },
  ]),
);

/** As in the key of its record in Creto. */
const nameOf = ({ transactionHash }, { position }) => `${transactionHash}/${position}`;

const transfersOf = ({ logs }, token) =>
  parseEventLogs({ abi: erc20Abi, eventName: "Transfer", logs }).filter((log) =>
    isAddressEqual(log.address, token),
  );

/** Does not send what an earlier run has done. Each log of the receipt gets its position. */
async function writeOnce(payer, contract, name, args) {
  const receipt = payer.done(name) ?? (await payer.evm.write(payer, contract, name, args));
  return { ...receipt, logs: receipt.logs.map((log, position) => ({ ...log, position })) };
}

const newToken = (payer, [supply]) => payer.evm.deploy(payer, "DemoToken", [supply, 0n]);

const newEscrow = (payer, [token, inbox, sender, limit]) =>
  payer.evm.deploy(payer, "Escrow", [token, inbox, `0x${sender}`, limit]);

async function pay(payer, [token, receiver, amount]) {
  const receipt = await writeOnce(payer, ["DemoToken", token], "transfer", [receiver, amount]);
  const log = transfersOf(receipt, token).find(({ args }) => isAddressEqual(args.to, receiver));
  if (log) return nameOf(receipt, log);
  payer.pending.remove();
  throw new Error(`the token reports no payment in the transaction ${receipt.transactionHash}`);
}

/** Some tokens change an allowance only from or to zero. */
async function allow(payer, escrow, amount) {
  const { evm, account } = payer;
  const token = ["DemoToken", await evm.read(["Escrow", escrow], "token")];
  const allowed = await evm.read(token, "allowance", [account.address, escrow]);
  if (allowed >= amount) return;
  if (allowed > 0n) await evm.write(payer, token, "approve", [escrow, 0n]);
  await evm.write(payer, token, "approve", [escrow, amount]);
}

async function deposit(payer, [address, seller, amount, judge], options) {
  const escrow = ["Escrow", address];
  if (!payer.done("deposit")) {
    if (seller === address) throw new Error("the escrow cannot be the seller");
    if (!options.unchecked) await checkDeposit(payer.evm, address, judge, options);
    await allow(payer, address, amount);
  }
  const receipt = await writeOnce(payer, escrow, "deposit", [seller, amount, `0x${judge}`]);
  return nameOf(receipt, emitted(receipt, escrow, "Deposited"));
}

/** Undefined for an escrow of 0.4.0, which has neither bookings nor redirections. */
const bookingOf = (evm, escrow, deal) =>
  evm.read(escrow, "bookedFor", [deal]).catch((error) => {
    if (!isReverted(error)) throw error;
  });

function postponed(day) {
  const date = new Date(Number(day) * 86_400_000).toISOString().slice(0, 10);
  return new Failure(
    UNKNOWN,
    `not paid yet (OverDailyLimit): the deal is booked for ${date} UTC; run this again on that day`,
  );
}

/** Returns the receipt of the payment. */
async function payOut(payer, escrow, { id, data, signatures }) {
  const booked = await bookingOf(payer.evm, escrow, id);
  const step = booked === undefined ? "settle" : "settleOrBook";
  const earlier = payer.done(step);
  if (earlier && emitted(earlier, escrow, "Settled")) return earlier;
  const args = [id, data, signatures];
  const receipt = await payer.evm.write(payer, escrow, step, args).catch((error) => {
    const text = explain(error);
    if (text.includes("BookedForLater") && booked) throw postponed(booked);
    if (text.includes("IsStopped"))
      throw new Error(`${text}: wait until a new set is in force, and get the message again`);
    if (!text.includes("TokenRefused")) throw error;
    throw new Error(`${text}: if it is paused, wait; a blocked receiver can run 'redirect'`);
  });
  const booking = emitted(receipt, escrow, "Booked");
  if (!booking) return receipt;
  payer.pending.remove();
  throw postponed(booking.args.day);
}

async function settle(payer, [message]) {
  const escrow = ["Escrow", message.receiver];
  const token = await payer.evm.read(escrow, "token");
  const receipt = await payOut(payer, escrow, message);
  const { receiver } = emitted(receipt, escrow, "Settled").args;
  let amount = 0n; // a token may have begun to take a fee
  for (const { args } of transfersOf(receipt, token)) {
    if (args.to === receiver) amount += args.value;
    if (args.from === receiver) amount -= args.value;
  }
  return `${amount} to ${receiver}`;
}

async function redirect(payer, [address, deal, receiver]) {
  const escrow = ["Escrow", address];
  if ((await bookingOf(payer.evm, escrow, deal)) === undefined)
    throw new Error("an escrow of 0.4.0 pays only the addresses of the deposit");
  const { blockNumber } = await writeOnce(payer, escrow, "redirect", [deal, receiver]);
  return `redirected to ${getAddress(receiver)}  in block ${blockNumber}`;
}

// ---- the words ----

const asAddress = (word) => addressOf(word, word);
const asDeal = (word) => hexOf(word, "the deal", 32);

function asAmount(word) {
  if (/^\s*(\d+|0x[0-9a-f]+)\s*$/i.test(word) && BigInt(word) <= maxUint256) return BigInt(word);
  throw new Error(`'${word}' is no whole number of the token's smallest unit`);
}

function asMessage(path) {
  const message = readJson(path);
  const hex = (name, bytes) => hexOf(String(message[name]), `${name} in ${path}`, bytes);
  const receiver = addressOf(message.receiver, `receiver in ${path}`);
  return { receiver, id: hex("id", 32), data: hex("data"), signatures: hex("signatures") };
}

const STEPS = {
  token: { run: newToken, readers: [asAmount] },
  pay: { run: pay, readers: [asAddress, asAddress, asAmount] },
  deploy: { run: newEscrow, readers: [asAddress, asAddress, idOf, asAmount] },
  deposit: { run: deposit, readers: [asAddress, asAddress, asAmount, idOf] },
  settle: { run: settle, readers: [asMessage] },
  redirect: { run: redirect, readers: [asAddress, asDeal, asAddress] },
};

async function runStep({ positionals: [keyFile, name, ...words], values: options }) {
  const { run, readers } = STEPS[name];
  const terms = readers.map((read, i) => read(words[i]));
  const purpose =
    name === "settle" // it is the same command with other signatures, too
      ? { words: [name, terms[0].receiver, terms[0].id], isOnce: true }
      : { words: [name, ...terms] };
  const evm = new Evm(needed(options, "rpc"));
  await paying(evm, evmKeyOf(keyFile), options, purpose, async (payer) =>
    console.log(await run(payer, terms, options)),
  );
}

function parse(args) {
  try {
    const parsed = parseArgs({ args, options: OPTIONS, allowPositionals: true });
    const [, name, ...words] = parsed.positionals;
    return STEPS[name]?.readers?.length === words.length ? parsed : undefined;
  } catch {
    return undefined;
  }
}

/** Returns the exit code. */
export async function cretoEvmEscrow(args) {
  const parsed = parse(args);
  if (!parsed) {
    console.error(HELP);
    return USAGE;
  }
  const code = await exitCodeOf("creto-evm-escrow", runStep(parsed));
  return code === 0 || code === UNKNOWN ? code : FAILED;
}
