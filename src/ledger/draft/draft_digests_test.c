/* SPDX-License-Identifier: Apache-2.0 */
/* Goal: protocol 1003 executes as it was released, to the bit.
 * Method: seeded random histories; some begin with a script that reaches a limit. One hash covers
 * the digests after each of their commits, and the expected value comes from this file compiled
 * with commit 5dbcb80. CR_SEEDS sets the number of histories, and prints the hash instead.
 *
 * The test uses public interfaces only, so that it can stay as it is when the ledger changes.
 * No expression has two unsequenced draws: compilers would order them differently. */
#include "ledger/epochs/signal.h"
#include "ledger/testing.h"
#include "wire/epoch_cert.h"

enum { DRAFT = 1003, HISTORIES = 450, COMMITS = 100, OPS_MAX = 4, SEATS_MAX = 256, RING = 8 };
/* Accounts have numbers. From USER on, the number is also that of the account's first key. */
enum { NOBODY, VALIDATORS, GROUP, USER = 8, UNFUNDED = 14, NODE = 20, ACCOUNTS = 8192 };
enum { MEMBER_BYTES = 36, SETTING_BYTES = 10, MARK_BYTES = 4, ACCOUNT_AT = 16, FIRST_OP_AT = 74 };
enum script { NO_SCRIPT, CROWD, EXPIRIES, UNBONDINGS, JOINS, ADDITIONS, OLD_ADDITIONS };

/* Neighbours usually have the same sender, so they can share a transaction. */
static const enum cr_op_type types[] = {
    CR_OP_PROPOSE,  CR_OP_APPROVE,  CR_OP_GROUP,    CR_OP_KEY,      CR_OP_ENROL,
    CR_OP_REGISTER, CR_OP_TRANSFER, CR_OP_DELETE,   CR_OP_PUT,      CR_OP_GIVE,
    CR_OP_PREFIX,   CR_OP_QUOTA,    CR_OP_DECIDER,  CR_OP_SETTINGS, CR_OP_VALIDATOR,
    CR_OP_PARDON,   CR_OP_EVIDENCE, CR_OP_UNJAIL,   CR_OP_PROFILE,  CR_OP_JOIN,
    CR_OP_BOND,     CR_OP_UNBOND,   CR_OP_WITHDRAW, CR_OP_CLAIM,    CR_OP_COMMISSION};
enum { TYPES = CR_COUNT_OF(types) };

/* Keys of records, and prefixes. */
static const char *const names[] = {
    "a/",         "b/", "a/b/", "a/b/c/", "a/b/c/d/",
    "a/b/c/d/e/", "a",  "a/x",  "a/b/x",  "a/a-prefix-that-is-too-long-for-the-cache-of-prefixes/"};

/* `usual` is the greatest of the usual values. A genesis can list the ids from 16 on. */
/* clang-format off */
static const struct setting { uint64_t id, least, most, usual; } settings[] = {
    {2, 10000, 604800000, 20000}, {3, 0, 1 << 30, 12},         {4, 500, 10000000, 1002},
    {5, 1000, 60000000, 1002},    {6, 4, 10000, 9},            {7, 16, 65536, 24},
    {8, 262144, 786432, 300000},  {16, 0, 1, 1},               {17, 16, 65536, 20},
    {18, 65536, 1 << 27, 65537},  {32, 0, 1, 1},               {33, 1, 1ull << 32, 3},
    {34, 1, 1ull << 62, 15},      {35, 4, 128, 6},             {36, 2, 65535, 4},
    {37, 1, 65535, 2},            {38, 3000, 10000, 10000},    {39, 0, 1000, 3},
    {40, 1000, 1 << 28, 1010},    {41, 0, 1ull << 48, 5000},   {42, 0, 10000, 10000},
    {43, 0, 1ull << 32, 9},       {44, 0, 1ull << 32, 3},      {45, 0, 1ull << 32, 2},
    {46, 0, 9, 9}};
/* clang-format on */
enum { ADMISSION = 16, ECONOMY = 32, VOTE_VALUE, MIN_STAKE, SLASH_CAP = 38, ABSENCE, FEES = 43 };

/* Who probably has the rights in an epoch. A wrong guess only makes an operation fail. */
struct roles {
    uint32_t decider, registrar;
    struct seat {
        uint32_t id, owner, name, key, transport_key;
    } seats[SEATS_MAX];
};

static struct history {
    struct world *world;
    struct cr_prng prng;
    bool is_scripted; /* nothing rare happens */
    uint64_t unit;    /* the usual stake */
    uint32_t weights[TYPES], absent_seats, keys_used, seats_count, groups_count;
    struct roles roles[RING]; /* by epoch */
    uint32_t heir, organisation, agent, guardians[NODE], holders[CR_COUNT_OF(names)],
        writers[CR_COUNT_OF(names)];
    uint32_t members_count[USER], members[USER][64];
    uint64_t heir_epoch;
    struct {
        struct cr_hash id;
        uint32_t group;
    } proposals[RING];
    uint32_t type, sender, seat, account, name, proposal; /* what the next transaction is about */
} h;

static struct cr_hash ids[ACCOUNTS], sum;
static uint32_t successes[256], failures[256], results_seen[256];

/* ---- draws ---- */

static uint32_t draw(uint32_t bound)
{
    return (uint32_t)cr_prng_below(&h.prng, bound);
}

static bool one_in(uint32_t count)
{
    return !h.is_scripted && draw(count) == 0;
}

static uint64_t pick(const uint64_t *values, size_t bytes)
{
    return values[draw((uint32_t)(bytes / sizeof *values))];
}
#define PICK(...) pick((uint64_t[]){__VA_ARGS__}, sizeof((uint64_t[]){__VA_ARGS__}))

static uint64_t draw_amount(void)
{
    if (one_in(8)) return PICK(0, 0, 1, 4 * h.unit, INT64_MAX);
    return PICK(h.unit, h.unit / 2, 1 + cr_prng_below(&h.prng, 2 * h.unit));
}

static uint64_t epoch(void)
{
    return world_head(h.world)->epoch.number;
}

static struct roles *roles_in(uint64_t number)
{
    return &h.roles[number % RING];
}

