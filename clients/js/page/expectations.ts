// SPDX-License-Identifier: Apache-2.0
// Reads what a user expects of a receipt.

const NUMBERS = ["amount", "age", "notice"];

/** The words NAME=VALUE, as for creto-verify. Empty words are skipped. */
export function parseExpectations(words: string[]): Record<string, string | bigint> {
  const pairs = words.filter(Boolean).map((word) => {
    const [, name = word, value] = /^(\w+)=(.*)$/s.exec(word) ?? [];
    return [name, NUMBERS.includes(name) && /^\d+$/.test(value) ? BigInt(value) : value];
  });
  const expected = Object.fromEntries(pairs);
  if (Object.keys(expected).length < pairs.length)
    throw new Error("An expectation is given twice.");
  return expected;
}
