/* SPDX-License-Identifier: Apache-2.0 */
/* link_test.c: the rules of the contract link.wasm, with each attempt of docs/spec/link.md. The
 * source is generated, and signs what the test wants. The only argument is the module. */
#include "base/prng.h"
#include "crypto/verifier.h"
#include "home.h"
#include "witnessed.h"

enum { SEATS = 4, QUORUM = 3, COSIGNER_BYTES = 2 + CR_MLDSA44_SIG_BYTES };
#define FALSE_TIME "the time of the commit is not within 10 minutes of ours"
#define STRANGER   "no writer of the link stands behind this key"
#define EXPECT     assert_string_equal

static const char *module_path;

static void send_keys(uint64_t era)
{
    for (uint32_t seat = 0; seat < source.seats; seat++) {
        if (source.validators[seat].stake == 0) continue;
        write_endorsement(seat, era);
        EXPECT(send_bundle("key"), "ok");
    }
}

static const char *supply_table(const struct certificate *trusted)
{
    write_certificate(trusted, 0);
    add_table();
    return send_bundle("advance");
}

static void open_link(uint32_t seats, uint32_t members)
{
    make_source(seats, members);
    entries.count = 0;
    const struct certificate first = deploy_link(module_path);
    EXPECT(supply_table(&first), "ok");
    send_keys(0);
}

static const char *import(const struct fact *fact, uint32_t signers)
{
    write_import(fact, signers, 1);
    return send_bundle("import");
}

static const char *advance(uint64_t epoch, uint32_t signers)
{
    const struct certificate next = begin_epoch(epoch, next_summary());
    write_certificate(&next, signers);
    return send_bundle("advance");
}

static const char *check(const char *value)
{
    char input[128];
    (void)snprintf(input, sizeof input, "{\"key\":\"cargo/7\",\"value\":\"%s\"}", value);
    return call(&home.stranger, "check", input);
}

/* `members` are further ones, each after a comma. */
static const char *trust_with(const struct cr_hash *sender, const struct certificate *c,
                              const char *members)
{
    const struct cr_hash origin = cr_epoch_origin(&source.genesis_id, &c->epoch);
    char input[256];
    (void)snprintf(input, sizeof input, "{\"epoch\":%llu,\"origin\":\"%s\"%s}",
                   (unsigned long long)c->epoch.number, hex_of(&origin), members);
    return call(sender, "trust", input);
}

static const char *trust(const struct cr_hash *sender, const struct certificate *c)
{
    return trust_with(sender, c, "");
}

static void reopen(uint64_t epoch)
{
    const struct certificate trusted = begin_epoch(epoch, next_summary());
    EXPECT(trust(&home.admin, &trusted), "ok");
    EXPECT(supply_table(&trusted), "ok");
}

/* ---- imports ---- */

static void older_imports_have_no_effect(void **unused)
{
    (void)unused;
    static struct fact old;
    open_link(SEATS, SEATS);
    EXPECT(check("held"), "the link has not imported this key");
    old = *prove("cargo/7", "held");
    old.entry.bytes = old.entry_bytes;
    old.proof.bytes = old.proof_bytes;
    EXPECT(import(prove("cargo/7", "cleared"), QUORUM), "ok");
    EXPECT(import(&old, QUORUM), "ok");
    EXPECT(check("cleared"), "ok");
    EXPECT(check("held"), "the source has another value");
    EXPECT(call(&home.stranger, "check", "{\"key\":\"cargo/7\",\"absent\":true}"),
           "the source has this key");
    EXPECT(call(&home.stranger, "check", "{\"key\":\"cargo/7\",\"absent\":false}"),
           "\"absent\" must be true");

    EXPECT(import(prove("cargo/7", NULL), QUORUM), "ok");
    EXPECT(import(&old, QUORUM), "ok");
    EXPECT(check("held"), "the source does not have this key");
    EXPECT(call(&home.stranger, "check", "{\"key\":\"cargo/7\",\"absent\":true}"), "ok");
    EXPECT(import(prove("cargo/7", ""), QUORUM), "ok");
    EXPECT(check(""), "ok");
}

