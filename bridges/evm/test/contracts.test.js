// SPDX-License-Identifier: Apache-2.0
// Inbox.sol and Escrow.sol with the rules of Berlin. The test holds the keys of the attestors.
import assert from "node:assert/strict";
import { after, test } from "node:test";
import { concatHex, numberToHex, parseEventLogs, parseSignature, zeroHash } from "viem";
import { generatePrivateKey, privateKeyToAccount } from "viem/accounts";
import { explain } from "../dist/bridges/evm/src/errors.js";
import { artifact } from "../dist/bridges/evm/src/evm.js";
import { encodeSet, Inbox, OWN, ownMessage } from "../dist/bridges/evm/src/inbox.js";
import { startChain } from "./chain.js";

const DAY = 86_400;
const { evm, fund, wait, stop } = await startChain("anvil", "berlin");
after(stop);
const [receiver, buyer, seller] = [await fund(), await fund(), await fund()];
const word = (number) => numberToHex(number, { size: 32 });
const [genesis, caller] = [word(0xf6), word(0xca)];
const addressesOf = (keys) => keys.map(({ address }) => address);
let ids = 0;

function newKeys(count) {
  const keys = Array.from({ length: count }, () => privateKeyToAccount(generatePrivateKey()));
  return keys.sort((a, b) => (BigInt(a.address) < BigInt(b.address) ? -1 : 1));
}

const newInbox = async (keys) =>
  Inbox.open(evm, await evm.deploy(receiver, "Inbox", [genesis, addressesOf(keys)]));
const newMessage = () => ({ caller, id: word(++ids), receiver: receiver.address, data: "0x2a" });

async function sign(inbox, keys, message, set = 1n) {
  return concatHex(
    await Promise.all(keys.map((key) => key.signTypedData(inbox.typedData(set, message)))),
  );
}

const consume = (inbox, { caller, id, data }, signatures, by = receiver) =>
  inbox.write(by, "consume", [caller, id, data, signatures]);
const refuses = (attempt, cause) =>
  assert.rejects(attempt, (error) => explain(error).includes(cause));

test("a message is taken once, within its budget of gas", async (t) => {
  for (const [size, quorum, most] of [
    [4, 3, 90_000],
    [10, 7, 125_000],
  ]) {
    const keys = newKeys(size);
    const [inbox, message] = [await newInbox(keys), newMessage()];
    const signatures = await sign(inbox, keys.slice(0, quorum), message);
    const { gasUsed } = await consume(inbox, message, signatures);
    t.diagnostic(`${quorum} of ${size}: ${gasUsed} gas`);
    assert.ok(gasUsed <= most);
    await refuses(consume(inbox, message, signatures), "TakenBefore");
  }
});

test("the signers are more than two thirds, each once", async () => {
  const keys = newKeys(6);
  const [inbox, message] = [await newInbox(keys), newMessage()];
  const by = async (signers) => consume(inbox, message, await sign(inbox, signers, message));
  const [first, , , last] = keys;
  await refuses(by([]), "TooFewSigners");
  await refuses(by(keys.slice(0, 4)), "TooFewSigners");
  await refuses(by([...keys.slice(0, 4), last]), "SignersDoNotAscend");
  await refuses(by([...keys.slice(1, 5), first]), "SignersDoNotAscend");
  await refuses(by([...newKeys(1), ...keys.slice(0, 4)]), "NotAnAttestor");
  const valid = await sign(inbox, keys.slice(0, 5), message);
  await refuses(consume(inbox, message, `${valid}00`), "MalformedSignatures");
  await refuses(consume(inbox, message, `0x${"00".repeat(5 * 65)}`), "ECDSAInvalidSignature");
  await consume(inbox, message, valid);
});

test("a set has 4 to 32 different attestors", async () => {
  const keys = newKeys(33);
  for (const set of [keys.slice(0, 3), keys, [...keys.slice(0, 3), keys[0]]])
    await assert.rejects(newInbox(set));
  await newInbox(keys.slice(1));
});

test("the inbox names the domain of its signatures", async () => {
  const inbox = await newInbox(newKeys(4));
  const { domain } = await evm.reader.getEip712Domain({ address: inbox.address });
  domain.verifyingContract = domain.verifyingContract.toLowerCase();
  assert.deepEqual(domain, { ...inbox.typedData(1n, newMessage()).domain, salt: zeroHash });
});

