/* SPDX-License-Identifier: Apache-2.0 */
#include "client/seal/guard.h"

#include <stdlib.h>

#include "client/seal/collection.h"
#include "os/clock.h"
#include "wire/op_form.h"

#define HEAD    "/.seal"
#define LINKS   "/.former/"
#define GRANTS  "/.grant/"
#define READERS "readers/"

enum { FACTS_AGE_US_MAX = 1000 * 1000, KEY_SHOWN_BYTES = 100, KEYS_READ_MAX = 16 };

enum harm { EXPOSES, DAMAGES, GIVES_GRANT, SEALS_TO_OUTER };

/* What an operation would do if a collection binds its account. Here a name is its length. */
struct cr_seal_doubt {
    enum harm harm;
    uint32_t above, up_to; /* the names of the key that it is about */
    bool reads_key, is_signed;
    struct cr_hash account, receiver, signed_id;
    struct cr_record_key key;
};

enum truth { NO, YES, UNKNOWN, NEEDS_INDEX };

enum cr_err cr_seal_protect(struct cr_seal_guard *guard, const struct cr_seal_pin *pin,
                            char why[CR_WHY_BYTES])
{
    for (size_t i = 0; i < guard->pins_count; i++) {
        if (strcmp(guard->pins[i].name, pin->name) == 0 &&
            cr_hash_equal(&guard->pins[i].genesis_id, &pin->genesis_id))
            return CR_OK;
    }
    struct cr_seal_pin *more = reallocarray(guard->pins, guard->pins_count + 1, sizeof *pin);
    if (more == NULL) return cr_client_fail(why, CR_ERR_FULL, "out of memory");
    guard->pins = more;
    guard->pins[guard->pins_count++] = *pin;
    return CR_OK;
}

void cr_seal_guard_free(struct cr_seal_guard *guard)
{
    if (guard == NULL) return;
    CR_ASSERT(TAILQ_EMPTY(&guard->waiters));
    cr_seal_facts_clear(&guard->facts);
    free(guard->pins);
    free(guard);
}

/* ---- keys ---- */

/* Moves *name to the next longer name of the key. */
static bool next_name(struct cr_state_value key, uint32_t *name)
{
    while (++*name < key.count && *name <= CR_SEAL_NAME_BYTES_MAX)
        if (key.bytes[*name] == '/') return true;
    return false;
}

static bool has_part(struct cr_state_value key, uint32_t name, const char *part)
{
    return key.count >= name + strlen(part) && memcmp(key.bytes + name, part, strlen(part)) == 0;
}

/* The name whose head has this key, or 0. */
static uint32_t name_of_head(struct cr_state_value key)
{
    const uint32_t name = key.count - (uint32_t)cr_min(strlen(HEAD), key.count);
    return has_part(key, name, HEAD) ? name : 0;
}

static struct cr_state_value key_of(const struct cr_op *op)
{
    return (struct cr_state_value){op->key, op->key_bytes};
}

static struct cr_state_value first_bytes(const struct cr_record_key *key, size_t count)
{
    return (struct cr_state_value){key->bytes, (uint32_t)count};
}

/* ---- which collections bind an account ---- */

bool cr_seal_check_has_facts(const struct cr_seal_check *check)
{
    return check->begun_us <= check->guard->facts.since_us + FACTS_AGE_US_MAX;
}

/* NULL: it is unknown. */
static const json_t *find_fact(struct cr_seal_check *check, enum cr_seal_fact kind,
                               struct cr_state_value name, const struct cr_hash *account)
{
    struct cr_seal_facts *facts = &check->guard->facts;
    if (kind == CR_FACT_HEAD && check->headless_from > 0 && name.count >= check->headless_from)
        return json_false();
    if (!cr_seal_check_has_facts(check)) return NULL;
    const json_t *fact = cr_seal_facts_find(facts, kind, name, account);
    if (fact == NULL && check->is_waiting) cr_seal_facts_want(facts, kind, name, account);
    check->is_unanswered |= json_is_null(fact);
    return json_is_null(fact) ? NULL : fact;
}