static uint32_t draw_account(void)
{
    const struct seat *seat = &roles_in(epoch() + draw(2))->seats[h.seat];
    if (one_in(8)) return (uint32_t)PICK(NOBODY, VALIDATORS, seat->id, seat->key, seat->owner);
    if (one_in(5)) return GROUP + draw(h.groups_count + 1) % (USER - GROUP);
    return USER + draw(one_in(2) ? NODE - USER : UNFUNDED - USER);
}

/* ---- keys: a signature is the first bytes of its key, after the digest if there is one ---- */

static struct cr_public_key key_of(uint32_t number)
{
    static const enum cr_alg algs[] = {CR_ALG_MLDSA65, CR_ALG_MLDSA65, CR_ALG_MLDSA44,
                                       CR_ALG_MLDSA87};
    struct cr_public_key key = {.alg = algs[number % 4]};
    cr_store_le(key.bytes, number, MARK_BYTES);
    return key;
}

/* Returns the first of four unused keys. */
static uint32_t take_keys(void)
{
    h.keys_used += 4;
    assert_true(NODE + h.keys_used <= ACCOUNTS);
    return NODE + h.keys_used - 4;
}

static bool verify_tx(void *context, const struct cr_public_key *key, const struct cr_tx *tx)
{
    (void)context;
    return memcmp(tx->signature, key->bytes, MARK_BYTES) == 0;
}

static bool verify_vertex(void *context, const struct cr_public_key *key,
                          const struct cr_vertex *vertex)
{
    (void)context;
    return memcmp(vertex->signature, key->bytes, MARK_BYTES) == 0;
}

static void sign_digest(uint8_t *out, const char *purpose, struct cr_hash digest, uint32_t key)
{
    const struct cr_hash parts[] = {cr_hash_of(purpose, strlen(purpose)), digest};
    memcpy(out, cr_hash_of(parts, sizeof parts).bytes, CR_HASH_BYTES);
    cr_store_le(out + CR_HASH_BYTES, key, MARK_BYTES);
}

static bool verify_digest(void *context, const struct cr_public_key *key, const char *purpose,
                          const struct cr_hash *digest, const uint8_t *signature, uint32_t bytes)
{
    uint8_t expected[CR_HASH_BYTES + MARK_BYTES];
    (void)context;
    sign_digest(expected, purpose, *digest, (uint32_t)cr_load_le(key->bytes, MARK_BYTES));
    return bytes >= sizeof expected && memcmp(signature, expected, sizeof expected) == 0;
}

/* ---- bookkeeping ---- */

static uint32_t number_of(const void *id)
{
    for (uint32_t number = 0; number < NODE + h.keys_used; number++)
        if (memcmp(id, &ids[number], CR_HASH_BYTES) == 0) return number;
    return NOBODY;
}

static void note_group(const struct cr_op *op, uint32_t group)
{
    const uint32_t count = op->value_bytes / MEMBER_BYTES;
    if (op->key) {
        struct cr_hasher hasher;
        if (GROUP + h.groups_count == USER) return;
        group = GROUP + h.groups_count++;
        cr_hasher_init(&hasher);
        cr_hasher_add(&hasher, "CRGRP1", 7);
        cr_hasher_add(&hasher, op->key, op->key_bytes);
        cr_hasher_add_le(&hasher, op->amount, 8);
        cr_hasher_add_le(&hasher, count, 2);
        cr_hasher_add(&hasher, op->value, op->value_bytes);
        ids[group] = cr_hasher_end(&hasher);
    }
    h.members_count[group] = count;
    for (size_t i = 0; i < count; i++)
        h.members[group][i] = number_of(op->value + i * MEMBER_BYTES);
}

/* `owner`: of a new seat; NOBODY stands for its id. */
static void note_seat(const struct cr_op *op, uint32_t owner)
{
    struct seat *seats = roles_in(epoch() + 1)->seats;
    uint32_t at = 0;
    while (at < h.seats_count && (op->type != CR_OP_PROFILE || seats[at].id != number_of(&op->to)))
        at++;
    if (at == SEATS_MAX) return;
    if (op->value) {
        const uint8_t *last_key = op->value + op->value_bytes - CR_MLDSA65_KEY_BYTES;
        seats[at].name = (uint32_t)strtoul((const char *)op->value + 2, NULL, 10);
        seats[at].key = (uint32_t)cr_load_le(last_key - CR_MLDSA65_KEY_BYTES, MARK_BYTES);
        seats[at].transport_key = (uint32_t)cr_load_le(last_key, MARK_BYTES);
    }
    if (!cr_hash_is_zero(&op->other)) seats[at].owner = number_of(&op->other);
    if (at < h.seats_count) return;
    seats[at].id = seats[at].key;
    seats[at].owner = owner == NOBODY ? seats[at].id : owner;
    roles_in(epoch())->seats[h.seats_count++] = seats[at];
}

static void note_success(const struct cr_op *op, uint32_t sender)
{
    const uint32_t to = number_of(&op->to), other = number_of(&op->other);
    if (op->type == CR_OP_GROUP) note_group(op, sender);
    if (op->type == CR_OP_JOIN || op->type == CR_OP_PROFILE) note_seat(op, sender);
    if (op->type == CR_OP_VALIDATOR && op->value) note_seat(op, NOBODY);
    if (op->type == CR_OP_QUOTA) h.organisation = to;
    if (op->type == CR_OP_COMMISSION) h.agent = other; /* it can claim the commission */
    if (op->type == CR_OP_KEY && to < NODE && other != NOBODY) h.guardians[to] = other;
    if (op->type == CR_OP_ENROL && cr_load_le(op->value + 1, MARK_BYTES) < NODE)
        h.guardians[op->value[1]] = sender;
    if (op->type == CR_OP_DECIDER && sender == roles_in(epoch())->decider) {
        roles_in(epoch() + 1)->decider = to;
        roles_in(epoch() + 1)->registrar = other == NOBODY ? to : other;
        h.heir_epoch = 0;
    } else if (op->type == CR_OP_DECIDER) {
        h.heir = to;
        h.heir_epoch = epoch() + 9;
    }
    for (size_t i = 0; op->key && i < CR_COUNT_OF(names); i++) {
        if (op->key_bytes != strlen(names[i]) || memcmp(op->key, names[i], op->key_bytes) != 0)
            continue;
        (op->type == CR_OP_PREFIX ? h.holders : h.writers)[i] = to == NOBODY ? sender : to;
    }
}

