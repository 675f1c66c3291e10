/* SPDX-License-Identifier: Apache-2.0 */
#include "json/tx_file.h"

#include <stdlib.h>
#include <string.h>

#include "json/members.h"
#include "json/parse.h"

size_t cr_tx_file_count(const struct cr_tx_file *file)
{
    return json_is_array(file->operations) ? json_array_size(file->operations) : 1;
}

const json_t *cr_tx_file_at(const struct cr_tx_file *file, size_t index)
{
    return json_is_array(file->operations) ? json_array_get(file->operations, index)
                                           : file->operations;
}

static bool is_named(const json_t *op, const char *name)
{
    const char *word = cr_json_word(json_object_get(op, "op"));
    return word != NULL && strcmp(word, name) == 0;
}

bool cr_tx_file_lacks_fuel(const json_t *op)
{
    return cr_json_op_has(op, CR_TRAIT_RUNS_CODE) && json_object_get(op, "fuel") == NULL;
}

static uint32_t flags_of(const struct cr_tx_file *file)
{
    return file->independent ? CR_TX_INDEPENDENT : 0;
}

static bool read_mode(const json_t *root, struct cr_tx_file *out, char *why)
{
    static const char *const members[] = {"mode", "operations", NULL};
    const json_t *mode = json_object_get(root, "mode");
    const char *name = mode == NULL ? "atomic" : cr_json_word(mode);
    const char *unknown = cr_json_find_unknown(root, members);
    out->independent = name != NULL && strcmp(name, "independent") == 0;
    if (name == NULL || (!out->independent && strcmp(name, "atomic") != 0))
        return cr_json_refuse(why, "\"mode\" must be \"atomic\" or \"independent\"");
    if (unknown != NULL)
        return cr_json_refuse(
            why, "\"%.48s\" is not known; only \"mode\" stands beside \"operations\"", unknown);
    return json_is_array(out->operations) || cr_json_refuse(why, "\"operations\" is not a list");
}

static bool refuse_count(const char *count, char *why)
{
    return cr_json_refuse(why, "%s operations; a transaction has 1 to %d", count, CR_OPS_MAX);
}

static bool read_root(const json_t *root, struct cr_tx_file *out, char *why)
{
    const json_t *inner = json_object_get(root, "operations");
    *out = (struct cr_tx_file){.operations = inner != NULL ? inner : root};
    if (inner != NULL && !read_mode(root, out, why)) return false;
    const size_t count = cr_tx_file_count(out);
    return (count > 0 && count <= CR_OPS_MAX) || refuse_count(count == 0 ? "no" : "too many", why);
}

enum cr_err cr_tx_file_read(const json_t *root, struct cr_tx_file *out,
                            struct cr_tx_file_failure *failure)
{
    struct cr_tx_file file;
    if (!read_root(root, &file, failure->text)) return CR_ERR_CONFIG;
    *out = file;
    return CR_OK;
}

static bool add_operation(const json_t *json, const struct cr_public_key *signer, uint32_t flags,
                          struct cr_tx_builder *builder, char *why)
{
    struct cr_json_op read __attribute__((uninitialized));
    if (!cr_op_json_read(json, signer, flags, &read, why)) return false;
    cr_tx_add(builder, &read.op);
    if (builder->fuel > CR_FUEL_MAX)
        return cr_json_refuse(why, "here the operations declare more than %d fuel", CR_FUEL_MAX);
    return builder->err != CR_ERR_TOO_BIG ||
           cr_json_refuse(why, "here the transaction exceeds %d KiB; split it into several",
                          CR_TX_BYTES_MAX / 1024);
}

enum cr_err cr_tx_file_add(const struct cr_tx_file *file, const struct cr_public_key *signer,
                           struct cr_tx_builder *builder, struct cr_tx_file_failure *failure)
{
    char why[CR_JSON_WHY_BYTES];
    for (size_t i = 0; i < cr_tx_file_count(file); i++) {
        if (add_operation(cr_tx_file_at(file, i), signer, flags_of(file), builder, why)) continue;
        (void)cr_json_refuse(failure->text, "operation %zu: %s", i, why);
        return CR_ERR_CONFIG;
    }
    return CR_OK;
}

static bool have_same(const json_t *a, const json_t *b, const char *member)
{
    return json_equal(json_object_get(a, member), json_object_get(b, member));
}

