/* SPDX-License-Identifier: Apache-2.0 */
#include "api/routes/event_filter.h"

#include "api/request.h"
#include "wire/applied.h"
#include "json/op.h"

/* ---- reading ---- */

static bool add_after(struct cr_event_filter *f, const char *text, size_t count)
{
    struct cr_event_id id;
    f->has_after = cr_event_id_read(text, count, &id);
    f->after = id.place;
    f->has_era = id.has_era;
    f->era = id.era;
    f->shows_era |= id.has_era;
    return f->has_after;
}

static bool add_ids(struct cr_event_filter *f, const char *text, size_t count)
{
    f->shows_era = true;
    return count == 3 && memcmp(text, "era", 3) == 0;
}

static bool add_limit(struct cr_event_filter *f, const char *text, size_t count)
{
    return cr_param_limit(&(struct cr_param){.text = text, .count = count}, &f->limit);
}

static bool add_result(struct cr_event_filter *f, const char *text, size_t count)
{
    f->with_rejected = count == 3 && memcmp(text, "all", 3) == 0;
    return f->with_rejected || (count == 2 && memcmp(text, "ok", 2) == 0);
}

static bool add_prefix(struct cr_event_filter *f, const char *text, size_t count)
{
    if (f->prefixes_count == CR_FILTER_VALUES_MAX || count > CR_STATE_KEY_BYTES_MAX) return false;
    f->prefixes[f->prefixes_count].count = count;
    memcpy(f->prefixes[f->prefixes_count++].bytes, text, count);
    return true;
}

static bool add_account(struct cr_event_filter *f, const char *text, size_t count)
{
    return f->accounts_count < CR_FILTER_VALUES_MAX &&
           cr_hex_decode(text, count, f->accounts[f->accounts_count++].bytes, CR_HASH_BYTES) ==
               CR_OK;
}

static bool add_writer(struct cr_event_filter *f, const char *text, size_t count)
{
    return f->writers_count < CR_FILTER_VALUES_MAX &&
           cr_hex_decode(text, count, f->writers[f->writers_count++].bytes, CR_HASH_BYTES) == CR_OK;
}

static bool add_type(struct cr_event_filter *f, const char *text, size_t count)
{
    if (f->types_count == CR_FILTER_VALUES_MAX || count >= sizeof f->types[0]) return false;
    const char *type = memcpy(f->types[f->types_count++], text, count);
    return strlen(type) == count && (cr_op_json_is_name(type) || strcmp(type, "transaction") == 0 ||
                                     strcmp(type, "commit") == 0 || strcmp(type, "epoch") == 0 ||
                                     strcmp(type, "movement") == 0);
}

static bool add_event(struct cr_event_filter *f, const char *text, size_t count)
{
    if (f->events_count == CR_FILTER_VALUES_MAX || !cr_label_ok((const uint8_t *)text, count))
        return false;
    memcpy(f->events[f->events_count++], text, count);
    return true;
}

static const struct parameter {
    const char *name;
    bool (*add)(struct cr_event_filter *filter, const char *text, size_t count);
    bool has_commas;
    const char *form;
} parameters[] = {
    {"after", add_after, false,
     "the id of an event is COMMIT.POSITION, such as 0.0, and perhaps .ERA"},
    {"ids", add_ids, false, "'ids' is era"},
    {"limit", add_limit, false, "'limit' is a number from 1 to 1000"},
    {"result", add_result, false, "'result' is ok or all"},
    {"prefix", add_prefix, false, "'prefix' has at most 256 bytes, and may come 8 times"},
    {"account", add_account, true, "'account' has up to 8 ids of 64 hexadecimal digits"},
    {"writer", add_writer, true, "'writer' has up to 8 ids of 64 hexadecimal digits"},
    {"type", add_type, true,
     "'type' has up to 8 of: transaction, commit, epoch, movement, and names of operations, "
     "such as put"},
    {"event", add_event, true, "'event' has up to 8 names of events that contracts emit"},
};

static bool add_values(struct cr_event_filter *filter, const struct parameter *p, const char *at,
                       const char *end)
{
    for (const char *comma; p->has_commas && (comma = memchr(at, ',', (size_t)(end - at)));
         at = comma + 1)
        if (!p->add(filter, at, (size_t)(comma - at))) return false;
    return p->add(filter, at, (size_t)(end - at));
}

