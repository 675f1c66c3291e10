/* SPDX-License-Identifier: Apache-2.0 */
#include "json/tx_file.h"

#include <stdlib.h>
#include <string.h>

#include "json/members.h"
#include "json/parse.h"

static size_t count_operations(const struct cr_tx_file *file)
{
    return json_is_array(file->operations) ? json_array_size(file->operations) : 1;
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
    const size_t count = count_operations(out);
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
    struct cr_json_op read;
    if (!cr_op_json_read(json, signer, flags, &read, why)) return false;
    cr_tx_add(builder, &read.op);
    return builder->err != CR_ERR_TOO_BIG ||
           cr_json_refuse(why, "here the transaction exceeds %d KiB; split it into several",
                          CR_TX_BYTES_MAX / 1024);
}

enum cr_err cr_tx_file_add(const struct cr_tx_file *file, const struct cr_public_key *signer,
                           struct cr_tx_builder *builder, struct cr_tx_file_failure *failure)
{
    const json_t *list = file->operations;
    char why[CR_JSON_WHY_BYTES];
    for (size_t i = 0; i < count_operations(file); i++) {
        const json_t *json = json_is_array(list) ? json_array_get(list, i) : list;
        if (add_operation(json, signer, flags_of(file), builder, why)) continue;
        (void)cr_json_refuse(failure->text, "operation %zu: %s", i, why);
        return CR_ERR_CONFIG;
    }
    return CR_OK;
}

static bool is_put(const json_t *op)
{
    const char *name = cr_json_word(json_object_get(op, "op"));
    return name != NULL && strcmp(name, "put") == 0;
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
        is_found = is_put(earlier) && is_put(later) && have_same(earlier, later, "key") &&
                   !have_same(earlier, later, "value");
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
    static const char name[] = "\"value\"";
    char *to = out;
    for (size_t at = 0, end; at < count; at = end) {
        const bool is_value = strncmp(text + at, name, sizeof name - 1) == 0;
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
    uint8_t bytes[CR_TX_BYTES_MAX];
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
        "\"%s\" is neither an account id of 64 hexadecimal digits nor the file of a key or a group",
        name);
}

static bool find_accounts(const struct parsing *p, json_t *op, char *why)
{
    static const char *const names[] = {"to", "account", "recovery", "owner", "registrar"};
    const json_t *members = json_object_get(op, "members");
    for (size_t i = 0; i < CR_COUNT_OF(names); i++)
        if (!find_account(p, op, names[i], why)) return false;
    for (size_t i = 0; i < cr_min(json_array_size(members), CR_GROUP_MEMBERS_MAX); i++)
        if (!find_account(p, json_array_get(members, i), "account", why)) return false;
    return true;
}

static bool check_operations(struct parsing *p, json_t *root, char *why)
{
    static const struct cr_public_key signer = {.alg = CR_ALG_MLDSA44};
    struct cr_tx_file file;
    struct cr_tx_builder builder;
    char inner[CR_JSON_WHY_BYTES];
    if (!read_root(root, &file, why)) return false;
    json_t *list = file.operations == root ? root : json_object_get(root, "operations");
    cr_tx_begin(&builder, p->bytes, sizeof p->bytes, &(struct cr_tx){.flags = flags_of(&file)});
    for (size_t i = 0; i < count_operations(&file); i++) {
        json_t *op = json_is_array(list) ? json_array_get(list, i) : list;
        if (find_accounts(p, op, inner) &&
            add_operation(op, &signer, flags_of(&file), &builder, inner))
            continue;
        if (root == p->values) return cr_json_refuse(why, "line %zu: %s", p->lines[i], inner);
        return cr_json_refuse(why, "operation %zu: %s", i, inner);
    }
    return true;
}

static json_t *parse(struct parsing *p, const char *text, size_t count, char *why)
{
    /* Only validates: inside a value, a whole number may have any size. */
    if (!parse_values(p, text, count, JSON_DECODE_INT_AS_REAL, why)) return NULL;
    json_array_clear(p->values);
    if (!parse_values(p, p->quoted, quote_values(text, count, p->quoted), 0, why)) return NULL;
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