static bool is_account(const json_t *id, const struct cr_hash *account)
{
    struct cr_hash read;
    return cr_json_read_hex(id, read.bytes, CR_HASH_BYTES) && cr_hash_equal(&read, account);
}

/* A node could lie about the rest of the genesis id, which no transaction names. */
static bool is_pinned(const struct cr_seal_check *check, struct cr_state_value name)
{
    for (size_t i = 0; i < check->guard->pins_count; i++) {
        const struct cr_seal_pin *pin = &check->guard->pins[i];
        if (strlen(pin->name) == name.count && memcmp(pin->name, name.bytes, name.count) == 0 &&
            (!check->chain || memcmp(pin->genesis_id.bytes, check->chain, CR_TX_CHAIN_BYTES) == 0))
            return true;
    }
    return false;
}

static enum truth truth_of(const json_t *fact)
{
    if (fact == NULL) return UNKNOWN;
    return json_is_true(fact) ? YES : NO;
}

static const json_t *writer_of(const json_t *head)
{
    return json_object_get(head, "writer");
}

static bool has_reader(const json_t *head, const struct cr_hash *account)
{
    const json_t *readers = json_object_get(head, "readers");
    for (size_t i = 0; i < json_array_size(readers); i++)
        if (is_account(json_array_get(readers, i), account)) return true;
    return false;
}

static const json_t *find_account(struct cr_seal_check *check, const json_t *id)
{
    uint8_t bytes[CR_HASH_BYTES];
    if (!cr_json_read_hex(id, bytes, sizeof bytes)) return json_false();
    return find_fact(check, CR_FACT_ACCOUNT, (struct cr_state_value){bytes, sizeof bytes}, NULL);
}

/* Rows 3 and 4. */
static enum truth has_authority(struct cr_seal_check *check, struct cr_state_value name,
                                const json_t *writer, const struct cr_hash *account)
{
    if (is_account(writer, account)) return YES;
    const json_t *owner = find_fact(check, CR_FACT_RESERVED, name, NULL);
    if (!json_is_string(owner)) return truth_of(owner);
    if (json_equal(owner, writer)) return YES;
    const json_t *of_owner = find_account(check, owner), *of_writer = find_account(check, writer);
    if (of_owner == NULL || of_writer == NULL) return UNKNOWN;
    const json_t *members = json_object_get(of_owner, "members");
    for (size_t i = 0; i < json_array_size(members); i++)
        if (json_equal(json_object_get(json_array_get(members, i), "account"), writer)) return YES;
    return json_equal(json_object_get(of_writer, "organisation"), owner) ? YES : NO;
}

/* What a record says about its account. The highest one decides. */
enum sign { LEFT_OUT, SEALS_NESTED, WRITES_PLAIN, UNCLEAR, SEALS };

static enum sign sign_of(struct cr_seal_check *check, const json_t *record, uint32_t name,
                         const json_t *head, const struct cr_hash *account)
{
    struct cr_record_key key;
    const bool is_sealed = json_is_true(json_object_get(record, "sealed"));
    bool is_known = true, is_nested = false;
    if (!cr_json_read_bytes(json_object_get(record, "key"), key.bytes, sizeof key.bytes,
                            &key.count))
        key.count = 0;
    while (next_name(first_bytes(&key, key.count), &name)) {
        const json_t *inner = find_fact(check, CR_FACT_HEAD, first_bytes(&key, name), NULL);
        is_known &= inner != NULL;
        if (!json_is_object(inner)) continue;
        if (is_account(writer_of(inner), account)) return LEFT_OUT;
        if (is_sealed && json_equal(writer_of(inner), writer_of(head))) return LEFT_OUT;
        is_nested = true;
    }
    if (!is_known) return UNCLEAR;
    if (!is_sealed) return WRITES_PLAIN;
    return is_nested ? SEALS_NESTED : SEALS;
}

