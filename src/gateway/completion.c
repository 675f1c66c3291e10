/* SPDX-License-Identifier: Apache-2.0 */
#include "gateway/completion.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "client/ask.h"
#include "client/fate.h"
#include "client/older.h"
#include "gateway/sequence.h"
#include "gateway/shared.h"
#include "os/clock.h"
#include "os/report.h"
#include "json/event_id.h"
#include "json/op.h"
#include "json/terms.h"
#include "json/tx.h"

enum {
    PAGE_ITEMS = 500,
    PAGE_BYTES_MAX = 16 << 20,
    MARKING_US = 10 * 1000 * 1000,
    PAUSE_US_MIN = 10 * 1000 * 1000,
    PAUSE_US_MAX = 1800 * 1000 * 1000,
};

/* ---- findings ---- */

/* The ledger has only the first half of a key. */
static struct cr_hash with_second_half(struct cr_hash key, uint8_t byte)
{
    memset(key.bytes + CR_TX_CLIENT_ID_BYTES, byte, CR_HASH_BYTES - CR_TX_CLIENT_ID_BYTES);
    return key;
}

const char *cr_completion_find(const struct cr_completion *c, const struct cr_hash *key,
                               json_t **finding)
{
    const struct cr_hash own = with_second_half(*key, 0xff);
    const char *fault = cr_journal_find_surely(c->journal, &own, finding);
    if (c->state == CR_JOURNAL_COMPLETE && json_object_get(*finding, "unconfirmed")) {
        json_decref(*finding); /* a true one would have been replaced */
        *finding = NULL;
    }
    return fault;
}

/* Several gateways may have signed for one key. `b` may be NULL. */
static bool says_more(const json_t *a, const json_t *b)
{
    if (!b || json_object_get(b, "unconfirmed")) return true;
    if (json_object_get(a, "unconfirmed")) return false;
    return cr_client_number(a, "era") != cr_client_number(b, "era") ||
           strcmp(cr_client_text(a, "state"), "final") == 0;
}

static json_t *finding_of(const struct cr_completion *c, const json_t *item)
{
    const json_t *terms = json_object_get(item, "terms");
    return json_pack("{s:O, s:O, s:O, s:O*, s:I, s:o*}", "id", json_object_get(item, "id"), "state",
                     json_object_get(item, "state"), "valid_until",
                     json_object_get(terms, "valid_until_commit"), "fuel",
                     json_object_get(terms, "fuel"), "era", (json_int_t)c->chain.era, "unconfirmed",
                     c->pass.is_unconfirmed ? json_true() : NULL);
}

/* Of the log, or of /contents. `bytes` has room for any transaction, or is NULL. */
static bool decode_signed(const json_t *contents, uint8_t *bytes, struct cr_tx *out)
{
    const json_t *hex = json_object_get(contents, "binary");
    size_t count = cr_min(json_string_length(hex) / 2, CR_TX_BYTES_MAX);
    char why[CR_JSON_WHY_BYTES];
    if (!bytes || (hex && !cr_json_read_hex(hex, bytes, count))) return false;
    if (!hex) count = cr_tx_json_read(json_object_get(contents, "transaction"), bytes, why);
    return cr_tx_decode(bytes, count, out) == CR_OK;
}

static bool is_shared(const json_t *item)
{
    uint8_t client_id[CR_TX_CLIENT_ID_BYTES];
    const json_t *hex = json_object_get(json_object_get(item, "terms"), "client_id");
    return cr_json_read_hex(hex, client_id, sizeof client_id) &&
           memcmp(client_id, cr_shared_client_id, sizeof client_id) == 0;
}

/* A shared transaction is stored together with all its keys. */
static bool is_missing_shared(const struct cr_completion *c, const json_t *item)
{
    struct cr_hash id;
    size_t count = CR_TX_BYTES_MAX;
    if (!is_shared(item) || !cr_json_read_hex(json_object_get(item, "id"), id.bytes, sizeof id))
        return false;
    const struct cr_hash key = cr_shared_bytes_key(c->journal, &id);
    return cr_journal_get(c->journal, &key, NULL, &count) != NULL || count == 0;
}

