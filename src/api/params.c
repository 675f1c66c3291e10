/* SPDX-License-Identifier: Apache-2.0 */
/* params.c: the parameters behind the '?' of a request. */
#include <string.h>
#include <strings.h>

#include "api/request.h"

static bool compare_name(void *context, const struct cr_pair *pair)
{
    struct cr_pair *wanted = context;
    if (pair->name_count != wanted->name_count || strcasecmp(pair->name, wanted->name) != 0)
        return true;
    *wanted = *pair;
    return false;
}

struct cr_pair cr_request_find(struct cr_request *request, enum cr_pairs which, const char *name)
{
    struct cr_pair pair = {.name = name, .name_count = strlen(name)};
    request->transport->visit(request, which, compare_name, &pair);
    return pair;
}

struct search {
    struct cr_param *list, moment[2];
    uint32_t count, moment_count;
    bool good;
};

static struct cr_param *find(struct cr_param *list, uint32_t count, const struct cr_pair *pair)
{
    for (uint32_t i = 0; i < count; i++) {
        if (strlen(list[i].name) == pair->name_count && strcmp(list[i].name, pair->name) == 0)
            return &list[i];
    }
    return NULL;
}

static bool take(void *context, const struct cr_pair *pair)
{
    struct search *search = context;
    struct cr_param *param = find(search->list, search->count, pair);
    if (param == NULL) param = find(search->moment, search->moment_count, pair);
    search->good = param != NULL && param->text == NULL && pair->value != NULL;
    if (!search->good) return false;
    param->text = pair->value;
    param->count = pair->value_count;
    return true;
}

bool cr_request_params(struct cr_request *request, struct cr_param *list, uint32_t count)
{
    struct search search = {
        .list = list, .moment = {{.name = "at"}, {.name = "time"}}, .count = count, .good = true};
    if (request->moment.reach != CR_REACH_NONE) search.moment_count = CR_COUNT_OF(search.moment);
    request->transport->visit(request, CR_PARAMETERS, take, &search);
    return search.good;
}

bool cr_param_number(const char *text, size_t count, uint64_t most, uint64_t *out)
{
    uint64_t number = 0;
    if (count == 0 || count > 19) return false; /* below 2^64 */
    for (size_t i = 0; i < count; i++) {
        if (text[i] < '0' || text[i] > '9') return false;
        number = number * 10 + (uint64_t)(text[i] - '0');
    }
    if (number > most) return false;
    *out = number;
    return true;
}

bool cr_param_limit(const struct cr_param *param, uint64_t *out)
{
    enum { PRESET = 100, MOST = 1000 };
    *out = PRESET;
    return param->text == NULL ||
           (cr_param_number(param->text, param->count, MOST, out) && *out > 0);
}

bool cr_param_part(const char **text, size_t *count, const char **part, size_t *part_count)
{
    const char *dot = memchr(*text, '.', *count);
    *part = *text;
    *part_count = dot != NULL ? (size_t)(dot - *text) : *count;
    const size_t taken = *part_count + (dot != NULL);
    *text += taken;
    *count -= taken;
    return dot != NULL;
}

bool cr_param_key(struct cr_request *request, const char *prefix, struct cr_state_value *out)
{
    const struct cr_pair given = cr_request_find(request, CR_PARAMETERS, "key");
    const char *key = given.value ? given.value : request->path + strlen(prefix);
    const size_t count = given.value ? given.value_count : request->path_count - strlen(prefix);
    *out = (struct cr_state_value){(const uint8_t *)key, (uint32_t)count};
    return count > 0 && count <= CR_STATE_KEY_BYTES_MAX;
}

bool cr_param_id_between(const struct cr_request *request, const char *prefix, const char *suffix,
                         struct cr_hash *out)
{
    const size_t at = strlen(prefix), digits = (size_t)2 * CR_HASH_BYTES;
    return request->path_count == at + digits + strlen(suffix) &&
           cr_hex_decode(request->path + at, digits, out->bytes, CR_HASH_BYTES) == CR_OK;
}

bool cr_param_id(const struct cr_request *request, const char *prefix, struct cr_hash *out)
{
    return cr_param_id_between(request, prefix, "", out);
}

bool cr_param_place(const struct cr_param *param, struct cr_place *out)
{
    const char *text = param->text, *number;
    size_t count = param->count, number_count;
    uint64_t commit, position;
    if (!cr_param_part(&text, &count, &number, &number_count) ||
        !cr_param_number(number, number_count, INT64_MAX >> 28, &commit) ||
        !cr_param_number(text, count, CR_POSITION_MAX, &position))
        return false;
    *out = (struct cr_place){commit, (uint32_t)position};
    return true;
}
