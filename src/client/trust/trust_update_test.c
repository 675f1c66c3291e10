/* SPDX-License-Identifier: Apache-2.0 */
/* Makes trust files from mock nodes. The first node may fail or lie; the second one is honest. */
#include "client/testing/mock_epochs.h"

#include <unistd.h>

#include "client/trust/update.h"

#define PROBLEM(label)   "{\"type\":\"urn:creto:problem:" label "\"}"
#define GAP_UNTIL(epoch) "{\"type\":\"urn:creto:problem:no-such-epoch\",\"next_epoch\":" epoch "}"
/* Each committee as its epoch, last commit and last second. */
#define ALL_COMMITTEES  "1:50:50 5:70:70 7:100:100 10:0:0 "
#define KEPT_COMMITTEES "1:50:50 5:70:70 7:85:86 1000000000:0:0 "

enum { FAR_EPOCH = 5000 };

static char folder[] = "/tmp/creto-trust-XXXXXX", genesis_path[64], recovery_origin[96];
static json_t *certificates[LAST_EPOCH + 1], *recovery_certificate, *endorsements[SEATS];
static json_t *far_certificate;

static struct scene {
    uint64_t latest;
    bool has_second, second_has_pruned, second_is_down;
    uint32_t second_lacks; /* a bit for the certificate of each epoch */
    uint64_t gap_from;     /* no node has a certificate from this epoch on, until FAR_EPOCH */
    /* The first node changes its answers to the paths with this text, or its n-th answer. */
    const char *path;
    uint32_t nth, requests;
    unsigned status;
    const char *body;    /* the whole answer */
    const char *members; /* a JSON object, whose members replace those of the answer */
    const char *dropped; /* a member */

    const char *trusted;
    uint64_t since;
    json_t *exported;
    json_t *file;    /* the result so far */
    char said[4096]; /* warnings and notes */
} the;

/* ---- the nodes ---- */

static bool read_path(const char *path, const char *beginning, uint64_t *number)
{
    if (strncmp(path, beginning, strlen(beginning)) != 0) return false;
    *number = strtoull(path + strlen(beginning), NULL, 10);
    return true;
}

/* NULL: there is no such thing. */
static json_t *true_answer(const char *path)
{
    const uint64_t last = the.latest == RECOVERY ? KEPT_EPOCH : the.latest;
    uint64_t n;
    if (read_path(path, "/v1/epochs/", &n)) {
        if (n == 0) n = the.latest;
        if (n == FAR_EPOCH) return json_copy(far_certificate);
        if (the.gap_from > 0 && n >= the.gap_from) return NULL;
        return json_copy(n == RECOVERY ? recovery_certificate : n <= last ? certificates[n] : NULL);
    }
    if (read_path(path, "/v1/committees?after=", &n))
        return json_pack("{s:[i,i,i], s:i}", "changes", 5, 7, 10, "through", (int)cr_max(last, n));
    if (read_path(path, "/v1/cosigners?from=", &n))
        return json_pack("{s:O, s:o*}", "cosigners", endorsements[n], "next",
                         n == 0 ? json_integer(1) : NULL);
    if (read_path(path, "/v1/commits?from=", &n) && n == KEPT_COMMIT) {
        return json_pack("{s:[{s:i, s:o, s:o, s:i, s:i}]}", "commits", "index", KEPT_COMMIT,
                         "digest", cr_json_id(&kept_digest), "effects_digest",
                         cr_json_id(&kept_digest), "timestamp_ms", 1, "transactions", 0);
    }
    if (strcmp(path, "/v1/node/status") != 0) return NULL;
    json_t *status =
        json_loads("{\"ready\":true,\"commit_index\":1,\"epoch\":1" REST_OF_STATUS "}", 0, NULL);
    json_object_set_new(status, "genesis_id", cr_json_id(&genesis.id));
    return status;
}

static const char *serve(struct mock *mock, json_t *json)
{
    static char text[1 << 17];
    mock->status = json ? 200 : 404;
    if (!json && the.gap_from > 0) return GAP_UNTIL("5000");
    if (!json) return PROBLEM("no-such-epoch");
    const size_t count = json_dumpb(json, text, sizeof text, JSON_COMPACT);
    CR_ASSERT(count < sizeof text);
    text[count] = 0;
    json_decref(json);
    return text;
}

