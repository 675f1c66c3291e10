/* SPDX-License-Identifier: Apache-2.0 */
/* operations.c: a random operation of each type. A maker fills in the fields, and returns
 * the account that has the right to send it; now and then another one tries. */
#include "ledger/governance/prefixes.h"
#include "tests/search/search.h"

static uint64_t balance_at(const struct history *h, const struct cr_hash *id)
{
    struct cr_account account;
    return cr_ledger_find_account(state_of(h), id, &account) ? account.balance : 0;
}

/* People mostly name accounts of their own side. */
static struct cr_hash trusted_account(struct history *h, enum side side)
{
    return one_in(h, 6) ? any_account(h) : own_account(h, side);
}

/* The honest side loses some keys. */
static enum side holder_for(struct history *h, enum side side)
{
    return side == HONEST && one_in(h, 10) ? NOBODY : side;
}

static struct identity fresh_identity(struct history *h, enum side side)
{
    const enum side holder = holder_for(h, side);
    return new_identity(h, holder, side == HONEST ? !one_in(h, 4) : one_in(h, 2));
}

/* ---- accounts and records ---- */

static struct cr_hash make_register(struct history *h, enum side side, struct action *a)
{
    const struct cr_hash known = own_account(h, side);
    uint32_t key = signing_key(h, &known);
    if (key == NO_KEY || one_in(h, 3)) key = new_key(h, side);
    add_person(h, account_of_key(key), key);
    a->op.register_key = *key_numbered(key);
    return account_of_key(key);
}

static struct cr_hash make_transfer(struct history *h, enum side side, struct action *a)
{
    const struct cr_hash sender = own_account(h, side);
    a->op.to = trusted_account(h, side);
    a->op.amount = any_amount(h, balance_at(h, &sender));
    return sender;
}

static struct cr_hash owner_of_prefix(struct history *h, const uint8_t *key, uint32_t key_bytes)
{
    struct cr_hash owner;
    const bool found = cr_prefixes_find(&h->view.context, key, key_bytes, &owner) > 0;
    return found ? owner : h->view.settings.registrar;
}

/* PUT, DELETE, CHECK and GIVE. */
static struct cr_hash make_record(struct history *h, enum side side, struct action *a)
{
    const uint32_t i = draw(h, RECORDS);
    struct cr_op *op = &a->op;
    op->key = (const uint8_t *)record_keys[i];
    op->key_bytes = (uint32_t)strlen(record_keys[i]);
    if (h->rebuilt.count > 0 && one_in(h, 3)) name_contract_key(h, a, false);
    if (op->type == CR_OP_PUT) {
        op->value = a->value;
        op->value_bytes = one_in(h, 8) ? sizeof a->value : draw(h, 2);
    }
    if (op->type == CR_OP_CHECK) op->flags[0] = one_in(h, 2);
    if (op->type == CR_OP_GIVE) op->to = trusted_account(h, side);
    const struct cr_hash keeper = owner_of_prefix(h, op->key, op->key_bytes);
    if (one_in(h, 3)) return op->type == CR_OP_GIVE ? keeper : any_member(h, &keeper);
    return h->records[i].exists ? h->records[i].owner : own_account(h, side);
}

/* PREFIX and RELEASE. */
static struct cr_hash make_prefix(struct history *h, enum side side, struct action *a)
{
    static const char *const prefixes[] = {"a/", "a/", "a/b/", "b/", "b/", "a/b/c/d/e/"};
    const char *prefix = prefixes[draw(h, CR_COUNT_OF(prefixes))];
    a->op.key = (const uint8_t *)prefix;
    a->op.key_bytes = (uint32_t)strlen(prefix);
    if (h->rebuilt.count > 0 && one_in(h, 3)) name_contract_key(h, a, true);
    a->op.to = trusted_account(h, side);
    return owner_of_prefix(h, a->op.key, a->op.key_bytes - draw(h, 2));
}

/* ---- guardians and organisations ---- */

