/* SPDX-License-Identifier: Apache-2.0 */
/* statement.c: the postings of one account in a period, with their balances. A balance of the past
 * is that of the state, less all changes since (docs/spec/balances.md). */
#include <inttypes.h>
#include <stdlib.h>

#include "api/search.h"
#include "ledger/contracts/writers.h"
#include "store/index/money.h"
#include "json/movements.h"

#define COMMIT_MAX (INT64_MAX >> 28)

/* All that a page keeps from one turn to the next. */
struct statement {
    struct cr_hash account;
    uint64_t from_ms, to_ms;
    uint64_t first, last; /* commits */
    bool has_cursor, is_begun, is_open;
    struct cr_place next;
    uint64_t shown; /* of the account's postings at `next` */
    uint64_t opening, closing;
    uint64_t balance; /* before all postings at `next` */
};

/* ---- the request ---- */

/* FIRST.LAST.SHOWN.COMMIT.POSITION */
static bool read_cursor(struct cr_param rest, struct statement *s)
{
    uint64_t *const numbers[] = {&s->first, &s->last, &s->shown};
    for (size_t i = 0; i < CR_COUNT_OF(numbers); i++) {
        struct cr_param part;
        if (!cr_param_part(&rest.text, &rest.count, &part.text, &part.count) ||
            !cr_param_number(part.text, part.count, COMMIT_MAX, numbers[i]))
            return false;
    }
    return cr_param_place(&rest, &s->next) && s->first <= s->next.commit &&
           s->next.commit <= s->last;
}

static bool read_params(struct cr_request *request, struct statement *s, uint64_t *limit)
{
    struct cr_param params[] = {{.name = "from_ms"}, {.name = "to_ms"}, {.name = "from"},
                                {.name = "to"},      {.name = "limit"}, {.name = "cursor"}};
    uint64_t *const bounds[] = {&s->from_ms, &s->to_ms, &s->first, &s->last};
    if (!cr_request_params(request, params, CR_COUNT_OF(params)) ||
        !cr_param_limit(&params[4], limit))
        return false;
    s->has_cursor = params[5].text != NULL;
    for (size_t i = 0; i < CR_COUNT_OF(bounds); i++) {
        if (params[i].text == NULL) continue;
        if (s->has_cursor ||
            !cr_param_number(params[i].text, params[i].count, INT64_MAX, bounds[i]))
            return false;
    }
    return (!s->has_cursor || read_cursor(params[5], s)) && s->first > 0 && s->first <= s->last &&
           s->from_ms <= s->to_ms;
}

/* ---- the period ---- */

/* The last commit that is earlier than `ms`, or the floor. Time never decreases. */
static bool find_commit_before(struct cr_search *search, uint64_t ms, uint64_t *out)
{
    uint64_t late = search->newest + 1, found_ms;
    for (*out = search->floor; *out + 1 < late;) {
        const uint64_t middle = *out + (late - *out) / 2;
        if (!cr_commit_time(search->request, search->reader, middle, &found_ms)) return false;
        if (found_ms < ms)
            *out = middle;
        else
            late = middle;
    }
    return true;
}

/* Turns times into commits. A period without a commit has first = last + 1. A time before the
 * oldest commit that is kept may be that of a pruned one, so it leads to commit 1. */
static bool find_period(struct cr_search *search, struct statement *s)
{
    uint64_t before = 0, last = search->newest;
    if (s->from_ms > 0 && !find_commit_before(search, s->from_ms, &before)) return false;
    if (s->to_ms < INT64_MAX && !find_commit_before(search, s->to_ms + 1, &last)) return false;
    s->is_open = last == search->newest && s->last > last;
    s->last = cr_min(s->last, last);
    if (before > search->floor) s->first = cr_max(s->first, before + 1);
    s->first = cr_min(s->first, s->last + 1);
    s->next = (struct cr_place){s->first, 0};
    return true;
}

/* ---- balances ---- */

/* An account in the snapshot, which may be newer than the commit of the answer. */
struct holding {
    uint64_t commit;
    struct cr_account account;
};

static enum cr_err find_balance(struct cr_search *search, const struct statement *s,
                                const struct holding *now, struct cr_place before, uint64_t *out)
{
    const enum cr_err err = cr_money_change(search->index, &s->account, before, now->commit, out);
    *out = now->account.balance - *out;
    return err;
}