static enum truth has_published_key(struct cr_seal_check *check, const struct cr_hash *account)
{
    char text[sizeof READERS + (size_t)2 * CR_HASH_BYTES] = READERS;
    cr_hex_encode(account->bytes, CR_HASH_BYTES, text + strlen(READERS));
    const struct cr_state_value name = {(const uint8_t *)text, sizeof text - 1};
    const json_t *keys = find_fact(check, CR_FACT_RECORDS, name, account);
    if (keys == NULL) return UNKNOWN;
    if (json_is_false(keys)) return NEEDS_INDEX;
    return json_array_size(keys) > 0 ? YES : NO;
}

/* Row 8. */
static enum truth binds_as_reader(struct cr_seal_check *check, struct cr_state_value name,
                                  const json_t *head, const struct cr_hash *account)
{
    struct cr_hash manager;
    const enum truth is_reader = has_reader(head, account) ? has_published_key(check, account) : NO;
    if (is_reader != YES || !cr_json_read_hex(writer_of(head), manager.bytes, CR_HASH_BYTES))
        return is_reader;
    const json_t *was_table = find_fact(check, CR_FACT_TABLE, name, &manager);
    if (was_table == NULL) return UNKNOWN;
    return json_is_true(was_table) ? NO : YES;
}

/* Rows 5 to 9. */
static enum truth takes_part(struct cr_seal_check *check, struct cr_state_value name,
                             const json_t *head, const struct cr_hash *account)
{
    const json_t *records = find_fact(check, CR_FACT_RECORDS, name, account);
    if (json_is_false(records)) return NEEDS_INDEX;
    enum sign highest = records ? LEFT_OUT : UNCLEAR;
    for (size_t i = 0; i < json_array_size(records) && highest != SEALS; i++) {
        const enum sign sign =
            sign_of(check, json_array_get(records, i), name.count, head, account);
        if (sign > highest) highest = sign;
    }
    if (highest == UNCLEAR) return UNKNOWN;
    if (highest != LEFT_OUT) return highest == WRITES_PLAIN ? NO : YES;
    const enum truth is_reader = binds_as_reader(check, name, head, account);
    if (is_reader != NO) return is_reader;
    check->guard->unbound.count = name.count;
    memcpy(check->guard->unbound.bytes, name.bytes, name.count);
    return NO;
}

/* ---- deciding doubts ---- */

static const json_t *find_value(struct cr_seal_check *check, const struct cr_seal_doubt *doubt)
{
    return find_fact(check, CR_FACT_VALUE, first_bytes(&doubt->key, doubt->key.count), NULL);
}

static enum truth replaces_ciphertext(struct cr_seal_check *check, struct cr_seal_doubt *doubt)
{
    if (!doubt->reads_key && check->keys_read == KEYS_READ_MAX) return NO;
    check->keys_read += !doubt->reads_key;
    doubt->reads_key = true;
    const json_t *value = find_value(check, doubt);
    return truth_of(json_is_object(value) ? json_object_get(value, "sealed") : value);
}

/* Without lists, only the record itself can show that the account writes plain values there. */
static enum truth exposes_without_index(struct cr_seal_check *check,
                                        const struct cr_seal_doubt *doubt)
{
    const json_t *value = find_value(check, doubt);
    if (value == NULL) return UNKNOWN;
    if (json_is_true(json_object_get(value, "sealed"))) return NEEDS_INDEX;
    return is_account(writer_of(value), &doubt->account) ? NO : NEEDS_INDEX;
}

