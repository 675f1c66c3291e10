/* SPDX-License-Identifier: Apache-2.0 */
/* creto token new|list|remove */
#include <errno.h>
#include <libgen.h>
#include <limits.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "api/tokens.h"
#include "cli/cli.h"
#include "client/url.h"
#include "config/text_file.h"

static struct {
    const char *home, *right, *out, *other; /* other: the file of a gateway */
    bool json;
    struct cr_words words;
    struct cr_config config;
    char path[CR_PATH_BYTES_MAX];
    struct cr_text_file file; /* no text: there is no file yet */
    struct cr_tokens tokens;
} run;

static int choose_file(void)
{
    char target[PATH_MAX];
    if (run.other != NULL && !cr_path_copy(run.path, run.other))
        return cr_cli_fail(CR_EXIT_USAGE, "--file: the path is empty or too long");
    if (run.other == NULL && !cr_path_copy(run.path, run.config.api_tokens))
        CR_ASSERT(cr_path_join(run.path, run.config.home, "tokens")); /* the home fits */
    if (realpath(run.path, target) != NULL &&
        !cr_path_copy(run.path, target)) /* a link stays one */
        return cr_cli_fail(CR_EXIT_USAGE, "%s: the path is too long", run.path);
    return CR_EXIT_OK;
}

/* Sets the path of the file. Its folder stays locked until the command ends. */
static int find_tokens(void)
{
    char folder[PATH_MAX];
    if (run.other != NULL && run.home != NULL)
        return cr_cli_fail(CR_EXIT_USAGE, "give either --file or --home");
    int code = run.other != NULL ? CR_EXIT_OK : cr_cli_config_load(run.home, &run.config);
    if (code == CR_EXIT_OK && run.other == NULL)
        code = cr_cli_find_home(run.config.home, CR_EXIT_NOT_FOUND);
    if (code == CR_EXIT_OK) code = choose_file();
    if (code != CR_EXIT_OK) return code;
    (void)snprintf(folder, sizeof folder, "%s", run.path);
    (void)cr_cli_lock(run.other != NULL ? dirname(folder) : run.config.home);
    return CR_EXIT_OK;
}

static bool is_in_use(void)
{
    return run.other != NULL || run.config.api_tokens[0] != 0;
}

static int read_tokens(void)
{
    struct cr_config_failure failure;
    if (!cr_text_file_open(run.path, CR_TOKENS_FILE_BYTES_MAX, &run.file)) {
        if (errno == ENOENT) return CR_EXIT_OK;
        return cr_cli_fail(CR_EXIT_USAGE, "cannot read %s: %s", run.path, strerror(errno));
    }
    if (cr_tokens_parse(run.file.text, run.file.count, run.path, &run.tokens, &failure))
        return CR_EXIT_OK;
    return cr_cli_fail(CR_EXIT_USAGE, "%s", failure.text);
}

/* -1: go on. */
static int begin(const struct cr_command *command, int words, char **word, bool is_new)
{
    const struct cr_option list[] = {
        CR_OPT_TEXT("right", "read|write", &run.right, "write includes read"),
        CR_OPT_TEXT("out", "FILE", &run.out,
                    "write a token file for clients instead of printing the token"),
        CR_OPT_HOME(&run.home),
        CR_OPT_TEXT("file", "FILE", &run.other,
                    "use this file of 'creto gateway --callers' instead of a node's tokens"),
        CR_OPT_JSON(&run.json),
    };
    const uint32_t skipped = is_new ? 0 : 2; /* the options for new tokens */
    int code = cr_options_read(command, words, word, list + skipped,
                               (uint32_t)CR_COUNT_OF(list) - skipped, &run.words);
    if (code >= 0) return code;
    code = find_tokens();
    if (code == CR_EXIT_OK) code = read_tokens();
    return code == CR_EXIT_OK ? -1 : code;
}