static uint64_t genesis_balance(const struct cr_genesis *genesis, const struct cr_hash *account)
{
    for (uint32_t i = 0; i < genesis->accounts_count; i++) {
        const struct cr_hash id = cr_public_key_account(&genesis->accounts[i].key);
        if (cr_hash_equal(&id, account)) return genesis->accounts[i].balance;
    }
    return 0;
}

/* Version 0.3.0 does not know protocol 3, with which the state begins to keep writers. */
static bool may_be_unnoted(struct cr_search *search, uint64_t commit)
{
    const struct cr_genesis *genesis = search->request->api->config.backend.genesis;
    const struct cr_state *state = cr_state_reader_state(search->reader);
    if (cr_writers_are_kept(genesis, state, commit)) return false;
    const struct cr_settings settings = cr_settings_running(genesis, state);
    return cr_money_extent_of(search->index).first_movement > 0 ||
           settings.fee_transaction + settings.fee_operation + settings.fee_kib > 0;
}

/* Version 0.3.0 has noted no movements. So a period that begins before the first one is complete
 * only if the postings lead back to the balance with which the account began. */
static enum cr_err check_origin(struct cr_search *search, const struct statement *s,
                                const struct holding *now)
{
    const uint64_t noted = cr_money_extent_of(search->index).first_movement;
    const uint64_t born = now->account.registered_at;
    const struct cr_genesis *genesis = search->request->api->config.backend.genesis;
    if (noted > 0 && noted <= s->first) return CR_OK;
    if (cr_max(born, 1) > search->floor) {
        uint64_t balance;
        const enum cr_err err =
            find_balance(search, s, now, (struct cr_place){search->floor + 1, 0}, &balance);
        if (err != CR_OK || balance == (born == 0 ? genesis_balance(genesis, &s->account) : 0))
            return err;
    } else if (!may_be_unnoted(search, s->first)) {
        return CR_OK;
    }
    search->floor = cr_max(search->floor, noted > 0 ? noted - 1 : now->commit);
    return s->first > search->floor ? CR_OK : CR_ERR_TRUNCATED;
}

static enum cr_err begin_page(struct cr_search *search, struct statement *s)
{
    struct cr_ledger_head head = {0};
    (void)cr_state_reader_head(search->reader, &head);
    struct holding now = {.commit = head.index};
    if (!cr_ledger_find_account(cr_state_reader_state(search->reader), &s->account, &now.account) ||
        now.account.registered_at > search->newest)
        return CR_ERR_NOT_FOUND;
    if (cr_money_extent_of(search->index).newest < now.commit) return CR_ERR_BUSY;
    if (search->newest < search->floor) return CR_ERR_TRUNCATED;
    if (!s->has_cursor && !find_period(search, s)) return CR_ERR_UNAVAILABLE;
    if (s->first <= search->floor) return CR_ERR_TRUNCATED;
    enum cr_err err = check_origin(search, s, &now);
    if (err == CR_OK)
        err = find_balance(search, s, &now, (struct cr_place){s->first, 0}, &s->opening);
    if (err == CR_OK)
        err = find_balance(search, s, &now, (struct cr_place){s->last + 1, 0}, &s->closing);
    s->balance = s->opening;
    if (err == CR_OK && s->has_cursor) err = find_balance(search, s, &now, s->next, &s->balance);
    s->is_begun = true;
    return err == CR_OK && cr_max(s->opening, s->closing) > INT64_MAX ? CR_ERR_UNAVAILABLE : err;
}

/* ---- rows ---- */

/* A payment names its order or invoice by the key of its only PUT. */
static json_t *reference_json(const struct cr_history_item *item)
{
    struct cr_applied applied;
    struct cr_state_value key = {0};
    if (!item->is_tx) return NULL;
    for (cr_applied_begin(&applied, &item->tx, item->ops, item->trace);
         cr_applied_next(&applied);) {
        if (applied.op.type != CR_OP_PUT || applied.number >= CR_FIRST_ACTION) continue;
        if (key.bytes != NULL) return NULL;
        key = (struct cr_state_value){applied.op.key, applied.op.key_bytes};
    }
    return key.bytes != NULL ? cr_json_bytes(key.bytes, key.count) : NULL;
}

/* A caller must not label what a contract pays to others. */
static bool is_labelled_by_sender(const struct cr_history_item *item,
                                  const struct cr_posting *posting)
{
    const bool is_received = posting->is_transfer && posting->amount > 0;
    return item->is_tx && (cr_hash_equal(&posting->account, &item->tx.account) ||
                           (is_received && cr_hash_equal(&posting->party, &item->tx.account)));
}

