/* SPDX-License-Identifier: Apache-2.0 */
#include "file.h"

#include "store/epochs.h"

static bool count_visit(void *context, const struct cr_epoch_cert *cert)
{
    uint64_t *count = context;
    CR_ASSERT(cert->votes_count <= CR_VALIDATORS_MAX);
    return ++*count < 1000;
}

/* Any certificate file can be surveyed, opened (dropping invalid records) and appended to. */
int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t bytes_count)
{
    static uint8_t got[CR_EPOCH_CERT_BYTES_MAX];
    static struct fuzz_file file;
    struct cr_epochs *epochs = NULL;
    struct cr_store_failure failure;
    const char *path = fuzz_file_set(&file, bytes, bytes_count);
    struct cr_epochs_survey survey;
    uint64_t visited = 0;
    CR_ASSERT(cr_epochs_survey(path, count_visit, &visited, &survey, &failure) == CR_OK);
    CR_ASSERT(survey.records == visited && survey.damaged_bytes <= bytes_count);
    CR_ASSERT(cr_epochs_open(path, "/nowhere/epoch", &epochs, &failure) == CR_OK);
    for (uint64_t epoch = 0; epoch < 64; epoch++)
        CR_ASSERT((cr_epochs_get(epochs, epoch, got) > 0) == cr_epochs_has(epochs, epoch));
    CR_ASSERT(cr_epochs_put(epochs, 7, (const uint8_t *)"seven", 5));
    CR_ASSERT(cr_epochs_get(epochs, 7, got) == 5);
    cr_epochs_close(epochs);
    return 0;
}
