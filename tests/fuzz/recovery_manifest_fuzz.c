/* SPDX-License-Identifier: Apache-2.0 */
#include "fuzz.h"

#include "audit/manifest.h"
#include "crypto/keys.h"

/* Any JSON is refused with a reason, or is a manifest whose commit its origin covers. The chain is
 * the one that the input names. */
int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t bytes_count)
{
    static struct cr_genesis genesis;
    static struct cr_recovery_manifest manifest;
    json_t *json = json_loadb((const char *)bytes, bytes_count, JSON_REJECT_DUPLICATES, NULL);
    if (!json) return 0;
    cr_verifier_use(&cr_verifier_openssl);
    genesis.validators_count = 1;
    genesis.validators[0].stake = 1;
    (void)cr_json_read_hex(json_object_get(json, "genesis_id"), genesis.id.bytes, CR_HASH_BYTES);
    manifest.why[0] = 0;
    if (cr_recovery_manifest_read(&genesis, json, &manifest) &&
        cr_recovery_manifest_check_guilt(&manifest, json, NULL)) {
        const struct cr_hash digest = cr_commit_digest(&manifest.commit);
        CR_ASSERT(cr_hash_equal(&digest, &manifest.chain.began.digest));
    } else {
        CR_ASSERT(manifest.why[0] != 0);
    }
    json_decref(json);
    return 0;
}
