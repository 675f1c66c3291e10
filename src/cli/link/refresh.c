/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/link/refresh.h"

#include <poll.h>
#include <stdlib.h>

#include "cli/contract/send.h"
#include "cli/link/writers.h"
#include "cli/tx/once.h"
#include "client/trace.h"
#include "os/clock.h"

enum {
    AGE_MS_MIN = 1000,    /* no relayer meets a lower one */
    MARGIN_MS_MAX = 2000, /* from the last look until the transaction is executed */
    WAIT_US_MAX = 15 * 1000 * 1000,
    POLL_MS = 100,
    WANT_FUEL = 300 * 1000,
};

static json_t *input_of(const json_t *check)
{
    return json_loads(cr_client_text(check, "input"), 0, NULL);
}

static int warn_without_writers(struct cr_urls *home, const json_t *check)
{
    char path[32 + CR_ID_TEXT_BYTES];
    json_t *writers;
    (void)snprintf(path, sizeof path, "/v1/state/%s/writers", cr_client_text(check, "contract"));
    const int code = cr_cli_look_up(home, path, &writers);
    if (code == CR_EXIT_OK && writers == NULL) cr_link_warn_of_proof("none");
    json_decref(writers);
    return code;
}

/* Adds the check to `wanted` if its link takes a request for its key. Returns the exit code. */
static int add_if_taken(struct cr_client *home, json_t *check, json_t *wanted)
{
    struct cr_link link = {.home = home};
    (void)snprintf(link.id, sizeof link.id, "%s", cr_client_text(check, "contract"));
    const enum cr_found found = cr_link_read(&link);
    if (found == CR_ABSENT) return CR_EXIT_OK;
    if (found != CR_FOUND)
        return cr_cli_fail(CR_EXIT_UNKNOWN, "the state of the link is unknown: %s", link.why);
    json_t *input = input_of(check);
    const char *key = cr_client_text(input, "key");
    const bool is_linked = strlen(key) >= link.prefix.count &&
                           strlen(key) <= CR_LINK_KEY_BYTES_MAX &&
                           memcmp(key, link.prefix.bytes, link.prefix.count) == 0;
    json_decref(input);
    json_decref(link.status);
    if (link.format < CR_LINK_FORMAT)
        return cr_cli_fail(CR_EXIT_OK,
                           "a link of version 0.4.0 needs 'creto link import' for an age");
    if (is_linked && link.state == CR_LINK_OPEN) json_array_append(wanted, check);
    return CR_EXIT_OK;
}

/* Sets *is_stale if the check needs a new import, or is about to. Returns the exit code. */
static int try_check(struct cr_client *home, const json_t *check, bool *is_stale)
{
    char path[CR_QUERY_PATH_BYTES], why[CR_WHY_BYTES];
    struct cr_question question;
    struct cr_read read;
    if (cr_query_question(cr_client_text(check, "contract"), "check", path, &question, why) !=
        CR_OK)
        return cr_cli_fail(CR_EXIT_UNKNOWN, "%s", why);
    json_t *input = input_of(check);
    const uint64_t age_ms = cr_client_number(input, "age_ms");
    const uint64_t margin_ms = cr_min(age_ms / 4, MARGIN_MS_MAX);
    json_object_set_new(input, "age_ms", cr_json_number(age_ms - margin_ms));
    char *body = json_dumps(input, JSON_COMPACT);
    json_decref(input);
    if (body == NULL) return cr_cli_fail(CR_EXIT_FAILED, "out of memory");
    question.request.body = (const uint8_t *)body;
    question.request.body_bytes = strlen(body);
    const enum cr_found found = cr_read(home, &question, &read);
    free(body);
    if (found != CR_FOUND && found != CR_ABSENT)
        return cr_cli_unknown("the age of the import", &read);
    const char *message = cr_client_text(read.json, "message");
    *is_stale =
        strcmp(message, CR_LINK_TOO_OLD) == 0 || strcmp(message, CR_LINK_NOT_IMPORTED) == 0 ||
        strcmp(message, CR_LINK_NO_WITNESSES) == 0 || strcmp(message, CR_LINK_NOT_RESERVED) == 0;
    cr_read_free(&read);
    return CR_EXIT_OK;
}

static int find_stale(struct cr_client *home, const json_t *checks, bool *is_stale)
{
    int code = CR_EXIT_OK;
    *is_stale = false;
    for (size_t i = 0; i < json_array_size(checks) && code == CR_EXIT_OK && !*is_stale; i++)
        code = try_check(home, json_array_get(checks, i), is_stale);
    return code;
}

