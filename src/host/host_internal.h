/* SPDX-License-Identifier: Apache-2.0 */
/* host_internal.h: what the files of this folder share. */
#ifndef CR_HOST_HOST_INTERNAL_H
#define CR_HOST_HOST_INTERNAL_H

#include "host/bars.h"
#include "host/evidence_reporter.h"
#include "host/freshness.h"
#include "host/host.h"
#include "host/jail_watch.h"
#include "host/wall_clock.h"
#include "wire/payload.h"

/* {bytes u32, record} repeated. */
struct cr_range_records {
    uint8_t *bytes; /* [4 + CR_LOG_RECORD_BYTES_MAX] */
    uint32_t bytes_count;
    uint32_t count;  /* of whole records */
    uint32_t slices; /* in which the one record has come so far; 0: it came whole */
};

/* A request for old commits, and its answer until the core takes it. */
struct cr_range_request {
    bool open;       /* waits for an answer */
    uint32_t number; /* unique; vertices of an older request of this lane are ignored */
    uint64_t from_commit;
    uint32_t skip;                   /* vertices of from_commit that earlier answers contained */
    bool uncommitted;                /* requests uncommitted vertices instead of commits */
    uint32_t peer;                   /* who was asked last; then the sender of the held answer */
    uint8_t *frame;                  /* CR_FRAME_BYTES_MAX bytes: its vertices */
    struct cr_payload vertices;      /* those not yet given to the verifier */
    bool verifying_all;              /* all have been given to the verifier */
    uint32_t verifying;              /* vertices at the verifier */
    bool forged;                     /* a vertex had a wrong signature or payload */
    struct cr_range_records records; /* of the answer; slices outlast it */
    uint32_t named;                  /* vertices of the answer that the records name */
    bool is_closing;                 /* the answer ends with the closing commit of the epoch */
    bool is_confirmed;               /* says the core */
    struct cr_payload unadopted;     /* the records that the core has not got yet */
};

struct cr_range_requests {
    struct cr_range_request items[CR_SYNC_LANES];
    uint32_t newest;
    uint32_t queue[CR_SYNC_LANES]; /* lanes whose answers the core wants, in order */
    uint32_t queue_count;
    uint32_t verifying;               /* vertices at the verifier, also of void requests */
    uint32_t owed[CR_VALIDATORS_MAX]; /* answers that a peer owes us */
    struct cr_authors owe_cert; /* peers that were asked for the certificate of the next epoch */
    struct cr_claim claim;      /* scratch for the check of an answer */
    struct cr_vertex vertex;    /* also scratch */
};

struct cr_recovery;

struct cr_host_draft {
    enum { CR_DRAFT_NONE = 0, CR_DRAFT_STORING, CR_DRAFT_SIGNING } state;
    uint64_t sequence; /* of its STORE; 0: it comes from the log */
    struct cr_event_vertex vertex;
    struct cr_header header;
};

struct cr_host_yield {
    uint64_t since_us; /* our payloads wait for a peer that lags; 0: they do not */
    uint64_t paid_us;  /* the waits so far have used up the budget until then */
};

