/* SPDX-License-Identifier: Apache-2.0 */
#include "json/plain_put.h"

#include <string.h>

struct cursor {
    const char *at, *end;
};

static void skip_space(struct cursor *c)
{
    while (c->at < c->end && (*c->at == ' ' || *c->at == '\n' || *c->at == '\r' || *c->at == '\t'))
        c->at++;
}

static bool take_word(struct cursor *c, const char *word)
{
    const size_t count = strlen(word);
    skip_space(c);
    if ((size_t)(c->end - c->at) < count || memcmp(c->at, word, count) != 0) return false;
    c->at += count;
    return true;
}

/* What follows a backslash. 0: it is not a plain escape. */
static uint8_t take_escape(struct cursor *c)
{
    static const char letters[] = "\"\\/bfnrt", meanings[] = "\"\\/\b\f\n\r\t";
    const char *letter = c->at < c->end ? memchr(letters, *c->at++, sizeof letters - 1) : NULL;
    return letter ? (uint8_t)meanings[letter - letters] : 0;
}

static bool take_string(struct cursor *c, uint8_t *out, uint32_t max, uint32_t *count)
{
    if (!take_word(c, "\"")) return false;
    const char *at = c->at, *const end = c->end; /* a write to `out` could change `c` */
    uint32_t used = 0;
    while (at < end && *at != '"') {
        uint8_t byte = (uint8_t)*at++;
        if (byte < ' ' || byte > '~' || used == max) return false;
        if (byte == '\\') {
            c->at = at;
            if ((byte = take_escape(c)) == 0) return false;
            at = c->at;
        }
        out[used++] = byte;
    }
    c->at = at;
    *count = used;
    return take_word(c, "\"");
}

/* Each member is taken only once. */
static bool take_member(struct cursor *c, struct cr_plain_put *put)
{
    struct cr_op *op = &put->op;
    if (op->type != CR_OP_PUT && take_word(c, "\"op\"")) {
        op->type = CR_OP_PUT;
        return take_word(c, ":") && take_word(c, "\"put\"");
    }
    if (!op->key && take_word(c, "\"key\"")) {
        op->key = put->key;
        return take_word(c, ":") && take_string(c, put->key, sizeof put->key, &op->key_bytes);
    }
    if (op->value || !take_word(c, "\"value\"")) return false;
    op->value = put->value;
    return take_word(c, ":") && take_string(c, put->value, sizeof put->value, &op->value_bytes);
}

bool cr_plain_put_read(const char *text, size_t count, struct cr_plain_put *out)
{
    static const char *const before[] = {"{", ",", ","};
    struct cursor c = {text, text + count};
    out->op = (struct cr_op){0};
    for (size_t i = 0; i < CR_COUNT_OF(before); i++)
        if (!take_word(&c, before[i]) || !take_member(&c, out)) return false;
    if (!take_word(&c, "}")) return false;
    skip_space(&c);
    return c.at == c.end && out->op.key_bytes > 0;
}