static const char *store_writes(struct cr_completion *c, const json_t *item, const struct cr_tx *tx,
                                const uint8_t *names)
{
    const char *fault = NULL;
    struct cr_op op;
    for (size_t i = 0, position = 0; i + 1 < tx->ops_count && !fault; i++) {
        CR_ASSERT(cr_tx_op_next(tx, &position, &op));
        const struct cr_hash request = cr_shared_request_of(&c->account, &op);
        struct cr_hash key = {{0}};
        memcpy(key.bytes, names + i * CR_TX_CLIENT_ID_BYTES, CR_TX_CLIENT_ID_BYTES);
        const struct cr_journal_row row = {with_second_half(key, 0xff), finding_of(c, item)};
        const bool is_whole =
            json_object_set_new(row.entry, "request", cr_json_id(&request)) == 0 &&
            json_object_set_new(row.entry, "operation", cr_json_number(i)) == 0;
        fault = is_whole ? cr_journal_merge(c->journal, &row, 1, says_more) : "out of memory";
        json_decref(row.entry);
    }
    if (fault || c->pass.is_unconfirmed) return fault;
    const struct cr_hash key = cr_shared_bytes_key(c->journal, &tx->id);
    c->mark.has_loss = true; /* only a gateway signs such transactions */
    fault = cr_mark_write(c->journal, &c->mark);
    /* The sequence does not have its place. */
    if (!fault) fault = cr_sequence_withhold(c->journal, &tx->id, c->chain.era + 1);
    return fault ? fault : cr_journal_put(c->journal, &key, cr_tx_bytes(tx), tx->bytes_count);
}

/* `contents` has the transaction of `item`. */
static const char *store_shared(struct cr_completion *c, const json_t *item, const json_t *contents)
{
    uint8_t *bytes = malloc(CR_TX_BYTES_MAX);
    struct cr_tx tx;
    const bool is_read =
        decode_signed(contents, bytes, &tx) && cr_journal_has_hash(item, "id", &tx.id);
    const uint8_t *names = is_read ? cr_shared_find_names(&tx) : NULL;
    const char *fault = is_read ? NULL : "the contents of a shared transaction cannot be read";
    c->pass.has_others = true;
    if (names) fault = cr_journal_begin_group(c->journal);
    if (names && !fault)
        fault = cr_journal_end_group(c->journal, store_writes(c, item, &tx, names));
    free(bytes);
    return fault;
}

/* row->entry stays NULL if the account has only received it, or the journal has its entry. */
static const char *make_row(const struct cr_completion *c, const json_t *item,
                            struct cr_journal_row *row)
{
    const json_t *client_id = json_object_get(json_object_get(item, "terms"), "client_id");
    struct cr_hash key = {{0}};
    json_t *entry;
    if (is_shared(item) || !cr_json_read_hex(client_id, key.bytes, CR_TX_CLIENT_ID_BYTES))
        return NULL;
    (void)cr_journal_find_from(c->journal, &key, &entry); /* damage concerns only its own key */
    const bool is_known = json_object_get(entry, "request") &&
                          json_equal(json_object_get(entry, "id"), json_object_get(item, "id"));
    json_decref(entry);
    if (is_known) return NULL;
    *row = (struct cr_journal_row){with_second_half(key, 0xff), finding_of(c, item)};
    return row->entry ? NULL : "out of memory";
}

static const char *store_findings(struct cr_completion *c, const json_t *items)
{
    struct cr_journal_row *rows = calloc(json_array_size(items) + 1, sizeof *rows);
    if (!rows) return "out of memory";
    const char *fault = NULL;
    size_t count = 0;
    for (size_t i = 0; i < json_array_size(items) && !fault; i++) {
        fault = make_row(c, json_array_get(items, i), &rows[count]);
        count += rows[count].entry != NULL;
    }
    if (!fault && count > 0) fault = cr_journal_merge(c->journal, rows, count, says_more);
    c->pass.has_findings |= count > 0;
    c->pass.has_others |= count > 0;
    while (count > 0)
        json_decref(rows[--count].entry);
    free(rows);
    return fault;
}

/* A transaction of the log, as the list would have it. NULL: it cannot be decoded. */
static json_t *item_of_logged(const json_t *logged)
{
    const char *state = strcmp(cr_client_result(logged), "ok") == 0 ? "final" : "rejected";
    uint8_t *bytes = malloc(CR_TX_BYTES_MAX);
    struct cr_tx tx;
    json_t *item = NULL;
    if (decode_signed(logged, bytes, &tx))
        item = json_pack("{s:o, s:s, s:o}", "id", cr_json_id(&tx.id), "state", state, "terms",
                         cr_json_terms(&tx));
    free(bytes);
    return item;
}