struct cr_host {
    struct cr_host_view view;
    struct cr_host_config config;
    struct cr_host_io io;
    struct cr_effects effects;
    struct cr_wall_clock wall_clock;
    struct cr_freshness freshness;
    bool stepping;
    bool signing;     /* a vertex of ours is with the signer */
    bool is_observer; /* in this epoch */
    struct cr_host_draft draft;
    uint32_t stores_open;  /* vertices given to the disk, not yet in the log */
    uint64_t stored;       /* sequence of the newest vertex given to the disk */
    uint64_t durable_told; /* greatest sequence the core has been told of */
    uint32_t waiting_told;
    uint32_t start_round; /* highest round that an earlier process may have signed */
    bool guard_lost;      /* the guard is marked as lost, until a vertex is signed */
    bool has_new_key;     /* since the beginning of this epoch */
    /* Position of the first vertex of each round above the horizon; sequence 0: none. */
    struct cr_log_position first_of_round[CR_ROUND_WINDOW];
    uint32_t round_of_first[CR_ROUND_WINDOW];
    struct cr_log_position newest;  /* position of the vertex logged last */
    struct cr_authors sending_have; /* peers that knew HAVE when they last connected */
    struct cr_authors paused;       /* peers whose frame was refused for want of room */
    struct cr_host_yield yield;
    struct cr_peer_health health_told[CR_VALIDATORS_MAX]; /* to the running core */
    struct {
        uint64_t us, executed_index;
        uint32_t rounds[CR_VALIDATORS_MAX];
    } last_level; /* what cr_host_update_level saw */
    struct cr_range_requests ranges;
    struct cr_host_bars *bars;
    struct cr_own_sender sender;
    struct cr_bucket peer_txs[CR_VALIDATORS_MAX];  /* limits the messages TRANSACTION */
    struct cr_bucket handovers[CR_VALIDATORS_MAX]; /* the same, for those of other accounts */
    struct cr_authors had_votes;                   /* in any epoch of this process */
    struct cr_evidence_reporter *evidence;
    struct cr_jail_watch jail;
    uint64_t evidence_us; /* last run of `evidence` and `jail` */
    bool has_no_core;
    struct cr_state_sync *state_sync; /* may be NULL */
    struct cr_recovery *recovery;
    uint8_t *log_record;               /* room for a record while the host recovers, else NULL */
    uint8_t *cert_read, *cert_written; /* [CR_EPOCH_CERT_BYTES_MAX] */
};

static inline uint64_t cr_host_now_us(const struct cr_host *host)
{
    return host->io.now_us(host->io.context);
}

/* The net may know seats of a later epoch, and a seat may have become ours. */
static inline bool cr_host_is_peer(const struct cr_host *host, uint32_t peer)
{
    return host->has_no_core ||
           (peer < host->view.committee.validators_count && peer != host->view.self);
}

static inline void cr_host_tell(const struct cr_host *host, const struct cr_host_news *news)
{
    host->io.report(host->io.context, news);
}

/* effects.c: passes one event to the core and performs the effects. Never call it while effects are
 * performed. */
void cr_host_step(struct cr_host *host, struct cr_event *event);
void cr_host_note_position(struct cr_host *host, uint32_t round,
                           const struct cr_log_position *position);

/* What identifies the answer to a request (peer/peers.h). */
static inline uint64_t cr_host_vertex_tag(const struct cr_hash *digest)
{
    return cr_load_le(digest->bytes, 8);
}
static inline uint64_t cr_host_range_tag(const struct cr_message *sync_or_range)
{
    return sync_or_range->from_commit ^ (uint64_t)sync_or_range->skip << 40;
}

static inline void cr_host_time_request(struct cr_host *host, uint32_t peer,
                                        enum cr_request_class class, uint64_t tag)
{
    if (cr_authors_has(&host->paused, peer)) return; /* its answer would not be read */
    cr_peers_asked(&host->view.peers, peer, class, tag, cr_host_now_us(host));
}

/* health.c: runs the table of peers, and tells the core what has changed in it. */
void cr_host_watch_peers(struct cr_host *host, uint64_t now_us);
void cr_host_watch_traffic(struct cr_host *host);

/* blame.c */
/* Counts faults of a peer, and cuts it off if a correct peer would not have made them. */
void cr_host_blame(struct cr_host *host, uint32_t peer, uint32_t reason, uint32_t count);

/* Tells the operator and the chain that an author of the running epoch has signed both. */
void cr_host_report_conflict(struct cr_host *host, uint64_t epoch,
                             const struct cr_host_conflict *conflict);

/* peer_tx.c: the frame has passed cr_tx_message_check. */
void cr_host_take_peer_tx(struct cr_host *host, uint32_t peer, const uint8_t *frame, size_t count);

/* vertices.c */
enum cr_host_taken { CR_HOST_TAKEN, CR_HOST_NO_ROOM, CR_HOST_REFUSED };
/* Decodes and checks a vertex of a peer, and gives it to the verifier. `lane`: of the range that it
 * was requested with; CR_SYNC_LANES: none. */
enum cr_host_taken cr_host_verify_vertex(struct cr_host *host, uint32_t peer, const uint8_t *bytes,
                                         uint32_t count, uint32_t lane);

/* range_requests.c */
void cr_ranges_init(struct cr_arena *arena, struct cr_range_requests *ranges);
void cr_ranges_request(struct cr_host *host, const struct cr_effect *effect);
void cr_ranges_take(struct cr_host *host, const struct cr_effect *give);
/* Returns whether a confirmed commit names the vertex. */
bool cr_ranges_on_verified(struct cr_host *host, const struct cr_host_verified *verified);
void cr_ranges_void(struct cr_host *host); /* drops all requests and answers */