const char *cr_event_filter_add(struct cr_event_filter *filter, const struct cr_pair *pair)
{
    for (const struct parameter *p = parameters; p < parameters + CR_COUNT_OF(parameters); p++) {
        if (strlen(p->name) != pair->name_count || strcmp(p->name, pair->name) != 0) continue;
        return pair->value && add_values(filter, p, pair->value, pair->value + pair->value_count)
                   ? NULL
                   : p->form;
    }
    return "the parameters are 'after', 'ids', 'prefix', 'account', 'writer', 'type', 'event', "
           "'result' and 'limit'";
}

/* ---- matching ---- */

bool cr_event_filter_names(const struct cr_event_filter *f, const char *type)
{
    for (uint32_t i = 0; i < f->types_count; i++)
        if (strcmp(f->types[i], type) == 0) return true;
    return false;
}

static bool has_type(const struct cr_event_filter *f, const struct cr_op *op)
{
    return f->types_count == 0 || cr_event_filter_names(f, "transaction") ||
           cr_event_filter_names(f, cr_op_json_name(op));
}

static bool has_prefix(const struct cr_event_filter *f, const struct cr_op *op)
{
    const bool writes = op->type == CR_OP_PUT || op->type == CR_OP_DELETE || op->type == CR_OP_GIVE;
    for (uint32_t i = 0; writes && i < f->prefixes_count; i++) {
        const size_t count = f->prefixes[i].count;
        if (count <= op->key_bytes && memcmp(op->key, f->prefixes[i].bytes, count) == 0)
            return true;
    }
    return f->prefixes_count == 0;
}

static bool has_event(const struct cr_event_filter *f, const struct cr_op *op)
{
    for (uint32_t i = 0; op->type == CR_OP_EVENT && i < f->events_count; i++) {
        if (strlen(f->events[i]) == op->key_bytes &&
            memcmp(f->events[i], op->key, op->key_bytes) == 0)
            return true;
    }
    return f->events_count == 0;
}

static bool has_account(const struct cr_event_filter *f, const struct cr_applied *applied)
{
    const struct cr_op *op = &applied->op;
    for (const struct cr_hash *id = f->accounts; id < f->accounts + f->accounts_count; id++) {
        const bool is_named = cr_hash_equal(id, &op->to) || cr_hash_equal(id, &op->other) ||
                              cr_hash_equal(id, &op->owner);
        if (cr_hash_equal(id, &applied->account) || (is_named && !cr_hash_is_zero(id))) return true;
    }
    return f->accounts_count == 0;
}

static bool has_writer(const struct cr_event_filter *f, const struct cr_applied *applied)
{
    const bool writes = applied->op.type == CR_OP_PUT || applied->op.type == CR_OP_DELETE;
    for (uint32_t i = 0; writes && i < f->writers_count; i++)
        if (cr_hash_equal(&f->writers[i], &applied->account)) return true;
    return f->writers_count == 0;
}

static bool has_movement(const struct cr_event_filter *f, struct cr_movements movements)
{
    for (uint32_t i = 0; i < movements.count; i++) {
        const struct cr_hash account = cr_movement_at(movements, i).account;
        for (const struct cr_hash *id = f->accounts; id < f->accounts + f->accounts_count; id++)
            if (cr_hash_equal(id, &account)) return true;
    }
    return movements.count > 0 && f->accounts_count == 0;
}

bool cr_event_filter_takes_commit(const struct cr_event_filter *f,
                                  const struct cr_history_item *end)
{
    return cr_event_filter_names(f, "commit") ||
           (cr_event_filter_names(f, "movement") && has_movement(f, end->movements));
}

bool cr_event_filter_takes(const struct cr_event_filter *f, const struct cr_history_item *tx)
{
    struct cr_applied applied;
    const bool moves = has_movement(f, tx->movements);
    if (moves && cr_event_filter_names(f, "movement")) return true; /* a rejected one pays a fee */
    cr_applied_begin(&applied, &tx->tx, f->with_rejected ? NULL : tx->ops, tx->trace);
    while (cr_applied_next(&applied)) {
        if (!has_writer(f, &applied)) continue;
        if (has_type(f, &applied.op) && has_prefix(f, &applied.op) && has_event(f, &applied.op) &&
            ((moves && f->events_count == 0) || has_account(f, &applied)))
            return true;
    }
    return false;
}
