// SPDX-License-Identifier: Apache-2.0
// A node before anvil that never lies, but does all that real nodes are known to do. Each habit
// names its source; OWNER/REPOSITORY#N is an issue or pull request on GitHub.
// The limits are scaled down.
import { once } from "node:events";
import { createServer } from "node:http";
import { keccak256, numberToHex, parseTransaction, recoverTransactionAddress } from "viem";
import { DEPTH, LAG_MAX, Refusal } from "./anvil.js";
import { meet } from "./dice.js";

export const INDEXED_BLOCKS = 40;
/** Which parameter names the block whose state is read. */
const STATE_AT = {
  eth_call: 1,
  eth_estimateGas: 1,
  eth_getBalance: 1,
  eth_getCode: 1,
  eth_getTransactionCount: 1,
};

function refuse(fault, code, message, status) {
  meet(`node: ${fault}`);
  throw new Refusal(code, message, { status });
}

function instead(fault, result) {
  meet(`node: ${fault}`);
  return result;
}

export class Provider {
  /** A calm one keeps its limits, but has no passing faults. */
  isCalm = false;
  /** Called before each request. */
  onRequest = () => {};
  /** The hashes of all transactions that it was given. */
  given = [];
  /** A transaction that waits for a higher fee, or for a cheaper day. */
  stuck;
  #anvil;
  #dice;
  #habits;
  #server;
  #throttled = 0;
  #emptyLogs = 0;

  constructor(anvil, dice) {
    [this.#anvil, this.#dice] = [anvil, dice];
    this.#habits = {
      blocksMax: dice.pick([5, 10, Infinity, Infinity]),
      logsMax: dice.pick([2, Infinity]),
      isBalanced: dice.oneIn(2),
      forgetsHashes: !dice.oneIn(4),
      prunes: dice.oneIn(3),
      hasOddReceipts: dice.oneIn(3),
    };
  }