/* Writes the first `count` bytes of the file, and then `rest` on a new line. */
static int write_tokens(size_t count, const char *rest)
{
    const char *old = count > 0 ? run.file.text : "";
    char *text;
    if (asprintf(&text, "%.*s%s%s", (int)count, old,
                 count > 0 && old[count - 1] != '\n' ? "\n" : "", rest) < 0)
        return cr_cli_fail(CR_EXIT_FAILED, "out of memory");
    const enum cr_err err = cr_cli_replace_file(run.path, text);
    free(text);
    if (err == CR_OK) return CR_EXIT_OK;
    return cr_cli_fail(cr_cli_exit_of(err), "cannot write %s: %s", run.path, cr_cli_reason(err));
}

static int say_written(void)
{
    return cr_cli_fail(CR_EXIT_OK, "wrote %s; %s", run.path,
                       is_in_use() ? "it is in force within three seconds"
                                   : "the node asks for no token until it starts with 'tokens = "
                                     "tokens' under [api] in creto.conf");
}

static int add_token(const char *name, const char *right, const char *token)
{
    char line[CR_TOKEN_LINE_BYTES];
    if (run.tokens.count == CR_TOKENS_MAX)
        return cr_cli_fail(CR_EXIT_CONFLICT, "there are %d tokens; remove one first",
                           CR_TOKENS_MAX);
    if (!cr_token_line(name, right, token, line))
        return cr_cli_fail(CR_EXIT_FAILED, "out of memory");
    return write_tokens(run.file.count, line);
}

int cr_cli_ensure_token(const struct cr_config *config, const char *name, const char *token)
{
    run.config = *config;
    int code = choose_file();
    if (code == CR_EXIT_OK) code = read_tokens();
    if (code != CR_EXIT_OK || cr_tokens_named(&run.tokens, name) != NULL) return code;
    return add_token(name, "write", token);
}

int cr_cli_save_token(const char *path, const char *url, const char *token)
{
    char line[CR_URL_BYTES_MAX + CR_TOKEN_TEXT_BYTES + 2];
    (void)snprintf(line, sizeof line, "%s %s\n", url, token);
    return cr_cli_check_written(path, cr_cli_write_secret(path, line));
}

/* The client's file comes first: without it, nobody would know the token. */
static int add_token_with_file(const char *name, const char *token)
{
    char path[CR_PATH_BYTES_MAX];
    const bool has_home =
        run.other == NULL && cr_path_join(path, run.config.home, "validator.json");
    json_t *validator = has_home ? json_load_file(path, 0, NULL) : NULL;
    const char *url = json_string_value(json_object_get(validator, "url"));
    int code = url != NULL && strlen(url) < CR_URL_BYTES_MAX
                   ? cr_cli_save_token(run.out, url, token)
                   : cr_cli_fail(CR_EXIT_USAGE,
                                 "--out needs the URL of a node that 'creto init --url' has "
                                 "prepared; without --out the token is printed");
    json_decref(validator);
    if (code != CR_EXIT_OK) return code;
    code = add_token(name, run.right, token);
    if (code != CR_EXIT_OK) {
        (void)unlink(run.out); /* made above */
        return code;
    }
    if (run.json) {
        cr_cli_print_json(
            json_pack("{s:s,s:s,s:s}", "name", name, "right", run.right, "file", run.out));
    } else {
        printf("the token is in %s; move that file to the application\n", run.out);
    }
    return say_written();
}

