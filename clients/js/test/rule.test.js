// SPDX-License-Identifier: Apache-2.0
// The rule and the comparison pass the vectors that all clients share.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { likenessOf } from "../dist/likeness.js";
import { ruleNext } from "../dist/rule.js";

const file = new URL("../../../tests/vectors/rule.json", import.meta.url);
const { polls, likenesses } = JSON.parse(readFileSync(file, "utf8"));

function compare({ says: a }, { says: b }) {
  if (b.startsWith(a)) return a === b ? "same" : "part";
  return a[0] === "?" || b[0] === "?" ? "apart" : "contrary";
}

function voiceOf({ weight = 1, era = 0, commit = 0, avoided, versioned, ...given }) {
  const preset = given.says ? { state: "heard", word: "answer" } : { state: "unasked" };
  return {
    ...preset,
    ...given,
    weight: BigInt(weight),
    height: { era, commit },
    isAvoided: avoided,
    isVersioned: versioned,
  };
}

test("polls have the shared rulings", () => {
  assert.ok(polls.length > 0);
  for (const { name, rigour = "lenient", needed = 2, round = 1, ...poll } of polls) {
    const voices = poll.voices.map(voiceOf);
    const floor = poll.fixed ? undefined : { era: poll.floor_era ?? 0, commit: poll.floor ?? 0 };
    const weights = { needed: BigInt(needed), quorum: BigInt(poll.quorum ?? 0) };
    const ruling = ruleNext({ rigour, ...weights, round, floor, voices, compare });
    const placesOf = (some = []) => [...voices.keys()].filter((i) => some.includes(voices[i]));
    const preset = { name, chosen: 0, voices: [], overruled: [], era: 0, commit: 0 };
    const got = {
      ...preset,
      ...ruling.height,
      step: ruling.step,
      ...(ruling.isCurrent && { current: true }),
      chosen: placesOf([ruling.chosen])[0] ?? 0,
      voices: placesOf(ruling.voices),
      overruled: placesOf(ruling.overruled),
    };
    assert.deepEqual(got, { ...preset, ...poll.ruling });
  }
});

test("answers have the shared likenesses", () => {
  assert.ok(likenesses.length > 0);
  for (const { name, a, b, own, forth, back } of likenesses)
    assert.deepEqual([name, likenessOf(a, b, own), likenessOf(b, a, own)], [name, forth, back]);
});
