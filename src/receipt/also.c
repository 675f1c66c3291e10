/* SPDX-License-Identifier: Apache-2.0 */
/* also.c: what a second receipt adds to the first: by when its write existed, or who made it. */
#include "receipt/receipt.h"
#include "wire/applied.h"

uint64_t cr_receipt_dating_commit(const struct cr_receipt *r)
{
    const uint64_t written = r->has_record ? r->record.version : cr_receipt_moment(r).commit;
    return written + CR_DATING_COMMITS;
}

static bool is_same(const uint8_t *a, size_t a_count, const uint8_t *b, size_t b_count)
{
    return a_count == b_count && (a_count == 0 || memcmp(a, b, a_count) == 0);
}

bool cr_receipt_puts(const struct cr_receipt *tx, const struct cr_receipt *record,
                     struct cr_hash *by)
{
    struct cr_applied applied;
    if (tx->kind != CR_TREE_OF_LOG || !record->has_record ||
        tx->leaf.commit_index > record->record.version)
        return false;
    for (cr_applied_begin(&applied, &tx->tx, tx->results.bytes, tx->trace);
         cr_applied_next(&applied);) {
        const struct cr_op *op = &applied.op;
        if (op->type == CR_OP_PUT &&
            is_same(op->key, op->key_bytes, record->key.bytes, record->key.count) &&
            is_same(op->value, op->value_bytes, record->record.value, record->record.value_bytes)) {
            if (by) *by = applied.account;
            return true;
        }
    }
    return false;
}

bool cr_receipt_add(struct cr_receipt *r, const struct cr_receipt *other)
{
    const struct cr_moment moment = cr_receipt_moment(other);
    struct cr_hash by;
    if (cr_receipt_puts(other, r, &by)) {
        const bool is_owner = cr_hash_equal(&by, &r->record.owner);
        if (moment.commit + is_owner > r->put_commit) r->put_by = by;
        r->put_commit = cr_max(r->put_commit, moment.commit);
    } else if (moment.commit >= cr_receipt_dating_commit(r)) {
        if (r->existed_by_ms == 0 || moment.timestamp_ms < r->existed_by_ms)
            r->existed_by_ms = moment.timestamp_ms;
    } else {
        return cr_json_refuse(r->why, "contents: the second receipt shows no PUT of this record, "
                                      "and is too early to date it");
    }
    r->quorum.is_retired |= other->quorum.is_retired;
    return true;
}

/* Somebody else may have put and deleted the same value earlier in that commit. */
bool cr_receipt_has_writer(const struct cr_receipt *r)
{
    return r->has_record && r->put_commit == r->record.version &&
           cr_hash_equal(&r->put_by, &r->record.owner);
}