static bool is_protocol_1(void)
{
    return cr_ledger_is_checkpoint(h.world->ledger, 0);
}

static void note_result(void *context, const struct cr_ledger_tx_result *result)
{
    struct cr_op op;
    (void)context;
    results_seen[result->result]++;
    for (size_t i = 0, at = 0; result->ops && cr_tx_op_next(result->tx, &at, &op); i++) {
        results_seen[result->ops[i]]++;
        if (result->ops[i] == CR_RESULT_OK) note_success(&op, number_of(&result->tx->account));
        if (result->ops[i] != CR_RESULT_ABORTED && !is_protocol_1())
            (result->ops[i] == CR_RESULT_OK ? successes : failures)[op.type]++;
    }
}

/* ---- operations: `bytes` has room for the value, and after it for the proof ---- */

enum { VALUE_BYTES = CR_EVIDENCE_BYTES_MAX, OP_BYTES = VALUE_BYTES + CR_HASH_BYTES + MARK_BYTES };

static void fill_proof(struct cr_op *op, uint8_t *bytes, uint32_t key, uint32_t holder)
{
    const struct cr_hash parts[] = {h.world->genesis.id, ids[one_in(20) ? USER : holder]};
    if (op->type != CR_OP_JOIN && one_in(20)) return;
    sign_digest(bytes + VALUE_BYTES, "creto/possession/1", cr_hash_of(parts, sizeof parts), key);
    op->proof = bytes + VALUE_BYTES;
    op->proof_bytes = OP_BYTES - VALUE_BYTES;
}

static void fill_public_key(struct cr_op *op, uint8_t *bytes, uint32_t number, uint32_t holder)
{
    const struct cr_public_key key = key_of(number);
    bytes[0] = (uint8_t)key.alg;
    memcpy(bytes + 1, key.bytes, sizeof key.bytes);
    op->value_bytes = 1 + cr_alg_key_bytes(key.alg);
    fill_proof(op, bytes, number, holder);
}

/* Some have a name, an address or a key that a seat has or had. */
static void fill_profile(struct cr_op *op, uint8_t *bytes)
{
    const struct seat *own = &roles_in(epoch() + draw(2))->seats[h.seat];
    const struct seat *other = &roles_in(epoch() + 1)->seats[draw(h.seats_count)];
    const bool changes = op->type == CR_OP_PROFILE;
    const uint32_t fresh = take_keys();
    uint32_t key = changes && one_in(2) ? own->key : fresh;
    uint32_t transport_key = changes && one_in(2) ? own->transport_key : fresh + 1;
    if (one_in(12)) key = (uint32_t)PICK(other->key, other->transport_key, USER, NODE - 4);
    if (one_in(12)) transport_key = (uint32_t)PICK(other->key, other->transport_key);
    const struct cr_public_key keys[] = {key_of(key),
                                         key_of(transport_key == key ? fresh + 1 : transport_key)};
    struct cr_profile profile = {.consensus_key = keys[0].bytes, .transport_key = keys[1].bytes};
    (void)snprintf(profile.name, sizeof profile.name, "v%u",
                   one_in(10) ? other->name
                   : changes  ? own->name
                              : fresh);
    (void)snprintf(profile.address, sizeof profile.address, "host-%u:7000",
                   one_in(8)              ? other->name
                   : changes && one_in(2) ? own->name
                                          : fresh);
    op->value_bytes = cr_profile_encode(&profile, bytes);
    fill_proof(op, bytes, key, changes ? own->id : h.sender);
}

static int compare_members(const void *a, const void *b)
{
    return memcmp(a, b, MEMBER_BYTES);
}

static void add_member(struct cr_op *op, uint8_t *bytes, uint32_t account, uint64_t weight)
{
    memcpy(bytes + op->value_bytes, &ids[account], CR_HASH_BYTES);
    cr_store_le(bytes + op->value_bytes + CR_HASH_BYTES, weight, 4);
    op->value_bytes += MEMBER_BYTES;
    qsort(bytes, op->value_bytes / MEMBER_BYTES, MEMBER_BYTES, compare_members);
}

static void fill_group(struct cr_op *op, uint8_t *bytes)
{
    static const uint8_t salt[16] = {1};
    const uint32_t count = (uint32_t)PICK(1, 2, 3, 3);
    op->key = h.sender < USER || one_in(10) ? NULL : salt;
    op->key_bytes = op->key ? sizeof salt : 0;
    op->amount = one_in(8) ? PICK(0, count + 1) : 1 + draw(count);
    for (uint32_t i = 0; i < count; i++) {
        const uint32_t account = one_in(2) ? draw_account() : USER + i;
        add_member(op, bytes, account, one_in(6) ? PICK(0, 2, 2, UINT32_MAX) : 1);
    }
}

static uint64_t draw_value(const struct setting *setting)
{
    if (one_in(setting->id == SLASH_CAP ? 2 : 12)) return PICK(setting->least, setting->most);
    return setting->least + draw((uint32_t)(setting->usual - setting->least + 1));
}

static void fill_settings(struct cr_op *op, uint8_t *bytes)
{
    for (uint64_t left = PICK(1, 1, 2, 3); left > 0; left--, op->value_bytes += SETTING_BYTES) {
        const struct setting *setting = &settings[draw(CR_COUNT_OF(settings))];
        uint64_t id = setting->id, value = draw_value(setting);
        if (one_in(8))
            value = PICK(setting->least - 1, setting->least, setting->most, setting->most + 1);
        if (one_in(8)) id = PICK(9, 19, 20, 21, 22, 23, 47, 48, 49, 50, 51, 52);
        if (one_in(10)) {
            id = PICK(1, ECONOMY);
            value = id == 1 ? PICK(1, 2, 2, DRAFT, DRAFT + 1) : 1;
        }
        cr_store_le(bytes + op->value_bytes, id, 2);
        cr_store_le(bytes + op->value_bytes + 2, value, 8);
    }
}