/* Sets `to`, and returns that account or one that may be its guardian. */
static struct cr_hash choose_ward(struct history *h, enum side side, struct cr_op *op)
{
    struct cr_account_keys keys;
    const uint32_t choice = draw(h, 4);
    op->to = choice == 0 ? any_account(h) : own_account(h, side);
    if (choice == 1 && !cr_hash_is_zero(&h->focus.account)) op->to = h->focus.account;
    for (uint32_t i = 0; choice == 2 && i < 8; i++) {
        const struct cr_hash guardian = cr_account_keys_guardian(&h->view.context, &op->to);
        if (cr_hash_is_zero(&guardian)) op->to = any_account(h);
    }
    cr_account_keys_get(state_of(h), &op->to, &keys);
    const struct cr_hash guardians[] = {keys.recovery, cr_organisations_of(state_of(h), &op->to)};
    for (size_t i = 0; i < CR_COUNT_OF(guardians) && choice < 3; i++)
        if (can_act(h, side, &guardians[i])) return guardians[i];
    return op->to;
}

static struct cr_hash make_key(struct history *h, enum side side, struct action *a)
{
    const struct cr_hash sender = choose_ward(h, side, &a->op);
    const bool copies_key = side == HOSTILE && cr_hash_equal(&a->op.to, &h->focus.account);
    if (one_in(h, 2)) a->op.other = one_in(h, 6) ? a->op.to : trusted_account(h, side);
    a->op.flags[0] = one_in(h, 6);
    a->op.flags[1] = one_in(h, 4);
    if (!one_in(h, 3)) return sender;
    /* The proof of a key that the honest side has named for this account is public. */
    const uint32_t key =
        copies_key && one_in(h, 3) ? h->focus.key : new_key(h, holder_for(h, side));
    set_new_key(h, a, key, &a->op.to);
    return sender;
}

static struct cr_hash make_leave(struct history *h, enum side side, struct action *a)
{
    return choose_ward(h, side, &a->op);
}

static struct cr_hash make_quota(struct history *h, enum side side, struct action *a)
{
    const uint64_t stays = has_revised_rules(h) ? CR_NUMBER_STAYS : 1000;
    (void)side;
    a->op.to = any_account(h);
    a->op.amount = one_in(h, 3) ? 0 : any_amount(h, 4);
    a->op.numbers[0] = one_in(h, 4) ? any_amount(h, 20000) : INT64_MAX;
    if (plans_contracts(h) && one_in(h, 2)) a->op.numbers[0] = 50000;
    a->op.numbers[1] = one_in(h, 4) ? stays : any_amount(h, 8);
    return h->view.settings.registrar;
}

static struct cr_hash make_enrol(struct history *h, enum side side, struct action *a)
{
    struct cr_organisation entry;
    struct cr_hash sender = h->world->genesis.organisations[0].account;
    for (uint32_t i = draw(h, 2) * 8; i > 0; i--) {
        const struct cr_hash other = own_account(h, side);
        if (cr_organisations_find(state_of(h), &other, &entry)) sender = other;
    }
    set_new_key(h, a, new_key(h, one_in(h, 6) ? HOSTILE : side), &sender);
    return sender;
}

/* ---- groups and decisions ---- */

static struct cr_hash any_group(struct history *h)
{
    const uint32_t first = draw(h, h->persons_count);
    for (uint32_t i = 0;; i++) {
        const struct person *person = &h->persons[(first + i) % h->persons_count];
        if (person->key == NO_KEY) return person->id;
    }
}

static struct cr_hash make_group(struct history *h, enum side side, struct action *a)
{
    struct cr_genesis_group rule = {0};
    const bool is_new = !one_in(h, 3);
    for (uint32_t i = 1 + draw(h, 3); i > 0; i--) {
        const struct cr_hash member = trusted_account(h, side);
        rule_add(&rule, member, one_in(h, 8) ? UINT32_MAX : 1);
    }
    memcpy(a->value, rule.members, sizeof rule.members);
    a->proof[0] = (uint8_t)draw(h, 256); /* the salt */
    a->op.key = is_new ? a->proof : NULL;
    a->op.key_bytes = is_new ? CR_GROUP_SALT_BYTES : 0;
    a->op.value = a->value;
    a->op.value_bytes = rule.count * CR_MEMBER_BYTES;
    a->op.amount = 1 + draw(h, rule.count);
    return is_new ? own_account(h, side) : any_group(h);
}

static struct cr_hash own_member(struct history *h, enum side side, const struct cr_hash *group)
{
    struct cr_hash member = any_member(h, group);
    for (uint32_t i = 0; i < 8 && !can_act(h, side, &member); i++)
        member = any_member(h, group);
    return member;
}

