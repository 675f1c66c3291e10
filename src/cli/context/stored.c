/* SPDX-License-Identifier: Apache-2.0 */
/* creto context add|use|list|show|name|set|remove: this user's contexts. None asks a node. */
#include <dirent.h>
#include <errno.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli/account_word.h"
#include "cli/context/chosen.h"
#include "cli/context/network_file.h"

static struct {
    struct cr_words words;
    const char *context, *own, *token_file, *ca_file, *cert_file;
    bool json;
} given;

static struct cr_user_context context;

#define OPT_LOCAL                                                                                \
    CR_OPT_TEXT("own", "NAME|URL", &given.own,                                                   \
                "your own node; commands then ask and trust only this node"),                    \
        CR_OPT_TEXT("token-file", "FILE", &given.token_file,                                     \
                    "API tokens, one 'URL TOKEN' per line; the context stores the path"),        \
        CR_OPT_TEXT("ca-file", "FILE", &given.ca_file,                                           \
                    "CA certificates for nodes that have none in the network file"),             \
        CR_OPT_TEXT("cert-file", "FILE", &given.cert_file, "a client certificate with its key"), \
        CR_OPT_JSON(&given.json)

/* ---- files ---- */

struct path {
    char text[CR_CONTEXT_PATH_BYTES];
};

/* After lock_contexts, which has found that any such path fits. */
static struct path path_of(const char *name, const char *file)
{
    struct path path;
    CR_ASSERT(cr_context_path(name, file, path.text));
    return path;
}

/* Until the command ends. */
static int lock_contexts(void)
{
    char folder[CR_CONTEXT_PATH_BYTES];
    if (!cr_context_path("", NULL, folder) || strlen(folder) + 64 > sizeof folder)
        return cr_cli_fail(CR_EXIT_USAGE, "contexts need a short path in HOME or XDG_DATA_HOME");
    const int code = cr_cli_check_written(folder, cr_cli_make_folder(folder));
    if (code == CR_EXIT_OK) (void)cr_cli_lock(folder);
    return code;
}

static bool exists(const char *name)
{
    char path[CR_CONTEXT_PATH_BYTES];
    return cr_context_name_ok(name) && cr_context_path(name, "network.json", path) &&
           access(path, F_OK) == 0;
}

static int lock_existing(const char *name)
{
    if (name == NULL) return cr_cli_fail(CR_EXIT_USAGE, CR_NO_CONTEXT_TEXT);
    if (exists(name)) return lock_contexts();
    return cr_cli_fail(
        CR_EXIT_NOT_FOUND,
        "%s is not a stored context; see 'creto context list' and 'creto context add'", name);
}

static bool is_current(const char *name)
{
    char current[CR_OWN_NAME_BYTES_MAX + 1];
    return cr_context_current(current) && strcmp(current, name) == 0;
}

static int remove_file(struct path path)
{
    if (unlink(path.text) == 0 || errno == ENOENT) return CR_EXIT_OK;
    return cr_cli_fail(CR_EXIT_FAILED, "cannot remove %s: %s", path.text, strerror(errno));
}

/* By a rename, so that no other command falls back to the local network meanwhile. */
static int make_current(const char *name)
{
    const struct path next = path_of(".next", NULL), current = path_of(".current", NULL);
    (void)unlink(next.text);
    if (symlink(name, next.text) != 0 || rename(next.text, current.text) != 0)
        return cr_cli_check_written(current.text, cr_path_error(errno));
    cr_cli_context_ignore_home();
    if (cr_cli_context_word() != NULL && strcmp(cr_cli_context_word(), name) == 0)
        return CR_EXIT_OK;
    return cr_cli_fail(
        CR_EXIT_OK,
        "warning: CRETO_CONTEXT, CRETO_API or CRETO_NODE_HOME is set, and overrides the "
        "current context");
}

/* ---- the user's own part ---- */

/* Links stay as they are, because secrets are often renewed by changing one. */
static int set_path(const char *member, const char *word)
{
    char path[CR_PATH_BYTES_MAX];
    if (word == NULL) return CR_EXIT_OK;
    json_object_del(context.local, member);
    if (strcmp(word, "none") == 0) return CR_EXIT_OK;
    const bool fits = word[0] == '/'
                          ? cr_path_copy(path, word)
                          : getcwd(path, sizeof path) != NULL && cr_path_join(path, path, word);
    struct stat status;
    if (fits && stat(path, &status) == 0 && S_ISREG(status.st_mode) &&
        json_object_set_new(context.local, member, json_string(path)) == 0)
        return CR_EXIT_OK;
    /* The word may be a token, given by mistake. */
    return cr_cli_fail(
        CR_EXIT_USAGE,
        "--%.*s-file must name a permanent file, because the context stores its path",
        (int)strcspn(member, "_"), member);
}

