/* SPDX-License-Identifier: Apache-2.0 */
/* creto context new|update|check: the commands that ask the nodes of a network file. */
#include <errno.h>

#include "cli/context/network_file.h"
#include "cli/nodes.h"
#include "client/context/tracker.h"
#include "client/trust/update.h"

static struct {
    struct cr_words words, urls, authorities, validators;
    struct cr_nodes nodes;
    const char *trusted;
    bool is_offline, json;
} given;

static struct {
    struct cr_genesis genesis;
    struct cr_user_context before, context;
    struct cr_urls urls;
    struct cr_genesis_validator entered[CR_VALIDATORS_MAX]; /* by --validator */
    json_t *local; /* the user's part of the context that is asked; may be NULL */
} the;

#define OPT_NODE(meaning) CR_OPT_LIST("node", "NAME=URL", &given.urls, meaning)
#define OPT_VALIDATOR \
    CR_OPT_LIST("validator", "FILE", &given.validators, "a validator.json with the URL of its node")
#define OPT_AUTHORITY                                         \
    CR_OPT_LIST("authority", "NAME=FILE", &given.authorities, \
                "that node's CA certificate, unless it uses a public CA")
#define OPT_SHARED                                                                              \
    CR_OPT_TEXT("trusted", "NUMBER:ORIGIN", &given.trusted,                                     \
                "trust this recovery, or this epoch after a gap; separate several with commas", \
                .repeat = CR_REPEAT_SAME, .overridden_by = "offline"),                          \
        CR_OPT_TEXT("home", "DIR", &given.nodes.home, "ask only the node in this folder",       \
                    .overridden_by = "offline"),                                                \
        CR_OPT_JSON(&given.json), CR_OPT_ACCESS(&given.nodes)

/* ---- the list of nodes ---- */

/* The place of the node that NAME=VALUE is about, or the length of the list. */
static size_t find_node(const json_t *nodes, const char *assignment)
{
    const size_t count = strcspn(assignment, "=");
    size_t i = 0;
    for (; i < json_array_size(nodes); i++) {
        const char *name = cr_client_text(json_array_get(nodes, i), "name");
        if (strlen(name) == count && strncmp(name, assignment, count) == 0) break;
    }
    return i;
}

static int set_url(json_t *nodes, const char *word)
{
    const char *equals = strchr(word, '=');
    const size_t i = find_node(nodes, word);
    if (equals != NULL && strcmp(equals, "=none") == 0 && json_array_remove(nodes, i) == 0)
        return CR_EXIT_OK;
    if (equals == NULL || !cr_client_is_word(word) ||
        !cr_url_parse(equals + 1, strlen(equals + 1), &(struct cr_url){0}))
        return cr_cli_fail(CR_EXIT_USAGE, "--node %s: write it like a=https://a.example:7443",
                           word);
    if (i == json_array_size(nodes))
        json_array_append_new(nodes, json_pack("{s:s#}", "name", word, (int)(equals - word)));
    json_object_set_new(json_array_get(nodes, i), "url", json_string(equals + 1));
    return CR_EXIT_OK;
}

static int set_authority(json_t *nodes, const char *word)
{
    const char *equals = strchr(word, '=');
    json_t *node = json_array_get(nodes, find_node(nodes, word));
    if (equals == NULL || node == NULL)
        return cr_cli_fail(CR_EXIT_USAGE,
                           "--authority %s: write NAME=FILE, with the name of a node", word);
    json_object_del(node, "authority");
    if (strcmp(equals, "=none") == 0) return CR_EXIT_OK;
    if (strncmp(cr_client_text(node, "url"), "https:", 6) != 0) {
        return cr_cli_fail(
            CR_EXIT_USAGE,
            "--authority %s: that node has no https URL, so it needs no CA certificate", word);
    }
    return cr_network_file_set_authority(node, equals + 1);
}

