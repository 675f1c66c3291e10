/* SPDX-License-Identifier: Apache-2.0 */
#include "node/peers/epochs_file.h"

#include "audit/epoch_json.h"

static const char *add_certificate(void *context, const json_t *item)
{
    struct cr_epochs_file *file = context;
    if (!cr_epoch_proof_from_json(item, file->chain.genesis->validators_count, &file->proof))
        return file->proof.text;
    return cr_epoch_chain_add(&file->chain, &file->proof) ? NULL : file->chain.text;
}

static void begin_chain(const struct cr_genesis *genesis, struct cr_epochs_file *out)
{
    cr_epoch_chain_begin(&out->chain, genesis);
    out->chain.takes_any_recovery = true;
}

bool cr_epochs_file_read(const char *path, const struct cr_genesis *genesis,
                         struct cr_epochs_file *out)
{
    begin_chain(genesis, out);
    return cr_json_stream_each(path, add_certificate, out, out->why);
}

bool cr_epochs_file_read_from(FILE *file, const struct cr_genesis *genesis,
                              struct cr_epochs_file *out)
{
    begin_chain(genesis, out);
    return cr_json_stream_each_from(file, add_certificate, out, out->why);
}
