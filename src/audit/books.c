/* SPDX-License-Identifier: Apache-2.0 */
#include "audit/books.h"

#include <stdckdint.h>

#include "audit/anchor.h"
#include "crypto/hash.h"
#include "ledger/ledger.h"
#include "wire/applied.h"
#include "json/movements.h"
#include "json/op.h"

static uint64_t get_sum(const json_t *sums, const struct cr_hash *account)
{
    char id[2 * CR_HASH_BYTES + 1];
    cr_hex_encode(account->bytes, CR_HASH_BYTES, id);
    return (uint64_t)json_integer_value(json_object_get(sums, id));
}

static void add_to_sum(json_t *sums, const struct cr_hash *account, uint64_t change)
{
    char id[2 * CR_HASH_BYTES + 1];
    const uint64_t sum = get_sum(sums, account) + change;
    cr_hex_encode(account->bytes, CR_HASH_BYTES, id);
    json_object_set_new(sums, id, json_integer((json_int_t)sum));
}

int64_t cr_books_balance(const struct cr_books *books, const struct cr_hash *account)
{
    return (int64_t)get_sum(books->balances, account);
}

void cr_books_change(struct cr_books *books, const struct cr_hash *account, uint64_t change)
{
    int64_t sum;
    if (ckd_add(&sum, cr_books_balance(books, account), (int64_t)change))
        add_to_sum(books->wraps_of, account, (int64_t)change > 0 ? 1 : UINT64_MAX);
    add_to_sum(books->balances, account, change);
}

static uint64_t take_sum(json_t *sums, const struct cr_hash *account)
{
    const uint64_t sum = get_sum(sums, account);
    add_to_sum(sums, account, -sum);
    return sum;
}

bool cr_books_take_wrap(struct cr_books *books, const struct cr_hash *account)
{
    return take_sum(books->wraps_of, account) != 0;
}

uint64_t cr_books_take_unproven(struct cr_books *books, const struct cr_hash *account)
{
    return take_sum(books->unproven_of, account);
}

void cr_books_begin(struct cr_books *books, const struct cr_genesis *genesis, uint64_t unlogged)
{
    const struct cr_settings settings = cr_settings_of_genesis(genesis);
    memset(books, 0, offsetof(struct cr_books, tx));
    books->unlogged = unlogged;
    books->first_protocol = genesis->protocol;
    if (!cr_protocol_has(genesis->protocol, CR_FEATURE_CONTRACTS))
        books->unnoted_until = UINT64_MAX;
    books->tariffs.may_have_economy = settings.economy != 0;
    cr_tariffs_add(&books->tariffs, cr_tariff_of(&settings), cr_tariff_of(&settings));
    books->balances = json_object();
    books->unproven_of = json_object();
    books->wraps_of = json_object();
    books->signers = json_object();
    for (uint32_t i = 0; i < genesis->accounts_count; i++) {
        const struct cr_hash account = cr_public_key_account(&genesis->accounts[i].key);
        cr_books_change(books, &account, genesis->accounts[i].balance);
        cr_signers_add(books->signers, &genesis->accounts[i].key);
    }
}

void cr_books_end(struct cr_books *books)
{
    json_decref(books->balances);
    json_decref(books->unproven_of);
    json_decref(books->wraps_of);
    json_decref(books->signers);
    books->balances = books->unproven_of = books->wraps_of = books->signers = NULL;
}

static bool read_movements(struct cr_books *books, const json_t *list, struct cr_books_line *line)
{
    if (list && (!json_is_array(list) || json_array_size(list) > CR_MOVEMENTS_MAX))
        return cr_json_refuse(books->why, "\"movements\" is no list, or too long");
    for (line->count = 0; line->count < json_array_size(list); line->count++) {
        const json_t *json = json_array_get(list, line->count);
        if (json_object_size(json) != 3 ||
            !cr_json_read_movement(json, &line->movements[line->count]))
            return cr_json_refuse(books->why, "one of its \"movements\" is malformed");
    }
    return true;
}

