/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/contract/script.h"

#include <string.h>

#include "json/parse.h"

#define WITH(option) (1U << CR_SCRIPT_##option)

static const char *const option_names[CR_SCRIPT_OPTIONS] = {
    [CR_SCRIPT_BALANCE] = "--balance",     [CR_SCRIPT_ORGANISATION] = "--organisation",
    [CR_SCRIPT_THRESHOLD] = "--threshold", [CR_SCRIPT_PAY] = "--pay",
    [CR_SCRIPT_FUEL] = "--fuel",           [CR_SCRIPT_OWNER] = "--owner",
    [CR_SCRIPT_NOTICE] = "--notice",       [CR_SCRIPT_CODE] = "--code",
    [CR_SCRIPT_FREEZE] = "--freeze"};

struct form {
    const char *keyword; /* NULL: the end */
    enum cr_statement_kind kind;
    uint32_t least, most; /* words */
    const char *usage;
    uint32_t options;
    bool has_sender;
};

#define FORM(word, its_kind, min, max, ...)                                                        \
    {                                                                                              \
        .keyword = (word), .kind = (its_kind), .least = (min), .most = (max), .usage = __VA_ARGS__ \
    }

static const struct form statements[] = {
    FORM("account", CR_STATEMENT_ACCOUNT, 1, 1, "account NAME [--balance N] [--organisation NAME]",
         .options = WITH(BALANCE) | WITH(ORGANISATION)),
    FORM("organisation", CR_STATEMENT_ORGANISATION, 1, 1, "organisation NAME [--balance N]",
         .options = WITH(BALANCE)),
    FORM("group", CR_STATEMENT_GROUP, 2, CR_STATEMENT_WORDS_MAX,
         "group NAME MEMBER[:WEIGHT]... [--threshold N] [--balance N]",
         .options = WITH(THRESHOLD) | WITH(BALANCE)),
    FORM("import", CR_STATEMENT_IMPORT, 2, 2, "import NAME CONTRACT|ACCOUNT"),
    FORM("wait", CR_STATEMENT_WAIT, 1, 1, "wait TIME"),
    FORM("pause", CR_STATEMENT_PAUSE, 1, 1, "pause TIME"),
    FORM("put", CR_STATEMENT_PUT, 2, 2, "SENDER: put KEY VALUE", .has_sender = true),
    FORM("deploy", CR_STATEMENT_DEPLOY, 2, 3,
         "SENDER: deploy NAME FILE [INPUT] [--pay N] [--owner NAME] [--notice TIME] [--fuel N]",
         .options = WITH(PAY) | WITH(OWNER) | WITH(NOTICE) | WITH(FUEL), .has_sender = true),
    FORM("call", CR_STATEMENT_CALL, 2, 3,
         "SENDER: call CONTRACT FUNCTION [INPUT] [--pay N] [--fuel N]",
         .options = WITH(PAY) | WITH(FUEL), .has_sender = true),
    FORM("upgrade", CR_STATEMENT_UPGRADE, 1, 2,
         "SENDER: upgrade CONTRACT [INPUT] [--code FILE] [--owner NAME] [--notice TIME] [--freeze] "
         "[--fuel N]",
         .options = WITH(CODE) | WITH(OWNER) | WITH(NOTICE) | WITH(FREEZE) | WITH(FUEL),
         .has_sender = true),
    FORM("query", CR_STATEMENT_QUERY, 2, 3, "query CONTRACT FUNCTION [INPUT]"),
    {0},
};

static const struct form expectations[] = {
    FORM("result", CR_EXPECT_RESULT, 1, 1, "expect result RESULT"),
    FORM("message", CR_EXPECT_MESSAGE, 1, 1, "expect message VALUE"),
    FORM("trap", CR_EXPECT_TRAP, 1, 1, "expect trap REASON"),
    FORM("output", CR_EXPECT_OUTPUT, 1, 1, "expect output VALUE"),
    FORM("event", CR_EXPECT_EVENT, 1, 2, "expect event NAME [VALUE]"),
    FORM("no-event", CR_EXPECT_NO_EVENT, 1, 1, "expect no-event NAME"),
    FORM("log", CR_EXPECT_LOG, 1, 1, "expect log VALUE"),
    FORM("fuel", CR_EXPECT_FUEL, 1, 1, "expect fuel MOST"),
    FORM("record", CR_EXPECT_RECORD, 3, 3, "expect record CONTRACT KEY VALUE"),
    FORM("no-record", CR_EXPECT_NO_RECORD, 2, 2, "expect no-record CONTRACT KEY"),
    FORM("balance", CR_EXPECT_BALANCE, 2, 2, "expect balance NAME N"),
    {0},
};

/* ---- words ---- */

bool cr_script_word_is(struct cr_script_word word, const char *text)
{
    return word.text != NULL && word.count == strlen(text) &&
           memcmp(word.text, text, word.count) == 0;
}

