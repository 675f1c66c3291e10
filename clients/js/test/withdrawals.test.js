// SPDX-License-Identifier: Apache-2.0
// A withdrawal warns of each approval that it leaves in force.
import assert from "node:assert/strict";
import { test } from "node:test";
import { Key, signTransaction } from "creto";
import { GENESIS, problem, startClient } from "./mock.js";

const key = new Key();
const [outer, middle, inner, firm, pair, eve] = [..."abcdef"].map((digit) => digit.repeat(64));
const approval = (proposal, withdraw = false) => ({ op: "approve", proposal, withdraw });
const proposal = (id, account, ...operations) => ({
  ...{ id, group: firm, proposer: account, mode: "atomic", state: "open", operations },
  ...{
    last_result: null,
    weight: 1,
    threshold: 2,
    valid_until_commit: 9,
    approvals: [{ account, commit_index: 1 }],
  },
});
const group = (id, account) => ({
  ...{ id, balance: 0, threshold: 1 },
  members: [{ account, weight: 1, is_group: account === pair }],
});

async function withdraw(t, proposals, asGroup) {
  const known = [group(firm, pair), group(pair, key.account), { id: eve, balance: 0 }];
  const { client, warnings } = await startClient(t, [
    ({ path }) => {
      if (path.includes("/status"))
        return { json: { genesis_id: GENESIS, ready: true, commit_index: 1, tx_ttl_max: 1000 } };
      if (path.endsWith("/proposals") && proposals)
        return { json: { open: proposals.length, proposals } };
      const json = [...known, ...(proposals ?? [])].find(({ id }) => path.endsWith(id));
      return json ? { json } : problem(404, "no-such-proposal");
    },
  ]);
  const operations = [approval(outer, true)];
  await (asGroup ? client.propose(key, asGroup, operations) : client.sign(key, operations));
  return warnings.map((text) => /stays in the proposal (\w+)/.exec(text)?.[1] ?? text);
}

test("each way to the proposal is named", async (t) => {
  const terms = { genesisId: GENESIS, validUntil: 9, account: firm };
  const bytes = signTransaction(key, [approval(outer)], terms).bytes.subarray(0, -2423);
  for (const waiting of [
    [proposal(inner, key.account, approval(outer))],
    [proposal(inner, firm, { op: "propose", transaction: Buffer.from(bytes).toString("hex") })],
    [proposal(inner, pair, approval(middle)), proposal(middle, eve, approval(outer))],
    [proposal(inner, key.account, approval(middle))],
    [proposal(outer, firm)],
  ])
    assert.deepEqual(await withdraw(t, waiting), [waiting[0].id]);
});

test("other approvals cause no warning", async (t) => {
  const others = [
    proposal(middle, eve, approval(outer)),
    proposal(inner, key.account, approval(outer, true)),
  ];
  assert.deepEqual(await withdraw(t, [proposal(outer, key.account), ...others]), []);
});

test("a group withdraws only its own approval", async (t) => {
  const open = [proposal(outer, firm), proposal(inner, key.account, approval(outer))];
  assert.deepEqual(await withdraw(t, open, firm), [inner]);
});

test("a missing answer does not stop a withdrawal", async (t) => {
  assert.match((await withdraw(t)).join(), /no node says/);
});