#define UNREADABLE_LOG "a transaction of the log cannot be read; upgrade the nodes and the gateway"

/* The log also has transactions that the ledger has refused, such as forged ones. */
static const char *add_logged(struct cr_completion *c, const json_t *logged, json_t *items)
{
    if (!cr_journal_has_hash(logged, "account", &c->account)) return NULL;
    json_t *item = item_of_logged(logged);
    if (json_array_append_new(items, item) != 0) return UNREADABLE_LOG;
    const char *result = cr_client_result(logged);
    const bool is_executed = strcmp(result, "ok") == 0 || strcmp(result, "voided") == 0;
    return is_executed && is_missing_shared(c, item) ? store_shared(c, item, logged) : NULL;
}

static const char *store_logged_findings(struct cr_completion *c, const json_t *commits)
{
    json_t *items = json_array();
    const char *fault = NULL;
    for (size_t i = 0; i < json_array_size(commits) && !fault; i++) {
        const json_t *list = json_object_get(json_array_get(commits, i), "transaction_list");
        if (!list) fault = UNREADABLE_LOG;
        for (size_t k = 0; k < json_array_size(list) && !fault; k++)
            fault = add_logged(c, json_array_get(list, k), items);
    }
    if (!fault) fault = store_findings(c, items);
    json_decref(items);
    return fault;
}

/* ---- a pass ---- */

static void fail_pass(struct cr_completion *c, const char *why)
{
    (void)snprintf(c->why, sizeof c->why, "the journal cannot be completed: %.300s", why);
}

static void ask(struct cr_completion *c, const char *path,
                void (*on_answer)(struct cr_completion *, const struct cr_call *, const json_t *))
{
    const struct cr_question question = {
        .request = {
            .method = "GET", .path = path, .wait_seconds = 1, .reply_bytes_max = PAGE_BYTES_MAX}};
    c->on_answer = on_answer;
    c->call = cr_ask(c->client, &question);
    if (!c->call) fail_pass(c, "out of memory");
}

static bool has_gap(const struct cr_completion *c)
{
    return c->pass.gap_last > c->accepted_gap;
}

/* Findings alone are no sign: before a first start, other programs may have used the account. */
static bool has_sign_of_loss(const struct cr_completion *c)
{
    return c->mark.has_loss || (c->pass.had_mark && c->pass.has_findings);
}

static enum cr_completeness judge_pass(const struct cr_completion *c)
{
    if (has_gap(c) && (c->pass.is_strict || has_sign_of_loss(c))) return CR_JOURNAL_HAS_GAP;
    return c->pass.is_unconfirmed ? CR_JOURNAL_UNCONFIRMED : CR_JOURNAL_COMPLETE;
}

/* The advice names the present, because the nodes go on pruning until it is followed. */
static void explain_gap(struct cr_completion *c)
{
    (void)snprintf(
        c->why, sizeof c->why,
        "the nodes have pruned commits %" PRIu64 " to %" PRIu64
        ", which may contain idempotency keys that are missing in the journal. Start the gateway "
        "with its newest journal, or once with an archive node as its only --api. If no caller can "
        "repeat such a key, as at a first start, add --accept-gap %" PRIu64,
        c->pass.gap_first, c->pass.gap_last, c->chain.commit_index);
}

static void pass_gap(struct cr_completion *c)
{
    c->mark.unchecked = c->pass.gap_last;
    cr_report(CR_LOG_LEVEL_WARN, "gateway", "journal-unchecked",
              "first_commit=%" PRIu64 " last_commit=%" PRIu64
              " text=\"the nodes have pruned these commits. If this journal replaces a lost one, "
              "their keys can execute again; see docs/guides/gateway.md\"",
              c->pass.gap_first, c->pass.gap_last);
}

