/* SPDX-License-Identifier: Apache-2.0 */
/* describe.c: a history as text. k7 is key 7 or its account, v7 the validator that began
 * with it, g12 a group, c2 a contract, and p3 a proposal. */
#include "tests/search/search.h"

const char *const record_keys[RECORDS] = {"a/x", "a/b/y", "b/z", "plain"};

struct line {
    char text[LINE_BYTES];
    size_t count;
};

__attribute__((format(printf, 2, 3))) static void add(struct line *line, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(line->text + line->count, sizeof line->text - line->count, format, arguments);
    va_end(arguments);
    line->count = strlen(line->text);
}

static struct name numbered(char letter, uint32_t number)
{
    struct name name;
    snprintf(name.text, sizeof name.text, "%c%u", letter, number);
    return name;
}

struct name name_of(const struct history *h, const struct cr_hash *account)
{
    const struct cr_hash validators = cr_validators_group();
    if (cr_hash_is_zero(account)) return (struct name){"nobody"};
    if (cr_hash_equal(account, &validators)) return (struct name){CR_VALIDATORS_GROUP_NAME};
    for (uint32_t i = 0; i < h->keys_count; i++) {
        const struct cr_hash id = account_of_key(i);
        if (cr_hash_equal(&id, account)) return numbered('k', i);
    }
    for (uint32_t i = 0; i < h->persons_count; i++)
        if (cr_hash_equal(&h->persons[i].id, account)) return numbered('g', i);
    for (uint32_t i = 0; i < h->attempts_count; i++)
        if (cr_hash_equal(&h->attempts[i].id, account)) return numbered('p', i);
    const uint32_t contract = rebuilt_find(&h->rebuilt, account);
    return contract < h->rebuilt.count ? numbered('c', contract) : (struct name){"unknown"};
}

/* ---- operations ---- */

static void add_tx(const struct history *h, struct line *line, const struct cr_tx *tx);

static void add_profile(struct line *line, const struct cr_op *op)
{
    const struct cr_profile profile = cr_seats_profile_of(op);
    const struct identity identity = identity_of(&profile);
    add(line, "%s(k%u,k%u,%s)", profile.name, identity.consensus, identity.transport,
        profile.address);
}

static void add_list(const struct history *h, struct line *line, const struct cr_op *op)
{
    struct cr_reader reader = cr_reader_of(op->value, op->value_bytes);
    while (reader.position < reader.count) {
        add(line, "%s", reader.position > 0 ? "," : "");
        if (op->type == CR_OP_GROUP) {
            const struct cr_hash member = cr_read_hash(&reader);
            add(line, "%s:%" PRIu64, name_of(h, &member).text, cr_read_le(&reader, 4));
        } else {
            add(line, "%s:", cr_setting_find((uint32_t)cr_read_le(&reader, 2))->name);
            add(line, "%" PRIu64, cr_read_le(&reader, 8));
        }
    }
}

static void add_field(const struct history *h, struct line *line, const struct cr_op *op,
                      const struct cr_field *field)
{
    const struct cr_field_value value = cr_op_field(op, field->kind);
    const struct cr_hash *id = field->kind == CR_FIELD_TO      ? &op->to
                               : field->kind == CR_FIELD_OWNER ? &op->owner
                                                               : &op->other;
    const bool is_id = id != &op->other || field->kind == CR_FIELD_OTHER;
    const bool is_absent = is_id ? cr_hash_is_zero(id) : value.number == 0 && value.count == 0;
    struct cr_tx inner;
    if ((field->is_optional && is_absent) || field->kind == CR_FIELD_PROOF ||
        value.number == CR_NUMBER_STAYS)
        return;
    add(line, " %s=", field->name);
    if (is_id && strcmp(field->name, "code") == 0) {
        add(line, "%02x..", id->bytes[0]);
    } else if (is_id) {
        add(line, "%s", name_of(h, id).text);
    } else if (field->kind == CR_FIELD_NAME || field->kind == CR_FIELD_LABEL) {
        add(line, "%.*s", (int)value.count, (const char *)value.bytes);
    } else if (field->kind == CR_FIELD_SALT) {
        const struct cr_hash group = cr_groups_id(op);
        add(line, "(%s)", name_of(h, &group).text);
    } else if (field->kind == CR_FIELD_PUBLIC_KEY) {
        add(line, "k%u", number_of_key(value.bytes + 1));
    } else if (field->kind == CR_FIELD_PROFILE) {
        add_profile(line, op);
    } else if (field->kind == CR_FIELD_MEMBERS || field->kind == CR_FIELD_SETTINGS) {
        add_list(h, line, op);
    } else if (field->kind == CR_FIELD_PROPOSAL &&
               cr_tx_decode_unsigned(value.bytes, value.count, &inner) == CR_OK) {
        add(line, "%s{", name_of(h, &inner.id).text);
        add_tx(h, line, &inner);
        add(line, "}");
    } else {
        add(line, "%" PRIu64, value.number + value.count);
    }
}

