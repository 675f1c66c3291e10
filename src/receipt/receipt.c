/* SPDX-License-Identifier: Apache-2.0 */
#include "receipt/receipt.h"

#define FIRST_LINE "c2sp.org/tlog-proof@v1\n"

_Static_assert(CR_ENTRY_BYTES_MAX + CR_STATE_PROOF_BYTES_MAX + 1024 <= CR_RECEIPT_EXTRA_BYTES_MAX,
               "a record fits with its key and summary");

_Static_assert(1 + (int)CR_TRACE_BYTES_MAX <= (int)CR_RECEIPT_TX_BYTES_MAX, "a trace always fits");

/* ---- writing ---- */

static void write_field(struct cr_writer *out, struct cr_state_value field)
{
    cr_write_le(out, field.count, 2);
    cr_write_bytes(out, field.bytes, field.count);
}

void cr_receipt_claim_tx(struct cr_receipt_claim *out, const uint8_t leaf[CR_TLOG_LEAF_BYTES],
                         const struct cr_tx *tx, const uint8_t *results, struct cr_trace trace)
{
    const size_t trace_bytes = trace.count > 0 ? 1 + (size_t)trace.count : 0;
    struct cr_writer extra = cr_writer_of(out->extra, sizeof out->extra);
    cr_write_bytes(&extra, leaf, CR_TLOG_LEAF_BYTES);
    cr_write_le(&extra, tx->ops_count + trace_bytes, 2);
    cr_write_bytes(&extra, results, tx->ops_count);
    if (trace.count > 0) cr_write_le(&extra, CR_TRACE_MARK, 1);
    cr_write_bytes(&extra, trace.bytes, trace.count);
    if (trace_bytes + cr_tx_signed_bytes(tx) <= CR_RECEIPT_TX_BYTES_MAX)
        cr_write_bytes(&extra, cr_tx_bytes(tx), cr_tx_signed_bytes(tx));
    out->extra_count = extra.position;
}

/* One proof shows the absence of many keys. The entry key tells when the key was changed. */
void cr_receipt_claim_entry(struct cr_receipt_claim *out, const struct cr_summary *summary,
                            const struct cr_receipt_entry *entry)
{
    struct cr_writer extra = {out->extra, sizeof out->extra,
                              CR_STATE_LEAF_BYTES + CR_SUMMARY_BYTES};
    const struct cr_hash entry_key =
        cr_entry_key(entry->kind, entry->name.bytes, entry->name.count);
    cr_state_leaf_encode(summary, out->extra);
    cr_summary_encode(summary, out->extra + CR_STATE_LEAF_BYTES);
    cr_write_hash(&extra, &entry_key);
    write_field(&extra, entry->name);
    write_field(&extra, entry->proof);
    if (entry->bytes.count > 0) cr_write_bytes(&extra, entry->bytes.bytes, entry->bytes.count);
    out->extra_count = extra.position;
}

void cr_receipt_claim_write(struct cr_writer *out, const struct cr_receipt_claim *claim)
{
    cr_line_write_text(out, FIRST_LINE "extra ");
    cr_line_write_base64(out, claim->extra, claim->extra_count);
    cr_line_write_text(out, "index ");
    cr_line_write_number(out, claim->path.index);
    for (uint32_t i = 0; i < claim->path.count; i++)
        cr_line_write_base64(out, &claim->path.siblings[i], CR_HASH_BYTES);
    cr_line_write_text(out, "\n");
}

/* ---- reading ---- */

static void read_lines(struct cr_reader *in, struct cr_receipt *out)
{
    struct cr_receipt_claim *claim = &out->claim;
    cr_line_expect(in, FIRST_LINE);
    cr_line_expect(in, "extra ");
    claim->extra_count = cr_line_read_base64(in, claim->extra, sizeof claim->extra);
    cr_line_expect(in, "index ");
    claim->path.index = cr_line_read_number(in);
    while (!in->bad && !cr_line_skip(in, "\n")) {
        const struct cr_hash sibling = cr_line_read_hash(in);
        in->bad |= claim->path.count == CR_TLOG_ROOTS_MAX;
        if (!in->bad) claim->path.siblings[claim->path.count++] = sibling;
    }
    out->head = cr_tree_head_read(in);
    out->signatures = *in;
}

static struct cr_state_value read_view(struct cr_reader *in, size_t count)
{
    return (struct cr_state_value){cr_read_bytes(in, count), (uint32_t)count};
}

bool cr_receipt_attach(struct cr_receipt *receipt, const uint8_t *bytes, size_t count)
{
    if (count == 0) return true;
    const bool is_read = cr_tx_decode_unsigned(bytes, count, &receipt->tx) == CR_OK ||
                         cr_tx_decode(bytes, count, &receipt->tx) == CR_OK;
    return (is_read && cr_hash_equal(&receipt->tx.id, &receipt->leaf.id) &&
            receipt->tx.ops_count == receipt->results.count &&
            cr_trace_is_valid(receipt->trace, &receipt->tx)) ||
           cr_json_refuse(receipt->why, "contents: the transaction does not match the leaf");
}

static bool split_results(struct cr_receipt *out)
{
    const uint8_t *mark = memchr(out->results.bytes, CR_TRACE_MARK, out->results.count);
    if (mark == NULL) return true;
    const uint32_t count = (uint32_t)(mark - out->results.bytes);
    out->trace = (struct cr_trace){mark + 1, out->results.count - count - 1};
    out->results.count = count;
    return out->trace.count > 0 && cr_trace_is_valid(out->trace, NULL);
}

