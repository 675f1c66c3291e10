/* SPDX-License-Identifier: Apache-2.0 */
/* creto link relay, creto link import */
#include "link/relay_internal.h"

#include <inttypes.h>
#include <poll.h>
#include <signal.h>

#include "cli/account_word.h"
#include "cli/passphrase.h"
#include "cli/signer.h"
#include "client/follow.h"
#include "client/sign.h"
#include "os/clock.h"
#include "os/report.h"

enum {
    CHORES_US = 1000 * 1000,
    FOLLOW_SECONDS = 5,
    IMPORT_US = 30 * 1000 * 1000,
    REPEAT_US = 60 * 1000 * 1000,
};

static struct cr_relay relay;

static struct {
    struct cr_nodes home, source;
    struct cr_words words;
    const char *key, *account, *metrics;
} given;

/* What it follows while the link is open. */
static struct {
    uint64_t generation;
    struct cr_call *changes, *accepted; /* at the source; of the link */
    bool has_position, has_home_position;
    uint64_t first_commit; /* of the source; it sees all changes after that */
    bool is_held;          /* `changes` is done, and goes on when its keys are imported */
} run;

/* The same failure is logged once a minute. */
static bool check(bool is_done)
{
    static json_t *logged;
    static uint64_t forget_us;
    char quoted[CR_WHY_BYTES + 64];
    if (is_done) return true;
    relay.failures++;
    if (cr_now_us() >= forget_us) {
        json_decref(logged);
        logged = json_object();
        forget_us = cr_now_us() + REPEAT_US;
    }
    if (json_object_get(logged, relay.link.why) != NULL) return false;
    json_object_set_new_nocheck(logged, relay.link.why, json_true());
    cr_report(CR_LOG_LEVEL_WARN, "link", "failed", "text=%s",
              cr_report_quote(relay.link.why, quoted, sizeof quoted));
    return false;
}

/* ---- following ---- */

static void stop_following(void)
{
    cr_call_free(run.changes);
    cr_call_free(run.accepted);
    memset(&run, 0, sizeof run);
    json_object_clear(relay.changed);
    json_decref(relay.unchecked);
    relay.unchecked = NULL;
    relay.commit_least = 0;
    cr_relay_forget_comparisons(&relay);
}

static bool is_watcher(void)
{
    const json_t *watchers = json_object_get(relay.link.status, "watchers");
    for (size_t i = 0; i < json_array_size(watchers); i++)
        if (strcmp(cr_client_word(json_array_get(watchers, i)), relay.account) == 0) return true;
    return false;
}

static void start_following(void)
{
    char query[64 + 3 * CR_STATE_KEY_BYTES_MAX] = "limit=1000&type=transaction&prefix=";
    const struct cr_follow_order order = {.query = query, .wait_seconds = FOLLOW_SECONDS};
    cr_record_key_add(&relay.link.prefix, query, sizeof query);
    run.generation = relay.link.generation;
    run.changes = cr_follow_start(relay.source.client, &order);
    (void)snprintf(query, sizeof query, "limit=1000&event=accepted&account=%s", relay.link.id);
    run.accepted = cr_follow_start(relay.link.home.client, &order);
    if (is_watcher()) relay.unchecked = json_array();
}

static void note_change(const json_t *op)
{
    struct cr_record_key key;
    if (strcmp(cr_client_text(op, "op"), "check") != 0 &&
        cr_json_read_bytes(json_object_get(op, "key"), key.bytes, sizeof key.bytes, &key.count))
        cr_relay_note_change(&relay, &key, false);
}

/* Anybody can import a proof that is some minutes old. If its record was deleted before this
 * relayer began, no change of the source would ever correct that. */
static void note_old_import(const json_t *op)
{
    const struct cr_record_key folder = cr_link_key(&relay.link, "at", &(struct cr_record_key){0});
    struct cr_record_key key;
    if (!cr_json_read_bytes(json_object_get(op, "key"), key.bytes, sizeof key.bytes, &key.count) ||
        key.count < folder.count || memcmp(key.bytes, folder.bytes, folder.count) != 0)
        return;
    key.count -= folder.count;
    memmove(key.bytes, key.bytes + folder.count, key.count);
    json_t *at = json_loads(cr_client_text(op, "value"), 0, NULL);
    if (json_object_get(at, "owner") != NULL && cr_client_number(at, "commit") < run.first_commit)
        cr_relay_note_change(&relay, &key, false);
    json_decref(at);
}

static void note_accepted(const json_t *op)
{
    if (strcmp(cr_client_text(op, "op"), "put") == 0) note_old_import(op);
    if (strcmp(cr_client_text(op, "name"), "accepted") != 0 ||
        strcmp(cr_client_text(op, "account"), relay.link.id) != 0)
        return;
    json_t *accepted = json_loads(cr_client_text(op, "data"), 0, NULL);
    if (cr_client_number(accepted, "generation") == run.generation)
        cr_relay_note_accepted(&relay, accepted);
    json_decref(accepted);
}