static void a_check_can_demand_an_age(void **unused)
{
    (void)unused;
    static const char fresh[] = "{\"key\":\"cargo/7\",\"value\":\"cleared\",\"age_ms\":5000}";
    open_link(SEATS, SEATS);
    EXPECT(import(prove("cargo/7", "cleared"), QUORUM), "ok");
    cr_sandbox_wait(home.sandbox, 5000);
    EXPECT(call(&home.stranger, "check", fresh), "ok");
    cr_sandbox_wait(home.sandbox, 1);
    EXPECT(call(&home.stranger, "check", fresh), "the import of this key is too old");
    EXPECT(import(prove("cargo/7", "cleared"), QUORUM), "ok");
    EXPECT(call(&home.stranger, "check", fresh), "ok");
}

static void an_import_is_recent_and_below_the_prefix(void **unused)
{
    (void)unused;
    char key[CR_LINK_KEY_BYTES_MAX + 2] = "cargo/";
    open_link(SEATS, SEATS);
    struct fact *fact = prove("cargo/7", "cleared");
    fact->summary.timestamp_ms += CR_LINK_SKEW_MS + 1;
    EXPECT(import(fact, QUORUM), FALSE_TIME);
    cr_sandbox_wait(home.sandbox, 2 * CR_LINK_SKEW_MS + 2);
    EXPECT(import(fact, QUORUM), FALSE_TIME);
    fact = prove("cargo/7", "cleared");
    EXPECT(advance(FIRST_EPOCH + 1, QUORUM), "ok");
    EXPECT(import(fact, QUORUM), "the commit is before the epoch of the link");

    EXPECT(import(prove("cargo", "x"), QUORUM), "a key is not below the prefix");
    EXPECT(import(prove("other/7", "x"), QUORUM), "a key is not below the prefix");
    memset(key + strlen(key), 'x', CR_LINK_KEY_BYTES_MAX - strlen(key));
    EXPECT(import(prove(key, "x"), QUORUM), "ok");
    key[CR_LINK_KEY_BYTES_MAX] = 'x';
    EXPECT(import(prove(key, "x"), QUORUM), "a key is too long for the link");
    char input[sizeof key + 32];
    (void)snprintf(input, sizeof input, "{\"key\":\"%s\",\"absent\":true}", key);
    EXPECT(call(&home.stranger, "check", input), "a key is too long for the link");
    for (uint32_t copies = 0; copies <= CR_LINK_RECORDS_MAX + 1;
         copies += CR_LINK_RECORDS_MAX + 1) {
        write_import(prove("cargo/7", "x"), QUORUM, copies);
        EXPECT(send_bundle("import"), "an import has 1 to 64 records");
    }
}

/* Six members, so that four are exactly two thirds. */
static void signers_are_a_quorum_of_different_members(void **unused)
{
    (void)unused;
    enum { FIRST_AT = CR_SUMMARY_BYTES + 2 };
    open_link(7, 6);
    const struct fact *fact = prove("cargo/7", "cleared");
    EXPECT(import(fact, 0), "the signers are no quorum");
    EXPECT(import(fact, 4), "the signers are no quorum");
    EXPECT(import(fact, 7), "a signer has no stake");
    write_import(fact, 5, 1);
    memcpy(bundle.bytes + FIRST_AT + COSIGNER_BYTES, bundle.bytes + FIRST_AT, COSIGNER_BYTES);
    EXPECT(send_bundle("import"), "the signers do not ascend");
    cr_store_le(bundle.bytes + FIRST_AT, CR_VALIDATORS_MAX, 2);
    EXPECT(send_bundle("import"), "a signer has no stake");
    EXPECT(import(fact, 5), "ok");

    EXPECT(advance(FIRST_EPOCH + 1, 0), "the signers are no quorum");
    EXPECT(advance(FIRST_EPOCH + 1, 4), "the signers are no quorum");
    EXPECT(advance(FIRST_EPOCH + 1, 7), "a signer has no stake");
    EXPECT(advance(FIRST_EPOCH + 1, 5), "ok");
    EXPECT(advance(FIRST_EPOCH + 1, 5), "the link has a later epoch, or this one");
}

/* ---- changed bytes ---- */

static void expect_refusal(const char *function, size_t at)
{
    if (strcmp(send_bundle(function), "ok") == 0)
        fail_msg("%s passes, changed at %zu", function, at);
    assert_int_equal(home.outcome.result, CR_RESULT_CONTRACT_FAILED); /* so it names a cause */
}

