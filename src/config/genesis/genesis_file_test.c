/* SPDX-License-Identifier: Apache-2.0 */
#include "base/testing/unit.h"

#include <stdio.h>
#include <unistd.h>

#include "base/prng.h"
#include "config/genesis/genesis_file.h"
#include "crypto/hash.h"
#include "ledger/governance/settings.h"
#include "wire/commit.h"

static char folder[64], path[128];
static struct cr_genesis *made, *loaded;
static struct cr_config_failure failure;

static int begin(void **state)
{
    (void)state;
    memcpy(folder, "/tmp/creto-genesis-XXXXXX", sizeof "/tmp/creto-genesis-XXXXXX");
    made = calloc(1, sizeof *made);
    loaded = calloc(1, sizeof *loaded);
    if (mkdtemp(folder) == NULL || made == NULL || loaded == NULL) return 1;
    (void)snprintf(path, sizeof path, "%s/genesis.json", folder);
    return 0;
}

static int end(void **state)
{
    (void)state;
    free(made);
    free(loaded);
    (void)unlink(path); /* absent when the last test wrote none */
    return rmdir(folder);
}

static void fill_key(struct cr_public_key *key, enum cr_alg alg, uint64_t seed)
{
    struct cr_prng prng = cr_prng_stream(seed, alg, 0);
    key->alg = alg;
    for (uint32_t i = 0; i < cr_alg_key_bytes(alg); i++)
        key->bytes[i] = (uint8_t)cr_prng_next(&prng);
}

static void make(uint32_t validators, uint32_t accounts)
{
    memset(made, 0, sizeof *made);
    (void)snprintf(made->chain, sizeof made->chain, "test-1");
    made->timestamp_ms = 1700000000000;
    assert_true(cr_genesis_profile("lan", &made->params));
    made->validators_count = validators;
    for (uint32_t i = 0; i < validators; i++) {
        struct cr_genesis_validator *v = &made->validators[i];
        (void)snprintf(v->name, sizeof v->name, "node%u", i);
        (void)snprintf(v->address, sizeof v->address, "127.0.0.1:%u", 7000 + i);
        v->stake = 10;
        fill_key(&v->consensus_key, CR_ALG_MLDSA65, i);
        fill_key(&v->transport_key, CR_ALG_MLDSA65, 500 + i);
    }
    made->accounts_count = accounts;
    for (uint32_t i = 0; i < accounts; i++) {
        made->accounts[i].balance = i * UINT64_C(1000000);
        fill_key(&made->accounts[i].key, (enum cr_alg)(1 + i % 3), 1000 + i);
    }
}

static enum cr_err save(void)
{
    (void)unlink(path); /* left by the previous case */
    memset(&failure, 0, sizeof failure);
    return cr_genesis_save(made, path, &failure);
}

static char *read_file(size_t *count)
{
    FILE *file = fopen(path, "r");
    assert_non_null(file);
    char *text = calloc(1, 1 << 20);
    assert_non_null(text);
    *count = fread(text, 1, (1 << 20) - 1, file);
    assert_int_equal(fclose(file), 0);
    return text;
}

static void write_file(const char *text, size_t count)
{
    FILE *file = fopen(path, "w");
    assert_non_null(file);
    assert_int_equal(fwrite(text, 1, count, file), count);
    assert_int_equal(fclose(file), 0);
}

static enum cr_err load(void)
{
    memset(&failure, 0, sizeof failure);
    return cr_genesis_load(path, loaded, &failure);
}

/* Must hold: a genesis without an operator has no such member, and an id of zeros is refused. */
static void operator_account_is_optional(void **state)
{
    (void)state;
    size_t count;
    make(4, 1);
    assert_int_equal(save(), CR_OK);
    char *text = read_file(&count);
    assert_null(strstr(text, "operator"));
    free(text);
    assert_int_equal(load(), CR_OK);
    assert_true(cr_hash_is_zero(&loaded->operator_account));

    made->operator_account = cr_public_key_account(&made->accounts[0].key);
    assert_int_equal(save(), CR_OK);
    assert_int_equal(load(), CR_OK);
    assert_true(cr_hash_equal(&loaded->operator_account, &made->operator_account));
    text = read_file(&count);
    char *value = strstr(text, "\"operator\":\"");
    assert_non_null(value);
    memset(value + 12, '0', 64);
    write_file(text, count);
    assert_int_equal(load(), CR_ERR_CONFIG);
    free(text);
}