/* A stranger's head within a collection must not stop those who seal to it. */
static enum truth is_inner_collection(struct cr_seal_check *check,
                                      const struct cr_seal_doubt *doubt, struct cr_state_value name,
                                      const json_t *head)
{
    struct cr_hash writer;
    const json_t *outer =
        find_fact(check, CR_FACT_HEAD, first_bytes(&doubt->key, doubt->above), NULL);
    if (outer == NULL) return UNKNOWN;
    if (json_equal(writer_of(head), writer_of(outer))) return YES;
    if (!cr_json_read_hex(writer_of(head), writer.bytes, CR_HASH_BYTES)) return NO;
    return has_reader(outer, &writer) ? takes_part(check, name, head, &doubt->account) : NO;
}

static enum truth is_harmful(struct cr_seal_check *check, struct cr_seal_doubt *doubt,
                             struct cr_state_value name)
{
    const bool is_opened = is_pinned(check, name), gives_grant = doubt->harm == GIVES_GRANT;
    if (is_opened && !gives_grant) return YES;
    const json_t *head = find_fact(check, CR_FACT_HEAD, name, NULL);
    if (!json_is_object(head)) return truth_of(head);
    if (gives_grant && is_account(json_object_get(head, "owner"), &doubt->receiver)) return NO;
    if (is_opened) return YES;

    enum truth binds = has_authority(check, name, writer_of(head), &doubt->account);
    if (binds != NO) return binds;
    if (doubt->harm == SEALS_TO_OUTER) return is_inner_collection(check, doubt, name, head);
    binds = takes_part(check, name, head, &doubt->account);
    if (doubt->harm != EXPOSES) return binds;
    if (binds == NEEDS_INDEX) return exposes_without_index(check, doubt);
    return binds == NO ? replaces_ciphertext(check, doubt) : binds;
}

static enum truth is_refused(struct cr_seal_check *check, struct cr_seal_doubt *doubt,
                             struct cr_state_value name)
{
    const enum truth truth = is_harmful(check, doubt, name);
    if (truth != YES || !doubt->is_signed) return truth;
    if (check->refuses_opened_at_once && is_pinned(check, name)) return YES;
    const struct cr_state_value id = {doubt->signed_id.bytes, CR_HASH_BYTES};
    const json_t *has_executed = find_fact(check, CR_FACT_EXECUTED, id, NULL);
    if (has_executed == NULL) return UNKNOWN;
    return json_is_true(has_executed) ? NO : YES;
}

static void refuse(struct cr_seal_check *check, const struct cr_seal_doubt *doubt, uint32_t name)
{
    const char *effect = "whose readers need this record as it is";
    char key[KEY_SHOWN_BYTES + 1] = {0};
    check->label = "damages-collection";
    if (doubt->harm == EXPOSES) {
        check->label = "not-sealed";
        effect = "and every node would show this plain value for ever";
    } else if (doubt->harm == SEALS_TO_OUTER) {
        check->label = "wrong-collection";
        effect = "but its value is sealed to the readers of a collection around that";
    }
    for (size_t i = 0; i < cr_min(doubt->key.count, KEY_SHOWN_BYTES); i++) {
        const uint8_t byte = doubt->key.bytes[i];
        key[i] = (char)(byte >= ' ' && byte <= '~' ? byte : '?');
    }
    check->err = cr_client_fail(check->why, CR_ERR_MALFORMED,
                                "'%s' is in the sealed collection %.*s, %s; nothing was sent", key,
                                (int)name, key, effect);
}

static void fail_without_index(struct cr_seal_check *check)
{
    if (!check->is_waiting || check->err != CR_OK) return;
    check->err = cr_client_fail(
        check->why, CR_ERR_UNAVAILABLE,
        "cannot find out whether a key is in a sealed collection: the nodes have no index "
        "(storage.index); ask another node");
}