/* A copy of the last honest proposal. All others come about when a group is the sender. */
static struct cr_hash make_propose(struct history *h, enum side side, struct action *a)
{
    struct cr_tx tx;
    a->op.value = memcpy(a->value, h->focus.proposal, h->focus.proposal_bytes);
    a->op.value_bytes = (uint32_t)cr_max(1, h->focus.proposal_bytes);
    if (cr_tx_decode_unsigned(a->value, a->op.value_bytes, &tx) != CR_OK)
        return own_account(h, side);
    return own_member(h, side, &tx.account);
}

static struct cr_hash make_approve(struct history *h, enum side side, struct action *a)
{
    const uint32_t age = one_in(h, 2) ? 0 : draw(h, 8);
    a->op.flags[0] = one_in(h, 3);
    if (age >= h->attempts_count) return own_account(h, side);
    const struct attempt *attempt = &h->attempts[h->attempts_count - 1 - age];
    a->op.to = attempt->id;
    return own_member(h, side, &attempt->group);
}

static struct cr_hash make_settings(struct history *h, enum side side, struct action *a)
{
    const struct cr_settings next = cr_settings_next(&h->world->genesis, state_of(h));
    const struct cr_setting *setting;
    const bool is_corner = one_in(h, 6);
    struct cr_settings wanted = next;
    (void)side;
    for (uint32_t i = 0; is_corner && (setting = cr_setting_at(i)) != NULL; i++)
        draw_bound(h, setting, &wanted);
    wanted.economy |= next.economy | one_in(h, 6);
    if (wanted.economy && one_in(h, 4)) wanted.fee_operation = 1;
    if (plans_contracts(h) && one_in(h, 3)) wanted.deployers = one_in(h, 4);
    if (plans_contracts(h) && one_in(h, 3)) wanted.fuel_per_second = draw(h, 4) * UINT64_C(100000);
    remove_conflicts(h, &wanted);
    for (uint32_t i = 0; (setting = cr_setting_at(i)) != NULL; i++) {
        const uint64_t value = cr_setting_get(&wanted, setting);
        if (cr_settings_store(&next, setting) && value != cr_setting_get(&next, setting))
            add_setting(a, setting, value);
        else if (!is_corner && cr_settings_know(&next, setting) && one_in(h, 16))
            add_setting(a, setting, draw_setting(h, setting));
    }
    return h->view.settings.decider;
}

static struct cr_hash make_decider(struct history *h, enum side side, struct action *a)
{
    a->op.to = one_in(h, 4) ? any_group(h) : own_account(h, one_in(h, 4) ? NOBODY : side);
    if (one_in(h, 2)) a->op.other = any_account(h);
    return one_in(h, 3) ? cr_validators_group() : h->view.settings.decider;
}

/* ---- validators ---- */

static struct cr_seat holder_at(const struct history *h, uint32_t seat)
{
    struct cr_seat holder;
    const bool found = find_holder(h, seat, true, &holder);
    CR_ASSERT(found);
    return holder;
}

static struct cr_hash owner_at(const struct history *h, uint32_t seat)
{
    return cr_seats_owner(&h->world->genesis, state_of(h), epoch_of(h), seat);
}

static uint64_t usual_votes(struct history *h)
{
    return cr_max(1, h->net.votes.stake[draw(h, h->net.votes.count)]);
}

/* The hostile side also names what it has seen of others. A transport key needs no proof. */
static void borrow_identity(struct history *h, struct identity *identity)
{
    const struct identity *other = &h->focus.identity;
    if (one_in(h, 3)) identity->transport = one_in(h, 2) ? other->transport : other->consensus;
    if (one_in(h, 6)) identity->address = other->address;
}

static struct cr_hash make_validator(struct history *h, enum side side, struct action *a)
{
    a->op.amount = any_amount(h, usual_votes(h));
    if (one_in(h, 2)) {
        set_identity(h, a, fresh_identity(h, one_in(h, 6) ? HOSTILE : side), NULL);
    } else {
        a->op.to = holder_at(h, any_seat(h)).id;
        a->op.flags[0] = one_in(h, 3);
        if (!a->op.flags[0] && one_in(h, 2)) a->op.amount = 0;
    }
    return h->view.settings.decider;
}

