/* SPDX-License-Identifier: Apache-2.0 */
/* premises.c: notices when the source changes what was checked at the link's deployment: the owner
 * of the prefix, and the unbonding time. */
#include <inttypes.h>

#include "link/relay_internal.h"
#include "os/clock.h"
#include "os/report.h"

enum { PAUSE_US = 10 * 1000 * 1000, ID_DIGITS = 2 * CR_HASH_BYTES };

static enum cr_found ask_source(struct cr_relay *relay, const char *path, json_t **out)
{
    struct cr_read read;
    const enum cr_found found = cr_read(relay->source, CR_GET(path, .timeout_ms = 5000), &read);
    if (found != CR_FOUND) (void)cr_link_fail(relay->link, "%s", read.why);
    *out = cr_read_take(&read);
    return found;
}

static bool check_period(struct cr_relay *relay)
{
    json_t *answer;
    uint64_t unbonding_ms;
    if (ask_source(relay, "/v1/settings", &answer) != CR_FOUND) return false;
    const bool is_read =
        cr_link_read_number(json_object_get(answer, "settings"), "unbonding_ms", &unbonding_ms);
    json_decref(answer);
    if (!is_read) return cr_link_fail(relay->link, "the source does not name its unbonding_ms");
    const bool is_unsafe = relay->link->period_ms > unbonding_ms / 3 * 2;
    if (is_unsafe && !relay->premises.is_period_unsafe) {
        cr_report(CR_LOG_LEVEL_WARN, "link", "period-unsafe",
                  "unbonding_ms=%" PRIu64 " text=\"the period exceeds two thirds of that; the "
                  "admin shortens it with 'creto link trust --period'\"",
                  unbonding_ms);
    }
    relay->premises.is_period_unsafe = is_unsafe;
    return true;
}

/* The prefix of a contract never changes hands. */
static enum cr_found find_contract(struct cr_relay *relay)
{
    const char *prefix = cr_client_text(relay->link->status, "prefix");
    char path[32 + ID_DIGITS];
    json_t *answer;
    if (strspn(prefix, "0123456789abcdef") != ID_DIGITS || prefix[ID_DIGITS] != '/')
        return CR_ABSENT;
    (void)snprintf(path, sizeof path, "/v1/contracts/%.64s", prefix);
    const enum cr_found found = ask_source(relay, path, &answer);
    json_decref(answer);
    return found;
}

static bool is_writer(const struct cr_link *link, const char *account)
{
    const json_t *writers = json_object_get(link->status, "writers");
    for (size_t i = 0; i < json_array_size(writers); i++)
        if (strcmp(cr_client_word(json_array_get(writers, i)), account) == 0) return true;
    return false;
}

/* `owner` is empty if the prefix is free. A link of version 0.4.0 names no writers, so the first
 * owner that this relayer has seen stands for them. */
static void judge_owner(struct cr_relay *relay, const char *owner)
{
    char *first = relay->premises.first_owner;
    if (first[0] == 0) (void)snprintf(first, sizeof relay->premises.first_owner, "%s", owner);
    const bool is_lost =
        owner[0] == 0 || (strcmp(owner, first) != 0 && !is_writer(relay->link, owner));
    if (is_lost && !relay->premises.is_prefix_lost) {
        cr_report(CR_LOG_LEVEL_ERROR, "link", "prefix-lost",
                  "owner=%.64s text=\"others can write below the prefix; unless the link names "
                  "its writers, stop it with 'creto link freeze'\"",
                  owner[0] != 0 ? owner : "none");
    }
    relay->premises.is_prefix_lost = is_lost;
}

static bool check_prefix(struct cr_relay *relay)
{
    char path[32 + 3 * CR_STATE_KEY_BYTES_MAX] = "/v1/prefixes/";
    json_t *answer;
    const enum cr_found contract = find_contract(relay);
    if (contract != CR_ABSENT) return contract == CR_FOUND;
    cr_record_key_add(&relay->link->prefix, path, sizeof path);
    const enum cr_found found = ask_source(relay, path, &answer);
    if (found != CR_FOUND && found != CR_ABSENT) return false;
    judge_owner(relay, cr_client_text(answer, "owner"));
    json_decref(answer);
    return true;
}

bool cr_relay_check_premises(struct cr_relay *relay)
{
    if (cr_now_us() < relay->premises.due_us) return true;
    const bool are_read = check_prefix(relay) && check_period(relay);
    relay->premises.due_us = cr_now_us() + PAUSE_US;
    return are_read;
}