/* False: the doubt remains. A refusal names the innermost collection that is known to bind. */
static bool decide(struct cr_seal_check *check, struct cr_seal_doubt *doubt)
{
    const struct cr_state_value key = first_bytes(&doubt->key, doubt->key.count);
    bool is_known = true;
    for (uint32_t name = doubt->above; next_name(key, &name) && name <= doubt->up_to;) {
        const enum truth truth = is_refused(check, doubt, first_bytes(&doubt->key, name));
        if (truth == YES) refuse(check, doubt, name);
        if (truth == NEEDS_INDEX) fail_without_index(check);
        is_known &= truth == YES || truth == NO;
    }
    return is_known || check->err != CR_OK;
}

void cr_seal_check_review(struct cr_seal_check *check)
{
    size_t kept = 0;
    check->is_waiting = true;
    check->is_unanswered = false;
    for (size_t i = 0; i < check->doubts_count && check->err == CR_OK; i++)
        if (!decide(check, &check->doubts[i])) check->doubts[kept++] = check->doubts[i];
    check->doubts_count = check->err == CR_OK ? kept : 0;
}

void cr_seal_check_drop_doubts(struct cr_seal_check *check)
{
    free(check->doubts);
    check->doubts = NULL;
    check->doubts_count = check->doubts_max = 0;
}

static void add_doubt(struct cr_seal_check *check, struct cr_state_value key,
                      struct cr_seal_doubt *doubt)
{
    CR_ASSERT(key.count <= sizeof doubt->key.bytes);
    if (check->guard->is_off || check->err != CR_OK) return;
    if (check->begun_us == 0) check->begun_us = cr_now_us();
    doubt->is_signed = check->signed_id != NULL;
    if (doubt->is_signed) doubt->signed_id = *check->signed_id;
    doubt->key.count = key.count;
    memcpy(doubt->key.bytes, key.bytes, key.count);
    if (decide(check, doubt)) return;
    if (check->doubts_count == check->doubts_max) {
        const size_t most = 2 * check->doubts_max + 1;
        struct cr_seal_doubt *more = reallocarray(check->doubts, most, sizeof *more);
        if (more == NULL) {
            check->err = cr_client_fail(check->why, CR_ERR_FULL, "out of memory");
            return;
        }
        check->doubts = more;
        check->doubts_max = most;
    }
    check->doubts[check->doubts_count++] = *doubt;
}

/* ---- what an operation would do. `tx` is its transaction, or NULL ---- */

static bool has_plain_value(const struct cr_op *op)
{
    const struct cr_state_value value = {op->value, op->value_bytes};
    if (op->type != CR_OP_PUT && (op->type != CR_OP_CHECK || value.count == 0)) return false;
    const bool is_link = value.count == sizeof(struct cr_seal_link) &&
                         memmem(op->key, op->key_bytes, LINKS, strlen(LINKS)) != NULL;
    const bool is_head = cr_seal_is_head(value) && name_of_head(key_of(op)) > 0;
    return !is_link && !is_head && !cr_seal_is_ciphertext(value);
}

static bool changes_readers(const struct cr_tx *tx, const struct cr_op *put, uint32_t name)
{
    struct cr_op op;
    bool has_check = false, has_link = false;
    if (!tx || !cr_seal_is_head((struct cr_state_value){put->value, put->value_bytes}))
        return false;
    for (size_t position = 0; cr_tx_op_next(tx, &position, &op);) {
        if (op.key_bytes <= name || memcmp(op.key, put->key, name) != 0) continue;
        const bool checks_head = op.type == CR_OP_CHECK && name_of_head(key_of(&op)) == name;
        if (checks_head && op.flags[0]) return true; /* it is the first head */
        has_check |= checks_head;
        has_link |= op.type == CR_OP_PUT && has_part(key_of(&op), name, LINKS);
    }
    return has_check && has_link;
}

static bool changes_own_record(const struct cr_tx *tx, const struct cr_op *op, uint32_t name)
{
    const struct cr_state_value key = key_of(op);
    const bool is_head = name_of_head(key) == name;
    if (op->type == CR_OP_PUT) return is_head && !changes_readers(tx, op, name);
    return (op->type == CR_OP_DELETE || op->type == CR_OP_GIVE) &&
           (is_head || has_part(key, name, LINKS) || has_part(key, name, GRANTS));
}

