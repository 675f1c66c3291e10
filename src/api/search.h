/* SPDX-License-Identifier: Apache-2.0 */
/* search.h: a request that searches the index (store/index/index.h) in a snapshot of the state, and
 * reads contents from the log or the history. A search lasts for one turn. */
#ifndef CR_API_SEARCH_H
#define CR_API_SEARCH_H

#include "api/paging.h"
#include "api/request.h"
#include "store/index/index.h"
#include "wire/op_form.h"

struct cr_search {
    struct cr_request *request;
    struct cr_state_reader *reader;
    struct cr_index_search *index;
    uint64_t newest;        /* the commit of the answer */
    uint64_t floor;         /* contents up to this commit are gone */
    uint64_t complete_from; /* from this commit on it is known which records there were */
    uint64_t first_commit;  /* from which on the node has no gap */
    bool is_earlier;        /* `index`, `floor` and `complete_from` are those before a gap */
    bool needs_writers;     /* otherwise it may leave them zero */
    uint64_t loaded;        /* the log record in `vertex`; 0: none */
    struct cr_history_cursor cursor;
    struct cr_vertex vertex;
    uint8_t record[CR_VERTEX_BYTES_MAX]; /* not cleared from here on */
    uint8_t proposal[CR_PROPOSAL_BYTES_MAX], trace[CR_TRACE_BYTES_MAX];
};

/* A PUT or DELETE, by the sender of a transaction or by a contract. */
struct cr_write {
    struct cr_hash tx_id, account;
    struct cr_hash owner; /* after the commit `value_commit` */
    struct cr_state_value value;
};

/* Whether it has "Prefer: writer". Clients of version 0.4.0 compare whole answers, so for them
 * nodes of all versions must have the same members. */
bool cr_request_prefers_writer(struct cr_request *request);

/* NULL: the request was answered, with *result. */
struct cr_search *cr_search_open(struct cr_request *request, enum cr_served *result);
void cr_search_close(struct cr_search *search);

/* Moves the search to the unbroken range of commits before a gap that has `commit`. False: there is
 * none, and the search stays where it is. */
bool cr_search_move_to(struct cr_search *search, uint64_t commit);
/* Begins a second search for what is before the gap that ends with `floor`, and sets the first
 * commit of that gap. NULL: nothing is known there. End it with cr_index_end. */
struct cr_index_search *cr_search_before_gap(struct cr_search *search, uint64_t *gap_first);
/* 410, because commits up to `commit` are needed. */
enum cr_served cr_search_pruned(struct cr_search *search, uint64_t commit);

/* Reads the operation that wrote the value of a version, valid until the next call on this search.
 * False: it cannot be read, or the version is not above `floor`, which may have risen.
 * */
bool cr_search_write(struct cr_search *search, const uint8_t *key, uint32_t key_bytes,
                     const struct cr_version *version, struct cr_write *out);
json_t *cr_search_time_json(struct cr_search *search, uint64_t commit); /* NULL: not known */
/* Whether the snapshot of the state has this version. */
bool cr_search_current(struct cr_search *search, const uint8_t *key, uint32_t key_bytes,
                       const struct cr_version *version, struct cr_written_record *out);
/* Reads a version that is no deletion from wherever the node has it, valid until the next call.
 * Keys must ascend, and the versions of one key descend. False: as for cr_search_write. */
bool cr_search_record(struct cr_search *search, const uint8_t *key, uint32_t key_bytes,
                      const struct cr_version *version, struct cr_written_record *out);
/* Searches for the writer of a version that was given, or is from before protocol 3. It
 * never answers the request. Zero: not known. */
struct cr_hash cr_search_writer(struct cr_request *request, struct cr_state_value key,
                                uint64_t version);
/* NULL if it is not known, or not needed. */
json_t *cr_search_writer_json(const struct cr_search *search, const struct cr_hash *writer);
/* Like cr_paging_answer. It also says where the history begins, if that is pruned. */
enum cr_served cr_search_answer(struct cr_search *search, const char *name, json_t *frame);

#endif
