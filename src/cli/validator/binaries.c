/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/validator/binaries.h"

#include "cli/requests.h"
#include "wire/features.h"
#include "json/op.h"

enum { ASK_MS = 3 * 1000 };

/* `known` maps each validator's name to its newest protocol; 0: no node has told it. Where nodes
 * disagree, the older protocol counts. */
static void note_protocol(json_t *known, const char *name, uint64_t told)
{
    const uint32_t protocol = (uint32_t)told, before = (uint32_t)cr_client_number(known, name);
    if (!cr_name_ok(name) ||
        (before != 0 && (protocol == 0 || cr_protocol_reaches(protocol, before))))
        return;
    json_object_set_new(known, name, json_integer((json_int_t)protocol));
}

/* A node of any version tells its own protocol. Only newer ones tell theirs to their peers. */
static void ask_node(struct cr_urls *urls, uint32_t node, json_t *known)
{
    struct cr_read status, own;
    if (cr_cli_read(urls, CR_GET_FROM(node, "/v1/node/status", .timeout_ms = ASK_MS), &status) ==
        CR_FOUND) {
        (void)!cr_cli_read(urls, CR_GET_FROM(node, "/v1/protocol", .timeout_ms = ASK_MS), &own);
        note_protocol(known, cr_client_text(status.json, "validator"),
                      cr_client_number(own.json, "known"));
        cr_read_free(&own);
    }
    const json_t *peers = json_object_get(status.json, "peers");
    for (size_t i = 0; i < json_array_size(peers); i++) {
        const json_t *peer = json_array_get(peers, i);
        /* A seat without votes whose node is down may have left for good. */
        if (json_is_true(json_object_get(peer, "member")) ||
            strcmp(cr_client_text(peer, "state"), "alive") == 0)
            note_protocol(known, cr_client_text(peer, "validator"),
                          cr_client_number(peer, "known_protocol"));
    }
    cr_read_free(&status);
}

static bool is_complete(json_t *known)
{
    const char *name;
    json_t *protocol;
    json_object_foreach(known, name, protocol)
    {
        if (json_integer_value(protocol) == 0) return false;
    }
    return json_object_size(known) > 0;
}

static void warn_of_unconfirmed(const json_t *names, uint32_t protocol)
{
    char list[CR_VALIDATORS_MAX * (CR_NAME_BYTES_MAX + 2)] = "the validators";
    size_t count = 0;
    for (size_t i = 0; i < cr_min(json_array_size(names), CR_VALIDATORS_MAX); i++) {
        count += (size_t)snprintf(list + count, sizeof list - count, "%s%s", i > 0 ? ", " : "",
                                  json_string_value(json_array_get(names, i)));
    }
    (void)cr_cli_fail(CR_EXIT_OK,
                      "warning: support for protocol %u is not confirmed for %s. A node that is "
                      "down, or runs an older version, does not tell its peers; ask it directly: "
                      "creto protocol show --api URL",
                      protocol, list);
}

json_t *cr_cli_check_binaries(struct cr_urls *urls, uint32_t protocol)
{
    json_t *known = json_object(), *too_old = json_array(), *unconfirmed = json_array(), *value;
    const char *name;
    for (uint32_t node = 0; node < urls->count && !is_complete(known); node++)
        ask_node(urls, node, known);
    json_object_foreach(known, name, value)
    {
        const uint32_t newest = (uint32_t)json_integer_value(value);
        if (newest == 0) {
            json_array_append_new(unconfirmed, json_string(name));
        } else if (!cr_protocol_reaches(newest, protocol)) {
            json_array_append_new(too_old, json_string(name));
            (void)cr_cli_fail(CR_EXIT_OK,
                              "warning: %s runs a binary that supports only protocol %u, and stops "
                              "when protocol %u begins; upgrade it first",
                              name, newest, protocol);
        }
    }
    if (!is_complete(known)) warn_of_unconfirmed(unconfirmed, protocol);
    json_decref(known);
    return json_pack("{s:o, s:o}", "too_old", too_old, "unconfirmed", unconfirmed);
}

/* NOLINTNEXTLINE(misc-no-recursion): CR_PROPOSAL_BYTES_MAX limits the depth */
static uint64_t find_chosen_protocol(const json_t *operations)
{
    uint64_t chosen = 0;
    for (size_t i = 0; i < json_array_size(operations); i++) {
        const json_t *op = json_array_get(operations, i);
        const uint64_t nested = find_chosen_protocol(json_object_get(op, "operations"));
        const uint64_t own = cr_client_number(json_object_get(op, "settings"), "protocol");
        chosen = cr_max(chosen, cr_max(nested, own));
    }
    return chosen;
}

void cr_cli_warn_of_old_binaries(struct cr_urls *urls, const struct cr_tx *tx)
{
    json_t *operations = cr_json_operations_opened(tx);
    const uint64_t chosen = find_chosen_protocol(operations);
    json_decref(operations);
    if (chosen == 0) return;
    json_t *answer = cr_network_detail("/v1/protocol", "which protocol the chain runs");
    if (!cr_protocol_reaches((uint32_t)cr_client_number(answer, "protocol"), (uint32_t)chosen))
        json_decref(cr_cli_check_binaries(urls, (uint32_t)chosen));
    json_decref(answer);
}