static struct cr_hash make_profile(struct history *h, enum side side, struct action *a)
{
    const bool by_decider = side == HONEST && one_in(h, 2);
    const uint32_t seat = by_decider ? any_seat(h) : own_seat(h, side);
    const struct cr_seat holder = holder_at(h, seat);
    const struct identity fresh = fresh_identity(h, side);
    struct identity identity = identity_of(&holder.profile);
    const uint32_t choice = draw(h, 8);
    if (choice < 4) identity.consensus = fresh.consensus;
    if (choice < 5) identity.transport = fresh.transport;
    if (one_in(h, 4)) identity.address = one_in(h, 2) ? fresh.address : 0;
    if (side == HOSTILE) borrow_identity(h, &identity);
    a->op.to = holder.id;
    if (choice < 6) set_identity(h, a, identity, &holder.id);
    if (choice >= 6 || one_in(h, 2))
        a->op.other = one_in(h, 3) ? account_of_key(identity.consensus) : trusted_account(h, side);
    return by_decider ? h->view.settings.decider : owner_at(h, seat);
}

static struct cr_hash make_join(struct history *h, enum side side, struct action *a)
{
    const struct cr_hash sender = one_in(h, 6) ? h->view.settings.decider : own_account(h, side);
    const uint32_t own_key = signing_key(h, &sender);
    struct identity identity = fresh_identity(h, side);
    const uint32_t choice = draw(h, 4);
    if (choice == 0 && h->holders[h->focus.identity.consensus] == side) /* it may be invited */
        identity = h->focus.identity;
    if (choice == 1 && own_key != NO_KEY && key_numbered(own_key)->alg == CR_ALG_MLDSA65)
        identity.consensus = own_key;
    if (side == HOSTILE) borrow_identity(h, &identity);
    if (side == HOSTILE && one_in(h, 8)) identity.name = h->focus.identity.name;
    set_identity(h, a, identity, &sender);
    a->op.amount = any_amount(h, one_in(h, 2) ? h->view.settings.min_stake : usual_votes(h));
    return sender;
}

/* The operations of an owner. */
static struct cr_hash make_stake(struct history *h, enum side side, struct action *a)
{
    const uint32_t seat = own_seat(h, side);
    const struct cr_stake stake = stake_at(h->world, seat);
    const struct cr_hash owner = owner_at(h, seat);
    struct cr_op *op = &a->op;
    op->to = holder_at(h, seat).id;
    if (op->type == CR_OP_BOND) op->amount = any_amount(h, balance_at(h, &owner));
    if (op->type == CR_OP_UNBOND) op->flags[0] = one_in(h, 2);
    if (op->type == CR_OP_UNBOND && !op->flags[0]) op->amount = any_amount(h, stake.bonded);
    if (op->type == CR_OP_COMMISSION) {
        op->other = any_account(h);
        op->amount = any_amount(h, 10000);
    }
    return op->type == CR_OP_CLAIM && one_in(h, 4) ? stake.commission_account : owner;
}

static struct cr_hash make_pardon(struct history *h, enum side side, struct action *a)
{
    uint32_t seat = any_seat(h);
    (void)side;
    for (uint32_t i = 0; i < 8; i++) {
        const struct cr_stake stake = stake_at(h->world, seat);
        if (!stake.is_tombstoned && !stake.is_expelled) seat = any_seat(h);
    }
    a->op.to = holder_at(h, seat).id;
    return h->view.settings.decider;
}

static struct cr_hash make_ready(struct history *h, enum side side, struct action *a)
{
    const struct cr_seat holder = holder_at(h, own_seat(h, side));
    a->op.to = holder.id;
    return account_of_key(identity_of(&holder.profile).consensus);
}

/* Hostile validators offend, honest ones have accidents, and some evidence is forged. */
static struct cr_hash make_evidence(struct history *h, enum side side, struct action *a)
{
    struct misdeed misdeed = {.conflict = (enum cr_conflict)(1 + draw(h, 3))};
    struct cr_seat accused;
    misdeed.epoch = epoch_of(h) - draw(h, cr_min(epoch_of(h), 3));
    misdeed.seat = own_seat(h, one_in(h, 4) ? HONEST : HOSTILE);
    misdeed.signer = RESERVE;
    if (cr_seats_find(&h->world->genesis, state_of(h), misdeed.epoch, misdeed.seat, &accused) &&
        !one_in(h, 3))
        misdeed.signer = number_of_key(accused.profile.consensus_key);
    a->op = op_evidence(&h->world->genesis.id, misdeed);
    a->op.value = memcpy(a->value, a->op.value, cr_min(a->op.value_bytes, sizeof a->value));
    CR_ASSERT(a->op.value_bytes <= sizeof a->value);
    const struct cr_seat reporter = holder_at(h, own_seat(h, side));
    return account_of_key(identity_of(&reporter.profile).consensus);
}