/* Must hold: loading returns every field that was saved, the id is the BLAKE3 hash of the file, and
 * the order of the validators before saving does not matter. */
static void saved_and_loaded_are_equal(void **state)
{
    (void)state;
    make(7, 5);
    assert_int_equal(save(), CR_OK);
    assert_int_equal(load(), CR_OK);
    assert_true(cr_hash_equal(&made->id, &loaded->id));
    assert_string_equal(loaded->chain, "test-1");
    assert_int_equal(loaded->timestamp_ms, made->timestamp_ms);
    assert_memory_equal(&loaded->params, &made->params, sizeof made->params);
    assert_int_equal(loaded->validators_count, 7);
    assert_int_equal(loaded->accounts_count, 5);
    assert_memory_equal(loaded->validators, made->validators, sizeof made->validators);
    assert_memory_equal(loaded->accounts, made->accounts, sizeof made->accounts);
    for (uint32_t i = 1; i < 7; i++) {
        assert_true(memcmp(loaded->validators[i - 1].consensus_key.bytes,
                           loaded->validators[i].consensus_key.bytes, CR_MLDSA65_KEY_BYTES) < 0);
    }
    size_t count = 0;
    char *text = read_file(&count);
    const struct cr_hash id = cr_hash_of(text, count);
    assert_true(cr_hash_equal(&id, &made->id));
    free(text);

    const struct cr_hash before = made->id;
    make(7, 5);
    const struct cr_genesis_validator first = made->validators[0];
    made->validators[0] = made->validators[6];
    made->validators[6] = first;
    assert_int_equal(save(), CR_OK);
    assert_true(cr_hash_equal(&before, &made->id));
}

/* Must hold: protocol 1 has the bytes of format 1; any other protocol is in the file. */
static void format_1_names_no_protocol(void **state)
{
    (void)state;
    size_t count;
    make(4, 0);
    made->protocol = CR_PROTOCOL_1;
    assert_int_equal(save(), CR_OK);
    const struct cr_hash id = made->id;
    made->protocol = 0;
    assert_int_equal(save(), CR_OK);
    assert_true(cr_hash_equal(&made->id, &id));
    assert_int_equal(load(), CR_OK);
    assert_int_equal(loaded->protocol, CR_PROTOCOL_1);

    made->protocol = CR_PROTOCOL_2;
    assert_int_equal(save(), CR_OK);
    assert_int_equal(load(), CR_OK);
    assert_int_equal(loaded->protocol, CR_PROTOCOL_2);
    char *text = read_file(&count);
    assert_non_null(strstr(text, "\"format\":3,"));
    free(text);
    made->protocol = CR_PROTOCOL_4 + 1;
    assert_int_equal(save(), CR_ERR_CONFIG);
}

static void a_file_is_never_overwritten(void **state)
{
    (void)state;
    make(4, 0);
    assert_int_equal(save(), CR_OK);
    assert_int_equal(cr_genesis_save(made, path, &failure), CR_ERR_EXISTS);
    assert_non_null(strstr(failure.text, path));
    assert_int_equal(load(), CR_OK);
}

/* Set up: single bytes changed all over the file. Must hold: each file is refused or has another
 * id. */
static void no_byte_can_change_unnoticed(void **state)
{
    (void)state;
    make(4, 1);
    assert_int_equal(save(), CR_OK);
    size_t count = 0;
    char *text = read_file(&count);
    for (size_t i = 0; i < count; i += i < 256 || i + 256 > count ? 1 : 97) {
        const char before = text[i];
        text[i] = before == '1' ? '2' : '1';
        write_file(text, count);
        if (load() == CR_OK) assert_false(cr_hash_equal(&loaded->id, &made->id));
        text[i] = before;
    }
    free(text);
}