static const char *answer_as_first(const char *path)
{
    if (strcmp(path, "/readyz") == 0) return "{}";
    const bool is_changed = ++the.requests == the.nth || (the.path && strstr(path, the.path));
    if (is_changed && the.body) {
        mocks[0].status = the.status;
        return the.body;
    }
    json_t *json = true_answer(path);
    if (is_changed && the.dropped) json_object_del(json, the.dropped);
    if (is_changed && the.members) json_object_update_new(json, json_loads(the.members, 0, NULL));
    return serve(&mocks[0], json);
}

static const char *answer_as_second(const char *path)
{
    const bool is_pruned = the.second_has_pruned && strstr(path, "/commits");
    uint64_t epoch;
    if (the.second_is_down) return "{}";
    if (read_path(path, "/v1/epochs/", &epoch) && epoch <= LAST_EPOCH &&
        (the.second_lacks >> epoch & 1))
        return serve(&mocks[1], NULL);
    return serve(&mocks[1], is_pruned ? NULL : true_answer(path));
}

static void start_nodes(void)
{
    start(false, CR_TRANSPORT_TCP);
    add(0, NULL)->answer_to = answer_as_first;
    if (the.has_second) add(1, NULL)->answer_to = answer_as_second;
}

/* ---- the file ---- */

static void note_event(void *context, enum cr_trust_event event, const char *text)
{
    (void)context;
    const size_t count = strlen(the.said);
    if (event != CR_TRUST_REQUEST)
        (void)snprintf(the.said + count, sizeof the.said - count, "%s\n", text);
}

static enum cr_err update_file(void)
{
    json_t *before = the.file;
    const struct cr_trust_order order = {.genesis = &genesis,
                                         .file = before,
                                         .name = "trust.json",
                                         .trusted = the.trusted,
                                         .since = the.since,
                                         .exported = the.exported,
                                         .on_event = note_event};
    the.said[0] = 0;
    start_nodes();
    const enum cr_err err = cr_trust_update(client, &order, &the.file, why);
    stop();
    if (err == CR_OK) json_decref(before);
    return err;
}

static enum cr_err make_file(struct scene scene)
{
    json_decref(the.file);
    the = scene;
    if (the.gap_from > 0) the.latest = FAR_EPOCH;
    if (the.latest == 0) the.latest = LAST_EPOCH;
    if (the.latest == RECOVERY) the.trusted = recovery_origin;
    return update_file();
}
#define MAKE(...) make_file((struct scene){__VA_ARGS__})

static const char *list_committees(const json_t *file)
{
    static char text[200];
    struct cr_trust trust;
    assert_true(cr_trust_read(file, &trust, why));
    for (size_t i = 0, at = 0; i < cr_trust_count(&trust); i++) {
        const json_t *c = cr_trust_committee(&trust, i);
        at += (size_t)snprintf(
            text + at, sizeof text - at, "%d:%d:%d ", (int)cr_client_number(c, "epoch"),
            (int)cr_client_number(c, "last_commit"), (int)cr_client_number(c, "last_ms") / 1000);
    }
    return text;
}

/* `said` is part of a warning or note; NULL: there is none. */
static void expect(const char *committees, const char *said)
{
    assert_string_equal(list_committees(the.file), committees);
    if (said ? !strstr(the.said, said) : the.said[0] != 0) fail_msg("it says '%s'", the.said);
}

static size_t count_keys(void)
{
    json_t *all = json_object_get(the.file, "keys"), *keys;
    const char *signer;
    size_t count = 0;
    json_object_foreach(all, signer, keys)
    {
        count += json_array_size(keys);
    }
    return count;
}

/* ---- tests ---- */

static void an_update_gives_the_same_as_a_new_file(void **state)
{
    (void)state;
    assert_int_equal(MAKE(0), CR_OK);
    expect(ALL_COMMITTEES, NULL);
    assert_int_equal(count_keys(), SEATS);
    json_t *whole = json_incref(the.file);
    for (uint64_t epoch = 1; epoch <= LAST_EPOCH; epoch++) {
        assert_int_equal(MAKE(.latest = epoch), CR_OK);
        the.latest = LAST_EPOCH;
        assert_int_equal(update_file(), CR_OK);
        assert_true(json_equal(the.file, whole));
    }
    json_decref(whole);
}

