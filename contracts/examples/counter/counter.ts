// SPDX-License-Identifier: Apache-2.0
// A counter that anybody can increase, in AssemblyScript. It declares the host functions that it needs.

@external("creto1", "get")
declare function get(key: ArrayBuffer, keyBytes: i32, out: ArrayBuffer, room: i32): i32;
@external("creto1", "put")
declare function put(key: ArrayBuffer, keyBytes: i32, value: ArrayBuffer, valueBytes: i32): void;
@external("creto1", "emit")
declare function emit(name: ArrayBuffer, nameBytes: i32, data: ArrayBuffer, dataBytes: i32): void;
@external("creto1", "output")
declare function output(data: ArrayBuffer, bytes: i32): void;

// The start function of the module sets these.
const KEY = String.UTF8.encode("count");
const EVENT = String.UTF8.encode("added");

function readCount(): u64 {
  const text = new ArrayBuffer(20);
  const bytes = get(KEY, KEY.byteLength, text, text.byteLength);
  return bytes < 0 ? 0 : u64.parse(String.UTF8.decode(text.slice(0, bytes)), 10);
}

// Adds 1 to the record "count", and returns the new value.
export function add(): void {
  const text = String.UTF8.encode((readCount() + 1).toString());
  put(KEY, KEY.byteLength, text, text.byteLength);
  emit(EVENT, EVENT.byteLength, text, text.byteLength);
  output(text, text.byteLength);
}

export function show(): void {
  const text = String.UTF8.encode(readCount().toString());
  output(text, text.byteLength);
}