/* Must hold: other white space, line ends or notations of numbers are refused. */
static void only_canonical_json_is_accepted(void **state)
{
    (void)state;
    make(4, 0);
    assert_int_equal(save(), CR_OK);
    size_t count = 0;
    char *text = read_file(&count);
    char *changed = malloc(count + 64);
    assert_non_null(changed);

    memcpy(changed, text, count); /* no newline */
    write_file(changed, count - 1);
    assert_int_equal(load(), CR_ERR_CONFIG);
    changed[count] = '\n'; /* two newlines */
    write_file(changed, count + 1);
    assert_int_equal(load(), CR_ERR_CONFIG);
    changed[0] = ' '; /* a space in front */
    memcpy(changed + 1, text, count);
    write_file(changed, count + 1);
    assert_int_equal(load(), CR_ERR_CONFIG);
    assert_non_null(strstr(failure.text, "not canonical"));

    char *digit = strstr(text, "\"gc_depth\":64"); /* 64 -> 6.4e1 */
    assert_non_null(digit);
    const size_t head = (size_t)(digit - text) + 11;
    memcpy(changed, text, head);
    memcpy(changed + head, "6.4e1", 5);
    memcpy(changed + head + 5, text + head + 2, count - head - 2);
    write_file(changed, count + 3);
    assert_int_equal(load(), CR_ERR_CONFIG);
    free(changed);
    free(text);
}

/* Must hold: a copy in another encoding is refused, because its hash differs, and the message says
 * that an editor or a transfer has changed it. */
static void a_copy_in_another_encoding_is_explained(void **state)
{
    (void)state;
    make(4, 0);
    assert_int_equal(save(), CR_OK);
    size_t count = 0;
    char *text = read_file(&count);
    char *changed = calloc(2, count + 2);
    assert_non_null(changed);

    memcpy(changed, "\xef\xbb\xbf", 3);
    memcpy(changed + 3, text, count);
    write_file(changed, count + 3);
    assert_int_equal(load(), CR_ERR_CONFIG);
    assert_non_null(strstr(failure.text, "has changed its encoding or line ends"));

    memcpy(changed, text, count - 1);
    memcpy(changed + count - 1, "\r\n", 2);
    write_file(changed, count + 1);
    assert_int_equal(load(), CR_ERR_CONFIG);
    assert_non_null(strstr(failure.text, "has changed its encoding or line ends"));

    for (size_t i = 0; i < count; i++) { /* UTF-16 without a byte order mark */
        changed[2 * i] = text[i];
        changed[2 * i + 1] = 0;
    }
    write_file(changed, 2 * count);
    assert_int_equal(load(), CR_ERR_CONFIG);
    assert_non_null(strstr(failure.text, "has changed its encoding or line ends"));
    write_file("", 0);
    assert_int_equal(load(), CR_ERR_CONFIG);
    assert_non_null(strstr(failure.text, "is empty"));
    free(changed);
    free(text);
}

/* Saves what was made, and expects a message about the changed file. */
static void replace_in_made(const char *from, const char *to, const char *message)
{
    assert_int_equal(save(), CR_OK);
    size_t count = 0;
    char *text = read_file(&count), *at = strstr(text, from);
    assert_non_null(at);
    char *changed = calloc(1, count + strlen(to) + 1);
    assert_non_null(changed);
    const size_t head = (size_t)(at - text);
    memcpy(changed, text, head);
    memcpy(changed + head, to, strlen(to));
    memcpy(changed + head + strlen(to), at + strlen(from), count - head - strlen(from));
    write_file(changed, count - strlen(from) + strlen(to));
    assert_int_equal(load(), CR_ERR_CONFIG);
    if (strstr(failure.text, message) == NULL) print_error("%s: %s\n", to, failure.text);
    assert_non_null(strstr(failure.text, message));
    assert_non_null(strstr(failure.text, path));
    free(changed);
    free(text);
}

static void replace(const char *from, const char *to, const char *message)
{
    make(4, 1);
    replace_in_made(from, to, message);
}