static void fill_evidence(struct cr_op *op, uint8_t *bytes)
{
    static struct cr_header header;
    static uint8_t signature[CR_MLDSA65_SIG_BYTES], heads[2][CR_HEADER_BYTES_MAX],
        votes[2][CR_EPOCH_VOTE_BYTES];
    const uint64_t number = epoch() + 1 - cr_min(epoch(), PICK(0, 1, 1, 1, 1, 2, 2, 3, 4, 5, 6));
    const uint32_t seat = (h.seat + one_in(20)) % 128, kind = draw(4);
    struct cr_epoch_cert certs[2];
    size_t counts[2];
    header = (struct cr_header){
        .epoch = number, .author = seat, .validators_count = seat + 1, .commit_index = 3};
    for (uint32_t i = 0; i < 2; i++) {
        const uint32_t key = one_in(30) ? USER : roles_in(number + one_in(10))->seats[h.seat].key;
        certs[i] = (struct cr_epoch_cert){
            .epoch = {.number = number + 1, .index = 5 + i}, .votes_count = 1, .votes = votes[i]};
        cr_store_le(votes[i], seat, 2);
        sign_digest(votes[i] + 2, "creto/epoch/1",
                    cr_epoch_origin(&h.world->genesis.id, &certs[i].epoch), key);
        header.round = kind < 2 ? 7 + i : 7; /* two statements, or two vertices of one round */
        header.commit_digest.bytes[0] = (uint8_t)(i + 1);
        cr_store_le(signature, key, MARK_BYTES);
        const enum cr_alg alg = one_in(50) ? CR_ALG_MLDSA44 : CR_ALG_MLDSA65;
        counts[i] = cr_vertex_encode_head(&header, alg, signature, cr_alg_sig_bytes(alg), heads[i],
                                          sizeof heads[i]);
    }
    op->value_bytes =
        (uint32_t)(kind == 3 ? cr_epoch_evidence_encode(&certs[0], &certs[1], bytes)
                             : cr_evidence_encode(heads[0], counts[0], heads[1], counts[1], bytes));
    op->value_bytes -= one_in(30);
}

static void fill_key_change(struct cr_op *op, uint8_t *bytes)
{
    op->to = ids[h.account];
    if (one_in(2)) op->other = ids[one_in(4) ? h.account : NOBODY];
    op->flags[0] = one_in(5);
    op->flags[1] = one_in(5);
    if (one_in(2)) return;
    const uint32_t key = one_in(6) ? USER + draw(NODE - USER + 8) : take_keys() + h.seat % 4;
    fill_public_key(op, bytes, key, h.account);
}

/* The encoder ignores the members that an operation does not have. */
static struct cr_op draw_op(enum cr_op_type type, uint8_t *bytes)
{
    const struct seat *seat = &roles_in(epoch() + 1)->seats[h.seat];
    struct cr_op op = {.type = type,
                       .key = (const uint8_t *)names[h.name],
                       .key_bytes = (uint32_t)strlen(names[h.name])};
    const bool names_seat = type >= CR_OP_JOIN || type == CR_OP_VALIDATOR || type == CR_OP_PROFILE;
    op.to = ids[names_seat && !one_in(20) ? seat->id : one_in(20) ? NOBODY : draw_account()];
    if (names_seat && one_in(12)) op.to = ids[NODE + h.keys_used - 4]; /* the latest candidate */
    op.other = ids[type != CR_OP_COMMISSION && one_in(2) ? NOBODY : draw_account()];
    op.amount = type == CR_OP_VALIDATOR && one_in(5) ? 0 : draw_amount();
    op.flags[0] = one_in(4); /* standby, withdraw an approval, unbond all */
    if (type == CR_OP_REGISTER) op.register_key = key_of(one_in(4) ? USER : h.sender);
    if (type == CR_OP_PUT || type == CR_OP_PROPOSE) op.value_bytes = 1 + draw(1100);
    if (type == CR_OP_PUT && h.sender < USER &&
        one_in(3)) /* a proposal of 8,192 bytes, or one more */
        op.value_bytes = 8192 - FIRST_OP_AT - 7 - op.key_bytes + draw(2);
    if (op.value_bytes > 0) memset(bytes, 'x', op.value_bytes);
    if (type == CR_OP_EVIDENCE) fill_evidence(&op, bytes);
    if (type == CR_OP_JOIN || ((type == CR_OP_VALIDATOR || type == CR_OP_PROFILE) &&
                               !one_in(type == CR_OP_PROFILE ? 4 : 2)))
        fill_profile(&op, bytes);
    if (type == CR_OP_GROUP) fill_group(&op, bytes);
    if (type == CR_OP_APPROVE) op.to = h.proposals[h.proposal].id;
    if (type == CR_OP_KEY) fill_key_change(&op, bytes);
    if (type == CR_OP_SETTINGS) fill_settings(&op, bytes);
    if (type == CR_OP_ENROL) fill_public_key(&op, bytes, UNFUNDED + draw(8), h.sender);
    if (type == CR_OP_COMMISSION) op.amount = PICK(0, 10000, 10001, 333, draw(10000));
    if (type == CR_OP_QUOTA) {
        op.amount = PICK(0, 1, 3, 9, 1000, 1000);
        op.numbers[0] = 3427 * PICK(0, 1, 2, 1000, 1000, 1000); /* the bytes of a transfer */
        op.numbers[1] = draw(5);
    }
    op.value = op.value_bytes > 0 ? bytes : NULL;
    return op;
}

/* ---- transactions ---- */

static void begin_tx(struct cr_tx_builder *builder, uint8_t *bytes, uint32_t sender, uint64_t ttl)
{
    const uint64_t index = world_head(h.world)->index + 1;
    struct cr_tx fields = {.account = ids[one_in(100) ? USER : sender],
                           .valid_until_commit = index + ttl};
    if (one_in(60)) { /* around the limits of transactions and proposals */
        const uint64_t limit = PICK(0, 16, 1 << 16, 1 << 26);
        fields.valid_until_commit = index + limit - 1 + draw(3);
    }
    fields.flags = one_in(2) ? CR_TX_INDEPENDENT : 0;
    memcpy(fields.chain, h.world->genesis.id.bytes, sizeof fields.chain);
    fields.chain[7] ^= one_in(100);
    cr_store_le(fields.client_id, ++h.world->client_id, 8);
    cr_tx_begin(builder, bytes, CR_TX_BYTES_MAX, &fields);
}

static struct cr_hash end_tx(struct cr_tx_builder *builder, const struct cr_op *ops, uint32_t count)
{
    struct cr_hash id;
    const uint32_t rounds = count == 1 && ops->value_bytes < 200 && one_in(100) ? 32 + draw(2) : 1;
    for (uint32_t i = 0; i < rounds * count; i++)
        cr_tx_add(builder, &ops[i % count]);
    if (one_in(200))
        builder->bytes[FIRST_OP_AT] = (uint8_t)PICK(7, 43, 44, 47, 56, 57); /* unknown */
    assert_int_equal(cr_tx_end(builder, &id), CR_OK);
    return id;
}

