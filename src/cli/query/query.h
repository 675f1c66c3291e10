/* SPDX-License-Identifier: Apache-2.0 */
/* query.h: what the commands share that ask a node and change nothing. */
#ifndef CR_CLI_QUERY_QUERY_H
#define CR_CLI_QUERY_QUERY_H

#include "cli/contract/lookup.h"
#include "cli/record_word.h"
#include "cli/requests.h"
#include "cli/seal/collections.h"

struct cr_query {
    struct cr_words words;
    struct cr_urls urls;
    struct cr_nodes nodes;
    const char *key, *owner, *writer;
    char writer_id[CR_ID_TEXT_BYTES]; /* if --writer is given */
    bool with_writer;
    uint64_t from, limit;
    const char *at; /* a commit or a date */
    struct cr_seal_words seal;
    struct cr_collection *collection; /* if --seal is given */
    uint64_t unreadable;              /* sealed values that did not open */
    bool json, hex;
    const char *contract;               /* the value of --contract */
    char contract_id[CR_ID_TEXT_BYTES]; /* if that is given; the contract exists */
    bool shows_only_value;
    uint64_t listed_commit; /* whose state the last list of records has shown */
};

#define CR_OPT_CONTRACT(query)                              \
    CR_OPT_TEXT("contract", "CONTRACT", &(query)->contract, \
                "read this contract's records; omit the contract id from keys")
#define CR_OPT_AT(query)                      \
    CR_OPT_TEXT("at", "N|DATE", &(query)->at, \
                "read the state after commit N, or at a time such as 2026-12-31T18:00:00Z")
#define CR_OPT_WRITER(query, help) \
    CR_OPT_TEXT("writer", "ACCOUNT", &(query)->writer, help, .repeat = CR_REPEAT_SAME)
enum { CR_CONTRACT_PREFIX_BYTES = 2 * CR_HASH_BYTES + 1 };

/* Reads the options in `more`, --json and those that name nodes. -1: go on; else the exit code. */
int cr_cli_open_query(const struct cr_command *command, int words, char **word,
                      struct cr_query *query, const struct cr_option *more, size_t more_count);
/* 64 hexadecimal digits. */
bool cr_cli_is_id(const char *text);
/* The first word as a key, which is empty if there is none. With --contract, the id and a slash
 * come before it. False: printed a failure. */
bool cr_cli_read_key(const struct cr_query *query, struct cr_record_key *out);
/* Adds that key to a path. */
bool cr_cli_add_key(const struct cr_query *query, char *path, size_t path_bytes);
/* With --contract, fails unless that is the owner of a record. Returns the exit code. */
int cr_cli_check_owner(const struct cr_query *query, const char *owner);
/* The id of the writer of a record or version; empty if it is not known. */
const char *cr_cli_writer_of(const json_t *record);
/* Whether a record or version passes --writer. Fails if its writer is not known. Returns the exit
 * code. */
int cr_cli_match_writer(const struct cr_query *query, const json_t *record, bool *matches);
/* The record of the first word, as of --at. A sealed value stays sealed. Returns the exit code. */
int cr_cli_fetch_record(struct cr_query *query, json_t **out);
/* With --seal, opens the values of an answer. Returns the exit code. */
int cr_cli_open_answer(struct cr_query *query, json_t *answer);
/* Says why such a value did not open, and who has sent it. */
struct cr_unreadable {
    char text[CR_WHY_BYTES + 128];
};
struct cr_unreadable cr_cli_unreadable(const json_t *item);
/* Text as it is, {"hex": ...} as bytes. On a terminal all but plain text is quoted. */
void cr_cli_print_value(const json_t *value);

/* ---- moment.c ---- */
/* Appends "at=N" to a path, after `separator`, if --at is given. Returns the exit code. */
int cr_cli_add_at(struct cr_query *query, char separator, char *path, size_t path_bytes);
/* The last millisecond of a day in UTC, or of a second as in RFC 3339, unless that has a
 * fraction. */
bool cr_moment_read(const char *text, uint64_t *unix_ms);

/* ---- operations.c ---- */
/* The "mode" and "operations" of a transaction or proposal. `status`: its status, with the
 * result of each operation and the trace; or NULL. */
void cr_cli_print_operations(const json_t *tx, const json_t *status);

/* ---- pages.c ---- */
struct cr_option cr_cli_limit_option(struct cr_query *query);
struct cr_listing {
    uint64_t count;
    bool is_unconfirmed;
};
/* Comes before a row is shown. From the first `origin` that a question with `history` has marked,
 * all rows are marked "unconfirmed", because its node has also chosen where the list goes on. */
void cr_cli_count_row(struct cr_listing *listing, const json_t *origin, json_t *row);
/* Visits up to query->limit items of the member `list`, page by page. Both return the exit code. */
typedef int cr_item_visit(void *context, json_t *item);
int cr_cli_visit_pages(struct cr_query *query, const char *path, const char *list,
                       cr_item_visit *visit, void *context);
/* The same, and it prints them. */
int cr_cli_print_pages(struct cr_query *query, const char *path, const char *list,
                       void (*print)(const json_t *item));

#endif
