/* SPDX-License-Identifier: Apache-2.0 */
#include "ledger/entry.h"

#include <string.h>

#include "crypto/hash.h"
#include "ledger/entry_name.h"
#include "ledger/named_entry.h"
#include "wire/cursor.h"
#include "wire/features.h"

enum { DRAFT_FILLER = 0xffff, DRAFT_FILLER_BYTES = 3 }; /* in its COMMITTEE entries */

struct cr_hash cr_entry_key(enum cr_entry_kind kind, const uint8_t *name, size_t name_bytes)
{
    uint8_t bytes[CR_ENTRY_NAME_BYTES_MAX] __attribute__((uninitialized));
    return cr_hash_of(bytes, cr_entry_name(kind, name, name_bytes, bytes));
}

static struct cr_writer begin_version(enum cr_entry_kind kind, uint64_t version, uint8_t *out)
{
    struct cr_writer writer = cr_writer_of(out, CR_ENTRY_BYTES_MAX);
    cr_write_le(&writer, (uint64_t)kind, 1);
    cr_write_le(&writer, version, 1);
    return writer;
}

static struct cr_writer begin(enum cr_entry_kind kind, uint8_t *out)
{
    return begin_version(kind, CR_ENTRY_VERSION, out);
}

uint32_t cr_entry_encode_account(const struct cr_entry_account *account, uint8_t *out)
{
    CR_ASSERT(account->balance <= CR_BALANCE_MAX);
    const bool has_id = !cr_hash_is_zero(&account->id);
    CR_ASSERT(cr_alg_key_bytes(account->alg) > 0 || (has_id && account->alg == 0));
    struct cr_writer writer = begin_version(CR_ENTRY_ACCOUNT, has_id ? 2 : 1, out);
    cr_write_le(&writer, (uint64_t)account->alg, 1);
    cr_write_le(&writer, account->registered_at, 8);
    cr_write_le(&writer, account->balance, 8);
    CR_ASSERT(writer.position == CR_ENTRY_ACCOUNT_HEAD_BYTES);
    if (has_id) cr_write_hash(&writer, &account->id);
    cr_write_bytes(&writer, account->key, cr_alg_key_bytes(account->alg));
    return (uint32_t)writer.position;
}

uint32_t cr_entry_encode_record(const struct cr_entry_record *record, uint8_t *out)
{
    CR_ASSERT(record->key_bytes >= 1 && record->key_bytes <= CR_STATE_KEY_BYTES_MAX);
    CR_ASSERT(record->value_bytes <= CR_STATE_VALUE_BYTES_MAX);
    struct cr_writer writer = begin(CR_ENTRY_RECORD, out);
    cr_write_hash(&writer, &record->owner);
    cr_write_le(&writer, record->version, 8);
    cr_write_le(&writer, record->key_bytes, 2);
    CR_ASSERT(writer.position == CR_ENTRY_RECORD_HEAD_BYTES);
    cr_write_bytes(&writer, record->key, record->key_bytes);
    if (record->value_bytes > 0) cr_write_bytes(&writer, record->value, record->value_bytes);
    return (uint32_t)writer.position;
}

struct cr_state_beginning cr_entry_record_beginning(const struct cr_hash *owner)
{
    struct cr_state_beginning beginning = {{CR_ENTRY_RECORD, CR_ENTRY_VERSION}};
    memcpy(beginning.bytes + 2, owner->bytes, sizeof owner->bytes);
    return beginning;
}

uint32_t cr_entry_encode_recent(const struct cr_entry_recent *recent, uint8_t *out)
{
    const bool has_result = recent->commit_index > 0;
    CR_ASSERT(recent->ops_count <= CR_OPS_MAX);
    struct cr_writer writer = begin_version(CR_ENTRY_RECENT, has_result ? 2 : 1, out);
    cr_write_hash(&writer, &recent->id);
    cr_write_le(&writer, recent->valid_until_commit, 8);
    CR_ASSERT(writer.position == CR_ENTRY_RECENT_BYTES);
    if (!has_result) return CR_ENTRY_RECENT_BYTES;
    cr_write_le(&writer, recent->commit_index, 8);
    cr_write_le(&writer, recent->position, 4);
    cr_write_le(&writer, recent->result, 1);
    cr_write_le(&writer, recent->ops_count, 2);
    cr_write_bytes(&writer, recent->ops, recent->ops_count);
    return (uint32_t)writer.position;
}

