/* SPDX-License-Identifier: Apache-2.0 */
/* search_test.c: the search for faults in the rules (README.md).
 *
 *   CR_SEEDS=N           so many histories of the newest protocol and no others;
 *                        A-B: the seeds from A to below B
 *   CR_PLAIN_SEEDS=N     the same for protocol 2
 *   CR_CONTRACT_SEEDS=N  the same for protocol 3
 *   CR_NEXT_SEEDS=N      the same for histories that change from protocol 3 to 4
 *   CR_DRAFT_SEEDS=N     lists the violations in so many histories of protocol 1003
 *   CR_SEED=N            prints one, shrunk if it has a violation; plain-N, contracts-N, next-N or
 *                        draft-N: one of these kinds */
#include "base/testing/sample.h"
#include "tests/search/search.h"

enum {
    RESTARTS_EVERY = 8,
    BOUNDS = 2 * 128 /* two for each id of a setting */
};

/* A kind of history. `make test` runs the first `sample` seeds, and `make test-all` all `seeds`. */
struct kind {
    const char *variable, *prefix; /* of CR_SEED */
    uint32_t protocol;
    bool deploys_first;
    uint32_t sample, seeds;
    /* A released protocol is frozen: these digests cover all commits of so many histories. After a
     * change of the draws, get them from the ledger of that release. */
    const char *sample_digest, *digest;
};

enum { NEWEST, PLAIN, CONTRACTS, NEXT, DRAFT, KINDS };

static const struct kind kinds[KINDS] = {
    [NEWEST] = {"CR_SEEDS", "", CR_PROTOCOL_NEWEST, .sample = 150, .seeds = 300},
    [PLAIN] = {"CR_PLAIN_SEEDS", "plain-", CR_PROTOCOL_2, .sample = 24, .seeds = 200,
               .sample_digest = "0900efd419ce9974a3ec9fcaccd4e9dfd73f3014c6cb83d8f96500ab8d44bfbd",
               .digest = "7255f4fffb5e63f64d0deffa0e560a1baab91e4bb166a723d8e2491cc5c2734e"},
    [CONTRACTS] = {"CR_CONTRACT_SEEDS", "contracts-", CR_PROTOCOL_3, .sample = 10, .seeds = 40,
                   .sample_digest =
                       "7820b752864fb8660fa3b1fb670e0e2b680ff9b17e4ce29cfd3cbe97371d130a",
                   .digest = "137cda79e1506ddd3a77cef05fc4e5ae614c426c75c4951cd51b228896897838"},
    [NEXT] = {"CR_NEXT_SEEDS", "next-", CR_PROTOCOL_4, .deploys_first = true, .sample = 10,
              .seeds = 20,
              .sample_digest = "853feac8023a04553c57328c2607280651baa5ef31b85e2705e513d75f207085",
              .digest = "97fc96bc8a6b68e8695c4751027acbe399ba776a069dd2cffd851cc4fdcc23c3"},
    [DRAFT] = {"CR_DRAFT_SEEDS", "draft-", .protocol = CR_PROTOCOL_DRAFT},
};

static struct history history;
static struct tally tally;
static struct cr_hash digests;   /* covers all commits of all histories so far */
static bool met[BOUNDS][BOUNDS]; /* the two bounds were in force together when trials began */

_Noreturn void cr_assert_failed(const char *cond, const char *file, int line)
{
    violate(&history, ORACLE_CHECKS, "%s:%d: %s", file, line, cond);
    abort();
}

/* ---- bounds of settings ---- */

/* BOUNDS: the setting is at neither. */
static uint32_t bound_of(const struct cr_settings *settings, const struct cr_setting *setting)
{
    const uint64_t value = cr_setting_get(settings, setting);
    if (value != setting->least && value != setting->most) return BOUNDS;
    return 2 * setting->id + (value == setting->most);
}

static void note_bounds(const struct cr_settings *settings)
{
    const struct cr_setting *a, *b;
    for (uint32_t i = 0; (a = cr_setting_at(i)) != NULL; i++) {
        for (uint32_t k = 0; bound_of(settings, a) < BOUNDS && (b = cr_setting_at(k)) != NULL; k++)
            if (bound_of(settings, b) < BOUNDS)
                met[bound_of(settings, a)][bound_of(settings, b)] = true;
    }
}

