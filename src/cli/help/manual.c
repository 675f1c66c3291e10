/* SPDX-License-Identifier: Apache-2.0 */
/* manual.c: writes the reference of the commands as plain text, Markdown or a manual page. */
#include <string.h>

#include "cli/help/help.h"

struct page {
    enum cr_manual_format format;
    FILE *out;
    enum cr_option_group group; /* that is being listed */
};

static const char *const environment[][2] = {
    {"CRETO_CONTEXT", "the context or network file, unless you give --context, --api or --home"},
    {"CRETO_API", "the nodes to ask, unless you give --api or --home"},
    {"CRETO_TOKEN_FILE", "the token file, unless you give --token-file"},
    {"CRETO_CA_FILE", "the nodes' CA certificates, unless you give --ca-file"},
    {"CRETO_CERT_FILE", "the client certificate with its key, unless you give --cert-file"},
    {"CRETO_KEY", "the signing key file, unless you give --key"},
    {"CRETO_NODE_HOME", "the node's home folder, unless you give --home"},
    {"XDG_DATA_HOME",
     "contains creto/node, localnet, contexts and pending; default ~/.local/share"},
    {0},
};

static const char *const forms[][2] = {
    {"ACCOUNT", "an id, a key file, the JSON output of 'key show' or 'group id', or 'validators'"},
    {"CONTEXT", "a stored context or a network file; its account names also work as ACCOUNT"},
    {"AMOUNT", "a number with exactly token_decimals decimals; with 2, 10.50 is 1050 units"},
    {"TIME", "such as 500ms, 45s, 10m, 1h30m or 7d; also for settings that end in _ms or _us"},
    {0},
};

static const char *const repetitions[][2] = {
    {"a condition", "each --if-value, --if-version, --if-linked and --once must hold"},
    {"a bound", "the strictest --linked-age or --since applies"},
    {"a single fact", "options such as --code and --effects refuse a second, different value"},
    {"a list", "options such as --member and --reader add each value"},
    {"any other", "the last value applies, with a warning; an option without effect also warns"},
    {0},
};

static const char *const exit_codes[][2] = {
    {"0", "the command succeeded"},
    {"1", "the command failed"},
    {"2", "the command line or the configuration is wrong"},
    {"3", "the requested item was not found"},
    {"4", "a verification failed"},
    {"5", "the outcome is unknown; running the same command again is safe"},
    {"6", "permission was denied"},
    {"7", "the item already exists or is in use, or a condition of put, delete or transfer is not "
          "met"},
    {"8", "the node has halted for safety"},
    {"9", "creto start: an epoch uses a protocol that this version does not support"},
    {"74", "creto start: the disk has failed"},
    {"77", "creto start: another process signs with this validator's key"},
    {0},
};

const char *cr_subject_meaning(const struct cr_subject *subject)
{
    return subject->meaning ? subject->meaning : cr_command_find(subject->word, NULL)->meaning;
}

/* ---- the parts of a page ---- */

static void put_text(const struct page *page, const char *text)
{
    for (const char *at = text; *at != 0; at++) {
        const bool begins_line = at == text || at[-1] == '\n';
        if (page->format == CR_MANUAL_MARKDOWN && *at == '|') fputc('\\', page->out);
        if (page->format != CR_MANUAL_MAN || strchr("\\-'.", *at) == NULL)
            fputc(*at, page->out);
        else if (*at == '.')
            fputs(begins_line ? "\\&." : ".", page->out);
        else
            fputs(*at == '\\' ? "\\e" : *at == '-' ? "\\-" : "\\(aq", page->out);
    }
}

static void put_heading(const struct page *page, const char *text)
{
    static const char *const before[] = {"", "\n## ", ".SH "};
    fprintf(page->out, "%s%s\n", before[page->format], text);
}

static void begin_list(const struct page *page, const char *column)
{
    if (page->format == CR_MANUAL_MARKDOWN)
        fprintf(page->out, "\n| %s | meaning |\n|---|---|\n", column);
}

static void put_item(const struct page *page, const char *term, const char *meaning)
{
    const bool is_man = page->format == CR_MANUAL_MAN;
    if (page->format == CR_MANUAL_TEXT) {
        fprintf(page->out, "  %-18s %s\n", term, meaning);
        return;
    }
    fputs(is_man ? ".TP\n\\fB" : "| `", page->out);
    put_text(page, term);
    fputs(is_man ? "\\fR\n" : "` | ", page->out);
    put_text(page, meaning);
    fputs(is_man ? "\n" : " |\n", page->out);
}

static void put_table(const struct page *page, const char *heading, const char *column,
                      const char *const rows[][2])
{
    if (page->format == CR_MANUAL_TEXT) fputc('\n', page->out);
    put_heading(page, heading);
    begin_list(page, column);
    for (size_t i = 0; rows[i][0] != NULL; i++)
        put_item(page, rows[i][0], rows[i][1]);
}