/* Each exported epoch is followed by "s" if it has its summary, and by "k" for the kept digest. */
static void expect_export(struct scene scene, const char *expected)
{
    char text[200] = "";
    scene.exported = json_object();
    assert_int_equal(make_file(scene), CR_OK);
    const json_t *list = json_object_get(scene.exported, "certificates");
    for (size_t i = 0, at = 0; i < json_array_size(list); i++) {
        const json_t *c = json_array_get(list, i);
        assert_null(json_object_get(c, "junk"));
        at += (size_t)snprintf(text + at, sizeof text - at, "%d%s%s ",
                               (int)cr_client_number(c, "epoch"),
                               json_object_get(c, "summary") ? "s" : "",
                               json_object_get(c, "previous_digest") ? "k" : "");
    }
    assert_string_equal(text, expected);
    assert_int_equal(json_array_size(json_object_get(scene.exported, "cosigners")), count_keys());
    json_decref(scene.exported);
}

/* A summary that the first node hides comes from the second, and a member that it adds is lost. */
static void an_export_has_the_certificates_around_each_change(void **state)
{
    (void)state;
    expect_export((struct scene){.path = "full", .members = "{\"junk\":1}"},
                  "4s 5s 6s 7s 9s 10s 12s ");
    expect_export((struct scene){.has_second = true, .path = "full", .dropped = "summary"},
                  "4 5s 6 7s 9 10s 12 ");
    expect_export((struct scene){.latest = RECOVERY}, "4s 5s 6s 7s 8s 1000000000sk ");
    expect_export((struct scene){.gap_from = 6}, "4s 5s 5000s ");
}

/* Disturbs each request in turn. Only that for the tree head may fail without a word. */
static void sweep(struct scene scene)
{
    assert_int_equal(make_file(scene), CR_OK);
    json_t *whole = json_incref(the.file);
    const uint32_t requests = the.requests;
    uint32_t silent = 0;
    for (scene.nth = 1; scene.nth <= requests; scene.nth++) {
        const enum cr_err err = make_file(scene);
        if (err == CR_ERR_UNAVAILABLE && !scene.has_second) continue;
        assert_int_equal(err, CR_OK);
        assert_true(json_equal(the.file, whole));
        silent += strstr(the.said, mocks[0].url) == NULL;
    }
    assert_int_equal(silent, 1);
    json_decref(whole);
}

static void no_failed_request_makes_a_smaller_file(void **state)
{
    (void)state;
    struct scene scene = {.status = 503, .body = PROBLEM("unavailable")};
    sweep(scene);
    scene.latest = RECOVERY;
    sweep(scene);
    scene.has_second = true;
    sweep(scene);
}

static void a_missing_member_is_a_failure(void **state)
{
    (void)state;
    sweep((struct scene){.latest = RECOVERY, .body = "{}"});
    assert_int_equal(MAKE(.path = "committees", .dropped = "through"), CR_ERR_UNAVAILABLE);
    assert_int_equal(MAKE(.path = "cosigners", .members = "{\"next\":0}"), CR_ERR_UNAVAILABLE);
}

static void a_missing_summary_comes_from_another_node_or_is_named(void **state)
{
    (void)state;
    assert_int_equal(MAKE(.path = "epochs", .dropped = "summary", .has_second = true), CR_OK);
    expect(ALL_COMMITTEES, NULL);
    assert_int_equal(MAKE(.path = "epochs", .dropped = "summary"), CR_OK);
    expect("1:50:0 5:70:0 7:100:0 10:0:0 ", "not its time");
}

static void a_summary_of_another_commit_is_ignored(void **state)
{
    (void)state;
    char members[1024];
    (void)snprintf(members, sizeof members, "{\"summary\":\"%s\"}",
                   cr_client_text(certificates[LAST_EPOCH], "summary"));
    assert_int_equal(MAKE(.path = "epochs", .members = members, .has_second = true), CR_OK);
    expect(ALL_COMMITTEES, NULL);
}

