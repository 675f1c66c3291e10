/* SPDX-License-Identifier: Apache-2.0 */
/* contracts.c: the random operations on contracts. All contracts are puppets, so each call chooses
 * what its author has written. */
#include "tests/search/search.h"

enum { CONTRACTS_WANTED = 6, SPIN_FUEL_MAX = 100 * 1000 };

static const struct puppet_module *module_numbered(const struct history *h, uint32_t number)
{
    static struct puppet_module modules[CR_PROTOCOL_NEWEST + 1][MODULES + 1];
    struct puppet_module *module = &modules[puppet_protocol(h)][number];
    if (module->count == 0) *module = puppet_module_of(puppet_protocol(h), (int32_t)number);
    return module;
}

/* Nobody stores the last one. */
static struct cr_hash any_code(struct history *h)
{
    const struct puppet_module *module =
        module_numbered(h, one_in(h, 16) ? MODULES : draw(h, MODULES));
    return cr_hash_of(module->bytes, module->count);
}

static uint64_t any_notice(struct history *h)
{
    const uint64_t epoch_ms = h->view.settings.epoch_ms;
    const uint64_t notices[] = {0, 0, 1, 1000, epoch_ms, epoch_ms, 3 * epoch_ms, INT64_MAX};
    return notices[draw(h, CR_COUNT_OF(notices))];
}

/* A trap uses all fuel at once, so the hostile side can empty a budget in no time. */
static void add_script(struct history *h, enum side side, struct action *a)
{
    static const uint64_t fuels[] = {0, 9000, 100000, 100000, 100000, 300000, 300000, 2000000};
    struct script_cast cast = {.protocol = puppet_protocol(h), .accounts_count = 2};
    struct script script = {0};
    cast.accounts[0] = any_account(h);
    cast.accounts[1] = one_in(h, 4) ? (struct cr_hash){{1}} : own_account(h, side);
    rebuilt_cast(&h->rebuilt, &cast);
    a->op.fuel = fuels[draw(h, CR_COUNT_OF(fuels))];
    if (side == HOSTILE && one_in(h, 3)) {
        a->op.fuel = one_in(h, 2) ? CR_FUEL_MAX : 1 + draw(h, CR_FUEL_MAX);
        DO(&script, DO_TRAP);
    } else {
        script_draw(&script, &h->prng, &cast, a->op.fuel <= SPIN_FUEL_MAX, 0);
    }
    a->op.value = memcpy(a->value, script.bytes, script.count);
    a->op.value_bytes = script.count;
}

static uint64_t any_payment(struct history *h)
{
    return one_in(h, 3) ? 0 : any_amount(h, 20);
}

/* Accounts with a role are preferred: they have quotas, and often are groups. */
static struct cr_hash any_caller(struct history *h, enum side side)
{
    const struct cr_hash callers[] = {h->view.settings.decider,
                                      h->world->genesis.organisations[0].account};
    const struct cr_hash caller = callers[draw(h, CR_COUNT_OF(callers))];
    return one_in(h, 2) && can_act(h, side, &caller) ? caller : own_account(h, side);
}

struct cr_hash make_code(struct history *h, enum side side, struct action *a)
{
    const struct puppet_module *module = module_numbered(h, draw(h, MODULES));
    a->op.value = module->bytes;
    a->op.value_bytes = module->count - one_in(h, 16);
    return own_account(h, side);
}

struct cr_hash make_deploy(struct history *h, enum side side, struct action *a)
{
    if (h->rebuilt.count < CONTRACTS_WANTED) a->op.other = any_code(h);
    if (!one_in(h, 8)) a->op.owner = one_in(h, 4) ? any_account(h) : any_caller(h, side);
    a->op.numbers[0] = any_notice(h);
    a->op.amount = one_in(h, 2) ? 0 : any_payment(h);
    add_script(h, side, a);
    return h->view.settings.deployers ? h->view.settings.decider : any_caller(h, side);
}

struct cr_hash make_call(struct history *h, enum side side, struct action *a)
{
    static const char *const others[] = {"init", "migrate", "takes", "none"};
    const char *function = one_in(h, 16) ? others[draw(h, CR_COUNT_OF(others))] : "run";
    a->op.to = one_in(h, 32) ? any_account(h) : any_contract(h);
    if (one_in(h, 8)) a->op.other = any_code(h);
    a->op.key = (const uint8_t *)function;
    a->op.key_bytes = (uint32_t)strlen(function);
    a->op.amount = any_payment(h);
    add_script(h, side, a);
    return any_caller(h, side);
}

/* An announced upgrade mostly comes again, sometimes with one field changed. Its input is one of
 * two, so that it can be repeated. */
struct cr_hash make_upgrade(struct history *h, enum side side, struct action *a)
{
    static const struct terms none;
    struct cr_op *op = &a->op;
    op->to = any_contract(h);
    const uint32_t number = rebuilt_find(&h->rebuilt, &op->to);
    const struct terms *terms = number < h->rebuilt.count ? &h->terms[number] : &none;
    const bool repeats = terms->has_announced && !one_in(h, 6);
    const uint32_t changed = draw(h, repeats ? 20 : 5);
    struct script script = {0};
    op->numbers[0] = CR_NUMBER_STAYS;
    if (repeats) *op = terms->announced;
    if (changed == 0 || (!repeats && one_in(h, 2))) op->other = any_code(h);
    if (changed == 1) op->owner = any_account(h);
    if (changed == 2) op->numbers[0] = any_notice(h);
    if (changed == 3) op->flags[0] = one_in(h, 2);
    DO(&script, DO_PUT, TEXT(&script, "k"), PUPPET_SCRATCH, 1);
    if (changed == 4) DO(&script, DO_FAIL, PUPPET_SCRATCH, 1);
    op->value = memcpy(a->value, script.bytes, script.count);
    op->value_bytes = script.count;
    op->fuel = one_in(h, 16) ? 0 : 100000;
    return number < h->rebuilt.count ? terms->owner : own_account(h, side);
}

void deploy_first_contracts(struct history *h)
{
    const struct cr_settings *settings = &h->view.settings;
    for (uint32_t i = 0; i < MODULES; i++) {
        const struct puppet_module *module = module_numbered(h, i);
        const struct cr_op code = {
            .type = CR_OP_CODE, .value = module->bytes, .value_bytes = module->count};
        struct cr_op deploy = {
            .type = CR_OP_DEPLOY, .other = cr_hash_of(module->bytes, module->count), .fuel = 30000};
        deploy.owner = any_caller(h, i == 0 ? HOSTILE : HONEST);
        deploy.numbers[0] = any_notice(h);
        const struct cr_hash author = own_account(h, HONEST);
        (void)act_honestly(h, author, &code);
        (void)act_honestly(h, settings->deployers ? settings->decider : author, &deploy);
    }
}

void name_contract_key(struct history *h, struct action *a, bool is_prefix)
{
    const struct rebuilt_contract *contract = &h->rebuilt.contracts[draw(h, h->rebuilt.count)];
    const struct rebuilt_key key = rebuilt_key(contract, draw(h, SCRIPT_KEYS));
    a->op.key = memcpy(a->proof, key.text, key.count);
    a->op.key_bytes = is_prefix ? REBUILT_PREFIX_BYTES : key.count - one_in(h, 8);
}
