// SPDX-License-Identifier: Apache-2.0
// What the calls of a Client take and return. Members are named as in the JSON of the nodes.
import type { Text } from "./bytes.js";
import type { Algorithm, Effect, Operation } from "./operations.js";
import type { TlsOptions } from "./transport.js";
import type { Trust } from "./trust.js";

/** The URL of a node, which may have a path. A token goes only to its own node. */
export type Node = string | { url: string; token?: string };

export interface ClientOptions {
  /**
   * The name of a stored context, or the path or the contents of a network file. It takes the place
   * of the nodes, and of `trust` unless that is newer. Browsers take only the contents.
   */
  context?: string | Uint8Array;
  /**
   * Nodes of another chain are passed over. Default: that of `trust`; else the chain that over a
   * third of three or more nodes name; else that of the first node.
   */
  genesisId?: string;
  /** A trust file or a network file. With it, a node that sends a false receipt is passed over. */
  trust?: Trust | string | Uint8Array;
  /** Gets the text of the trust file when the client has updated it. Store it for verifyReceipt. */
  onTrust?: (file: string) => unknown;
  /** How many nodes must give the same answer, from 2. Default: more than a third of them. */
  agree?: number;
  /** For an outcome or a receipt. It may be Infinity. Default: 30,000. */
  timeoutMs?: number;
  /** Lets the client write plain values into sealed collections, and delete their own records. */
  unguarded?: boolean;
  /**
   * Is told that a result may be old or is not confirmed, once while the cause lasts. What it
   * throws reaches the caller in place of the result; a submission stays open instead. It is also
   * told of an overruled node, and what it throws then is ignored. Default: `console.warn`.
   */
  onWarning?: (text: string) => unknown;
  /** The path of a file with lines `URL TOKEN`. It is read again when it changes. Needs node.js. */
  tokenFile?: string;
  /** The authorities and the client certificate of this client. Needs node.js. */
  tls?: TlsOptions;
}

export interface LedgerRecord {
  key: Text;
  value: Text;
  owner: string;
  /** The account that put the value; a record can be given to any owner. Absent if unknown. */
  writer?: string;
  /** The commit that wrote it last. */
  version: number;
  timestamp_ms?: number;
}

/** What one commit has left of a record. */
export interface RecordVersion {
  version: number;
  /** Absent if the record was deleted, or if the node has pruned the value. */
  value?: Text;
  owner?: string;
  /** The account that put the value, or deleted the record. Absent if unknown. */
  writer?: string;
  deleted?: true;
  /** The record got a new owner. */
  given?: true;
  /** The id of the transaction that wrote it. */
  transaction?: string;
  timestamp_ms?: number;
}

export interface Account {
  id: string;
  balance: bigint;
  /** A commit; 0 for an account of the genesis. */
  registered_at?: number;
  /** A group has no algorithm and no key. */
  algorithm?: Algorithm;
  key?: string;
  organisation?: string;
  recovery?: string;
  locked?: true;
  /** A pending change of the key or the recovery account. */
  change?: {
    from_epoch?: number;
    by_guardian?: boolean;
    algorithm?: Algorithm;
    key?: string;
    recovery?: string;
    recovery_from_ms?: number;
  };
  may_leave_from_ms?: number;
  /** A contract has no key either. `Client.contract` says more about it. */
  contract?: true;
  /** Of a group: the weight of approvals that executes a proposal. */
  threshold?: number;
  members?: { account: string; weight: number; is_group: boolean }[];
  proposal_ttl_ms?: number;
  /** Later nodes may send further members. */
  [member: string]: unknown;
}

export interface Contract {
  id: string;
  /** The hash of its module. */
  code: string;
  code_bytes: number;
  /** Absent if it never had one. */
  owner?: string;
  /** How long an upgrade is announced before it can take effect. */
  notice_ms: number | bigint;
  frozen: boolean;
  balance: bigint;
  /** A commit. */
  deployed_at: number;
  /** The commit that has last changed the code. Other code may have written its records. */
  upgraded_at?: number;
  /** The state that this shows. */
  commit_index: number;
  /** An announced upgrade: when it can take effect, as estimates, and what would change. */
  upgrade?: {
    from_ms: number;
    until_ms: number;
    input_hash: string;
    code?: string;
    owner?: string;
    notice_ms?: number | bigint;
    freeze?: true;
  };
}

/** A transaction of a group, which executes when enough members have approved it. */
export interface Proposal {
  id: string;
  group: string;
  proposer: string;
  mode: "atomic" | "independent";
  operations: Operation[];
  approvals: { account: string; commit_index: number }[];
  state: "open" | "executed" | "failed" | "expired";
  valid_until_commit: number;
  expires_ms?: number;
  /** While it is open. */
  weight?: number;
  threshold?: number;
  /** Why its execution has failed. */
  last_result?: string | null;
  /** Where it was executed. */
  commit_index?: number;
  position?: number;
  /** Its bytes in hexadecimal. Lists leave them out. */
  transaction?: string;
}

export interface EventFilter {
  prefix?: string | string[];
  account?: string | string[];
  /** Accounts that put or delete a record. */
  writer?: string | string[];
  /** Names of operations, "transaction", "commit", "epoch" or "movement". Default: all transactions. */
  type?: string | string[];
  /** Names of events that a contract emits. Any contract can use any name, so give `account`, too. */
  event?: string | string[];
  result?: "ok" | "all";
  /** An `event_id`; "0.0" replays all. Default, also for null: from the call on. */
  after?: string | null;
  /** Ends the events without an error. */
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
  /** Only one peer has supplied the movements, so they may be false or incomplete. */
  unconfirmed?: boolean;
} & (
  | {
      event: "transaction";
      id: string;
      position: number;
      account: string;
      result: string;
      /** What took effect, with the actions of contracts. `actorOf` says who has done each. */
      operations: Effect[];
    }
  | { event: "commit"; digest: string; transactions: number }
  | { event: "epoch"; epoch: number }
);