/* Each byte outside the range `sampled`, which has only keys and signatures. Then any ending. */
static void change_each_byte(const char *function, size_t sampled, size_t sampled_end)
{
    struct cr_prng prng = cr_prng_stream(52, 0, 0);
    const size_t count = bundle.out.position;
    for (size_t at = 0; at < count; at += at >= sampled && at + 64 < sampled_end ? 61 : 1) {
        const uint8_t change = (uint8_t)(1 + cr_prng_below(&prng, 255));
        bundle.bytes[at] ^= change;
        expect_refusal(function, at);
        bundle.bytes[at] ^= change;
        bundle.out.position = at;
        expect_refusal(function, at);
        bundle.out.position = count;
    }
    bundle.out.position++;
    expect_refusal(function, count);
    bundle.out.position--;
    EXPECT(send_bundle(function), "ok");
}

static void no_changed_bundle_passes(void **unused)
{
    (void)unused;
    open_link(SEATS, SEATS);
    for (uint32_t exists = 0; exists < 2; exists++) {
        write_import(prove("cargo/7", exists ? "cleared" : NULL), QUORUM, 1);
        change_each_byte("import", CR_SUMMARY_BYTES + 8, (size_t)QUORUM * COSIGNER_BYTES);
    }
    write_endorsement(1, 0);
    change_each_byte("key", 16, bundle.out.position);
    source.validators[0].stake++;
    const struct certificate next = begin_epoch(FIRST_EPOCH + 1, next_summary());
    write_certificate(&next, QUORUM);
    add_table();
    change_each_byte("advance", CR_EPOCH_CERT_HEAD_BYTES + CR_SUMMARY_BYTES + 8,
                     bundle.out.position);
}

static bool verifier_accepts(const struct fact *fact)
{
    static struct cr_receipt_claim claim;
    static struct cr_receipt receipt;
    static uint8_t text[CR_RECEIPT_BYTES_MAX];
    const struct cr_receipt_entry entry = {
        CR_ENTRY_RECORD,
        {(const uint8_t *)fact->key, (uint32_t)strlen(fact->key)},
        fact->proof,
        fact->entry};
    const struct cr_tree_head head =
        cr_tree_head_of("port", &source.genesis_id, CR_TREE_OF_STATE, &fact->summary);
    struct cr_writer out = cr_writer_of(text, sizeof text);
    cr_receipt_claim_entry(&claim, &fact->summary, &entry);
    cr_receipt_claim_write(&out, &claim);
    cr_tree_head_write(&out, &head);
    return cr_receipt_read(&receipt, text, out.position);
}

/* The quorum signs whatever results. So creto-verify and the link judge the same proof. */
static void the_link_judges_proofs_as_the_verifier_does(void **unused)
{
    (void)unused;
    struct cr_prng prng = cr_prng_stream(52, 1, 0);
    uint32_t accepted = 0;
    open_link(1, 1);
    for (uint32_t round = 0; round < 600; round++) {
        struct fact *f = prove("cargo/7", round % 2 ? "cleared" : NULL);
        const uint8_t byte = (uint8_t)cr_prng_below(&prng, 24);
        switch (cr_prng_below(&prng, 6)) {
        case 0: f->proof_bytes[cr_prng_below(&prng, 8)] = byte; break;
        case 1: f->proof.count = (uint32_t)cr_prng_below(&prng, f->proof.count + 80); break;
        case 2: f->entry.count = (uint32_t)cr_prng_below(&prng, 70); break;
        case 3: f->entry_bytes[cr_prng_below(&prng, 60)] = byte; break;
        case 4: f->key = byte % 2 ? "cargo/8" : "cargo/7"; break;
        default: break;
        }
        const bool is_accepted = strcmp(import(f, 1), "ok") == 0;
        assert_int_equal(is_accepted, verifier_accepts(f));
        accepted += is_accepted;
    }
    assert_in_range(accepted, 100, 400);
}

/* ---- keys and tables ---- */

static void a_new_consensus_key_drops_the_cosigner_key(void **unused)
{
    (void)unused;
    static struct bundle old_endorsement;
    open_link(SEATS, SEATS);
    write_endorsement(0, 0);
    old_endorsement = bundle;
    struct cr_secret_key *retired = source.cosigner[0];
    source.cosigner[0] = NULL;
    rotate(0);
    EXPECT(advance(FIRST_EPOCH + 1, SEATS), "a consensus key is not that of its seat");
    EXPECT(advance(FIRST_EPOCH + 1, QUORUM), "the table is not that of the epoch");
    add_table();
    EXPECT(send_bundle("advance"), "ok");

    cr_secret_key_free(source.cosigner[0]);
    source.cosigner[0] = retired;
    EXPECT(import(prove("cargo/7", "x"), SEATS), "a signer has no cosigner key here");
    bundle = old_endorsement;
    EXPECT(send_bundle("key"), "a consensus key is not that of its seat");
}

