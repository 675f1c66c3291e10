// SPDX-License-Identifier: Apache-2.0
// What both halves of an attestor share.
import type { PrivateKeyAccount } from "viem";
import type { Bridge } from "./bridge.js";
import type { Operation } from "./creto.js";
import type { Sender } from "./options.js";
import type { Progress } from "./progress.js";

export interface Self extends Sender {
  bridge: Bridge;
  evmKey: PrivateKeyAccount;
  progress: Progress;
}

interface Call {
  input: string | Uint8Array;
  fuel: number;
}

/** Calls the contract in one transaction. Each call may be repeated, so a failure just throws. */
export async function callAll(self: Self, name: string, calls: Call[]): Promise<void> {
  const { client, id: contract } = self.bridge;
  const operations = calls.map(
    (call): Operation => ({ op: "call", contract, function: name, ...call }),
  );
  const outcome = await client.submit(
    await client.sign(self.key, operations, { account: self.account }),
  );
  if (outcome.state === "final") return;
  const message = outcome.trace?.find((step) => step.message !== undefined)?.message;
  throw new Error(
    `${name} has failed in Creto: ${outcome.result} ${JSON.stringify(message ?? "")}`,
  );
}
