/* SPDX-License-Identifier: Apache-2.0 */
/* A search against a model ledger. An event is a run of the request, which meets one behaviour of
 * the nodes and may crash before any action; an expiry; a late execution; or a recovery. */
#include "base/testing/unit.h"

#include "client/pay_once.h"

enum { EVENTS = 6, ACTIONS_MAX = 9, LIFETIME = 10, WORLDS_MAX = 1 << 19 };

static const struct cr_pay_options gateway = {0};
static const struct cr_pay_options with_id = {
    .retries_rejected = true, .closes_failures = true, .reports_first = true};
static const struct cr_pay_options without_id = {
    .has_no_key = true, .retries_rejected = true, .closes_failures = true, .reports_first = true};

/* ---- the model ---- */

enum nodes {
    EXECUTE,
    REJECT,
    FAIL_ALL,
    LOSE_ANSWER,
    DELAY,  /* an honest node has it in its mempool */
    REFUSE, /* and a hostile node keeps it */
    PRUNE,
    OTHER_CHAIN,
    MISS_RECOVERY, /* on their branch it has expired */
    NODES_COUNT,
};

/* These have only bytes, so that memcmp compares them. */
struct tx {
    uint8_t valid_until, fate, commit_index;
    bool is_public, is_in_mempool;
};

struct world {
    struct tx txs[EVENTS + 2]; /* from 1 on */
    uint8_t txs_count, height, era;
    uint8_t kept[EVENTS + 1]; /* the last commit that counts, of each earlier era */
    struct entry {
        uint8_t tx, outcome, era, commit_index;
    } entry;
    bool was_told_paid, was_told_rejected;
};

static struct cr_pay_options options;
static bool revives_replaced; /* somebody sends a replaced transaction again after a recovery */

static unsigned count_payments(const struct world *w)
{
    unsigned count = 0;
    for (unsigned i = 1; i <= w->txs_count; i++)
        count += w->txs[i].fate == CR_FATE_FINAL;
    return count;
}

static void execute_tx(struct world *w, struct tx *tx, enum cr_fate fate)
{
    if (!tx->is_public || tx->fate != CR_FATE_UNKNOWN || w->height >= tx->valid_until) return;
    tx->fate = (uint8_t)fate;
    tx->commit_index = ++w->height;
    tx->is_in_mempool = false;
}

static void recover_chain(struct world *w, uint8_t kept)
{
    w->height = w->kept[w->era++] = kept;
    for (unsigned era = 0; era < w->era; era++)
        w->kept[era] = (uint8_t)cr_min(w->kept[era], kept);
    for (unsigned i = 1; i <= w->txs_count; i++) {
        struct tx *tx = &w->txs[i];
        if (tx->commit_index > kept) tx->fate = tx->commit_index = 0;
        tx->is_in_mempool = false;
        tx->is_public &= i == w->entry.tx || revives_replaced;
    }
}

static enum cr_fate send_tx(struct world *w, struct tx *tx, enum nodes nodes, bool was_sent)
{
    if (nodes == OTHER_CHAIN) return CR_FATE_INVALID;
    tx->is_public = true;
    if (nodes == MISS_RECOVERY) return CR_FATE_EXPIRED;
    if (nodes == PRUNE) return CR_FATE_PRUNED;
    if (nodes == EXECUTE || nodes == LOSE_ANSWER) execute_tx(w, tx, CR_FATE_FINAL);
    if (nodes == REJECT) execute_tx(w, tx, CR_FATE_REJECTED);
    if (nodes == FAIL_ALL) execute_tx(w, tx, CR_FATE_ALL_FAILED);
    if (nodes == LOSE_ANSWER) return CR_FATE_UNKNOWN;
    if (tx->fate != CR_FATE_UNKNOWN) return (enum cr_fate)tx->fate;
    if (w->height >= tx->valid_until) return CR_FATE_EXPIRED;
    tx->is_in_mempool |= nodes == DELAY;
    return nodes == REFUSE && !was_sent ? CR_FATE_REFUSED : CR_FATE_UNKNOWN; /* as deliver.h */
}

static struct cr_pay_entry describe_entry(const struct world *w, struct entry entry)
{
    return (struct cr_pay_entry){.exists = entry.tx != 0,
                                 .moves_money = true,
                                 .valid_until = w->txs[entry.tx].valid_until,
                                 .outcome = (enum cr_fate)entry.outcome,
                                 .era = entry.era,
                                 .commit_index = entry.commit_index};
}

