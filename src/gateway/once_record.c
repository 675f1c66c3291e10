/* SPDX-License-Identifier: Apache-2.0 */
/* once_record.c: what the record of --once says about a request. As in client/once.h, its writer
 * decides. A gateway puts the hash of the request there, and the CLI and the libraries put the name
 * of an operation. */
#include <stdlib.h>
#include <string.h>

#include "client/contents.h"
#include "gateway/signer.h"

const char *cr_once_record_transaction(const json_t *record)
{
    return json_object_get(record, "given") ? "" : cr_client_text(record, "transaction");
}

/* A narrow context and older nodes name no writer. It is the owner of a version that a PUT made. */
static bool is_written_by(const json_t *record, const struct cr_hash *account)
{
    if (json_object_get(record, "deleted")) return false;
    if (json_object_get(record, "writer")) return cr_journal_has_hash(record, "writer", account);
    return cr_once_record_transaction(record)[0] && cr_journal_has_hash(record, "owner", account);
}

enum cr_once_verdict cr_once_record_judge(const struct cr_gateway_signer *signer,
                                          const struct cr_signing *s, const json_t *record)
{
    if (!is_written_by(record, &signer->account)) return CR_ONCE_KEY_TAKEN;
    if (s->is_lookup || cr_journal_has_hash(record, "value", &s->request)) return CR_ONCE_PAID;
    return cr_signing_has_operation(s, cr_client_text(record, "value")) ? CR_ONCE_PAID_BY_CLIENT
                                                                        : CR_ONCE_KEY_REUSED;
}

/* Leaves out the record's own operations, and the fuel, which each client finds for itself. */
static struct cr_hash hash_operations(const struct cr_tx *tx, const char *record_key,
                                      uint8_t scratch[CR_TX_BYTES_MAX])
{
    struct cr_writer writer = cr_writer_of(scratch, CR_TX_BYTES_MAX);
    struct cr_op op;
    for (size_t position = 0; cr_tx_op_next(tx, &position, &op);) {
        const bool is_of_record = (op.type == CR_OP_CHECK || op.type == CR_OP_PUT) &&
                                  op.key_bytes == strlen(record_key) &&
                                  memcmp(op.key, record_key, op.key_bytes) == 0;
        op.fuel = 0;
        if (!is_of_record) cr_op_write(&writer, &op);
    }
    return cr_hash_of(scratch, writer.position);
}

enum cr_err cr_once_record_compare(struct cr_gateway_signer *signer, const struct cr_signing *s,
                                   const char *record_key, const json_t *contents)
{
    const struct cr_tx requested = {.ops = s->encoded, .ops_bytes = s->encoded_bytes};
    struct cr_tx paid;
    uint8_t *bytes = malloc(CR_TX_BYTES_MAX);
    enum cr_err err = CR_ERR_UNAVAILABLE;
    if (bytes && cr_contents_read(contents, bytes, &paid)) {
        const struct cr_hash of_paid = hash_operations(&paid, record_key, signer->bytes);
        const struct cr_hash of_requested = hash_operations(&requested, record_key, signer->bytes);
        err = cr_hash_equal(&of_paid, &of_requested) ? CR_OK : CR_ERR_MISMATCH;
    }
    free(bytes);
    return err;
}

bool cr_once_record_has_failed_check(const struct cr_signing *s)
{
    const json_t *results = json_object_get(s->end.item, "operations");
    const json_t *of_check = json_array_get(results, cr_tx_file_count(&s->file));
    return !s->is_lookup && strcmp(cr_client_word(of_check), "check-failed") == 0;
}

json_t *cr_once_record_outcome(const json_t *record, enum cr_once_verdict verdict)
{
    return json_pack("{s:s, s:s, s:s, s:O, s:s}", "state", "final", "result", "ok", "outcome",
                     "definite", "commit_index", json_object_get(record, "version"), "detail",
                     verdict == CR_ONCE_PAID
                         ? "this account has written the record of --once; no node shows the "
                           "transaction"
                         : "another client of this account has used this key; no node shows the "
                           "transaction, so its operations were not compared with this request");
}
