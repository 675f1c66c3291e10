// SPDX-License-Identifier: Apache-2.0
import { fromHex, parseJson, type Text, toBytes, toHex } from "./bytes.js";
import { demand, lacksTransaction, subjectOf } from "./contents.js";
import { deliver, type Outcome } from "./delivery.js";
import type { Key } from "./key.js";
import { type Node, NodeError, Nodes, pause } from "./nodes.js";
import { encodeId, type Operation } from "./operations.js";
import { parseReceipt, prove, ReceiptError } from "./receipt.js";
import {
  decodeSignedPart,
  decodeTransaction,
  encodeSignedPart,
  signTransaction,
  type Terms,
  type Transaction,
  type TransactionJson,
} from "./transaction.js";
import { readTrust, type Trust, writeTrust } from "./trust.js";
import { updateTrust } from "./trust_update.js";

const HOUR_MS = 3_600_000;
const UPDATES_MAX = 3; // for one receipt

type Subject = ReturnType<typeof subjectOf>;

export interface ClientOptions {
  /** Nodes of another chain are passed over. Default: that of `trust`, or of the first node. */
  genesisId?: string;
  /** A trust file. With it, a node that sends a false receipt is passed over. */
  trust?: Trust | string | Uint8Array;
  /** Gets the text of the trust file when the client has updated it. Store it for verifyReceipt. */
  onTrust?: (file: string) => unknown;
  /** How many nodes must report the same outcome: one more than may lie. Default: 1. */
  agree?: number;
  /** For an outcome or a receipt. Default: 30,000. */
  timeoutMs?: number;
}

export interface LedgerRecord {
  key: Text;
  value: Text;
  owner: string;
  version: number;
  timestamp_ms?: number;
}
export interface Account {
  id: string;
  balance: bigint;
  [member: string]: unknown;
}

export interface EventFilter {
  prefix?: string | string[];
  account?: string | string[];
  /** Names of operations, "transaction", "commit", "epoch" or "movement". Default: all transactions. */
  type?: string | string[];
  result?: "ok" | "all";
  /** An `event_id`; "0.0" replays all. Default: from the next commit on. */
  after?: string;
  signal?: AbortSignal;
}

/** Money that no operation states, such as a fee. The amount is negative if it leaves. */
export interface Movement {
  kind: string;
  account: string;
  amount: bigint;
}

export type LedgerEvent = {
  event_id: string;
  commit_index: number;
  timestamp_ms: number;
  movements?: Movement[];
} & (
  | {
      event: "transaction";
      id: string;
      position: number;
      account: string;
      result: string;
      operations: Operation[];
    }
  | { event: "commit"; digest: string; transactions: number }
  | { event: "epoch"; epoch: number }
);

interface Status {
  genesis_id: string;
  commit_index: number;
  tx_ttl_max: number;
  ready: boolean;
}
interface EventPage {
  events: { id: string; event: string; data: object }[];
  next: string;
  era: number;
}

const percent = (text: Text | Uint8Array) => toHex(toBytes(text)).replace(/../g, "%$&");

/** `fetch` would take the keys "." and ".." for steps of the path. */
export function pathOf(route: string, key: Text | Uint8Array): string {
  return `/v1/${route}${/^(%2e){1,2}$/.test(percent(key)) ? "%2f" : "/"}${percent(key)}`;
}

function rankOf(id = "0.0"): bigint {
  const [commit, position = "999999999"] = id.split(".");
  return (BigInt(commit) << 32n) + BigInt(position);
}

function readEvents(text: string, after?: string, era?: number): EventPage {
  const page = parseJson<EventPage>(text);
  demand(page.era >= (era ?? 0), "it has not applied the last recovery");
  if (page.era !== (era ?? page.era))
    throw new NodeError("a recovery may have abandoned events", 409, "recovered");
  const ranks = [after, ...page.events.map(({ id }) => id), page.next].map((id) => rankOf(id));
  ranks[ranks.length - 1]++; // `next` may be the last id
  demand(
    ranks.every((rank, i) => i === 0 || rank > ranks[i - 1]),
    "its events are not in order",
  );
  return page;
}

export class Client {
  readonly #nodes: Nodes;
  #trust?: Trust;
  #update?: Promise<void>;
  #updatedAt = performance.now();
  readonly #onTrust: ClientOptions["onTrust"];
  readonly #agree: number;
  readonly #timeoutMs: number;

  constructor(
    nodes: Node | Node[],
    { genesisId, trust, onTrust, agree = 1, timeoutMs = 30_000 }: ClientOptions = {},
  ) {
    this.#trust = trust === undefined ? undefined : readTrust(trust);
    genesisId ??= this.#trust?.genesis_id;
    this.#nodes = new Nodes([nodes].flat(), genesisId && toHex(encodeId(genesisId)));
    if (!(agree >= 1 && 2 * agree - 1 <= [nodes].flat().length && (agree === 1 || genesisId))) {
      throw new RangeError("agree: N needs 2 N - 1 nodes, and genesisId or trust");
    }
    this.#onTrust = onTrust;
    this.#agree = agree;
    this.#timeoutMs = timeoutMs;
  }

