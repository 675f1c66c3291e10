// SPDX-License-Identifier: Apache-2.0
// creto-evm send, message, anchor, set and stop
import { setTimeout as pause } from "node:timers/promises";
import { concatHex, type Hex, hexToBytes } from "viem";
import { Bridge, nameOf } from "./bridge.js";
import { ContractError } from "./creto.js";
import { CONFLICT, Failure, NOT_FOUND, UNKNOWN } from "./errors.js";
import { Evm } from "./evm.js";
import { Inbox, type Message, OWN, ownMessage } from "./inbox.js";
import {
  addressOf,
  evmKeyOf,
  hexOf,
  idOf,
  needed,
  numberOf,
  type Options,
  senderOf,
} from "./options.js";

async function awaitSignatures(bridge: Bridge, message: Message, options: Options): Promise<Hex> {
  const until = Date.now() + 1000 * numberOf(options.timeout ?? "60", "--timeout");
  for (; ; await pause(250)) {
    if (await bridge.inbox.isTaken(message))
      throw new Failure(CONFLICT, "the inbox has taken this message already");
    const signatures = await bridge.collect(message);
    if (signatures) return signatures;
    if (Date.now() >= until)
      throw new Failure(
        UNKNOWN,
        "too few attestors have signed so far; run the same command again",
      );
  }
}

async function find(bridge: Bridge, name: string): Promise<Message> {
  const message = await bridge.message(name);
  if (message) return message;
  throw new Failure(NOT_FOUND, `the bridge has no message ${name}`);
}

/** An id is sent only once, so the same command may run again. */
async function callOnce(
  bridge: Bridge,
  options: Options,
  name: string,
  input: string | Uint8Array,
) {
  const { key, account } = await senderOf(options);
  try {
    await bridge.client.call(key, bridge.id, name, { account, input });
  } catch (error) {
    const isRepeated =
      error instanceof ContractError && error.contractMessage === "this id has been sent before";
    if (!isRepeated) throw error;
  }
}

async function print(bridge: Bridge, message: Message, options: Options): Promise<void> {
  const signatures = await awaitSignatures(bridge, message, options);
  console.log(JSON.stringify({ ...message, signatures }));
}

export async function send([word, to, bytes]: string[], options: Options): Promise<void> {
  const [receiver, data] = [addressOf(to, "the receiver"), hexOf(bytes, "the data")];
  const id = hexOf(needed(options, "id"), "--id", 32);
  const caller: Hex = `0x${(await senderOf(options)).account}`;
  const bridge = await Bridge.open(word, options);
  await callOnce(bridge, options, "send", hexToBytes(concatHex([id, receiver, data])));
  const sent = await find(bridge, nameOf({ caller, id }));
  if (sent.receiver !== receiver || sent.data !== data)
    throw new Failure(CONFLICT, "--id: another message has been sent with this id");
  await print(bridge, sent, options);
}

export async function message([word, caller, id]: string[], options: Options): Promise<void> {
  const name = nameOf({ caller: `0x${idOf(caller)}`, id: hexOf(id, "the id", 32) });
  const bridge = await Bridge.open(word, options);
  await print(bridge, await find(bridge, name), options);
}

export async function anchor([word]: string[], options: Options): Promise<void> {
  const payer = evmKeyOf(needed(options, "payer"));
  const bridge = await Bridge.open(word, options);
  const latest = await bridge.originOf("latest");
  if (!latest) throw new Failure(UNKNOWN, "the first epoch of Creto has not ended yet");
  const { epoch, origin } = latest;
  const [set, anchored, held] = await bridge.inbox.read<[bigint, bigint, Hex]>("lastAnchor");
  if (set === (await bridge.inbox.sets()).number && anchored >= epoch) {
    if (anchored === BigInt(epoch) && held === `0x${origin}`)
      return console.log(`${epoch}:${origin}  anchored before`);
    throw new Failure(
      CONFLICT,
      `the inbox has the anchor ${anchored}:${held.slice(2)}, which this node does not have`,
    );
  }
  await callOnce(bridge, options, "anchor", JSON.stringify({ epoch }));
  const signatures = await awaitSignatures(
    bridge,
    ownMessage(OWN.anchor, epoch, `0x${origin}`),
    options,
  );
  const { blockNumber } = await bridge.inbox.write(payer, "anchor", [
    epoch,
    `0x${origin}`,
    signatures,
  ]);
  console.log(`${epoch}:${origin}  in block ${blockNumber}`);
}

/** It needs no node of Creto, which may be what has failed. Signatures go from hand to hand. */
export async function stop([word]: string[], options: Options): Promise<void> {
  const evmKey = evmKeyOf(needed(options, "evm-key"));
  const inbox = await Inbox.open(new Evm(needed(options, "rpc")), addressOf(word, "the inbox"));
  const { number, size, stops } = await inbox.sets();
  const order = ownMessage(OWN.stop, stops);
  const own = await evmKey.signTypedData(inbox.typedData(number, order));
  const given = (options.signature ?? []).map((each) => hexOf(each, "--signature", 65));
  const valid = await inbox.order(order, number, [own, ...given]);
  if (3 * valid.length <= size) {
    for (const signature of valid) console.log(`--signature ${signature}`);
    const missing = Math.floor(size / 3) + 1 - valid.length;
    throw new Failure(
      UNKNOWN,
      `not stopped: ${missing} more must run this, with the options above`,
    );
  }
  const { blockNumber } = await inbox.write(evmKeyOf(needed(options, "payer")), "stop", [
    concatHex(valid),
  ]);
  console.log(`stopped  in block ${blockNumber}`);
}
