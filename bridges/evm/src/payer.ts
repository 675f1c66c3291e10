// SPDX-License-Identifier: Apache-2.0
// Signs the transactions of one command on the EVM chain, keeps them, and sends them until a block
// decides (bridges/evm/transactions.md).
import { randomInt } from "node:crypto";
import { setTimeout as pause } from "node:timers/promises";
import {
  type Abi,
  type Address,
  type BaseError,
  formatEther,
  getContractError,
  type Hex,
  keccak256,
  type PrivateKeyAccount,
  parseTransaction,
  type TransactionReceipt,
  zeroHash,
} from "viem";
import { explain, FAILED, Failure, isUnanswered, UNKNOWN, USAGE, warn } from "./errors.js";
import type { Evm } from "./evm.js";
import {
  chooseFees,
  feesOf,
  fieldsOf,
  givenFees,
  marketOf,
  max,
  min,
  needsOtherFees,
} from "./fees.js";
import { numberOf, type Options } from "./options.js";
import { type Confirmations, nonceOf, type Outcome, outcomeOf } from "./outcome.js";
import { Pending, type Purpose } from "./pending.js";

export const SENDING =
  "[--timeout SECONDS] [--confirmations N] [--max-fee GWEI] [--tip GWEI] [--nonce N]";

/** For one transaction, by EIP-7825. */
const GAS_MAX = 1n << 24n;

export interface Call {
  /** The function, "deploy" or "cancel". */
  step: string;
  to?: Address;
  data?: Hex;
  abi?: Abi;
}

type Decided = Exclude<Outcome, { state: "waiting" }>;

function termsOf(options: Options) {
  const { timeout = "180", confirmations: word = "1", nonce } = options;
  if (!/^(finalized|[1-9]\d{0,8})$/.test(word))
    throw new Failure(USAGE, "--confirmations: give a number of blocks from 1, or 'finalized'");
  return {
    timeoutMs: 1000 * numberOf(timeout, "--timeout"),
    confirmations: (word === "finalized" ? word : Number(word)) as Confirmations,
    nonce: nonce === undefined ? undefined : numberOf(nonce, "--nonce"),
    fees: givenFees(options),
  };
}

const successOf = (outcome: Decided) =>
  outcome.state === "included" && outcome.receipt.status === "success"
    ? outcome.receipt
    : undefined;

export class Payer {
  /** The last transaction whose outcome it has found. */
  decided?: Hex;
  readonly #terms;
  /** The open transaction, with each fee that was offered. */
  #signed: Hex[] = [];
  /** The last one that has succeeded. The next one builds on it, even if the node is behind. */
  #last?: { step: string; nonce: number; receipt: TransactionReceipt };

  constructor(
    readonly evm: Evm,
    readonly account: PrivateKeyAccount,
    options: Options = {},
    readonly pending?: Pending,
  ) {
    this.#terms = termsOf(options);
  }

  /** The receipt, if an earlier run of this command has done that step last. */
  done(step: string): TransactionReceipt | undefined {
    return this.#last?.step === step ? this.#last.receipt : undefined;
  }