/* Of a call that is done. False: it cannot go on, as after a recovery. */
static bool take_events(struct cr_call *call, void (*note)(const json_t *op))
{
    const json_t *events = cr_follow_page_of(call).events;
    for (size_t i = 0; i < json_array_size(events); i++) {
        const json_t *data = json_object_get(json_array_get(events, i), "data");
        const json_t *operations = json_object_get(data, "operations");
        for (size_t k = 0; k < json_array_size(operations); k++)
            note(json_array_get(operations, k));
    }
    if (call->err != CR_OK) (void)check(cr_link_fail(&relay.link, "%s", cr_call_error(call)));
    return call->err == CR_OK || call->err == CR_ERR_UNAVAILABLE;
}

static bool is_compared(void)
{
    return cr_authors_count(&relay.compared) >= cr_relay_enough_nodes(&relay);
}

/* The next events wait until these are imported, which bounds the memory. */
static bool take_changes(void)
{
    const struct cr_follow_page page = cr_follow_page_of(run.changes);
    if (!take_events(run.changes, note_change)) return false;
    if (run.changes->err == CR_OK) {
        if (!run.has_position || json_array_size(page.events) > 0)
            relay.commit_least = page.after.place.commit;
        if (!run.has_position) run.first_commit = page.after.place.commit;
        run.has_position = true;
        const bool is_current = check(cr_relay_import(&relay)) && !page.more && !page.stale;
        if (is_current && is_compared()) relay.current_us = cr_now_us();
    }
    run.is_held = json_object_size(relay.changed) > 0;
    if (!run.is_held) cr_follow_again(run.changes, FOLLOW_SECONDS);
    return true;
}

static void follow(void)
{
    bool goes_on = true;
    if (run.accepted != NULL && run.accepted->is_done) {
        run.has_home_position |= run.accepted->err == CR_OK;
        goes_on = take_events(run.accepted, note_accepted) && check(cr_relay_watch(&relay));
        if (goes_on) cr_follow_again(run.accepted, FOLLOW_SECONDS);
    }
    if (goes_on && run.changes != NULL && run.changes->is_done && !run.is_held)
        goes_on = take_changes();
    if (!goes_on) stop_following();
}

/* ---- once a second ---- */

static void report_state(void)
{
    static int told = -1;
    const struct cr_link *link = &relay.link;
    if (told == (int)link->state) return;
    told = (int)link->state;
    cr_report(link->state >= CR_LINK_FROZEN ? CR_LOG_LEVEL_ERROR : CR_LOG_LEVEL_INFO, "link",
              "state", "state=%s generation=%" PRIu64, cr_client_text(link->status, "state"),
              link->generation);
}

/* Each time another node has its turn, so that one honest node is enough. */
static void do_chores(void)
{
    struct cr_link *link = &relay.link;
    if (!check(cr_link_read(link))) return;
    cr_relay_next_node(&relay);
    if (link->state == CR_LINK_OPEN) (void)check(cr_relay_watch(&relay));
    (void)check(cr_relay_keep_up(&relay));
    report_state();
    if (link->state != CR_LINK_OPEN || link->generation != run.generation) stop_following();
    if (link->state != CR_LINK_OPEN) return;
    if (run.changes == NULL) start_following();

    if (run.has_position && run.has_home_position && !is_compared() &&
        !cr_authors_has(&relay.compared, relay.node))
        (void)check(cr_relay_compare(&relay, relay.node));
    if (link->state == CR_LINK_OPEN && check(cr_relay_import(&relay)) && run.is_held) {
        run.is_held = false;
        cr_follow_again(run.changes, FOLLOW_SECONDS);
    }
}

static void wait_until(uint64_t until_us)
{
    struct cr_client *clients[] = {relay.link.home.client, relay.source.client};
    struct pollfd fds[CR_COUNT_OF(clients)];
    for (size_t i = 0; i < CR_COUNT_OF(clients); i++) {
        fds[i] = (struct pollfd){.fd = cr_client_fd(clients[i]), .events = POLLIN};
        until_us = cr_min(until_us, cr_client_deadline_us(clients[i]));
    }
    const uint64_t now_us = cr_now_us();
    (void)poll(fds, CR_COUNT_OF(fds), (int)((cr_max(until_us, now_us) - now_us + 999) / 1000));
    for (size_t i = 0; i < CR_COUNT_OF(clients); i++)
        cr_client_run(clients[i]);
}

/* ---- the commands ---- */