static int apply_each(const struct cr_words *words, json_t *nodes,
                      int (*set)(json_t *, const char *))
{
    int code = CR_EXIT_OK;
    for (uint32_t i = 0; i < words->count && code == CR_EXIT_OK; i++) {
        const char *word = words->list[i];
        for (uint32_t k = 0; k < i; k++) {
            if (strncmp(word, words->list[k], strcspn(word, "=") + 1) == 0)
                return cr_cli_fail(CR_EXIT_USAGE, "%s: this name is given twice", word);
        }
        code = set(nodes, word);
    }
    return code;
}

static int enter_validators(json_t *nodes)
{
    int code = CR_EXIT_OK;
    if (given.validators.count > CR_VALIDATORS_MAX)
        return cr_cli_fail(CR_EXIT_USAGE, "--validator: more than %d", CR_VALIDATORS_MAX);
    for (uint32_t i = 0; i < given.validators.count && code == CR_EXIT_OK; i++) {
        const char *path = given.validators.list[i];
        json_t *validator = cr_cli_validator_open(path, &the.entered[i], &code);
        if (validator != NULL && cr_network_file_set_node(nodes, validator) == NULL)
            code =
                cr_cli_fail(CR_EXIT_USAGE, "%s contains no URL; 'creto init --url' adds one", path);
        json_decref(validator);
    }
    return code;
}

static void date_node(json_t *node, const json_t *trust)
{
    if (cr_client_number(trust, "epoch") > CR_GENESIS_EPOCH)
        json_object_set(node, "since", json_object_get(trust, "epoch"));
}

/* `creto join` finds the keys of a newcomer among the candidates. A file with the name of a member
 * and other keys may come from somebody who wants that member's clients. */
static int note_candidates(json_t *nodes, json_t *trust)
{
    for (uint32_t i = 0; i < given.validators.count; i++) {
        const struct cr_genesis_validator *v = &the.entered[i];
        date_node(json_array_get(nodes, find_node(nodes, v->name)), trust);
        if (cr_network_file_has_keys(trust, v)) continue;
        if (cr_network_file_has_member(trust, v->name)) {
            return cr_cli_fail(CR_EXIT_CONFLICT,
                               "%s: the validator %s has other keys; after a rotation, wait for "
                               "the next epoch",
                               given.validators.list[i], v->name);
        }
        cr_network_file_add_candidate(trust, v);
    }
    return CR_EXIT_OK;
}

/* Notes since when each URL of --node holds. */
static int date_nodes(json_t *nodes, const json_t *trust)
{
    for (uint32_t i = 0; i < given.urls.count; i++) {
        json_t *node = json_array_get(nodes, find_node(nodes, given.urls.list[i]));
        const char *name = cr_client_text(node, "name");
        if (node != NULL &&
            json_object_get(json_object_get(trust, "transport_keys"), name) == NULL) {
            return cr_cli_fail(
                CR_EXIT_USAGE,
                "--node: no validator is named '%s'; a new one is known from its first epoch",
                name);
        }
        date_node(node, trust);
    }
    return CR_EXIT_OK;
}

/* ---- proving ---- */

static void print_event(void *context, enum cr_trust_event event, const char *text)
{
    (void)context;
    if (event == CR_TRUST_REQUEST)
        cr_progress("asking for %s", text);
    else
        (void)cr_cli_fail(CR_EXIT_OK, "warning: %s", text);
}

static bool are_nodes_given(void)
{
    return given.nodes.home != NULL || given.nodes.api != NULL ||
           given.nodes.client.context != NULL;
}

/* A network file has no tokens and no own node. If its nodes deny access, the current context of
 * the same chain supplies them. False: there is nothing new to try. */
static bool borrow_local(void)
{
    if (are_nodes_given() || given.nodes.client.token_file != NULL || the.local != NULL)
        return false;
    struct cr_user_context current = {0};
    char why[CR_WHY_BYTES];
    const char *word = cr_cli_context_word();
    const bool fits =
        word != NULL && cr_context_open(word, &current, why) == CR_OK &&
        cr_hash_equal(&current.trust.genesis_id, &the.genesis.id) &&
        (json_object_get(current.local, "own") != NULL || getenv("CRETO_TOKEN_FILE") == NULL);
    struct cr_user_context asked = {.network = the.context.network, .local = current.local};
    if (fits && cr_context_check_urls(&asked, why)) the.local = json_incref(current.local);
    cr_context_free(&current);
    return the.local != NULL;
}