/* range_answers.c */
void cr_ranges_on_answer(struct cr_host *host, uint32_t peer, const struct cr_message *range);
void cr_ranges_run(struct cr_host *host); /* verifies the answers that the core wants */

/* The certificate of the next epoch confirms the closing commit of this one. */
void cr_ranges_on_cert(struct cr_host *host, uint32_t peer, const struct cr_epoch_cert *cert);

/* range_records.c */
/* Takes the slices of a large record out of an answer, and puts the record in when it is whole.
 * `request` NULL: they are only taken out. False: they do not fit together. */
CR_MUST_CHECK bool cr_ranges_join_slices(struct cr_range_request *request,
                                         struct cr_message *range);
void cr_ranges_keep_records(struct cr_range_request *request, const struct cr_message *range);
/* Gives the core the next record of a confirmed answer. False: there is none. */
bool cr_ranges_adopt_next(struct cr_host *host, struct cr_range_request *request);

/* epochs.c: begins the epoch that the executed state is in, with a new core. */
CR_MUST_CHECK enum cr_err cr_host_begin_epoch(struct cr_host *host,
                                              struct cr_host_failure *failure);
/* Replaces the core by one for the next epoch, if the running epoch is over. */
CR_MUST_CHECK enum cr_err cr_host_end_epoch(struct cr_host *host, struct cr_host_failure *failure);
/* Whether the key may have signed the round after the guard's. A signer gives a digest only if it
 * is sure that this vertex was its last (docs/spec/signing.md, "Without the log"). */
static inline bool cr_host_guard_may_lag(const struct cr_host *host)
{
    const struct cr_guard_record *guard = &host->config.guard, *signer = host->config.signer;
    if (signer && cr_hash_equal(&signer->digest, &guard->digest)) return false;
    return cr_guard_names_vertex(guard);
}
/* Records in the guard that `round` of the running epoch may have been signed. The log that would
 * show it is lost, and the next start could find everything that the guard knows in the new log. */
CR_MUST_CHECK enum cr_err cr_host_retire_round(struct cr_host *host, uint32_t round,
                                               struct cr_host_failure *failure);
/* Sends START to the core. False: there are no random numbers. */
CR_MUST_CHECK bool cr_host_start_core(struct cr_host *host, uint32_t signed_round,
                                      enum cr_memory memory);

/* trusted_checkpoint.c: if the trusted epoch has begun, compares how it began here with the
 * configured origin. `running` is the epoch that begins now. CR_ERR_UNTRUSTED: they differ. */
CR_MUST_CHECK enum cr_err cr_host_check_trusted(struct cr_host *host,
                                                const struct cr_epoch *running,
                                                struct cr_host_failure *failure);

static inline enum cr_err cr_host_fail(struct cr_host_failure *failure, enum cr_err err,
                                       enum cr_host_problem problem)
{
    *failure = (struct cr_host_failure){.err = err, .problem = problem};
    return err;
}

/* epoch_votes.c: makes the votes (core/certify.h) and their callbacks. */
struct cr_certify *cr_host_init_votes(struct cr_arena *arena, struct cr_host *host);
/* Whether a past epoch began like this according to the executed state. Also true if the state
 * cannot be read. */
bool cr_host_began_here(const struct cr_genesis *genesis, const struct cr_log_reader *log,
                        const struct cr_epoch *epoch);

/* drafts.c */
void cr_drafts_restore(struct cr_host *host, const struct cr_event_vertex *vertex);
/* Before START. Whether a restored draft is to be signed; else it is dropped. */
bool cr_drafts_resume(struct cr_host *host, uint32_t signed_round);
void cr_drafts_sign_if_durable(struct cr_host *host);
void cr_drafts_withdraw(struct cr_host *host); /* the epoch is over, and the signer may be away */

/* traffic.c: for how many bytes of payload our connections have room. Once for each proposal. */
uint64_t cr_host_payload_room(struct cr_host *host);
/* The members whose queues our next vertex would only make longer. */
struct cr_authors cr_host_find_backlog(const struct cr_host *host);

#endif