static int load_key(const char *path)
{
    struct cr_secret_key *secret;
    struct cr_public_key public;
    const int code = cr_cli_secret_key_load(path, &secret);
    if (code != CR_EXIT_OK) return code;
    cr_secret_key_public(secret, &public);
    cr_hex_encode(cr_public_key_account(&public).bytes, CR_HASH_BYTES, relay.account);
    relay.key = cr_client_key_of(secret);
    if (relay.key == NULL) return cr_cli_fail(CR_EXIT_FAILED, "out of memory");
    return given.account != NULL ? cr_cli_account_hex(given.account, relay.account) : CR_EXIT_OK;
}

/* -1: go on. Else the exit code. */
static int open_relay(const struct cr_command *command, int words, char **word, bool lasts)
{
    const struct cr_option list[] = {
        CR_OPT_SOURCE(&given.source),
        CR_OPT_TEXT("key", "FILE", &given.key, "the key that signs; default: $CRETO_KEY"),
        CR_OPT_TEXT("account", "ACCOUNT", &given.account,
                    "its account, if the key of that has changed"),
        CR_OPT_TEXT("scratch", "PREFIX", &relay.scratch,
                    "for its records while a large call runs; default: link/"),
        CR_OPT_PASSPHRASE,
        CR_OPT_NODES(&given.home),
        CR_OPT_TEXT("metrics", "HOST:PORT", &given.metrics, "serve /metrics there"),
    };
    relay.scratch = "link/";
    int code =
        cr_options_read(command, words, word, list, CR_COUNT_OF(list) - !lasts, &given.words);
    if (code >= 0) return code;
    given.source.client.keeps_warm = given.home.client.keeps_warm = lasts;
    const char *key = cr_cli_signer(given.key, &given.home, NULL);
    if (key == NULL) return CR_EXIT_USAGE;
    code = load_key(key);
    if (code == CR_EXIT_OK) code = cr_source_open(&given.source, &given.home, &relay.source);
    if (code == CR_EXIT_OK) code = cr_link_open(&relay.link, given.words.list[0], &given.home);
    relay.changed = json_object();
    relay.current_us = cr_now_us();
    return code == CR_EXIT_OK ? -1 : code;
}

/* It has no state, so any signal may end it. */
static int run_relay(const struct cr_command *command, int words, char **word)
{
    int code = open_relay(command, words, word, true);
    if (code >= 0) return code;
    code = given.metrics != NULL ? cr_relay_serve_metrics(&relay, given.metrics) : CR_EXIT_OK;
    if (code != CR_EXIT_OK) return code;
    cr_progress_end();
    (void)signal(SIGPIPE, SIG_IGN);
    for (uint64_t chores_us = 0;;) {
        if (cr_now_us() >= chores_us) {
            do_chores();
            chores_us = cr_now_us() + CHORES_US;
        }
        follow();
        const bool has_news = run.changes != NULL && run.changes->is_done && !run.is_held;
        wait_until(has_news ? 0 : chores_us);
    }
}

static bool import_once(void)
{
    if (!cr_link_read(&relay.link)) return false;
    cr_relay_next_node(&relay);
    (void)cr_relay_keep_up(&relay);
    if (relay.link.state != CR_LINK_OPEN) return false;
    return cr_relay_find_present(&relay) && cr_relay_import(&relay);
}

static int run_import(const struct cr_command *command, int words, char **word)
{
    const struct cr_link *link = &relay.link;
    const int code = open_relay(command, words, word, false);
    if (code >= 0) return code;
    for (uint32_t i = 1; i < given.words.count; i++) {
        struct cr_record_key key;
        if (!cr_link_read_key(link, given.words.list[i], &key)) return CR_EXIT_USAGE;
        cr_relay_note_change(&relay, &key, false);
    }
    cr_report_level(CR_LOG_LEVEL_ERROR);
    for (const uint64_t until_us = cr_now_us() + IMPORT_US; !import_once();) {
        if (link->state >= CR_LINK_FROZEN) return cr_link_fail_closed(link);
        if (cr_now_us() >= until_us) return cr_cli_fail(CR_EXIT_UNKNOWN, "%s", link->why);
        cr_progress("trying again: %s", link->why);
        wait_until(cr_now_us() + CHORES_US / 4);
    }
    printf("imported  as of commit %" PRIu64 " or later\n", relay.commit_least);
    return CR_EXIT_OK;
}

const struct cr_command cr_link_relay_commands[] = {
    {"link relay", "LINK", run_relay, "Keep a link current: import each change of the source",
     "  $ creto link relay port.json --from https://a.port.example,https://b.port.example\n\n"
     "Anybody may run it, and one honest relayer is enough. It keeps no state, and runs until it\n"
     "is ended. With the key of a watcher it freezes the link if the source contradicts it.\n",
     NULL},
    {"link import", "LINK KEY...", run_import, "Import keys of the source as they are now",
     "  $ creto link import port.json cargo/7 --from https://a.port.example\n\n"
     "A relayer imports only changes. This also proves that a key is unchanged, or absent.\n",
     NULL},
    {0},
};
