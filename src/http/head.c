/* SPDX-License-Identifier: Apache-2.0 */
#include "http/head.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

static bool reserve(struct cr_http_head *head, size_t count)
{
    uint32_t max = head->max > 0 ? head->max : 512;
    while (max - head->count < count)
        max *= 2;
    char *text = max > head->max ? realloc(head->text, max) : head->text;
    if (!text) return false;
    head->text = text;
    head->max = max;
    return true;
}

static uint64_t bit_of(const char *name, size_t count)
{
    return UINT64_C(1) << (5 * count + (size_t)(name[0] | 0x20)) % 64;
}

static void end_part(struct cr_http_head *head)
{
    if (!head->is_value) head->names |= bit_of(head->text + head->part, head->count - head->part);
    head->is_value = !head->is_value;
    head->part = ++head->count;
}

void cr_http_head_append(struct cr_http_head *head, const void *part, size_t count, bool ends)
{
    if (head->fault) return;
    if (count >= CR_HTTP_HEAD_BYTES_MAX - head->count) {
        cr_http_head_fail(head, 431);
    } else if (count > 0 && memchr(part, 0, count)) {
        cr_http_head_fail(head, 400);
    } else if (!reserve(head, count + 1)) {
        cr_http_head_fail(head, 503);
    } else {
        if (count > 0) memcpy(head->text + head->count, part, count);
        head->text[head->count + count] = 0;
        head->count += (uint32_t)count;
        if (ends) end_part(head);
    }
}

void cr_http_head_fail(struct cr_http_head *head, unsigned status)
{
    if (head->fault) return;
    cr_http_head_free(head);
    head->fault = status;
}

void cr_http_head_free(struct cr_http_head *head)
{
    if (head->text) explicit_bzero(head->text, head->count); /* it may have a token */
    free(head->text);
    *head = (struct cr_http_head){0};
}

bool cr_http_head_next(const struct cr_http_head *head, struct cr_http_field *field)
{
    if (head->count == 0) return false;
    const char *end = head->text + head->count;
    field->name = field->value ? strchr(field->value, 0) + 1 : head->text;
    if (field->name >= end) return false;
    field->value = strchr(field->name, 0) + 1;
    return field->value < end;
}

const char *cr_http_head_find(const struct cr_http_head *head, const char *name)
{
    if (!(head->names & bit_of(name, strlen(name)))) return NULL;
    for (struct cr_http_field field = {0}; cr_http_head_next(head, &field);)
        if ((field.name[0] | 0x20) == (name[0] | 0x20) && strcasecmp(field.name, name) == 0)
            return field.value;
    return NULL;
}

bool cr_http_head_is_for(const struct cr_http_head *head, const char *names)
{
    const char *host = cr_http_head_find(head, "Host");
    if (!host || host[0] == '[' || strcmp(names, "*") == 0) return true;
    const size_t count = strcspn(host, ":");
    for (const char *name = names; *name; name += strspn(name, ", ")) {
        const size_t name_count = strcspn(name, ", ");
        if (name_count == count && strncasecmp(name, host, count) == 0) return true;
        name += name_count;
    }
    return strspn(host, "0123456789.") == count;
}