/* The longest name of the key whose head the transaction checks, or 0. */
static uint32_t find_checked_name(const struct cr_tx *tx, struct cr_state_value key)
{
    struct cr_op op;
    uint32_t longest = 0;
    for (size_t position = 0; cr_tx_op_next(tx, &position, &op);) {
        const uint32_t name = op.type == CR_OP_CHECK ? name_of_head(key_of(&op)) : 0;
        if (name > longest && name < key.count && memcmp(op.key, key.bytes, name + 1) == 0)
            longest = name;
    }
    return longest;
}

void cr_seal_check_add_sealed(struct cr_seal_check *check, struct cr_state_value key,
                              uint32_t name_bytes, const struct cr_hash *account)
{
    struct cr_seal_doubt doubt = {
        .harm = SEALS_TO_OUTER, .above = name_bytes, .up_to = key.count, .account = *account};
    add_doubt(check, key, &doubt);
}

static void add_op(struct cr_seal_check *check, const struct cr_tx *tx, const struct cr_op *op,
                   const struct cr_hash *account)
{
    const struct cr_state_value key = key_of(op), value = {op->value, op->value_bytes};
    if (has_plain_value(op)) {
        add_doubt(
            check, key,
            &(struct cr_seal_doubt){.harm = EXPOSES, .up_to = key.count, .account = *account});
    }
    for (uint32_t name = 0; next_name(key, &name);) {
        if (!changes_own_record(tx, op, name)) continue;
        const bool gives_grant = op->type == CR_OP_GIVE && has_part(key, name, GRANTS);
        struct cr_seal_doubt doubt = {.harm = gives_grant ? GIVES_GRANT : DAMAGES,
                                      .above = name - 1,
                                      .up_to = name,
                                      .account = *account,
                                      .receiver = op->to};
        add_doubt(check, key, &doubt);
    }
    const bool is_sealed = tx && op->type == CR_OP_PUT && cr_seal_is_ciphertext(value);
    const uint32_t checked = is_sealed ? find_checked_name(tx, key) : 0;
    if (checked > 0) cr_seal_check_add_sealed(check, key, checked, account);
}

void cr_seal_check_add_op(struct cr_seal_check *check, const struct cr_op *op,
                          const struct cr_hash *account)
{
    add_op(check, NULL, op, account);
}

/* The size of a proposal bounds the recursion. */
static void add_tx(struct cr_seal_check *check, const struct cr_tx *tx,
                   const struct cr_hash *account, bool adds_groups)
{
    struct cr_tx proposed;
    struct cr_op op;
    for (size_t position = 0; !check->guard->is_off && cr_tx_op_next(tx, &position, &op);) {
        add_op(check, tx, &op, account);
        if (op.type != CR_OP_PROPOSE || op.value_bytes > CR_PROPOSAL_BYTES_MAX ||
            cr_tx_decode_unsigned(op.value, op.value_bytes, &proposed) != CR_OK)
            continue;
        add_tx(check, &proposed, account, false);
        if (adds_groups) add_tx(check, &proposed, &proposed.account, true);
    }
}

void cr_seal_check_add_tx(struct cr_seal_check *check, const struct cr_tx *tx)
{
    add_tx(check, tx, &tx->account, true);
}

void cr_seal_check_add_signed(struct cr_seal_check *check, const struct cr_tx *tx)
{
    check->signed_id = &tx->id;
    cr_seal_check_add_tx(check, tx);
    check->signed_id = NULL;
}

void cr_seal_check_add_tx_as(struct cr_seal_check *check, const struct cr_tx *tx,
                             const struct cr_hash *account)
{
    add_tx(check, tx, account, false);
}