static bool is_rejection(enum cr_fate fate)
{
    return fate == CR_FATE_REJECTED || fate == CR_FATE_ALL_FAILED;
}

/* Returns what the user is told, which must be true. */
static enum cr_fate check_report(struct world *w, const struct cr_pay *pay, const struct tx *tx)
{
    if (pay->verdict == CR_PAY_NODES_BEHIND) return CR_FATE_UNKNOWN;
    const enum cr_fate told = pay->verdict == CR_PAY_AS_STORED ? pay->entry.outcome : pay->answer;
    if (told == CR_FATE_FINAL || (is_rejection(told) && options.retries_rejected))
        assert_int_equal(tx->fate, told);
    if (told == CR_FATE_REFUSED) assert_false(tx->is_in_mempool);
    w->was_told_paid |= told == CR_FATE_FINAL;
    w->was_told_rejected |= is_rejection(told);
    return told;
}

/* The run crashes after `actions` actions. Returns what it has told the user. */
static enum cr_fate run_request(struct world *w, enum nodes nodes, unsigned actions)
{
    struct cr_pay pay = {.options = options,
                         .entry = describe_entry(w, w->entry),
                         .era = nodes == MISS_RECOVERY ? 0 : w->era,
                         .height = w->height};
    enum cr_fate told = CR_FATE_UNKNOWN;
    uint8_t own = w->entry.tx;
    for (unsigned i = 0; i < actions; i++) {
        switch (cr_pay_next(&pay)) {
        case CR_PAY_SIGN:
            own = ++w->txs_count;
            assert_true(own < CR_COUNT_OF(w->txs));
            w->txs[own].valid_until = (uint8_t)(w->height + LIFETIME);
            pay.entry = describe_entry(w, (struct entry){.tx = own});
            break;
        case CR_PAY_STORE: w->entry = (struct entry){.tx = own}; break;
        case CR_PAY_SEND:
            assert_true(options.retries_rejected || !w->was_told_rejected);
            pay.answer = send_tx(w, &w->txs[own], nodes, cr_pay_was_sent(&pay));
            break;
        case CR_PAY_ASK_KEPT: pay.kept_commit = w->kept[pay.entry.era]; break;
        case CR_PAY_STORE_OUTCOME:
            w->entry = (struct entry){own, (uint8_t)pay.answer, (uint8_t)pay.era,
                                      w->txs[own].commit_index};
            break;
        case CR_PAY_REPORT: told = check_report(w, &pay, &w->txs[own]); break;
        case CR_PAY_FORGET:
            assert_true(options.closes_failures);
            w->entry = (struct entry){0};
            break;
        case CR_PAY_DONE: return told;
        case CR_PAY_BEGIN: fail();
        }
    }
    assert_true(actions < ACTIONS_MAX); /* a run without a crash ends */
    return told;
}

/* ---- the search ----
 * Sequences that lead to the same world have the same continuations, so each is continued once. */

static struct {
    struct world worlds[WORLDS_MAX];
    uint32_t places[2 * WORLDS_MAX]; /* a hash table of their indices + 1 */
    uint32_t count;
    unsigned payments_max;
} seen;

static void note_world(const struct world *w)
{
    uint32_t hash = 0;
    for (size_t i = 0; i < sizeof *w; i++)
        hash = (hash ^ (hash >> 15) ^ ((const uint8_t *)w)[i]) * 2654435761U;
    size_t at = hash % CR_COUNT_OF(seen.places);
    for (; seen.places[at] != 0; at = (at + 1) % CR_COUNT_OF(seen.places))
        if (memcmp(&seen.worlds[seen.places[at] - 1], w, sizeof *w) == 0) return;
    assert_true(seen.count < WORLDS_MAX);
    seen.worlds[seen.count++] = *w;
    seen.places[at] = seen.count;
}

/* Without a key, a user who repeats a reported payment means a second one. */
static bool may_repeat(const struct world *w)
{
    return !options.has_no_key || !w->was_told_paid;
}

