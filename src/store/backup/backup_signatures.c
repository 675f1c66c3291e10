/* SPDX-License-Identifier: Apache-2.0 */
/* backup_signatures.c: verifies the signatures in a backup, which no digest covers. The keys come
 * from its newest saved state. */
#include <inttypes.h>
#include <stdlib.h>

#include "ledger/epochs/validators.h"
#include "ledger/governance/account_keys.h"
#include "ledger/governance/proposals.h"
#include "os/protocol.h"
#include "store/backup/backup_internal.h"
#include "store/epochs_internal.h"
#include "store/state/state_check.h"

enum { ACCOUNTS = 256 };

struct cr_backup_signatures {
    struct cr_backup_job *job;
    struct cr_backup_view view;
    struct cr_saved_state *saved;
    uint64_t epoch; /* of that state */
    struct {
        uint64_t epoch;
        uint32_t count;
        struct cr_genesis_validator list[CR_VALIDATORS_MAX];
    } validators;
    struct account {
        struct cr_hash id;
        enum cr_alg alg;
        struct cr_prepared_key *key; /* NULL: it has changed, or is not known */
    } accounts[ACCOUNTS];
    struct forged {
        uint64_t count, first;
    } certificates, vertices, txs;
};

static void note(struct forged *forged, uint64_t number)
{
    if (forged->count++ == 0) forged->first = number;
}

/* NULL: the state does not know it. */
static const struct cr_public_key *find_key(struct cr_backup_signatures *s, uint64_t epoch,
                                            uint32_t seat)
{
    if (epoch == 0 || epoch > s->epoch) return NULL;
    if (epoch != s->validators.epoch) {
        s->validators.epoch = epoch;
        s->validators.count = cr_validators_list(s->job->genesis, cr_saved_state_entries(s->saved),
                                                 epoch, s->validators.list);
    }
    return seat < s->validators.count ? &s->validators.list[seat].consensus_key : NULL;
}

bool cr_backup_signatures_add_record(struct cr_backup_signatures *s, const uint8_t *record,
                                     size_t count)
{
    struct cr_epoch_cert cert;
    if (s == NULL || !cr_epochs_record_cert(record, count, &cert)) return true;
    if (cr_epoch_is_recovery(cert.epoch.number))
        return true; /* its voters have no epoch before it */
    const struct cr_hash origin = cr_epoch_origin(&s->job->genesis->id, &cert.epoch);
    for (uint32_t i = 0; i < cert.votes_count; i++) {
        const uint8_t *signature;
        const uint32_t seat = cr_epoch_cert_vote(&cert, i, &signature);
        const struct cr_public_key *key = find_key(s, cert.epoch.number - 1, seat);
        if (key && !cr_signature_is_valid(key, CR_EPOCH_CONTEXT, CR_EPOCH_CONTEXT_BYTES, &origin,
                                          signature)) {
            note(&s->certificates, cert.epoch.number);
            return false;
        }
    }
    return true;
}

void cr_backup_signatures_add_vertex(struct cr_backup_signatures *s, const uint8_t *bytes,
                                     size_t count)
{
    uint8_t context[CR_VERTEX_CONTEXT_BYTES];
    struct cr_vertex vertex;
    if (s == NULL || cr_vertex_decode_head(bytes, count, &vertex) != CR_OK) return; /* a draft */
    const struct cr_public_key *key = find_key(s, vertex.header.epoch, vertex.header.author);
    if (key == NULL) return;
    cr_vertex_context(&s->job->genesis->id, context);
    if (vertex.sig_alg != key->alg ||
        !cr_signature_is_valid(key, context, sizeof context, &vertex.digest, vertex.signature))
        note(&s->vertices, vertex.header.epoch);
}

static const struct account *find_account(struct cr_backup_signatures *s, const struct cr_hash *id)
{
    struct account *account = &s->accounts[id->bytes[0] % ACCOUNTS];
    struct cr_public_key key;
    bool is_first, may_change;
    if (cr_hash_equal(&account->id, id)) return account;
    cr_verifier()->forget(account->key);
    *account = (struct account){.id = *id};
    if (cr_account_keys_find_signer(cr_saved_state_entries(s->saved), s->epoch, id, &key, &is_first,
                                    &may_change) &&
        !may_change) {
        account->alg = key.alg;
        account->key = cr_verifier()->prepare(&key);
    }
    return account;
}

