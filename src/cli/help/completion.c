/* SPDX-License-Identifier: Apache-2.0 */
/* creto completion. The scripts only pass the words to the program and show its answer: a line for
 * each candidate, with a tab before its meaning. Without candidates they complete file names. */
#include <string.h>

#include "cli/cli.h"
#include "cli/help/help.h"

static const char *const scripts[][2] = {
    {"bash", "_creto() {\n"
             "    mapfile -t COMPREPLY < <(\"${COMP_WORDS[0]}\" completion -- \\\n"
             "        \"${COMP_WORDS[@]:1:COMP_CWORD}\" 2>/dev/null | cut -f 1)\n"
             "}\n"
             "complete -o default -F _creto creto\n"},
    {"zsh", "#compdef creto\n"
            "_creto() {\n"
            "    local -a found\n"
            "    found=(${(f)\"$(\"$words[1]\" completion -- \"${(@)words[2,CURRENT]}\" "
            "2>/dev/null)\"})\n"
            "    found=(\"${(@)found/$'\\t'/:}\")\n"
            "    if [[ -n $found ]]; then _describe creto found; else _files; fi\n"
            "}\n"
            "if [[ $funcstack[1] == _creto ]]; then _creto \"$@\"; else compdef _creto creto; "
            "fi\n"},
    {"fish", "function __creto_complete\n"
             "    set -l words (commandline -opc)\n"
             "    set -l last (commandline -ct)\n"
             "    $words[1] completion -- $words[2..-1] \"$last\" 2>/dev/null\n"
             "    or __fish_complete_path \"$last\"\n"
             "end\n"
             "complete -c creto -f -a '(__creto_complete)'\n"},
};

struct search {
    const char *typed; /* the beginning of the word */
    uint32_t found;
};

static void offer(struct search *search, const char *word, const char *meaning)
{
    if (word == NULL || strncmp(word, search->typed, strlen(search->typed)) != 0) return;
    printf("%s\t%s\n", word, meaning);
    search->found++;
}

static void offer_options(const struct cr_command *command, const struct cr_option *list,
                          size_t count, void *context)
{
    char word[CR_OPTION_FORM_BYTES];
    for (size_t i = 0; i < count; i++) {
        (void)snprintf(word, sizeof word, "--%s", list[i].name);
        offer(context, word, list[i].meaning);
    }
    offer(context, "--help", command->meaning);
}

/* `word`: the complete ones before that which is being typed. */
static void complete(struct search *search, int words, char **word)
{
    const struct cr_command *command = words > 1 ? cr_command_find(word[0], word[1]) : NULL;
    if (words == 0) {
        for (const struct cr_subject *subject = cr_subjects; subject->word != NULL; subject++)
            offer(search, subject->word, cr_subject_meaning(subject));
    } else if (search->typed[0] == '-') {
        if (command == NULL) command = cr_command_find(word[0], NULL);
        if (command != NULL) cr_options_of(command, offer_options, search);
    } else if (words == 1) {
        for (size_t i = 0; (command = cr_command_at(i)) != NULL; i++)
            offer(search, cr_command_verb(command, word[0]), command->meaning);
    }
}

static int list_candidates(int words, char **word)
{
    struct search search = {.typed = word[words - 1]};
    const int skipped = words > 1 && strcmp(word[0], "help") == 0;
    complete(&search, words - 1 - skipped, word + skipped);
    if (words == 1) {
        offer(&search, "help", "Explain a command");
        offer(&search, "completion", "Print the shell completion script");
    }
    if (words == 2 && skipped) offer(&search, "options", "What all commands share");
    for (size_t i = 0; i < CR_COUNT_OF(scripts); i++)
        if (words == 2 && strcmp(word[0], "completion") == 0) offer(&search, scripts[i][0], "");
    return search.found > 0 ? CR_EXIT_OK : CR_EXIT_NOT_FOUND;
}

int cr_completion(int words, char **word)
{
    static const struct cr_command command = {
        .name = "completion",
        .words = "bash|zsh|fish",
        .meaning = "Print a shell completion script for commands and options",
        .example = "  $ source <(creto completion bash)\n\n'make install' installs all three.\n"};
    static struct cr_words shell;
    if (words > 1 && strcmp(word[0], "--") == 0) return list_candidates(words - 1, word + 1);
    const int code = cr_options_read(&command, words, word, NULL, 0, &shell);
    if (code >= 0) return code;
    for (size_t i = 0; i < CR_COUNT_OF(scripts); i++) {
        if (strcmp(shell.list[0], scripts[i][0]) != 0) continue;
        fputs(scripts[i][1], stdout);
        return CR_EXIT_OK;
    }
    return cr_cli_fail(CR_EXIT_USAGE, "'%s' is none of bash, zsh, fish", shell.list[0]);
}