bool cr_tx_file_find_overwritten(const struct cr_tx_file *file, size_t *first, size_t *second)
{
    const json_t *list = file->operations;
    json_t *last = json_object(); /* for each key, the place of the last operation with it */
    bool is_found = false;
    for (size_t i = 0; i < json_array_size(list) && !is_found; i++) {
        const json_t *later = json_array_get(list, i), *key = json_object_get(later, "key");
        const json_t *text = json_is_string(key) ? key : json_object_get(key, "hex");
        if (!json_is_string(text)) continue;
        const char *name = json_string_value(text);
        const json_t *place = json_object_getn(last, name, json_string_length(text));
        *first = (size_t)json_integer_value(place);
        *second = i;
        const json_t *earlier = place ? json_array_get(list, *first) : NULL;
        is_found = is_named(earlier, "put") && is_named(later, "put") &&
                   have_same(earlier, later, "key") && !have_same(earlier, later, "value");
        json_object_setn_new_nocheck(last, name, json_string_length(text),
                                     json_integer((json_int_t)i));
    }
    json_decref(last);
    return is_found;
}

/* ---- values that are JSON ----
 * They become text before jansson reads them. It would turn 10.50 into 10.5, and 0.1 into
 * 0.10000000000000001. The functions of this part take valid JSON. */

/* The place after the object, list or number that begins at `at`. */
static size_t skip_value(const char *text, size_t count, size_t at)
{
    size_t depth = 0;
    if (text[at] != '{' && text[at] != '[') return at + strspn(text + at, "0123456789+-.eE");
    do {
        const char c = text[at];
        depth += c == '{' || c == '[';
        depth -= c == '}' || c == ']';
        at = c == '"' ? cr_json_skip_string(text, count, at) : at + 1;
    } while (depth > 0 && at < count);
    return at;
}

static bool is_hex_form(const char *text, size_t count)
{
    json_t *json = text[0] == '{' ? json_loadb(text, count, JSON_ALLOW_NUL, NULL) : NULL;
    const bool is_hex = json_object_size(json) == 1 && json_object_get(json, "hex") != NULL;
    json_decref(json);
    return is_hex;
}

/* Writes the value as a string. Its line breaks follow, so that later lines keep their numbers. */
static char *write_quoted(const char *text, size_t count, char *out)
{
    size_t breaks = 0, string_end = 0;
    *out++ = '"';
    for (size_t at = 0; at < count; at++) {
        const char c = text[at];
        if (at >= string_end && c == '"') string_end = cr_json_skip_string(text, count, at);
        breaks += c == '\n';
        if (at >= string_end && strchr(" \t\r\n", c) != NULL) continue;
        if (c == '"' || c == '\\') *out++ = '\\';
        *out++ = c;
    }
    *out++ = '"';
    return (char *)memset(out, '\n', breaks) + breaks;
}

/* `out` holds twice the text and a zero byte. Returns the new length. */
static size_t quote_values(const char *text, size_t count, char *out)
{
    char *to = out;
    for (size_t at = 0, end; at < count; at = end) {
        const bool is_value =
            strncmp(text + at, "\"value\"", 7) == 0 || strncmp(text + at, "\"input\"", 7) == 0;
        end = text[at] == '"' ? cr_json_skip_string(text, count, at) : at + 1;
        const size_t gap = is_value ? strspn(text + end, " \t\r\n:") : 0;
        const bool is_member = memchr(text + end, ':', gap) != NULL;
        end += gap;
        to = mempcpy(to, text + at, end - at);
        const size_t bytes = is_member ? skip_value(text, count, end) - end : 0;
        if (bytes == 0 || is_hex_form(text + end, bytes)) continue;
        to = write_quoted(text + end, bytes, to);
        end += bytes;
    }
    *to = 0;
    return (size_t)(to - out);
}

/* ---- the text of a file ---- */

struct parsing {
    cr_account_finder *find_account;
    json_t *values;           /* a list of all that the text has; one, unless it is JSON Lines */
    size_t lines[CR_OPS_MAX]; /* in which they begin */
    uint8_t bytes[CR_TX_BYTES_MAX], module[CR_TX_BYTES_MAX];
    char quoted[];
};

static bool parse_values(struct parsing *p, const char *text, size_t count, size_t flags, char *why)
{
    struct cr_json_parser parser;
    json_array_clear(p->values);
    if (!cr_json_parse_begin(&parser, text, count, flags | JSON_ALLOW_NUL, why)) return false;
    for (size_t i = 0; parser.at < count; i++) {
        if (i == CR_OPS_MAX) return refuse_count("too many", why);
        p->lines[i] = parser.line;
        json_t *json = cr_json_parse_next(&parser, why);
        if (json == NULL) return false;
        if (json_array_append_new(p->values, json) != 0)
            return cr_json_refuse(why, "out of memory");
    }
    return true;
}