static void a_validator_can_replace_its_cosigner_key(void **unused)
{
    (void)unused;
    open_link(SEATS, SEATS);
    make_key(&source.cosigner[3], CR_ALG_MLDSA44);
    EXPECT(import(prove("cargo/7", "x"), QUORUM), "a cosignature is false");
    write_endorsement(3, CR_ERA_EPOCHS);
    EXPECT(send_bundle("key"), "the key is of another era");
    send_keys(0);
    EXPECT(import(prove("cargo/7", "x"), QUORUM), "ok");
}

static void nothing_of_another_chain_passes(void **unused)
{
    (void)unused;
    open_link(SEATS, SEATS);
    source.genesis_id.bytes[0] ^= 1;
    EXPECT(import(prove("cargo/7", "x"), QUORUM), "a cosignature is false");
    EXPECT(advance(FIRST_EPOCH + 1, QUORUM), "a vote is false");
    write_endorsement(0, 0);
    EXPECT(send_bundle("key"), "the endorsement is false");
}

static void an_unknown_format_is_named(void **unused)
{
    (void)unused;
    open_link(SEATS, SEATS);
    struct certificate next = begin_epoch(FIRST_EPOCH + 1, next_summary());
    next.epoch.committee = cr_hash_of("CVT4", 4);
    write_certificate(&next, QUORUM);
    cr_write_bytes(&bundle.out, "CVT4", 4);
    EXPECT(send_bundle("advance"), "the table has an unknown format");
    write_import(prove("cargo/7", "x"), QUORUM, 1);
    bundle.bytes[3] = '3';
    EXPECT(send_bundle("import"), "the summary has an unknown format");
    const struct cr_hash key = cr_entry_key(CR_ENTRY_RECORD, (const uint8_t *)"cargo/7", 7);
    put_known(NULL, &key, (const uint8_t *)"x", 1);
    (void)write_witnessed("cargo/7", QUORUM);
    EXPECT(send_bundle("import"), "an entry has an unknown format");
}

static struct bundle table;

/* Returns its size. */
static size_t write_table(void)
{
    (void)begin_bundle();
    add_table();
    table = bundle;
    return bundle.out.position;
}

/* A table is read only if it has the trusted hash. So here the admin trusts whatever it is. */
static const char *trust_table(size_t count)
{
    struct certificate next = begin_epoch(FIRST_EPOCH + 1, next_summary());
    next.epoch.committee = cr_hash_of(table.bytes, count);
    EXPECT(trust(&home.admin, &next), "ok");
    write_certificate(&next, 0);
    cr_write_bytes(&bundle.out, table.bytes, count);
    return send_bundle("advance");
}

static void no_table_traps_the_link(void **unused)
{
    (void)unused;
    struct cr_prng prng = cr_prng_stream(52, 2, 0);
    uint32_t accepted = 0;
    open_link(2, 1);
    for (uint32_t round = 0; round < 1000; round++) {
        size_t count = write_table();
        if (round % 8 == 0) count = cr_prng_below(&prng, count + 8);
        for (uint64_t left = cr_prng_below(&prng, 3); left > 0; left--)
            table.bytes[cr_prng_below(&prng, 80)] = (uint8_t)cr_prng_below(&prng, 256);
        if (strcmp(trust_table(count), "ok") == 0)
            accepted++;
        else
            assert_int_equal(home.outcome.result, CR_RESULT_CONTRACT_FAILED);
    }
    assert_in_range(accepted, 300, 900);
}

static void a_table_keeps_its_limits(void **unused)
{
    (void)unused;
    enum { SEATS_AT = 8 + CR_HASH_BYTES, NAME_BYTES_AT = SEATS_AT + 2 };
    open_link(1, 1);
    const size_t count = write_table();
    const uint8_t *key =
        memmem(table.bytes, count, source.validators[0].consensus_key.bytes, CR_MLDSA65_KEY_BYTES);
    const size_t places[] = {SEATS_AT, NAME_BYTES_AT, (size_t)(key - 1 - table.bytes)};
    for (size_t i = 0; i < CR_COUNT_OF(places); i++) {
        (void)write_table();
        table.bytes[places[i]] = 255;
        const size_t end = places[i] == NAME_BYTES_AT ? NAME_BYTES_AT + 1 + 255 : count;
        EXPECT(trust_table(end), "the table has an unknown format");
    }
    source.validators[0].stake = 0;
    EXPECT(trust_table(write_table()), "the table has no stake");
}