  /** The trust file, with all that the client has added. */
  get trust(): Trust | undefined {
    return this.#trust;
  }

  /**
   * Adds the validators and keys that the nodes can prove to `trust`, and calls `onTrust` if there
   * are any. A call for a receipt does so once an hour, and before it refuses a quorum.
   */
  updateTrust(): Promise<void> {
    this.#update ??= this.#runUpdate().finally(() => {
      this.#update = undefined;
      this.#updatedAt = performance.now();
    });
    return this.#update;
  }

  async #runUpdate(): Promise<void> {
    const known = this.#trust;
    if (!known) throw new TypeError("this client has no trust file");
    const trust = await updateTrust(this.#nodes.copy(), known, this.#timeoutMs);
    if (writeTrust(trust) !== writeTrust(known)) await this.#onTrust?.(writeTrust(trust));
    this.#trust = trust;
  }

  /** The JSON of any GET route, as one node says it. */
  read<T = Record<string, unknown>>(path: string): Promise<T> {
    if (!path.startsWith("/")) throw new TypeError("a path begins with /");
    return this.#nodes.askAny({ path }, parseJson<T>);
  }

  /** Signs for the next 20,000 commits. It sends nothing. */
  async sign(key: Key, operations: Operation[], terms: Partial<Terms> = {}): Promise<Transaction> {
    const known = terms.genesisId ?? this.#nodes.genesisId;
    const usual = known && terms.validUntil ? 0 : await this.#findValidUntil();
    const genesisId = known ?? this.#nodes.genesisId ?? "";
    return signTransaction(key, operations, {
      ...terms,
      genesisId,
      validUntil: terms.validUntil ?? usual,
    });
  }

  /** The median of enough nodes that liars cannot choose it. */
  async #findValidUntil(): Promise<number> {
    const ends: number[] = [];
    let failure: unknown;
    const read = (text: string) => {
      const { ready, genesis_id, commit_index, tx_ttl_max } = parseJson<Status>(text);
      const end = commit_index + Math.min(20_000, tx_ttl_max - (tx_ttl_max >> 4));
      demand(ready && Number.isSafeInteger(end), "the node is not ready");
      this.#nodes.genesisId ??= toHex(encodeId(genesis_id));
      return end;
    };
    for (const node of this.#nodes.inTurn()) {
      try {
        ends.push(await this.#nodes.ask(node, { path: "/v1/node/status" }, read));
        if (ends.length === 1) this.#nodes.first = node;
        if (ends.length === 2 * this.#agree - 1) return ends.sort((a, b) => a - b)[this.#agree - 1];
      } catch (error) {
        failure = error;
      }
    }
    throw failure;
  }

  /** It executes at most once, however often it is submitted. Throws OutcomeOpen. */
  async submit(transaction: Transaction | Uint8Array): Promise<Outcome> {
    const bytes = transaction instanceof Uint8Array ? transaction : transaction.bytes;
    return deliver(
      this.#nodes,
      decodeTransaction(bytes),
      this.#agree,
      AbortSignal.timeout(this.#timeoutMs),
    );
  }

  async #find<T>(path: string, absence: string, wait = 0): Promise<T | undefined> {
    try {
      return await this.#nodes.askAny({ path, wait }, parseJson<T>);
    } catch (error) {
      if (error instanceof NodeError && error.isDefinite && error.result === absence)
        return undefined;
      throw error;
    }
  }

  /** The newest record, or that after commit `at`. */
  get(key: Text | Uint8Array, at?: number): Promise<LedgerRecord | undefined> {
    return this.#find(
      pathOf("state", key) + (at === undefined ? "" : `?at=${at}`),
      "no-such-key",
      at && 2,
    );
  }

  account(id: string): Promise<Account | undefined> {
    return this.#find(pathOf("accounts", id), "unknown-account");
  }

  /** In the order of their keys, all as of one commit. */
  async *list(prefix: Text = ""): AsyncGenerator<LedgerRecord> {
    for (let query = `prefix=${percent(prefix)}`; query; ) {
      const page = await this.read<{ records: LedgerRecord[]; next?: string }>(
        `/v1/state?${query}`,
      );
      yield* page.records;
      query = page.next ? `cursor=${encodeURIComponent(page.next)}` : "";
    }
  }

  /** The signed part of an executed transaction. Above 45,000 bytes, verifyReceipt needs it. */
  signedPart(id: string): Promise<Uint8Array> {
    const read = (text: string) => {
      const { binary, transaction } = parseJson<{ binary?: string; transaction: TransactionJson }>(
        text,
      );
      const bytes = binary ? fromHex(binary) : encodeSignedPart(transaction);
      const [decoded, signature] = decodeSignedPart(bytes);
      demand(decoded.id === id.toLowerCase(), "it sends another transaction");
      return bytes.subarray(0, bytes.length - signature.rest.length);
    };
    return this.#askPatiently(`${pathOf("transactions", id)}/contents`, read);
  }

  /** For verifyReceipt. */
  receipt(transaction: string | Transaction): Promise<string> {
    const { id, bytes } =
      typeof transaction === "string" ? { id: transaction, bytes: undefined } : transaction;
    return this.#fetchReceipt(
      `${pathOf("transactions", id)}/receipt`,
      { id: id.toLowerCase() },
      bytes,
    );
  }

  /** Proves the record, or that there is none. Check its time: a node can send an old one. */
  recordReceipt(key: Text | Uint8Array): Promise<string> {
    return this.#fetchReceipt(pathOf("receipts", key), { key: toHex(toBytes(key)) });
  }

  /** Proves the balance. verifyReceipt takes it if the account is expected. */
  balanceReceipt(account: string): Promise<string> {
    return this.#fetchReceipt(`${pathOf("accounts", account)}/receipt`, {
      account: account.toLowerCase(),
    });
  }

  /** New validators may have signed it. Their certificate can come some seconds later. */
  async #fetchReceipt(path: string, wanted: Subject, transaction?: Uint8Array): Promise<string> {
    if (this.#trust && performance.now() > this.#updatedAt + HOUR_MS) await this.updateTrust();
    for (let updates = 0; ; updates++) {
      const failures: unknown[] = [];
      const read = (text: string) => this.#checkReceipt(text, wanted, transaction, failures);
      try {
        const receipt = await this.#askPatiently(path, read);
        return (
          receipt ??
          (await this.#fetchReceipt(path, wanted, await this.signedPart(wanted.id ?? "")))
        );
      } catch (error) {
        const lacksQuorum = failures.some(
          (each) => each instanceof ReceiptError && each.step === "quorum",
        );
        if (!lacksQuorum || updates === UPDATES_MAX) throw error;
      }
      await pause(updates * 500);
      await this.updateTrust();
    }
  }

  /** Undefined: it needs the transaction. */
  #checkReceipt(
    text: string,
    wanted: Subject,
    transaction: Uint8Array | undefined,
    failures: unknown[],
  ): string | undefined {
    try {
      const parts = parseReceipt(text);
      demand(
        JSON.stringify(subjectOf(parts.extra)) === JSON.stringify(wanted),
        "it is about something else",
      );
      if (this.#trust && !transaction && lacksTransaction(parts.extra)) return undefined;
      if (this.#trust) prove(parts, this.#trust, transaction);
      return text;
    } catch (error) {
      failures.push(error);
      throw new NodeError(
        `a node's receipt fails: ${(error as Error).message}`,
        200,
        "bad-receipt",
      );
    }
  }

  async #askPatiently<T>(path: string, read: (text: string) => T): Promise<T> {
    for (const deadline = performance.now() + this.#timeoutMs; ; await pause(250)) {
      try {
        return await this.#nodes.askAny({ path, wait: 2 }, read, true);
      } catch (error) {
        if (!(error as NodeError).isTransient || performance.now() > deadline) throw error;
      }
    }
  }

  /** A node of version 0.3.0 does not name the last kept commit. */
  async #explainRecovery(error: NodeError, era?: number): Promise<unknown> {
    const answer = await this.read(`/v1/events?limit=1&after=0.0.${era}`).catch((other) => other);
    return answer?.result === "recovered" ? answer : error;
  }

  /**
   * Each event once and in order, from whichever node runs. It waits while none does. It throws a
   * NodeError "recovered" if a recovery has come since the last event.
   */
  async *events({
    after: stored,
    signal,
    ...filter
  }: EventFilter = {}): AsyncGenerator<LedgerEvent> {
    const query = Object.entries(filter)
      .flatMap(([name, values = []]) =>
        [values].flat().map((value) => `&${name}=${percent(value)}`),
      )
      .join("");
    const nodes = this.#nodes.copy();
    const searched: string[] = []; // a node's word that there were no events counts only there
    const [, place, storedEra] = /^(\d+\.\d+)\.(\d+)$/.exec(stored ?? "") ?? [];
    let after = place ?? stored;
    let era = storedEra === undefined ? undefined : Number(storedEra);
    const request = (node: number) => {
      const from = rankOf(searched[node]) > rankOf(after) ? searched[node] : after;
      return {
        path: `/v1/events?limit=1000${query}${from ? `&after=${percent(from)}` : ""}`,
        wait: 5,
        signal,
      };
    };
    while (!signal?.aborted) {
      let page: EventPage;
      try {
        page = await nodes.askAny(request, (text) => readEvents(text, after, era), true);
      } catch (error) {
        if (signal?.aborted) return;
        if ((error as NodeError).result === "recovered")
          throw await this.#explainRecovery(error as NodeError, era);
        if (!(error as NodeError).isTransient) throw error;
        await pause(500);
        continue;
      }
      for (const { id, event, data } of page.events) {
        if (signal?.aborted) return;
        yield { ...data, event, event_id: `${id}.${page.era}` } as LedgerEvent;
      }
      searched[nodes.first] = page.next;
      if (page.events.length === 0) nodes.first++; // this one may be cut off from the others
      after = page.events.at(-1)?.id ?? after ?? page.next;
      era = page.era;
    }
  }
}
