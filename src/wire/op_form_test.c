/* SPDX-License-Identifier: Apache-2.0 */
/* The operations of protocol 2 on the wire: their bytes, and which protocol accepts them. */
#include "base/testing/unit.h"
#include "wire/testing/sample.h"

enum { AT_FLAGS = 6, AT_OP = 74, SIGNATURE_BYTES = 3 + CR_MLDSA44_SIG_BYTES };

static uint8_t bytes[32 * 1024];
static size_t count;

/* Builds a signed transaction of one operation. False: the builder refuses it. */
static bool build(const struct cr_op *op, uint32_t flags)
{
    static const uint8_t signature[CR_MLDSA44_SIG_BYTES];
    struct cr_tx_builder builder;
    struct cr_hash id;
    cr_tx_begin(&builder, bytes, sizeof bytes, &(struct cr_tx){.flags = flags});
    cr_tx_add(&builder, op);
    if (cr_tx_end(&builder, &id) != CR_OK) return false;
    count = cr_tx_sign_with(&builder, CR_ALG_MLDSA44, signature, sizeof signature);
    assert_int_equal(cr_tx_check(bytes, count), CR_OK);
    return true;
}

static struct cr_op decoded(void)
{
    struct cr_tx tx;
    struct cr_op op;
    size_t position = 0;
    assert_int_equal(cr_tx_decode(bytes, count, &tx), CR_OK);
    assert_true(cr_tx_op_next(&tx, &position, &op));
    return op;
}

static void expect_bytes(const struct cr_op *op, const void *expected, size_t expected_count)
{
    assert_true(build(op, 0));
    assert_int_equal(count, AT_OP + expected_count + SIGNATURE_BYTES);
    assert_memory_equal(bytes + AT_OP, expected, expected_count);
}
#define EXPECT_BYTES(op, text) expect_bytes(op, text, sizeof(text) - 1)

/* The oldest protocol that accepts the built transaction; all later ones must, too. */
static void expect_since(uint32_t oldest)
{
    static const uint32_t by_age[] = {CR_PROTOCOL_1, CR_PROTOCOL_DRAFT, CR_PROTOCOL_2};
    bool accepts = false;
    for (size_t i = 0; i < CR_COUNT_OF(by_age); i++) {
        accepts |= by_age[i] == oldest;
        assert_int_equal(cr_tx_check_in(by_age[i], bytes, count),
                         accepts ? CR_OK : CR_ERR_MALFORMED);
    }
}

/* Bit 0: absent, bit 1: a version, bit 2: a value. */
static struct cr_op check_with(uint32_t conditions)
{
    return (struct cr_op){.type = CR_OP_CHECK,
                          .key = (const uint8_t *)"k",
                          .key_bytes = 1,
                          .flags = {conditions & 1},
                          .amount = conditions & 2 ? 67 : 0,
                          .value = (const uint8_t *)"v",
                          .value_bytes = conditions & 4 ? 1 : 0};
}

static void checks_have_their_bytes(void **state)
{
    (void)state;
    const struct cr_op empty = check_with(0), absent = check_with(1), version = check_with(2),
                       value = check_with(4);
    EXPECT_BYTES(&empty, "\7\1\0k\0\0\0\0\0\0\0\0\0\0\0");
    EXPECT_BYTES(&absent, "\7\1\0k\1\0\0\0\0\0\0\0\0\0\0");
    assert_true(decoded().flags[0]);
    EXPECT_BYTES(&version, "\7\1\0k\0C\0\0\0\0\0\0\0\0\0");
    assert_int_equal(decoded().amount, 67);
    EXPECT_BYTES(&value, "\7\1\0k\0\0\0\0\0\0\0\0\0\1\0v");
    assert_memory_equal(decoded().value, "v", 1);
}