/* `tx` is NULL for the end of an epoch. */
static bool add_movements(struct cr_books *books, const json_t *list, const struct cr_tx *tx,
                          const uint8_t *results)
{
    struct cr_books_line *line = &(struct cr_books_line){.tx = tx, .results = results};
    if (tx != NULL) line->algs = cr_signers_algs(books->signers, &tx->account);
    if (!books->may_execute) line->algs &= ~(uint32_t)CR_ALGS_UNSIGNED;
    books->may_execute = cr_causes_may_execute(line);
    if (!read_movements(books, list, line)) return false;
    if (line->count > 0) books->unnoted_until = 0;
    if (books->commit > books->unchecked_until &&
        !cr_causes_check(line, &books->tariffs, books->first_protocol, books->why)) {
        books->has_wrong_movements = books->commit > books->unnoted_until;
        if (books->has_wrong_movements) return false;
        books->unnoted++;
    }
    for (uint32_t i = 0; i < line->count; i++) {
        const struct cr_movement *movement = &line->movements[i];
        books->recomputed += line->is_recomputed[i];
        books->unproven += !line->is_recomputed[i];
        if (cr_movement_change(movement) == 0) continue;
        cr_books_change(books, &movement->account, (uint64_t)cr_movement_change(movement));
        if (!line->is_recomputed[i]) add_to_sum(books->unproven_of, &movement->account, 1);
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
    if (commit > cr_max(books->commit, books->same_fees_until))
        cr_tariffs_begin_commit(&books->tariffs);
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

static void add_operations(struct cr_books *books, const struct cr_tx *tx, const uint8_t *results,
                           struct cr_trace trace)
{
    struct cr_applied applied;
    for (cr_applied_begin(&applied, tx, results, trace); cr_applied_next(&applied);) {
        if (applied.op.type == CR_OP_SETTINGS && books->unlogged == 0) /* else it is not proven */
            cr_tariffs_change(&books->tariffs, &applied.op);
        cr_signers_follow(books->signers, &applied.op);
        if (applied.op.type != CR_OP_TRANSFER) continue;
        cr_books_change(books, &applied.account, -applied.op.amount);
        cr_books_change(books, &applied.op.to, applied.op.amount);
    }
}

void cr_books_take_anchor(struct cr_books *books, const json_t *line)
{
    struct cr_tlog anchor;
    CR_ASSERT(!books->has_tx);
    if (cr_anchor_read(json_object_get(line, "anchor"), &anchor)) books->log = anchor;
    if (books->log.size > 0) json_object_clear(books->signers); /* keys may have changed since */
}

static bool check_anchor(struct cr_books *books, const json_t *json)
{
    struct cr_tlog anchor;
    if (json == NULL) return true;
    if (!cr_anchor_read(json, &anchor))
        return cr_json_refuse(books->why, "its anchor is malformed");
    const struct cr_hash given = cr_tlog_root(&anchor), root = cr_tlog_root(&books->log);
    if (anchor.size == books->log.size && cr_hash_equal(&given, &root)) return true;
    if (books->has_tx)
        return cr_json_refuse(books->why, "it does not continue the lines before it");
    return cr_json_refuse(books->why, "the export leaves out earlier commits; use --period");
}

/* No digest covers a signature, and without it a transaction would pay like a proposal. */
static bool check_signed(struct cr_books *books, const struct cr_tx *tx, uint64_t commit)
{
    return tx->signature != NULL || (books->may_execute && commit == books->commit) ||
           cr_json_refuse(books->why, "it has no signature, and follows no approval");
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
        !check_anchor(books, json_object_get(line, "anchor")) ||
        !check_signed(books, &tx, leaf->commit_index) ||
        !move_to(books, leaf->commit_index, position) ||
        !add_movements(books, json_object_get(line, "movements"), &tx, results))
        return false;
    books->has_tx = true;
    add_operations(books, &tx, results, trace);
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

/* The mark of unconfirmed history does not count, because no line is taken on trust. */
static size_t count_members(const json_t *line)
{
    return json_object_size(line) - json_is_true(json_object_get(line, "unconfirmed"));
}

/* Anything but these three members would be unproven text that looks like a transaction. */
static bool add_epoch_end(struct cr_books *books, const json_t *line, uint64_t commit)
{
    if (count_members(line) != 3 || !json_object_get(line, "movements"))
        return cr_json_refuse(books->why, "it has no \"binary\", and is not the end of an epoch");
    return move_to(books, commit, UINT64_MAX) &&
           add_movements(books, json_object_get(line, "movements"), NULL, NULL);
}

static bool has_known_members(struct cr_books *books, const json_t *line)
{
    static const char *const names[] = {"commit_index", "position", "timestamp_ms", "id",
                                        "account",      "result",   "results",      "operations",
                                        "movements",    "binary",   "trace",        "anchor"};
    size_t known = 0;
    for (size_t i = 0; i < CR_COUNT_OF(names); i++)
        known += json_object_get(line, names[i]) != NULL;
    return known == count_members(line) ||
           cr_json_refuse(books->why, "it has a JSON member that exports never contain");
}

/* Only its neighbours prove the time of the end of an epoch. In protocol 1, time can go back. */
static bool move_time_to(struct cr_books *books, uint64_t timestamp_ms)
{
    if (timestamp_ms < books->timestamp_ms)
        return cr_json_refuse(books->why, "its time is before that of an earlier line or receipt");
    books->timestamp_ms = timestamp_ms;
    return true;
}

bool cr_books_add(struct cr_books *books, const json_t *line)
{
    struct cr_tlog_leaf leaf;
    if (!has_known_members(books, line) ||
        !read_number(books, line, "commit_index", &leaf.commit_index) ||
        !read_number(books, line, "timestamp_ms", &leaf.timestamp_ms))
        return false;
    const bool is_unlogged = books->unlogged > 0;
    const bool is_added = json_object_get(line, "binary")
                              ? add_tx(books, line, &leaf)
                              : add_epoch_end(books, line, leaf.commit_index);
    return is_added && (is_unlogged || move_time_to(books, leaf.timestamp_ms));
}