static int apply_local_options(void)
{
    char why[CR_JSON_WHY_BYTES];
    if (context.local == NULL) context.local = json_object();
    if (given.own != NULL) json_object_del(context.local, "own");
    if (given.own != NULL && strcmp(given.own, "none") != 0)
        json_object_set_new(context.local, "own", json_string_nocheck(given.own));
    int code = set_path("token_file", given.token_file);
    if (code == CR_EXIT_OK) code = set_path("ca_file", given.ca_file);
    if (code == CR_EXIT_OK) code = set_path("cert_file", given.cert_file);
    if (code != CR_EXIT_OK || cr_context_check_urls(&context, why)) return code;
    return cr_cli_fail(CR_EXIT_USAGE, "%s", why);
}

static int save_local(const char *name)
{
    return cr_cli_save_json(path_of(name, "local.json").text, context.local, cr_cli_replace_file);
}

/* ---- add ---- */

static int check_fingerprint(const char *word)
{
    if (word != NULL) return cr_network_file_check_fingerprint(&context, word);
    return cr_cli_fail(CR_EXIT_OK, "compare the fingerprint with members other than the sender");
}

/* The network file comes last, because it makes the folder a context. */
static int create_context(const char *name)
{
    const struct path folder = path_of(name, NULL);
    int code = apply_local_options();
    if (code == CR_EXIT_OK)
        code = cr_cli_check_written(folder.text, cr_cli_make_folder(folder.text));
    if (code == CR_EXIT_OK) code = remove_file(path_of(name, "trust.json"));
    if (code == CR_EXIT_OK) code = save_local(name);
    if (code != CR_EXIT_OK) return code;
    return cr_cli_save_json(path_of(name, "network.json").text, context.network, cr_cli_write_new);
}

static int replace_context(const char *name)
{
    static struct cr_user_context before;
    int code = cr_cli_context_open(name, &before);
    if (code != CR_EXIT_OK) return code;
    if (!cr_hash_equal(&before.trust.genesis_id, &context.trust.genesis_id)) {
        return cr_cli_fail(
            CR_EXIT_CONFLICT,
            "the context %s belongs to another chain; choose another name, or first run 'creto "
            "context remove %s'",
            name, name);
    }
    if (cr_trust_era(&before.trust) > cr_trust_era(&context.trust))
        return cr_cli_fail(CR_EXIT_CONFLICT,
                           "the file is from before a recovery; ask for a new network file");
    json_decref(context.local);
    context.local = json_incref(before.local);
    code = apply_local_options();
    if (code == CR_EXIT_OK) code = cr_network_file_replace(name, &before, &context);
    return code == CR_EXIT_OK ? save_local(name) : code;
}

static int store_context(const char *name)
{
    char current[CR_OWN_NAME_BYTES_MAX + 1];
    const bool is_new = !exists(name);
    const int code = is_new ? create_context(name) : replace_context(name);
    if (code != CR_EXIT_OK) return code;
    if (is_new && !cr_context_current(current)) return make_current(name);
    if (is_current(name)) return CR_EXIT_OK;
    return cr_cli_fail(CR_EXIT_OK, "to make it the current one, run: creto context use %s", name);
}

int cr_cli_context_store(const char *name, json_t *network, const char *own, const char *token_file)
{
    char why[CR_JSON_WHY_BYTES];
    given.own = own;
    given.token_file = token_file;
    CR_ASSERT(cr_context_read(json_incref(network), &context, why));
    const int code = lock_contexts();
    return code == CR_EXIT_OK ? store_context(name) : code;
}

void cr_network_file_print_stored(const char *name, bool as_json)
{
    cr_network_file_print(name, &context, as_json);
}

