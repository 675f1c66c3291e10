/* SPDX-License-Identifier: Apache-2.0 */
/* genesis.c: the random genesis of a history. */
#include "tests/search/search.h"

enum { HOSTILE_PEOPLE = 2, RESERVE_BALANCE = 1000000 };

static void add_account(struct history *h, uint32_t key, uint64_t balance)
{
    struct cr_genesis *genesis = &h->world->genesis;
    genesis->accounts[genesis->accounts_count++] =
        (struct cr_genesis_account){*key_numbered(key), balance};
    add_person(h, account_of_key(key), key);
    note(h, "  %s account k%u has %" PRIu64, h->holders[key] == HONEST ? "honest" : "hostile", key,
         balance);
}

/* The persons are numbered like their keys: the reserve, the honest ones, the hostile ones. */
static void add_people(struct history *h, uint64_t balance)
{
    h->world->genesis.accounts_count = 0;
    add_account(h, new_key(h, HONEST), RESERVE_BALANCE);
    for (uint32_t i = RESERVE + 1; i < FIRST_HOSTILE; i++)
        add_account(h, new_key(h, HONEST), balance);
    for (uint32_t i = 0; i < HOSTILE_PEOPLE; i++)
        add_account(h, new_key(h, HOSTILE), i == 0 ? cr_max(balance, 1000) : balance);
}

/* As config/genesis/genesis_file.c demands, none of four or more is above F. Returns the total. */
static uint64_t draw_stakes(struct history *h, uint64_t unit, uint32_t spread)
{
    struct cr_genesis *genesis = &h->world->genesis;
    for (;;) {
        uint64_t total = 0, largest = 0;
        for (uint32_t seat = 0; seat < genesis->validators_count; seat++) {
            total += genesis->validators[seat].stake = unit * (1 + draw(h, spread));
            largest = cr_max(largest, genesis->validators[seat].stake);
        }
        if (genesis->validators_count < CR_VALIDATORS_LEAST || largest <= (total - 1) / 3)
            return total;
    }
}

/* At most F is hostile. Returns a bit for each hostile seat. */
static uint32_t add_validators(struct history *h, uint64_t balance)
{
    static const uint32_t sizes[] = {1, 2, 3, 4, 4, 4, 4, 4, 5, 5, 5, 6, 7, 7, 7, 10};
    static const uint64_t units[] = {1, 1, 1, 1, 10, 100, 100, UINT64_C(1) << 24};
    struct cr_genesis *genesis = &h->world->genesis;
    const uint64_t unit = units[draw(h, CR_COUNT_OF(units))];
    const uint32_t spread = one_in(h, 3) ? 2 + draw(h, 8) : 1;
    const bool have_accounts = !one_in(h, 3);
    uint64_t hostile = 0;
    uint32_t hostile_seats = 0;
    genesis->validators_count = sizes[draw(h, CR_COUNT_OF(sizes))];
    const uint64_t total = draw_stakes(h, unit, spread);
    for (uint32_t seat = 0; seat < genesis->validators_count; seat++) {
        struct cr_genesis_validator *v = &genesis->validators[seat];
        const bool is_hostile = one_in(h, 3) && hostile + v->stake <= (total - 1) / 3;
        const struct identity identity = new_identity(h, is_hostile ? HOSTILE : HONEST, true);
        const struct cr_profile profile = profile_of(h, identity);
        hostile += is_hostile ? v->stake : 0;
        hostile_seats |= (uint32_t)is_hostile << seat;
        cr_validator_of(&profile, v->stake, v);
        if (have_accounts) add_account(h, identity.consensus, balance);
        if (is_hostile) note(h, "  v%u is hostile", identity.name);
    }
    return hostile_seats;
}

