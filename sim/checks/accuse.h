/* SPDX-License-Identifier: Apache-2.0 */
/* accuse.h: evidence against validators, and the offences that the chain records.
 *
 * A correct node reports what it has seen (host/evidence_reporter.h). Liars send false evidence,
 * and true evidence repeatedly (false_evidence.c). Requirements:
 *   - only offences of liars are recorded, each at the same commit at every node;
 *   - when the faults are over, the chain has an offence of every validator that a correct node has
 *     evidence against, also for a later epoch, and every correct node knows the newest one;
 *   - a correct node announces an offence once, and sends no evidence for a recorded one.
 */
#ifndef CR_SIM_ACCUSE_H
#define CR_SIM_ACCUSE_H

#include "body.h"
#include "ledger/ledger.h"

struct cr_sim;
struct cr_sim_node;

struct cr_offence {
    uint64_t epoch;
    uint32_t author;
    enum cr_conflict conflict;
    uint64_t commit_index;
    uint64_t since_us; /* when the first node has executed that commit */
};

/* What a process knows about a validator. Evidence for other epochs has to wait until the offence
 * is recorded. */
struct cr_sim_accused {
    uint64_t epoch, since_us;  /* of its newest evidence that has to be recorded; 0: none */
    uint64_t recorded;         /* epoch of the newest offence that it has announced; 0: none */
    enum cr_conflict conflict; /* of that offence */
};

struct cr_accusations {
    struct cr_offence *offences; /* recorded ones: one per author, epoch and (protocol 2) kind */
    uint32_t offences_count, offences_max;
    uint64_t refused_total; /* operations of liars that the ledger has refused */
    uint64_t executed_total;
};

/* Gives the validators of the genesis their keys. */
void cr_sim_accuse_init(struct cr_sim *sim);
/* Puts a transaction with `evidence` into the mempool of this node, which signs it. */
void cr_sim_accuse_send(struct cr_sim_node *node, const uint8_t *evidence, size_t bytes);
/* A correct node has executed a transaction. */
void cr_sim_accuse_on_result(struct cr_sim *sim, uint32_t node,
                             const struct cr_ledger_tx_result *result);
/* The host of a correct node gets evidence, announces a recorded offence, or sends evidence. */
void cr_sim_accuse_on_evidence(struct cr_sim_node *node, uint32_t author, uint64_t epoch);
void cr_sim_accuse_on_news(struct cr_sim_node *node, const struct cr_entry_offence *offence);
void cr_sim_accuse_on_report(const struct cr_sim_node *node, const struct cr_tx *tx);
/* Whether the chain has every offence that a running process of a correct node has reported, and
 * every correct one of the first `seats` nodes knows the newest ones. Ignores what is younger than
 * `age_us`. */
bool cr_sim_accuse_is_settled(const struct cr_sim *sim, uint32_t seats, uint64_t age_us);
void cr_sim_accuse_check_end(struct cr_sim *sim);

/* Finds authors of two vertices in one slot, from the vertices of one or more logs. Zero it before
 * the first call. */
struct cr_sim_blame {
    struct cr_map slots;     /* epoch, round and author, hashed -> place in digests */
    struct cr_hash *digests; /* the first vertex of each */
    uint32_t count, count_max;
    uint32_t guilty; /* bit mask */
};
void cr_sim_blame_add(struct cr_sim_blame *blame, const struct cr_sim_body *vertex);
/* A node has started. Its last process may have ended before its reports were final. So it must
 * report again every equivocation that its restored vertices show; else the run fails. */
void cr_sim_accuse_check_start(struct cr_sim_node *node);

/* ---- false_evidence.c ---- */
/* A liar sends evidence that proves nothing, or nothing new. `kind` is a value of false-evidence,
 * or CR_PERJURY_ELSEWHERE: a vertex of the victim that is signed for another chain. The victim is
 * the first correct node of the group. False: the liar does not have enough vertices of it yet. */
enum { CR_PERJURY_TRUE = 7, CR_PERJURY_ELSEWHERE = 10 };
bool cr_perjure(struct cr_sim_node *node, uint32_t kind, uint32_t group);
/* Sends useless transactions: one that was executed before, one twice, or random bytes; kind <
 * 3. */
void cr_send_junk(struct cr_sim_node *node, uint32_t kind, struct cr_prng *prng);

#endif
