/* SPDX-License-Identifier: Apache-2.0 */
/* collection.h: sealed records, as the library and the commands use them. The numbers of rules are
 * those of docs/spec/sealed.md#rules. After an error, `prover.why` has a sentence for people.
 *
 *   collection.c  its file, and what a client remembers of it
 *   current.c     proves the head
 *   write.c       seals values
 *   mark.c        lets a writer recognise its values
 *   open.c        opens grants and values
 *   manage.c      changes readers
 *   library.c     the functions of client.h */
#ifndef CR_CLIENT_SEAL_COLLECTION_H
#define CR_CLIENT_SEAL_COLLECTION_H

#include "client/seal/identities.h"
#include "client/seal/prover.h"

struct cr_seal_pin {
    struct cr_hash genesis_id, manager;
    char name[CR_SEAL_NAME_BYTES_MAX + 1];
};

struct cr_seal_proven {
    struct cr_seal_head head;
    uint64_t version;
    uint64_t timestamp_ms; /* of its receipt; 0: it is not proven */
};

struct cr_seal_generation {
    uint32_t number;
    struct cr_hash key_hash;
    struct cr_age_identity *identity; /* owned; NULL: no grant has given it */
};

struct cr_collection {
    struct cr_seal_pin pin;
    bool is_unproven;         /* rule 9 */
    bool uses_marks;          /* see mark.c */
    uint64_t unknown_senders; /* counts the values that were opened without a sender */
    char *memory_path;        /* owned; NULL: nothing outlasts this object */
    struct cr_seal_proven remembered, current;
    struct cr_identities identities;

    /* Those that count, the newest first. */
    struct cr_seal_generation *generations;
    uint32_t generations_count;
    struct cr_hash wanted_link; /* zero: the list is complete */
    struct cr_authors granting; /* the nodes whose grants were read */
    uint64_t granting_until_us; /* from then on they are asked again */
    struct cr_prover prover;
};

/* ---- collection.c ---- */

CR_MUST_CHECK enum cr_err cr_seal_pin_name(struct cr_seal_pin *pin, const char *name,
                                           char why[CR_WHY_BYTES]);
CR_MUST_CHECK enum cr_err cr_seal_pin_load(const char *path, struct cr_seal_pin *out,
                                           char why[CR_WHY_BYTES]);
/* It is no error if the file says this already. */
CR_MUST_CHECK enum cr_err cr_seal_pin_save(const char *path, const struct cr_seal_pin *pin,
                                           char why[CR_WHY_BYTES]);
/* It does not read options->file, and borrows the client and the trust. */
CR_MUST_CHECK enum cr_err cr_seal_open(struct cr_client *client, const struct cr_trust *trust,
                                       const struct cr_seal_pin *pin,
                                       const struct cr_collection_options *options,
                                       struct cr_collection **out, char why[CR_WHY_BYTES]);
/* Makes `current` the remembered head. */
void cr_seal_remember(struct cr_collection *c);
void cr_seal_forget_generations(struct cr_collection *c);

