/* SPDX-License-Identifier: Apache-2.0 */
/* signer.c: the key of a gateway, and the journal that belongs to it. */
#include "gateway/signer.h"
#include "client/ask.h"
#include "crypto/pkcs11_key.h"
#include "os/clock.h"

#include <stdlib.h>

enum { PROBING_US = 1000 * 1000 };

/* The entry that names the account and the chain of all others. */
static const struct cr_hash owner_name = {{0}};

static enum cr_err open_journal(struct cr_gateway_signer *signer, char why[CR_WHY_BYTES])
{
    json_t *owner = NULL;
    enum cr_err err = CR_OK;
    const char *fault = cr_journal_open(signer->path, &signer->journal);
    if (!fault) fault = cr_journal_find(signer->journal, &owner_name, &owner);
    if (fault) return cr_client_fail(why, CR_ERR_CONFIG, "--journal: %s: %s", signer->path, fault);
    if (owner && !cr_journal_has_hash(owner, "account", &signer->account)) {
        err = cr_client_fail(
            why, CR_ERR_CONFIG,
            "--journal: %s belongs to another account. If that account has this key now, add "
            "--account %s; otherwise name a new file",
            signer->path, cr_client_text(owner, "account"));
    }
    json_decref(owner);
    return err;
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
                               .account = signer->account,
                               .stamp = stamp,
                               .accepted_gap = options->once ? UINT64_MAX : options->accepted_gap};
    signer->newer = (struct cr_newer_writes){
        .client = client, .journal = signer->journal, .account = signer->account};
    signer->waking = (struct cr_timer){.fire = on_waking, .context = signer};
    cr_timer_set(&client->pool.loop, &signer->waking, cr_now_us() + CR_IDLING_US);
    if (err != CR_OK || !cr_pkcs11_file_of(signer->key)) return err;
    signer->hardware = cr_hardware_open(signer->key, &client->pool.loop);
    if (signer->hardware) return CR_OK;
    return cr_client_fail(why, CR_ERR_FULL, "out of memory, threads or file descriptors");
}

void cr_gateway_signer_close(struct cr_gateway_signer *signer)
{
    if (!signer) return;
    cr_timer_stop(&signer->client->pool.loop, &signer->waking);
    cr_hardware_close(signer->hardware);
    cr_flights_close(signer);
    json_decref(signer->printed.outcome);
    cr_call_free(signer->status);
    cr_completion_close(&signer->completion);
    cr_journal_close(signer->journal);
    free(signer);
}

/* An unready gateway gets no request that would show the end of a failure, so it writes itself. */
static void probe_journal(struct cr_gateway_signer *signer)
{
    const uint64_t now_us = signer->client->pool.loop.now_us;
    json_t *owner;
    if (now_us - signer->probed_us < PROBING_US) return;
    signer->probed_us = now_us;
    if (cr_journal_begin_group(signer->journal) != NULL) return;
    const char *fault = cr_journal_find(signer->journal, &owner_name, &owner);
    if (owner) fault = cr_journal_replace(signer->journal, &owner_name, owner, owner);
    (void)cr_journal_end_group(signer->journal, fault);
    json_decref(owner);
}

const char *cr_signer_obstacle(struct cr_gateway_signer *signer, char why[CR_WHY_BYTES])
{
    if (signer->hardware && !cr_hardware_is_ready(signer->hardware))
        return "the hardware module does not sign; see the log";
    if (signer->completion.state == CR_JOURNAL_HAS_GAP) return signer->completion.why;
    if (cr_journal_obstacle(signer->journal)) probe_journal(signer);
    const char *obstacle = cr_journal_obstacle(signer->journal);
    if (!obstacle) return NULL;
    (void)snprintf(why, CR_WHY_BYTES, "the journal of the gateway: %s", obstacle);
    return why;
}

const char *cr_signer_claim_journal(struct cr_gateway_signer *signer,
                                    const struct cr_hash *genesis_id)
{
    json_t *found, *own = json_pack("{s:o, s:o}", "account", cr_json_id(&signer->account),
                                    "genesis_id", cr_json_id(genesis_id));
    const char *fault = cr_journal_find(signer->journal, &owner_name, &found);
    if (!fault && !own) fault = "out of memory";
    if (!fault && !found) fault = cr_journal_replace(signer->journal, &owner_name, NULL, own);
    if (fault == cr_journal_race) fault = cr_journal_find(signer->journal, &owner_name, &found);
    if (!fault && found && !json_equal(found, own))
        fault =
            "it belongs to another chain or account; its operator must correct --api or --journal";
    json_decref(found);
    json_decref(own);
    return fault;
}