/* ---- opening and closing ---- */

static void expect_closed(const char *message)
{
    EXPECT(check("cleared"), message);
    EXPECT(import(prove("cargo/7", "x"), QUORUM), message);
    write_endorsement(0, 0);
    EXPECT(send_bundle("key"), message);
}

static void a_link_waits_for_the_trusted_table(void **unused)
{
    (void)unused;
    make_source(SEATS, SEATS);
    const struct certificate first = deploy_link(module_path);
    expect_closed("the link has no table yet");
    write_certificate(&first, 0);
    EXPECT(send_bundle("advance"), "the table is not that of the epoch");
    source.validators[0].stake++;
    EXPECT(supply_table(&first), "the table is not that of the epoch");
    const struct certificate other = begin_epoch(FIRST_EPOCH, first.summary);
    EXPECT(supply_table(&other), "the link waits for the epoch that its admin trusts");
    EXPECT(trust(&home.watcher, &other), "only the admin trusts an epoch");
    source.validators[0].stake--;
    EXPECT(supply_table(&first), "ok");
}

static void old_certificates_do_not_keep_it_open(void **unused)
{
    (void)unused;
    open_link(SEATS, SEATS);
    EXPECT(import(prove("cargo/7", "cleared"), QUORUM), "ok");
    const struct certificate old = begin_epoch(FIRST_EPOCH + 1, next_summary());
    struct cr_summary future = next_summary();
    future.timestamp_ms += PERIOD_MS + CR_LINK_SKEW_MS;
    cr_sandbox_wait(home.sandbox, PERIOD_MS - 1);
    write_certificate(&old, QUORUM);
    EXPECT(send_bundle("advance"), "ok");
    const struct certificate early = begin_epoch(FIRST_EPOCH + 2, future);
    write_certificate(&early, QUORUM);
    EXPECT(send_bundle("advance"), "the epoch begins in the future");
    EXPECT(check("cleared"), "ok");

    cr_sandbox_wait(home.sandbox, 1);
    expect_closed("the link has expired");
    EXPECT(advance(FIRST_EPOCH + 2, QUORUM), "the link has expired");
    EXPECT(trust(&home.admin, &old), "ok");
    EXPECT(supply_table(&old), "the epoch is older than the trusting period");
    reopen(FIRST_EPOCH + 2);
    EXPECT(check("cleared"), CR_LINK_NOT_IMPORTED);
}

static void a_freeze_ends_the_generation(void **unused)
{
    (void)unused;
    open_link(SEATS, SEATS);
    EXPECT(import(prove("cargo/7", "cleared"), QUORUM), "ok");
    EXPECT(call(&home.stranger, "freeze", ""), "only the admin and watchers freeze the link");
    EXPECT(call(&home.watcher, "freeze", ""), "ok");
    expect_closed("the link is frozen");
    EXPECT(advance(FIRST_EPOCH + 1, QUORUM), "the link is frozen");
    reopen(FIRST_EPOCH + 1);
    EXPECT(check("cleared"), "the link has not imported this key");
}

static void a_recovery_freezes_the_link(void **unused)
{
    (void)unused;
    open_link(SEATS, SEATS);
    EXPECT(import(prove("cargo/7", "cleared"), QUORUM), "ok");
    EXPECT(advance(CR_ERA_EPOCHS, 1), "too few have signed the recovery");
    EXPECT(check("cleared"), "ok");
    EXPECT(advance(CR_ERA_EPOCHS, 2), "ok");
    expect_closed("the link is frozen");

    reopen(CR_ERA_EPOCHS);
    EXPECT(check("cleared"), "the link has not imported this key");
    EXPECT(import(prove("cargo/7", "x"), QUORUM), "a signer has no cosigner key here");
    EXPECT(advance(FIRST_EPOCH + 1, QUORUM), "the link has a later epoch, or this one");
    send_keys(CR_ERA_EPOCHS);
    EXPECT(import(prove("cargo/7", "x"), QUORUM), "ok");
}

