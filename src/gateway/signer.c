/* SPDX-License-Identifier: Apache-2.0 */
/* signer.c: the key of a gateway, and the journal that belongs to it. */
#include "gateway/signer.h"
#include "client/ask.h"
#include "crypto/pkcs11_key.h"
#include "gateway/owner.h"
#include "os/clock.h"

#include <stdlib.h>

enum { PROBING_US = 1000 * 1000, UPGRADING_US = 200 * 1000 };

static enum cr_err open_journal(struct cr_gateway_signer *signer, char why[CR_WHY_BYTES])
{
    struct cr_hash owner = signer->account;
    char hex[2 * CR_HASH_BYTES + 1];
    const char *fault = cr_journal_open(signer->path, &signer->journal);
    signer->packs.journal = signer->journal;
    if (!fault) fault = cr_owner_read_account(signer->journal, &owner);
    if (fault) return cr_client_fail(why, CR_ERR_CONFIG, "--journal: %s: %s", signer->path, fault);
    if (cr_hash_equal(&owner, &signer->account)) return CR_OK;
    cr_hex_encode(owner.bytes, CR_HASH_BYTES, hex);
    return cr_client_fail(
        why, CR_ERR_CONFIG,
        "--journal: %s belongs to another account. If that account has this key now, add "
        "--account %s; otherwise name a new file",
        signer->path, hex);
}

/* Until this succeeds, each write gets a row. */
static void allow_packs(void *context)
{
    struct cr_gateway_signer *signer = context;
    if (cr_owner_allow_packs(&signer->packs, &signer->account) != NULL)
        cr_timer_set(&signer->client->pool.loop, &signer->upgrading, cr_now_us() + UPGRADING_US);
}

/* Otherwise the nodes would prune past the mark of a gateway that waits for its first request. */
static void on_waking(void *context)
{
    struct cr_gateway_signer *signer = context;
    struct cr_loop *loop = &signer->client->pool.loop;
    if (signer->has_had_request) return;
    cr_timer_set(loop, &signer->waking, loop->now_us + CR_IDLING_US);
    if (!signer->status) signer->status = cr_ask(signer->client, &cr_status_question);
}

enum cr_err cr_gateway_signer_open(struct cr_client *client,
                                   const struct cr_gateway_options *options,
                                   struct cr_gateway_signer **out, char why[CR_WHY_BYTES])
{
    struct cr_gateway_signer *signer = *out = calloc(1, sizeof *signer);
    if (!signer) return cr_client_fail(why, CR_ERR_FULL, "out of memory");
    signer->key = options->key;
    cr_secret_key_public(signer->key, &signer->public);
    signer->account = options->account ? *options->account : cr_public_key_account(&signer->public);
    signer->path = options->journal_file;
    signer->once = options->once;
    signer->client = client;
    signer->quota = (struct cr_quota_watch){.client = client, .account = signer->account};
    TAILQ_INIT(&signer->asking);
    TAILQ_INIT(&signer->guarding);
    TAILQ_INIT(&signer->completing);
    TAILQ_INIT(&signer->pricing);
    TAILQ_INIT(&signer->redoing);
    TAILQ_INIT(&signer->packing);
    TAILQ_INIT(&signer->storing);
    TAILQ_INIT(&signer->sending);
    TAILQ_INIT(&signer->flights);
    TAILQ_INIT(&signer->shared_flights);
    const enum cr_err err = open_journal(signer, why);
    const int stamp =
        err == CR_OK ? cr_stamp_open(options->stamps_folder, signer->path, &signer->account) : -1;
    signer->completion =
        (struct cr_completion){.client = client,
                               .journal = signer->journal,
                               .packs = &signer->packs,
                               .account = signer->account,
                               .stamp = stamp,
                               .accepted_gap = options->once ? UINT64_MAX : options->accepted_gap};
    signer->newer = (struct cr_newer_writes){
        .client = client, .journal = signer->journal, .account = signer->account};
    signer->waking = (struct cr_timer){.fire = on_waking, .context = signer};
    cr_timer_set(&client->pool.loop, &signer->waking, cr_now_us() + CR_IDLING_US);
    signer->upgrading = (struct cr_timer){.fire = allow_packs, .context = signer};
    if (err == CR_OK && options->shares_signatures) allow_packs(signer);
    if (err != CR_OK || !cr_pkcs11_file_of(signer->key)) return err;
    signer->hardware = cr_hardware_open(signer->key, &client->pool.loop);
    if (signer->hardware) return CR_OK;
    return cr_client_fail(why, CR_ERR_FULL, "out of memory, threads or file descriptors");
}

void cr_gateway_signer_close(struct cr_gateway_signer *signer)
{
    if (!signer) return;
    cr_timer_stop(&signer->client->pool.loop, &signer->waking);
    cr_timer_stop(&signer->client->pool.loop, &signer->upgrading);
    cr_hardware_close(signer->hardware);
    cr_flights_close(signer);
    json_decref(signer->printed.outcome);
    cr_call_free(signer->status);
    cr_completion_close(&signer->completion);
    cr_packs_free(&signer->packs);
    cr_journal_close(signer->journal);
    free(signer);
}

/* An unready gateway gets no request that would show the end of a failure, so it writes itself. */
static void probe_journal(struct cr_gateway_signer *signer)
{
    const uint64_t now_us = signer->client->pool.loop.now_us;
    if (now_us - signer->probed_us < PROBING_US) return;
    signer->probed_us = now_us;
    cr_owner_rewrite(signer->journal);
}

/* Every write needs these. */
static const char *read_common_rows(struct cr_gateway_signer *signer)
{
    struct cr_open_list open;
    struct cr_sequence sequence;
    const char *fault = cr_journal_begin_reading(signer->journal);
    if (!fault) fault = cr_packs_exist(&signer->packs, &(bool){false});
    if (!fault) fault = cr_open_list_read(signer->journal, &signer->ended, &open);
    if (!fault) fault = cr_sequence_read(signer->journal, &sequence);
    cr_journal_end_reading(signer->journal);
    return fault;
}

const char *cr_signer_obstacle(struct cr_gateway_signer *signer, char why[CR_WHY_BYTES])
{
    if (signer->hardware && !cr_hardware_is_ready(signer->hardware))
        return "the hardware module does not sign; see the log";
    if (signer->completion.state == CR_JOURNAL_HAS_GAP) return signer->completion.why;
    if (cr_journal_obstacle(signer->journal)) probe_journal(signer);
    const char *obstacle = cr_journal_obstacle(signer->journal);
    if (!obstacle) obstacle = read_common_rows(signer);
    if (!obstacle) return NULL;
    (void)snprintf(why, CR_WHY_BYTES, "the journal of the gateway: %s", obstacle);
    return why;
}