/* Must hold: format 3 keeps settings and deciding accounts, and refuses wrong ones by name. */
static void format_3_has_settings_and_deciders(void **state)
{
    (void)state;
    make(4, 1);
    assert_int_equal(cr_genesis_set(made, "economy", 1, &failure), CR_ERR_CONFIG);
    made->registrar.bytes[0] = 1;
    assert_int_equal(save(), CR_ERR_CONFIG);
    made->protocol = CR_PROTOCOL_2;
    assert_false(cr_genesis_is_open(made));
    assert_int_equal(cr_genesis_set(made, "economy", 1, &failure), CR_OK);
    assert_true(cr_genesis_is_open(made));
    made->operator_account = cr_validators_group();
    assert_int_equal(cr_genesis_set(made, "vote_value", 2, &failure), CR_OK);
    assert_int_equal(cr_genesis_set(made, "min_stake", UINT64_C(1) << 62, &failure), CR_OK);
    assert_int_equal(cr_genesis_set(made, "tx_ttl_max", 16, &failure), CR_OK);
    assert_int_equal(cr_genesis_set(made, "tx_ttl_max", UINT64_C(1) << 32, &failure),
                     CR_ERR_CONFIG);
    assert_int_equal(cr_genesis_set(made, "protocol", 1, &failure), CR_ERR_CONFIG);
    assert_int_equal(save(), CR_OK);
    assert_int_equal(load(), CR_OK);
    const struct cr_settings wanted = cr_settings_of_genesis(made),
                             found = cr_settings_of_genesis(loaded);
    assert_memory_equal(&found, &wanted, sizeof found);
    assert_true(found.economy == 1 && found.vote_value == 2 && found.tx_ttl_max == 16);

    replace_in_made("\"validators\",", "\"everybody\",", "operator: no account id");
    replace_in_made("\"economy\":1,", "", "economy is missing");
    replace_in_made("\"economy\":1", "\"economy\":2", "must be 0 to 1");
    replace_in_made("\"vote_value\":2", "\"vote_value\":0", "must be 1 to 4294967296");
    replace_in_made("\"emission\":0", "\"emission\":-1", "emission: out of range");
    replace_in_made("\"balance\":0", "\"balance\":9223372036854775728", "times vote_value");
    assert_int_equal(cr_genesis_set(made, "economy", 0, &failure), CR_OK);
    replace_in_made("\"fee_kib\":0", "\"fee_kib\":1", "fees need economy=1");
}

static void make_with_protocol(uint32_t protocol)
{
    make(4, 1);
    made->protocol = protocol;
    made->operator_account = cr_validators_group();
}

static uint32_t seat_of(const struct cr_genesis *genesis, const char *name)
{
    uint32_t seat = 0;
    while (strcmp(genesis->validators[seat].name, name) != 0)
        seat++;
    return seat;
}

/* Must hold: an owner stays with its validator when they are sorted, only a file with an owner has
 * format 4, and an owner is an account that exists or the validator's own key, as for PROFILE. */
static void format_4_has_owners(void **state)
{
    (void)state;
    for (uint32_t owned = 0; owned < 4; owned++) {
        char name[CR_NAME_BYTES_MAX + 1];
        make_with_protocol(CR_PROTOCOL_2);
        const struct cr_hash owner = cr_public_key_account(&made->accounts[0].key);
        memcpy(name, made->validators[owned].name, sizeof name);
        made->owners[owned] = owner;
        assert_int_equal(save(), CR_OK);
        assert_int_equal(load(), CR_OK);
        for (uint32_t seat = 0; seat < 4; seat++)
            assert_int_equal(cr_hash_equal(&loaded->owners[seat], &owner),
                             seat == seat_of(loaded, name));
    }
    replace_in_made("\"format\":4", "\"format\":3", "needs format 4 if a validator has an owner");
    replace_in_made("\"owner\":\"", "\"owner\":\"0", "its owner is not 64 hexadecimal digits");

    memset(made->owners, 0, sizeof made->owners);
    replace_in_made("\"format\":3", "\"format\":4", "needs format 3");
    const struct cr_hash strangers[] = {{{1}},
                                        cr_validators_group(),
                                        cr_public_key_account(&made->validators[1].consensus_key),
                                        cr_public_key_account(&made->validators[0].transport_key)};
    for (uint32_t i = 0; i < CR_COUNT_OF(strangers); i++) {
        made->owners[0] = strangers[i];
        assert_int_equal(save(), CR_ERR_CONFIG);
        assert_non_null(strstr(failure.text, "is not among the accounts or groups"));
    }
    made->owners[0] = cr_public_key_account(&made->validators[0].consensus_key);
    assert_int_equal(save(), CR_OK);
    made->protocol = CR_PROTOCOL_DRAFT;
    assert_int_equal(save(), CR_ERR_CONFIG);
    made->protocol = CR_PROTOCOL_1;
    assert_int_equal(save(), CR_ERR_CONFIG);
    assert_non_null(strstr(failure.text, "need protocol 2"));
}