/* Set up: all eight sets of conditions. None stands for the empty value. */
static void a_check_has_at_most_one_condition(void **state)
{
    (void)state;
    enum { AT_ABSENT = AT_OP + 4, AT_VERSION };
    for (uint32_t conditions = 0; conditions < 8; conditions++) {
        const struct cr_op op = check_with(conditions), of_value = check_with(conditions & 4);
        const bool is_valid = __builtin_popcount(conditions) <= 1;
        assert_int_equal(build(&op, 0), is_valid);
        assert_true(build(&of_value, 0));
        bytes[AT_ABSENT] = op.flags[0];
        bytes[AT_VERSION] = (uint8_t)op.amount;
        assert_int_equal(cr_tx_check(bytes, count), is_valid ? CR_OK : CR_ERR_MALFORMED);
    }
}

static void a_check_keeps_the_limits_of_a_record(void **state)
{
    (void)state;
    static const uint8_t space[CR_STATE_VALUE_BYTES_MAX + 1];
    for (uint32_t beyond = 0; beyond < 2; beyond++) {
        struct cr_op key = check_with(1), version = check_with(2), value = check_with(4);
        key.key = value.value = space;
        key.key_bytes = CR_STATE_KEY_BYTES_MAX + beyond;
        version.amount = (uint64_t)INT64_MAX + beyond;
        value.value_bytes = CR_STATE_VALUE_BYTES_MAX + beyond;
        assert_int_equal(build(&key, 0), !beyond);
        assert_int_equal(build(&version, 0), !beyond);
        assert_int_equal(build(&value, 0), !beyond);
        key.key_bytes = 1 - beyond;
        assert_int_equal(build(&key, 0), !beyond);
    }
}

static void a_check_is_malformed_in_mode_independent(void **state)
{
    (void)state;
    const struct cr_op op = check_with(1);
    assert_false(build(&op, CR_TX_INDEPENDENT));
    assert_true(build(&op, 0));
    bytes[AT_FLAGS] = CR_TX_INDEPENDENT;
    assert_int_equal(cr_tx_check(bytes, count), CR_ERR_MALFORMED);
}

static void leave_release_and_ready_have_their_bytes(void **state)
{
    (void)state;
    const uint8_t leave[1 + CR_HASH_BYTES] = {43, 9}, ready[1 + CR_HASH_BYTES] = {56, 9};
    const struct cr_op release = {
        .type = CR_OP_RELEASE, .key = (const uint8_t *)"a/", .key_bytes = 2};
    expect_bytes(&(struct cr_op){.type = CR_OP_LEAVE, .to = {{9}}}, leave, sizeof leave);
    expect_bytes(&(struct cr_op){.type = CR_OP_READY, .to = {{9}}}, ready, sizeof ready);
    EXPECT_BYTES(&release, "\54\2\0a/");
    assert_false(build(&(struct cr_op){.type = CR_OP_RELEASE}, 0));
}

/* Set up: each of the three numbers in turn. Only all bits set means that it stays. */
static void only_numbers_of_a_quota_can_stay(void **state)
{
    (void)state;
    for (size_t i = 0; i < 3; i++) {
        struct cr_op op = {.type = CR_OP_QUOTA};
        uint64_t *number = i == 0 ? &op.amount : &op.numbers[i - 1];
        *number = INT64_MAX;
        assert_true(build(&op, 0));
        expect_since(CR_PROTOCOL_DRAFT);
        *number = CR_NUMBER_STAYS - 1;
        assert_false(build(&op, 0));
        *number = CR_NUMBER_STAYS;
        assert_true(build(&op, 0));
        expect_since(CR_PROTOCOL_2);
        assert_int_equal(decoded().amount, op.amount);
        assert_memory_equal(decoded().numbers, op.numbers, sizeof op.numbers);
        bytes[AT_OP + 1 + CR_HASH_BYTES + 8 * i]--;
        assert_int_equal(cr_tx_check(bytes, count), CR_ERR_MALFORMED);
    }
    assert_false(build(&(struct cr_op){.type = CR_OP_BOND, .amount = CR_NUMBER_STAYS}, 0));
}

static const uint8_t keys[2][CR_MLDSA65_KEY_BYTES] = {{1}, {2}};