static int run_add(const struct cr_command *command, int words, char **word)
{
    const char *fingerprint = NULL;
    bool replaces = false;
    const struct cr_option list[] = {
        CR_OPT_TEXT("fingerprint", "HEX", &fingerprint,
                    "refuse the file unless it has this fingerprint", .repeat = CR_REPEAT_SAME),
        CR_OPT_SWITCH(
            "replace", &replaces,
            "replace the context with a newer file of the same chain; keeps your account names"),
        OPT_LOCAL};
    int code = cr_options_read(command, words, word, list, CR_COUNT_OF(list), &given.words);
    if (code >= 0) return code;
    const char *name = given.words.list[0], *file = given.words.list[1];
    if (!cr_context_name_ok(name) || strcmp(name, "none") == 0)
        return cr_cli_fail(CR_EXIT_USAGE,
                           "'%s': a name has " CR_OWN_NAME_FORM ", and is not 'none'", name);
    code = cr_network_file_open(file, &context);
    if (code == CR_EXIT_OK) code = lock_contexts();
    if (code != CR_EXIT_OK) return code;
    if (exists(name) && !replaces)
        return cr_cli_fail(CR_EXIT_CONFLICT,
                           "the context %s exists already; to update it, add --replace", name);
    code = check_fingerprint(fingerprint);
    if (code == CR_EXIT_OK) code = store_context(name);
    if (code == CR_EXIT_OK) cr_network_file_print(name, &context, given.json);
    return code;
}

/* ---- the other commands ---- */

static int read_words(const struct cr_command *command, int words, char **word)
{
    const struct cr_option list[] = {CR_OPT_JSON(&given.json)};
    return cr_options_read(command, words, word, list, CR_COUNT_OF(list), &given.words);
}

static void report(const char *what, const char *value)
{
    if (given.json)
        cr_cli_print_json(json_pack("{s:s?}", what, value));
    else
        printf("%s  %s\n", what, value != NULL ? value : "none");
}

static int run_use(const struct cr_command *command, int words, char **word)
{
    int code = read_words(command, words, word);
    if (code >= 0) return code;
    const char *name = strcmp(given.words.list[0], "none") != 0 ? given.words.list[0] : NULL;
    code = name != NULL ? lock_existing(name) : lock_contexts();
    if (code == CR_EXIT_OK)
        code = name != NULL ? make_current(name) : remove_file(path_of(".current", NULL));
    if (code == CR_EXIT_OK) report("current", name);
    return code;
}

static int list_one(const char *name, json_t *items)
{
    char hex[2 * CR_HASH_BYTES + 1];
    cr_context_free(&context);
    const int code = cr_cli_context_open(name, &context);
    if (code != CR_EXIT_OK) return code;
    cr_hex_encode(context.fingerprint.bytes, CR_HASH_BYTES, hex);
    json_array_append_new(items, json_pack("{s:s, s:b, s:s, s:s}", "name", name, "current",
                                           is_current(name), "chain", context.trust.chain,
                                           "fingerprint", hex));
    if (!given.json)
        printf("%c %-14s %-14s %s\n", is_current(name) ? '*' : ' ', name, context.trust.chain, hex);
    return CR_EXIT_OK;
}

static int run_list(const struct cr_command *command, int words, char **word)
{
    char folder[CR_CONTEXT_PATH_BYTES];
    struct dirent **entries = NULL;
    int code = read_words(command, words, word);
    if (code >= 0) return code;
    const int count =
        cr_context_path("", NULL, folder) ? scandir(folder, &entries, NULL, alphasort) : 0;
    if (count < 0 && errno != ENOENT)
        return cr_cli_fail(CR_EXIT_FAILED, "cannot read %s: %s", folder, strerror(errno));
    json_t *items = json_array();
    code = CR_EXIT_OK;
    for (int i = 0; i < count; i++) {
        if (exists(entries[i]->d_name) && list_one(entries[i]->d_name, items) != CR_EXIT_OK)
            code = CR_EXIT_USAGE;
        free(entries[i]);
    }
    free(entries);
    if (given.json && code == CR_EXIT_OK) cr_cli_print_json(json_pack("{s:O}", "contexts", items));
    json_decref(items);
    return code;
}

static int run_show(const struct cr_command *command, int words, char **word)
{
    const char *name;
    int code = read_words(command, words, word);
    if (code >= 0) return code;
    code = cr_cli_context_named(&given.words, &name, &context);
    if (code == CR_EXIT_OK) cr_network_file_print(name, &context, given.json);
    return code;
}

static int open_for_change(const char *name)
{
    int code = lock_existing(name);
    if (code == CR_EXIT_OK) code = cr_cli_context_open(name, &context);
    return code == CR_EXIT_OK ? apply_local_options() : code;
}

