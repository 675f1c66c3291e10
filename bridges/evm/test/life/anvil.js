// SPDX-License-Identifier: Apache-2.0
// The true chain of a life, without any code of the product. It mines only when it is told to.
import { Pool } from "undici";
import { decodeFunctionResult, encodeFunctionData, numberToHex, parseEventLogs } from "viem";
import { artifact } from "../../dist/bridges/evm/src/evm.js";

/** A block is final when so many have followed it. */
export const DEPTH = 4;
export const LAG_MAX = 3;
const DAY = 86_400;

/** An error of JSON-RPC, with its status in HTTP. */
export class Refusal extends Error {
  constructor(code, message, { status = 200, data } = {}) {
    super(message);
    Object.assign(this, { status, error: { code, message, data } });
  }
}

export class Anvil {
  head = 0;
  /** Nodes that prune have no block below this one, but the first. */
  horizon = 0;
  /** The wallets that may replace a transaction, by their addresses. */
  wallets = new Map();
  #pool;
  /** Since the last change of the chain. Most requests come from several parties. */
  #answers = new Map();

  constructor(url) {
    this.#pool = new Pool(url);
  }

  async #request(method, params) {
    const { body } = await this.#pool.request({
      path: "/",
      method: "POST",
      headers: { "Content-Type": "application/json" },
      body: JSON.stringify({ jsonrpc: "2.0", id: 1, method, params }),
    });
    const { result, error } = await body.json();
    if (error) throw new Refusal(error.code, error.message, { data: error.data });
    return result;
  }

  ask(method, ...params) {
    const key = method + JSON.stringify(params);
    if (!this.#answers.has(key)) this.#answers.set(key, this.#request(method, params));
    return this.#answers.get(key);
  }

  change(method, ...params) {
    return this.#request(method, params).finally(() => this.#answers.clear());
  }

  async mine(count = 1) {
    await this.change("anvil_mine", numberToHex(count));
    this.head = Math.max(Number(await this.ask("eth_blockNumber")), this.head);
  }

  /** No back end lags by a day. */
  async passDay() {
    await this.change("evm_increaseTime", DAY + 60);
    await this.mine(LAG_MAX + 1);
  }

  /** Replaces the newest blocks. Returns the transactions that they had, as signed bytes. */
  async reorganise(depth) {
    const lost = [];
    for (let block = this.head - depth + 1; block <= this.head; block++) {
      const { transactions } = await this.ask("eth_getBlockByNumber", numberToHex(block), false);
      for (const hash of transactions)
        lost.push(await this.ask("eth_getRawTransactionByHash", hash));
    }
    await this.change("anvil_rollback", depth);
    await this.change("evm_increaseTime", 1);
    await this.mine(depth);
    return lost;
  }

  async read([name, to], functionName, args = [], block = this.head) {
    const call = { abi: artifact(name).abi, functionName, args };
    const data = await this.ask(
      "eth_call",
      { to, data: encodeFunctionData(call) },
      numberToHex(block),
    );
    return decodeFunctionResult({ ...call, data });
  }

  /** By a stranger. All back ends have it afterwards. */
  async write([name, to], functionName, args) {
    const [from] = await this.ask("eth_accounts");
    const data = encodeFunctionData({ abi: artifact(name).abi, functionName, args });
    await this.change("eth_sendTransaction", { from, to, data, gasPrice: numberToHex(10n ** 10n) });
    await this.mine(LAG_MAX + 1);
  }

  /** The logs with their `args`, their `block`, and the `name` that Creto would give them. */
  async events([name, address], eventName) {
    const logs = await this.ask("eth_getLogs", { address, fromBlock: "0x0" });
    const named = async (log) => {
      const receipt = await this.ask("eth_getTransactionReceipt", log.transactionHash);
      const position = receipt.logs.findIndex(
        (each) => Number(each.logIndex) === Number(log.logIndex),
      );
      return { ...log, block: Number(log.blockNumber), name: `${log.transactionHash}/${position}` };
    };
    return Promise.all(parseEventLogs({ abi: artifact(name).abi, eventName, logs }).map(named));
  }

  close() {
    return this.#pool.destroy();
  }
}
