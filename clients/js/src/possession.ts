// SPDX-License-Identifier: Apache-2.0
// Operations that name a new key, with its proof of possession (docs/spec/accounts.md).
import { blake3 } from "@noble/hashes/blake3.js";
import { concat, toHex } from "./bytes.js";
import type { Signer } from "./key.js";
import type { TypedOperation } from "./operation_types.js";
import { encodeId } from "./operations.js";

const ENROL = 40;

async function prove(key: Signer, genesisId: string, holder: string, ...code: number[]) {
  const digest = blake3(concat(encodeId(genesisId), encodeId(holder), Uint8Array.from(code)));
  return {
    key: { algorithm: key.algorithm, hex: toHex(key.publicKey) },
    proof: toHex(await key.sign(digest, "creto/possession/1")),
  };
}

export async function keyChange(
  genesisId: string,
  account: string,
  key: Signer,
): Promise<TypedOperation> {
  return { op: "key", account, ...(await prove(key, genesisId, account)) };
}

export async function enrolment(
  genesisId: string,
  organisation: string,
  key: Signer,
): Promise<TypedOperation> {
  return { op: "enrol", ...(await prove(key, genesisId, organisation, ENROL)) };
}
