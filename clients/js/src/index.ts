// SPDX-License-Identifier: Apache-2.0
export type { Text } from "./bytes.js";
export {
  type Account,
  Client,
  type ClientOptions,
  type EventFilter,
  type LedgerEvent,
  type LedgerRecord,
  type Movement,
} from "./client.js";
export { type Outcome, OutcomeOpen } from "./delivery.js";
export type { Expected } from "./expected.js";
export { Key } from "./key.js";
export { type Node, NodeError } from "./nodes.js";
export type { Algorithm, Operation } from "./operations.js";
export {
  type Proven,
  type ProvenBalance,
  ReceiptError,
  type Step,
  type VerifyOptions,
  verifyReceipt,
} from "./receipt.js";
export { decodeTransaction, signTransaction, type Terms, type Transaction } from "./transaction.js";
export type { Trust } from "./trust.js";
