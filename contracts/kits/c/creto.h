/* SPDX-License-Identifier: Apache-2.0 */
/* creto.h: the kit for contracts in C.
 *
 * No function returns an error: a failure ends the call with a message, and the ledger undoes all
 * that the call did. Each call has new memory, so nothing is freed. */
#ifndef CRETO_KIT_H
#define CRETO_KIT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* The oldest protocol on which the module is to run. PROTOCOL in the Makefile sets it. */
#ifndef CRETO_PROTOCOL
#define CRETO_PROTOCOL 3
#endif

/* Defines a function that can be called from outside: EXPORT(add) { ... } */
#define EXPORT(name) __attribute__((export_name(#name))) void export_##name(void)

/* ---- bytes and memory ---- */

/* `data` is NULL only where a function says that it can find nothing. */
struct bytes {
    const uint8_t *data;
    size_t count;
};

#define TEXT(literal) ((struct bytes){(const uint8_t *)"" literal, sizeof(literal) - 1})

bool bytes_equal(struct bytes a, struct bytes b);
struct bytes bytes_join(struct bytes a, struct bytes b);
/* Whether it has 1 to 64 letters, digits, '_', '-' and '.'. A label is safe as a part of a key. */
bool bytes_are_label(struct bytes text);

/* Memory that is aligned to 8 and not cleared. */
void *creto_allocate(size_t count);

/* These three are instructions of WebAssembly. <string.h> has more. */
#define memcpy  __builtin_memcpy
#define memmove __builtin_memmove
#define memset  __builtin_memset

/* A word of 64 bits with this value in each byte. */
#define EACH_BYTE(value) (UINT64_C(0x0101010101010101) * (value))

/* ---- ids and hashes ---- */

struct id {
    uint8_t bytes[32];
};

bool id_equal(const struct id *a, const struct id *b);
bool id_is_zero(const struct id *id);
/* 64 lower-case digits. */
struct bytes id_to_hex(const struct id *id);
void creto_write_hex(const struct id *id, char text[64]);
/* Takes both cases. NULL: the text is not 64 hexadecimal digits. */
const struct id *id_from_hex(struct bytes text);

/* ---- amounts: whole numbers from 0 to AMOUNT_MAX; a result outside fails the call ---- */

#define AMOUNT_MAX ((uint64_t)INT64_MAX)

uint64_t amount_add(uint64_t a, uint64_t b);
uint64_t amount_subtract(uint64_t a, uint64_t b);
uint64_t amount_multiply(uint64_t a, uint64_t b);
/* a * b / divisor, rounded down. The product may have 128 bits. */
uint64_t creto_mul_div(uint64_t a, uint64_t b, uint64_t divisor);
struct bytes amount_to_text(uint64_t amount);
/* False: the text is not an amount in decimal digits, without a sign or leading zeros. */
bool amount_from_text(struct bytes text, uint64_t *amount);

/* ---- this call ---- */

struct context {
    struct id self, owner;
    struct id caller;       /* an account, a group or a contract; zeros in a query */
    struct id organisation; /* whose quota the caller uses, or zeros */
    struct id transaction, genesis;
    uint64_t commit;
    uint64_t time_ms;        /* Unix time: "not before T" is safe, "not after T" is not */
    uint64_t ledger_time_ms; /* leaves outages out */
};

/* Asks the host only once. */
const struct context *creto_context(void);
struct bytes creto_input(void);
void creto_output(struct bytes output);
/* What the caller pays. A paid call fails unless the contract asks for this. */
uint64_t creto_amount(void);
_Noreturn void creto_fail(struct bytes message);
/* Shown only in dry runs and tests. */
void creto_log(struct bytes line);

#define REQUIRE(condition, literal) ((condition) ? (void)0 : creto_fail(TEXT(literal)))

/* ---- records: own keys have 1 to 191 bytes, without the contract's id and the slash ---- */

/* `data` is NULL if there is no such record. */
struct bytes creto_get(struct bytes key);
void creto_put(struct bytes key, struct bytes value);
void creto_delete(struct bytes key);
/* An amount as decimal text. A missing record is 0, and 0 deletes the record. */
uint64_t creto_get_amount(struct bytes key);
void creto_put_amount(struct bytes key, uint64_t amount);

struct record {
    struct id owner, writer;
    uint64_t version;
    struct bytes value;
};

/* Any record of the ledger, by its whole key. False: there is none. */
bool creto_read(struct bytes key, struct record *record);

/* ---- accounts, events, other contracts ---- */