void cr_backup_signatures_add_tx(void *context, const struct cr_history_item *item)
{
    struct cr_backup_signatures *s = context;
    const struct cr_tx *tx = &item->tx;
    /* A later transaction may have a key that the state does not know yet. */
    if (s == NULL || item->commit > cr_saved_state_head(s->saved)->index) return;
    if (!tx->signature) {
        struct cr_group_proposal proposal;
        if (!cr_proposals_find(cr_saved_state_entries(s->saved), &tx->id, &proposal))
            note(&s->txs, item->commit);
        return;
    }
    const struct account *account = find_account(s, &tx->account);
    if (account->key == NULL) return;
    struct cr_verify_item check = {.key = account->alg == tx->sig_alg ? account->key : NULL,
                                   .context = (const uint8_t *)CR_TX_CONTEXT,
                                   .context_bytes = CR_TX_CONTEXT_BYTES,
                                   .message = tx->id.bytes,
                                   .message_bytes = CR_HASH_BYTES,
                                   .signature = tx->signature,
                                   .signature_bytes = tx->signature_bytes};
    cr_verifier()->verify(&check, 1);
    if (!check.valid) note(&s->txs, item->commit);
}

static void warn_of_unknown_protocol(const struct cr_backup_signatures *s)
{
    char why[CR_PROTOCOL_WHY_BYTES];
    struct cr_entry_committee committee;
    const struct cr_state *state = cr_saved_state_entries(s->saved);
    if (cr_validators_stakes(s->job->genesis, state, s->epoch, &committee) &&
        !cr_knows_protocol(committee.protocol, why))
        cr_backup_report(s->job, false, "warning: %s", why);
}

enum cr_err cr_backup_signatures_begin(struct cr_backup_job *job, const struct cr_backup *backup,
                                       struct cr_backup_signatures **out)
{
    const struct cr_backup_file *save = NULL;
    *out = NULL;
    for (uint32_t i = 0; i < backup->files_count; i++)
        if (cr_backup_file_is(&backup->files[i], ".tree")) save = &backup->files[i];
    if (job->genesis == NULL || save == NULL) return CR_OK;
    struct cr_backup_signatures *s = calloc(1, sizeof *s);
    if (s == NULL) return cr_backup_out_of_memory(job);
    s->job = job;
    cr_backup_view_open(&s->view, job, backup, "state/");
    const enum cr_err err = cr_saved_state_open(
        &s->view.io, CR_NO_FOLDER, strchr(save->name, '/') + 1, &backup->genesis_id, &s->saved);
    if (err == CR_OK) {
        s->epoch = cr_saved_state_head(s->saved)->epoch.number;
        warn_of_unknown_protocol(s);
        *out = s;
        return CR_OK;
    }
    /* The check of the state reports its damage. */
    const enum cr_err obstacle = cr_backup_view_close(&s->view, CR_OK);
    free(s);
    return obstacle;
}

static void report(struct cr_backup_job *job, const struct forged *forged, const char *where)
{
    if (forged->count == 0) return;
    cr_backup_report(job, true,
                     "the backup has wrong signatures in %s %" PRIu64 " (%" PRIu64
                     " in all); if the "
                     "node has them too, back up another node into a new folder",
                     where, forged->first, forged->count);
}

enum cr_err cr_backup_signatures_end(struct cr_backup_signatures *s, enum cr_err err)
{
    if (s == NULL) return err;
    report(s->job, &s->certificates, "certificates, first for epoch");
    report(s->job, &s->vertices, "vertices, first in epoch");
    report(s->job, &s->txs, "transactions, first in commit");
    for (uint32_t i = 0; i < ACCOUNTS; i++)
        cr_verifier()->forget(s->accounts[i].key);
    cr_saved_state_close(s->saved);
    err = cr_backup_view_close(&s->view, err);
    free(s);
    return err;
}