test("signatures hold for nothing else", async () => {
  const keys = newKeys(4);
  const [inbox, other, message] = [await newInbox(keys), await newInbox(keys), newMessage()];
  const { address, chainId } = inbox;
  for (const signatures of [
    await sign(other, keys, message),
    await sign(new Inbox(evm, address, chainId + 1, genesis), keys, message),
    await sign(new Inbox(evm, address, chainId, word(1)), keys, message),
    await sign(inbox, keys, message, 2n),
    await sign(inbox, keys, { ...message, caller: word(1) }),
    await sign(inbox, keys, { ...message, id: word(0) }),
    await sign(inbox, keys, { ...message, receiver: buyer.address }),
    await sign(inbox, keys, { ...message, data: "0x2a00" }),
  ])
    await refuses(consume(inbox, message, signatures), "NotAnAttestor");
  await refuses(consume(inbox, message, await sign(inbox, keys, message), buyer), "NotAnAttestor");
  const own = { ...message, caller: zeroHash };
  await refuses(consume(inbox, own, await sign(inbox, keys, own)), "ReservedCaller");
});

test("a collector drops the signatures that would spoil a quorum", async () => {
  const ORDER = 0xfffffffffffffffffffffffffffffffebaaedce6af48a03bbfd25e8cd0364141n;
  const keys = newKeys(4);
  const [inbox, message] = [await newInbox(keys), newMessage()];
  const [first, ...others] = await Promise.all(keys.map((key) => sign(inbox, [key], message)));
  const { r, s, yParity } = parseSignature(first);
  const mirrored = concatHex([r, word(ORDER - BigInt(s)), numberToHex(28 - yParity)]);
  const short = concatHex([r, s, numberToHex(yParity, { size: 1 })]);
  const stranger = await sign(inbox, newKeys(1), message);
  const given = [mirrored, short, stranger, ...others.toReversed(), others[0], "0x"];
  assert.deepEqual(await inbox.order(message, 1n, given), others);
});

async function choose(inbox, signers, number, keys, set = 1n) {
  const message = ownMessage(OWN.set, number, encodeSet(addressesOf(keys)));
  return inbox.write(receiver, "chooseSet", [
    number,
    addressesOf(keys),
    await sign(inbox, signers, message, set),
  ]);
}

async function send(inbox, keys, set) {
  const message = newMessage();
  return consume(inbox, message, await sign(inbox, keys, message, set));
}

test("a new set is in force after 24 hours", async () => {
  const [old, next] = [newKeys(4), newKeys(7)];
  const inbox = await newInbox(old);
  await refuses(choose(inbox, old.slice(2), 2n, next), "TooFewSigners");
  await refuses(choose(inbox, old, 1n, next), "NotRising");
  await choose(inbox, old, 3n, next);
  await refuses(choose(inbox, old, 2n, next), "NotRising");
  await wait(DAY - 600);
  await refuses(send(inbox, next, 3n), "NotAnAttestor");
  await send(inbox, old, 1n);
  await wait(600);
  await refuses(send(inbox, old, 1n), "NotAnAttestor");
  await refuses(send(inbox, next.slice(3), 3n), "TooFewSigners");
  await send(inbox, next.slice(2), 3n);
});

test("more than a third stop the inbox, and only a new set ends that", async () => {
  const [keys, thieves, next] = [newKeys(6), newKeys(4), newKeys(4)];
  const inbox = await newInbox(keys);
  const stopBy = async (signers, count) =>
    inbox.write(receiver, "stop", [await sign(inbox, signers, ownMessage(OWN.stop, count))]);
  await choose(inbox, keys, 3n, thieves);
  await refuses(stopBy(keys.slice(4), 0), "TooFewSigners");
  await stopBy(keys.slice(3), 0);
  for (const number of [2n, 3n]) await refuses(choose(inbox, keys, number, thieves), "NotRising");
  await wait(DAY);
  await refuses(send(inbox, keys, 1n), "IsStopped");
  await choose(inbox, keys, 4n, next);
  await refuses(stopBy(keys, 0), "NotAnAttestor"); // the old order cannot be repeated
  await refuses(send(inbox, keys, 1n), "IsStopped");
  await wait(DAY);
  await send(inbox, next, 4n);
});