uint32_t cr_entry_encode_offence(const struct cr_entry_offence *offence, uint8_t *out)
{
    struct cr_writer writer = begin_version(CR_ENTRY_OFFENCE, offence->is_by_kind ? 2 : 1, out);
    cr_write_le(&writer, offence->conflict, 1);
    cr_write_hash(&writer, &offence->validator);
    cr_write_le(&writer, offence->epoch, 8);
    cr_write_le(&writer, offence->author, 2);
    cr_write_le(&writer, offence->round, 4);
    cr_write_hash(&writer, &offence->first);
    cr_write_hash(&writer, &offence->second);
    cr_write_le(&writer, offence->commit_index, 8);
    cr_write_hash(&writer, &offence->reporter);
    CR_ASSERT(writer.position == CR_ENTRY_OFFENCE_BYTES);
    if (offence->is_by_kind) cr_write_le(&writer, offence->charged, 8);
    return (uint32_t)writer.position;
}

uint32_t cr_entry_encode_validator(const struct cr_entry_validator *validator, uint8_t *out)
{
    CR_ASSERT(validator->seat < CR_VALIDATORS_MAX);
    struct cr_writer writer = begin(CR_ENTRY_VALIDATOR, out);
    cr_write_le(&writer, validator->seat, 2);
    cr_write_le(&writer, validator->since_epoch, 8);
    CR_ASSERT(writer.position == CR_ENTRY_VALIDATOR_HEAD_BYTES);
    return (uint32_t)writer.position +
           cr_profile_encode(&validator->profile, out + writer.position);
}

static uint64_t committee_version(uint32_t protocol)
{
    if (cr_protocol_has(protocol, CR_FEATURE_REVISED_RULES)) return 3;
    return cr_protocol_has(protocol, CR_FEATURE_GOVERNANCE) ? 2 : 1;
}

uint32_t cr_entry_encode_committee(const struct cr_entry_committee *committee, uint8_t *out)
{
    const uint64_t version = committee_version(committee->protocol);
    CR_ASSERT(committee->count >= 1 && committee->count <= CR_VALIDATORS_MAX);
    struct cr_writer writer = begin_version(CR_ENTRY_COMMITTEE, version, out);
    cr_write_le(&writer, committee->epoch, 8);
    if (version > 1) {
        cr_write_le(&writer, committee->protocol, 4);
        cr_write_hash(&writer, &committee->settings);
    }
    if (version == 2) cr_write_le(&writer, DRAFT_FILLER, DRAFT_FILLER_BYTES);
    cr_write_le(&writer, committee->count, 2);
    for (uint32_t i = 0; i < committee->count; i++)
        cr_write_le(&writer, committee->stake[i], 8);
    return (uint32_t)writer.position;
}

static struct cr_hash key_of_number(enum cr_entry_kind kind, uint64_t number, size_t bytes)
{
    uint8_t name[8];
    cr_store_le(name, number, bytes);
    return cr_entry_key(kind, name, bytes);
}

struct cr_hash cr_entry_validator_key(uint32_t seat)
{
    return key_of_number(CR_ENTRY_VALIDATOR, seat, 2);
}

struct cr_hash cr_entry_committee_key(uint64_t epoch)
{
    return key_of_number(CR_ENTRY_COMMITTEE, epoch, 8);
}

struct cr_hash cr_entry_offence_key(const struct cr_hash *validator, uint64_t epoch)
{
    uint8_t name[CR_HASH_BYTES + 8];
    struct cr_writer writer = cr_writer_of(name, sizeof name);
    cr_write_hash(&writer, validator);
    cr_write_le(&writer, epoch, 8);
    return cr_entry_key(CR_ENTRY_OFFENCE, name, sizeof name);
}

struct cr_hash cr_entry_offence_kind_key(const struct cr_hash *validator, uint64_t epoch,
                                         enum cr_conflict conflict)
{
    uint8_t name[CR_HASH_BYTES + 8 + 1];
    struct cr_writer writer = cr_writer_of(name, sizeof name);
    cr_write_hash(&writer, validator);
    cr_write_le(&writer, epoch, 8);
    cr_write_le(&writer, conflict, 1);
    return cr_entry_key(CR_ENTRY_OFFENCE, name, sizeof name);
}

