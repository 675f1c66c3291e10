// SPDX-License-Identifier: Apache-2.0
// Is checked by tsc, which fails unless each expected error is one. It is never run.
import { type Client, Key, type Operation, type Rejected, type TypedOperation } from "creto";

export async function rightProgramsPass(client: Client, key: Key, error: Rejected) {
  const operations: TypedOperation[] = [{ op: "check", key: "a", version: 7 }];
  operations.push({ op: "put", key: new Uint8Array(1), value: { hex: "00" } });
  operations.push(await client.keyChange(key.account, new Key()));
  await client.sign(key, operations);
  const written = await client.write(key, operations, { once: "order/17" });
  if (written.status === "done") await client.receipt(written.id);
  return error.result === "overdraft";
}

export async function programsOfVersion05Pass(client: Client, key: Key) {
  const operations: Operation[] = [{ op: "call", contract: "", function: "add" }];
  const changes = [await client.enrolment(key.account, new Key())];
  changes.push({ op: "put", key: "a", value: "b" });
  const { result } = await client.submit(await client.sign(key, [...operations, ...changes]));
  return result === "a-later-label";
}

export async function mistakesFail(client: Client, key: Key, error: Rejected) {
  // @ts-expect-error
  await client.write(key, [{ op: "pay", to: "shop", amount: 5 }]);
  // @ts-expect-error
  await client.write(key, [{ op: "transfer", to: "shop" }]);
  // @ts-expect-error
  await client.write(key, [{ op: "transfer", to: "shop", amount: "5" }]);
  // @ts-expect-error
  await client.write(key, [{ op: "give", key: "a", account: "shop", to: "" }]);
  // @ts-expect-error
  await client.transfer(key, "shop", 5n, { onse: "order/17" });
  // @ts-expect-error
  console.log((await client.put(key, "a", "b")).status === "final");
  // @ts-expect-error
  console.log(error.result === "overdrawn");
}