static void set(const char *name, uint64_t value)
{
    assert_int_equal(cr_genesis_set(made, name, value, &failure), CR_OK);
}

static struct cr_settings save_and_load(void)
{
    if (save() != CR_OK || load() != CR_OK) fail_msg("%s", failure.text);
    assert_true(cr_hash_equal(&loaded->id, &made->id));
    const struct cr_settings wanted = cr_settings_of_genesis(made),
                             found = cr_settings_of_genesis(loaded);
    assert_memory_equal(&found, &wanted, sizeof found);
    return found;
}

/* Set up: each setting, by its old name too, at both bounds and one beyond. */
static void format_3_keeps_every_setting_at_its_bounds(void **state)
{
    (void)state;
    const struct cr_setting *setting;
    for (uint32_t i = CR_SETTINGS_OF_PARAMS; (setting = cr_setting_at(i)) != NULL; i++) {
        const uint64_t values[] = {setting->least, setting->most, setting->most + 1,
                                   setting->least - 1};
        for (size_t k = 0; k < CR_COUNT_OF(values); k++) {
            make_with_protocol(CR_PROTOCOL_2);
            if (!cr_protocol_reaches(CR_PROTOCOL_2, setting->since)) {
                assert_int_equal(cr_genesis_set(made, setting->name, values[0], &failure),
                                 CR_ERR_CONFIG);
                continue;
            }
            set("economy", 1);
            if (k < 2) {
                set(setting->name, values[k]);
                const struct cr_settings found = save_and_load();
                if (setting->successor == 0)
                    assert_int_equal(cr_setting_get(&found, setting), values[k]);
                continue;
            }
            assert_false(cr_genesis_set(made, setting->name, values[k], &failure) == CR_OK &&
                         save() == CR_OK);
            assert_non_null(strstr(failure.text, setting->name));
        }
    }
}

/* Set up: an idle epoch of 20 s. Must hold: the file has only the new names. */
static void old_names_of_periods_are_converted(void **state)
{
    (void)state;
    make_with_protocol(CR_PROTOCOL_2);
    set("epoch_ms", 20000);
    set("unbonding_epochs", 3);
    set("jail_epochs", 2);
    set("quota_window", 400);
    set("proposal_ttl_max", 100000);
    set("half_life", 2000);
    const struct cr_settings found = save_and_load();
    assert_int_equal(found.unbonding_ms, 60000);
    assert_int_equal(found.jail_ms, 40000);
    assert_int_equal(found.quota_window_ms, 10000);
    assert_int_equal(found.proposal_ttl_ms, 2500000);
    assert_int_equal(found.half_life_ms, 50000);
    assert_int_equal(found.emission_ms, 20000);
    replace_in_made("\"jail_ms\":", "\"jail_epochs\":2,\"jail_ms\":", "jail_epochs");
    replace_in_made("\"jail_ms\":40000,", "", "jail_ms is missing");
}

/* Set up: all orders of settings that depend on each other, and of both names of one period. */
static void the_order_of_settings_does_not_matter(void **state)
{
    (void)state;
    enum { COUNT = 5, ORDERS = 120 };
    static const struct {
        const char *name;
        uint64_t value;
    } settings[COUNT] = {{"epoch_ms", 30000},
                         {"epoch_rounds", 50},
                         {"unbonding_epochs", 3},
                         {"jail_epochs", 2},
                         {"jail_ms", 7}};
    struct cr_hash first = {{0}};
    for (uint32_t order = 0; order < ORDERS; order++) {
        uint32_t left[COUNT] = {0, 1, 2, 3, 4};
        make_with_protocol(CR_PROTOCOL_2);
        for (uint32_t count = COUNT, rest = order; count > 0; rest /= count--) {
            set(settings[left[rest % count]].name, settings[left[rest % count]].value);
            left[rest % count] = left[count - 1];
        }
        assert_int_equal(save(), CR_OK);
        if (order == 0) first = made->id;
        assert_true(cr_hash_equal(&made->id, &first));
    }
    const struct cr_settings found = save_and_load();
    assert_int_equal(found.unbonding_ms, 3 * 50 * made->params.idle_delay_us / 1000);
    assert_int_equal(found.jail_ms, 7);
}