static uint32_t encode_profile(bool is_long, const char *address, uint8_t *out)
{
    struct cr_profile profile = {
        .name = "n", .consensus_key = keys[0], .transport_key = keys[1], .is_long = is_long};
    memcpy(profile.address, address, strlen(address));
    return cr_profile_encode(&profile, out);
}

static void the_long_form_of_a_profile_names_its_algorithms(void **state)
{
    (void)state;
    enum { AT_CONSENSUS = 7, AT_TRANSPORT = AT_CONSENSUS + 1 + CR_MLDSA65_KEY_BYTES };
    struct cr_profile profile;
    const uint32_t length = encode_profile(true, "h:1", bytes);
    assert_int_equal(length, AT_TRANSPORT + 1 + CR_MLDSA65_KEY_BYTES);
    assert_memory_equal(bytes, "\0\1n\3h:1\2\1", 9);
    assert_memory_equal(bytes + AT_TRANSPORT, "\2\2", 2);
    assert_int_equal(cr_profile_decode(bytes, length, &profile), CR_OK);
    assert_true(profile.is_long);
    assert_string_equal(profile.address, "h:1");
    assert_memory_equal(profile.transport_key, keys[1], sizeof keys[1]);
    for (uint32_t cut = 0; cut < length; cut++)
        assert_int_equal(cr_profile_decode(bytes, cut, &profile), CR_ERR_TRUNCATED);
    for (uint32_t i = 0; i < 2 * 256; i++) {
        (void)encode_profile(true, "h:1", bytes);
        bytes[i < 256 ? AT_CONSENSUS : AT_TRANSPORT] = (uint8_t)i;
        assert_int_equal(cr_profile_decode(bytes, length, &profile) == CR_OK,
                         i % 256 == CR_ALG_MLDSA65);
    }
}

/* Set up: each operation with a profile, in both forms, with and without an address. */
static void only_a_long_profile_of_a_seated_validator_may_have_no_address(void **state)
{
    (void)state;
    static const enum cr_op_type types[] = {CR_OP_VALIDATOR, CR_OP_JOIN, CR_OP_PROFILE};
    uint8_t profile[CR_PROFILE_BYTES_MAX];
    for (uint32_t i = 0; i < 2 * CR_COUNT_OF(types); i++) {
        const bool is_long = i % 2 == 1;
        struct cr_op op = {
            .type = types[i / 2], .value = profile, .proof = keys[0], .proof_bytes = 1};
        const uint32_t of_short = op.type == CR_OP_VALIDATOR ? CR_PROTOCOL_1 : CR_PROTOCOL_DRAFT;
        op.value_bytes = encode_profile(is_long, "h:1", profile);
        assert_true(build(&op, 0));
        expect_since(is_long ? CR_PROTOCOL_2 : of_short);

        /* The same without the address, for the decoder and then for the builder. */
        uint8_t *at = memmem(bytes, count, "\3h:1", 4);
        assert_non_null(at);
        *at = 0;
        memmove(at + 1, at + 4, count - (size_t)(at + 4 - bytes));
        if (op.type != CR_OP_VALIDATOR) cr_store_le(at - 4 - is_long, op.value_bytes - 3, 2);
        const bool is_valid = is_long && op.type == CR_OP_PROFILE;
        assert_int_equal(cr_tx_check(bytes, count - 3), is_valid ? CR_OK : CR_ERR_MALFORMED);
        op.value_bytes = encode_profile(is_long, "", profile);
        assert_int_equal(build(&op, 0), is_valid);
    }
}