  get #newest(): Hex {
    return this.#signed[this.#signed.length - 1];
  }

  /** Tries until the timeout, while `isPassing` says so of the error. */
  async #persist<T>(attempt: () => Promise<T>, isPassing: (error: unknown) => boolean) {
    const until = Date.now() + this.#terms.timeoutMs;
    for (let ms = 20; ; ms = Math.min(2 * ms, 2000)) {
      try {
        return await attempt();
      } catch (error) {
        if (!isPassing(error) || Date.now() >= until) throw error;
      }
      await pause(ms);
    }
  }

  // ---- before it is sent ----

  /** Tries the call, and returns the gas that it needs. */
  async #estimate({ step, to, data, abi }: Call, head: bigint): Promise<bigint> {
    const { reader } = this.evm;
    const block = this.#last
      ? { blockNumber: max(head, this.#last.receipt.blockNumber) }
      : { blockTag: "latest" as const }; // some nodes would include what is to be replaced
    const call = { account: this.account.address, to, data, ...block };
    if (to && abi) {
      const { data: result } = await reader.call(call).catch((error: BaseError) => {
        if (isUnanswered(error)) throw error;
        throw getContractError(error, { abi, args: [], functionName: step });
      });
      if (result === zeroHash) throw new Failure(FAILED, `${step} of ${to} returns false`);
      if (!result && !(await reader.getCode({ address: to, ...block })))
        throw new Failure(FAILED, `${to} is no contract on this chain`);
    }
    return reader.estimateGas({ ...call, prepare: false });
  }

  async #chooseNonce(least: number): Promise<number> {
    const [{ reader }, { address }, { nonce }] = [this.evm, this.account, this.#terms];
    if (nonce === undefined || this.#last)
      return Math.max(least, await reader.getTransactionCount({ address, blockTag: "pending" }));
    const next = Math.max(least, await reader.getTransactionCount({ address }));
    if (nonce >= next) return nonce;
    throw new Failure(USAGE, `--nonce: ${nonce} is used; the next one of this key is ${next}`);
  }

  async #sign(call: Call, leastNonce: number): Promise<Hex> {
    const ask = <T>(question: () => Promise<T>) => this.#persist(question, isUnanswered);
    const [{ reader }, { address }] = [this.evm, this.account];
    const head = await ask(() => reader.getBlock());
    const estimate = await ask(() => this.#estimate(call, head.number));
    // A node that is behind names the nonce of an earlier payment. The random part keeps an equal
    // payment from getting the bytes, and so the receipt, of that one.
    const roomy = min(estimate + estimate / 4n + 50_000n, min(head.gasLimit, GAS_MAX));
    const gas = max(estimate, roomy - BigInt(randomInt(50_000)));
    const fees = chooseFees(await ask(() => marketOf(this.evm)), this.#terms.fees);
    const cost = gas * fees.most;
    if ((await ask(() => reader.getBalance({ address }))) < cost)
      throw new Failure(FAILED, `${address} needs ${formatEther(cost)} ether for gas`);
    const chainId = await ask(() => reader.getChainId());
    const nonce = await ask(() => this.#chooseNonce(leastNonce));
    const { to, data } = call;
    return this.account.signTransaction({ chainId, nonce, to, data, gas, ...fieldsOf(fees) });
  }

  // ---- after it is kept ----

  #keep(step: string, signed: Hex[]): void {
    this.pending?.keep({ step, signed });
    this.#signed = signed;
  }

  /** Returns the node's refusal, if any. The transaction may have spread in spite of it. */
  #broadcast(): Promise<string> {
    return this.evm.reader.sendRawTransaction({ serializedTransaction: this.#newest }).then(
      () => "",
      (error) => explain(error.details ?? error).slice(0, 120),
    );
  }

  async #reprice(step: string): Promise<void> {
    const old = parseTransaction(this.#newest);
    const [market, given] = [await marketOf(this.evm), this.#terms.fees];
    if (!needsOtherFees(market, given, feesOf(old))) return;
    const { chainId = 0, nonce, to, data, gas } = old;
    const fees = fieldsOf(chooseFees(market, given, feesOf(old)));
    const bytes = await this.account.signTransaction({ chainId, nonce, to, data, gas, ...fees });
    this.#keep(step, [...this.#signed, bytes]);
  }

  /** Sends it again if the node has dropped it, and throws why it waits. */
  async #urge(nextNonce: number): Promise<never> {
    const params: [Hex] = [keccak256(this.#newest)];
    const isKnown = await this.evm.reader.request({ method: "eth_getTransactionByHash", params });
    const refusal = isKnown ? "" : await this.#broadcast();
    const { nonce, fees } = this.#terms;
    if (/underpriced/i.test(refusal) && (nonce ?? fees.most ?? fees.tip) !== undefined)
      throw new Failure(UNKNOWN, `${refusal}; give a higher --tip and --max-fee`);
    if (refusal) throw new Error(`the node answers: ${refusal}`);
    if (nextNonce === nonceOf(this.#newest))
      throw new Error("it is in no block yet; a higher --tip replaces it");
    const way = this.pending?.purpose.isOnce ? "" : "creto-evm cancel ";
    throw new Error(
      `it waits behind another; '${way}--nonce ${nextNonce} --tip GWEI' replaces that`,
    );
  }

  #unknown(reason: string): Failure {
    const [hash, nonce] = [keccak256(this.#newest), nonceOf(this.#newest)];
    return this.pending?.unknown(hash, reason, nonce) ?? new Failure(UNKNOWN, `${hash}: ${reason}`);
  }

  /** `prepare` runs once, when it is first seen to wait. */
  async #decide(prepare?: () => Promise<void>): Promise<Decided> {
    let isPrepared = false;
    const look = async () => {
      const { confirmations } = this.#terms;
      const outcome = await outcomeOf(this.evm, this.account.address, this.#signed, confirmations);
      if (outcome.state !== "waiting") {
        this.decided = successOf(outcome)?.transactionHash ?? keccak256(this.#newest);
        return outcome;
      }
      if (!isPrepared) await prepare?.();
      isPrepared = true;
      return this.#urge(outcome.nextNonce);
    };
    try {
      return await this.#persist(look, (error) => !(error instanceof Failure));
    } catch (error) {
      throw this.#unknown(explain(error));
    }
  }

  /** Returns the receipt of a success, or else what has happened. */
  #conclude(step: string, outcome: Decided): TransactionReceipt | string {
    const receipt = successOf(outcome);
    if (receipt) {
      this.#last = { step, nonce: nonceOf(this.#newest), receipt };
      return receipt;
    }
    if (outcome.state === "replaced" && outcome.isSameCall && !this.pending?.purpose.isOnce)
      throw this.#unknown(
        `${outcome.by} has its nonce and makes the same call; to pay again, remove that file`,
      );
    this.pending?.remove();
    return outcome.state === "replaced"
      ? `the transaction ${keccak256(this.#newest)} was replaced by ${outcome.by}`
      : `the transaction ${outcome.receipt.transactionHash} has reverted`;
  }

  /** Finds the outcome of what an earlier run has signed. */
  async resume(): Promise<void> {
    const { step, signed } = this.pending?.kept ?? {};
    if (!step || !signed) return;
    this.#signed = signed;
    const isMoved = (this.#terms.nonce ?? Infinity) < nonceOf(this.#newest);
    if (isMoved && this.pending?.purpose.isOnce) return;
    warn(`continuing with the transaction ${keccak256(this.#newest)} of an earlier run`);
    if (isMoved) warn("it keeps its nonce, because another one could pay twice");
    const result = this.#conclude(step, await this.#decide(() => this.#reprice(step)));
    if (typeof result === "string") warn(`${result}; beginning again`);
  }

  /** Returns the receipt of its success. */
  async send(call: Call): Promise<TransactionReceipt> {
    for (let least = (this.#last?.nonce ?? -1) + 1; ; least = nonceOf(this.#newest) + 1) {
      this.#keep(call.step, [await this.#sign(call, least)]);
      const wasTaken = /nonce|underpriced/i.test(await this.#broadcast());
      const outcome = await this.#decide();
      if (wasTaken && outcome.state === "replaced") {
        this.pending?.remove();
        continue;
      }
      const result = this.#conclude(call.step, outcome);
      if (typeof result !== "string") return result;
      throw new Failure(FAILED, `${result}; run the command again`);
    }
  }
}

/** Runs a command that pays on the EVM chain. `work` prints its result. */
export async function paying(
  evm: Evm,
  account: PrivateKeyAccount,
  options: Options,
  { words, isOnce }: Purpose,
  work: (payer: Payer, pending: Pending) => Promise<void>,
): Promise<void> {
  const chainId = await evm.reader.getChainId();
  const pending = new Pending({ words: [chainId, account.address, words], isOnce });
  const payer = new Payer(evm, account, options, pending);
  await payer.resume();
  await work(payer, pending).catch((error) => {
    if (!isUnanswered(error) || !payer.decided) throw error;
    const advice = "run the same command again, which continues from there";
    throw new Failure(
      UNKNOWN,
      `after the transaction ${payer.decided}: ${explain(error)}; ${advice}`,
    );
  });
  pending.remove();
}
