// SPDX-License-Identifier: Apache-2.0
// What has become of a transaction on the EVM chain. A missing receipt proves nothing, because any
// answer may come from a node that is behind. Only a block that has its nonce decides.
import { type Address, type Hex, keccak256, parseTransaction, type TransactionReceipt } from "viem";
import type { Evm } from "./evm.js";

export type Confirmations = number | "finalized";

export type Outcome =
  | { state: "included"; receipt: TransactionReceipt }
  | { state: "replaced"; by: Hex; isSameCall: boolean }
  | { state: "waiting"; nextNonce: number };

export const nonceOf = (signed: Hex) => parseTransaction(signed).nonce ?? 0;

/** It searches backwards, because most nodes have only the state of the newest blocks. */
async function transactionWith({ reader }: Evm, address: Address, nonce: number) {
  const isUsed = async (blockNumber: bigint) =>
    blockNumber > 0n && (await reader.getTransactionCount({ address, blockNumber })) > nonce;
  let [used, stride] = [await reader.getBlockNumber(), 1n];
  for (; await isUsed(used - stride); stride *= 2n) used -= stride;
  for (stride /= 2n; stride > 0n; stride /= 2n) if (await isUsed(used - stride)) used -= stride;
  const { transactions } = await reader.getBlock({ blockNumber: used, includeTransactions: true });
  return transactions.find(
    (each) => each.from.toLowerCase() === address.toLowerCase() && each.nonce === nonce,
  );
}

async function checkBlock(
  evm: Evm,
  { blockNumber, blockHash }: { blockNumber: bigint; blockHash: Hex },
  wanted: Confirmations,
): Promise<void> {
  const depth = wanted === "finalized" ? undefined : wanted - 1;
  if (depth !== 0 && (await evm.finalBlock(depth)).number < blockNumber)
    throw new Error(`block ${blockNumber} has its nonce, but too few confirmations`);
  if ((await evm.block(Number(blockNumber))).hash.toLowerCase() !== blockHash.toLowerCase())
    throw new Error(`a reorganisation has replaced its block ${blockNumber}`);
}

async function inclusionOf(evm: Evm, hash: Hex, wanted: Confirmations) {
  const receipt = await evm.receipt(hash);
  if (!receipt?.blockHash || !receipt.status) return undefined;
  if (receipt.transactionHash.toLowerCase() !== hash)
    throw new Error("the node answers with the receipt of another transaction");
  await checkBlock(evm, receipt, wanted);
  return { state: "included", receipt } as const;
}

/** `signed`: one call with one nonce, at several fees. It throws why it cannot tell yet. */
export async function outcomeOf(
  evm: Evm,
  address: Address,
  signed: Hex[],
  wanted: Confirmations,
): Promise<Outcome> {
  const { nonce = 0, to, data = "0x", gas } = parseTransaction(signed[0]);
  const nextNonce = await evm.reader.getTransactionCount({ address });
  if (nextNonce <= nonce) return { state: "waiting", nextNonce };
  for (const bytes of signed) {
    const included = await inclusionOf(evm, keccak256(bytes), wanted);
    if (included) return included;
  }
  const found = await transactionWith(evm, address, nonce).catch(() => undefined);
  if (!found)
    throw new Error(`its nonce ${nonce} is used, but this node cannot say by which transaction`);
  const isSameCall = found.to?.toLowerCase() === to?.toLowerCase() && found.input === data;
  // A wallet that raises the fee keeps the limit of gas.
  if (isSameCall && found.gas === gas) {
    const included = await inclusionOf(evm, found.hash, wanted);
    if (included) return included;
    throw new Error(`it is in block ${found.blockNumber}, but this node has no receipt`);
  }
  await checkBlock(evm, found, wanted);
  return { state: "replaced", by: found.hash, isSameCall };
}