static void put_options(const struct cr_command *command, const struct cr_option *list,
                        size_t count, void *context)
{
    const struct page *page = context;
    char form[CR_OPTION_FORM_BYTES];
    (void)command;
    for (size_t i = 0, listed = 0; i < count; i++) {
        if (list[i].group != page->group) continue;
        if (listed++ == 0) begin_list(page, "option");
        put_item(page, cr_option_form(&list[i], form), list[i].meaning);
    }
}

static void put_command(const struct cr_command *command, const struct cr_option *list,
                        size_t count, void *context)
{
    static const char *const shared[] = {"", "\nIt asks a node.", "\nIt signs a transaction."};
    const struct page *page = context;
    enum cr_option_group most = CR_OPTIONS_OWN;
    for (size_t i = 0; i < count; i++)
        if (list[i].group > most) most = list[i].group;
    const char *space = command->words[0] != 0 ? " " : "";
    if (page->format == CR_MANUAL_MARKDOWN) {
        fprintf(page->out, "\n### creto %s\n\n`creto %s%s%s`\n\n%s.%s\n", command->name,
                command->name, space, command->words, command->meaning, shared[most]);
        put_options(command, list, count, context);
        fprintf(page->out, "\n```\n%s```\n", command->example);
        return;
    }
    fprintf(page->out, ".SS creto %s%s", command->name, space);
    put_text(page, command->words);
    fputc('\n', page->out);
    put_text(page, command->meaning);
    fprintf(page->out, ".%s\n", shared[most]);
    put_options(command, list, count, context);
    fputs(".PP\n.EX\n", page->out);
    put_text(page, command->example);
    fputs(".EE\n", page->out);
}

static void put_commands(struct page *page, const struct cr_subject *subject)
{
    const size_t count = strlen(subject->word);
    const struct cr_command *command;
    for (size_t i = 0; (command = cr_command_at(i)) != NULL; i++) {
        if (strcspn(command->name, " ") == count && !memcmp(command->name, subject->word, count))
            cr_options_of(command, put_command, page);
    }
}

/* ---- pages ---- */

void cr_manual_shared(enum cr_manual_format format, FILE *out)
{
    const struct cr_command *submit = cr_command_find("tx", "submit"); /* has them all */
    struct page page = {.format = format, .out = out, .group = CR_OPTIONS_NODES};
    put_heading(&page, "Options of commands that ask a node or sign");
    cr_options_of(submit, put_options, &page);
    if (format == CR_MANUAL_TEXT) fputc('\n', out);
    page.group = CR_OPTIONS_SIGNING;
    put_heading(&page, "Options of commands that sign");
    cr_options_of(submit, put_options, &page);
    put_table(&page, "Repeated options", "option", repetitions);
    put_table(&page, "Environment", "variable", environment);
    put_table(&page, "Words", "word", forms);
    put_table(&page, "Exit codes", "code", exit_codes);
}

void cr_manual_markdown(FILE *out)
{
    struct page page = {.format = CR_MANUAL_MARKDOWN, .out = out};
    fputs(
        "# Commands\n\n"
        "Every command of `creto`, as `creto help` and `man creto` show it. Data goes to standard "
        "output, and messages\n"
        "to standard error. `--json` prints one object, also after a failure; long lists print one "
        "object per line.\n"
        "Times are in UTC. `make golden` generates this page from the command tables in the "
        "source.\n",
        out);
    cr_manual_shared(page.format, out);
    for (const struct cr_subject *subject = cr_subjects; subject->word != NULL; subject++) {
        if (subject->job != NULL) put_heading(&page, subject->job);
        put_commands(&page, subject);
    }
}

void cr_manual_man(const struct cr_subject *subject, FILE *out)
{
    struct page page = {.format = CR_MANUAL_MAN, .out = out};
    const char *dash = subject != NULL ? "\\-" : "", *word = subject != NULL ? subject->word : "";
    fprintf(out, ".TH creto%s%s 1 \"\" \"Creto " CR_VERSION "\"\n.SH NAME\ncreto%s%s \\- ", dash,
            word, dash, word);
    if (subject != NULL) {
        put_text(&page, cr_subject_meaning(subject));
        fputs("\n.SH COMMANDS\n", out);
        put_commands(&page, subject);
        fputs(".SH SEE ALSO\n"
              ".BR creto (1)\n"
              "describes the shared options and the exit codes.\n",
              out);
        return;
    }
    fputs("a post-quantum, Byzantine fault tolerant, replicated ledger\n"
          ".SH SYNOPSIS\n.B creto\n.I COMMAND\n.RI [ options ]\n",
          out);
    for (subject = cr_subjects; subject->word != NULL; subject++) {
        char name[CR_OPTION_FORM_BYTES];
        (void)snprintf(name, sizeof name, "creto-%s(1)", subject->word);
        if (subject->job != NULL) put_heading(&page, subject->job);
        put_item(&page, name, cr_subject_meaning(subject));
    }
    cr_manual_shared(page.format, out);
    put_heading(&page, "SEE ALSO");
    put_item(&page, "creto help docs",
             "shows where the manual is. The searchable HTML version is "
             "share/doc/creto/html/index.html, under the same prefix as this binary.");
    put_item(&page, "creto help docs/guides/incidents.md",
             "prints a page that a message or an alert refers to.");
}