/* The id is the one that the last program with the draft computes for this genesis. */
static void a_genesis_of_the_draft_keeps_its_bytes(void **state)
{
    (void)state;
    char id[2 * CR_HASH_BYTES + 1];
    make_with_protocol(CR_PROTOCOL_DRAFT);
    set("economy", 1);
    set("unbonding_epochs", 3);
    set("half_life", 2000);
    assert_int_equal(save_and_load().unbonding_epochs, 3);
    cr_hex_encode(made->id.bytes, CR_HASH_BYTES, id);
    assert_string_equal(id, "65663f9aeb0472430aa169713afaafcedde3c068017787d1fe1ba9ec881f641c");
    replace_in_made("\"jail_epochs\":1,", "\"jail_epochs\":1,\"jail_ms\":1,", "jail_ms");
}

/* Set up: one wrong file for each rule. Must hold: it is refused, and the message names the rule.
 * */
static void wrong_files_are_explained(void **state)
{
    (void)state;
    replace("\"chain\":\"test-1\"", "\"chain\":\"a/b\"", "is no name");
    replace("\"chain\":\"test-1\",", "", "chain");
    replace("\"chain\":\"test-1\"", "\"chain\":\"test-1\",\"chains\":1", "chains");
    replace("\"chain\":\"test-1\"", "\"chain\":\"test-1\",\"chain\":\"test-1\"", "duplicate");
    replace("\"chain\":\"test-1\"", "\"chain\":\"12345678901234567890123456789012x\"", "too long");
    replace("\"format\":1", "\"format\":5", "format 5 is not known");
    replace("\"format\":1", "\"format\":2", "protocol: 1 needs format 1");
    replace("\"format\":1", "\"format\":3", "protocol: 1 needs format 1");
    replace("\"format\":1", "\"format\":1,\"protocol\":2", "protocol: 2 needs format 3");
    replace("\"format\":1", "\"format\":2,\"protocol\":2", "protocol: 2 needs format 3");
    replace("\"format\":1", "\"format\":3,\"protocol\":1003", "protocol: 1003 needs format 2");
    replace("\"format\":1", "\"format\":3,\"protocol\":0", "protocol: out of range");
    replace("\"format\":1", "\"format\":2,\"protocol\":1000",
            "protocol 1000 needs a newer program; this one knows up to 4");
    replace("\"timestamp_ms\":1700000000000", "\"timestamp_ms\":0", "timestamp_ms");
    replace("\"gc_depth\":64", "\"gc_depth\":65", "must be 8 to 64");
    replace("\"gc_depth\":64,", "", "gc_depth is missing");
    replace("\"gc_depth\":64", "\"gc_depth\":64,\"gc_depths\":1", "not known here");
    replace("\"gc_depth\":64", "\"gc_depth\":-1", "out of range");
    replace("\"idle_delay_us\":400000", "\"idle_delay_us\":1000", "smaller than round_delay_us");
    replace("\"stake\":10", "\"stake\":0", "no stake");
    replace("\"stake\":10", "\"stake\":-5", "no stake");
    replace("\"stake\":10", "\"stake\":21", "alone it could stop the chain");
    replace("\"stake\":10", "\"stake\":9223372036854775807", "exceeds 2^63 - 1");
    replace("\"name\":\"node0\"", "\"name\":\"node1\"", "share their name");
    replace("127.0.0.1:7000", "127.0.0.1:7001", "share their address");
    replace("127.0.0.1:7000", "127.0.0.1", "no host:port");
    replace("\"consensus_key\":\"", "\"consensus_key\":\"00", "not 1952 bytes");
    replace("\"algorithm\":\"ML-DSA-44\"", "\"algorithm\":\"ML-DSA-45\"", "unknown algorithm");
    replace("\"balance\":0", "\"balance\":-1", "below 0");
    replace("{\"accounts\"", "[\"accounts\"", "line 1");
    replace("\"stake\":10", "\"stake\":\"10\"", "[0].stake is text, not a whole number");
    replace("\"stake\":10", "\"stake\":1e1", "stake is a number with a fraction or exponent");
    replace("\"stake\":10,", "", "validators[0].stake is missing");
    replace("\"gc_depth\":64", "\"gc_depth\":true", "parameters.gc_depth is true or false");
    replace("\"timestamp_ms\":1700000000000", "\"timestamp_ms\":null", "timestamp_ms is null");
    replace("\"balance\":0", "\"balance\":[]", "accounts[0].balance is a list");
}