struct cr_script_word cr_script_split(struct cr_script_word *word, char mark)
{
    const char *found = memchr(word->text, mark, word->count);
    if (found == NULL) return (struct cr_script_word){0};
    const size_t count = word->count;
    word->count = (size_t)(found - word->text);
    return (struct cr_script_word){found + 1, count - word->count - 1, false};
}

static bool is_letter(char c)
{
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
}

static size_t name_bytes(const char *text, size_t count)
{
    size_t i = 0;
    while (i < count &&
           (is_letter(text[i]) || (text[i] >= '0' && text[i] <= '9') || text[i] == '_'))
        i++;
    return i;
}

bool cr_script_is_name(struct cr_script_word word)
{
    return word.count >= 1 && word.count <= 64 && is_letter(word.text[0]) &&
           name_bytes(word.text, word.count) == word.count;
}

/* What is left of a line. */
struct line {
    const char *text;
    size_t count, at;
    char *why;
};

static bool is_blank(char c)
{
    return c == ' ' || c == '\t';
}

/* The place behind the bracket that closes the one at `at`; 0 if there is none. */
static size_t skip_json(const struct line *line)
{
    size_t depth = 0;
    for (size_t at = line->at; at < line->count;) {
        const char c = line->text[at];
        at = c == '"' ? cr_json_skip_string(line->text, line->count, at) : at + 1;
        if (c == '{' || c == '[') depth++;
        if ((c == '}' || c == ']') && --depth == 0) return at;
    }
    return 0;
}

/* False: a mistake. At the end of the line the word is missing. */
static bool read_word(struct line *line, struct cr_script_word *out)
{
    *out = (struct cr_script_word){0};
    while (line->at < line->count && is_blank(line->text[line->at]))
        line->at++;
    if (line->at == line->count || line->text[line->at] == '#') return true;
    const char *first = line->text + line->at;
    size_t end = line->at;
    if (*first == '"' || *first == '\'') {
        const char *last = memchr(first + 1, *first, line->count - line->at - 1);
        if (last == NULL) return cr_json_refuse(line->why, "the closing %c is missing", *first);
        *out = (struct cr_script_word){first + 1, (size_t)(last - first) - 1, true};
        end += out->count + 2;
    } else if (*first == '{' || *first == '[') {
        end = skip_json(line);
        if (end == 0)
            return cr_json_refuse(line->why, "the JSON does not end in this line. To send invalid "
                                             "JSON, put it between single quotes");
        *out = (struct cr_script_word){first, end - line->at, true};
    } else {
        while (end < line->count && !is_blank(line->text[end]))
            end++;
        *out = (struct cr_script_word){first, end - line->at, false};
    }
    line->at = end;
    return end == line->count || is_blank(line->text[end]) ||
           cr_json_refuse(
               line->why,
               "expected a space after %.*s. Quotes have no escapes: a text with \" goes "
               "between single quotes",
               (int)cr_min((size_t)(line->text + end - first), 80), first);
}

/* ---- statements ---- */

static const struct form *read_form(struct line *line, struct cr_script_word word)
{
    const bool is_expect = cr_script_word_is(word, "expect");
    if (is_expect && !read_word(line, &word)) return NULL;
    char known[CR_JSON_WHY_BYTES] = "";
    for (const struct form *form = is_expect ? expectations : statements; form->keyword; form++) {
        if (cr_script_word_is(word, form->keyword)) return form;
        const size_t count = strlen(known);
        (void)snprintf(known + count, sizeof known - count, ", %s", form->keyword);
    }
    if (word.text == NULL) word.text = "";
    (void)cr_json_refuse(line->why, "unknown %s \"%.*s\"; there are %s%s",
                         is_expect ? "expectation" : "statement", CR_SCRIPT_WORD(word), known + 2,
                         is_expect ? "" : ", expect");
    return NULL;
}

static bool read_option(struct line *line, const struct form *form, struct cr_script_word word,
                        struct cr_statement *out)
{
    struct cr_script_word name = word;
    const struct cr_script_word attached = cr_script_split(&name, '=');
    uint32_t option = 0;
    while (option < CR_SCRIPT_OPTIONS && !cr_script_word_is(name, option_names[option]))
        option++;
    if ((form->options & 1U << option) == 0 ||
        (option == CR_SCRIPT_FREEZE && attached.text != NULL))
        return cr_json_refuse(line->why, "unknown option %.*s; write: %s", CR_SCRIPT_WORD(word),
                              form->usage);
    struct cr_script_word *value = &out->options[option];
    if (value->text != NULL)
        return cr_json_refuse(line->why, "%s is given twice", option_names[option]);
    if (option == CR_SCRIPT_FREEZE)
        *value = word;
    else if (attached.text != NULL)
        *value = attached;
    else if (!read_word(line, value))
        return false;
    return value->text != NULL ||
           cr_json_refuse(line->why, "%s needs a value", option_names[option]);
}

