/* SPDX-License-Identifier: Apache-2.0 */
/* certify.h: votes on the ends of epochs, and the certificates that they make
 * (docs/spec/certificates.md 6.8).
 *
 * When an epoch begins, each validator of the one before signs its origin, once, and sends the vote
 * to all peers, whatever epoch they are in. A quorum of votes is a certificate, which is stored and
 * sent to peers that request it. A fork in another epoch shows in votes and certificates for
 * another origin than ours, and in the newest commit of a peer. If more than F stake contradicts
 * this node, it halts.
 *
 * A core lives for one epoch; this object lives as long as the process. Pure: keys, files and
 * the network belong to the host. */
#ifndef CR_CORE_CERTIFY_H
#define CR_CORE_CERTIFY_H

#include "base/arena.h"
#include "core/ballot.h"
#include "wire/message.h"

enum {
    CR_CERTIFY_OPEN = 16,      /* newest epochs, for which votes are collected */
    CR_CERTIFY_BATCH_MAX = 32, /* certificates for one request */
    /* Per peer and second: votes in the certificates that are sent to it, and votes of it on older
     * epochs. Both cost reads. */
    CR_CERTIFY_SERVED_MAX = 10000,
    CR_CERTIFY_OLD_VOTES_MAX = 1,
};

/* News for the log. */
enum cr_certify_news {
    CR_CERTIFY_CERTIFIED = 0, /* a quorum has signed how this epoch began */
    CR_CERTIFY_DIFFERS,       /* `seat` has signed another end than ours */
    CR_CERTIFY_TWO_VOTES,     /* `seat` has signed two ends */
    CR_CERTIFY_NOT_SIGNED,    /* another origin was signed, or the vote could not be recorded */
    CR_CERTIFY_OTHER_COMMIT,  /* `seat` has made another commit of this index */
};

/* Callbacks to the host. A certificate in a call is valid until it returns. */
struct cr_certify_host {
    void *context;
    /* Fills in the stakes of an epoch by seat, [CR_VALIDATORS_MAX]. Returns how many; 0: not
     * known. */
    uint32_t (*stakes)(void *context, uint64_t epoch, uint64_t *stake);
    uint64_t (*next_epoch)(void *context, uint64_t epoch); /* of an earlier one, in any era */
    bool (*serves_batches)(void *context, uint32_t peer);
    /* Whether an earlier epoch began like this here. */
    bool (*is_ours)(void *context, const struct cr_epoch *epoch);
    /* Whether we have made another commit of this index. */
    bool (*is_other)(void *context, uint64_t index, const struct cr_hash *digest);
    /* Signs our vote, and records it durably before it returns. False: another origin was signed
     * for this epoch, or a later epoch. */
    bool (*sign)(void *context, uint64_t epoch, const struct cr_hash *origin, uint8_t *signature);
    /* Whether `seat` has signed this origin of `epoch`, with its key of the epoch before. */
    bool (*verify)(void *context, uint64_t epoch, uint32_t seat, const struct cr_hash *origin,
                   const uint8_t *signature);
    bool (*has)(void *context, uint64_t epoch);
    /* The certificate of an epoch; its votes are valid until the next call of `get`. */
    bool (*get)(void *context, uint64_t epoch, struct cr_epoch_cert *out);
    /* False: disk or memory is full. The certificate is made or requested again later. */
    bool (*put)(void *context, const struct cr_epoch_cert *cert);
    void (*keep)(void *context, const struct cr_epoch_cert *vote); /* evidence of two branches */
    void (*send)(void *context, uint32_t peer, const struct cr_message *message); /* may be lost */
    /* More than F stake has signed another end of an epoch, or claims other commits: send the core
     * CR_EVENT_REFUTED. Called only by cr_certify_run. */
    void (*refuted)(void *context);
    /* `number`: the epoch, or the index of the commit. */
    void (*tell)(void *context, enum cr_certify_news news, uint32_t seat, uint64_t number);
};

/* Why a message was refused. */
enum cr_certify_refusal {
    CR_CERTIFY_MALFORMED = 0, /* no correct node sends it */
    CR_CERTIFY_FORGED,        /* a bad signature, a signer that is no member, or no quorum */
    CR_CERTIFY_UNASKED,       /* a certificate that was not requested */
    CR_CERTIFY_TOO_MANY,      /* from one peer in a second */
    CR_CERTIFY_REFUSALS,
};

struct cr_certify_stats {
    uint64_t certified;         /* certificates of all epochs up to here are stored, or skipped */
    uint64_t skipped;           /* epochs before that one whose certificate no member has */
    bool is_behind;             /* older ones are missing that a member may have */
    uint64_t conflicts;         /* validators that have signed two ends of one epoch */
    struct cr_authors differed; /* validators that have signed another end or made another commit */
    uint64_t verified;          /* signatures of votes that were verified, alone or in a
                                   certificate */
    uint64_t refused[CR_CERTIFY_REFUSALS];
};

struct cr_certify;

/* `seats_max`: no epoch will have more seats. `host` is copied. */
struct cr_certify *cr_certify_init(struct cr_arena *arena, const struct cr_hash *genesis_id,
                                   uint32_t seats_max, const struct cr_certify_host *host);

/* An epoch has begun here; `self` is our seat, CR_VALIDATORS_MAX: none; `may_sign`: not while
 * halted. CR_ERR_CORRUPT: the state does not know the epoch before. */
CR_MUST_CHECK enum cr_err cr_certify_begin(struct cr_certify *certify, const struct cr_epoch *epoch,
                                           uint32_t self, bool may_sign);
/* Whether cr_certify_run would do anything now. */
bool cr_certify_is_due(const struct cr_certify *certify, uint64_t now_us);
/* Shows our votes again and asks for what is missing. `up`: the peers connected. */
void cr_certify_run(struct cr_certify *certify, const struct cr_authors *up, uint64_t now_us);

enum cr_certify_verdict {
    CR_CERTIFY_FINE = 0, /* used or ignored */
    CR_CERTIFY_FORM,     /* malformed: no correct node sends it */
    CR_CERTIFY_BAD,      /* a wrong signature */
};
/* Whether a certificate of this peer may be the answer to a batch. */
bool cr_certify_is_owed(const struct cr_certify *certify, uint32_t peer);
/* An EPOCH_VOTE or EPOCH_CERT of a peer. */
enum cr_certify_verdict cr_certify_receive(struct cr_certify *certify, uint32_t peer,
                                           const struct cr_message *message);
/* The newest commit of a peer, from its STATUS in any epoch. If this node has made another
 * commit of that index, one of the two is on another branch. The transport has authenticated the
 * peer. */
void cr_certify_check_commit(struct cr_certify *certify, uint32_t peer, uint64_t index,
                             const struct cr_hash *digest);
struct cr_certify_stats cr_certify_stats(const struct cr_certify *certify);
/* The votes on an epoch for which they are still collected; else NULL. Our seat is in `voted` if we
 * have signed it. */
const struct cr_ballot *cr_certify_ballot(const struct cr_certify *certify, uint64_t epoch);
/* The signature of `seat` on how such an epoch began here; NULL: it has not signed that. Valid
 * until the next call of cr_certify_begin. */
const uint8_t *cr_certify_signature(const struct cr_certify *certify, uint64_t epoch,
                                    uint32_t seat);

#endif