/* -1: there is no such account. */
int64_t creto_balance(const struct id *account);
/* 0: it is no member. -1: there is no such group. */
int64_t creto_weight(const struct id *group, const struct id *member);
void creto_transfer(const struct id *to, uint64_t amount);
void creto_emit(struct bytes name, struct bytes data);
/* Returns the output. If `code` is not NULL, the call fails unless the contract has that code. */
struct bytes creto_call(const struct id *contract, const struct id *code, struct bytes function,
                        uint64_t amount, struct bytes input);

/* ---- roles, whose names are labels, and the emergency stop ---- */

void creto_require_owner(void);
/* Each fails unless the contract's owner calls. */
void creto_grant(struct bytes role, const struct id *account);
void creto_revoke(struct bytes role, const struct id *account);
bool creto_has_role(struct bytes role, const struct id *account);
void creto_require_role(struct bytes role);

/* The owner or a caller with the role "guardian" stops. Only the owner resumes. */
void creto_stop(void);
void creto_resume(void);
/* Fails during a stop. Begin each function that moves assets with it. */
void creto_require_running(void);

/* ---- receivers and deadlines ---- */

/* Writes the record "contract". Call it in `init`. */
void creto_mark_contract(void);
/* A module for protocol 3 recognises only itself, and contracts that have marked themselves. */
bool creto_is_contract(const struct id *id);
/* Fails if the id does not exist, or is a contract other than the caller. */
void creto_require_receiver(const struct id *id);
/* The clock for deadlines: ledger time, without pauses if the module is for protocol 4. */
uint64_t creto_running_ms(void);

/* ---- cryptography ---- */

/* `key` may be NULL. */
const struct id *creto_blake3(const struct id *key, struct bytes data);
const struct id *creto_sha256(struct bytes data);
/* ML-DSA-44, -65 or -87, by the length of the key. */
bool creto_verify(struct bytes key, struct bytes message, struct bytes context,
                  struct bytes signature);

/* ---- reading JSON ---- */

enum { JSON_MEMBERS_MAX = 16, JSON_DEPTH_MAX = 16 };

struct json {
    size_t count;
    struct json_member {
        struct bytes name, value;
        bool taken;
    } members[JSON_MEMBERS_MAX];
};

/* Checks that the text is one object. An empty text counts as {}. A name must not repeat or have
 * escapes, so that no other reader can see another meaning in the same text. */
void json_open(struct json *object, struct bytes text);
/* Fails if a member has not been taken, so that a misspelt name is not ignored. */
void json_close(const struct json *object);
bool json_has(const struct json *object, const char *name);
/* Each takes a member, and fails if it is missing or has another type. */
struct bytes json_text(struct json *object, const char *name);
const struct id *json_id(struct json *object, const char *name);
uint64_t json_amount(struct json *object, const char *name); /* 250 or "250" */
bool json_bool(struct json *object, const char *name);
/* Any value as JSON text, for json_open or json_next. */
struct bytes json_raw(struct json *object, const char *name);
/* Takes the next item from an array that json_raw has returned. False: there are no more. The item
 * is the member "item" of `holder`. `at` begins as 0. */
bool json_next(struct bytes array, size_t *at, struct json *holder);

/* ---- writing JSON ---- */

/* Begins as {0}. Members with a name make an object; with the name NULL they make an array. */
struct json_writer {
    uint8_t *data;
    size_t count, room;
};

/* The text must be UTF-8. */
void json_put_text(struct json_writer *writer, const char *name, struct bytes text);
void json_put_id(struct json_writer *writer, const char *name, const struct id *id);
void json_put_amount(struct json_writer *writer, const char *name, uint64_t amount);
void json_put_bool(struct json_writer *writer, const char *name, bool value);
void json_put_raw(struct json_writer *writer, const char *name, struct bytes json);
/* Each ends the writer, and returns its text. */
struct bytes json_object(struct json_writer *writer);
struct bytes json_array(struct json_writer *writer);

/* ---- a map that can be iterated ----
 *
 * `map` is a name that no other key of the contract begins with. The records are MAP/is/KEY with
 * the value, MAP/at/N with the key, MAP/of/KEY with N + 1, and MAP/count. */

/* `data` is NULL if there is no such key. */
struct bytes map_get(struct bytes map, struct bytes key);
void map_put(struct bytes map, struct bytes key, struct bytes value);
/* The last key takes the position of the removed one. False: there was no such key. */
bool map_remove(struct bytes map, struct bytes key);
uint64_t map_count(struct bytes map);
/* Positions begin at 0. `data` is NULL from map_count on. */
struct bytes map_key_at(struct bytes map, uint64_t position);

#endif