test("no set number makes a stop final", async () => {
  const [keys, thieves] = [newKeys(4), newKeys(4)];
  const inbox = await newInbox(keys);
  for (const number of [2n ** 64n - 1n, 102n])
    await refuses(choose(inbox, keys, number, thieves), "SkipsTooManySets");
  await choose(inbox, keys, 101n, thieves);
  await inbox.write(receiver, "stop", [await sign(inbox, keys, ownMessage(OWN.stop, 0))]);
  await choose(inbox, keys, 102n, keys);
  await wait(DAY);
  await send(inbox, keys, 102n);
});

test("anchors rise within a set", async () => {
  const keys = newKeys(4);
  const inbox = await newInbox(keys);
  const anchor = async (epoch, set, origin = word(epoch)) =>
    inbox.write(receiver, "anchor", [
      epoch,
      origin,
      await sign(inbox, keys, ownMessage(OWN.anchor, epoch, word(epoch)), set),
    ]);
  await refuses(anchor(7, 1n, word(8)), "NotAnAttestor");
  await anchor(7, 1n);
  await refuses(anchor(7, 1n), "NotRising");
  await choose(inbox, keys, 2n, keys);
  await wait(DAY);
  await anchor(5, 2n);
  assert.deepEqual(await inbox.read("lastAnchor"), [2n, 5n, word(5)]);
});

// ---- the escrow ----

async function newEscrow(limit, fee = 0n) {
  const keys = newKeys(4);
  const inbox = await newInbox(keys);
  const token = ["DemoToken", await evm.deploy(buyer, "DemoToken", [10_000n, fee])];
  const escrow = [
    "Escrow",
    await evm.deploy(buyer, "Escrow", [token[1], inbox.address, caller, limit]),
  ];
  await evm.write(buyer, token, "approve", [escrow[1], 10_000n]);
  return {
    balanceOf: (address = escrow[1]) => evm.read(token, "balanceOf", [address]),
    async deposit(amount) {
      const { logs } = await evm.write(buyer, escrow, "deposit", [seller.address, amount, word(1)]);
      return parseEventLogs({ abi: artifact("Escrow").abi, logs })[0].args.deal;
    },
    async settle(id, data, from = caller) {
      const signatures = await sign(inbox, keys, { caller: from, id, receiver: escrow[1], data });
      return evm.write(receiver, escrow, "settle", [id, data, signatures]);
    },
  };
}

// The attestors sign both decisions for every deal, in each order.
test("no sequence pays both sides", async () => {
  const { deposit, settle, balanceOf } = await newEscrow(10_000n);
  for (const [amount, decisions] of [
    [1n, "0101"],
    [10n, "0102"],
    [100n, "0201"],
    [1000n, "0202"],
  ]) {
    const [deal, twin] = [await deposit(amount), await deposit(amount)];
    assert.notEqual(deal, twin);
    await refuses(settle(deal, "0x03"), "UnknownDecision");
    await refuses(settle(deal, "0x01", word(1)), "NotAnAttestor");
    await settle(deal, `0x${decisions.slice(0, 2)}`);
    await wait(30 * DAY);
    await refuses(settle(deal, `0x${decisions.slice(2)}`), "NoSuchDeal");
  }
  await refuses(settle(word(1), "0x01"), "NoSuchDeal");
  assert.deepEqual([await balanceOf(seller.address), await balanceOf()], [11n, 1111n]);
});

test("the escrow has a daily limit, and takes only what arrives whole", async () => {
  const { deposit, settle } = await newEscrow(100n);
  await refuses(deposit(101n), "InvalidDeal");
  const [first, second] = [await deposit(60n), await deposit(41n)];
  await wait(DAY - (Number((await evm.reader.getBlock()).timestamp) % DAY)); // to midnight
  await settle(first, "0x01");
  await refuses(settle(second, "0x02"), "OverDailyLimit");
  await wait(DAY);
  await settle(second, "0x02");
  await refuses((await newEscrow(100n, 1n)).deposit(50n), "TokenDeliveredLess");
});
