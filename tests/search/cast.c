/* SPDX-License-Identifier: Apache-2.0 */
/* cast.c: keys, accounts, and who can act for them. */
#include "tests/search/search.h"

enum {
    NESTING_MAX = 3,   /* groups between an account and the keys that act for it */
    HONEST_KEYS = 1024 /* that the hostile side leaves */
};

/* ---- keys: the same in all histories ---- */

static struct cr_public_key keys[KEYS_MAX];
static struct cr_hash accounts[KEYS_MAX];
static uint64_t marks[KEYS_MAX];
static uint32_t made_count;

static bool is_for_accounts_only(uint32_t number)
{
    return number % 4 == 3;
}

const struct cr_public_key *key_numbered(uint32_t number)
{
    assert_true(number < KEYS_MAX);
    for (; made_count <= number; made_count++) {
        const uint32_t i = made_count;
        keys[i] = is_for_accounts_only(i) ? test_key(i) : node_key(i);
        accounts[i] = cr_public_key_account(&keys[i]);
        marks[i] = cr_load_le(keys[i].bytes, 8);
    }
    return &keys[number];
}

struct cr_hash account_of_key(uint32_t number)
{
    (void)key_numbered(number);
    return accounts[number];
}

uint32_t number_of_key(const uint8_t *bytes)
{
    const uint64_t mark = cr_load_le(bytes, 8);
    for (uint32_t i = 0; i < made_count; i++)
        if (marks[i] == mark) return i;
    return NO_KEY;
}

uint32_t new_key(struct history *h, enum side holder)
{
    if (holder == HOSTILE && h->keys_count >= KEYS_MAX - HONEST_KEYS) return h->keys_count - 1;
    (void)key_numbered(h->keys_count);
    h->holders[h->keys_count] = holder;
    return h->keys_count++;
}

uint32_t new_consensus_key(struct history *h, enum side holder, bool has_node)
{
    uint32_t key = new_key(h, holder);
    if (is_for_accounts_only(key)) key = new_key(h, holder);
    if (is_for_accounts_only(key)) return key - 1; /* the hostile side has run out of keys */
    h->has_node[key] = has_node && holder != NOBODY;
    return key;
}

/* ---- profiles ---- */

struct identity new_identity(struct history *h, enum side holder, bool has_node)
{
    const uint32_t key = new_consensus_key(h, holder, has_node);
    return (struct identity){key, key, key, new_consensus_key(h, holder, false)};
}

struct identity identity_of(const struct cr_profile *profile)
{
    const char *address = profile->address;
    return (struct identity){.name = (uint32_t)strtoul(profile->name + 1, NULL, 10),
                             .address = address[0] ? (uint32_t)strtoul(address + 1, NULL, 10) : 0,
                             .consensus = number_of_key(profile->consensus_key),
                             .transport = number_of_key(profile->transport_key)};
}

/* The address 0 is left out, where the protocol allows it. */
struct cr_profile profile_of(const struct history *h, struct identity identity)
{
    struct cr_profile profile = {.consensus_key = key_numbered(identity.consensus)->bytes,
                                 .transport_key = key_numbered(identity.transport)->bytes,
                                 .is_long = has_revised_rules(h)};
    snprintf(profile.name, sizeof profile.name, "v%u", identity.name);
    if (identity.address > 0 || !profile.is_long)
        snprintf(profile.address, sizeof profile.address, "h%u:7000", identity.address);
    return profile;
}

bool find_holder(const struct history *h, uint32_t seat, bool is_next, struct cr_seat *out)
{
    return cr_seats_find(&h->world->genesis, state_of(h), epoch_of(h) + is_next, seat, out);
}

uint32_t seat_of(const struct history *h, const struct cr_hash *validator)
{
    struct cr_seat holder;
    for (uint32_t seat = 0; seat < h->net.votes.count; seat++)
        if (cr_hash_equal(&h->net.nodes[seat].id, validator)) return seat;
    for (uint32_t seat = 0; seat < CR_VALIDATORS_MAX && find_holder(h, seat, true, &holder); seat++)
        if (cr_hash_equal(&holder.id, validator)) return seat;
    return CR_VALIDATORS_MAX;
}

/* ---- accounts ---- */

struct person *find_person(struct history *h, const struct cr_hash *id)
{
    for (uint32_t i = 0; i < h->persons_count; i++)
        if (cr_hash_equal(&h->persons[i].id, id)) return &h->persons[i];
    return NULL;
}

void add_person(struct history *h, struct cr_hash id, uint32_t key)
{
    if (h->persons_count < PERSONS_MAX && find_person(h, &id) == NULL)
        h->persons[h->persons_count++] = (struct person){.id = id, .key = key};
}

uint32_t signing_key(const struct history *h, const struct cr_hash *account)
{
    struct cr_public_key key;
    bool is_first, may_change;
    if (cr_account_keys_find_signer(state_of(h), epoch_of(h), account, &key, &is_first,
                                    &may_change))
        return key.alg == 0 ? NO_KEY : number_of_key(key.bytes);
    for (uint32_t i = 0; i < h->keys_count; i++)
        if (cr_hash_equal(&accounts[i], account)) return i;
    return NO_KEY;
}

struct question {
    enum side side;
    bool minds_guardians;
};

/* A guardian can take the account over, and so can the guardian's guardian. */
static bool has_hostile_guardian(const struct history *h, const struct cr_hash *account)
{
    struct cr_hash guardian = *account;
    for (uint32_t i = 0; i < NESTING_MAX; i++) {
        guardian = cr_account_keys_guardian(&h->view.context, &guardian);
        if (cr_hash_is_zero(&guardian)) return false;
        if (can_act(h, HOSTILE, &guardian)) return true;
    }
    return false;
}

static bool can_act_within(const struct history *h, struct question q,
                           const struct cr_hash *account, uint32_t nesting)
{
    const struct cr_context *context = &h->view.context;
    const uint32_t key = signing_key(h, account);
    if (key != NO_KEY)
        return h->holders[key] == q.side && !cr_account_keys_is_locked(context, account) &&
               !(q.minds_guardians && has_hostile_guardian(h, account));

    struct cr_group group;
    uint64_t weight = 0;
    if (nesting == 0 || is_protocol(h, CR_PROTOCOL_1) || !cr_groups_find(context, account, &group))
        return false;
    for (uint32_t i = 0; i < group.count && weight < group.threshold; i++)
        if (can_act_within(h, q, &group.members[i].account, nesting - 1))
            weight += group.members[i].weight;
    return weight >= group.threshold;
}

bool can_act(const struct history *h, enum side side, const struct cr_hash *account)
{
    return can_act_within(h, (struct question){side, false}, account, NESTING_MAX);
}

bool can_rely_on(const struct history *h, const struct cr_hash *account)
{
    return can_act_within(h, (struct question){HONEST, true}, account, NESTING_MAX) &&
           !can_act(h, HOSTILE, account);
}

bool has_spent_allowance(const struct history *h)
{
    for (uint32_t i = 0; i < h->persons_count; i++)
        if (h->persons[i].free_count >= FREE_TRANSACTIONS && can_act(h, HONEST, &h->persons[i].id))
            return true;
    return false;
}