/* Reads and checks the kind and version with which every entry begins. */
static enum cr_err open_version(struct cr_reader *reader, enum cr_entry_kind kind, uint64_t newest,
                                uint64_t *version)
{
    const uint64_t found = cr_read_le(reader, 1);
    *version = cr_read_le(reader, 1);
    if (reader->bad) return CR_ERR_TRUNCATED;
    if (found != (uint64_t)kind) return CR_ERR_MALFORMED;
    if (*version < CR_ENTRY_VERSION || *version > newest) return CR_ERR_VERSION;
    return CR_OK;
}

static enum cr_err open_entry(struct cr_reader *reader, enum cr_entry_kind kind)
{
    uint64_t version;
    return open_version(reader, kind, CR_ENTRY_VERSION, &version);
}

enum cr_err cr_entry_decode_account(const uint8_t *bytes, size_t count,
                                    struct cr_entry_account *out)
{
    struct cr_reader reader = cr_reader_of(bytes, count);
    uint64_t version;
    enum cr_err err = open_version(&reader, CR_ENTRY_ACCOUNT, 2, &version);
    if (err != CR_OK) return err;

    struct cr_entry_account account = {.alg = (enum cr_alg)cr_read_le(&reader, 1)};
    account.registered_at = cr_read_le(&reader, 8);
    account.balance = cr_read_le(&reader, 8);
    if (version == 2) account.id = cr_read_hash(&reader);
    if (reader.bad) return CR_ERR_TRUNCATED;
    if (version == 2 && cr_hash_is_zero(&account.id)) return CR_ERR_MALFORMED;
    const bool is_group = version == 2 && account.alg == 0;
    if (cr_alg_key_bytes(account.alg) == 0 && !is_group) return CR_ERR_MALFORMED;
    if (account.balance > CR_BALANCE_MAX) return CR_ERR_MALFORMED;
    account.key = cr_read_bytes(&reader, cr_alg_key_bytes(account.alg));
    err = cr_reader_end(&reader);
    if (err == CR_OK) *out = account;
    return err;
}

enum cr_err cr_entry_decode_record(const uint8_t *bytes, size_t count, struct cr_entry_record *out)
{
    struct cr_reader reader = cr_reader_of(bytes, count);
    const enum cr_err err = open_entry(&reader, CR_ENTRY_RECORD);
    if (err != CR_OK) return err;

    struct cr_entry_record record = {.owner = cr_read_hash(&reader)};
    record.version = cr_read_le(&reader, 8);
    record.key_bytes = (uint32_t)cr_read_le(&reader, 2);
    if (reader.bad) return CR_ERR_TRUNCATED;
    if (record.key_bytes < 1 || record.key_bytes > CR_STATE_KEY_BYTES_MAX) return CR_ERR_MALFORMED;
    record.key = cr_read_bytes(&reader, record.key_bytes);
    if (reader.bad) return CR_ERR_TRUNCATED;
    if (count - reader.position > CR_STATE_VALUE_BYTES_MAX) return CR_ERR_TOO_BIG;
    record.value_bytes = (uint32_t)(count - reader.position);
    record.value = bytes + reader.position;
    *out = record;
    return CR_OK;
}

/* Reads the fields that version 2 adds to a RECENT entry. False: their values are invalid. */
static bool read_result(struct cr_reader *reader, struct cr_entry_recent *out)
{
    out->commit_index = cr_read_le(reader, 8);
    out->position = (uint32_t)cr_read_le(reader, 4);
    out->result = (uint8_t)cr_read_le(reader, 1);
    out->ops_count = (uint32_t)cr_read_le(reader, 2);
    if (reader->bad) return true; /* cr_reader_end reports the truncation */
    out->ops = cr_read_bytes(reader, out->ops_count);
    return out->commit_index > 0 && out->ops_count >= 1 && out->ops_count <= CR_OPS_MAX;
}

enum cr_err cr_entry_decode_recent(const uint8_t *bytes, size_t count, struct cr_entry_recent *out)
{
    struct cr_reader reader = cr_reader_of(bytes, count);
    uint64_t version;
    enum cr_err err = open_version(&reader, CR_ENTRY_RECENT, 2, &version);
    if (err != CR_OK) return err;