/* Some are forged or sent twice. A verdict, if there is one, is about the account's first key. */
static void sign_tx(struct cr_tx_builder *builder, uint32_t sender)
{
    static uint8_t signature[CR_SIG_BYTES_MAX];
    struct cr_account account;
    if (!cr_ledger_find_account(&h.world->host.state, &ids[sender], &account) || sender < USER ||
        one_in(30))
        account.key = key_of(sender + one_in(3));
    memcpy(signature, account.key.bytes, MARK_BYTES);
    const size_t count =
        cr_tx_sign_with(builder, account.key.alg, signature, cr_alg_sig_bytes(account.key.alg));
    assert_true(count > 0);
    if (one_in(2) && memcmp(builder->bytes + ACCOUNT_AT, &ids[sender], CR_HASH_BYTES) == 0)
        h.world->verdicts[h.world->txs_count] =
            cr_load_le(signature, MARK_BYTES) == sender ? CR_SIG_VALID : CR_SIG_INVALID;
    for (uint32_t copies = one_in(50) ? 2 : 1; copies > 0; copies--)
        tx_raw(h.world, builder->bytes, (uint32_t)count);
}

/* Returns a PROPOSE whose `to` is the id of the proposal. */
static struct cr_op build_proposal(uint32_t group, const struct cr_op *ops, uint32_t count,
                                   uint8_t *bytes)
{
    struct cr_tx_builder builder;
    begin_tx(&builder, bytes, group, one_in(2) ? PICK(0, 1, 3, 8, 200) : 30);
    const struct cr_hash id = end_tx(&builder, ops, count);
    const uint32_t at = draw(RING);
    h.proposals[at].id = id;
    h.proposals[at].group = group;
    return (struct cr_op){.type = CR_OP_PROPOSE,
                          .to = id,
                          .value = bytes,
                          .value_bytes = (uint32_t)cr_min(builder.bytes_count, UINT16_MAX)};
}

static uint32_t count_members(uint32_t group)
{
    return group == VALIDATORS ? (uint32_t)cr_min(h.seats_count, 9)
           : group < USER      ? h.members_count[group]
                               : 0;
}

static uint32_t member_of(uint32_t group, uint32_t i)
{
    if (count_members(group) == 0) return USER;
    i %= count_members(group);
    return group == VALIDATORS ? roles_in(epoch())->seats[i].owner : h.members[group][i];
}

/* A group sends through its members: one proposes, and most of the others approve. */
static void send_ops(uint32_t sender, const struct cr_op *ops, uint32_t count)
{
    static uint8_t buffers[6][CR_TX_BYTES_MAX];
    static uint32_t depth;
    struct cr_tx_builder builder;
    struct cr_account account;
    if (count_members(sender) > 0 && depth + 1 < CR_COUNT_OF(buffers) && h.world->txs_count < 100 &&
        !one_in(50)) {
        struct cr_op op = build_proposal(sender, ops, count, buffers[depth++]);
        for (uint32_t i = 0, first = draw(8); i < count_members(sender) && !one_in(16); i++) {
            send_ops(member_of(sender, first + i), &op, 1);
            op.type = one_in(6) ? CR_OP_PROPOSE : CR_OP_APPROVE;
            op.flags[0] = one_in(16);
        }
        depth--;
        return;
    }
    begin_tx(&builder, buffers[depth], sender, draw(17));
    if (!cr_ledger_find_account(&h.world->host.state, &ids[sender], &account) && !one_in(4))
        cr_tx_add(&builder,
                  &(struct cr_op){.type = CR_OP_REGISTER, .register_key = key_of(sender)});
    end_tx(&builder, ops, count);
    sign_tx(&builder, sender);
}

/* Usually an account that has the right to send this operation. */
static uint32_t draw_sender(enum cr_op_type type)
{
    const struct roles *roles = roles_in(epoch());
    const struct seat *seat = &roles->seats[h.seat];
    uint64_t sender = NOBODY;
    if (type >= CR_OP_BOND) sender = seat->owner;
    if (type == CR_OP_VALIDATOR || type == CR_OP_SETTINGS || type == CR_OP_PARDON)
        sender = roles->decider;
    if (type == CR_OP_DECIDER) sender = PICK(roles->decider, VALIDATORS);
    if (type == CR_OP_PROFILE) sender = PICK(seat->owner, seat->owner, roles->decider);
    if (type == CR_OP_CLAIM && one_in(2)) sender = h.agent;
    if (type == CR_OP_UNJAIL) sender = PICK(seat->owner, seat->key);
    if (type == CR_OP_EVIDENCE || type == CR_OP_REGISTER)
        sender = PICK(NOBODY, seat->key, seat->id);
    if (type == CR_OP_QUOTA) sender = roles->registrar;
    if (type == CR_OP_ENROL) sender = h.organisation;
    if (type == CR_OP_KEY) sender = PICK(h.account, h.guardians[h.account % NODE]);
    if (type == CR_OP_APPROVE) sender = member_of(h.proposals[h.proposal].group, draw(64));
    if (type == CR_OP_PREFIX)
        sender = h.name < 2 ? roles->registrar : h.holders[PICK(0, 2, h.name - 1, h.name)];
    if (type == CR_OP_PUT || type == CR_OP_DELETE || type == CR_OP_GIVE)
        sender = one_in(3) ? member_of(h.holders[0], h.seat)
                           : PICK(NOBODY, h.writers[h.name], h.holders[draw(3)]);
    return sender == NOBODY || one_in(10) ? draw_account() : (uint32_t)sender;
}

/* A history has favourite types, so that it gets deep into some of the rules. */
static uint32_t draw_type(void)
{
    for (;;) {
        const uint32_t at = draw(TYPES);
        if (is_protocol_1() && types[at] > CR_OP_VALIDATOR && !one_in(20)) continue;
        if (draw(16) < h.weights[at]) return at;
    }
}

