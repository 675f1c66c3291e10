// SPDX-License-Identifier: Apache-2.0
// What a transaction on the EVM chain offers for a unit of gas.
import { parseGwei, type TransactionSerializable } from "viem";
import { Failure, USAGE } from "./errors.js";
import type { Evm } from "./evm.js";
import type { Options } from "./options.js";

/** In wei. Without a tip it is a legacy transaction, which pays `most`. */
export interface Fees {
  most: bigint;
  tip?: bigint;
}

/** `least`: what the newest block asks. */
type Market = Fees & { least: bigint };

export const max = (a: bigint, b: bigint) => (a > b ? a : b);
export const min = (a: bigint, b: bigint) => (a < b ? a : b);

function gweiOf(word: string | undefined, what: string): bigint | undefined {
  if (word === undefined) return undefined;
  if (/^\d{1,9}(\.\d{1,9})?$/.test(word)) return parseGwei(word);
  throw new Failure(USAGE, `${what}: '${word}' is no number of gwei, such as 1.5`);
}

export function givenFees(options: Options): Partial<Fees> {
  const [most, tip] = [gweiOf(options["max-fee"], "--max-fee"), gweiOf(options.tip, "--tip")];
  if (most !== undefined && (tip ?? 0n) > most)
    throw new Failure(USAGE, "--tip is a part of --max-fee, so it cannot be higher");
  return { most, tip };
}

/** The rules of Berlin have no base fee, and a chain with free gas keeps it at zero. */
export async function marketOf({ reader }: Evm): Promise<Market> {
  const { baseFeePerGas: base } = await reader.getBlock();
  const price = await reader.getGasPrice();
  if (!base) return { least: price, most: price };
  // On a quiet chain Besu suggests no tip, although it includes nothing below its own price.
  const tip = max(await reader.estimateMaxPriorityFeePerGas(), price - base);
  return { least: base, most: 2n * base, tip };
}

/** Nodes take a replacement only if both of its fees are a tenth higher. */
const outbid = (fee?: bigint) => (fee === undefined ? 0n : fee + fee / 8n + 1n);

export function chooseFees(market: Market, given: Partial<Fees>, replaced?: Fees): Fees {
  const floor = outbid(replaced?.most);
  if (market.tip === undefined)
    return { most: given.most ?? max(max(market.most, given.tip ?? 0n), floor) };
  const tip = given.tip ?? max(market.tip, outbid(replaced?.tip ?? replaced?.most));
  const most = given.most ?? max(market.most + tip, floor);
  return { most, tip: min(tip, most) };
}

export function needsOtherFees(market: Market, given: Partial<Fees>, offered: Fees): boolean {
  if ((given.tip ?? 0n) > (offered.tip ?? offered.most)) return true;
  return given.most === undefined ? offered.most < market.least : given.most !== offered.most;
}

export const fieldsOf = ({ most, tip }: Fees) =>
  tip === undefined
    ? ({ type: "legacy", gasPrice: most } as const)
    : ({ type: "eip1559", maxFeePerGas: most, maxPriorityFeePerGas: tip } as const);

export const feesOf = (signed: TransactionSerializable): Fees =>
  signed.type === "legacy"
    ? { most: signed.gasPrice ?? 0n }
    : { most: signed.maxFeePerGas ?? 0n, tip: signed.maxPriorityFeePerGas ?? 0n };