static void one_honest_node_shows_what_another_hides(void **state)
{
    (void)state;
    assert_int_equal(MAKE(.path = "committees", .members = "{\"changes\":[]}", .has_second = true),
                     CR_OK);
    expect(ALL_COMMITTEES, "leaves out");
    assert_int_equal(MAKE(.path = "epochs/5", .status = 404, .body = PROBLEM("no-such-epoch"),
                          .has_second = true),
                     CR_OK);
    expect(ALL_COMMITTEES, NULL);
}

/* The stakes of epochs 5 and 6 are undone in epoch 7, so no later certificate shows them. */
static void the_last_node_left_cannot_hide_an_undone_change(void **state)
{
    (void)state;
    assert_int_equal(MAKE(.path = "committees", .members = "{\"changes\":[]}", .has_second = true,
                          .second_is_down = true),
                     CR_OK);
    expect(ALL_COMMITTEES, "leaves out");
}

/* The first gap hides a whole committee, the second one the end of one, and the third nothing. */
static void no_change_is_skipped_that_a_failed_node_may_prove(void **state)
{
    (void)state;
    struct scene scene = {
        .path = "epochs/2", .status = 503, .body = PROBLEM("unavailable"), .has_second = true};
    scene.second_lacks = 1 << 5 | 1 << 6;
    assert_int_equal(make_file(scene), CR_ERR_UNAVAILABLE);
    assert_non_null(strstr(why, mocks[0].url));
    scene.second_lacks = 1 << 10;
    assert_int_equal(make_file(scene), CR_ERR_UNAVAILABLE);
    scene.second_lacks = 1 << 2;
    assert_int_equal(make_file(scene), CR_OK);
    expect(ALL_COMMITTEES, mocks[0].url);
}

static void a_long_gap_is_crossed_and_named_if_it_hides_a_change(void **state)
{
    (void)state;
    assert_int_equal(MAKE(.gap_from = 11), CR_OK);
    expect(ALL_COMMITTEES, NULL);
    assert_int_equal(cr_client_number(the.file, "epoch"), FAR_EPOCH);
    assert_int_equal(MAKE(.gap_from = 6), CR_OK);
    expect("1:50:50 5:50000:50000 5000:0:0 ", "epochs 6 to 4999");
    assert_int_equal(
        MAKE(.gap_from = 6, .path = "status", .members = "{\"lacks_certificates\":true}"),
        CR_ERR_UNAVAILABLE);
    sweep((struct scene){.gap_from = 11, .status = 503, .body = PROBLEM("unavailable")});
}

/* Both nodes miss epoch 4. The first one says that it has nothing more until epoch 10. */
static void no_node_can_widen_a_gap(void **state)
{
    (void)state;
    json_t *fourth = certificates[4];
    certificates[4] = NULL;
    assert_int_equal(
        MAKE(.path = "epochs/5", .status = 404, .body = GAP_UNTIL("10"), .has_second = true),
        CR_OK);
    certificates[4] = fourth;
    assert_string_equal(list_committees(the.file), ALL_COMMITTEES);
}

/* Updates a file of epoch 2 in this scene, with the last epoch as the trusted one. */
static enum cr_err update_with_trusted(struct scene scene)
{
    static char trusted[96];
    (void)snprintf(trusted, sizeof trusted, "%d:%s", LAST_EPOCH,
                   cr_client_text(certificates[LAST_EPOCH], "origin"));
    assert_int_equal(MAKE(.latest = 2), CR_OK);
    scene.file = the.file;
    scene.latest = LAST_EPOCH;
    scene.trusted = trusted;
    the = scene;
    return update_file();
}

static void a_trusted_epoch_leaves_out_no_committee_silently(void **state)
{
    (void)state;
    assert_int_equal(update_with_trusted((struct scene){0}), CR_OK);
    expect(ALL_COMMITTEES, NULL);
    struct scene scene = {.path = "epochs/7", .members = "{\"commit_index\":1}"};
    assert_int_equal(update_with_trusted(scene), CR_OK);
    expect("1:50:50 5:120:120 12:0:0 ", "epochs 7 to 11");
    scene = (struct scene){.path = "epochs/7", .status = 503, .body = PROBLEM("unavailable")};
    assert_int_equal(update_with_trusted(scene), CR_ERR_UNAVAILABLE);
}