/* The setting `protocol` has only one value that can be in force. */
static uint32_t count_unmet_pairs(uint32_t protocol)
{
    const struct cr_settings settings = {.rules = protocol};
    const struct cr_setting *a, *b;
    uint32_t count = 0;
    for (uint32_t i = 1; (a = cr_setting_at(i)) != NULL; i++) {
        for (uint32_t k = i + 1; (b = cr_setting_at(k)) != NULL; k++) {
            for (uint32_t corner = 0; corner < 4; corner++)
                count += cr_settings_store(&settings, a) && cr_settings_store(&settings, b) &&
                         !met[2 * a->id + corner / 2][2 * b->id + corner % 2];
        }
    }
    return count;
}

/* ---- histories ---- */

/* Returns a digest of all its commits. */
static struct cr_hash run_once(const struct plan *plan)
{
    struct history *const h = &history;
    memset(h, 0, sizeof *h);
    h->plan = plan;
    h->tally = &tally;
    h->world = world_new();
    if (setjmp(h->end) == 0) {
        start_chain(h);
        run_steps(h);
        cr_ledger_check(h->world->ledger);
        if (is_protocol(h, plan->protocol)) note_bounds(&h->view.settings);
        if (run_account_trials(h)) run_seat_trials(h);
        check_contracts(h, true);
        cr_ledger_check(h->world->ledger);
    }
    const struct cr_ledger_head *head = world_head(h->world);
    const struct cr_hash parts[] = {digests, head->effects_digest, head->epoch.committee};
    digests = cr_hash_of(parts, sizeof parts);
    const struct cr_hash own = cr_hash_of(&parts[1], 2 * sizeof parts[1]);
    world_close(h->world);
    return own;
}

/* Some histories with contracts run a second time, with restarts. */
static enum oracle run_history(const struct plan *plan)
{
    static struct plan again;
    const struct cr_hash digest = run_once(plan);
    if (history.violated != ORACLE_NONE || !plans_contracts(&history) ||
        plan->seed % RESTARTS_EVERY != 0)
        return history.violated;
    const struct tally counted = tally;
    again = *plan;
    again.restarts = true;
    again.is_printed = false;
    const struct cr_hash other = run_once(&again);
    tally = counted;
    if (cr_hash_equal(&digest, &other)) return history.violated;
    snprintf(history.reason, sizeof history.reason, "restarts change the digests");
    return history.violated = ORACLE_RESTART;
}

/* The reason of the last violation, without its numbers. */
static void read_kind(char kind[LINE_BYTES])
{
    for (const char *at = history.reason; *at != 0; at++)
        if (*at < '0' || *at > '9') *kind++ = *at;
    *kind = 0;
}

/* Leaves out every part without which the same kind of violation still occurs. */
static void shrink(struct plan *plan)
{
    const enum oracle violated = run_history(plan);
    char wanted[LINE_BYTES], found[LINE_BYTES];
    read_kind(wanted);
    for (bool has_shrunk = violated != ORACLE_NONE; has_shrunk;) {
        has_shrunk = false;
        for (uint32_t part = PARTS; part-- > 0;) {
            if (plan->omits[part]) continue;
            plan->omits[part] = true;
            (void)run_history(plan);
            read_kind(found);
            plan->omits[part] = strcmp(found, wanted) == 0;
            has_shrunk |= plan->omits[part];
        }
    }
}

static enum oracle print_history(struct plan plan)
{
    shrink(&plan);
    plan.is_printed = true;
    return run_history(&plan);
}

/* The number must be followed by `last`. */
static uint32_t read_number(const char *text, char last)
{
    char *end;
    const unsigned long number = strtoul(text, &end, 10);
    if (end == text || *end != last || number > UINT32_MAX) fail_msg("'%s' is not a number", text);
    return (uint32_t)number;
}

static struct plan plan_of(const struct kind *kind, uint32_t seed)
{
    return (struct plan){
        .seed = seed, .protocol = kind->protocol, .deploys_first = kind->deploys_first};
}

static void print_tally(uint32_t protocol, uint32_t count)
{
    printf("protocol %u: %u histories, %" PRIu64 " transactions, %" PRIu64 " epochs, %" PRIu64
           " changeovers; %" PRIu64 " left no honest majority, %" PRIu64 " have no verdict\n",
           protocol, count, tally.transactions, tally.epochs, tally.changeovers, tally.reconciled,
           tally.undecided);
    if (!cr_protocol_has(protocol, CR_FEATURE_CONTRACTS)) return;
    printf("  %" PRIu64 " deploys, %" PRIu64 " calls, %" PRIu64 " nested, %" PRIu64
           " in proposals, %" PRIu64 " actions, %" PRIu64 " upgrades after a notice, %" PRIu64
           " over-fuel\n",
           tally.successes[CR_OP_DEPLOY], tally.successes[CR_OP_CALL], tally.nested_calls,
           tally.proposed_calls, tally.actions, tally.noticed_upgrades,
           tally.results[CR_RESULT_OVER_FUEL]);
}

