/* SPDX-License-Identifier: Apache-2.0 */
/* script.h: reads the scripts of `creto contract test` (contracts/kits/contract-tests.md).
 *
 *   statement = [SENDER ":"] keywords word... ["--" option [word]]...
 *
 * It checks the form of a statement, and knows nothing of what its names stand for. */
#ifndef CR_CLI_CONTRACT_SCRIPT_H
#define CR_CLI_CONTRACT_SCRIPT_H

#include "json/value.h"

enum cr_statement_kind {
    CR_STATEMENT_ACCOUNT,
    CR_STATEMENT_ORGANISATION,
    CR_STATEMENT_GROUP,
    CR_STATEMENT_IMPORT,
    CR_STATEMENT_WAIT,
    CR_STATEMENT_PAUSE,
    CR_STATEMENT_PUT,
    CR_STATEMENT_DEPLOY,
    CR_STATEMENT_CALL,
    CR_STATEMENT_UPGRADE,
    CR_STATEMENT_QUERY,
    CR_EXPECT_RESULT, /* the first expectation */
    CR_EXPECT_MESSAGE,
    CR_EXPECT_TRAP,
    CR_EXPECT_OUTPUT,
    CR_EXPECT_EVENT,
    CR_EXPECT_NO_EVENT,
    CR_EXPECT_LOG,
    CR_EXPECT_FUEL,
    CR_EXPECT_RECORD,
    CR_EXPECT_NO_RECORD,
    CR_EXPECT_BALANCE,
};

enum cr_script_option {
    CR_SCRIPT_BALANCE,
    CR_SCRIPT_ORGANISATION,
    CR_SCRIPT_THRESHOLD,
    CR_SCRIPT_PAY,
    CR_SCRIPT_FUEL,
    CR_SCRIPT_OWNER,
    CR_SCRIPT_NOTICE,
    CR_SCRIPT_CODE,
    CR_SCRIPT_FREEZE, /* it has no value */
    CR_SCRIPT_OPTIONS,
};

enum { CR_STATEMENT_WORDS_MAX = 65 }; /* a group and its members */

/* A view of the script, without quotes. `text` is NULL if the word is missing. */
struct cr_script_word {
    const char *text;
    size_t count;
    bool is_quoted;
};

/* For "%.*s". A long word is cut. */
#define CR_SCRIPT_WORD(word) (int)cr_min((word).count, 80), (word).text

struct cr_statement {
    enum cr_statement_kind kind;
    struct cr_script_word sender;
    struct cr_script_word head; /* the beginning of its line, to show it */
    uint32_t words_count;       /* after the keywords */
    struct cr_script_word words[CR_STATEMENT_WORDS_MAX];
    struct cr_script_word options[CR_SCRIPT_OPTIONS];
};

/* Begins with only `text` and `count`. The text is in its plain form (base/text.h). */
struct cr_script {
    const char *text;
    size_t count, at;
    uint32_t line;               /* of the last statement or mistake, from 1 */
    char why[CR_JSON_WHY_BYTES]; /* empty unless there is a mistake */
};

/* False: the script has ended, or `why` names a mistake. */
bool cr_script_next(struct cr_script *script, struct cr_statement *out);

bool cr_script_word_is(struct cr_script_word word, const char *text);
/* Ends the word before its first `mark`, and returns the rest, which is missing without a mark. */
struct cr_script_word cr_script_split(struct cr_script_word *word, char mark);
/* 1 to 64 letters, digits and '_', of which the first is a letter. */
bool cr_script_is_name(struct cr_script_word word);

enum { CR_SCRIPT_VARIABLE_BYTES = 2 * CR_HASH_BYTES + 1 };

/* Writes the text for $NAME or ${NAME}. False: it has written `why`. */
typedef bool cr_script_lookup(void *context, struct cr_script_word name,
                              char out[CR_SCRIPT_VARIABLE_BYTES], char why[CR_JSON_WHY_BYTES]);

struct cr_script_value {
    size_t count;
    uint8_t bytes[2 * CR_CALL_BYTES_MAX + 4]; /* it first holds the text, perhaps "hex:..." */
};

/* The bytes that a word stands for: its variables are replaced, and "hex:" is decoded. They are at
 * most CR_CALL_BYTES_MAX. A missing word has none. */
bool cr_script_expand(struct cr_script_word word, cr_script_lookup *lookup, void *context,
                      struct cr_script_value *out, char why[CR_JSON_WHY_BYTES]);

#endif