/* Stolen keys have signed that epoch 10 begins after a commit of the far future. */
static void former_validators_end_by_the_trusted_epoch(void **state)
{
    (void)state;
    json_t *tenth = certificates[10];
    certificates[10] = make_certificate_after(10, 9999);
    assert_int_equal(update_with_trusted((struct scene){0}), CR_OK);
    json_decref(certificates[10]);
    certificates[10] = tenth;
    expect("1:50:50 5:70:70 7:120:120 10:0:0 ", NULL);
}

/* One of two nodes is more than a third, so the honest one does not outvote it. */
static void false_certificates_and_other_chains_are_refused(void **state)
{
    (void)state;
    assert_int_equal(
        MAKE(.path = "epochs/5", .members = "{\"commit_index\":51}", .has_second = true),
        CR_ERR_MISMATCH);
    assert_non_null(strstr(why, "epoch 5 proves nothing"));
    assert_int_equal(MAKE(.path = "status", .members = "{\"genesis_id\":" SOME_HASH "}"),
                     CR_ERR_MISMATCH);
    assert_int_equal(MAKE(.path = "epochs", .status = 401, .body = DENIED), CR_ERR_PERMISSION);
}

/* The first node answers each request for keys with this page. Takes `page`. */
static void make_with_keys(json_t *page)
{
    char *text = json_dumps(page, 0);
    assert_int_equal(MAKE(.path = "cosigners", .body = text), CR_OK);
    free(text);
    json_decref(page);
}

static void keys_must_be_endorsed_and_are_bounded(void **state)
{
    (void)state;
    json_t *forged = make_endorsement(0, RECOVERY, 1);
    json_object_set_new(forged, "era", json_integer(0));
    make_with_keys(json_pack("{s:[o]}", "cosigners", forged));
    expect(ALL_COMMITTEES, "lack a key");
    assert_int_equal(count_keys(), 0);
    make_with_keys(json_pack("{s:[o,o,o]}", "cosigners", make_endorsement(0, 0, 1),
                             make_endorsement(0, 0, 2), make_endorsement(0, 0, 3)));
    assert_int_equal(count_keys(), SEATS);
    make_with_keys(json_pack("{s:[], s:i}", "cosigners", "next", 1));
    expect(ALL_COMMITTEES, "too many keys");
}

static void an_update_drops_only_what_the_order_says(void **state)
{
    (void)state;
    assert_int_equal(MAKE(0), CR_OK);
    the.path = "cosigners";
    the.body = "{\"cosigners\":[]}";
    the.since = LAST_EPOCH + 1;
    assert_int_equal(update_file(), CR_ERR_UNAVAILABLE);
    the.since = 7;
    assert_int_equal(update_file(), CR_OK);
    expect("7:100:100 10:0:0 ", NULL);
    assert_int_equal(count_keys(), SEATS);
}

static void a_recovery_needs_its_origin_and_drops_the_abandoned_branch(void **state)
{
    (void)state;
    assert_int_equal(MAKE(0), CR_OK);
    the.latest = RECOVERY;
    assert_int_equal(update_file(), CR_ERR_UNTRUSTED);
    the.trusted = recovery_origin;
    assert_int_equal(update_file(), CR_OK);
    expect(KEPT_COMMITTEES, NULL);
    assert_int_equal(json_array_size(json_object_get(the.file, "earlier")), 3);
}

/* After a fork, the recovery commit does not follow from the digest of the kept one alone. */
static void earlier_eras_are_dropped_after_a_fork_but_not_after_a_failure(void **state)
{
    (void)state;
    static const char forked[] =
        "{\"commits\":[{\"index\":85,\"timestamp_ms\":1,\"transactions\":0,"
        "\"digest\":" SOME_HASH ",\"effects_digest\":" SOME_HASH "}]}";
    assert_int_equal(MAKE(.latest = RECOVERY, .path = "/commits", .body = forked), CR_OK);
    expect("1000000000:0:0 ", "must be renewed");
    assert_int_equal(MAKE(.latest = RECOVERY, .path = "/commits", .status = 503,
                          .body = PROBLEM("unavailable"), .has_second = true,
                          .second_has_pruned = true),
                     CR_ERR_UNAVAILABLE);
    assert_non_null(strstr(why, "the recovery has kept"));
}