static void settle_pass(struct cr_completion *c)
{
    const enum cr_completeness state = judge_pass(c);
    c->pause_us = cr_min(2 * cr_max(c->pause_us, PAUSE_US_MIN), PAUSE_US_MAX);
    if (state == CR_JOURNAL_HAS_GAP) explain_gap(c);
    if (state == c->state) return;
    c->state = state;
    if (state != CR_JOURNAL_HAS_GAP && has_gap(c)) pass_gap(c);
    if (state == CR_JOURNAL_COMPLETE) {
        if (c->mark.has_loss) cr_stamp_clear(c->stamp);
        c->mark.has_loss = false;
        if (c->mark.unchecked <= c->accepted_gap) c->mark.unchecked = 0;
        cr_report(CR_LOG_LEVEL_INFO, "gateway", "journal-completed", "after_commit=%" PRIu64,
                  c->mark.commit);
    } else {
        cr_report(CR_LOG_LEVEL_WARN, "gateway", "journal-incomplete", "text=\"%s\"",
                  state == CR_JOURNAL_HAS_GAP
                      ? c->why
                      : "too few nodes confirm the transactions of the account");
    }
}

static const char *note_loss(struct cr_completion *c)
{
    c->mark.has_loss = true;
    return cr_mark_write(c->journal, &c->mark);
}

/* After a kill, the mark of a whole journal can be older than its last shared transaction. */
static const char *judge_manifest(struct cr_completion *c, const json_t *record)
{
    const uint64_t version = cr_client_number(record, "version");
    struct cr_sequence sequence;
    struct cr_open_list open;
    if (!cr_journal_has_hash(record, "owner", &c->account) || version < c->pass.gap_first ||
        version > c->pass.gap_last || version <= c->accepted_gap)
        return NULL;
    const char *fault = cr_sequence_read(c->journal, &sequence);
    if (!fault) fault = cr_open_list_read(c->journal, &(struct cr_open_list){0}, &open);
    return fault || open.count > 0 || version <= sequence.reach ? fault : note_loss(c);
}

static void take_manifest(struct cr_completion *c, const struct cr_call *call, const json_t *record)
{
    const char *fault = NULL;
    if (cr_call_status(call) == 200)
        fault = judge_manifest(c, record);
    else if (strcmp(cr_client_result(record), "no-such-key") != 0)
        fault = cr_call_error(call);
    if (fault)
        fail_pass(c, fault);
    else
        settle_pass(c);
}

/* The manifest of the last shared transaction is in the state, so it outlasts its commit. */
static void ask_for_manifest(struct cr_completion *c)
{
    char account[2 * CR_HASH_BYTES + 1], path[96];
    cr_hex_encode(c->account.bytes, CR_HASH_BYTES, account);
    (void)snprintf(path, sizeof path, "/v1/state/" CR_MANIFEST_PREFIX "%s", account);
    ask(c, path, take_manifest);
}

/* A gateway that has run with a complete journal, and has seen no other one serve its account,
 * trusts that journal like one that has had a request. */
static bool has_watched_gap(const struct cr_completion *c)
{
    return c->has_rested && !c->has_seen_others;
}

/* Nodes without this route have protocol 1. */
static void take_protocol(struct cr_completion *c, const struct cr_call *call, const json_t *answer)
{
    const uint32_t protocol = (uint32_t)cr_client_number(answer, "protocol");
    c->pass.is_strict = cr_older_is_strict(CR_STRICT_JOURNAL_GAP, protocol) && !has_watched_gap(c);
    if (cr_call_status(call) != 200 && cr_call_status(call) != 404)
        fail_pass(c, cr_call_error(call));
    else if (c->pass.is_strict)
        settle_pass(c);
    else
        ask_for_manifest(c);
}

static void end_pass(struct cr_completion *c)
{
    if (has_gap(c) && judge_pass(c) != CR_JOURNAL_HAS_GAP)
        ask(c, "/v1/protocol", take_protocol);
    else
        settle_pass(c);
}

/* ---- the log, for what the nodes do not list ---- */

static void read_log_from(struct cr_completion *c, struct cr_place from);

static void skip_gap(struct cr_completion *c, uint64_t first_kept)
{
    const uint64_t commit = c->pass.cursor.commit;
    if (first_kept <= commit || commit > c->chain.commit_index) {
        fail_pass(c, "a node does not say where its log begins");
        return;
    }
    if (c->pass.gap_first == 0) c->pass.gap_first = commit;
    c->pass.gap_last = cr_min(cr_min(first_kept, c->pass.listed_from) - 1, c->chain.commit_index);
    read_log_from(c, (struct cr_place){c->pass.gap_last + 1, 0});
}