static int open_nodes(void)
{
    struct cr_user_context asked = the.context;
    if (are_nodes_given()) return cr_cli_urls(&given.nodes, &the.urls);
    if (the.local == NULL && given.nodes.client.token_file == NULL)
        the.local = json_incref(the.context.local);
    if (the.local != NULL) asked.local = the.local;
    return cr_cli_urls_of_context(&given.nodes, &asked, &the.urls);
}

/* A member has only the token of its own node. That node cannot forge the proofs, only withhold the
 * newest. False: there is no such node. */
static bool choose_node_with_token(const struct cr_pool *pool)
{
    const struct cr_pool_node *own = NULL;
    uint32_t count = 0;
    for (uint32_t i = 0; i < pool->nodes_end; i++) {
        if (pool->nodes[i]->token[0] == 0) continue;
        own = pool->nodes[i];
        count++;
    }
    if (count != 1 || !pool->options.agree) return false;
    json_decref(the.local);
    the.local = the.context.local != NULL ? json_deep_copy(the.context.local) : json_object();
    return json_object_set_new(the.local, "own", json_string(own->url.name)) == 0;
}

/* Asks the nodes of the.context. Without a file in the order it begins at the genesis. */
static int prove(struct cr_trust_order order, json_t **out)
{
    char why[CR_WHY_BYTES];
    enum cr_err err;
    order.genesis = &the.genesis;
    order.name = "the context";
    order.on_event = print_event;
    for (bool is_repeated = true; is_repeated;) {
        const int code = open_nodes();
        if (code != CR_EXIT_OK) return code;
        cr_tracker_close(&the.urls.client->pool);
        json_decref(*out);
        err = cr_trust_update_context(the.urls.client, &order, out, why);
        is_repeated = err == CR_ERR_PERMISSION &&
                      (borrow_local() || choose_node_with_token(&the.urls.client->pool));
        cr_cli_urls_close(&the.urls);
    }
    json_object_del(*out, "checked");
    return err == CR_OK ? CR_EXIT_OK : cr_cli_fail(cr_cli_exit_of(err), "%s", why);
}

/* Checks the file, and makes it the.context. */
static int use_file(json_t *file)
{
    char why[CR_JSON_WHY_BYTES];
    cr_context_free(&the.context);
    the.context.local = json_incref(the.before.local);
    if (cr_context_read(json_incref(file), &the.context, why) &&
        cr_context_check_urls(&the.context, why))
        return CR_EXIT_OK;
    return cr_cli_fail(CR_EXIT_USAGE, "%s", why);
}

static bool has_changes(void)
{
    return given.trusted != NULL ||
           given.urls.count + given.authorities.count + given.validators.count > 0;
}

/* Applies the options to the file, and adds what the nodes prove after `trust`. */
static int complete_file(json_t *file, const json_t *trust, bool may_keep_fingerprint)
{
    json_t *nodes = json_object_get(file, "nodes"), *proven = NULL, *endorsements = json_array();
    const struct cr_trust_order order = {
        .file = trust, .trusted = given.trusted, .endorsements = endorsements};
    int code = enter_validators(nodes);
    if (code == CR_EXIT_OK) code = apply_each(&given.urls, nodes, set_url);
    if (code == CR_EXIT_OK) code = apply_each(&given.authorities, nodes, set_authority);
    if (code == CR_EXIT_OK) code = use_file(file);
    if (code == CR_EXIT_OK && !given.is_offline) code = prove(order, &proven);
    if (code == CR_EXIT_OK && proven != NULL &&
        !(may_keep_fingerprint && cr_network_file_endorse(file, proven, endorsements)))
        cr_network_file_set_trust(file, proven);
    json_decref(proven);
    json_decref(endorsements);
    if (code == CR_EXIT_OK) code = date_nodes(nodes, json_object_get(file, "trust"));
    if (code == CR_EXIT_OK) code = note_candidates(nodes, json_object_get(file, "trust"));
    return code == CR_EXIT_OK ? use_file(file) : code;
}

