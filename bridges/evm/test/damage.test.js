// SPDX-License-Identifier: Apache-2.0
// Seeded mutations of the files and reports that creto-evm writes, and reads again.
import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { after, test } from "node:test";
import { privateKeyToAccount } from "viem/accounts";
import { HALTED, UNKNOWN, USAGE } from "../dist/bridges/evm/src/errors.js";
import { checkEvm } from "../dist/bridges/evm/src/history.js";
import { Pending } from "../dist/bridges/evm/src/pending.js";
import { Progress } from "../dist/bridges/evm/src/progress.js";
import { reportsOf, writeReport } from "../dist/bridges/evm/src/reports.js";
import { capture } from "./world.js";

const SEEDS = process.env.CR_EXHAUSTIVE ? 3000 : 150;
const HASH = `0x${"12".repeat(32)}`;
const ODD_VALUES = ["null", "[]", "{}", '""', "-1", "0.5", "1e99", "99999", "true"];
const folder = mkdtempSync(`${tmpdir()}/creto-evm.`);
process.env.XDG_STATE_HOME = folder;
after(() => rmSync(folder, { recursive: true }));

/** Flips a bit, cuts the end, drops a byte, or replaces a value. */
function* mutationsOf(text) {
  const values = [...text.matchAll(/(?<=[:[])(\d+|"\w*"|\{[^{}]*\})/g)];
  const splice = (at, count, part) => text.slice(0, at) + part + text.slice(at + count);
  for (let seed = 0; seed < SEEDS; seed++) {
    const random = createHash("sha256").update(`${seed}`).digest();
    const [at, value] = [random.readUInt16LE(0) % text.length, values[random[2] % values.length]];
    yield [
      splice(at, 1, String.fromCharCode(text.charCodeAt(at) ^ (1 << (random[3] % 7)))),
      text.slice(0, at),
      splice(at, 1, ""),
      splice(value.index, value[0].length, ODD_VALUES[random[4] % ODD_VALUES.length]),
    ][seed % 4];
  }
}

test("a damaged kept transaction never passes for another one, and holds up no stop", () => {
  const pending = new Pending({ words: ["pay"] });
  pending.keep({ step: "transfer", signed: [HASH] });
  for (const text of mutationsOf(readFileSync(pending.path, "utf8").trim())) {
    writeFileSync(pending.path, text);
    assert.throws(() => new Pending({ words: ["pay"] }), { code: UNKNOWN }, text);
    assert.deepEqual(new Pending({ words: ["pay"], isOnce: true }).kept, {});
  }
});

test("damaged progress is refused, or skips no block that is still to come", () => {
  const [filter, later] = ['{"from":1}', '{"from":500}'];
  const whole = JSON.stringify({
    era: 0,
    final: { number: 90, hash: HASH },
    messages: { set: 1, commit: 7 },
    scanned: { [filter]: 90, [later]: 499 },
    open: { [filter]: [{ first: 3, last: 5, check: "once" }] },
  });
  const load = (text) => {
    writeFileSync(`${folder}/progress.json`, `{"bridge":"b",${text.slice(1)}`);
    try {
      return new Progress(folder, "b").saved;
    } catch (error) {
      assert.equal(error.code, USAGE, text);
    }
  };
  assert.ok(load(whole));
  for (const text of mutationsOf(whole)) {
    const { era = 0, final, messages, scanned } = load(text) ?? {};
    assert.equal(era, 0, text);
    if (messages) assert.ok(Number.isSafeInteger(messages.commit), text);
    if (final) assert.ok(final.hash.length === 66 && (scanned[filter] ?? 0) <= final.number, text);
  }
});

test("an attestor halts in spite of damaged lines in its journal, and lists the rest", async () => {
  const progress = new Progress(`${folder}/journal`, "b");
  const lines = mutationsOf(JSON.stringify({ key: "in/1", block: 5, hash: HASH }));
  writeFileSync(`${folder}/journal/signed.jsonl`, [...lines].join("\n"));
  progress.note([{ key: "in/last", block: 5, hash: HASH }]);
  progress.saved.final = { number: 5, hash: HASH };
  const block = async () => ({ number: 5, hash: `0x${"34".repeat(32)}` });
  const bridge = { chain: {}, evm: { block, finalBlock: block } };
  const { error, stdout, stderr } = await capture(() => checkEvm({ bridge, progress }));
  assert.equal(error.code, HALTED, error.message);
  assert.match(stdout, /^in\/last$/m);
  assert.match(stderr, /event=unreadable/);
});

test("a changed report is ignored, unless it still says the same", async () => {
  const evmKey = privateKeyToAccount(HASH);
  const record = { version: 1 };
  const client = {
    sign: (_key, [{ value }]) => Object.assign(record, { value }),
    submit: () => ({ state: "final" }),
    read: async () => ({ records: [record] }),
  };
  const bridge = { id: "b", client, json: () => [{ account: "a", address: evmKey.address }] };
  const report = { block: { number: 90, hash: HASH }, done: { tag: [[1, 80]] }, version: 1 };
  await writeReport({ bridge, account: "a", evmKey }, 1, report);
  assert.deepEqual(await reportsOf(bridge, 1), [report]);
  for (const text of mutationsOf(record.value)) {
    record.value = text;
    const [found] = await reportsOf(bridge, 1);
    if (found) assert.deepEqual(found, report, text);
  }
});