static void update_client(const char *committees)
{
    char *text = NULL;
    assert_int_equal(cr_client_update_trust(client, genesis_path, &text, why), CR_OK);
    assert_string_equal(why, "");
    json_t *file = json_loads(text, 0, NULL);
    assert_string_equal(list_committees(file), committees);
    assert_true(json_equal(file, pool->credentials.trust_json));
    json_decref(file);
    free(text);
}

/* The second update works although the first node is removed, and leaves a gap in the pool. */
static void a_program_makes_and_updates_the_file_of_its_client(void **state)
{
    (void)state;
    char *text = NULL;
    the = (struct scene){.latest = 6, .has_second = true, .file = the.file};
    start_nodes();
    update_client("1:50:50 5:0:0 ");
    the.latest = LAST_EPOCH;
    assert_int_equal(cr_client_remove_node(client, mocks[0].url), CR_OK);
    update_client(ALL_COMMITTEES);
    the.latest = RECOVERY;
    assert_int_equal(cr_client_update_trust(client, genesis_path, &text, why), CR_ERR_UNTRUSTED);
    assert_int_equal(cr_client_update_trust(client, folder, &text, why), CR_ERR_CONFIG);
    assert_null(text);
    assert_string_equal(list_committees(pool->credentials.trust_json), ALL_COMMITTEES);
    stop();
}

static int make_chain(void **state)
{
    (void)state;
    assert_non_null(mkdtemp(folder));
    (void)snprintf(genesis_path, sizeof genesis_path, "%s/genesis.json", folder);
    make_genesis(genesis_path);
    for (uint64_t epoch = 2; epoch <= LAST_EPOCH; epoch++)
        certificates[epoch] = make_certificate(epoch);
    far_certificate = make_certificate(FAR_EPOCH);
    recovery_certificate = make_certificate(RECOVERY);
    (void)snprintf(recovery_origin, sizeof recovery_origin, "%d:%s", RECOVERY,
                   cr_client_text(recovery_certificate, "origin"));
    for (int seat = 0; seat < SEATS; seat++)
        endorsements[seat] =
            json_pack("[o,o]", make_endorsement(seat, 0, 1), make_endorsement(seat, RECOVERY, 2));
    return 0;
}

static int remove_chain(void **state)
{
    (void)state;
    return unlink(genesis_path) | rmdir(folder);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_update_gives_the_same_as_a_new_file),
        cmocka_unit_test(an_export_has_the_certificates_around_each_change),
        cmocka_unit_test(no_failed_request_makes_a_smaller_file),
        cmocka_unit_test(a_missing_member_is_a_failure),
        cmocka_unit_test(a_missing_summary_comes_from_another_node_or_is_named),
        cmocka_unit_test(a_summary_of_another_commit_is_ignored),
        cmocka_unit_test(one_honest_node_shows_what_another_hides),
        cmocka_unit_test(the_last_node_left_cannot_hide_an_undone_change),
        cmocka_unit_test(no_change_is_skipped_that_a_failed_node_may_prove),
        cmocka_unit_test(a_long_gap_is_crossed_and_named_if_it_hides_a_change),
        cmocka_unit_test(no_node_can_widen_a_gap),
        cmocka_unit_test(a_trusted_epoch_leaves_out_no_committee_silently),
        cmocka_unit_test(former_validators_end_by_the_trusted_epoch),
        cmocka_unit_test(false_certificates_and_other_chains_are_refused),
        cmocka_unit_test(keys_must_be_endorsed_and_are_bounded),
        cmocka_unit_test(an_update_drops_only_what_the_order_says),
        cmocka_unit_test(a_recovery_needs_its_origin_and_drops_the_abandoned_branch),
        cmocka_unit_test(earlier_eras_are_dropped_after_a_fork_but_not_after_a_failure),
        cmocka_unit_test(a_program_makes_and_updates_the_file_of_its_client),
    };
    return cmocka_run_group_tests(tests, make_chain, remove_chain);
}
