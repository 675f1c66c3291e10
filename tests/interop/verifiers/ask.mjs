// SPDX-License-Identifier: Apache-2.0
// ask.mjs LIBRARY|PAGE < QUESTIONS > ANSWERS: the verifiers in JavaScript, for compare.py.
import { readFileSync } from "node:fs";
import { text } from "node:stream/consumers";

const read = (path) => path && readFileSync(path);

async function askLibrary(path, questions) {
  const { ReceiptError, verifyReceipt } = await import(path);
  return questions.map(({ receipt, trust, also, transaction, ...rest }) => {
    const options = { also: also.map(read), transaction: read(transaction), ...rest };
    try {
      return { verdict: "proven", proven: verifyReceipt(read(receipt), read(trust), options) };
    } catch (error) {
      if (error instanceof ReceiptError) return { verdict: error.step };
      return { verdict: error instanceof TypeError ? "usage" : `${error}` };
    }
  });
}

/** The page finds the other files of a receipt by their names, and shows no JSON. */
async function askPage(path, questions) {
  const { openVerifier } = await import("../../../clients/js/test/verifier/driver.js");
  const { check, close } = await openVerifier(path);
  const answers = [];
  for (const { receipt, trust, also, transaction, expect = {}, strict } of questions) {
    const files = { r: receipt, "r.tx": transaction, "r.date": also[0], "r.put": also[1] };
    const { verdicts } = await check({
      trust: [trust],
      receipts: Object.entries(files).flatMap(([name, file]) => (file ? [[name, read(file)]] : [])),
      expect: Object.entries(expect).map((pair) => pair.join("=")),
      strict,
    });
    const [{ exit, step } = { exit: 2 }] = verdicts;
    answers.push({ verdict: { 0: "proven", 2: "usage" }[exit] ?? step });
  }
  await close();
  return answers;
}

const path = process.argv[2];
const input = (await text(process.stdin)).replace(/"amount": (\d+)/g, '"amount": {"$$integer": "$1"}');
const questions = JSON.parse(input, (_, value) => (value?.$integer ? BigInt(value.$integer) : value));
const answers = await (path.endsWith(".html") ? askPage : askLibrary)(path, questions);
const mark = (_, value) => (typeof value === "bigint" ? { $integer: `${value}` } : value);
console.log(JSON.stringify(answers, mark).replace(/\{"\$integer":"(-?\d+)"\}/g, "$1"));
