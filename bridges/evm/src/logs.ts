// SPDX-License-Identifier: Apache-2.0
// Reads logs and receipts from a node that may lag, cap its answers, or have forgotten its history.
// Chains differ in their receipts, so only the members that a vote needs are read.
import { BaseError, type Hex, HttpRequestError, numberToHex, RpcRequestError } from "viem";
import { clock } from "./clock.js";
import { explain } from "./errors.js";
import type { Evm } from "./evm.js";
import { type Filter, type Log, matches } from "./filters.js";

const BLOCKS_MAX = 2000;
/** After so many answers, a width that has failed is tried again. */
const ANSWERS_BEFORE_PROBE = 32;
const HEADERS_KEPT = 128;
const THROTTLED_PAUSES_MS = [250, 500, 1000, 2000, 4000, 8000];
const ASKED_MS_MAX = 30_000;

interface Header {
  hash: Hex;
  logsBloom?: Hex;
  gasUsed: Hex;
  gasLimit: Hex;
  transactions: Hex[];
}

type RawLog = Log & { transactionHash: Hex; logIndex: Hex; removed?: boolean };

interface RawReceipt {
  transactionHash: Hex;
  blockNumber: Hex | null;
  blockHash: Hex;
  status?: Hex | null;
  logs: Log[] | null;
}

export interface Receipt {
  transaction: Hex;
  block: number;
  blockHash: Hex;
  /** Some chains give a failed transaction logs, which are no events. */
  hasFailed: boolean;
  logs: Log[];
}

/** A transaction, and how many of its logs match a filter. */
export interface Sighting {
  transaction: Hex;
  block: number;
  count: number;
}

/** The node still limits the rate after all pauses. */
export class Throttled extends Error {}

/** The answer with which the node has refused a request. Undefined: it has failed otherwise. */
function refusalOf(error: unknown): { status?: number; headers?: Headers } | undefined {
  for (let cause = error; cause instanceof BaseError; cause = cause.cause) {
    if (cause instanceof RpcRequestError) return cause;
    if (cause instanceof HttpRequestError && cause.status && cause.status < 500) return cause;
  }
  return undefined;
}

export const isRefusal = (error: unknown) => refusalOf(error) !== undefined;

export const isPruned = (error: unknown) => isRefusal(error) && /pruned/i.test(explain(error));

/** Providers use the code -32005 for rates and for sizes, so the text decides. */
const isThrottling = (error: unknown) =>
  refusalOf(error)?.status === 429 || /\brate\b|too many requests|per second/i.test(explain(error));

/** Asks again, after growing pauses, while the node limits the rate. */
export async function withBackOff<T>(ask: () => Promise<T>, onThrottled?: () => void): Promise<T> {
  for (let tries = 0; ; tries++) {
    try {
      return await ask();
    } catch (error) {
      if (!isThrottling(error)) throw error;
      onThrottled?.();
      if (tries === THROTTLED_PAUSES_MS.length) throw new Throttled(explain(error));
      const askedMs = 1000 * (Number(refusalOf(error)?.headers?.get("Retry-After")) || 0);
      await clock.sleep(Math.max(THROTTLED_PAUSES_MS[tries], Math.min(askedMs, ASKED_MS_MAX)));
    }
  }
}

const lower = (hex: Hex) => hex.toLowerCase() as Hex;

/** Undefined: it is none, or is from another branch than this header. */
function receiptOf(transaction: Hex, raw: RawReceipt | null, header: Header): Receipt | undefined {
  if (!raw?.blockNumber || raw.blockHash?.toLowerCase() !== lower(header.hash)) return undefined;
  const { blockNumber } = raw;
  return {
    transaction: lower(transaction),
    block: Number(blockNumber),
    blockHash: header.hash,
    hasFailed: Number(raw.status ?? 1) === 0,
    logs: (raw.logs ?? []).map((log) => ({ ...log, blockNumber })),
  };
}

export class LogReader {
  /** How many requests the node has refused for their rate. */
  throttled = 0;
  readonly #evm: Evm;
  readonly #headers = new Map<number | "latest", Header>();
  /** The largest number of blocks that eth_getLogs has served, and the least that has failed. */
  #served = BLOCKS_MAX;
  #failed?: number;
  #answers = 0;

  constructor(evm: Evm) {
    this.#evm = evm;
  }

  /** Call it before each round, so that a wrong header does not stay. */
  forgetHeaders(): void {
    this.#headers.clear();
  }