/* A log can be long, so the next pass goes on from here. */
static void mark_progress(struct cr_completion *c, uint64_t commit)
{
    if (has_gap(c) || c->pass.is_unconfirmed) return;
    c->mark.in_use = commit;
    (void)cr_mark_write(c->journal, &c->mark);
}

static void take_log(struct cr_completion *c, const struct cr_call *call, const json_t *page)
{
    if (strcmp(cr_client_result(page), "pruned") == 0) {
        skip_gap(c, cr_client_number(page, "first_commit"));
        return;
    }
    /* One node must not fill what the others have pruned. */
    if (c->pass.listed_from < UINT64_MAX && call->is_unconfirmed) {
        skip_gap(c, c->pass.listed_from);
        return;
    }
    const json_t *commits = json_object_get(page, "commits");
    const json_t *last = json_array_get(commits, json_array_size(commits) - 1);
    const struct cr_place next = {cr_client_number(page, "next"),
                                  (uint32_t)cr_client_number(page, "next_position")};
    const uint64_t reached = last ? cr_client_number(last, "index") : c->pass.cursor.commit - 1;
    /* A liar can make a status somewhat old, so its commit alone is not the end. */
    const bool is_recent =
        next.commit == 0 ||
        (next.position == 0 && cr_client_number(last, "timestamp_ms") >= c->pass.begun_ms);
    const char *fault =
        cr_call_status(call) == 200 ? store_logged_findings(c, commits) : cr_call_error(call);
    if (fault) {
        fail_pass(c, fault);
    } else if (reached >= c->chain.commit_index && is_recent) {
        end_pass(c);
    } else if (!cr_place_is_before(c->pass.cursor, next)) {
        fail_pass(c, "the log of the nodes ends before the present");
    } else {
        mark_progress(c, next.commit - 1);
        read_log_from(c, next);
    }
}

/* Older nodes agree only on a page that ends at a commit which they all have. */
static void read_log_from(struct cr_completion *c, struct cr_place from)
{
    if (from.commit >= c->pass.listed_from) {
        end_pass(c);
        return;
    }
    char path[128];
    const uint64_t last =
        cr_max(from.commit, cr_min(c->chain.commit_index, c->pass.listed_from - 1));
    (void)snprintf(path, sizeof path,
                   "/v1/commits?transactions=1&from=%" PRIu64 "&position=%" PRIu32
                   "&limit=%" PRIu64,
                   from.commit, from.position, cr_min(last - from.commit + 1, PAGE_ITEMS));
    c->pass.cursor = from;
    ask(c, path, take_log);
}

/* An account has done nothing before it was registered. Without that word, more is read. */
static void take_account(struct cr_completion *c, const struct cr_call *call, const json_t *account)
{
    uint64_t from = c->mark.in_use + 1;
    if (cr_call_status(call) == 200)
        from = cr_max(from, cr_client_number(account, "registered_at"));
    if (strcmp(cr_client_result(account), "unknown-account") == 0 &&
        strcmp(cr_client_text(account, "outcome"), "definite") == 0)
        from = cr_max(from, c->chain.commit_index);
    read_log_from(c, (struct cr_place){from, 0});
}

static void ask_for_account(struct cr_completion *c)
{
    char account[2 * CR_HASH_BYTES + 1], path[96];
    cr_hex_encode(c->account.bytes, CR_HASH_BYTES, account);
    (void)snprintf(path, sizeof path, "/v1/accounts/%s", account);
    ask(c, path, take_account);
}

static void take_kept_commit(struct cr_completion *c, const struct cr_call *call,
                             const json_t *problem)
{
    (void)call;
    const uint64_t kept = cr_client_number(problem, "kept_commit");
    c->mark.era = c->chain.era;
    /* The next commit is the recovery itself, which has no transactions. */
    if (c->mark.in_use >= kept) c->mark.in_use = kept > 0 ? kept + 1 : 0;
    ask_for_account(c);
}

static void turn_to_log(struct cr_completion *c, uint64_t listed_from)
{
    char path[CR_KEPT_PATH_BYTES];
    c->pass.listed_from = listed_from;
    if (c->mark.era == c->chain.era)
        ask_for_account(c);
    else
        ask(c, cr_fate_kept_path(c->mark.era, path), take_kept_commit);
}