/* Of all keys, because the others get older meanwhile. */
static int request_imports(const json_t *checks)
{
    json_t *calls = json_array();
    for (size_t i = 0; i < json_array_size(checks); i++) {
        const json_t *check = json_array_get(checks, i);
        json_t *checked = input_of(check);
        json_t *input = json_pack("{s:O}", "key", json_object_get(checked, "key"));
        json_t *call =
            json_pack("{s:s, s:s, s:s, s:i}", "op", "call", "contract",
                      cr_client_text(check, "contract"), "function", "want", "fuel", WANT_FUEL);
        cr_cli_set_input(call, input);
        json_array_append_new(calls, call);
        json_decref(input);
        json_decref(checked);
    }
    const int code =
        cr_tx_send_aside(calls, "the request for a new import, which comes first, is not final");
    json_decref(calls);
    return code;
}

/* Half of the time remains for the transaction itself. */
static int await_imports(struct cr_client *home, const json_t *checks, uint64_t deadline_us)
{
    const uint64_t now_us = cr_now_us(), left_us = cr_max(deadline_us, now_us) - now_us;
    const uint64_t until_us = now_us + cr_min(left_us / 2, WAIT_US_MAX);
    bool is_stale = true;
    int code = request_imports(checks);
    while (code == CR_EXIT_OK && is_stale) {
        if (cr_now_us() >= until_us) {
            return cr_cli_fail(CR_EXIT_OK, "warning: no import that counts has come; if no "
                                           "relayer runs, start one, or run 'creto link import'");
        }
        cr_progress("waiting for a relayer of the link");
        (void)poll(NULL, 0, POLL_MS);
        code = find_stale(home, checks, &is_stale);
    }
    return code;
}

static bool has_age(const json_t *op)
{
    if (strcmp(cr_client_text(op, "function"), "check") != 0) return false;
    json_t *input = input_of(op);
    const bool has = cr_client_number(input, "age_ms") >= AGE_MS_MIN;
    json_decref(input);
    return has;
}

/* Fills `wanted` if one of the checks with an age is stale. Returns the exit code. */
static int find_wanted(struct cr_client *home, const json_t *operations, json_t *wanted)
{
    bool is_stale;
    json_t *checks = json_array();
    for (size_t i = 0; i < json_array_size(operations); i++) {
        json_t *op = json_array_get(operations, i);
        if (has_age(op)) json_array_append(checks, op);
    }
    int code = find_stale(home, checks, &is_stale);
    for (size_t i = 0; i < json_array_size(checks) && code == CR_EXIT_OK && is_stale; i++)
        code = add_if_taken(home, json_array_get(checks, i), wanted);
    json_decref(checks);
    return code;
}

int cr_linked_refresh(const struct cr_tx_draft *draft)
{
    struct cr_client *home = draft->urls->client;
    int code = cr_cli_need_contracts(draft->urls);
    if (code == CR_EXIT_OK && draft->is_exact) {
        return cr_cli_fail(
            CR_EXIT_USAGE,
            "--if-linked measures its fuel anew, so --id with --valid-until could sign a second "
            "transaction; use --once, or a file of operations (contracts/link/conditions.md)");
    }
    for (size_t i = 0; i < json_array_size(draft->operations) && code == CR_EXIT_OK; i++) {
        const json_t *op = json_array_get(draft->operations, i);
        if (strcmp(cr_client_text(op, "op"), "call") == 0)
            code = warn_without_writers(draft->urls, op);
    }
    json_t *wanted = json_array();
    if (code == CR_EXIT_OK) code = find_wanted(home, draft->operations, wanted);
    if (code == CR_EXIT_OK && json_array_size(wanted) > 0) {
        code = cr_once_check(draft->sender); /* a repetition must cost no fee */
        if (code == CR_EXIT_OK) code = await_imports(home, wanted, draft->until_us);
    }
    json_decref(wanted);
    return code;
}

void cr_linked_refresh_proposal(const struct cr_tx_check *check, const json_t *proposal)
{
    struct cr_client *home = check->urls->client;
    if (strcmp(cr_client_text(proposal, "state"), "open") != 0) return;
    json_t *wanted = json_array();
    const int code = find_wanted(home, json_object_get(proposal, "operations"), wanted);
    if (code == CR_EXIT_OK && json_array_size(wanted) > 0) {
        (void)cr_cli_fail(CR_EXIT_OK, "the proposal needs a new import; asking its link for that");
        (void)await_imports(home, wanted, check->until_us);
    }
    json_decref(wanted);
}