static struct cr_hash add_group(struct history *h, uint64_t threshold,
                                const struct cr_hash *members, uint32_t count)
{
    struct cr_genesis *genesis = &h->world->genesis;
    struct cr_genesis_group *rule = &genesis->groups[genesis->groups_count++];
    rule->threshold = threshold;
    for (uint32_t i = 0; i < count; i++)
        rule_add(rule, members[i], 1);
    const struct cr_hash id = rule_id(rule);
    add_person(h, id, NO_KEY);
    note(h, "  group %s needs %" PRIu64 " of:", name_of(h, &id).text, threshold);
    for (uint32_t i = 0; i < count; i++)
        note(h, "    %s", name_of(h, &members[i]).text);
    return id;
}

static void add_roles(struct history *h)
{
    struct cr_genesis *genesis = &h->world->genesis;
    const struct cr_hash hostile = account_of_key(FIRST_HOSTILE);
    const struct cr_hash staff[] = {account_of_key(4), account_of_key(5)};
    const struct cr_hash team = add_group(h, 1 + draw(h, 2), staff, 2);
    struct cr_hash members[] = {account_of_key(1), account_of_key(2), account_of_key(3), hostile};
    if (one_in(h, 3)) members[2] = team;
    const struct cr_hash board = add_group(h, 3, members, 4);
    const struct cr_hash deciders[] = {account_of_key(1), board, cr_validators_group()};
    const struct cr_hash others[] = {account_of_key(2), team, hostile, {{0}}};
    genesis->operator_account = deciders[draw(h, CR_COUNT_OF(deciders))];
    genesis->registrar = others[draw(h, CR_COUNT_OF(others))];
    if (one_in(h, 32)) genesis->operator_account = (struct cr_hash){{0}};

    struct cr_genesis_organisation *organisation = &genesis->organisations[0];
    genesis->organisations_count = 1;
    organisation->account = others[draw(h, 2)];
    organisation->quota = (struct cr_quota){one_in(h, 2) ? 4 : 1000, INT64_MAX, 8};
    note(h, "  %s is the registrar; %s is an organisation with %" PRIu64 " transactions",
         name_of(h, cr_hash_is_zero(&genesis->registrar) ? &genesis->operator_account
                                                         : &genesis->registrar)
             .text,
         name_of(h, &organisation->account).text, organisation->quota.transactions);
}

/* A hostile validator gets a hostile owner, and an honest one an honest owner, so that at most F
 * stays hostile. One person may get several seats. */
static void add_owners(struct history *h, uint32_t hostile_seats)
{
    struct cr_genesis *genesis = &h->world->genesis;
    for (uint32_t seat = 0; seat < genesis->validators_count; seat++) {
        const struct cr_hash id = cr_public_key_account(&genesis->validators[seat].consensus_key);
        const bool is_hostile = hostile_seats >> seat & 1;
        if (one_in(h, 4)) continue;
        genesis->owners[seat] =
            account_of_key(is_hostile ? FIRST_HOSTILE + draw(h, HOSTILE_PEOPLE)
                                      : RESERVE + 1 + draw(h, FIRST_HOSTILE - RESERVE - 1));
        note(h, "  %s owns the seat of %s", name_of(h, &genesis->owners[seat]).text,
             name_of(h, &id).text);
    }
}

/* ---- settings ---- */

static void set_params(struct cr_params *params, const struct cr_settings *s)
{
    params->epoch_ms = (uint32_t)s->epoch_ms;
    params->epoch_rounds = (uint32_t)s->epoch_rounds;
    params->round_delay_us = (uint32_t)s->round_delay_us;
    params->idle_delay_us = (uint32_t)s->idle_delay_us;
    params->score_window = (uint32_t)s->score_window;
    params->tx_ttl_max = (uint32_t)s->tx_ttl_max;
    params->payload_bytes_max = (uint32_t)s->payload_bytes_max;
}

/* From the profile `lan`: a quarter of the histories has every setting at a bound, and the others
 * have a few changed. */