/* ---- the list ---- */

static void read_list_before(struct cr_completion *c, struct cr_place before);

static void store_page(struct cr_completion *c, const json_t *page)
{
    const char *text = cr_client_text(page, "next");
    const uint64_t first_commit = cr_client_number(page, "first_commit");
    struct cr_event_id next = {0};
    const bool is_in_order = !text[0] || (cr_event_id_read(text, strlen(text), &next) &&
                                          cr_place_is_before(next.place, c->pass.cursor));
    const char *fault = is_in_order ? NULL : "a node has sent a page out of order";
    if (!fault) fault = store_findings(c, json_object_get(page, "transactions"));
    if (fault)
        fail_pass(c, fault);
    else if (next.place.commit > c->mark.commit)
        read_list_before(c, next.place);
    else if (first_commit > 0 && first_commit - 1 > cr_max(c->mark.commit, c->accepted_gap))
        turn_to_log(c, first_commit);
    else
        end_pass(c);
}

static const json_t *current_item(const struct cr_completion *c)
{
    return json_array_get(json_object_get(c->pass.page, "transactions"), c->pass.item);
}

static void take_contents(struct cr_completion *c, const struct cr_call *call,
                          const json_t *answer);

/* Only the contents of a shared transaction have its keys. */
static void read_next_contents(struct cr_completion *c)
{
    char path[128];
    while (current_item(c) && !is_missing_shared(c, current_item(c)))
        c->pass.item++;
    if (!current_item(c)) {
        store_page(c, c->pass.page);
        return;
    }
    (void)snprintf(path, sizeof path, "/v1/transactions/%s/contents",
                   cr_client_text(current_item(c), "id"));
    ask(c, path, take_contents);
}

static void take_contents(struct cr_completion *c, const struct cr_call *call, const json_t *answer)
{
    const char *fault = cr_call_status(call) == 200 ? store_shared(c, current_item(c), answer)
                                                    : cr_call_error(call);
    c->pass.item++;
    if (fault)
        fail_pass(c, fault);
    else
        read_next_contents(c);
}

static void take_list(struct cr_completion *c, const struct cr_call *call, const json_t *page)
{
    const char *problem = cr_client_result(page);
    json_decref(c->pass.page);
    c->pass.page = json_deep_copy(page);
    c->pass.item = 0;
    if (strcmp(problem, "not-indexed") == 0 || strcmp(problem, "malformed") == 0) /* older nodes */
        turn_to_log(c, UINT64_MAX);
    else if (cr_call_status(call) != 200)
        fail_pass(c, cr_call_error(call));
    else if (!c->pass.page)
        fail_pass(c, "out of memory");
    else
        read_next_contents(c);
}

static void read_list_before(struct cr_completion *c, struct cr_place before)
{
    char account[2 * CR_HASH_BYTES + 1], cursor[48] = "", path[192];
    cr_hex_encode(c->account.bytes, CR_HASH_BYTES, account);
    if (before.commit < UINT64_MAX)
        (void)snprintf(cursor, sizeof cursor, "&cursor=%" PRIu64 ".%" PRIu32, before.commit,
                       before.position);
    (void)snprintf(path, sizeof path, "/v1/accounts/%s/transactions?terms=1&limit=%d%s", account,
                   PAGE_ITEMS, cursor);
    c->pass.cursor = before;
    ask(c, path, take_list);
}

static void begin_pass(struct cr_completion *c, const struct cr_client_chain *chain)
{
    const char *fault = cr_mark_read(c->journal, &c->mark);
    if (!fault && cr_stamp_shows_loss(c->stamp, &chain->genesis_id, c->packs)) fault = note_loss(c);
    c->chain = *chain;
    json_decref(c->pass.page);
    const bool has_context = c->client->pool.context != CR_CONTEXT_NONE;
    c->pass = (struct cr_completion_pass){.begun_ms = cr_wall_ms(),
                                          .is_strict = has_context && !has_watched_gap(c),
                                          .had_mark = c->mark.commit > 0};
    if (c->mark.era != chain->era) c->mark.commit = 0; /* a recovery uses the numbers again */
    if (fault)
        fail_pass(c, fault);
    else
        read_list_before(c, (struct cr_place){.commit = UINT64_MAX});
}