static void try_runs(const struct world *from)
{
    for (enum nodes nodes = 0; nodes < NODES_COUNT; nodes++) {
        /* Only a stored outcome shows that nodes have missed a recovery. */
        if (nodes == MISS_RECOVERY && (from->entry.era == 0 || from->entry.commit_index == 0))
            continue;
        for (unsigned actions = 1; actions <= ACTIONS_MAX; actions++) {
            struct world w = *from;
            (void)run_request(&w, nodes, actions);
            note_world(&w);
        }
    }
}

static void try_recovery(struct world w, unsigned kept)
{
    recover_chain(&w, (uint8_t)kept);
    note_world(&w);
}

static void try_events(const struct world *from)
{
    struct world w = *from;
    w.height += LIFETIME + 1;
    note_world(&w);
    try_recovery(*from, 0);
    try_recovery(*from, from->height);
    for (unsigned i = 1; i <= from->txs_count; i++) {
        w = *from;
        execute_tx(&w, &w.txs[i], CR_FATE_FINAL);
        note_world(&w);
        if (from->txs[i].commit_index > 0) try_recovery(*from, from->txs[i].commit_index - 1U);
    }
    if (may_repeat(from)) try_runs(from);
}

/* Returns the most payments on the chain after any sequence of events and one undisturbed run. That
 * run must have an outcome. */
static unsigned search(struct cr_pay_options chosen, bool revives)
{
    options = chosen;
    revives_replaced = revives;
    memset(seen.places, 0, sizeof seen.places);
    seen.count = seen.payments_max = 0;
    note_world(&(struct world){0});
    for (uint32_t events = 0, next = 0; events < EVENTS; events++)
        for (const uint32_t end = seen.count; next < end; next++)
            try_events(&seen.worlds[next]);
    for (struct world *w = seen.worlds; w < seen.worlds + seen.count; w++) {
        const enum cr_fate told =
            may_repeat(w) ? run_request(w, EXECUTE, ACTIONS_MAX) : CR_FATE_FINAL;
        assert_true(told == CR_FATE_FINAL || is_rejection(told));
        seen.payments_max = cr_max32(seen.payments_max, count_payments(w));
    }
    print_message("%u worlds\n", seen.count);
    return seen.payments_max;
}

static void an_idempotency_key_pays_once(void **state)
{
    (void)state;
    assert_int_equal(search(gateway, false), 1);
}

static void a_command_with_an_id_pays_once(void **state)
{
    (void)state;
    assert_int_equal(search(with_id, false), 1);
}

static void a_command_without_an_id_pays_once_until_it_says_so(void **state)
{
    (void)state;
    assert_int_equal(search(without_id, false), 1);
}

/* No client can revoke a signature (docs/reference/limits.md, Clients). This also shows that the
 * search can find a second payment. */
static void a_recovery_can_revive_a_replaced_payment(void **state)
{
    (void)state;
    assert_true(search(gateway, true) > 1);
}

/* ---- single runs ---- */

/* A run that finds an open payment which is valid until commit 10, and gets this answer. */
static struct cr_pay resumed(struct cr_pay_options chosen, uint64_t height, enum cr_fate answer)
{
    struct cr_pay pay = {.options = chosen,
                         .entry = {.exists = true, .moves_money = true, .valid_until = 10},
                         .height = height};
    assert_int_equal(cr_pay_next(&pay), CR_PAY_SEND);
    pay.answer = answer;
    return pay;
}

static void expect_actions(struct cr_pay *pay, enum cr_pay_action first, enum cr_pay_action second)
{
    assert_int_equal(cr_pay_next(pay), first);
    assert_int_equal(cr_pay_next(pay), second);
}

static void an_old_payment_without_an_id_is_a_conflict_until_the_user_decides(void **state)
{
    (void)state;
    struct cr_pay pay = resumed(without_id, 10, CR_FATE_FINAL);
    expect_actions(&pay, CR_PAY_REPORT, CR_PAY_FORGET);
    pay = resumed(without_id, 11, CR_FATE_FINAL);
    expect_actions(&pay, CR_PAY_REPORT, CR_PAY_DONE);
    assert_int_equal(pay.verdict, CR_PAY_PAID_EARLIER);
    pay = resumed(without_id, 11, CR_FATE_FINAL);
    pay.options.wants_new = true;
    expect_actions(&pay, CR_PAY_FORGET, CR_PAY_SIGN);
}