static struct cr_settings draw_settings(struct history *h, const struct cr_settings *lan)
{
    const bool is_corner = one_in(h, 4);
    const struct cr_prng rest = h->prng;
    const struct cr_setting *setting;
    struct cr_settings s = *lan;
    for (uint32_t i = 1; (setting = cr_setting_at(i)) != NULL; i++) {
        const bool is_switch = setting->most == 1;
        if (h->plan->omits[STEPS_MAX + i] || !cr_settings_store(&s, setting)) continue;
        begin_part(h, STEPS_MAX + i);
        const uint64_t value = draw_setting(h, setting);
        if (is_corner)
            draw_bound(h, setting, &s);
        else if (one_in(h, is_switch ? 2 : 5) && cr_setting_allows(setting, setting->since, value))
            cr_setting_set(&s, setting, value);
    }
    h->prng = rest;
    remove_conflicts(h, &s);
    if (!cr_economy_can_start(&h->world->genesis, NULL, s.vote_value)) s.vote_value = 1;
    return s;
}

static void add_settings(struct history *h)
{
    struct cr_genesis *genesis = &h->world->genesis;
    const struct cr_setting *setting;
    genesis->params = (struct cr_params){.checkpoint_commits = 1 << 20,
                                         .round_delay_us = 4000,
                                         .idle_delay_us = 400000,
                                         .score_window = 20,
                                         .epoch_rounds = 20000,
                                         .epoch_ms = 600000,
                                         .tx_ttl_max = 65536,
                                         .payload_bytes_max = 512 * 1024};
    const struct cr_settings lan = cr_settings_of_genesis(genesis);
    const struct cr_settings wanted = draw_settings(h, &lan);
    set_params(&genesis->params, &wanted);
    for (uint32_t i = 0; (setting = cr_setting_at(i)) != NULL; i++) {
        const uint64_t value = cr_setting_get(&wanted, setting);
        const bool is_param = i < CR_SETTINGS_OF_PARAMS;
        if (!cr_settings_store(&wanted, setting) || value == cr_setting_get(&lan, setting) ||
            (!is_param && genesis->protocol == CR_PROTOCOL_1))
            continue;
        if (!is_param) chain_set(h->world, setting->name, value);
        note(h, "  %s=%" PRIu64, setting->name, value);
    }
}

/* ---- all of it ---- */

void start_chain(struct history *h)
{
    static const uint64_t balances[] = {
        0, 1000, 1000000, 1000000, UINT64_C(1) << 40, UINT64_C(1) << 58};
    static const uint32_t protocols[] = {CR_PROTOCOL_1, CR_PROTOCOL_DRAFT};
    struct world *world = h->world;
    struct cr_genesis *genesis = &world->genesis;
    begin_part(h, PARTS);
    const uint32_t first = draw(h, 8);
    const bool changes_over = h->plan->protocol == CR_PROTOCOL_2 && first < CR_COUNT_OF(protocols);
    const uint64_t balance = balances[draw(h, CR_COUNT_OF(balances))];
    genesis->protocol = changes_over ? protocols[first] : h->plan->protocol;
    if (h->plan->deploys_first || (plans_contracts(h) && first < 2))
        genesis->protocol = h->plan->protocol - 1;
    world->host.verify = verify_marked;
    world->host.verify_vertex = verify_by_key;
    world->host.newest_protocol = plans_contracts(h) ? h->plan->protocol : CR_PROTOCOL_2;
    world->unchecked = true;

    note(h, "genesis");
    add_people(h, balance);
    const uint32_t hostile_seats = add_validators(h, balance);
    add_person(h, cr_validators_group(), NO_KEY);
    if (genesis->protocol == CR_PROTOCOL_1)
        genesis->operator_account = account_of_key(1);
    else
        add_roles(h);
    add_settings(h);
    const struct cr_prng rest = h->prng; /* the owners do not change what else a seed draws */
    if (cr_protocol_has(genesis->protocol, CR_FEATURE_GENESIS_OWNERS) && one_in(h, 3))
        add_owners(h, hostile_seats);
    h->prng = rest;
    cr_ledger_start_genesis(world->ledger);
    h->net.agreed_ms = genesis->timestamp_ms;
    refresh_view(h);
    read_nodes(h);
    h->focus.identity = h->net.nodes[0].identity;
    h->focus.key = h->focus.identity.consensus;
    begin_epoch(h, (enum pace)draw(h, PACE_FROZEN));
}