static void invalid_genesis_is_not_written(void **state)
{
    (void)state;
    make(4, 0);
    made->validators[2].consensus_key = made->validators[1].consensus_key;
    assert_int_equal(save(), CR_ERR_CONFIG);
    assert_non_null(strstr(failure.text, "share their consensus_key"));
    make(4, 0);
    made->validators[2].transport_key = made->validators[1].consensus_key;
    assert_int_equal(save(), CR_ERR_CONFIG);
    make(4, 0);
    made->validators[2].transport_key = made->validators[2].consensus_key;
    assert_int_equal(save(), CR_ERR_CONFIG);
    make(0, 0);
    assert_int_equal(save(), CR_ERR_CONFIG);
    make(4, 2);
    made->accounts[1] = made->accounts[0];
    assert_int_equal(save(), CR_ERR_CONFIG);
    make(4, 2);
    made->accounts[0].balance = made->accounts[1].balance = INT64_MAX;
    assert_int_equal(save(), CR_ERR_CONFIG);
    assert_int_not_equal(access(path, F_OK), 0);
}

static void smallest_and_largest_networks_are_accepted(void **state)
{
    (void)state;
    make(CR_VALIDATORS_MAX, CR_GENESIS_ACCOUNTS_MAX);
    assert_int_equal(save(), CR_OK);
    assert_int_equal(load(), CR_OK);
    assert_int_equal(loaded->validators_count, CR_VALIDATORS_MAX);
    assert_int_equal(loaded->accounts_count, CR_GENESIS_ACCOUNTS_MAX);
    for (uint32_t n = 1; n < 4; n++) { /* below 4 validators there is no limit for one stake */
        make(n, 0);
        made->validators[0].stake = 1000;
        assert_int_equal(save(), CR_OK);
        assert_int_equal(load(), CR_OK);
    }
}

static void missing_files_and_unknown_profiles_are_reported(void **state)
{
    (void)state;
    struct cr_params params;
    (void)unlink(path); /* left by the previous test */
    assert_int_equal(load(), CR_ERR_NOT_FOUND);
    assert_true(cr_genesis_profile("wan", &params));
    assert_int_equal(params.round_delay_us, 25000);
    assert_false(cr_genesis_profile("man", &params));
    uint32_t protocol = 0;
    assert_true(cr_genesis_protocol("draft", &protocol) && protocol == CR_PROTOCOL_2);
    assert_true(cr_genesis_protocol("1", &protocol) && protocol == CR_PROTOCOL_1);
    assert_true(cr_genesis_protocol("2", &protocol) && protocol == CR_PROTOCOL_2);
    assert_false(cr_genesis_protocol("1003", &protocol));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(operator_account_is_optional),
        cmocka_unit_test(saved_and_loaded_are_equal),
        cmocka_unit_test(format_1_names_no_protocol),
        cmocka_unit_test(format_3_has_settings_and_deciders),
        cmocka_unit_test(format_3_keeps_every_setting_at_its_bounds),
        cmocka_unit_test(format_4_has_owners),
        cmocka_unit_test(old_names_of_periods_are_converted),
        cmocka_unit_test(the_order_of_settings_does_not_matter),
        cmocka_unit_test(a_genesis_of_the_draft_keeps_its_bytes),
        cmocka_unit_test(a_file_is_never_overwritten),
        cmocka_unit_test(no_byte_can_change_unnoticed),
        cmocka_unit_test(only_canonical_json_is_accepted),
        cmocka_unit_test(a_copy_in_another_encoding_is_explained),
        cmocka_unit_test(wrong_files_are_explained),
        cmocka_unit_test(invalid_genesis_is_not_written),
        cmocka_unit_test(smallest_and_largest_networks_are_accepted),
        cmocka_unit_test(missing_files_and_unknown_profiles_are_reported),
    };
    return cmocka_run_group_tests(tests, begin, end);
}
