// SPDX-License-Identifier: Apache-2.0
// The client library of Creto is compiled into this package, so that one tarball installs.
export { toBytes as bytesOf } from "../../../clients/js/src/bytes.js";
export { printable } from "../../../clients/js/src/errors.js";
export {
  Client,
  ContractError,
  Key,
  NodeError,
  type Operation,
  OutcomeOpen,
  type Text,
  verifyReceipt,
} from "../../../clients/js/src/index.js";