/* Runs the seeds that the variable of `kind` names, or its usual ones. Returns their number. */
static uint32_t search(const struct kind *kind)
{
    const char *wanted = getenv(kind->variable), *dash = wanted ? strchr(wanted, '-') : NULL;
    const uint32_t usual = test_is_exhaustive() ? kind->seeds : kind->sample;
    const uint32_t first = dash ? read_number(wanted, '-') : 0;
    const uint32_t end = wanted ? read_number(dash ? dash + 1 : wanted, 0) : usual;
    const bool is_frozen = first == 0 && kind->digest != NULL;
    uint32_t violations = 0;
    assert_true(first < end);
    tally = (struct tally){0};
    digests = (struct cr_hash){0};
    memset(met, 0, sizeof met);
    for (struct plan plan = plan_of(kind, first); plan.seed < end; plan.seed++) {
        if (run_history(&plan) != ORACLE_NONE) {
            printf("CR_SEED=%s%u %s: %s\n", kind->prefix, plan.seed, oracle_label(history.violated),
                   history.reason);
            violations++;
        }
        if (is_frozen && plan.seed + 1 == kind->sample) expect_hash(&digests, kind->sample_digest);
        if (is_frozen && plan.seed + 1 == kind->seeds) expect_hash(&digests, kind->digest);
    }
    print_tally(kind->protocol, end - first);
    if (kind != &kinds[DRAFT]) assert_int_equal(violations, 0);
    return end - first;
}

/* ---- tests ---- */

/* A search that does not get far would hold, too. */
static void expect_reach(uint32_t protocol, uint32_t seeds)
{
    /* By cr_settings_conflict: three of the delays and tx_ttl_max, three fees, and open_joining. */
    enum { PAIRS_IN_CONFLICT = 7 };
    static const enum oracle trials[] = {ORACLE_GUARDIAN, ORACLE_DECIDE,  ORACLE_ADMIT,
                                         ORACLE_WITHDRAW, ORACLE_REPLACE, ORACLE_EXPEL};
    for (uint32_t type = 0; type <= UINT8_MAX; type++)
        if (is_op_type(protocol, type) && tally.successes[type] == 0)
            fail_msg("operation %u has never succeeded", type);
    for (size_t i = 0; i < CR_COUNT_OF(trials); i++)
        assert_true(tally.passed[trials[i]] > seeds / 4);
    assert_true(tally.changeovers > seeds / 8);
    assert_true(tally.replaced > 0);
    assert_true(tally.reconciled < seeds / 4);
    assert_true(tally.undecided < seeds / 50);
    assert_int_equal(count_unmet_pairs(protocol), PAIRS_IN_CONFLICT);
}

static void expect_reach_of_contracts(void)
{
    static const enum cr_result results[] = {
        CR_RESULT_BAD_MODULE,       CR_RESULT_NO_SUCH_CODE, CR_RESULT_NO_SUCH_CONTRACT,
        CR_RESULT_NO_SUCH_FUNCTION, CR_RESULT_OTHER_CODE,   CR_RESULT_CONTRACT_FAILED,
        CR_RESULT_TRAPPED,          CR_RESULT_OUT_OF_FUEL,  CR_RESULT_OVER_FUEL,
        CR_RESULT_IS_CONTRACT,      CR_RESULT_FROZEN,       CR_RESULT_NOT_PAYABLE};
    for (size_t i = 0; i < CR_COUNT_OF(results); i++)
        if (tally.results[results[i]] == 0)
            fail_msg("%s never occurs", cr_result_label(results[i]));
    assert_true(tally.changeovers > 0 && tally.nested_calls > 0 && tally.proposed_calls > 0);
    assert_true(tally.noticed_upgrades > 0 && tally.spared_seats > 0);
}

static void histories_of_the_newest_protocol_break_no_principle(void **state)
{
    const uint32_t count = search(&kinds[NEWEST]);
    (void)state;
    if (count < kinds[NEWEST].sample) return;
    expect_reach(CR_PROTOCOL_NEWEST, count);
    expect_reach_of_contracts();
    assert_true(tally.passed[ORACLE_READY] > 0);
}