    struct cr_entry_recent recent = {.id = cr_read_hash(&reader)};
    recent.valid_until_commit = cr_read_le(&reader, 8);
    if (version == 2 && !read_result(&reader, &recent)) return CR_ERR_MALFORMED;
    err = cr_reader_end(&reader);
    if (err == CR_OK) *out = recent;
    return err;
}

enum cr_err cr_entry_decode_offence(const uint8_t *bytes, size_t count,
                                    struct cr_entry_offence *out)
{
    struct cr_reader reader = cr_reader_of(bytes, count);
    uint64_t version;
    enum cr_err err = open_version(&reader, CR_ENTRY_OFFENCE, 2, &version);
    if (err != CR_OK) return err;

    struct cr_entry_offence offence = {.conflict = (enum cr_conflict)cr_read_le(&reader, 1)};
    offence.validator = cr_read_hash(&reader);
    offence.epoch = cr_read_le(&reader, 8);
    offence.author = (uint32_t)cr_read_le(&reader, 2);
    offence.round = (uint32_t)cr_read_le(&reader, 4);
    offence.first = cr_read_hash(&reader);
    offence.second = cr_read_hash(&reader);
    offence.commit_index = cr_read_le(&reader, 8);
    offence.reporter = cr_read_hash(&reader);
    offence.is_by_kind = version == 2;
    if (offence.is_by_kind) offence.charged = cr_read_le(&reader, 8);
    err = cr_reader_end(&reader);
    if (err != CR_OK) return err;
    const enum cr_conflict last = offence.is_by_kind ? CR_CONFLICT_EPOCH : CR_CONFLICT_STATEMENT;
    if (offence.conflict == CR_CONFLICT_NONE || offence.conflict > last) return CR_ERR_MALFORMED;
    if (offence.author >= CR_VALIDATORS_MAX) return CR_ERR_MALFORMED;
    if ((offence.round == 0) != (offence.conflict == CR_CONFLICT_EPOCH)) return CR_ERR_MALFORMED;
    if (cr_hash_compare(&offence.first, &offence.second) >= 0) return CR_ERR_MALFORMED;
    *out = offence;
    return CR_OK;
}

enum cr_err cr_entry_decode_validator(const uint8_t *bytes, size_t count,
                                      struct cr_entry_validator *out)
{
    struct cr_reader reader = cr_reader_of(bytes, count);
    enum cr_err err = open_entry(&reader, CR_ENTRY_VALIDATOR);
    if (err != CR_OK) return err;

    struct cr_entry_validator validator = {.seat = (uint32_t)cr_read_le(&reader, 2)};
    validator.since_epoch = cr_read_le(&reader, 8);
    if (reader.bad) return CR_ERR_TRUNCATED;
    if (validator.seat >= CR_VALIDATORS_MAX) return CR_ERR_MALFORMED;
    err = cr_profile_read(&reader, &validator.profile);
    if (err == CR_OK) err = cr_reader_end(&reader);
    if (err == CR_OK) *out = validator;
    return err;
}

/* Reads the fields that later versions add to a COMMITTEE entry. False: unsupported values. */
static bool read_rules(struct cr_reader *reader, uint64_t version, struct cr_entry_committee *out)
{
    out->protocol = (uint32_t)cr_read_le(reader, 4);
    out->settings = cr_read_hash(reader);
    const bool fits = version != 2 || cr_read_le(reader, DRAFT_FILLER_BYTES) == DRAFT_FILLER;
    return reader->bad || (fits && version == committee_version(out->protocol));
}

enum cr_err cr_entry_decode_committee(const uint8_t *bytes, size_t count,
                                      struct cr_entry_committee *out)
{
    struct cr_reader reader = cr_reader_of(bytes, count);
    uint64_t version;
    enum cr_err err = open_version(&reader, CR_ENTRY_COMMITTEE, 3, &version);
    if (err != CR_OK) return err;