static void imports_outlast_a_trust_but_no_expiry(void **unused)
{
    (void)unused;
    open_link(SEATS, SEATS);
    EXPECT(import(prove("cargo/7", "cleared"), QUORUM), "ok");
    cr_sandbox_wait(home.sandbox, PERIOD_MS - 1);
    reopen(FIRST_EPOCH + 1);
    EXPECT(check("cleared"), "ok");

    cr_sandbox_wait(home.sandbox, PERIOD_MS - 1);
    const struct certificate trusted = begin_epoch(FIRST_EPOCH + 2, next_summary());
    EXPECT(trust(&home.admin, &trusted), "ok");
    cr_sandbox_wait(home.sandbox, 1); /* they expire while the link waits */
    EXPECT(supply_table(&trusted), "ok");
    EXPECT(check("cleared"), CR_LINK_NOT_IMPORTED);
}

static void reopen_with(const char *members)
{
    const struct certificate trusted = begin_epoch(FIRST_EPOCH, next_summary());
    EXPECT(trust_with(&home.admin, &trusted, members), "ok");
    EXPECT(supply_table(&trusted), "ok");
}

static void the_period_can_be_changed(void **unused)
{
    (void)unused;
    open_link(SEATS, SEATS);
    EXPECT(import(prove("cargo/7", "cleared"), QUORUM), "ok");
    reopen_with(",\"period_ms\":1000");
    EXPECT(check("cleared"), "ok");
    cr_sandbox_wait(home.sandbox, 1000);
    EXPECT(check("cleared"), "the link has expired");
    reopen_with(",\"period_ms\":9000"); /* revives nothing */
    EXPECT(check("cleared"), CR_LINK_NOT_IMPORTED);
}

/* ---- removal ---- */

/* Returns how many records the link deletes. */
static uint32_t remove_key(uint64_t generation)
{
    struct cr_writer *out = begin_bundle();
    struct cr_hash actor;
    struct cr_op action;
    uint32_t deleted = 0;
    cr_write_le(out, generation, 8);
    cr_write_le(out, 1, 1);
    write_sized(out, "cargo/7", 7);
    EXPECT(send_bundle("remove"), "ok");
    while (cr_action_next(&home.outcome.step.actions, &actor, &action))
        deleted += action.type == CR_OP_DELETE;
    return deleted;
}

static void pass_a_second(uint64_t epoch)
{
    cr_sandbox_wait(home.sandbox, 999);
    EXPECT(advance(epoch, QUORUM), "ok");
    cr_sandbox_wait(home.sandbox, 2);
}

/* The period is far below the 10 minutes for which a proof is taken. */
static void a_removal_allows_no_replay(void **unused)
{
    (void)unused;
    static struct bundle replay;
    open_link(SEATS, SEATS);
    reopen_with(",\"period_ms\":1000");
    EXPECT(import(prove("cargo/7", "cleared"), QUORUM), "ok");
    pass_a_second(FIRST_EPOCH + 1);
    assert_int_equal(remove_key(1), 0);
    write_import(prove("cargo/7", "cleared"), QUORUM, 1);
    replay = bundle;
    EXPECT(import(prove("cargo/7", NULL), QUORUM), "ok");
    EXPECT(advance(FIRST_EPOCH + 2, QUORUM), "ok");
    assert_int_equal(remove_key(1), 0);
    pass_a_second(FIRST_EPOCH + 3);
    assert_int_equal(remove_key(1), 1);
    bundle = replay;
    EXPECT(send_bundle("import"), "the commit is before the epoch of the link");

    EXPECT(import(prove("cargo/7", "cleared"), QUORUM), "ok");
    EXPECT(call(&home.watcher, "freeze", ""), "ok");
    reopen(FIRST_EPOCH + 4);
    EXPECT(import(prove("cargo/7", "cleared"), QUORUM), "ok");
    assert_int_equal(remove_key(1), 2);
    EXPECT(check("cleared"), "ok");
}

/* ---- writers ---- */

static const struct cr_hash nobody, port = {{1}}, shop = {{2}};

static void pin_port(const char *proof)
{
    char members[128];
    (void)snprintf(members, sizeof members, ",\"writers\":[\"%s\"],\"proof\":\"%s\"", hex_of(&port),
                   proof);
    reopen_with(members);
    reserve("cargo/", &port, 1);
}

static void open_with_writers(void)
{
    open_link(SEATS, SEATS);
    pin_port("writer");
    begin_protocol_3();
}

static const char *judge_record(void)
{
    (void)write_witnessed("cargo/7", QUORUM);
    EXPECT(send_bundle("import"), "ok");
    return check("cleared");
}