static json_t *row_json(const struct cr_history_item *item, const struct cr_posting *posting,
                        json_t *reference, uint64_t balance)
{
    if (!is_labelled_by_sender(item, posting)) reference = NULL;
    return json_pack(
        "{s:I, s:o*, s:I, s:o*, s:s, s:o*, s:O*, s:I, s:I}", "commit_index",
        (json_int_t)item->commit, "position", item->is_tx ? json_integer(item->position) : NULL,
        "timestamp_ms", (json_int_t)item->timestamp_ms, "transaction",
        item->is_tx ? cr_json_id(&item->tx.id) : NULL, "kind",
        posting->is_transfer ? "transfer" : cr_movement_name(posting->kind), "party",
        posting->is_transfer ? cr_json_id(&posting->party) : NULL, "reference", reference, "amount",
        (json_int_t)posting->amount, "balance", (json_int_t)balance);
}

/* False: the page has ended within the item. */
static bool add_rows(struct cr_paging *paging, struct statement *s,
                     const struct cr_history_item *item)
{
    json_t *reference = reference_json(item);
    struct cr_postings postings;
    uint64_t balance = s->balance, count = 0;
    bool fits = true;
    for (cr_money_begin_postings(&postings, item); fits && cr_postings_next(&postings);) {
        if (!cr_hash_equal(&postings.posting.account, &s->account)) continue;
        balance += (uint64_t)postings.posting.amount;
        if (count++ < s->shown) continue;
        fits = !cr_paging_is_full(paging);
        if (fits) cr_paging_add(paging, row_json(item, &postings.posting, reference, balance));
        s->shown += fits;
    }
    json_decref(reference);
    if (fits) s->balance = balance;
    return fits;
}

struct turn {
    struct cr_search *search;
    struct statement *statement;
    enum cr_err err; /* CR_ERR_NOT_FOUND: the period has no more rows */
    bool goes_on;
};

static void find_next(struct turn *turn, struct cr_place from)
{
    struct statement *s = turn->statement;
    turn->err = cr_money_find(turn->search->index, &s->account, from, &s->next);
    if (turn->err == CR_OK && s->next.commit > s->last) turn->err = CR_ERR_NOT_FOUND;
}

/* It stays in a commit for all its rows, because the log is read from the beginning of one. */
static bool visit_item(void *context, const struct cr_history_item *item)
{
    struct turn *turn = context;
    struct statement *s = turn->statement;
    struct cr_paging *paging = turn->search->request->paging;
    const struct cr_place place = cr_money_place_of(item);
    if (cr_place_is_before(place, s->next)) return true;
    if (cr_place_is_before(s->next, place) || item->is_unconfirmed) turn->err = CR_ERR_UNAVAILABLE;
    turn->goes_on = turn->err == CR_OK && add_rows(paging, s, item);
    if (!turn->goes_on) return false;
    s->shown = 0;
    find_next(turn, cr_money_place_after(place));
    turn->goes_on = turn->err == CR_OK && cr_paging_step(paging);
    return turn->goes_on && s->next.commit == item->commit;
}

static enum cr_err fill_page(struct cr_search *search, struct statement *s)
{
    const struct cr_api_backend *backend = &search->request->api->config.backend;
    struct turn turn = {.search = search, .statement = s, .goes_on = true};
    struct cr_replay *replay = calloc(1, sizeof *replay);
    if (replay == NULL) return CR_ERR_FULL;
    replay->cursor.history = backend->history;
    replay->walk.log = backend->log;
    replay->walk.reader = search->reader;
    for (find_next(&turn, s->next); turn.err == CR_OK && turn.goes_on;)
        if (cr_replay_commit(replay, s->next, visit_item, &turn) != CR_ERR_EXISTS)
            turn.err = CR_ERR_UNAVAILABLE;
    cr_history_cursor_close(&replay->cursor);
    free(replay);
    const bool is_wrong = turn.err == CR_ERR_NOT_FOUND && s->balance != s->closing;
    return is_wrong ? CR_ERR_UNAVAILABLE : turn.err;
}

/* ---- the answer ---- */