    struct cr_entry_committee committee = {.epoch = cr_read_le(&reader, 8),
                                           .protocol = CR_PROTOCOL_1};
    if (version > 1 && !read_rules(&reader, version, &committee)) return CR_ERR_MALFORMED;
    committee.count = (uint32_t)cr_read_le(&reader, 2);
    if (reader.bad) return CR_ERR_TRUNCATED;
    if (committee.count < 1 || committee.count > CR_VALIDATORS_MAX) return CR_ERR_MALFORMED;
    for (uint32_t i = 0; i < committee.count; i++)
        committee.stake[i] = cr_read_le(&reader, 8);
    err = cr_reader_end(&reader);
    if (err == CR_OK) *out = committee;
    return err;
}

static enum cr_err key_of_account(const uint8_t *bytes, size_t count, struct cr_hash *key)
{
    struct cr_entry_account account;
    const enum cr_err err = cr_entry_decode_account(bytes, count, &account);
    if (err != CR_OK) return err;
    struct cr_public_key public_key = {.alg = account.alg};
    CR_ASSERT(account.key != NULL);
    memcpy(public_key.bytes, account.key, cr_alg_key_bytes(account.alg));
    const struct cr_hash name =
        cr_hash_is_zero(&account.id) ? cr_public_key_account(&public_key) : account.id;
    *key = cr_entry_key(CR_ENTRY_ACCOUNT, name.bytes, sizeof name.bytes);
    return CR_OK;
}

static enum cr_err key_of_record(const uint8_t *bytes, size_t count, struct cr_hash *key)
{
    struct cr_entry_record record;
    const enum cr_err err = cr_entry_decode_record(bytes, count, &record);
    if (err != CR_OK) return err;
    *key = cr_entry_key(CR_ENTRY_RECORD, record.key, record.key_bytes);
    return CR_OK;
}

static enum cr_err key_of_recent(const uint8_t *bytes, size_t count, struct cr_hash *key)
{
    struct cr_entry_recent recent;
    const enum cr_err err = cr_entry_decode_recent(bytes, count, &recent);
    if (err != CR_OK) return err;
    *key = cr_entry_key(CR_ENTRY_RECENT, recent.id.bytes, sizeof recent.id.bytes);
    return CR_OK;
}

static enum cr_err key_of_offence(const uint8_t *bytes, size_t count, struct cr_hash *key)
{
    struct cr_entry_offence offence;
    const enum cr_err err = cr_entry_decode_offence(bytes, count, &offence);
    if (err != CR_OK) return err;
    *key = offence.is_by_kind
               ? cr_entry_offence_kind_key(&offence.validator, offence.epoch, offence.conflict)
               : cr_entry_offence_key(&offence.validator, offence.epoch);
    return CR_OK;
}

static enum cr_err key_of_validator(const uint8_t *bytes, size_t count, struct cr_hash *key)
{
    struct cr_entry_validator validator;
    const enum cr_err err = cr_entry_decode_validator(bytes, count, &validator);
    if (err != CR_OK) return err;
    *key = cr_entry_validator_key(validator.seat);
    return CR_OK;
}

static enum cr_err key_of_committee(const uint8_t *bytes, size_t count, struct cr_hash *key)
{
    struct cr_entry_committee committee;
    const enum cr_err err = cr_entry_decode_committee(bytes, count, &committee);
    if (err != CR_OK) return err;
    *key = cr_entry_committee_key(committee.epoch);
    return CR_OK;
}

enum cr_err cr_entry_key_of(const uint8_t *bytes, size_t count, struct cr_hash *key)
{
    if (count == 0) return CR_ERR_TRUNCATED;
    switch ((enum cr_entry_kind)bytes[0]) {
    case CR_ENTRY_ACCOUNT: return key_of_account(bytes, count, key);
    case CR_ENTRY_RECORD: return key_of_record(bytes, count, key);
    case CR_ENTRY_RECENT: return key_of_recent(bytes, count, key);
    case CR_ENTRY_OFFENCE: return key_of_offence(bytes, count, key);
    case CR_ENTRY_VALIDATOR: return key_of_validator(bytes, count, key);
    case CR_ENTRY_COMMITTEE: return key_of_committee(bytes, count, key);
    }
    struct cr_entry_name name;
    struct cr_reader body;
    const enum cr_err err = cr_named_open(bytes, count, &name, &body);
    if (err == CR_OK) *key = cr_named_key(name);
    return err;
}