static const char *judge_absence(void)
{
    (void)write_witnessed("cargo/a/b/7", QUORUM);
    EXPECT(send_bundle("import"), "ok");
    return call(&home.stranger, "check", "{\"key\":\"cargo/a/b/7\",\"absent\":true}");
}

static void only_the_record_of_a_writer_counts(void **unused)
{
    (void)unused;
    open_with_writers();
    put_record("cargo/7", &shop);
    EXPECT(judge_record(), STRANGER);
    give_record("cargo/7", &shop, &port);
    EXPECT(judge_record(), STRANGER);
    put_record("cargo/7", &port);
    EXPECT(judge_record(), "ok");
    give_record("cargo/7", &port, &shop);
    EXPECT(judge_record(), "ok");
    put_record("cargo/7", &shop);
    EXPECT(judge_record(), STRANGER);

    (void)write_witnessed("cargo/7", QUORUM);
    bundle.bytes[entries.last_witness_at + 100] ^= 1;
    EXPECT(send_bundle("import"), "a proof is false");
    bundle.out.position = entries.last_witness_at;
    EXPECT(send_bundle("import"), "a witness is missing");
}

static void an_enrolled_account_counts_until_it_leaves(void **unused)
{
    (void)unused;
    open_with_writers();
    enrol(&shop, &port, false);
    put_record("cargo/7", &shop);
    EXPECT(judge_record(), "ok");
    enrol(&shop, &port, true);
    EXPECT(judge_record(), "ok");
    put_record("cargo/7", &shop);
    EXPECT(judge_record(), STRANGER);
}

static void an_absence_counts_below_a_prefix_of_a_writer(void **unused)
{
    (void)unused;
    open_with_writers();
    EXPECT(judge_absence(), "ok");
    reserve("cargo/", &nobody, 3);
    EXPECT(judge_absence(), CR_LINK_NOT_RESERVED);
    reserve("cargo/", &port, 3);
    EXPECT(judge_absence(), "ok");
    reserve("cargo/a/b/", &shop, 3);
    EXPECT(judge_absence(), CR_LINK_NOT_RESERVED);
}

static void weaker_proofs_serve_a_source_without_writers(void **unused)
{
    (void)unused;
    open_link(SEATS, SEATS);
    pin_port("writer");
    put_record("cargo/7", &port);
    EXPECT(judge_record(), STRANGER);
    begin_protocol_3();
    EXPECT(judge_record(), STRANGER);

    pin_port("prefix");
    EXPECT(check("cleared"), CR_LINK_NOT_IMPORTED);
    EXPECT(judge_record(), "ok");
    pin_port("prefix"); /* changes nothing */
    EXPECT(check("cleared"), "ok");
    reserve("cargo/", &shop, 1);
    EXPECT(judge_record(), STRANGER);
    reserve("cargo/", &port, 1);
    give_record("cargo/7", &shop, &port);
    EXPECT(judge_record(), STRANGER);

    pin_port("owner");
    EXPECT(judge_record(), "ok");
    put_record("cargo/7", &shop);
    EXPECT(judge_record(), STRANGER);
}

/* As a relayer of version 0.4.0 does. Afterwards the bundle has the witnesses again. */
static void import_without_witnesses(const char *key)
{
    const size_t witnesses_at = write_witnessed(key, QUORUM), end = bundle.out.position;
    bundle.out.position = witnesses_at;
    EXPECT(send_bundle("import"), "ok");
    bundle.out.position = end;
}

static void an_import_without_witnesses_undoes_no_proof(void **unused)
{
    (void)unused;
    open_with_writers();
    put_record("cargo/7", &port);
    import_without_witnesses("cargo/7");
    EXPECT(check("cleared"), CR_LINK_NO_WITNESSES);
    EXPECT(send_bundle("import"), "ok");
    EXPECT(check("cleared"), "ok");
    import_without_witnesses("cargo/7");
    EXPECT(check("cleared"), "ok");
    give_record("cargo/7", &shop, &port);
    import_without_witnesses("cargo/7");
    EXPECT(check("cleared"), CR_LINK_NO_WITNESSES);

    EXPECT(judge_absence(), "ok");
    import_without_witnesses("cargo/a/b/7");
    EXPECT(call(&home.stranger, "check", "{\"key\":\"cargo/a/b/7\",\"absent\":true}"), "ok");
}

