/* SPDX-License-Identifier: Apache-2.0 */
#include "audit/books.h"

#include "crypto/hash.h"
#include "ledger/ledger.h"
#include "wire/applied.h"
#include "json/movements.h"
#include "json/op.h"

int64_t cr_books_balance(const struct cr_books *books, const struct cr_hash *account)
{
    char id[2 * CR_HASH_BYTES + 1];
    cr_hex_encode(account->bytes, CR_HASH_BYTES, id);
    return json_integer_value(json_object_get(books->balances, id));
}

/* A forged line may overflow the sum. It then wraps, and differs from the proven balance or not,
 * like any other wrong sum. */
void cr_books_change(struct cr_books *books, const struct cr_hash *account, uint64_t change)
{
    char id[2 * CR_HASH_BYTES + 1];
    const uint64_t balance = (uint64_t)cr_books_balance(books, account) + change;
    cr_hex_encode(account->bytes, CR_HASH_BYTES, id);
    json_object_set_new(books->balances, id, json_integer((json_int_t)balance));
}

void cr_books_begin(struct cr_books *books, const struct cr_genesis *genesis, uint64_t unlogged)
{
    books->log = (struct cr_tlog){0};
    books->unlogged = unlogged;
    books->commit = books->position = books->movements = 0;
    books->balances = json_object();
    for (uint32_t i = 0; i < genesis->accounts_count; i++) {
        const struct cr_hash account = cr_public_key_account(&genesis->accounts[i].key);
        cr_books_change(books, &account, genesis->accounts[i].balance);
    }
}

void cr_books_end(struct cr_books *books)
{
    json_decref(books->balances);
    books->balances = NULL;
}

static bool add_movements(struct cr_books *books, const json_t *list)
{
    struct cr_movement movement;
    if (list && !json_is_array(list)) return cr_json_refuse(books->why, "\"movements\" is no list");
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *json = json_array_get(list, i);
        books->movements++;
        if (json_object_size(json) != 3 || !cr_json_read_movement(json, &movement))
            return cr_json_refuse(books->why, "one of its \"movements\" is malformed");
        if (cr_movement_change(&movement) != 0)
            cr_books_change(books, &movement.account, (uint64_t)cr_movement_change(&movement));
    }
    return true;
}

static bool read_number(struct cr_books *books, const json_t *line, const char *name, uint64_t *out)
{
    const json_t *value = json_object_get(line, name);
    *out = (uint64_t)json_integer_value(value);
    return cr_json_is_count(value) || cr_json_refuse(books->why, "\"%s\" is no number", name);
}

static bool move_to(struct cr_books *books, uint64_t commit, uint64_t position)
{
    if (commit < books->commit || (commit == books->commit && position <= books->position))
        return cr_json_refuse(books->why, "it is repeated, or out of order");
    books->commit = commit;
    books->position = position;
    return true;
}

static bool read_tx(struct cr_books *books, const json_t *line, struct cr_tx *tx, uint8_t *results)
{
    const json_t *binary = json_object_get(line, "binary"),
                 *given = json_object_get(line, "results");
    const size_t count = cr_min(json_string_length(binary) / 2, sizeof books->tx);
    if (!cr_json_read_hex(binary, books->tx, count) ||
        (cr_tx_decode(books->tx, count, tx) != CR_OK &&
         cr_tx_decode_unsigned(books->tx, count, tx) != CR_OK))
        return cr_json_refuse(books->why, "\"binary\" is no transaction");
    memset(results, CR_RESULT_OK, tx->ops_count);
    return !given || cr_json_read_hex(given, results, tx->ops_count) ||
           cr_json_refuse(books->why, "\"results\" does not fit its operations");
}

static bool read_trace(struct cr_books *books, const json_t *line, const struct cr_tx *tx,
                       struct cr_trace *out)
{
    const json_t *given = json_object_get(line, "trace");
    const size_t count = cr_min(json_string_length(given) / 2, sizeof books->trace);
    *out = (struct cr_trace){books->trace, (uint32_t)count};
    const bool is_read = !given || (count > 0 && cr_json_read_hex(given, books->trace, count));
    return (is_read && cr_trace_is_valid(*out, tx)) ||
           cr_json_refuse(books->why, "\"trace\" does not fit its operations");
}