static void an_old_write_without_an_id_is_made_again(void **state)
{
    (void)state;
    struct cr_pay pay = resumed(without_id, 11, CR_FATE_FINAL);
    pay.entry.moves_money = false;
    expect_actions(&pay, CR_PAY_FORGET, CR_PAY_SIGN);
}

/* The refused transaction executes in this run, so it is the new payment. */
static void a_new_payment_after_a_refusal_is_made_once(void **state)
{
    (void)state;
    struct cr_pay pay = resumed(without_id, 5, CR_FATE_FINAL);
    pay.options.wants_new = true;
    pay.entry.outcome = CR_FATE_REFUSED;
    expect_actions(&pay, CR_PAY_REPORT, CR_PAY_FORGET);
}

static void the_command_replaces_a_rejection_only_after_its_lifetime(void **state)
{
    (void)state;
    struct cr_pay pay = resumed(with_id, 10, CR_FATE_REJECTED);
    expect_actions(&pay, CR_PAY_REPORT, CR_PAY_STORE_OUTCOME);
    pay = resumed(with_id, 11, CR_FATE_REJECTED);
    expect_actions(&pay, CR_PAY_FORGET, CR_PAY_SIGN);
}

static void only_an_id_keeps_a_received_transaction(void **state)
{
    (void)state;
    struct cr_pay pay = resumed(with_id, 5, CR_FATE_RECEIVED);
    expect_actions(&pay, CR_PAY_REPORT, CR_PAY_DONE);
    pay = resumed(without_id, 5, CR_FATE_RECEIVED);
    expect_actions(&pay, CR_PAY_REPORT, CR_PAY_FORGET);
}

static void a_run_signs_once(void **state)
{
    (void)state;
    struct cr_pay pay = resumed(gateway, 11, CR_FATE_EXPIRED);
    expect_actions(&pay, CR_PAY_SIGN, CR_PAY_STORE);
    expect_actions(&pay, CR_PAY_SEND, CR_PAY_REPORT);
}

static void a_pruned_outcome_stands_if_the_recovery_has_kept_it(void **state)
{
    (void)state;
    struct cr_pay pay = {.entry = {.exists = true, .outcome = CR_FATE_FINAL, .commit_index = 7},
                         .era = 1};
    assert_int_equal(cr_pay_next(&pay), CR_PAY_SEND);
    pay.answer = CR_FATE_PRUNED;
    pay.kept_commit = 7;
    expect_actions(&pay, CR_PAY_ASK_KEPT, CR_PAY_REPORT);
    assert_int_equal(pay.verdict, CR_PAY_AS_STORED);
}

/* Each outcome in turn is unconfirmed, for an open entry that is past its lifetime. */
static void an_unconfirmed_outcome_leaves_the_entry_open(void **state)
{
    (void)state;
    for (enum cr_fate fate = CR_FATE_EXPIRED; fate <= CR_FATE_FINAL; fate++) {
        struct cr_pay pay = {
            .options = {.retries_rejected = true, .closes_failures = true, .reports_first = true},
            .entry.exists = true,
            .height = 1};
        assert_int_equal(cr_pay_next(&pay), CR_PAY_SEND);
        pay.answer = fate;
        pay.is_unconfirmed = true;
        assert_int_equal(cr_pay_next(&pay), CR_PAY_REPORT);
        assert_int_equal(cr_pay_next(&pay), CR_PAY_DONE);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_unconfirmed_outcome_leaves_the_entry_open),
        cmocka_unit_test(an_idempotency_key_pays_once),
        cmocka_unit_test(a_command_with_an_id_pays_once),
        cmocka_unit_test(a_command_without_an_id_pays_once_until_it_says_so),
        cmocka_unit_test(a_recovery_can_revive_a_replaced_payment),
        cmocka_unit_test(an_old_payment_without_an_id_is_a_conflict_until_the_user_decides),
        cmocka_unit_test(an_old_write_without_an_id_is_made_again),
        cmocka_unit_test(a_new_payment_after_a_refusal_is_made_once),
        cmocka_unit_test(the_command_replaces_a_rejection_only_after_its_lifetime),
        cmocka_unit_test(only_an_id_keeps_a_received_transaction),
        cmocka_unit_test(a_run_signs_once),
        cmocka_unit_test(a_pruned_outcome_stands_if_the_recovery_has_kept_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
