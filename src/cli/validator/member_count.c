/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/validator/member_count.h"

#include <inttypes.h>

#include "cli/network.h"
#include "ledger/governance/settings.h"
#include "json/op.h"

static void warn_of_count(uint64_t count)
{
    if (count <= CR_FLOOD_PROOF_MEMBERS) return;
    (void)cr_cli_fail(
        CR_EXIT_OK,
        "warning: this network can have %" PRIu64
        " members. With more than %d, a Byzantine minority can stall the chain by flooding it "
        "with conflicting vertices; see docs/reference/limits.md",
        count, CR_FLOOD_PROOF_MEMBERS);
}

static void warn_of_open_seats(bool economy, uint64_t committee_max)
{
    if (!economy || committee_max <= CR_FLOOD_PROOF_OPEN_MEMBERS) return;
    (void)cr_cli_fail(CR_EXIT_OK,
                      "warning: with open_joining=1 and committee_max=%" PRIu64
                      ", anybody can buy enough small seats to stall the chain by flooding it; "
                      "also set committee_max=%d, which is safe with any stakes",
                      committee_max, CR_FLOOD_PROOF_OPEN_MEMBERS);
}

void cr_cli_warn_of_large_genesis(const struct cr_genesis *genesis)
{
    uint64_t count = 0;
    for (uint32_t seat = 0; seat < genesis->validators_count; seat++)
        count += genesis->validators[seat].stake > 0;
    /* With the economy on, standbys fill the committee. */
    const struct cr_settings settings = cr_settings_of_genesis(genesis);
    if (settings.economy)
        count = cr_max(count, cr_min(genesis->validators_count, settings.committee_max));
    warn_of_count(count);
    if (settings.open_joining) warn_of_open_seats(settings.economy, settings.committee_max);
}

/* What operations do to the number of members. */
struct change {
    bool can_add;
    uint64_t newcomers;
    json_t *settings;  /* those that change */
    json_t *is_member; /* true or false, by the id of a validator that has a seat */
};

static bool is_named(const json_t *op, const char *name)
{
    return strcmp(cr_client_text(op, "op"), name) == 0;
}

/* NOLINTNEXTLINE(misc-no-recursion): CR_PROPOSAL_BYTES_MAX limits the depth */
static void add_operations(struct change *change, const json_t *operations)
{
    for (size_t i = 0; i < json_array_size(operations); i++) {
        const json_t *op = json_array_get(operations, i);
        const char *id = cr_client_text(op, "validator");
        const bool has_stake = cr_client_number(op, "stake") > 0;
        json_t *settings = json_object_get(op, "settings");
        if (is_named(op, "join") || (is_named(op, "validator-add") && has_stake)) {
            change->newcomers++;
            change->can_add = true;
        } else if (is_named(op, "bond") || (is_named(op, "validator-stake") && has_stake)) {
            json_object_set_new(change->is_member, id, json_true());
            change->can_add = true;
        } else if (is_named(op, "validator-stake") || is_named(op, "validator-standby")) {
            json_object_set_new(change->is_member, id, json_false());
        } else if (settings != NULL) {
            (void)json_object_update(change->settings, settings);
            change->can_add |= cr_client_number(settings, "committee_max") > 0;
        }
        add_operations(change, json_object_get(op, "operations"));
    }
}

/* A jailed member comes back, and with the economy on each bond competes for votes. */
static bool seeks_votes(const json_t *validator)
{
    const char *state = cr_client_text(validator, "state");
    return cr_client_number(validator, "next_stake") > 0 || strcmp(state, "jailed") == 0 ||
           (strcmp(state, "standby") == 0 && cr_client_number(validator, "bonded") > 0);
}

/* Asks the nodes unless the change has the setting. `unknown`: the value if no node says it. */
static uint64_t setting_after(const struct change *change, const char *name, uint64_t unknown)
{
    if (json_object_get(change->settings, name) != NULL)
        return cr_client_number(change->settings, name);
    json_t *answer = cr_network_detail("/v1/settings", "how many members the network allows");
    const json_t *next = json_object_get(json_object_get(answer, "next"), "settings");
    const uint64_t value = json_object_get(next, name) ? cr_client_number(next, name) : unknown;
    json_decref(answer);
    return value;
}

static bool can_open_seats(const struct change *change)
{
    return cr_client_number(change->settings, "open_joining") > 0 ||
           cr_client_number(change->settings, "economy") > 0 ||
           cr_client_number(change->settings, "committee_max") > CR_FLOOD_PROOF_OPEN_MEMBERS;
}

static uint64_t count_members_after(const struct change *change)
{
    json_t *answer = cr_network_detail("/v1/validators", "how many members the network has");
    const json_t *validators = json_object_get(answer, "validators");
    const bool has_economy = cr_client_number(change->settings, "economy") > 0 ||
                             json_object_get(answer, "supply") != NULL;
    uint64_t count = change->newcomers;
    for (size_t seat = 0; seat < json_array_size(validators); seat++) {
        const json_t *validator = json_array_get(validators, seat);
        const json_t *changed =
            json_object_get(change->is_member, cr_client_text(validator, "validator"));
        count += changed != NULL ? json_is_true(changed) : seeks_votes(validator);
    }
    json_decref(answer);
    if (!has_economy || count <= CR_FLOOD_PROOF_MEMBERS) return count;
    return cr_min(count, setting_after(change, "committee_max", CR_VALIDATORS_MAX));
}

void cr_cli_warn_of_more_members(const struct cr_tx *tx)
{
    struct change change = {.settings = json_object(), .is_member = json_object()};
    json_t *operations = cr_json_operations_opened(tx);
    add_operations(&change, operations);
    if (change.can_add) warn_of_count(count_members_after(&change));
    if (can_open_seats(&change) && setting_after(&change, "open_joining", 0))
        warn_of_open_seats(setting_after(&change, "economy", 1),
                           setting_after(&change, "committee_max", CR_VALIDATORS_MAX));
    json_decref(operations);
    json_decref(change.settings);
    json_decref(change.is_member);
}