/* ---- sending ---- */

static maker *const makers[OP_TYPES_END] = {
    [CR_OP_REGISTER] = make_register, [CR_OP_TRANSFER] = make_transfer,
    [CR_OP_PUT] = make_record,        [CR_OP_DELETE] = make_record,
    [CR_OP_EVIDENCE] = make_evidence, [CR_OP_VALIDATOR] = make_validator,
    [CR_OP_CHECK] = make_record,      [CR_OP_GROUP] = make_group,
    [CR_OP_PROPOSE] = make_propose,   [CR_OP_APPROVE] = make_approve,
    [CR_OP_KEY] = make_key,           [CR_OP_PROFILE] = make_profile,
    [CR_OP_SETTINGS] = make_settings, [CR_OP_DECIDER] = make_decider,
    [CR_OP_QUOTA] = make_quota,       [CR_OP_ENROL] = make_enrol,
    [CR_OP_PREFIX] = make_prefix,     [CR_OP_GIVE] = make_record,
    [CR_OP_LEAVE] = make_leave,       [CR_OP_RELEASE] = make_prefix,
    [CR_OP_JOIN] = make_join,         [CR_OP_BOND] = make_stake,
    [CR_OP_UNBOND] = make_stake,      [CR_OP_WITHDRAW] = make_stake,
    [CR_OP_UNJAIL] = make_stake,      [CR_OP_CLAIM] = make_stake,
    [CR_OP_COMMISSION] = make_stake,  [CR_OP_PARDON] = make_pardon,
    [CR_OP_READY] = make_ready,       [CR_OP_CODE] = make_code,
    [CR_OP_DEPLOY] = make_deploy,     [CR_OP_CALL] = make_call,
    [CR_OP_UPGRADE] = make_upgrade,
};

bool is_op_type(uint32_t protocol, uint32_t type)
{
    if (cr_op_is_only_action((enum cr_op_type)type)) return false;
    if (type >= CR_OP_CODE && !cr_protocol_has(protocol, CR_FEATURE_CONTRACTS)) return false;
    const bool exists = (type >= CR_OP_REGISTER && type <= CR_OP_VALIDATOR) ||
                        cr_op_form_find((enum cr_op_type)type) != NULL;
    CR_ASSERT(!exists || (type < OP_TYPES_END && makers[type] != NULL));
    return exists;
}

void send_random(struct history *h, enum side side, enum cr_op_type type)
{
    struct action first = {.op.type = type}, second = {.op.type = type};
    struct request r = {.side = side, .op = &first.op};
    r.flags = one_in(h, 8) ? CR_TX_INDEPENDENT : 0;
    r.copies = one_in(h, 8) ? draw(h, CR_RULE_OPS_MAX + 1) : 0;
    r.first_member = one_in(h, 2) ? draw(h, 8) : 0;
    r.approvals = one_in(h, 5) ? 1 + draw(h, 2) : 0;
    const uint32_t choice = draw(h, 16);
    r.sender = makers[type](h, side, &first);
    if (choice == 0) {
        r.sender = any_group(h);
    } else if (choice == 1 || (choice < 8 && !can_act(h, side, &r.sender))) {
        r.sender = own_account(h, side);
    } else if (choice == 15) {
        const uint32_t end = plans_contracts(h) ? OP_TYPES_END : CR_OP_READY + 1;
        for (second.op.type = 0; !is_op_type(h->plan->protocol, second.op.type);)
            second.op.type = (enum cr_op_type)draw(h, end);
        CR_ASSERT(makers[second.op.type] != NULL);
        (void)makers[second.op.type](h, side, &second);
        r.second = &second.op;
    } else if (choice >= 12 && plans_contracts(h) && cr_op_runs_code(type)) {
        second.op.type = CR_OP_CALL;
        (void)make_call(h, side, &second);
        r.second = &second.op;
        r.flags = one_in(h, 2) ? CR_TX_INDEPENDENT : 0;
    }
    if (type == CR_OP_DEPLOY) r.copies %= 2;
    if (h->rebuilt.count > 0 && side == HOSTILE && one_in(h, 32))
        impersonate(h, any_contract(h), r.op);
    (void)act(h, &r);
}