static void send_random(void)
{
    static uint8_t bytes[OPS_MAX][OP_BYTES];
    struct cr_op ops[OPS_MAX];
    const uint32_t count = (uint32_t)PICK(1, 1, 1, 1, 2, 2, 3, OPS_MAX);
    if (!one_in(5)) h.type = draw_type();
    if (!one_in(3)) h.seat = draw(h.seats_count);
    if (one_in(h.guardians[h.account % NODE] == NOBODY ? 2 : 30)) h.account = draw_account();
    h.name = draw(CR_COUNT_OF(names));
    h.proposal = draw(RING);
    h.sender = draw_sender(types[h.type]);
    for (uint32_t i = 0, at = h.type; i < count; i++) {
        ops[i] = draw_op(types[at], bytes[i]);
        if (one_in(3)) h.seat = draw(h.seats_count);
        if (one_in(2)) h.name = draw(CR_COUNT_OF(names));
        at = one_in(5) ? draw_type() : (at + TYPES - 1 + draw(3)) % TYPES;
        if (is_protocol_1() && types[at] > CR_OP_VALIDATOR) at = draw_type();
    }
    send_ops(h.sender, ops, count);
}

static void send_signals(void)
{
    static uint8_t bytes[CR_SIGNAL_BYTES_MAX];
    const struct cr_genesis *genesis = &h.world->genesis;
    const uint64_t until =
        cr_signal_valid_until(genesis->params.tx_ttl_max, world_head(h.world)->index);
    for (uint32_t seat = 0; seat < h.seats_count; seat++) {
        const uint32_t number = roles_in(epoch())->seats[seat].key;
        const struct cr_public_key key = key_of(number);
        struct cr_tx_builder builder;
        if (one_in(5)) continue;
        (void)cr_signal_build(genesis, &key, DRAFT, until, &builder, bytes);
        sign_tx(&builder, number);
    }
}

/* ---- commits ---- */

/* The values are around the thresholds for absence, rewards and the bonus. */
static void draw_counts(struct cr_epoch_counts *counts)
{
    const uint64_t one = 1ull << 32;
    counts->rounds = one_in(8) ? draw(300) : 100;
    counts->windows = draw(4);
    for (uint32_t seat = 0; seat < cr_min(h.seats_count, 128); seat++) {
        const bool is_absent = (h.absent_seats >> seat % 32 & 1) != 0 && !one_in(6);
        const uint64_t score =
            is_absent ? PICK(0, one / 20 - 1) : PICK(one, one + 1, one / 20, draw(UINT32_MAX));
        counts->score_sums[seat] = score * counts->windows;
        counts->seen[seat] = (uint32_t)(is_absent ? PICK(0, 49, 50) : PICK(98, 99, 100, draw(120)));
    }
}

static bool read_payload(void *context, uint32_t place, struct cr_ledger_payload *out)
{
    const struct world *world = context;
    (void)place;
    *out = (struct cr_ledger_payload){.bytes = world->payload,
                                      .bytes_count = world->payload_bytes,
                                      .txs_count = world->txs_count,
                                      .verdicts = one_in(8) ? NULL : world->verdicts};
    return true;
}

static void commit(bool closing)
{
    struct world *world = h.world;
    const struct cr_ledger_head *head = world_head(world);
    struct cr_ledger_payload payload;
    struct cr_ledger_commit commit = {
        .index = head->index + 1, .closing = closing, .payloads_count = 1};
    read_payload(world, 0, &payload);
    commit.digest = cr_hash_of(&head->commit_digest, CR_HASH_BYTES);
    commit.timestamp_ms = head->timestamp_ms + (one_in(20) ? PICK(0, 60000, 1ull << 32) : 10);
    commit.payloads = one_in(4) ? NULL : &payload;
    commit.later = one_in(4);
    if (closing) draw_counts(&world->counts);
    commit.counts = closing && !one_in(20) ? &world->counts : NULL;
    cr_ledger_execute(world->ledger, &commit);
    world_forget_commit(world);
    if (cr_ledger_has_open_checkpoint(world->ledger)) {
        cr_ledger_hash_checkpoint(world->ledger, &world->host.state);
        cr_ledger_take_checkpoint(world->ledger);
    }
    const struct cr_hash parts[] = {sum, head->effects_digest, head->state_root,
                                    head->epoch.committee};
    sum = cr_hash_of(parts, sizeof parts);
    if (closing && epoch() == h.heir_epoch) roles_in(epoch())->decider = h.heir;
    if (closing) *roles_in(epoch() + 1) = *roles_in(epoch());
}

/* ---- the genesis ---- */

static void draw_validators(struct cr_genesis *genesis)
{
    const bool is_equal = !one_in(2);
    h.seats_count = genesis->validators_count = one_in(3) ? 1 + draw(7) : 5 + draw(3);
    for (uint32_t seat = 0; seat < h.seats_count; seat++) {
        struct cr_genesis_validator *v = &genesis->validators[seat];
        const uint32_t key = take_keys();
        *v = (struct cr_genesis_validator){.consensus_key = key_of(key),
                                           .transport_key = key_of(key + 1)};
        v->stake = is_equal ? h.unit : 1 + cr_prng_below(&h.prng, 2 * h.unit);
        (void)snprintf(v->name, sizeof v->name, "v%u", key);
        (void)snprintf(v->address, sizeof v->address, "host-%u:7000", key);
        h.roles[1].seats[seat] = (struct seat){key, key, key, key, key + 1};
        if (!one_in(4))
            genesis->accounts[genesis->accounts_count++] =
                (struct cr_genesis_account){key_of(key), 3 * h.unit + 300};
    }
}

/* Returns the money that the votes are if the economy is on. */
static uint64_t draw_settings(struct cr_genesis *genesis, bool has_economy)
{
    uint64_t money = 0, vote_value = 1;
    for (const struct setting *s = settings; s < settings + CR_COUNT_OF(settings); s++) {
        const bool is_fee = s->id >= FEES && s->id < FEES + 3;
        uint64_t value = s->id == ECONOMY ? has_economy : draw_value(s);
        if (s->id < ADMISSION || (is_fee && !has_economy) || (s->id != ECONOMY && one_in(4)))
            continue;
        if (h.is_scripted && (s->id == ADMISSION || s->id == MIN_STAKE || s->id == ABSENCE))
            value = s->least;
        if (h.is_scripted && s->id == SLASH_CAP) value = s->most;
        if (s->id == VOTE_VALUE) vote_value = value = h.unit > 1000 ? 1 : value;
        genesis->settings[genesis->settings_count++] =
            (struct cr_genesis_setting){(uint32_t)s->id, value};
    }
    for (uint32_t seat = 0; seat < h.seats_count; seat++)
        money += genesis->validators[seat].stake * vote_value;
    return money;
}