static bool read_result(struct cr_books *books, const json_t *line, uint8_t *out)
{
    const char *given = cr_json_word(json_object_get(line, "result"));
    for (*out = 0; given && *out < CR_RESULTS_END; ++*out) {
        const char *label = cr_result_label((enum cr_result) * out);
        if (label && strcmp(label, given) == 0) return true;
    }
    return cr_json_refuse(books->why, "\"result\" is unknown");
}

/* People read these members, so they must be what the proven bytes say. Takes `proven`. */
static bool shows(struct cr_books *books, const json_t *line, const char *name, json_t *proven)
{
    const bool is_same = json_equal(json_object_get(line, name), proven);
    json_decref(proven);
    return is_same || cr_json_refuse(books->why, "\"%s\" is not what its bytes say", name);
}

static void add_transfers(struct cr_books *books, const struct cr_tx *tx, const uint8_t *results,
                          struct cr_trace trace)
{
    struct cr_applied applied;
    for (cr_applied_begin(&applied, tx, results, trace); cr_applied_next(&applied);) {
        if (applied.op.type != CR_OP_TRANSFER) continue;
        cr_books_change(books, &applied.account, -applied.op.amount);
        cr_books_change(books, &applied.op.to, applied.op.amount);
    }
}

static bool add_tx(struct cr_books *books, const json_t *line, struct cr_tlog_leaf *leaf)
{
    uint8_t results[CR_OPS_MAX], bytes[CR_TLOG_LEAF_BYTES];
    uint64_t position;
    struct cr_tx tx = {0};
    struct cr_trace trace;
    if (!read_number(books, line, "position", &position) ||
        !read_result(books, line, &leaf->result) || !read_tx(books, line, &tx, results) ||
        !read_trace(books, line, &tx, &trace) ||
        !shows(books, line, "position", cr_json_number((uint32_t)position)) ||
        !shows(books, line, "id", cr_json_id(&tx.id)) ||
        !shows(books, line, "account", cr_json_id(&tx.account)) ||
        !shows(books, line, "operations", cr_json_effects(&tx, results, trace)) ||
        !move_to(books, leaf->commit_index, position))
        return false;
    add_transfers(books, &tx, results, trace);
    if (books->unlogged > 0) {
        books->unlogged--;
        return true;
    }
    leaf->position = (uint32_t)position;
    leaf->id = tx.id;
    leaf->results = cr_results_digest(results, tx.ops_count, trace);
    cr_tlog_encode(leaf, bytes);
    cr_tlog_add(&books->log, bytes, sizeof bytes);
    return true;
}

/* Anything but these three members would be unproven text that looks like a transaction. */
static bool add_epoch_end(struct cr_books *books, const json_t *line, uint64_t commit)
{
    if (json_object_size(line) != 3 || !json_object_get(line, "movements"))
        return cr_json_refuse(books->why, "it has no \"binary\", and is not the end of an epoch");
    return move_to(books, commit, UINT64_MAX);
}

static bool has_known_members(struct cr_books *books, const json_t *line)
{
    static const char *const names[] = {"commit_index", "position", "timestamp_ms", "id",
                                        "account",      "result",   "results",      "operations",
                                        "movements",    "binary",   "trace"};
    size_t known = 0;
    for (size_t i = 0; i < CR_COUNT_OF(names); i++)
        known += json_object_get(line, names[i]) != NULL;
    return known == json_object_size(line) ||
           cr_json_refuse(books->why, "it has a member that no export has");
}

bool cr_books_add(struct cr_books *books, const json_t *line)
{
    struct cr_tlog_leaf leaf;
    if (!has_known_members(books, line) ||
        !read_number(books, line, "commit_index", &leaf.commit_index) ||
        !read_number(books, line, "timestamp_ms", &leaf.timestamp_ms))
        return false;
    const bool is_added = json_object_get(line, "binary")
                              ? add_tx(books, line, &leaf)
                              : add_epoch_end(books, line, leaf.commit_index);
    return is_added && add_movements(books, json_object_get(line, "movements"));
}