/* "NAME/" and the rest. */
struct cr_seal_key cr_seal_key_of(const struct cr_collection *c, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
enum cr_seal_place { CR_SEAL_OUTSIDE, CR_SEAL_RESERVED, CR_SEAL_VALUE };
enum cr_seal_place cr_seal_place_of(const struct cr_seal_pin *pin, struct cr_state_value key);

/* ---- current.c ---- */

enum cr_seal_role { CR_SEAL_READER, CR_SEAL_WRITER, CR_SEAL_MANAGER };
/* Sets `current`, by the rules for this role. CR_ERR_NOT_FOUND: it has no head. */
CR_MUST_CHECK enum cr_err cr_seal_prove_head(struct cr_collection *c, enum cr_seal_role role);

/* ---- write.c ---- */

json_t *cr_seal_put_op(const char *key, const uint8_t *value, size_t count);
/* Version 0: the record must be absent. */
json_t *cr_seal_check_op(const char *key, uint64_t version);
/* Refuses a key outside the collection, and a value that is too large. */
CR_MUST_CHECK enum cr_err cr_seal_check_record(struct cr_collection *c, struct cr_state_value key,
                                               size_t value_bytes);
/* Both use `current`, which was proven for a writer. The value gets CR_SEALED_ADDED_BYTES more. */
CR_MUST_CHECK enum cr_err cr_seal_value(struct cr_collection *c, const struct cr_hash *sender,
                                        struct cr_state_value key, struct cr_state_value value,
                                        uint8_t *out);
json_t *cr_seal_head_check_op(const struct cr_collection *c);
/* Proves the head, and appends the CHECK and the PUT to a list. */
CR_MUST_CHECK enum cr_err cr_seal_add_put(struct cr_collection *c, const struct cr_hash *sender,
                                          struct cr_state_value key, struct cr_state_value value,
                                          json_t *operations);

/* ---- mark.c ---- */

/* It is random, unless the collection `uses_marks`. */
struct cr_age_nonce cr_seal_make_nonce(const struct cr_collection *c, struct cr_state_value key,
                                       struct cr_state_value value);
/* Whether an unreadable item of cr_seal_open_answer is this value, as `sender` has sealed it with
 * one of the identities. `c` may be NULL. */
bool cr_seal_is_marked(const struct cr_collection *c, const json_t *item,
                       const struct cr_hash *sender, struct cr_state_value key,
                       struct cr_state_value value);

/* ---- open.c ---- */

struct cr_unsealed {
    struct cr_plaintext value;
    struct cr_hash sender, transaction; /* zero: not known */
    struct cr_hash owner;               /* only of an unproven read */
    struct cr_age_file_key file_key;
    struct cr_age_nonce nonce; /* also of an unreadable value */
    bool is_sender_unknown;    /* rule 9: it may be a copy, so its file key is not given */
};
/* `record` is a node's JSON of a record or of a version, whose key is `key`. CR_ERR_MISMATCH: the
 * value is unreadable; other errors would be the same for the next record. */
CR_MUST_CHECK enum cr_err cr_seal_open_record(struct cr_collection *c, const json_t *key,
                                              const json_t *record, struct cr_unsealed *out);
/* The record with this key, by a receipt: a fresh one if any node has it. It stays sealed. */
CR_MUST_CHECK enum cr_err cr_seal_fetch(struct cr_collection *c, struct cr_state_value key,
                                        json_t **out);
/* Fetches and opens it. */
CR_MUST_CHECK enum cr_err cr_seal_get(struct cr_collection *c, struct cr_state_value key,
                                      struct cr_unsealed *out);
/* Opens the values in an answer, as cr_collection_open_answer says. Adds to *unreadable. */
CR_MUST_CHECK enum cr_err cr_seal_open_answer(struct cr_collection *c, json_t *answer,
                                              uint64_t *unreadable);
/* Asks the nodes for all generations that the identities can open. */
CR_MUST_CHECK enum cr_err cr_seal_load_generations(struct cr_collection *c);

/* ---- manage.c ---- */

struct cr_seal_change {
    struct cr_hash maker; /* the account that sends the grants */
    bool is_first;
    uint32_t added_count, removed_count;
    struct cr_hash added[CR_SEAL_READERS_MAX], removed[CR_SEAL_READERS_MAX];
};
/* Appends the operations of the two transactions to two lists. */
CR_MUST_CHECK enum cr_err cr_seal_change(struct cr_collection *c,
                                         const struct cr_seal_change *change, json_t *grants,
                                         json_t *head_operations, struct cr_seal_head *next);
/* The operations that pass these grants to a managing group, so that their maker cannot delete them
 * later. NULL: the maker is the manager. */
json_t *cr_seal_gives(const struct cr_collection *c, const struct cr_hash *maker,
                      const json_t *grants);
/* Appends lists of operations to `transactions`, which grant all own generations to a reader. */
CR_MUST_CHECK enum cr_err cr_seal_grant(struct cr_collection *c, const struct cr_hash *reader,
                                        json_t *transactions);

#endif
