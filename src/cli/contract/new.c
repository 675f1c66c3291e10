/* SPDX-License-Identifier: Apache-2.0 */
/* creto contract new */
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>

#include "cli/cli.h"
#include "cli/contract/templates.h"
#include "cli/nodes.h"
#include "cli/shell.h"
#include "wire/features.h"

#define EXAMPLES \
    "counter (c, rust), escrow (rust), token (c), registry (c), swap (c), credit (rust)"

enum { NAME_BYTES_MAX = 64, ASK_MS = 1000 };

struct project {
    char folder[CR_PATH_BYTES_MAX];
    const char *name; /* the end of `folder` */
    const struct cr_template *template;
    uint64_t protocol;
};

/* Either may be NULL, for any. */
static const struct cr_template *find_template(const char *example, const char *language)
{
    for (const struct cr_template *template = cr_templates; template->example; template ++) {
        if ((example == NULL || strcmp(example, template->example) == 0) &&
            (language == NULL || strcasecmp(language, template->language) == 0))
            return template;
    }
    return NULL;
}

/* The name becomes part of file names, of a Makefile and of a script. */
static int choose_folder(struct project *project, const char *path)
{
    static const char allowed[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-";
    char *folder = project->folder;
    if (!cr_path_copy(folder, path))
        return cr_cli_fail(CR_EXIT_USAGE, "the path of the folder is empty or too long");
    for (size_t count = strlen(folder); count > 1 && folder[count - 1] == '/'; count--)
        folder[count - 1] = 0;
    const char *slash = strrchr(folder, '/');
    project->name = slash != NULL ? slash + 1 : folder;
    const size_t count = strspn(project->name, allowed);
    if (count == 0 || count > NAME_BYTES_MAX || project->name[count] != 0 ||
        *project->name == '-') {
        return cr_cli_fail(CR_EXIT_USAGE,
                           "invalid name \"%s\": use 1 to %d letters, digits, _ and -, as in "
                           "my-escrow",
                           project->name, NAME_BYTES_MAX);
    }
    return CR_EXIT_OK;
}

static bool name_collides(const struct project *project)
{
    char source[NAME_BYTES_MAX + sizeof ".c"], rules[NAME_BYTES_MAX + sizeof ".mk"];
    (void)snprintf(source, sizeof source, "%s.c", project->name);
    (void)snprintf(rules, sizeof rules, "%s.mk", project->name);
    for (const struct cr_template_file *file = project->template->others; file && file->path;
         file++)
        if (strcmp(file->path, source) == 0 || strcmp(file->path, rules) == 0) return true;
    return false;
}

static int choose_template(struct project *project, const char *example, const char *language)
{
    if (find_template(NULL, language) == NULL)
        return cr_cli_fail(CR_EXIT_USAGE, "unknown language \"%s\": use c or rust", language);
    project->template = find_template(example != NULL ? example : project->name, language);
    if (project->template == NULL && example != NULL)
        return cr_cli_fail(CR_EXIT_USAGE, "there is no example \"%s\"%s%s; there are " EXAMPLES,
                           example, language ? " in " : "", language ? language : "");
    if (project->template == NULL && language == NULL)
        return cr_cli_fail(CR_EXIT_USAGE, "choose --language c or --language rust");
    if (project->template == NULL) project->template = find_template(NULL, language);
    if (name_collides(project)) {
        return cr_cli_fail(CR_EXIT_USAGE,
                           "the example %s includes a contract %s; choose another name",
                           project->template->example, project->name);
    }
    return CR_EXIT_OK;
}

/* Frees `text`, and returns a copy with each `from` replaced. NULL: memory has run out. */
static char *replace(char *text, const char *from, const char *to)
{
    char *copy = NULL;
    size_t count;
    FILE *out = text != NULL ? open_memstream(&copy, &count) : NULL;
    if (out != NULL) {
        const char *rest = text;
        for (const char *found; (found = strstr(rest, from)) != NULL; rest = found + strlen(from))
            fprintf(out, "%.*s%s", (int)(found - rest), rest, to);
        fputs(rest, out);
        (void)fclose(out);
    }
    free(text);
    return copy;
}

static char *fill_in(const struct project *project, const char *text)
{
    char module[NAME_BYTES_MAX], protocol[24];
    (void)snprintf(protocol, sizeof protocol, "%" PRIu64, project->protocol);
    (void)snprintf(module, sizeof module, " %s.wasm", project->template->example);
    char *copy = replace(strdup(text), module, " @NAME@.wasm");
    copy = replace(copy, "@SOURCE@", project->template->source_path);
    copy = replace(copy, "@PROTOCOL@", protocol);
    copy = replace(copy, "@EXAMPLE@", project->template->example);
    return replace(copy, "@NAME@", project->name);
}

/* Makes the folders between the project's and the file. A failure shows when the file is made. */
static void make_parents(const struct project *project, char *path)
{
    for (char *slash = path + strlen(project->folder); (slash = strchr(slash + 1, '/')) != NULL;) {
        *slash = 0;
        (void)mkdir(path, 0777);
        *slash = '/';
    }
}

static int write_file(const struct project *project, const struct cr_template_file *file)
{
    char path[CR_PATH_BYTES_MAX];
    char *name = fill_in(project, file->path), *text = fill_in(project, file->text);
    int code;
    if (name == NULL || text == NULL) {
        code = cr_cli_fail(CR_EXIT_FAILED, "out of memory");
    } else if (!cr_path_join(path, project->folder, name)) {
        code = cr_cli_fail(CR_EXIT_USAGE, "the path of the folder is too long");
    } else {
        make_parents(project, path);
        code = cr_cli_check_written(path, cr_cli_write_new(path, text));
    }
    free(name);
    free(text);
    return code;
}

static int write_project(const struct project *project)
{
    if (mkdir(project->folder, 0777) != 0) {
        const int number = errno;
        return number == EEXIST
                   ? cr_cli_fail(CR_EXIT_CONFLICT, "%s exists; choose another name",
                                 project->folder)
                   : cr_cli_fail(cr_cli_exit_of(cr_path_error(number)), "cannot make %s: %s",
                                 project->folder, strerror(number));
    }
    const struct cr_template *template = project->template;
    const struct cr_template_file own[] = {
        {template->source_path, template->source}, {"@NAME@.test", template->script}, {0}};
    const struct cr_template_file *const lists[] = {own, template->kit, template->others};
    int code = CR_EXIT_OK;
    for (size_t i = 0; i < CR_COUNT_OF(lists) && lists[i] != NULL; i++) {
        for (const struct cr_template_file *file = lists[i]; file->path && code == CR_EXIT_OK;
             file++)
            code = write_file(project, file);
    }
    return code;
}

/* 0: unknown. The command needs no network, so it does not wait long. */
static uint32_t protocol_of_network(void)
{
    static struct cr_urls urls;
    if (!cr_cli_has_network() || cr_cli_urls(&(struct cr_nodes){0}, &urls) != CR_EXIT_OK) return 0;
    const struct cr_question *question =
        CR_GET("/v1/protocol", .timeout_ms = ASK_MS, .may_be_old = true);
    struct cr_read read;
    const bool found = cr_read(urls.client, question, &read) == CR_FOUND;
    const uint32_t protocol = found ? (uint32_t)cr_client_number(read.json, "protocol") : 0;
    cr_read_free(&read);
    return protocol;
}

static void warn_of_default_protocol(const struct project *project)
{
    const uint32_t protocol = protocol_of_network();
    if (protocol > 0 && !cr_protocol_has(protocol, CR_FEATURE_CONTRACT_FACTS)) return;
    (void)cr_cli_fail(
        CR_EXIT_OK,
        "warning: %s protocol 4, but this contract is set up for protocol 3, so it can lose "
        "assets to other contracts, and its deadlines pass during a pause. Before you build "
        "it%s, set PROTOCOL = 4 in %s/Makefile",
        protocol > 0 ? "your network supports" : "new networks support",
        protocol > 0 ? "" : " for such a network", project->folder);
}

static int run_new(const struct cr_command *command, int words, char **word)
{
    struct project project = {0};
    const char *language = NULL, *example = NULL;
    bool json = false;
    struct cr_words rest;
    const struct cr_option list[] = {
        CR_OPT_TEXT("language", "NAME", &language, "c or rust; default: the example's language"),
        CR_OPT_TEXT("example", "NAME", &example,
                    "the example to copy; default: the example called NAME, or else counter"),
        CR_OPT_NUMBER("protocol", "3|4", &project.protocol, CR_PROTOCOL_3, CR_PROTOCOL_4,
                      "the oldest protocol that the contract supports; default 3"),
        CR_OPT_JSON(&json)};
    int code = cr_options_read(command, words, word, list, CR_COUNT_OF(list), &rest);
    if (code >= 0) return code;

    const bool is_default = project.protocol == 0;
    if (is_default) project.protocol = CR_PROTOCOL_3; /* scripts deploy to older chains */
    code = choose_folder(&project, rest.list[0]);
    if (code == CR_EXIT_OK) code = choose_template(&project, example, language);
    if (code == CR_EXIT_OK) code = write_project(&project);
    if (code != CR_EXIT_OK) return code;
    if (json) {
        cr_cli_print_json(json_pack(
            "{s:o,s:s,s:s}", "folder",
            cr_json_bytes((const uint8_t *)project.folder, strlen(project.folder)), "example",
            project.template->example, "language", project.template->language));
    } else {
        printf("made %s from the example %s, in %s\nbuild and test it: make -C %s test\n",
               project.folder, project.template->example, project.template->language,
               cr_shell_word(project.folder, (char[CR_SHELL_WORD_BYTES]){0}));
    }
    if (is_default) warn_of_default_protocol(&project);
    return CR_EXIT_OK;
}

const struct cr_command cr_contract_new_commands[] = {
    {"contract new", "NAME", run_new, "Create a folder with a contract, its kit and its tests",
     "  $ creto contract new escrow --protocol 4 && make -C escrow test\n"
     "  $ creto contract new points --example token --protocol 4\n\n"
     "  Give --protocol 4 if your chain runs it, as new chains do. Only then does the\n"
     "  contract recognise all other contracts, and leave pauses out of deadlines.\n"
     "  Without the option, the command warns unless your network runs an older protocol.\n\n"
     "  The examples are\n"
     "  " EXAMPLES ".\n",
     NULL},
    {0},
};