static void draw_consortium(struct cr_genesis *genesis)
{
    for (genesis->groups_count = 0; genesis->groups_count < 2 && !one_in(4);) {
        struct cr_genesis_group *group = &genesis->groups[genesis->groups_count++];
        struct cr_op op = {
            .key = group->salt, .key_bytes = 16, .value = group->members, .amount = 2};
        add_member(&op, group->members, USER + 1, 1);
        add_member(&op, group->members, USER + 2, 1 + one_in(2));
        add_member(&op, group->members, h.groups_count > 0 ? GROUP : USER + 3, 1);
        group->threshold = op.amount;
        group->count = 3;
        note_group(&op, NOBODY);
    }
    const uint32_t group = h.groups_count > 0 ? GROUP + h.groups_count - 1 : USER;
    if (one_in(2))
        h.roles[1].decider = (uint32_t)PICK(group, group, VALIDATORS, VALIDATORS, NOBODY);
    if (one_in(3)) h.roles[1].registrar = USER + 1;
    if (one_in(2)) {
        h.organisation = (uint32_t)PICK(group, USER + 4);
        genesis->organisations[genesis->organisations_count++] = (struct cr_genesis_organisation){
            ids[h.organisation], {.transactions = 6, .bytes = 40000, .accounts = 3}};
    }
    if (one_in(2)) {
        h.holders[0] = (uint32_t)PICK(group, group, USER + 4);
        h.holders[1] = USER + 5;
        genesis->prefixes[0] = (struct cr_genesis_prefix){"a/", ids[h.holders[0]]};
        genesis->prefixes[1] = (struct cr_genesis_prefix){"b/", ids[h.holders[1]]};
        genesis->prefixes_count = 1 + draw(2);
    }
}

static void draw_genesis(struct cr_genesis *genesis, enum script script)
{
    const bool is_old = script == OLD_ADDITIONS || one_in(5);
    const bool has_economy = script == UNBONDINGS || script == JOINS || (!is_old && one_in(2));
    genesis->id = cr_hash_of("draft", 5);
    genesis->protocol = is_old ? 1 : DRAFT;
    genesis->timestamp_ms = 1000;
    genesis->params = (struct cr_params){.gc_depth = 8,
                                         .round_delay_us = 1000,
                                         .idle_delay_us = 1001,
                                         .checkpoint_commits = 4,
                                         .score_window = 5,
                                         .tx_ttl_max = 16,
                                         .payload_bytes_max = 524288};
    genesis->params.epoch_ms = (uint32_t)PICK(0, 5000, 600000, 700000000);
    genesis->params.epoch_rounds = (uint32_t)PICK(0, 4, 100);
    genesis->accounts_count = 0;
    for (uint32_t user = USER; user < UNFUNDED; user++)
        genesis->accounts[genesis->accounts_count++] =
            (struct cr_genesis_account){key_of(user), 9 * h.unit + 3000};
    draw_validators(genesis);
    h.roles[1].decider = is_old && one_in(4) ? NOBODY : USER;
    uint64_t money = is_old ? 0 : draw_settings(genesis, has_economy);
    if (!is_old) draw_consortium(genesis);
    for (uint32_t i = 0; i < genesis->accounts_count; i++)
        money += genesis->accounts[i].balance;
    /* All money is near its limit. Without the economy it can be above, or one balance near it. */
    if (one_in(7))
        genesis->accounts[5].balance += INT64_MAX - money + !has_economy - PICK(0, 1, 20, 9000);
    if (!has_economy && one_in(10)) genesis->accounts[4].balance = INT64_MAX - h.unit / 2;
    genesis->operator_account = ids[h.roles[1].decider];
    genesis->registrar = ids[h.roles[1].registrar];
    if (h.roles[1].registrar == NOBODY) h.roles[1].registrar = h.roles[1].decider;
    h.roles[2] = h.roles[1];
}

/* ---- scripts ---- */

/* More than 1,024 key changes in an epoch, and more than 128 approvals of a proposal. */
static void run_crowd(void)
{
    static uint8_t members[64 * MEMBER_BYTES], bytes[2][CR_TX_BYTES_MAX];
    const uint32_t first = NODE + h.keys_used;
    const struct cr_op transfer = {.type = CR_OP_TRANSFER, .to = ids[USER]};
    const struct cr_op approve = build_proposal(GROUP, &transfer, 1, bytes[0]);
    for (uint32_t i = 0; i < 1028; i++) {
        const uint32_t account = i % 4 == 0 ? take_keys() : first + i;
        send_ops(account,
                 &(struct cr_op){.type = CR_OP_KEY, .to = ids[account], .other = ids[USER]}, 1);
    }
    commit(true);
    for (uint32_t round = 0; round < 3; round++) {
        struct cr_op rule = {.type = CR_OP_GROUP, .amount = 100, .value = members};
        add_member(&rule, members, USER + 1, 100);
        for (uint32_t i = 0; i < 63; i++)
            add_member(&rule, members, first + (i == 0 ? 0 : 63 * round + i), 1);
        const struct cr_op change = build_proposal(GROUP, &rule, 1, bytes[1]);
        send_ops(USER + 1, &change, 1);
        send_ops(USER + 2, &change, 1);
        for (uint32_t i = 0; i < 63; i++)
            send_ops(first + 63 * round + i, &approve, 1);
        commit(false);
    }
}

/* More proposals expire together than two commits delete. Most are withdrawn at once, the last
 * ones are more than a member may have, and the first one is approved when it has expired. */
static void run_expiries(void)
{
    static uint8_t bytes[CR_TX_BYTES_MAX];
    struct cr_op first = {.type = CR_OP_APPROVE};
    for (uint32_t i = 0; i < 2100; i++) {
        struct cr_op ops[2] = {
            build_proposal(GROUP, &(struct cr_op){.type = CR_OP_TRANSFER}, 1, bytes)};
        ops[1] = (struct cr_op){.type = CR_OP_APPROVE, .to = ops[0].to, .flags = {true}};
        if (i == 0) first.to = ops[0].to;
        send_ops(USER + 1, ops, i % 256 == 0 || i >= 2090 ? 1 : 2);
    }
    for (uint32_t i = 0; i < 35; i++) {
        send_ops(USER + 1, &first, 1);
        commit(false);
    }
}

