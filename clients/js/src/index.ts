// SPDX-License-Identifier: Apache-2.0
export type { Text } from "./bytes.js";
export { Client } from "./client.js";
export { NodeError } from "./errors.js";
export type { Expected } from "./expected.js";
export { Key, type Signer } from "./key.js";
export type { Node } from "./nodes.js";
export type { Algorithm, Operation } from "./operations.js";
export { type Outcome, OutcomeOpen, Refused } from "./outcomes.js";
export {
  type Proven,
  type ProvenBalance,
  ReceiptError,
  type Step,
  type VerifyOptions,
  verifyReceipt,
} from "./receipt.js";
export { decodeTransaction, signTransaction, type Terms, type Transaction } from "./transaction.js";
export type { TlsOptions } from "./transport.js";
export type { Trust } from "./trust.js";
export { trustFromGenesis } from "./trust_update.js";
export type {
  Account,
  ClientOptions,
  EventFilter,
  LedgerEvent,
  LedgerRecord,
  Movement,
  Proposal,
  RecordVersion,
} from "./types.js";
