// SPDX-License-Identifier: Apache-2.0
// creto-evm send, message, anchor, stop and cancel
import { setTimeout as pause } from "node:timers/promises";
import { concatHex, type Hex, hexToBytes, type TransactionReceipt } from "viem";
import { Bridge, nameOf } from "./bridge.js";
import { ContractError, chainOf } from "./creto.js";
import { CONFLICT, Failure, NOT_FOUND, UNKNOWN } from "./errors.js";
import { Evm, emitted } from "./evm.js";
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
import { type Payer, paying } from "./payer.js";
import { Pending } from "./pending.js";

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
  const { client, id } = bridge;
  const { genesisId, era } = await chainOf(client);
  const pending = new Pending({ words: [genesisId, era, id, account, name, input], isOnce: true });
  try {
    await pending.inCreto(
      (bytes) => client.execute(bytes),
      () => client.call(key, id, name, { account, input, onSigned: pending.onSigned }),
    );
  } catch (error) {
    const isRepeated =
      error instanceof ContractError && error.contractMessage === "this id has been sent before";
    if (!isRepeated) throw error;
  }
  pending.remove();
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

function printAnchor({ inbox }: Bridge, receipt: TransactionReceipt): void {
  const event = emitted(receipt, ["Inbox", inbox.address], "Anchored");
  if (!event) throw new Failure(UNKNOWN, `the receipt of ${receipt.transactionHash} has no anchor`);
  const { epoch, origin } = event.args as { epoch: bigint; origin: Hex };
  console.log(`${epoch}:${origin.slice(2)}  in block ${receipt.blockNumber}`);
}

async function anchorNewest(bridge: Bridge, payer: Payer, options: Options): Promise<void> {
  const earlier = payer.done("anchor");
  if (earlier) return printAnchor(bridge, earlier);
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
  const args = [epoch, `0x${origin}`, signatures];
  printAnchor(bridge, await bridge.inbox.write(payer, "anchor", args));
}

export async function anchor([word]: string[], options: Options): Promise<void> {
  const key = evmKeyOf(needed(options, "payer"));
  const bridge = await Bridge.open(word, options);
  const purpose = { words: ["anchor", bridge.id], isOnce: true };
  await paying(bridge.evm, key, options, purpose, (payer) => anchorNewest(bridge, payer, options));
}

/** It needs no node of Creto, which may be what has failed. Signatures go from hand to hand. */
export async function stop([word]: string[], options: Options): Promise<void> {
  const evmKey = evmKeyOf(needed(options, "evm-key"));
  const inbox = await Inbox.open(new Evm(needed(options, "rpc")), addressOf(word, "the inbox"));
  const { number, size, stops, stopped, nextFrom } = await inbox.sets();
  const given = (options.signature ?? []).map((each) => hexOf(each, "--signature", 65));
  const validFor = async (count: number) => {
    const order = ownMessage(OWN.stop, count);
    const own = await evmKey.signTypedData(inbox.typedData(number, order));
    return inbox.order(order, number, [own, ...given]);
  };
  // The signatures of a repeated command are those of the stop that is in force.
  const isDone = stopped && nextFrom === 0n && (await validFor(stops - 1)).length > 1;
  const valid = await validFor(stops);
  if (!isDone && 3 * valid.length <= size) {
    for (const signature of valid) console.log(`--signature ${signature}`);
    const state = stopped ? "stopped before; for a further stop," : "not stopped:";
    const missing = Math.floor(size / 3) + 1 - valid.length;
    throw new Failure(UNKNOWN, `${state} ${missing} more must run this, with the options above`);
  }
  const purpose = { words: ["stop", inbox.address, isDone ? stops - 1 : stops], isOnce: true };
  await paying(inbox.evm, evmKeyOf(needed(options, "payer")), options, purpose, async (payer) => {
    let receipt = payer.done("stop");
    if (!isDone) receipt ??= await inbox.write(payer, "stop", [concatHex(valid)]);
    console.log(`stopped  ${receipt ? `in block ${receipt.blockNumber}` : "before"}`);
  });
}

/** Uses up a nonce, by a transaction that does nothing. */
export async function cancel(_: string[], options: Options): Promise<void> {
  const nonce = numberOf(needed(options, "nonce"), "--nonce");
  const [evm, key] = [new Evm(needed(options, "rpc")), evmKeyOf(needed(options, "payer"))];
  await paying(evm, key, options, { words: ["cancel", nonce], isOnce: true }, async (payer) => {
    const receipt = payer.done("cancel") ?? (await payer.send({ step: "cancel", to: key.address }));
    console.log(`nonce ${nonce}  cancelled in block ${receipt.blockNumber}`);
  });
}