  async listen() {
    this.#server = createServer({ keepAliveTimeout: 600_000 }, async (incoming, response) => {
      const { id, method, params = [] } = JSON.parse(Buffer.concat(await incoming.toArray()));
      const {
        status = 200,
        result,
        error,
      } = await this.#serve(method, params).then(
        (result) => ({ result }),
        (cause) =>
          cause instanceof Refusal || !this.#server.listening ? cause : Promise.reject(cause),
      );
      if (process.env.LIFE_LOG === "requests")
        console.info(
          this.#dice.seed,
          method,
          ...[params, error ?? result].map((each) => JSON.stringify(each).slice(0, 200)),
        );
      response.writeHead(status, { "Content-Type": "application/json" });
      response.end(JSON.stringify({ jsonrpc: "2.0", id, result, error }));
    });
    await once(this.#server.listen(0, "127.0.0.1"), "listening");
    this.url = `http://127.0.0.1:${this.#server.address().port}`;
    return this;
  }

  close() {
    this.#server.close().closeAllConnections();
  }

  #oneIn(count) {
    return !this.isCalm && this.#dice.oneIn(count);
  }

  async #serve(method, params) {
    this.onRequest();
    // The page Throughput of Alchemy's reference.
    if (this.#oneIn(method === "eth_getTransactionReceipt" ? 12 : 200))
      this.#throttled = this.#dice.pick([1, 1, 1, 3]);
    if (this.#throttled-- > 0) refuse("429", 429, "Too Many Requests", 429);
    if (method === "eth_sendRawTransaction") return this.#send(params[0]);

    // Each request may reach another back end: ethereum/go-ethereum#27353.
    const lags = this.#habits.isBalanced && this.#oneIn(6);
    const lag = lags ? instead("lagging back end", 1 + this.#dice.below(LAG_MAX)) : 0;
    const result = await this.#read(method, params, this.#anvil.head - lag);
    // An answer can take longer than a block: filecoin-project/lotus#12205.
    if (this.#oneIn(100)) await instead("late answer", this.#anvil.mine());
    return result;
  }

  /** `head` is the newest block of the back end. */
  async #read(method, params, head) {
    const ask = (...changed) => this.#anvil.ask(method, ...changed);
    if (method in STATE_AT) {
      const at = STATE_AT[method];
      if (params[at] === "pending" && head === this.#anvil.head) return ask(...params);
      const block = await this.#numberOf(params[at], head);
      if (block > head) throw new Refusal(-32000, "header not found");
      return ask(...params.toSpliced(at, 1, numberToHex(block)));
    }
    switch (method) {
      case "eth_blockNumber":
        return numberToHex(head);
      case "eth_getLogs":
        return this.#logs(params[0], head);
      case "eth_getBlockByHash":
      case "eth_getBlockByNumber":
      case "eth_getBlockReceipts": {
        const block = await this.#numberOf(params[0], head);
        if (block > head) return null;
        this.#requireHistory(block); // reth prunes block 0, too: ethereum-optimism/optimism#21587
        if (method !== "eth_getBlockReceipts")
          return this.#anvil.ask("eth_getBlockByNumber", numberToHex(block), params[1]);
        return (await ask(numberToHex(block))).map((each) => this.#receipt(each));
      }
      case "eth_getTransactionByHash":
        return this.#byHash(await ask(...params), head);
      case "eth_getTransactionReceipt":
        return (
          this.#receipt(this.#byHash(await ask(...params), head)) ?? this.#pendingReceipt(params[0])
        );
      default:
        return ask(...params);
    }
  }

  async #numberOf(block = "latest", head) {
    const name = block.blockHash ?? block;
    if (name.length === 66)
      return Number((await this.#anvil.ask("eth_getBlockByHash", name, false))?.number ?? Infinity);
    return { latest: head, pending: head, finalized: head - DEPTH }[name] ?? Number(name);
  }

  /** ethereum/execution-apis#636, ethereum/go-ethereum#31939 */
  #requireHistory(block) {
    if (this.#habits.prunes && block < this.#anvil.horizon)
      refuse("pruned history", 4444, "pruned history unavailable");
  }

  async #logs(query, head) {
    const first = await this.#numberOf(query.fromBlock, head);
    const last = await this.#numberOf(query.toBlock, head);
    this.#requireHistory(first);
    // besu-eth/besu#4563; QuickNode documents 5 blocks for its free plan.
    if (last - first >= this.#habits.blocksMax)
      refuse("cap on blocks", -32005, "Requested range exceeds maximum RPC range limit");
    // Infura ends a query after 10 seconds: INFURA/infura#237.
    if (this.#oneIn(30)) refuse("timeout", -32005, "query timeout exceeded");
    const all = await this.#anvil.ask("eth_getLogs", query);
    // ethers-io/ethers.js#4703
    if (all.length > this.#habits.logsMax && first < last)
      refuse("cap on logs", -32005, "query returned more than 10000 results");
    if (all.length === 0) return all;
    // The logs of a block come later than the block: ethereum/go-ethereum#26098.
    if (this.#oneIn(6)) this.#emptyLogs = 1 + this.#dice.below(2);
    if (this.#emptyLogs-- > 0) return instead("empty logs", []);
    // Blocks beyond the head are no error: ethereum/go-ethereum#24078.
    const known = all.filter(({ blockNumber }) => Number(blockNumber) <= head);
    return known.length < all.length ? instead("logs beyond the head", known) : all;
  }

  #byHash(found, head) {
    // ethereum/go-ethereum#29956
    if (this.#oneIn(20)) refuse("indexing", -32000, "transaction indexing is in progress");
    if (!found?.blockNumber) return found;
    const age = head - Number(found.blockNumber);
    // ethereum/go-ethereum#23569
    if (this.#habits.forgetsHashes && age > INDEXED_BLOCKS) return instead("expired index", null);
    this.#requireHistory(Number(found.blockNumber));
    return age < 0 ? null : found;
  }

  /** Members are null or absent: openethereum/parity-ethereum#10697, 0xPolygon/bor#1148. */
  #receipt(receipt) {
    if (!receipt || !this.#habits.hasOddReceipts) return receipt;
    const logs = receipt.logs.map((log) => ({
      ...log,
      blockHash: null,
      blockNumber: null,
      logIndex: null,
    }));
    return instead("odd receipt", {
      ...receipt,
      logs,
      from: null,
      gasUsed: null,
      effectiveGasPrice: undefined,
    });
  }

  /** A transaction that is in no block has a receipt: openethereum/parity-ethereum#3569. */
  #pendingReceipt(transactionHash) {
    if (!this.#habits.hasOddReceipts || transactionHash !== this.stuck?.hash) return null;
    return instead("pending receipt", {
      transactionHash,
      blockHash: null,
      blockNumber: null,
      status: "0x1",
      logs: [],
    });
  }

  async #send(raw) {
    const [anvil, hash] = [this.#anvil, keccak256(raw)];
    const isKnown = this.given.includes(hash);
    this.given.push(hash);
    if (this.stuck) await this.#outbid(raw);
    const fates = { mined: 8, slow: 2, known: 1, unanswered: 1, dropped: 1, replaced: 2, stuck: 1 };
    const fate = this.isCalm || isKnown ? "mined" : this.#dice.weigh(fates);
    await anvil.change("eth_sendRawTransaction", raw);
    meet(`transaction: ${fate}`);
    if (["dropped", "replaced", "stuck"].includes(fate))
      await anvil.change("anvil_dropTransaction", hash);
    if (fate === "stuck") this.stuck = { raw, hash };
    if (fate === "replaced") await this.#replace(raw);
    if (fate !== "slow") await anvil.mine();
    // The first sending is refused, and is mined all the same: MetaMask/metamask-extension#3669.
    if (fate === "known") throw new Refusal(-32000, "already known");
    // Any gateway may lose an answer.
    if (fate === "unanswered") throw new Refusal(-32603, "Gateway Timeout", { status: 504 });
    return hash;
  }

  /** A replacement must pay a tenth more (MetaMask/metamask-extension#3669), and can lose. */
  async #outbid(raw) {
    const [next, first] = [raw, this.stuck.raw].map((each) => parseTransaction(each));
    const feeOf = ({ maxFeePerGas, gasPrice }) => maxFeePerGas ?? gasPrice;
    if (raw === this.stuck.raw) throw new Refusal(-32000, "already known");
    if (next.nonce !== first.nonce) return;
    if (10n * feeOf(next) < 11n * feeOf(first))
      throw new Refusal(-32000, "replacement transaction underpriced");
    meet("transaction: outbid");
    if (this.#dice.oneIn(3)) await this.unstick();
    this.stuck = undefined;
  }

  /** It has no effect if the nonce is used by now. */
  async unstick() {
    if (!this.stuck) return;
    await this.#anvil.change("eth_sendRawTransaction", this.stuck.raw).catch(() => {});
    this.stuck = undefined;
    await this.#anvil.mine();
  }

  /** A wallet with the same key uses the nonce: wevm/viem#3982. */
  async #replace(raw) {
    const { chainId, nonce } = parseTransaction(raw);
    const to = await recoverTransactionAddress({ serializedTransaction: raw });
    const other = { chainId, nonce, to, gas: 21_000n, gasPrice: 10n ** 12n };
    await this.#anvil.change(
      "eth_sendRawTransaction",
      await this.#anvil.wallets.get(to).signTransaction(other),
    );
  }
}