/* Each time, a stranger's import of a later commit comes just before that of the relayer. */
static void imports_without_witnesses_do_not_outrun_a_relayer(void **unused)
{
    static struct bundle prepared;
    (void)unused;
    open_with_writers();
    put_record("cargo/7", &port);
    for (int attempt = 0; attempt < 2; attempt++) {
        write_witnessed("cargo/7", QUORUM);
        prepared = bundle;
        import_without_witnesses("cargo/7");
        bundle = prepared;
        EXPECT(send_bundle("import"), "ok");
    }
    EXPECT(check("cleared"), "ok");
}

/* ---- size ---- */

static void print_cost(const char *what)
{
    printf("%-42s %7zu bytes %8u fuel\n", what, bundle.out.position, home.outcome.step.fuel_used);
}

static void one_call_passes_5000_epochs_of_64_members_in_128_seats(void **unused)
{
    (void)unused;
    static const uint32_t sizes[][3] = {{4, 4, 3}, {10, 10, 7}, {128, 64, 43}};
    for (size_t i = 0; i < CR_COUNT_OF(sizes); i++) {
        const uint32_t quorum = sizes[i][2];
        printf("%u members in %u seats:\n", sizes[i][1], sizes[i][0]);
        open_link(sizes[i][0], sizes[i][1]);
        print_cost("key");
        EXPECT(import(prove("cargo/7", "cleared"), quorum), "ok");
        print_cost("import of one record");
        EXPECT(check("cleared"), "ok");
        printf("check: %u fuel\n", home.outcome.step.fuel_used);
        write_import(prove("cargo/7", "cleared"), quorum, 11);
        EXPECT(send_bundle("import"), "ok");
        print_cost("with ten more proofs");
        EXPECT(advance(FIRST_EPOCH + 5000, quorum), "ok");
        print_cost("advance");
        source.validators[source.seats - 1].stake++;
        EXPECT(advance(FIRST_EPOCH + 5001, quorum), "the table is not that of the epoch");
        add_table();
        EXPECT(send_bundle("advance"), "ok");
        print_cost("advance with a new table");
        pin_port("prefix");
        put_record("cargo/7", &port);
        (void)write_witnessed("cargo/7", quorum);
        EXPECT(send_bundle("import"), "ok");
        print_cost("import with four witnesses");
    }
}

int main(int count, char **words)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(older_imports_have_no_effect),
        cmocka_unit_test(a_check_can_demand_an_age),
        cmocka_unit_test(an_import_is_recent_and_below_the_prefix),
        cmocka_unit_test(signers_are_a_quorum_of_different_members),
        cmocka_unit_test(no_changed_bundle_passes),
        cmocka_unit_test(the_link_judges_proofs_as_the_verifier_does),
        cmocka_unit_test(a_new_consensus_key_drops_the_cosigner_key),
        cmocka_unit_test(a_validator_can_replace_its_cosigner_key),
        cmocka_unit_test(nothing_of_another_chain_passes),
        cmocka_unit_test(an_unknown_format_is_named),
        cmocka_unit_test(no_table_traps_the_link),
        cmocka_unit_test(a_table_keeps_its_limits),
        cmocka_unit_test(a_link_waits_for_the_trusted_table),
        cmocka_unit_test(old_certificates_do_not_keep_it_open),
        cmocka_unit_test(a_freeze_ends_the_generation),
        cmocka_unit_test(a_recovery_freezes_the_link),
        cmocka_unit_test(only_the_record_of_a_writer_counts),
        cmocka_unit_test(an_enrolled_account_counts_until_it_leaves),
        cmocka_unit_test(an_absence_counts_below_a_prefix_of_a_writer),
        cmocka_unit_test(weaker_proofs_serve_a_source_without_writers),
        cmocka_unit_test(an_import_without_witnesses_undoes_no_proof),
        cmocka_unit_test(imports_without_witnesses_do_not_outrun_a_relayer),
        cmocka_unit_test(imports_outlast_a_trust_but_no_expiry),
        cmocka_unit_test(the_period_can_be_changed),
        cmocka_unit_test(a_removal_allows_no_replay),
        cmocka_unit_test(one_call_passes_5000_epochs_of_64_members_in_128_seats),
    };
    if (count != 2) return 2;
    module_path = words[1];
    cr_verifier_use(cr_verifier_start(NULL));
    return cmocka_run_group_tests(tests, NULL, NULL);
}