/* ---- the commands ---- */

static int run_new(const struct cr_command *command, int words, char **word)
{
    const char *genesis = "genesis.json", *path = "network.json";
    const struct cr_option list[] = {
        CR_OPT_TEXT("genesis", "FILE", &genesis, "the genesis of the chain; default: genesis.json"),
        OPT_VALIDATOR,
        OPT_NODE("a validator, and where clients reach it"),
        OPT_AUTHORITY,
        CR_OPT_TEXT("out", "FILE", &path, "a new file; default: network.json"),
        CR_OPT_SWITCH("offline", &given.is_offline,
                      "contact no node; clients then fetch the cosigner keys themselves"),
        OPT_SHARED,
    };
    json_t *file = NULL;
    int code = cr_options_read(command, words, word, list, CR_COUNT_OF(list), NULL);
    if (code >= 0) return code;
    if (given.urls.count + given.validators.count == 0)
        return cr_cli_fail(CR_EXIT_USAGE, "--node NAME=URL is missing; give it for each validator");
    if (given.is_offline) cr_options_warn_unused("token-file", "with --offline");
    code = cr_cli_check_free(path, "");
    if (code == CR_EXIT_OK) code = cr_network_file_begin(genesis, &the.genesis, &file);
    if (code == CR_EXIT_OK) code = complete_file(file, NULL, false);
    if (code == CR_EXIT_OK) code = cr_cli_save_json(path, file, cr_cli_write_new);
    if (code == CR_EXIT_OK) cr_network_file_print(path, &the.context, given.json);
    json_decref(file);
    return code;
}

static int open_named(const char **word)
{
    char why[CR_WHY_BYTES];
    cr_cli_context_ignore_home();
    const int code = cr_cli_context_named(&given.words, word, &the.before);
    if (code != CR_EXIT_OK || cr_context_genesis(&the.before, &the.genesis, why) == CR_OK)
        return code;
    return cr_cli_fail(CR_EXIT_USAGE, "%s", why);
}

/* A stored network file keeps its fingerprint, unless a person has added something to it. */
static int save_update(const char *word)
{
    if (!cr_context_is_stored(word) || has_changes())
        return cr_network_file_replace(word, &the.before, &the.context);
    the.context.fingerprint = the.before.fingerprint;
    if (cr_context_save_proven(&the.before, the.context.proven)) return CR_EXIT_OK;
    return cr_cli_check_written(the.before.proven_path, cr_path_error(errno));
}

static int update(void)
{
    const char *name = NULL;
    int code = open_named(&name);
    json_t *file = json_deep_copy(the.before.network);
    if (code == CR_EXIT_OK)
        code =
            complete_file(file, the.before.proven, !cr_context_is_stored(name) && !has_changes());
    if (code == CR_EXIT_OK) code = save_update(name);
    if (code == CR_EXIT_OK) cr_network_file_print(name, &the.context, given.json);
    json_decref(file);
    return code;
}

static int run_update(const struct cr_command *command, int words, char **word)
{
    const struct cr_option list[] = {
        OPT_VALIDATOR, OPT_NODE("a new validator or address; NAME=none removes the node"),
        OPT_AUTHORITY, OPT_SHARED};
    const int code = cr_options_read(command, words, word, list, CR_COUNT_OF(list), &given.words);
    return code >= 0 ? code : update();
}

int cr_network_file_update(const char *path, const struct cr_nodes *nodes, const char *trusted,
                           bool as_json)
{
    static char word[CR_PATH_BYTES_MAX + 2];
    (void)snprintf(word, sizeof word, "%s%s", cr_context_is_stored(path) ? "./" : "", path);
    given.words.list[given.words.count++] = word;
    given.nodes = *nodes;
    given.trusted = trusted;
    given.json = as_json;
    return update();
}

