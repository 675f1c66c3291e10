// SPDX-License-Identifier: Apache-2.0
// node wide.js MODULE: compares `wide` of extras.c with BigInt, for all pairs of some edges and irregular numbers.
const assert = require("node:assert");
const fs = require("node:fs");

const unsigned = (n) => BigInt.asUintN(128, BigInt(n));
const signed = (n) => BigInt.asIntN(128, n);
const low = (n) => BigInt.asUintN(64, n);
const halves = (numbers) => BigUint64Array.from(numbers.map(unsigned).flatMap((n) => [n, n >> 64n]));

let input, output;
const host = {
  input(address) {
    new BigUint64Array(memory.buffer, address, 4).set(input);
    return 32;
  },
  output(address, count) {
    output = new BigUint64Array(memory.buffer.slice(address, address + count));
  },
};
const creto1 = new Proxy(host, { get: (known, name) => known[name] ?? (() => assert.fail(name)) });
const code = new WebAssembly.Module(fs.readFileSync(process.argv[2]));
const { memory, wide } = new WebAssembly.Instance(code, { creto1 }).exports;

const edges = [0n, 6n, 32n, 63n, 64n, 127n].map((bits) => 1n << bits).flatMap((n) => [n - 1n, n, n + 1n, -n]);
const numbers = [...edges, ...[9n, 30n, 45n, 70n, 80n, 200n].map((power) => 3n ** power)].map(unsigned);
for (const a of numbers) {
  for (const b of numbers) {
    input = halves([a, b]);
    if (b === 0n) {
      assert.throws(wide, /by zero/);
      continue;
    }
    wide();
    const [x, y, bits] = [signed(a), signed(b), b & 127n];
    const results = [a * b, a / b, a % b, x / y, x % y, a << bits, a >> bits, x >> bits];
    const overflows = [low(a) * low(b) !== low(a * b), x * y !== signed(x * y)];
    assert.deepStrictEqual(output, halves([...results, ...overflows]), `${a} and ${b}`);
  }
}
