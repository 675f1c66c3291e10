/* SPDX-License-Identifier: Apache-2.0 */
/* options.h: reads the command line by a table, from which help, manual pages and completion are
 * made, too. Options are --name VALUE, --name=VALUE or -n VALUE. "--" ends the options; "-" is a
 * normal word.
 *
 * Nothing that a user has typed is dropped in silence. A row says what a repetition means, and with
 * which other options it has no effect. */
#ifndef CR_CLI_OPTIONS_H
#define CR_CLI_OPTIONS_H

#include "base/base.h"

/* A row in the table at the end of the file that has the command. */
struct cr_command {
    const char *name;  /* "tx submit" */
    const char *words; /* that are no options; this sets their number: "NAME [FILE]", "FILE..." */
    /* Gets the words after the name and returns the exit code. It calls cr_options_read before it
     * does anything else. */
    int (*run)(const struct cr_command *command, int words, char **word);
    const char *meaning; /* one line */
    const char *example; /* lines with prompts; after an empty line, notes */
    const char *alias;   /* another name that works, or NULL */
};

enum cr_option_kind {
    CR_OPTION_SWITCH = 1,
    CR_OPTION_TEXT,
    CR_OPTION_NUMBER,
    CR_OPTION_LIST, /* may be repeated */
    CR_OPTION_WORD, /* not shown: a released way to give the last word, as in --amount N */
};

/* What it means if an option is given again. A condition must not have the default. */
enum cr_option_repeat {
    CR_REPEAT_DEFAULT = 0, /* a list grows; else the last value counts, with a warning */
    CR_REPEAT_EACH,        /* a list of conditions: it gets each value once, and no empty one */
    CR_REPEAT_SAME,        /* a condition with one value: a different one is refused */
    CR_REPEAT_LOWEST,      /* an upper bound */
    CR_REPEAT_HIGHEST,     /* a lower bound */
};

/* Options that many commands share are explained once, by `creto help options`. */
enum cr_option_group { CR_OPTIONS_OWN = 0, CR_OPTIONS_NODES, CR_OPTIONS_SIGNING };

enum { CR_WORDS_MAX = 1280 };

struct cr_words {
    uint32_t count;
    const char *list[CR_WORDS_MAX]; /* borrowed from argv */
};

struct cr_option {
    const char *name;  /* "home" */
    const char *alias; /* not shown, or NULL */
    char letter;       /* 'n', or 0 */
    enum cr_option_kind kind;
    enum cr_option_group group;
    const char *value;   /* "DIR"; NULL for a switch */
    const char *meaning; /* one line */
    union {              /* unchanged if the option is missing */
        bool *on;        /* of a switch, and of CR_OPTION_WORD */
        const char **text;
        uint64_t *number;
        struct cr_words *list;
    } out;
    uint64_t least, most; /* of a number, or of each item of a list if `most` is not 0 */
    uint64_t unit_us;     /* of a number that is a time, which may be written as "10m"; else 0 */
    enum cr_option_repeat repeat;
    /* These name alternatives, as in "dry-run wait=none api+key", or are NULL. A plus joins options
     * that must all be given. Commands share rows, so a name that the table lacks is skipped. */
    const char *needs;         /* it has no effect without one of these; "": it never has one */
    const char *overridden_by; /* it has no effect with one of these */
};

/* Each macro ends with the meaning. Members such as `.letter = 'n'` may follow it. */
#define CR_OPT_SWITCH(n, to, ...)                                                     \
    {                                                                                 \
        .name = (n), .kind = CR_OPTION_SWITCH, .out.on = (to), .meaning = __VA_ARGS__ \
    }
#define CR_OPT_TEXT(n, v, to, ...)                                           \
    {                                                                        \
        .name = (n), .kind = CR_OPTION_TEXT, .value = (v), .out.text = (to), \
        .meaning = __VA_ARGS__                                               \
    }
#define CR_OPT_LIST(n, v, to, ...)                                           \
    {                                                                        \
        .name = (n), .kind = CR_OPTION_LIST, .value = (v), .out.list = (to), \
        .meaning = __VA_ARGS__                                               \
    }
#define CR_OPT_NUMBER(n, v, to, min, max, ...)                                                   \
    {                                                                                            \
        .name = (n), .kind = CR_OPTION_NUMBER, .value = (v), .out.number = (to), .least = (min), \
        .most = (max), .meaning = __VA_ARGS__                                                    \
    }
#define CR_OPT_SECONDS(n, to, min, max, ...) \
    CR_OPT_NUMBER(n, "TIME", to, min, max, __VA_ARGS__, .unit_us = 1000000)
#define CR_OPT_WORD(n, given)                                                \
    {                                                                        \
        .name = (n), .kind = CR_OPTION_WORD, .value = "N", .out.on = (given) \
    }
#define CR_OPT_JSON(to) CR_OPT_SWITCH("json", to, "print JSON")

/* -1: go on. Else the exit code: it has printed --help or a failure. Of two options with one name
 * the first counts. `out` may be NULL if the command takes no words. */
int cr_options_read(const struct cr_command *command, int words, char **word,
                    const struct cr_option *list, size_t count, struct cr_words *out);

/* For what no table can know: warns "--NAME has no effect REASON", once, of each of `names` that
 * was given. Spaces separate the names. */
void cr_options_warn_unused(const char *names, const char *reason);

/* Whether --NAME is among the words. For an option that decides which others there are. */
static inline bool cr_options_have(int words, char **word, const char *name)
{
    for (int i = 0; i < words && strcmp(word[i], "--") != 0; i++) {
        if (strncmp(word[i], "--", 2) == 0 && strcspn(word[i] + 2, "=") == strlen(name) &&
            strncmp(word[i] + 2, name, strlen(name)) == 0)
            return true;
    }
    return false;
}

/* Calls `visit` with the options of a command that users are to see. The command does nothing. */
typedef void cr_options_visit(const struct cr_command *command, const struct cr_option *list,
                              size_t count, void *context);
void cr_options_of(const struct cr_command *command, cr_options_visit *visit, void *context);

/* The --help of a command, to stdout. */
void cr_options_print_help(const struct cr_command *command, const struct cr_option *list,
                           size_t count, void *context);
/* "-n, --nodes N". Returns `out`. */
enum { CR_OPTION_FORM_BYTES = 48 };
const char *cr_option_form(const struct cr_option *option, char out[CR_OPTION_FORM_BYTES]);
/* The last value that the user has given to an option of the command, or NULL. */
const char *cr_options_last(const char *name);

#endif