static int run_set(const struct cr_command *command, int words, char **word)
{
    const struct cr_option list[] = {OPT_LOCAL};
    int code = cr_options_read(command, words, word, list, CR_COUNT_OF(list), &given.words);
    if (code >= 0) return code;
    const char *name = given.words.count > 0 ? given.words.list[0] : cr_cli_context_word();
    code = open_for_change(name);
    if (code == CR_EXIT_OK) code = save_local(name);
    if (code == CR_EXIT_OK) cr_network_file_print(name, &context, given.json);
    return code;
}

/* Money goes to a name, so it never changes its account in passing. `id` NULL removes it. */
static int set_name(const char *name, const char *id)
{
    char why[CR_JSON_WHY_BYTES];
    json_object_update_missing_new(context.local, json_pack("{s:{}}", "names"));
    json_t *names = json_object_get(context.local, "names");
    const char *before = json_string_value(json_object_get(names, name));
    if (id == NULL) {
        if (json_object_del(names, name) == 0) return CR_EXIT_OK;
        return cr_cli_fail(CR_EXIT_NOT_FOUND, "the context has no name '%s'", name);
    }
    if (before != NULL && strcmp(before, id) != 0) {
        return cr_cli_fail(CR_EXIT_CONFLICT,
                           "%s is the name of %s; first run: creto context name %s none", name,
                           before, name);
    }
    json_object_set_new_nocheck(names, name, json_string(id));
    if (cr_context_read_local(context.local, &context, why)) return CR_EXIT_OK;
    return cr_cli_fail(CR_EXIT_USAGE, "%s", why);
}

static int run_name(const struct cr_command *command, int words, char **word)
{
    const struct cr_option list[] = {
        CR_OPT_JSON(&given.json),
        CR_OPT_TEXT("context", "NAME", &given.context,
                    "the context to change; default: $CRETO_CONTEXT, or the current context")};
    char hex[2 * CR_HASH_BYTES + 1];
    int code = cr_options_read(command, words, word, list, CR_COUNT_OF(list), &given.words);
    if (code >= 0) return code;
    const char *name = given.words.list[0], *account = given.words.list[1];
    const char *id = strcmp(account, "none") != 0 ? hex : NULL, *chosen = cr_cli_context_word();
    code = open_for_change(chosen);
    if (code == CR_EXIT_OK && id != NULL) code = cr_cli_account_hex(account, hex);
    if (code == CR_EXIT_OK) code = set_name(name, id);
    if (code == CR_EXIT_OK) code = save_local(chosen);
    if (code == CR_EXIT_OK) report(name, id);
    return code;
}

static int run_remove(const struct cr_command *command, int words, char **word)
{
    static const char *const files[] = {"network.json", "trust.json", "local.json"};
    int code = read_words(command, words, word);
    if (code >= 0) return code;
    const char *name = given.words.list[0];
    code = lock_existing(name);
    if (code == CR_EXIT_OK && is_current(name)) code = remove_file(path_of(".current", NULL));
    for (size_t i = 0; i < CR_COUNT_OF(files) && code == CR_EXIT_OK; i++)
        code = remove_file(path_of(name, files[i]));
    if (code != CR_EXIT_OK) return code;
    if (rmdir(path_of(name, NULL).text) != 0)
        (void)cr_cli_fail(CR_EXIT_OK, "the other files in %s stay", path_of(name, NULL).text);
    report("removed", name);
    return CR_EXIT_OK;
}

const struct cr_command cr_context_stored_commands[] = {
    {"context add", "NAME FILE", run_add, "Store a network file under a name",
     "  $ creto context add trade-1 network.json --token-file tokens\n\n"
     "If there is no current context yet, the new context becomes the current one.\n",
     NULL},
    {"context use", "NAME", run_use, "Choose the context of all later commands",
     "  $ creto context use trade-1\n  $ creto context use none\n", NULL},
    {"context list", "", run_list, "List the stored contexts", "  $ creto context list\n", NULL},
    {"context show", "[CONTEXT]", run_show,
     "Show the fingerprint, the nodes and your account names",
     "  $ creto context show network.json\n", NULL},
    {"context name", "NAME ACCOUNT", run_name, "Give an account or contract a name of your own",
     "  $ creto context name shop shop.json\n  $ creto transfer shop 250\n\n"
     "The account 'none' removes the name.\n",
     NULL},
    {"context set", "[NAME]", run_set, "Change your own node, tokens or certificates",
     "  $ creto context set --own http://127.0.0.1:7080\n\nThe value 'none' removes a setting.\n",
     NULL},
    {"context remove", "NAME", run_remove, "Remove a context, including your account names",
     "  $ creto context remove trade-1\n", NULL},
    {0},
};
