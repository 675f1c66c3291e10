// SPDX-License-Identifier: Apache-2.0
export type { Text } from "./bytes.js";
export type { Change, ChangeBatch, ChangeOptions, Listing } from "./changes.js";
export { Client } from "./client.js";
export type {
  CallOptions,
  Code,
  DeployOptions,
  Execution,
  RunOptions,
  UpgradeOptions,
} from "./contracts.js";
export { NodeError } from "./errors.js";
export type { Expected } from "./expected.js";
export { Key, type Signer } from "./key.js";
export type { Reason, TypedOperation } from "./operation_types.js";
export { type Action, type Algorithm, actorOf, type Effect, type Operation } from "./operations.js";
export { type Outcome, OutcomeOpen, Refused } from "./outcomes.js";
export {
  type Proven,
  type ProvenBalance,
  type ProvenContract,
  ReceiptError,
  type Step,
  type VerifyOptions,
  verifyReceipt,
} from "./receipt.js";
export { SealError } from "./seal_guard.js";
export type { TraceStep, Trap } from "./steps.js";
export { decodeTransaction, signTransaction, type Terms, type Transaction } from "./transaction.js";
export type { TlsOptions } from "./transport.js";
export { ContractError, type DryRun, type DryRunOptions, type QueryResult } from "./trials.js";
export type { Trust } from "./trust.js";
export {
  type CertificatesOptions,
  type ProvenTrust,
  trustFromCertificates,
  trustFromGenesis,
} from "./trust_offline.js";
export type {
  Account,
  ClientOptions,
  Contract,
  EventFilter,
  LedgerEvent,
  LedgerRecord,
  Movement,
  Node,
  Proposal,
  RecordVersion,
} from "./types.js";
export { Rejected, type WriteOptions, type Written } from "./write.js";
export { NotSigned, type WriteOutcome, type Writer, type WriterOptions } from "./writer.js";