/* Set up: the plainest operation of each type; all other numbers must be unknown. */
static void each_operation_has_its_first_protocol(void **state)
{
    (void)state;
    struct cr_prng prng = cr_prng_stream(5, 2, 1);
    uint8_t space[CR_SAMPLE_SPACE_BYTES];
    for (uint32_t type = CR_OP_CHECK; type < 256; type++) {
        const bool of_draft = (type >= 32 && type <= 42) || (type >= 48 && type <= 55);
        const bool is_new = type == 7 || type == 43 || type == 44 || type == 56;
        struct cr_op op = {.type = (enum cr_op_type)type};
        if (type >= 64 && type <= 67) {
            op.key = (const uint8_t *)"f";
            op.key_bytes = 1;
            assert_true(build(&op, 0));
            assert_int_equal(cr_tx_check_in(CR_PROTOCOL_2, bytes, count), CR_ERR_MALFORMED);
            assert_int_equal(cr_tx_check_in(CR_PROTOCOL_3, bytes, count), CR_OK);
            continue;
        }
        const bool is_action = type == 128 || type == 129;
        assert_int_equal(cr_op_form_find(op.type) != NULL, of_draft || is_new || is_action);
        if (!of_draft && !is_new) {
            assert_false(build(&op, 0));
            assert_true(build(&(struct cr_op){.type = CR_OP_CLAIM}, 0));
            bytes[AT_OP] = (uint8_t)type;
            assert_int_equal(cr_tx_check(bytes, count), CR_ERR_MALFORMED);
            continue;
        }
        cr_sample_form(&prng, op.type, CR_PROTOCOL_DRAFT, space, &op);
        assert_true(build(&op, 0));
        expect_since(is_new ? CR_PROTOCOL_2 : CR_PROTOCOL_DRAFT);
    }
}

/* The decoder must not forget an operation because of those after it. */
static void one_new_operation_is_enough_to_need_protocol_2(void **state)
{
    (void)state;
    static const uint8_t signature[CR_MLDSA44_SIG_BYTES];
    struct cr_tx_builder builder;
    struct cr_hash id;
    cr_tx_begin(&builder, bytes, sizeof bytes, &(struct cr_tx){.flags = 0});
    cr_tx_add(&builder, &(struct cr_op){.type = CR_OP_LEAVE});
    cr_tx_add(&builder, &(struct cr_op){.type = CR_OP_CLAIM});
    cr_tx_add(&builder, &(struct cr_op){.type = CR_OP_TRANSFER});
    assert_int_equal(cr_tx_end(&builder, &id), CR_OK);
    count = cr_tx_sign_with(&builder, CR_ALG_MLDSA44, signature, sizeof signature);
    expect_since(CR_PROTOCOL_2);
}

static void a_proof_of_possession_names_its_purpose(void **state)
{
    (void)state;
    static const enum cr_op_type purposes[] = {CR_OP_KEY, CR_OP_ENROL, CR_OP_JOIN, CR_OP_PROFILE};
    const struct cr_hash genesis = {{1}}, holder = {{2}};
    for (size_t i = 0; i < CR_COUNT_OF(purposes); i++) {
        const uint8_t text[] = {1, [32] = 2, [64] = (uint8_t)purposes[i]};
        const struct cr_hash plain = cr_hash_of(text, 64), named = cr_hash_of(text, 65);
        const struct cr_hash of_draft =
            cr_possession_digest(&genesis, CR_PROTOCOL_DRAFT, purposes[i], &holder);
        const struct cr_hash digest =
            cr_possession_digest(&genesis, CR_PROTOCOL_2, purposes[i], &holder);
        assert_true(cr_hash_equal(&of_draft, &plain));
        assert_true(cr_hash_equal(&digest, purposes[i] == CR_OP_KEY ? &plain : &named));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(checks_have_their_bytes),
        cmocka_unit_test(a_check_has_at_most_one_condition),
        cmocka_unit_test(a_check_keeps_the_limits_of_a_record),
        cmocka_unit_test(a_check_is_malformed_in_mode_independent),
        cmocka_unit_test(leave_release_and_ready_have_their_bytes),
        cmocka_unit_test(only_numbers_of_a_quota_can_stay),
        cmocka_unit_test(the_long_form_of_a_profile_names_its_algorithms),
        cmocka_unit_test(only_a_long_profile_of_a_seated_validator_may_have_no_address),
        cmocka_unit_test(each_operation_has_its_first_protocol),
        cmocka_unit_test(one_new_operation_is_enough_to_need_protocol_2),
        cmocka_unit_test(a_proof_of_possession_names_its_purpose),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