static void histories_of_protocol_2_break_no_principle(void **state)
{
    const uint32_t count = search(&kinds[PLAIN]);
    (void)state;
    if (count >= kinds[PLAIN].seeds) expect_reach(CR_PROTOCOL_2, count);
}

static void histories_of_protocol_3_break_no_principle(void **state)
{
    (void)state;
    if (search(&kinds[CONTRACTS]) >= kinds[CONTRACTS].seeds) expect_reach_of_contracts();
}

static void histories_across_the_change_to_4_break_no_principle(void **state)
{
    const uint32_t count = search(&kinds[NEXT]);
    (void)state;
    if (count < kinds[NEXT].seeds) return;
    assert_true(tally.changeovers >= count - count / 10);
    assert_true(tally.passed[ORACLE_READY] > 0 && tally.nested_calls > 0);
    if (count >= kinds[CONTRACTS].seeds) expect_reach_of_contracts();
}

/* The known faults of protocol 1003. A change of the draws needs other seeds: CR_DRAFT_SEEDS
 * lists them, and only reading a history tells which fault it has. */
static void the_faults_of_the_draft_are_found(void **state)
{
    static const struct {
        uint32_t fault, seed;
        enum oracle oracle;
    } finds[] = {
        {1, 769, ORACLE_COMMIT},   {3, 677, ORACLE_WITHDRAW},  {4, 4902, ORACLE_EXPEL},
        {5, 3105, ORACLE_DECIDE},  {6, 568, ORACLE_DECIDE},    {7, 284, ORACLE_HANDOVER},
        {8, 93, ORACLE_REPLACE},   {9, 1088, ORACLE_ADMIT},    {10, 7124, ORACLE_GUARDIAN},
        {11, 64, ORACLE_GUARDIAN}, {12, 613, ORACLE_GUARDIAN}, {14, 2837, ORACLE_ONCE},
        {15, 859, ORACLE_PROPOSE}, {17, 1204, ORACLE_FREE},    {18, 42, ORACLE_FEE},
        {19, 836, ORACLE_RECORD},  {20, 38, ORACLE_EMISSION},  {21, 23, ORACLE_QUOTA},
        {22, 658, ORACLE_COMMIT},  {23, 52, ORACLE_JAIL},
    };
    (void)state;
    for (size_t i = 0; i < CR_COUNT_OF(finds); i++) {
        const struct plan plan = plan_of(&kinds[DRAFT], finds[i].seed);
        if (run_history(&plan) != finds[i].oracle)
            fail_msg("CR_SEED=draft-%u does not show fault %02u", plan.seed, finds[i].fault);
    }
}

/* ---- on request ---- */

static void one_history_is_printed(void **state)
{
    const char *text = *state;
    const struct kind *kind = &kinds[KINDS - 1];
    while (strncmp(text, kind->prefix, strlen(kind->prefix)) != 0)
        kind--; /* the first has no prefix */
    if (print_history(plan_of(kind, read_number(text + strlen(kind->prefix), 0))) != ORACLE_NONE)
        fail_msg("%s", history.reason);
}

static void violations_of_the_draft_are_listed(void **state)
{
    (void)state;
    (void)search(&kinds[DRAFT]);
}

int main(void)
{
    char *seed = getenv("CR_SEED");
    const struct CMUnitTest replay[] = {cmocka_unit_test_prestate(one_history_is_printed, seed)};
    const struct CMUnitTest list[] = {cmocka_unit_test(violations_of_the_draft_are_listed)};
    const struct CMUnitTest tests[] = {
        [NEWEST] = cmocka_unit_test(histories_of_the_newest_protocol_break_no_principle),
        [PLAIN] = cmocka_unit_test(histories_of_protocol_2_break_no_principle),
        [CONTRACTS] = cmocka_unit_test(histories_of_protocol_3_break_no_principle),
        [NEXT] = cmocka_unit_test(histories_across_the_change_to_4_break_no_principle),
        [DRAFT] = cmocka_unit_test(the_faults_of_the_draft_are_found),
    };
    setvbuf(stdout, NULL, _IOLBF, 0);
    if (seed != NULL) return cmocka_run_group_tests(replay, NULL, NULL);
    if (getenv(kinds[DRAFT].variable)) return cmocka_run_group_tests(list, NULL, NULL);
    for (uint32_t i = 0; i < KINDS; i++) {
        const struct CMUnitTest one[] = {tests[i]};
        if (getenv(kinds[i].variable)) return cmocka_run_group_tests(one, NULL, NULL);
    }
    return cmocka_run_group_tests(tests, NULL, NULL);
}