/* More than 32 unbondings, in epochs of many lengths for the decay of reputation. Then so many
 * validators offend that whole unbondings are slashed. */
static void run_unbondings(void)
{
    static uint8_t bytes[OP_BYTES];
    for (uint32_t i = 0; i < 40; i++) {
        const enum cr_op_type type = i == 35 ? CR_OP_WITHDRAW : CR_OP_UNBOND;
        for (uint32_t id = NODE; id < NODE + h.keys_used; id += 4)
            send_ops(id, &(struct cr_op){.type = type, .to = ids[id], .amount = 1 + i}, 1);
        for (uint32_t idle = i == 1 ? 33000 : 30 * i; idle > 0; idle--)
            commit(false);
        commit(true);
    }
    for (uint32_t i = 0; i < 30; i++) {
        h.seat = i % h.seats_count;
        const struct cr_op evidence = draw_op(CR_OP_EVIDENCE, bytes);
        send_ops(USER, &evidence, 1);
    }
}

/* More than 128 validators come. Most leave at once, so that later ones get their seats. The second
 * VALIDATOR is undone by a failing UNJAIL, and nothing may find that seat afterwards. */
static void run_arrivals(enum cr_op_type type)
{
    static uint8_t bytes[OP_BYTES];
    for (uint32_t i = 0; i < 140; i++) {
        const bool is_late = type == CR_OP_JOIN && i > 124;
        const bool leaves = type == CR_OP_JOIN ? i % 8 != 0 : i == 1;
        if (i % 50 == 0 || i > 124) commit(true);
        h.sender = is_late ? USER + 2 : USER;
        struct cr_op op = draw_op(type, bytes);
        op.amount = type == CR_OP_JOIN || i % 8 == 0;
        op.to = ids[NODE + h.keys_used - 4];
        op.other = ids[h.sender];
        struct cr_op ops[] = {op, op, op};
        ops[1].type = CR_OP_PROFILE;
        ops[2].type = type == CR_OP_JOIN ? CR_OP_UNBOND : CR_OP_UNJAIL;
        send_ops(h.sender, ops, is_protocol_1() ? 1 : 2 + leaves);
        op.type = is_late ? CR_OP_WITHDRAW : CR_OP_COMMISSION;
        if (is_late) op.to = ids[roles_in(epoch())->seats[i - 118].id];
        send_ops(USER, &op, 1);
    }
}

/* ---- histories ---- */

static void run_history(uint32_t seed)
{
    const enum script script = seed % 300 <= OLD_ADDITIONS ? (enum script)(seed % 300) : NO_SCRIPT;
    struct world *world = world_new();
    void *restarted = NULL;
    h = (struct history){
        .world = world, .prng = cr_prng_stream(seed, 0, 0), .is_scripted = script != NO_SCRIPT};
    h.unit = h.is_scripted ? 1000 : PICK(1, 10, 10, 10, 1000, 1000, 1ull << 55);
    h.absent_seats = (uint32_t)PICK(0, 1, 2, 6, UINT32_MAX);
    for (uint32_t i = 0, first = draw(TYPES); i < TYPES; i++)
        h.weights[(first + i) % TYPES] = (uint32_t)(i < 5 ? PICK(4, 16, 16) : PICK(1, 1, 1, 4));
    memset(&ids[GROUP], 0xff, (USER - GROUP) * sizeof ids[0]);
    world->host.verify = verify_tx;
    world->host.verify_vertex = verify_vertex;
    world->host.verify_digest = verify_digest;
    world->host.on_result = note_result;
    world->host.read_payload = read_payload;
    world->host.newest_protocol = DRAFT;
    draw_genesis(&world->genesis, script);
    cr_ledger_start_genesis(world->ledger);
    if (script == CROWD) run_crowd();
    if (script == EXPIRIES) run_expiries();
    if (script == UNBONDINGS) run_unbondings();
    if (script >= JOINS) run_arrivals(script == JOINS ? CR_OP_JOIN : CR_OP_VALIDATOR);
    h.is_scripted = false;
    const uint32_t epoch_commits = (uint32_t)PICK(2, 4, 4, 10);
    for (uint32_t i = 0; i < COMMITS; i++) {
        for (uint32_t left = draw(6); left > 0; left--)
            send_random();
        if (one_in(is_protocol_1() ? 12 : 100)) send_signals();
        commit(one_in(epoch_commits));
        if (!one_in(50)) continue;
        const struct cr_ledger_head head = *world_head(world);
        free(restarted);
        restarted = world_restart(world, &head);
    }
    assert_int_equal(cr_ledger_unknown_protocol(world->ledger), 0);
    if (seed % 8 == 0) cr_ledger_check(world->ledger);
    free(restarted);
    world_close(world);
}

static void digests_are_those_of_the_release(void **unused)
{
    const char *seeds = getenv("CR_SEEDS");
    const uint32_t histories = seeds ? (uint32_t)strtoul(seeds, NULL, 10) : HISTORIES;
    char hex[2 * CR_HASH_BYTES + 1];
    (void)unused;
    ids[VALIDATORS] = cr_hash_of("creto/validators/1", 18);
    for (uint32_t number = USER; number < ACCOUNTS; number++) {
        const struct cr_public_key key = key_of(number);
        ids[number] = cr_public_key_account(&key);
    }
    for (uint32_t seed = 0; seed < histories; seed++)
        run_history(seed);
    cr_hex_encode(sum.bytes, sizeof sum.bytes, hex);
    if (seeds) {
        printf("%u histories: %s\n", histories, hex);
        return;
    }
    for (size_t i = 0; i < TYPES; i++)
        assert_true(successes[types[i]] > 0 && failures[types[i]] > 0);
    for (uint32_t code = 2; code <= 73; code++) /* all that a decodable transaction can get */
        if (code <= 24 || (code >= 33 && code <= 46) || code >= 64)
            assert_true(results_seen[code] > 0);
    assert_string_equal(hex, "52afb119e2fbc2a6a544bd52132686cf354f675991318df4122058fd5516d3ab");
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(digests_are_those_of_the_release)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