/* ---- the mark of a complete journal. If it is not written, the next start reads more ---- */

static void write_mark(void *context)
{
    const struct cr_completion *c = context;
    (void)cr_mark_write(c->journal, &c->mark);
}

static void take_idle_status(struct cr_completion *c, const struct cr_call *call,
                             const json_t *status)
{
    struct cr_client_chain chain;
    if (call->is_unconfirmed || !cr_client_chain_read(status, &chain)) return;
    if (!cr_hash_equal(&chain.genesis_id, &c->chain.genesis_id) || chain.era != c->mark.era) return;
    c->mark.in_use = cr_max(c->mark.in_use, chain.commit_index);
    write_mark(c);
}

/* Otherwise the nodes would prune past the mark of a gateway that gets no requests. */
static void on_idle(void *context)
{
    struct cr_completion *c = context;
    struct cr_loop *loop = &c->client->pool.loop;
    cr_timer_set(loop, &c->idling, loop->now_us + CR_IDLING_US);
    if (c->call || c->state != CR_JOURNAL_COMPLETE) return;
    c->on_answer = take_idle_status;
    c->call = cr_ask(c->client, &cr_status_question);
}

static void move_mark(struct cr_completion *c, const struct cr_client_chain *chain)
{
    struct cr_loop *loop = &c->client->pool.loop;
    c->chain = *chain;
    c->mark.era = chain->era;
    c->mark.commit = c->mark.in_use = chain->commit_index;
    if (c->marking.at_us == 0) {
        c->marking = (struct cr_timer){.fire = write_mark, .context = c};
        cr_timer_set(loop, &c->marking, loop->now_us + MARKING_US);
    }
    if (c->idling.at_us == 0) {
        c->idling = (struct cr_timer){.fire = on_idle, .context = c};
        cr_timer_set(loop, &c->idling, loop->now_us + CR_IDLING_US);
    }
}

/* ---- what its owner calls ---- */

void cr_completion_take_answer(struct cr_completion *c)
{
    struct cr_call *call = c->call;
    json_t *answer = call->err == CR_OK ? cr_call_parse(&call->reply) : NULL;
    c->call = NULL;
    c->retry_at_us = c->client->pool.loop.now_us + cr_max(c->pause_us, PAUSE_US_MIN);
    c->pass.is_unconfirmed |= call->warning[0] != 0;
    c->on_answer(c, call, answer);
    json_decref(answer);
    cr_call_free(call);
}

void cr_completion_note(struct cr_completion *c, const struct cr_client_chain *chain,
                        bool is_confirmed)
{
    const bool is_due =
        c->state == CR_JOURNAL_UNCHECKED || c->client->pool.loop.now_us >= c->retry_at_us;
    if (c->state == CR_JOURNAL_COMPLETE) {
        if (is_confirmed) move_mark(c, chain);
    } else if (!c->call && is_due) {
        begin_pass(c, chain);
    }
}

void cr_completion_rest(struct cr_completion *c)
{
    if (c->state == CR_JOURNAL_HAS_GAP) return;
    c->has_seen_others |= c->pass.had_mark && c->pass.has_others;
    if (c->state == CR_JOURNAL_COMPLETE) {
        c->has_rested = true;
        c->mark.era = c->chain.era;
        c->mark.commit = c->mark.in_use = c->chain.commit_index;
        write_mark(c);
    }
    c->state = CR_JOURNAL_UNCHECKED;
    c->pause_us = 0;
}

bool cr_completion_reopen_gap(struct cr_completion *c)
{
    if (c->state != CR_JOURNAL_COMPLETE || c->mark.unchecked == 0) return false;
    const struct cr_mark mark = {.era = c->mark.era, .has_loss = true};
    if (cr_mark_write(c->journal, &mark) != NULL) return false;
    cr_call_free(c->call);
    c->call = NULL;
    c->state = CR_JOURNAL_UNCHECKED;
    begin_pass(c, &c->chain);
    return true;
}

void cr_completion_close(struct cr_completion *c)
{
    json_decref(c->pass.page);
    cr_call_free(c->call);
    cr_stamp_close(c->stamp);
    cr_timer_stop(&c->client->pool.loop, &c->idling);
    if (c->marking.at_us == 0) return;
    cr_timer_stop(&c->client->pool.loop, &c->marking);
    write_mark(c);
}