static bool read_arguments(struct line *line, const struct form *form, struct cr_statement *out)
{
    for (;;) {
        struct cr_script_word word;
        if (!read_word(line, &word)) return false;
        if (word.text == NULL) break;
        if (!word.is_quoted && word.count > 2 && memcmp(word.text, "--", 2) == 0) {
            if (!read_option(line, form, word, out)) return false;
        } else if (out->words_count == form->most) {
            return cr_json_refuse(
                line->why, "unexpected word %.*s; a value with spaces needs quotes. Write: %s",
                CR_SCRIPT_WORD(word), form->usage);
        } else {
            /* The head ends with the words that a statement must have. */
            if (out->words_count < form->least)
                out->head.count = (size_t)(line->text + line->at - out->head.text);
            out->words[out->words_count++] = word;
        }
    }
    return out->words_count >= form->least ||
           cr_json_refuse(line->why, "a word is missing; write: %s", form->usage);
}

static bool read_statement(struct line *line, struct cr_script_word word, struct cr_statement *out)
{
    *out = (struct cr_statement){.head = {.text = word.text}};
    if (!word.is_quoted && word.text[word.count - 1] == ':') {
        out->sender = (struct cr_script_word){word.text, word.count - 1, false};
        if (!read_word(line, &word)) return false;
    }
    const struct form *form = read_form(line, word);
    if (form == NULL) return false;
    if (form->has_sender != (out->sender.text != NULL))
        return cr_json_refuse(line->why, "this statement %s sender; write: %s",
                              form->has_sender ? "needs a" : "has no", form->usage);
    out->kind = form->kind;
    return read_arguments(line, form, out);
}

bool cr_script_next(struct cr_script *script, struct cr_statement *out)
{
    while (script->at < script->count) {
        const char *first = script->text + script->at;
        const char *end = memchr(first, '\n', script->count - script->at);
        struct line line = {first, end ? (size_t)(end - first) : script->count - script->at, 0,
                            script->why};
        script->at += line.count + (end != NULL);
        script->line++;
        if (memchr(first, 0, line.count) != NULL)
            return cr_json_refuse(script->why, "a zero byte: this is not the text of a script");
        struct cr_script_word word;
        if (!read_word(&line, &word)) return false;
        if (word.text != NULL) return read_statement(&line, word, out);
    }
    return false;
}

/* ---- values ---- */

/* Takes the name of the variable whose '$' is at `*at`. */
static bool read_variable(struct cr_script_word word, size_t *at, struct cr_script_word *name,
                          char why[CR_JSON_WHY_BYTES])
{
    const char *first = word.text + *at + 1;
    const size_t rest = word.count - *at - 1;
    const char *last = rest > 0 && *first == '{' ? memchr(first, '}', rest) : NULL;
    *name = last != NULL ? (struct cr_script_word){first + 1, (size_t)(last - first) - 1, false}
                         : (struct cr_script_word){first, name_bytes(first, rest), false};
    *at += 1 + name->count + (last != NULL ? 2 : 0);
    return name->count > 0 ||
           cr_json_refuse(why, "$ begins a variable, as in $alice or ${now+1d}; write $$ for a $");
}

static bool refuse_length(char why[CR_JSON_WHY_BYTES])
{
    return cr_json_refuse(why, "a value has at most %d bytes", CR_CALL_BYTES_MAX);
}

static bool decode_hex(struct cr_script_value *value, char why[CR_JSON_WHY_BYTES])
{
    uint8_t bytes[CR_CALL_BYTES_MAX];
    const size_t digits = value->count - 4;
    if (cr_hex_decode((const char *)value->bytes + 4, digits, bytes, digits / 2) != CR_OK)
        return cr_json_refuse(why, "hex: needs pairs of hexadecimal digits");
    value->count = digits / 2;
    memcpy(value->bytes, bytes, value->count);
    return true;
}

bool cr_script_expand(struct cr_script_word word, cr_script_lookup *lookup, void *context,
                      struct cr_script_value *out, char why[CR_JSON_WHY_BYTES])
{
    out->count = 0;
    for (size_t at = 0; at < word.count;) {
        char text[CR_SCRIPT_VARIABLE_BYTES] = {word.text[at]};
        struct cr_script_word name;
        if (text[0] != '$')
            at++;
        else if (at + 1 < word.count && word.text[at + 1] == '$')
            at += 2;
        else if (!read_variable(word, &at, &name, why) || !lookup(context, name, text, why))
            return false;
        const size_t count = strlen(text);
        if (count > sizeof out->bytes - out->count) return refuse_length(why);
        memcpy(out->bytes + out->count, text, count);
        out->count += count;
    }
    if (!word.is_quoted && word.count >= 4 && memcmp(word.text, "hex:", 4) == 0)
        return decode_hex(out, why);
    return out->count <= CR_CALL_BYTES_MAX || refuse_length(why);
}