static int run_token_new(const struct cr_command *command, int words, char **word)
{
    char token[CR_TOKEN_TEXT_BYTES];
    int code = begin(command, words, word, true);
    if (code >= 0) return code;
    const char *name = run.words.list[0];
    if (run.right == NULL || cr_token_right_named(run.right) == CR_MAY_NOTHING)
        return cr_cli_fail(CR_EXIT_USAGE, "give --right read, or --right write");
    if (!cr_name_ok(name)) {
        return cr_cli_fail(CR_EXIT_USAGE,
                           "invalid name '%s': use up to %d letters, digits, '-', '_' and '.'",
                           name, CR_NAME_BYTES_MAX);
    }
    if (cr_tokens_named(&run.tokens, name) != NULL) {
        return cr_cli_fail(
            CR_EXIT_CONFLICT,
            "there is a token '%s'; choose another name, or use 'creto token remove' first", name);
    }
    cr_token_new(token);
    if (run.out != NULL) return add_token_with_file(name, token);
    code = add_token(name, run.right, token);
    if (code != CR_EXIT_OK) return code;
    (void)signal(SIGPIPE, SIG_IGN);
    if (run.json) {
        cr_cli_print_json(
            json_pack("{s:s,s:s,s:s}", "name", name, "right", run.right, "token", token));
    } else {
        puts(token);
    }
    if (cr_cli_printed()) return say_written();
    code = write_tokens(run.file.count, "");
    return code != CR_EXIT_OK
               ? code
               : cr_cli_fail(CR_EXIT_IO, "the token was not printed, so it was discarded");
}

static int run_token_list(const struct cr_command *command, int words, char **word)
{
    const int code = begin(command, words, word, false);
    if (code >= 0) return code;
    json_t *list = json_array();
    for (uint32_t i = 0; i < run.tokens.count; i++) {
        const struct cr_token *token = &run.tokens.items[i];
        const char *right = token->right == CR_MAY_WRITE ? "write" : "read";
        json_array_append_new(list, json_pack("{s:s,s:s}", "name", token->name, "right", right));
        if (!run.json) printf("%-6s %s\n", right, token->name);
    }
    if (run.json) cr_cli_print_json(json_pack("{s:O}", "tokens", list));
    json_decref(list);
    if (is_in_use()) return CR_EXIT_OK;
    return cr_cli_fail(CR_EXIT_OK, "api.tokens is not set, so the node asks for no token");
}

static int run_token_remove(const struct cr_command *command, int words, char **word)
{
    int code = begin(command, words, word, false);
    if (code >= 0) return code;
    const struct cr_token *token = cr_tokens_named(&run.tokens, run.words.list[0]);
    if (token == NULL) /* the word is not repeated: it may be a token */
        return cr_cli_fail(CR_EXIT_NOT_FOUND,
                           "no token has this name; 'creto token list' shows the names");
    code = write_tokens(token->line_at, run.file.text + token->line_at + token->line_bytes);
    if (code != CR_EXIT_OK) return code;
    if (run.json) cr_cli_print_json(json_pack("{s:s}", "removed", token->name));
    return say_written();
}

static int run_token_reset(const struct cr_command *command, int words, char **word)
{
    char path[CR_PATH_BYTES_MAX];
    const struct cr_option list[] = {CR_OPT_HOME(&run.home)};
    int code = cr_options_read(command, words, word, list, CR_COUNT_OF(list), NULL);
    if (code >= 0) return code;
    code = cr_cli_config_load(run.home, &run.config);
    if (code == CR_EXIT_OK) code = cr_cli_find_home(run.config.home, CR_EXIT_NOT_FOUND);
    if (code != CR_EXIT_OK) return code;
    if (!cr_path_join(path, run.config.home, "api.token") || (unlink(path) != 0 && errno != ENOENT))
        return cr_cli_fail(CR_EXIT_IO, "cannot delete %s: %s", path, strerror(errno));
    puts("restart the node: it then makes a new token for commands, and refuses the old one");
    return CR_EXIT_OK;
}

const struct cr_command cr_token_commands[] = {
    {"token new", "NAME", run_token_new,
     "Create an API token for a client of this node, and print it once",
     "  $ creto token new billing --right write --out billing.tokens\n\n"
     "The node stores only the token's hash, and picks up the change without a restart.\n",
     NULL},
    {"token list", "", run_token_list, "List the names and rights of the tokens",
     "  $ creto token list\n", NULL},
    {"token remove", "NAME", run_token_remove,
     "Remove a token; it stops working within three seconds", "  $ creto token remove billing\n",
     NULL},
    {"token reset", "", run_token_reset, "Replace the read token that commands use with --home",
     "  $ creto token reset --home /var/lib/creto\n", NULL},
    {0},
};
