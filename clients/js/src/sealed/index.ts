// SPDX-License-Identifier: Apache-2.0
// The entry point creto/sealed. Only it needs the package age-encryption.
export { SealError } from "../seal_guard.js";
export type { Change } from "./changes.js";
export { Collection, type CollectionOptions, type SenderOptions } from "./collection.js";
export { type Disclosed, Disclosure, verifyDisclosure } from "./disclosure.js";
export { Identity } from "./identity.js";
export type { SealedValue, Unreadable } from "./values.js";
