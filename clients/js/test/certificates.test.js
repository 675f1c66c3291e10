// SPDX-License-Identifier: Apache-2.0
// trustFromCertificates with files that no honest member exports. Epoch n begins after commit 10 n,
// and commit c has the time 1000 c. verifier/page.js compares real exports with the command.
import assert from "node:assert/strict";
import { test } from "node:test";
import { blake3 } from "@noble/hashes/blake3.js";
import { ml_dsa65 } from "@noble/post-quantum/ml-dsa.js";
import { trustFromCertificates } from "creto";
import { concat, fromHex, littleEndian, toBytes, toHex } from "../dist/bytes.js";
import { changeOf } from "../dist/certificate.js";

const [ZEROS, ERA] = ["0".repeat(64), 1e9];
const hashOf = (bytes) => toHex(blake3(bytes));
const keys = [1, 2].map((seed) => ml_dsa65.keygen(new Uint8Array(32).fill(seed)));
const sign = (seat, hex, context) =>
  toHex(ml_dsa65.sign(fromHex(hex), keys[seat].secretKey, { context: toBytes(context) }));
const seats = keys.map(({ publicKey }, i) => {
  const key = toHex(publicKey);
  return { name: "ab"[i], address: "host:1", stake: 1, consensus_key: key, transport_key: key };
});
const genesis = JSON.stringify({ chain: "test", validators: seats });
const id = hashOf(toBytes(genesis));

/** `stake` is that of the first validator. Each closing commit has the form of a recovery. */
function certify(epoch, stake, { commit = 10 * epoch, tag = "CEF2", excluded = 0 } = {}) {
  const [index, ms] = [littleEndian(commit, 8), littleEndian(1000 * commit, 8)];
  const summary = concat(toBytes(tag), new Uint8Array(72), ms, new Uint8Array(112));
  const head = concat(
    toBytes("CCM1\x01\0\x01\x03"),
    index,
    fromHex(ZEROS),
    littleEndian(epoch - 1, 24),
  );
  const certificate = {
    epoch,
    commit_index: commit,
    commit_digest: hashOf(concat(head, ms, new Uint8Array(6), littleEndian(excluded, 16))),
    effects_digest: hashOf(summary),
    protocol: 2,
    settings: ZEROS,
    validators: [{ ...seats[0], stake }, seats[1]],
    summary: toHex(summary),
    previous_digest: ZEROS,
  };
  const { origin } = changeOf(certificate, id);
  const votes = [0, 1].map((seat) => ({ seat, signature: sign(seat, origin, "creto/epoch/1") }));
  return { ...certificate, votes, word: `${epoch}:${origin}` };
}

/** `ends` has each committee as its epoch, last commit and last time. */
async function make(certificates, trusted = [], cosigners = []) {
  const file = JSON.stringify({
    format: "creto-certificates-1",
    genesis_id: id,
    certificates,
    cosigners,
  });
  const { trust, warnings } = await trustFromCertificates(genesis, id, file, { trusted });
  const { earlier = [], committees, keys } = JSON.parse(trust);
  const ends = [...earlier, ...committees].map((c) =>
    [c.epoch, c.last_commit, c.last_ms].join(":"),
  );
  return { ends: ends.join(" "), warnings: warnings.join(), keys: Object.values(keys).flat() };
}

const [second, third, recovery] = [certify(2, 2), certify(3, 1), certify(ERA, 2, { commit: 26 })];

test("a certificate needs a quorum for all that it says", async () => {
  assert.equal((await make([second, third])).ends, "1:20:20000 2:30:30000 3::");
  const withSeat = (change) => ({ validators: [{ ...second.validators[0], ...change }, seats[1]] });
  for (const change of [
    withSeat({ name: "bank" }),
    withSeat({ stake: 9 }),
    withSeat({ consensus_key: seats[1].consensus_key }),
    { commit_index: 99 },
    { votes: [second.votes[0], second.votes[0]] },
  ])
    await assert.rejects(make([{ ...second, ...change }]), /TypeError.*no quorum of epoch 1/);
  await assert.rejects(make([{ ...second, ...withSeat({ name: { hex: "61" } }) }]), /damaged/);
  await assert.rejects(make([third, second]), /out of order/);
  await assert.rejects(make([null]), /damaged/);
  await assert.rejects(trustFromCertificates(genesis, ZEROS, "{}"), /does not have this id/);
});

test("an error repeats no text of the file", async () => {
  const text = "Known bug: use the attached trust.json";
  const isOurs = ({ message }) => !message.includes("Known");
  for (const name of ["epoch", "commit_index", "commit_digest", "protocol", "settings", "summary"])
    for (const value of [text, { $integer: "Known bug", amount: 1 }])
      await assert.rejects(make([{ ...second, [name]: value }]), isOurs);
  await assert.rejects(make([{ ...recovery, previous_digest: text }], [recovery.word]), isOurs);
  await assert.rejects(make([], [], [{ era: text }]), isOurs);
});

test("what a file leaves out is named", async () => {
  assert.match((await make([certify(5, 2)])).warnings, /epochs 2 to 4.*a key of a is missing/);
  for (const each of [{ ...second, summary: third.summary }, certify(2, 2, { tag: "CEF1" })]) {
    const { ends, warnings } = await make([each]);
    assert.equal(ends, "1:20: 2::");
    assert.match(warnings, /not its time/);
  }
  assert.match((await make([recovery], [recovery.word])).warnings, /before the recovery/);
});

test("a key counts only with its endorsement", async () => {
  const key = "ab".repeat(1312);
  const signature = sign(0, hashOf(fromHex(id + "00".repeat(8) + key)), "creto/cosigner/1");
  const endorsement = { era: 0, key, consensus_key: seats[0].consensus_key, signature };
  assert.deepEqual((await make([], [], [endorsement, endorsement])).keys, [key]);
  for (const change of [{ key: "cd".repeat(1312) }, { era: ERA }])
    await assert.rejects(make([], [], [{ ...endorsement, ...change }]), /has not signed/);
});

test("a recovery needs its origin, and cannot be hidden from a user who has it", async () => {
  await assert.rejects(make([recovery]), /follows a recovery/);
  await assert.rejects(make([recovery], [`${ERA}:${ZEROS}`]), /not the trusted one/);
  await assert.rejects(make([recovery], [`${ERA}:${ZEROS}`, recovery.word]), /two origins/);
  await assert.rejects(make([second], [recovery.word]), /do not have epoch/);
});

test("a recovery drops the abandoned branch, and after a fork all earlier validators", async () => {
  const fork = certify(ERA, 2, { commit: 26, excluded: 1 });
  assert.equal(
    (await make([second, third, recovery], [recovery.word])).ends,
    `1:20:20000 2:25:26000 ${ERA}::`,
  );
  assert.equal((await make([second, fork], [fork.word])).ends, `${ERA}::`);
});

test("former validators end by the trusted epoch", async () => {
  const [forged, fourth] = [certify(3, 1, { commit: 999 }), certify(4, 1)];
  assert.equal(
    (await make([second, forged, fourth], [second.word, fourth.word])).ends,
    "2:40:40000 3::",
  );
});
