/* SPDX-License-Identifier: Apache-2.0 */
/* table.c: the validators of the held epoch.
 *
 *   table/0, table/1   64 seats each, as struct seat lies in memory
 *   key/SEAT           hash of the consensus key that has endorsed it | era u64 | cosigner key */
#include "crypto/hash.h"
#include "link.h"

enum { SEATS_PER_RECORD = 64, TABLE_RECORDS = CR_VALIDATORS_MAX / SEATS_PER_RECORD };

struct cosigner {
    struct cr_hash endorser;
    uint64_t era;
    uint8_t key[CR_MLDSA44_KEY_BYTES];
};

static struct bytes table_key(size_t number)
{
    return bytes_join(TEXT("table/"), amount_to_text(number));
}

static struct seat *allocate_seats(void)
{
    return creto_allocate(CR_VALIDATORS_MAX * sizeof(struct seat));
}

struct table load_table(void)
{
    struct table table = {.seats = allocate_seats()};
    for (size_t i = 0; i < TABLE_RECORDS && table.count == i * SEATS_PER_RECORD; i++) {
        const struct bytes part = creto_get(table_key(i));
        memcpy(table.seats + table.count, part.data, part.count);
        table.count += part.count / sizeof(struct seat);
    }
    for (size_t i = 0; i < table.count; i++)
        table.total += table.seats[i].stake;
    return table;
}

static struct bytes take_key(struct cr_reader *in)
{
    REQUIRE(take_number(in, 1) == CR_ALG_MLDSA65, "the table has an unknown format");
    return take_bytes(in, CR_MLDSA65_KEY_BYTES);
}

static void take_seat(struct cr_reader *in, struct seat *out)
{
    const struct bytes name = take_sized(in, 1);
    REQUIRE(name.count <= sizeof out->name, "the table has an unknown format");
    memset(out, 0, sizeof *out);
    out->name_bytes = (uint8_t)name.count;
    memcpy(out->name, name.data, name.count);
    (void)take_sized(in, 1); /* the address */
    out->stake = take_number(in, 8);
    const struct bytes key = take_key(in);
    out->key_hash = cr_hash_of(key.data, key.count);
    (void)take_key(in); /* for the transport */
}

void save_table(struct bytes encoded)
{
    struct cr_reader in = cr_reader_of(encoded.data, encoded.count);
    struct seat *seats = allocate_seats();
    uint64_t total = 0;
    REQUIRE(bytes_equal(take_bytes(&in, 4), TEXT("CVT3")), "the table has an unknown format");
    state.protocol = take_number(&in, 4);
    (void)take_hash(&in); /* of the settings */
    const size_t count = (size_t)take_number(&in, 2);
    REQUIRE(count <= CR_VALIDATORS_MAX, "the table has an unknown format");
    for (size_t i = 0; i < count; i++) {
        take_seat(&in, &seats[i]);
        total = amount_add(total, seats[i].stake);
    }
    close_bundle(&in);
    REQUIRE(total > 0, "the table has no stake");

    for (size_t i = 0, saved = 0; i < TABLE_RECORDS; i++) {
        const size_t here = (size_t)cr_min(count - saved, SEATS_PER_RECORD);
        creto_put(table_key(i), bytes_of(seats + saved, here * sizeof *seats));
        saved += here;
    }
}

/* ---- signers ---- */

uint32_t take_signer(struct cr_reader *bundle, const struct table *table, struct signers *signers)
{
    const uint32_t seat = (uint32_t)take_number(bundle, 2);
    REQUIRE(seat >= signers->seats_end, "the signers do not ascend");
    REQUIRE(seat < table->count && table->seats[seat].stake > 0, "a signer has no stake");
    signers->seats_end = seat + 1;
    signers->stake += table->seats[seat].stake;
    return seat;
}

struct bytes take_consensus_key(struct cr_reader *bundle, const struct seat *seat)
{
    const struct bytes key = take_bytes(bundle, CR_MLDSA65_KEY_BYTES);
    const struct cr_hash hash = cr_hash_of(key.data, key.count);
    REQUIRE(cr_hash_equal(&hash, &seat->key_hash), "a consensus key is not that of its seat");
    return key;
}

void require_quorum(const struct table *table, const struct signers *signers)
{
    REQUIRE(signers->stake >= table->total - cr_link_faulty(table->total),
            "the signers are no quorum");
}

/* ---- cosigner keys ---- */

static struct bytes cosigner_key(uint32_t seat)
{
    return bytes_join(TEXT("key/"), amount_to_text(seat));
}

struct bytes find_cosigner_key(const struct table *table, uint32_t seat)
{
    const struct cosigner *kept = (const void *)creto_get(cosigner_key(seat)).data;
    if (kept == NULL || kept->era != cr_era_start(state.epoch.number) ||
        !cr_hash_equal(&kept->endorser, &table->seats[seat].key_hash))
        return bytes_of(NULL, 0);
    return bytes_of(kept->key, sizeof kept->key);
}

/* seat u16 | era u64 | cosigner key | consensus key | signature */
EXPORT(key)
{
    struct cosigner cosigner;
    struct cr_hasher endorsed;
    load_state();
    require_open();
    const struct table table = load_table();
    struct cr_reader bundle = open_bundle();
    const uint32_t seat = take_signer(&bundle, &table, &(struct signers){0});
    cosigner.endorser = table.seats[seat].key_hash;
    cosigner.era = take_number(&bundle, 8);
    memcpy(cosigner.key, take_bytes(&bundle, sizeof cosigner.key).data, sizeof cosigner.key);
    const struct bytes endorser = take_consensus_key(&bundle, &table.seats[seat]);
    const struct bytes signature = take_bytes(&bundle, CR_MLDSA65_SIG_BYTES);
    close_bundle(&bundle);

    REQUIRE(cosigner.era == cr_era_start(state.epoch.number), "the key is of another era");
    cr_hasher_init(&endorsed);
    cr_hasher_add(&endorsed, &state.genesis_id, sizeof state.genesis_id);
    cr_hasher_add_le(&endorsed, cosigner.era, 8);
    cr_hasher_add(&endorsed, cosigner.key, sizeof cosigner.key);
    const struct cr_hash digest = cr_hasher_end(&endorsed);
    REQUIRE(creto_verify(endorser, bytes_of(&digest, sizeof digest), TEXT("creto/cosigner/1"),
                         signature),
            "the endorsement is false");
    creto_put(cosigner_key(seat), bytes_of(&cosigner, sizeof cosigner));
}

/* -> struct cr_link_seat for each seat. It tells a relayer what to send. */
EXPORT(seats)
{
    load_state();
    const struct table table = load_table();
    struct cr_link_seat *list = creto_allocate(table.count * sizeof *list);
    memset(list, 0, table.count * sizeof *list);
    for (uint32_t seat = 0; seat < table.count; seat++) {
        const struct bytes key = find_cosigner_key(&table, seat);
        const struct seat *held = &table.seats[seat];
        const struct id *name = creto_blake3(NULL, bytes_of(held->name, held->name_bytes));
        memcpy(list[seat].stake, &held->stake, sizeof list->stake);
        memcpy(list[seat].name_mark, name, CR_LINK_MARK_BYTES);
        memcpy(list[seat].consensus_mark, &held->key_hash, CR_LINK_MARK_BYTES);
        if (key.data) memcpy(list[seat].cosigner_mark, creto_blake3(NULL, key), CR_LINK_MARK_BYTES);
    }
    creto_output(bytes_of(list, table.count * sizeof *list));
}