/* The node has these commits, so the answer for pruned ones would name a wrong cause. */
static enum cr_served refuse_unconfirmed(struct cr_request *request, uint64_t commit)
{
    const struct cr_problem problem = {.status = CR_HTTP_GONE,
                                       .label = "pruned",
                                       .title = "Not confirmed at this node",
                                       .outcome = "unknown",
                                       .extra_name = "first_commit",
                                       .extra_number = commit + 1};
    return cr_answer_problem(
        request, &problem,
        "it has commit %" PRIu64 " from only one peer; begin after it, or ask "
        "that peer; after a recovery, see docs/reference/repair.md#after-a-recovery",
        commit);
}

/* CR_ERR_TRUNCATED: the period begins too early for this node. */
static enum cr_served refuse(struct cr_search *search, enum cr_err err)
{
    struct cr_request *request = search->request;
    if (err == CR_ERR_TRUNCATED) return cr_answer_pruned(request, search->floor + 1);
    if (err == CR_ERR_UNAVAILABLE) return cr_answer_unreadable(request);
    if (err == CR_ERR_BUSY) return cr_refuse_for_now(request, "The index of balances is behind");
    if (err != CR_ERR_NOT_FOUND) return CR_NOT_SERVED;
    return cr_answer_missing(request, "unknown-account",
                             "no such account is registered; a register operation creates it");
}

static json_t *frame_json(const struct statement *s, bool has_more)
{
    json_t *next = json_sprintf("%" PRIu64 ".%" PRIu64 ".%" PRIu64 ".%" PRIu64 ".%" PRIu32,
                                s->first, s->last, s->shown, s->next.commit, s->next.position);
    json_t *frame =
        json_pack("{s:o, s:I, s:I, s:I, s:I, s:o*, s:[], s:O*}", "account", cr_json_id(&s->account),
                  "from_commit", (json_int_t)s->first, "to_commit", (json_int_t)s->last, "opening",
                  (json_int_t)s->opening, "closing", (json_int_t)s->closing, "open",
                  s->is_open ? json_true() : NULL, "rows", "next", has_more ? next : NULL);
    json_decref(next);
    return frame;
}

static enum cr_served serve_turn(struct cr_search *search, struct statement *s)
{
    struct cr_request *request = search->request;
    if (s->has_cursor && s->last > search->newest)
        return cr_answer_malformed(request, "'at' is before the end of the cursor's period");
    /* A false movement would change all balances before it. */
    const struct cr_money_extent money = cr_money_extent_of(search->index);
    const uint64_t pruned = cr_max(search->floor, money.floor);
    search->floor = cr_max(pruned, money.unconfirmed);
    enum cr_err err = s->is_begun ? CR_OK : begin_page(search, s);
    if (err == CR_OK && s->next.commit <= search->floor) err = CR_ERR_TRUNCATED;
    const bool is_ready = err == CR_OK;
    if (is_ready) err = fill_page(search, s);
    if (cr_state_reader_end(search->reader) != CR_OK) return CR_NOT_SERVED;
    if (err == CR_ERR_TRUNCATED && money.unconfirmed == search->floor && money.unconfirmed > pruned)
        return refuse_unconfirmed(request, money.unconfirmed);
    if (!is_ready || (err != CR_OK && err != CR_ERR_NOT_FOUND)) return refuse(search, err);
    if (cr_paging_yield(request, s)) return CR_SERVED;
    return cr_paging_answer(request, "rows", frame_json(s, err == CR_OK));
}

enum cr_served cr_serve_statement(struct cr_request *request)
{
    struct statement s = {.to_ms = INT64_MAX, .first = 1, .last = INT64_MAX};
    enum cr_served result;
    uint64_t limit;
    if (!cr_param_id_between(request, "/v1/accounts/", "/statement", &s.account))
        return cr_answer_malformed(request, "an account id is 64 hexadecimal digits");
    if (!read_params(request, &s, &limit)) {
        return cr_answer_malformed(request,
                                   "the parameters are 'limit', from 1 to 1000, and either "
                                   "'cursor', the 'next' of an answer, or a period: 'from_ms' up "
                                   "to 'to_ms', or the commits 'from' up to 'to'");
    }
    if (s.has_cursor && !request->moment.has_at && !cr_moment_await(request, s.last, &result))
        return result;
    if (!cr_paging_begin(request, limit, &s, sizeof s)) return CR_NOT_SERVED;
    struct cr_search *search = cr_search_open(request, &result);
    if (search == NULL) return result;
    result = serve_turn(search, &s);
    cr_search_close(search);
    return result;
}