static bool find_account(const struct parsing *p, json_t *object, const char *name, char *why)
{
    const json_t *member = json_object_get(object, name);
    const char *word = cr_json_word(member);
    struct cr_hash id;
    if (word == NULL || cr_json_read_hex(member, id.bytes, sizeof id.bytes)) return true;
    if (p->find_account(word, &id))
        return json_object_set_new(object, name, cr_json_id(&id)) == 0 ||
               cr_json_refuse(why, "out of memory");
    return cr_json_refuse(
        why,
        "\"%s\" is neither an account id of 64 hexadecimal digits nor the file of a key, "
        "group or contract",
        name);
}

static bool find_accounts(const struct parsing *p, json_t *op, char *why)
{
    static const char *const names[] = {"to",    "account",   "recovery",
                                        "owner", "registrar", "contract"};
    const json_t *members = json_object_get(op, "members");
    for (size_t i = 0; i < CR_COUNT_OF(names); i++)
        if (!find_account(p, op, names[i], why)) return false;
    for (size_t i = 0; i < cr_min(json_array_size(members), CR_GROUP_MEMBERS_MAX); i++)
        if (!find_account(p, json_array_get(members, i), "account", why)) return false;
    return true;
}

/* Few languages have BLAKE3 at hand, so a "deploy" may leave out the code that it follows. */
static void name_code(struct parsing *p, const json_t *before, json_t *op)
{
    const json_t *module = json_object_get(before, "module");
    const size_t count = json_string_length(module) / 2;
    if (!is_named(op, "deploy") || json_object_get(op, "code") != NULL ||
        !is_named(before, "code") || count > sizeof p->module ||
        !cr_json_read_hex(module, p->module, count))
        return;
    const struct cr_hash code = cr_hash_of(p->module, count);
    json_object_set_new(op, "code", cr_json_id(&code));
}

/* Its fuel may be added later. */
static bool check_operation(json_t *op, uint32_t flags, struct cr_tx_builder *builder, char *why)
{
    static const struct cr_public_key signer = {.alg = CR_ALG_MLDSA44};
    const bool lacks_fuel = cr_tx_file_lacks_fuel(op);
    if (lacks_fuel) json_object_set_new(op, "fuel", json_integer(0));
    const bool is_valid = add_operation(op, &signer, flags, builder, why);
    if (lacks_fuel) json_object_del(op, "fuel");
    return is_valid;
}

static bool check_operations(struct parsing *p, json_t *root, char *why)
{
    struct cr_tx_file file;
    struct cr_tx_builder builder;
    char inner[CR_JSON_WHY_BYTES];
    if (!read_root(root, &file, why)) return false;
    json_t *list = file.operations == root ? root : json_object_get(root, "operations");
    cr_tx_begin(&builder, p->bytes, sizeof p->bytes, &(struct cr_tx){.flags = flags_of(&file)});
    for (size_t i = 0; i < cr_tx_file_count(&file); i++) {
        json_t *op = json_is_array(list) ? json_array_get(list, i) : list;
        if (i > 0) name_code(p, json_array_get(list, i - 1), op);
        if (find_accounts(p, op, inner) && check_operation(op, flags_of(&file), &builder, inner))
            continue;
        if (root == p->values) return cr_json_refuse(why, "line %zu: %s", p->lines[i], inner);
        return cr_json_refuse(why, "operation %zu: %s", i, inner);
    }
    return true;
}

static json_t *parse(struct parsing *p, const char *text, size_t count, char *why)
{
    const bool is_parsed = parse_values(p, text, count, 0, why);
    /* Only validates: inside a value, a whole number may have any size. */
    if (!is_parsed && !parse_values(p, text, count, JSON_DECODE_INT_AS_REAL, why)) return NULL;
    const size_t quoted_count = quote_values(text, count, p->quoted);
    const bool is_same = is_parsed && quoted_count == count && memcmp(text, p->quoted, count) == 0;
    if (!is_same && !parse_values(p, p->quoted, quoted_count, 0, why)) return NULL;
    json_t *root = json_array_size(p->values) > 1 ? p->values : json_array_get(p->values, 0);
    return check_operations(p, root, why) ? json_incref(root) : NULL;
}

json_t *cr_tx_file_parse(const char *text, size_t count, cr_account_finder *find,
                         struct cr_tx_file_failure *failure)
{
    struct parsing *p = malloc(sizeof *p + 2 * count + 1);
    json_t *values = json_array(), *root = NULL;
    if (p != NULL && values != NULL) {
        p->find_account = find;
        p->values = values;
        root = parse(p, text, count, failure->text);
    } else {
        (void)cr_json_refuse(failure->text, "out of memory");
    }
    json_decref(values);
    free(p);
    return root;
}