static void add_evidence(struct line *line, const struct cr_op *op)
{
    static struct cr_evidence vertices;
    struct cr_epoch_evidence votes;
    const uint8_t *signature;
    if (cr_evidence_decode(op->value, op->value_bytes, &vertices) == CR_OK) {
        const struct cr_header *header = &vertices.vertices[0].header;
        add(line, "evidence %s seat=%u epoch=%" PRIu64,
            cr_violation_name(cr_header_conflict(header, &vertices.vertices[1].header)),
            header->author, header->epoch);
    } else if (cr_epoch_evidence_decode(op->value, op->value_bytes, &votes) == CR_OK) {
        add(line, "evidence epoch seat=%u epoch=%" PRIu64,
            cr_epoch_cert_vote(&votes.votes[0], 0, &signature), votes.votes[0].epoch.number - 1);
    }
}

static void add_op(const struct history *h, struct line *line, const struct cr_op *op)
{
    const struct cr_op_form *form = cr_op_form_find(op->type);
    if (form != NULL) {
        add(line, "%s", form->name);
        for (const struct cr_field *field = form->fields; field->name != NULL; field++)
            add_field(h, line, op, field);
    } else if (op->type == CR_OP_REGISTER) {
        add(line, "register");
    } else if (op->type == CR_OP_TRANSFER) {
        add(line, "transfer to=%s amount=%" PRIu64, name_of(h, &op->to).text, op->amount);
    } else if (op->type == CR_OP_EVIDENCE) {
        add_evidence(line, op);
    } else if (op->type == CR_OP_VALIDATOR) {
        add(line, "validator %s", op->value ? "add=" : name_of(h, &op->to).text);
        if (op->value) add_profile(line, op);
        add(line, " %s=%" PRIu64, op->flags[0] ? "standby" : "stake", op->amount);
    } else {
        add(line, "%s %.*s", op->type == CR_OP_PUT ? "put" : "delete", (int)op->key_bytes,
            (const char *)op->key);
    }
}

/* Only the first and the last operation: those between them are copies of the first. */
static void add_tx(const struct history *h, struct line *line, const struct cr_tx *tx)
{
    struct cr_op op;
    add(line, "%s: %s", name_of(h, &tx->account).text, tx->flags ? "independently " : "");
    for (size_t i = 0, position = 0; cr_tx_op_next(tx, &position, &op); i++) {
        if (i > 0 && i + 1 < tx->ops_count) continue;
        if (i > 1) add(line, "; %u more", tx->ops_count - 2);
        if (i > 0) add(line, "; ");
        add_op(h, line, &op);
    }
}

void note_result(const struct history *h, const struct cr_ledger_tx_result *result)
{
    const struct cr_tx *tx = result->tx;
    struct line line = {0};
    if (!h->plan->is_printed) return;
    if (tx->signature == NULL) {
        add(&line, "  executes %s ", name_of(h, &tx->id).text);
    } else {
        const uint32_t key = number_of_key(tx->signature + 1);
        add(&line, "%s", h->holders[key] == HOSTILE ? "hostile " : "");
    }
    add_tx(h, &line, tx);
    if (tx->needs_budget)
        add(&line, " (seat %u, uses %" PRIu64 ")", h->world->author, cr_trace_fuel(result->trace));
    const bool is_by_op = result->ops != NULL && result->result == CR_RESULT_OK;
    note(h, "  %s -> %s", line.text,
         cr_result_label(is_by_op ? (enum cr_result)result->ops[tx->ops_count - 1]
                                  : result->result));
}

/* ---- epochs ---- */

void note_epoch(const struct history *h, enum pace pace)
{
    static const char *const paces[] = {"idle", "light", "busy", "frozen"};
    const struct network *net = &h->net;
    struct line line = {0};
    if (!h->plan->is_printed) return;
    for (uint32_t seat = 0; seat < net->votes.count; seat++) {
        const struct cr_stake stake = stake_at(h->world, seat);
        add(&line, " v%u=%" PRIu64 "%s%s", net->nodes[seat].identity.name, net->votes.stake[seat],
            net->nodes[seat].runs ? "" : "(down)",
            stake.is_tombstoned      ? "(tombstoned)"
            : stake.jailed_until > 0 ? "(jailed)"
                                     : "");
    }
    note(h, "epoch %" PRIu64 " of protocol %u at %" PRIu64 " ms, %s, %u rounds, %s decides:%s",
         epoch_of(h), net->votes.protocol, net->now_ms, paces[pace], net->rounds,
         name_of(h, &h->view.settings.decider).text, line.text);
}
