// SPDX-License-Identifier: Apache-2.0
// The one node of the EVM chain. There is no fallback: an attacker who can take the honest node down
// would choose the next one.
import { readFileSync } from "node:fs";
import {
  type Abi,
  type Address,
  BlockNotFoundError,
  createPublicClient,
  encodeDeployData,
  encodeFunctionData,
  type Hex,
  http,
  isAddressEqual,
  type PrivateKeyAccount,
  type PublicClient,
  parseEventLogs,
  type TransactionReceipt,
  TransactionReceiptNotFoundError,
} from "viem";
import { Failure, USAGE } from "./errors.js";
import { isPruned } from "./logs.js";
import { Payer } from "./payer.js";

/** What the contract in Creto has pinned. */
export interface Chain {
  chain_id: number;
  /** Absent: the node that set the bridge up had pruned that block. */
  first_block?: Hex;
  /** Blocks below the newest one. Absent: the tag "finalized" decides. */
  depth?: number;
  inbox: Address;
}

export interface Block {
  number: number;
  hash: Hex;
}

/** The name of an artifact, and where it is deployed. */
export type Deployed = [string, Address];

/** A file of this package, below dist. */
export const packaged = (path: string): Buffer =>
  readFileSync(new URL(`../../../${path}`, import.meta.url));

const artifacts: Record<string, { abi: Abi; bytecode: Hex }> = {};

export function artifact(name: string) {
  artifacts[name] ??= JSON.parse(packaged(`artifacts/${name}.json`).toString());
  return artifacts[name];
}

/** The first such event of that contract. */
export function emitted(
  { logs }: TransactionReceipt,
  [name, address]: Deployed,
  eventName: string,
) {
  const events = parseEventLogs({ abi: artifact(name).abi, eventName, logs });
  return events.find((event) => isAddressEqual(event.address, address));
}

/** A plain key has the default terms, and keeps no file. */
export type Paying = Payer | PrivateKeyAccount;

const ANSWER_MS = 10_000;
const ANSWER_BYTES_MAX = 10 << 20;
/** Two bytes for each unit of it still fit a string. */
const GAS_MAX = 200_000_000;

/** Anybody can buy logs with gas. So the limits of an answer grow with the gas that it covers. */
function transportOf(url: string, covered = 0n) {
  const gas = Math.min(Number(covered), GAS_MAX);
  const timeout = ANSWER_MS + Math.floor(gas / 1000);
  return http(url, {
    retryCount: 0,
    timeout, // it ends with the headers, but a body can be late, too
    fetchFn: (input, init) => fetch(input, { ...init, signal: AbortSignal.timeout(timeout) }),
    maxResponseBodySize: ANSWER_BYTES_MAX + 2 * gas,
  });
}

export class Evm {
  readonly reader: PublicClient;
  readonly #url: string;

  constructor(url: string) {
    if (!/^https?:\/\//.test(url)) throw new Failure(USAGE, "--rpc: it is no URL of http or https");
    this.#url = url;
    this.reader = createPublicClient({
      transport: transportOf(url),
      cacheTime: 0,
      pollingInterval: 250,
      ccipRead: false, // a node could name any URL
    });
  }

  async block(which: number | "finalized" | "latest"): Promise<Block> {
    const { number, hash } = await this.reader.getBlock(
      typeof which === "number" ? { blockNumber: BigInt(which) } : { blockTag: which },
    );
    if (!hash || number === null) throw new Error("the EVM node names a block without a hash");
    return { number: Number(number), hash };
  }

  async finalBlock(depth?: number): Promise<Block> {
    if (depth === undefined) return this.block("finalized");
    return this.block(Math.max(0, (await this.block("latest")).number - depth));
  }

  #readerFor(gas: bigint): PublicClient {
    return createPublicClient({ transport: transportOf(this.#url, gas) });
  }

  /** The result as the node has sent it. `gas` is how much gas its logs can have used. */
  request<T>(method: string, params: unknown[], gas: bigint): Promise<T> {
    return transportOf(this.#url, gas)({}).request({ method, params }) as Promise<T>;
  }

  async receipt(hash: Hex): Promise<TransactionReceipt | undefined> {
    const { gasLimit } = await this.reader.getBlock();
    try {
      return await this.#readerFor(gasLimit).getTransactionReceipt({ hash });
    } catch (error) {
      if (error instanceof TransactionReceiptNotFoundError) return undefined;
      throw error;
    }
  }

  async identity(): Promise<Pick<Chain, "chain_id" | "first_block">> {
    const chain_id = await this.reader.getChainId();
    try {
      return { chain_id, first_block: (await this.block(0)).hash };
    } catch (error) {
      if (isPruned(error) || error instanceof BlockNotFoundError) return { chain_id };
      throw error;
    }
  }

  /** Where block 0 is pruned, the chain id and the inbox's genesis id must suffice. */
  async checkChain(chain: Chain): Promise<void> {
    const { chain_id, first_block } = await this.identity();
    const isOther = first_block && chain.first_block && first_block !== chain.first_block;
    if (chain_id !== chain.chain_id || isOther)
      throw new Failure(
        USAGE,
        `--rpc: this node has another chain than the bridge (${chain.chain_id})`,
      );
  }

  #payerOf(payer: Paying): Payer {
    return payer instanceof Payer ? payer : new Payer(this, payer);
  }

  /** A command deploys one contract, however often it is repeated. */
  async deploy(by: Paying, name: string, args: unknown[]): Promise<Address> {
    const [payer, data] = [this.#payerOf(by), encodeDeployData({ ...artifact(name), args })];
    const receipt = payer.done("deploy") ?? (await payer.send({ step: "deploy", data }));
    return receipt.contractAddress as Address;
  }

  /** Calls a function, and waits for a block in which it has succeeded. */
  async write(by: Paying, [name, to]: Deployed, functionName: string, args: unknown[]) {
    const errors = artifact("Inbox").abi.filter(({ type }) => type === "error"); // of a receiver, too
    const abi = [...artifact(name).abi, ...errors];
    const data = encodeFunctionData({ abi, functionName, args });
    return this.#payerOf(by).send({ step: functionName, to, data, abi });
  }

  read<T>(
    [name, address]: Deployed,
    functionName: string,
    args: unknown[] = [],
    blockNumber?: bigint,
  ): Promise<T> {
    const call = { abi: artifact(name).abi, address, functionName, args, blockNumber };
    return this.reader.readContract(call) as Promise<T>;
  }
}