static bool read_tx(struct cr_reader *extra, struct cr_receipt *out)
{
    out->results = read_view(extra, cr_read_le(extra, 2));
    const struct cr_state_value tx = read_view(extra, extra->count - extra->position);
    if (extra->bad) return false;
    const struct cr_hash results = cr_hash_of(out->results.bytes, out->results.count);
    return cr_hash_equal(&results, &out->leaf.results) && split_results(out) &&
           (tx.count == 0 || cr_receipt_attach(out, tx.bytes, tx.count)) && !out->tx.signature;
}

static bool read_contract(struct cr_state_value entry, struct cr_receipt *out)
{
    struct cr_entry_name name;
    struct cr_reader body;
    out->has_contract = cr_named_open(entry.bytes, entry.count, &name, &body) == CR_OK &&
                        name.kind == CR_ENTRY_CONTRACT && cr_contract_read(&body, &out->contract);
    return out->has_contract;
}

/* The entry key tells records, accounts and contracts apart. */
static bool read_entry(const struct cr_hash *key, struct cr_state_value entry,
                       struct cr_receipt *out)
{
    const struct cr_hash of_record = cr_entry_key(CR_ENTRY_RECORD, out->key.bytes, out->key.count);
    const struct cr_hash of_account =
        cr_entry_key(CR_ENTRY_ACCOUNT, out->key.bytes, out->key.count);
    struct cr_entry_account account;
    if (cr_hash_equal(key, &of_record)) {
        out->has_record = entry.count > 0;
        return !out->has_record ||
               cr_entry_decode_record(entry.bytes, entry.count, &out->record) == CR_OK;
    }
    if (out->key.count != CR_HASH_BYTES) return false;
    memcpy(out->account.bytes, out->key.bytes, CR_HASH_BYTES);
    const struct cr_hash of_contract = cr_named_key(cr_named_by(CR_ENTRY_CONTRACT, &out->account));
    if (cr_hash_equal(key, &of_contract)) return read_contract(entry, out);
    if (!cr_hash_equal(key, &of_account) ||
        cr_entry_decode_account(entry.bytes, entry.count, &account) != CR_OK)
        return false;
    out->balance = account.balance;
    out->account_entry = account;
    out->has_balance = true;
    return true;
}

static bool read_state(struct cr_reader *extra, struct cr_receipt *out)
{
    uint8_t leaf[CR_STATE_LEAF_BYTES];
    const uint8_t *summary = cr_read_bytes(extra, CR_SUMMARY_BYTES);
    const struct cr_hash named = cr_read_hash(extra);
    out->key = read_view(extra, cr_read_le(extra, 2));
    const struct cr_state_value proof = read_view(extra, cr_read_le(extra, 2));
    const struct cr_state_value entry = read_view(extra, extra->count - extra->position);
    if (extra->bad || out->key.count > CR_STATE_KEY_BYTES_MAX ||
        cr_summary_decode(summary, CR_SUMMARY_BYTES, &out->summary) != CR_OK)
        return false;
    cr_state_leaf_encode(&out->summary, leaf);
    return memcmp(leaf, extra->bytes, sizeof leaf) == 0 && read_entry(&named, entry, out) &&
           cr_state_proof_check(&out->summary.top, &named, entry.count > 0 ? &entry : NULL,
                                proof.bytes, proof.count) == CR_OK;
}

bool cr_receipt_read(struct cr_receipt *out, const void *text, size_t count)
{
    const struct cr_receipt_claim *claim = &out->claim;
    struct cr_reader in = cr_reader_of(text, count);
    memset(out, 0, sizeof *out);
    read_lines(&in, out);
    if (in.bad)
        return cr_json_refuse(out->why, "format: line %zu is not that of a receipt",
                              cr_lines_fault(&in));
    const bool is_of_tx = cr_tlog_decode(claim->extra, &out->leaf);
    const size_t leaf_bytes = is_of_tx ? CR_TLOG_LEAF_BYTES : CR_STATE_LEAF_BYTES;
    struct cr_reader extra = cr_reader_of(claim->extra, claim->extra_count);
    out->kind = is_of_tx ? CR_TREE_OF_LOG : CR_TREE_OF_STATE;
    (void)cr_read_bytes(&extra, leaf_bytes);
    if (!(is_of_tx ? read_tx : read_state)(&extra, out))
        return cr_json_refuse(out->why, "contents: they do not fit the leaf");
    return cr_tlog_includes(&out->head.root, out->head.size,
                            cr_tlog_hash_leaf(claim->extra, leaf_bytes), &claim->path) ||
           cr_json_refuse(out->why, "inclusion: the path does not lead to the tree head");
}

bool cr_receipt_is_of_record(const struct cr_receipt *r)
{
    return r->kind == CR_TREE_OF_STATE && !r->has_balance && !r->has_contract;
}

struct cr_moment cr_receipt_moment(const struct cr_receipt *r)
{
    return r->kind == CR_TREE_OF_LOG
               ? (struct cr_moment){r->leaf.commit_index, r->leaf.timestamp_ms}
               : (struct cr_moment){r->summary.index, r->summary.timestamp_ms};
}

enum cr_err cr_receipt_check(struct cr_receipt *receipt, const struct cr_trust *trust)
{
    const struct cr_tree_head expected =
        cr_tree_head_of(trust->chain, &trust->genesis_id, receipt->kind, &receipt->summary);
    struct cr_reader in = receipt->signatures;
    if (strcmp(expected.origin, receipt->head.origin) == 0)
        return cr_trust_check(trust, &receipt->head, cr_receipt_moment(receipt), &in,
                              &receipt->quorum, receipt->why);
    (void)cr_json_refuse(receipt->why, "chain: the trust file is not for %s", receipt->head.origin);
    return CR_ERR_SIGNATURE;
}