  #request<T>(method: string, params: unknown[], gas: Hex = "0x0"): Promise<T> {
    const ask = () => this.#evm.request<T>(method, params, BigInt(gas));
    return withBackOff(ask, () => this.throttled++);
  }

  async header(block: number | "latest"): Promise<Header> {
    const name = block === "latest" ? block : numberToHex(block);
    const header =
      this.#headers.get(block) ??
      (await this.#request<Header | null>("eth_getBlockByNumber", [name, false]));
    if (!header?.hash) throw new Error(`the EVM node does not have block ${block}`);
    if (this.#headers.size === HEADERS_KEPT) this.forgetHeaders();
    this.#headers.set(block, header);
    return header;
  }

  /** How many blocks to ask for at once. A bisection finds the cap of the node. */
  get width(): number {
    if (this.#failed === undefined) return Math.min(2 * this.#served, BLOCKS_MAX);
    if (this.#answers >= ANSWERS_BEFORE_PROBE) return this.#failed;
    return Math.floor((this.#served + this.#failed) / 2);
  }

  #noteAnswer(width: number): void {
    this.#answers++;
    this.#served = Math.max(this.#served, width);
    if (width >= (this.#failed ?? 0)) this.#failed = undefined;
  }

  #noteFailure(width: number): void {
    this.#answers = 0;
    if (width === 1) {
      [this.#served, this.#failed] = [1, undefined]; // The width was not the cause.
      return;
    }
    if (width <= this.#served) this.#served = 1;
    this.#failed = width;
  }

  /** The transactions that eth_getLogs names, the oldest first. Some may be missing. */
  async sightings(filter: Filter, first: number, last: number): Promise<Sighting[]> {
    const { address, topics } = filter;
    const query = { address, topics, fromBlock: numberToHex(first), toBlock: numberToHex(last) };
    // An answer for one block cannot be split any further, so it may be as large as its gas.
    const gas = first === last ? (await this.header(first)).gasUsed : undefined;
    const logs = await this.#request<RawLog[]>("eth_getLogs", [query], gas).catch((error) => {
      if (!(error instanceof Throttled)) this.#noteFailure(last - first + 1);
      throw error;
    });
    if (!Array.isArray(logs)) throw new Error("the EVM node answers eth_getLogs without a list");
    this.#noteAnswer(last - first + 1);

    const found = new Map<Hex, Sighting>();
    const distinct = new Map(logs.map((log) => [`${log.transactionHash}/${log.logIndex}`, log]));
    for (const log of distinct.values()) {
      const block = Number(log.blockNumber);
      if (log.removed || block < first || block > last || !matches(filter, log)) continue;
      const transaction = lower(log.transactionHash);
      const count = (found.get(transaction)?.count ?? 0) + 1;
      found.set(transaction, { transaction, block, count });
    }
    return [...found.values()].sort((a, b) => a.block - b.block);
  }

  /** By the index of transactions, which nodes keep only for recent blocks. */
  async #indexed(transaction: Hex, block?: number): Promise<Receipt | undefined> {
    const { gasLimit } = await this.header(block ?? "latest");
    const method = "eth_getTransactionReceipt";
    const raw = await this.#request<RawReceipt | null>(method, [transaction], gasLimit);
    if (!raw?.blockNumber) return undefined;
    return receiptOf(transaction, raw, await this.header(Number(raw.blockNumber)));
  }

  /** Undefined: the node does not find it. With its block, that needs no index. */
  async receipt(transaction: Hex, block?: number): Promise<Receipt | undefined> {
    const indexed = await this.#indexed(transaction, block).catch((error) => {
      if (block === undefined || !isRefusal(error)) throw error;
      return undefined;
    });
    const known = block ?? indexed?.block;
    if (indexed?.logs.length || known === undefined) return indexed;
    const listed = await this.#listed(await this.header(known));
    return listed.get(transaction) ?? indexed;
  }

  /** By eth_getBlockReceipts, which not all nodes have. */
  async #listed(header: Header): Promise<Map<Hex, Receipt>> {
    const method = "eth_getBlockReceipts";
    const receipts = new Map<Hex, Receipt>();
    try {
      const raws = await this.#request<RawReceipt[] | null>(method, [header.hash], header.gasUsed);
      for (const raw of raws ?? []) {
        const receipt = receiptOf(raw?.transactionHash, raw, header);
        if (receipt) receipts.set(receipt.transaction, receipt);
      }
    } catch (error) {
      if (!isRefusal(error)) throw error;
    }
    return receipts;
  }

  /** The receipts of a block. It throws at the end if one is missing. */
  async *receiptsOf(block: number): AsyncGenerator<Receipt> {
    const header = await this.header(block);
    const listed = await this.#listed(header);
    yield* listed.values();
    let missing: Hex | undefined;
    for (const transaction of header.transactions.map(lower)) {
      if (listed.has(transaction)) continue;
      const receipt = await this.#indexed(transaction, block);
      if (receipt?.block === block) yield receipt;
      else missing = transaction;
    }
    if (missing) throw new Error(`the EVM node has no receipt of ${missing} in block ${block}`);
  }
}
