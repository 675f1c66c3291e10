// SPDX-License-Identifier: Apache-2.0
// A compiled contract of Creto over records in memory, with the part of Client that a bridge uses.
// A call replaces `records` and never changes them, so any earlier value can be put back.
import { readFileSync } from "node:fs";
import { blake3 } from "@noble/hashes/blake3.js";

export const [CONTRACT, ADMIN] = ["c0".repeat(32), "ad".repeat(32)];
const CONTEXT_BYTES = 216;
const ownKey = (key) => key.slice(CONTRACT.length + 1);

export class Ledger {
  records = new Map();
  #module;

  constructor(path) {
    this.#module = new WebAssembly.Module(readFileSync(path));
  }

  run(caller, name, input) {
    const records = new Map(this.records);
    const bytes = (at, count) => Buffer.from(exports.memory.buffer, at, count);
    const text = (at, count) => bytes(at, count).toString();
    const give = (value, at) => (value ? Buffer.from(value).copy(bytes(at, value.length)) : -1);
    const context = Buffer.alloc(CONTEXT_BYTES);
    context.write(CONTRACT + ADMIN + caller, "hex");
    const creto1 = {
      context: (out) => give(context, out),
      input: (out) => give(input instanceof Uint8Array ? input : JSON.stringify(input), out),
      get: (key, count, out) => give(records.get(text(key, count)), out),
      put: (key, count, ...value) => records.set(text(key, count), Buffer.from(bytes(...value))),
      delete: (key, count) => records.delete(text(key, count)),
      blake3: (_key, _keyCount, data, count, out) => give(blake3(bytes(data, count)), out),
      balance: () => 0n,
      emit() {},
      output() {},
      fail(message, count) {
        throw new Error(text(message, count));
      },
    };
    const { exports } = new WebAssembly.Instance(this.#module, { creto1 });
    exports[name]();
    this.records = records;
  }

  async get(key) {
    const value = this.records.get(ownKey(key));
    return value && { key, value, version: 1 };
  }

  async *list(prefix) {
    for (const [key, value] of this.records)
      if (key.startsWith(ownKey(prefix))) yield { key: `${CONTRACT}/${key}`, value };
  }

  /** Only epochs are read in this way, and none has ended. */
  async read() {}

  async sign(_key, operations, { account }) {
    return { operations, account };
  }

  async submit({ operations, account }) {
    for (const each of operations) this.run(account, each.function, each.input);
    return { state: "final" };
  }
}