static int compare(const json_t *claimed, const json_t *proven, const char *member)
{
    const json_t *a = json_object_get(claimed, member), *b = json_object_get(proven, member);
    if (a == NULL || json_equal(a, b)) return CR_EXIT_OK;
    return cr_cli_fail(CR_EXIT_VERIFICATION,
                       "trust.%s is not what the nodes prove now; ask for a new network file",
                       member);
}

/* An update replaces these keys. So after a rotation they are proven for the epoch of the file. */
static int check_transport_keys(const json_t *claimed, const json_t *fresh)
{
    static const char member[] = "transport_keys";
    const json_t *keys = json_object_get(claimed, member);
    if (keys == NULL || json_equal(keys, json_object_get(fresh, member))) return CR_EXIT_OK;
    const struct cr_trust_order order = {.trusted = given.trusted,
                                         .until = cr_client_number(claimed, "epoch")};
    json_t *former = NULL;
    int code = prove(order, &former);
    if (code == CR_EXIT_OK) code = compare(claimed, former, member);
    json_decref(former);
    if (code != CR_EXIT_OK) return code;
    return cr_cli_fail(
        code,
        "the keys of validators have changed since this file was made; clients fetch the new keys "
        "automatically");
}

/* An update past a recovery can drop validators, and with them whatever the file has invented. */
static int check_era(const char *name, const json_t *claimed, const json_t *fresh)
{
    const uint64_t era = cr_era_start(cr_client_number(fresh, "epoch"));
    if (cr_client_number(claimed, "epoch") >= era) return CR_EXIT_OK;
    return cr_cli_fail(CR_EXIT_VERIFICATION,
                       "%s is older than the last recovery; ask for a new file, or first run "
                       "'creto context update %s --trusted %" PRIu64 ":ORIGIN'",
                       name, name, era);
}

/* An update only adds, so anything invented is still there afterwards. */
static int run_check(const struct cr_command *command, int words, char **word)
{
    static const char *const members[] = {"chain", "committees", "earlier", "keys"};
    const struct cr_option list[] = {OPT_SHARED};
    json_t *updated = NULL, *fresh = NULL;
    const char *name;
    int code = cr_options_read(command, words, word, list, CR_COUNT_OF(list), &given.words);
    if (code >= 0) return code;
    code = open_named(&name);
    if (code == CR_EXIT_OK) code = use_file(the.before.network);
    if (code == CR_EXIT_OK) code = prove((struct cr_trust_order){.trusted = given.trusted}, &fresh);
    if (code == CR_EXIT_OK) code = check_era(name, the.context.proven, fresh);
    if (code == CR_EXIT_OK)
        code = prove((struct cr_trust_order){.file = the.context.proven}, &updated);
    for (size_t i = 0; i < CR_COUNT_OF(members) && code == CR_EXIT_OK; i++)
        code = compare(updated, fresh, members[i]);
    if (code == CR_EXIT_OK) code = check_transport_keys(the.context.proven, fresh);
    if (code == CR_EXIT_OK) cr_network_file_print(name, &the.context, given.json);
    json_decref(updated);
    json_decref(fresh);
    return code;
}

const struct cr_command cr_context_make_commands[] = {
    {"context new", "", run_new,
     "Create the network file, which describes a network to its clients",
     "  $ creto context new --node a=https://a.example:7443 --node b=https://b.example:7443\n\n"
     "Specify every validator and standby. The network file contains no secrets.\n",
     NULL},
    {"context check", "[CONTEXT]", run_check, "Verify the stakes and keys in a network file",
     "  $ creto context check network.json\n\n"
     "Run this command on every new network file, and check the genesis id and your own URL,\n"
     "before you confirm the fingerprint to anybody.\n",
     NULL},
    {"context update", "[CONTEXT]", run_update,
     "Add new keys, a validator, an address or a recovery",
     "  $ creto context update network.json --validator bank-e.json\n"
     "  $ creto context update --node e=https://e.example:7443\n\n"
     "The command also adds newer stakes and keys, which clients otherwise fetch automatically.\n"
     "Afterwards, restart the services that use the context.\n",
     NULL},
    {0},
};
