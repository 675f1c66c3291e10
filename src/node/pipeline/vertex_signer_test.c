/* SPDX-License-Identifier: Apache-2.0 */
#include "node/pipeline/vertex_signer.h"

#include <poll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "base/testing/unit.h"
#include "crypto/verifier.h"
#include "verify/verify.h"

static const struct cr_hash genesis_id = {{1}};
static uint8_t bytes[CR_VERTEX_BYTES_MAX];

static void submit(struct cr_signer *signer, uint32_t payload_bytes)
{
    struct cr_signer_job *job = cr_signer_new(signer);
    job->header = (struct cr_header){.epoch = 1,
                                     .round = 1,
                                     .validators_count = 1,
                                     .payload_bytes = payload_bytes,
                                     .payload_count = payload_bytes > 0};
    job->vertex = bytes;
    job->vertex_bytes = cr_signer_vertex_bytes(&job->header, CR_ALG_MLDSA65);
    memset(bytes, 0, sizeof bytes);
    cr_signer_submit(signer);
}

/* Must hold: the main loop learns of every job, and its vertex has a valid signature. The thread
 * signs only those that are not small. */
static void every_job_reaches_the_main_loop(void **state)
{
    (void)state;
    static const uint32_t sizes[] = {0, CR_SIGNER_SMALL_BYTES + 1, CR_SIGNER_SMALL_BYTES, 500000};
    static struct cr_vertex vertex;
    struct cr_secret_key *key;
    struct cr_public_key public_key;
    assert_int_equal(cr_secret_key_new(CR_ALG_MLDSA65, &key), CR_OK);
    cr_secret_key_public(key, &public_key);
    struct cr_prepared_key *prepared = cr_verifier()->prepare(&public_key);
    struct pollfd wake = {.fd = eventfd(0, EFD_CLOEXEC), .events = POLLIN};
    struct cr_consensus_key *consensus = cr_consensus_key_of(key);
    struct cr_signer *signer = cr_signer_start(consensus, &genesis_id, wake.fd);
    for (size_t i = 0; i < CR_COUNT_OF(sizes); i++) {
        uint64_t count;
        submit(signer, sizes[i]);
        const bool is_small = sizes[i] <= CR_SIGNER_SMALL_BYTES;
        assert_int_equal(cr_signer_has_small(signer), is_small);
        assert_int_equal(poll(&wake, 1, is_small ? 0 : 20000), !is_small);
        if (!is_small) assert_int_equal(read(wake.fd, &count, sizeof count), sizeof count);
        assert_int_equal(bytes[0] == 0, is_small);
        const struct cr_signer_job *job = cr_signer_done(signer);
        assert_true(job != NULL && !job->failed);
        assert_int_equal(cr_vertex_decode(bytes, job->vertex_bytes, &vertex), CR_OK);
        assert_true(cr_verify_vertex(&vertex, prepared, &genesis_id));
        cr_signer_release(signer);
        assert_null(cr_signer_done(signer));
    }
    cr_signer_stop(signer);
    close(wake.fd);
    cr_verifier()->forget(prepared);
    cr_consensus_key_free(consensus);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(every_job_reaches_the_main_loop)};
    cr_verifier_use(cr_verifier_start(NULL));
    return cmocka_run_group_tests(tests, NULL, NULL);
}
