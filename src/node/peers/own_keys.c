/* SPDX-License-Identifier: Apache-2.0 */
/* own_keys.c: loads the keys of this validator, and replaces them by those in keys/next when an
 * epoch begins with these (docs/spec/profiles.md). */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "audit/epoch_chain.h"
#include "config/genesis/genesis_file.h"
#include "crypto/pinning.h"
#include "ledger/epochs/validators.h"
#include "node/node_internal.h"
#include "store/keys/key_folder.h"
#include "wire/features.h"

enum { PATH_BYTES = CR_PATH_BYTES_MAX + 32 };

static struct cr_key_folder folder_of(const struct cr_node *node)
{
    return (struct cr_key_folder){&cr_files_system, node->config->keys};
}

static const char *path_of(const struct cr_node *node, const char *name, char path[PATH_BYTES])
{
    (void)snprintf(path, PATH_BYTES, "%s/%s", node->config->keys, name);
    return path;
}

static bool has_file(const struct cr_node *node, const char *name)
{
    char path[PATH_BYTES];
    return access(path_of(node, name, path), F_OK) == 0;
}

/* ---- start ---- */

static int check_loaded(const char *path, enum cr_err err)
{
    char text[CR_PATH_BYTES_MAX + 200];
    if (err == CR_OK) return CR_EXIT_OK;
    char name_of_user[CR_USER_NAME_BYTES];
    const char *user =
        err == CR_ERR_PERMISSION ? cr_secret_key_other_user(path, name_of_user) : NULL;
    const char *advice = "";
    if (err == CR_ERR_PERMISSION) advice = "; it must be a regular file with mode 0600";
    if (err == CR_ERR_NOT_FOUND)
        advice = "; mount its disk, run 'creto key restore', or create a new validator with "
                 "'creto init'";
    if (err == CR_ERR_MALFORMED)
        advice = "; it is damaged, or larger than 16 KiB: run 'creto key restore' with its backup";
    if (user != NULL) {
        snprintf(text, sizeof text,
                 "'%s' belongs to user '%s', who alone may use this key: start the node as that "
                 "user, or change the owner (chown)",
                 path, user);
    } else if (err == CR_ERR_CONFIG) {
        snprintf(text, sizeof text, "'%s' " CR_NODE_KEY_NAMES_MODULE, path);
    } else if (err == CR_ERR_SIGNATURE) {
        snprintf(text, sizeof text,
                 "'%s' is encrypted, and --passphrase-file or $CRETO_PASSPHRASE_FILE does not "
                 "name its passphrase",
                 path);
    } else {
        snprintf(text, sizeof text, "cannot use key '%s': %s%s", path, cr_err_text(err), advice);
    }
    return cr_node_refuse(CR_EXIT_USAGE, "key", text);
}

static int load_key(const struct cr_node *node, const char *name, struct cr_secret_key **out)
{
    char path[PATH_BYTES];
    return check_loaded(path, cr_node_key_load(path_of(node, name, path), out));
}

static int load_consensus_key(const struct cr_node *node, const char *name,
                              struct cr_consensus_key **out)
{
    char path[PATH_BYTES];
    return check_loaded(path, cr_consensus_key_load(path_of(node, name, path), out));
}

bool cr_node_keys_may_change(const struct cr_node *node)
{
    return cr_protocol_has(node->genesis->protocol, CR_FEATURE_KEY_ROTATION) ||
           node->rotation.file_epoch > 0 ||
           cr_protocol_has(node->config->accept_protocol, CR_FEATURE_KEY_ROTATION) ||
           has_file(node, "old");
}

static int compare_with_genesis(const struct cr_node *node)
{
    for (uint32_t seat = 0; seat < node->genesis->validators_count; seat++) {
        const struct cr_genesis_validator *v = &node->genesis->validators[seat];
        if (!cr_public_key_equal(&v->consensus_key, &node->own_key)) continue;
        if (cr_public_key_equal(&v->transport_key, &node->rotation.transport)) return CR_EXIT_OK;
        return cr_node_refuse(
            CR_EXIT_USAGE, "key",
            "transport.key is not the transport key that the genesis gives this validator");
    }
    if (cr_genesis_is_open(node->genesis)) return CR_EXIT_OK; /* it may join */
    return cr_node_refuse(
        CR_EXIT_USAGE, "key",
        "consensus.key is not the key of any validator in the genesis; is this the right key "
        "folder, and the right genesis?");
}

int cr_node_open_keys(struct cr_node *node)
{
    const struct cr_key_folder folder = folder_of(node);
    int code = load_consensus_key(node, "consensus.key", &node->consensus_key);
    if (code != CR_EXIT_OK) return code;
    node->own_key = node->consensus_key->public;
    const struct cr_hash account = cr_public_key_account(&node->own_key);
    if (cr_key_folder_recover(&folder, &account, &node->failure) != CR_OK)
        return cr_node_refuse_store(&node->failure);
    code = load_key(node, "transport.key", &node->transport_key);
    if (code != CR_EXIT_OK) return code;
    cr_secret_key_public(node->transport_key, &node->rotation.transport);
    if (cr_pinning_has_failed()) {
        cr_report(CR_LOG_LEVEL_WARN, "node", "keys-not-locked",
                  "text=\"keys may be swapped out; raise 'ulimit -l' to 8192\"");
    }
    return cr_node_keys_may_change(node) ? CR_EXIT_OK : compare_with_genesis(node);
}

bool cr_node_had_key(const struct cr_node *node, const struct cr_public_key *key)
{
    const struct cr_key_folder folder = folder_of(node);
    const struct cr_hash account = cr_public_key_account(key);
    char path[CR_KEY_PATH_BYTES];
    return cr_key_folder_find_old(&folder, &account, path);
}

bool cr_node_next_key(const struct cr_node *node, struct cr_public_key *out)
{
    struct cr_consensus_key *key = NULL;
    char path[PATH_BYTES];
    if (cr_consensus_key_load(path_of(node, "next/consensus.key", path), &key) != CR_OK)
        return false;
    *out = key->public;
    cr_consensus_key_free(key);
    return true;
}

/* ---- rotation ---- */

/* Everything in keys/next, opened. After the rotation: what it has replaced. */
struct next_keys {
    struct cr_consensus_key *consensus;
    struct cr_secret_key *transport;
    struct cr_public_key own;
    struct cr_guard *guard;
    struct cr_guard_record record;
};

static void close_next(struct next_keys *next)
{
    cr_consensus_key_free(next->consensus);
    cr_secret_key_free(next->transport);
    cr_guard_close(next->guard);
}

/* False: the epoch does not have these keys, or they cannot be loaded; the log says which file. */
static bool load_next(const struct cr_node *node, uint32_t seats, struct next_keys *next)
{
    bool is_named = false;
    if (!has_file(node, "next/consensus.key")) return false;
    if (load_consensus_key(node, "next/consensus.key", &next->consensus) != CR_EXIT_OK)
        return false;
    next->own = next->consensus->public;
    for (uint32_t seat = 0; seat < seats; seat++)
        is_named |= cr_public_key_equal(&node->validators[seat].consensus_key, &next->own);
    return is_named && load_key(node, "next/transport.key", &next->transport) == CR_EXIT_OK;
}

/* Whether this folder has been the validator until now, so that the next key has not signed
 * elsewhere. A guard that is merely not lost does not show that: `creto init` makes one, too. */
static bool has_signed_last_epoch(const struct cr_node *node, const struct cr_guard_record *guard)
{
    const uint64_t epoch =
        cr_max(node->rotation.proposed_epoch, guard->round > 0 ? guard->epoch : 0);
    return !guard->lost && epoch > 0 && epoch + 1 == node->view->epoch.number;
}

/* The next key signs here only after its guard has replaced keys/guard. A guard that is damaged,
 * missing or a copy may have come with a key from elsewhere. It is lost unless `is_unused`. */
static enum cr_err open_next_guard(struct cr_node *node, struct next_keys *next, bool is_unused)
{
    const struct cr_key_folder folder = folder_of(node);
    const struct cr_hash owner = cr_public_key_account(&next->own);
    char path[PATH_BYTES];
    bool found;
    enum cr_err err = cr_guard_open(path_of(node, "next/guard", path), &owner, &next->guard,
                                    &next->record, &found, &node->failure);
    if (err == CR_ERR_CORRUPT) {
        cr_report(CR_LOG_LEVEL_ERROR, "store", "file-damaged",
                  "file=next/guard text=\"it is rebuilt\"");
    } else if (err == CR_OK && is_unused && next->record.lost && next->record.epoch == 0) {
        cr_guard_close(next->guard);
        next->guard = NULL;
    } else {
        return err;
    }
    if (is_unused)
        err = cr_key_folder_renew_next_guard(&folder, &owner, &node->failure);
    else
        err = unlink(path) == 0 ? CR_OK : cr_store_fail_errno(&node->failure, "remove", path);
    if (err != CR_OK) return err;
    return cr_guard_open(path, &owner, &next->guard, &next->record, &found, &node->failure);
}

/* The mark comes first: the move replaces the only file that shows the loss. */
static enum cr_err move_files(struct cr_node *node, struct next_keys *next,
                              const struct cr_guard_record *guard)
{
    const struct cr_key_folder folder = folder_of(node);
    const struct cr_hash old = cr_public_key_account(&node->own_key);
    char path[PATH_BYTES];
    enum cr_err err = open_next_guard(node, next, has_signed_last_epoch(node, guard));
    if (err == CR_OK && guard->lost) err = cr_guard_mark_lost(next->guard, &node->failure);
    if (err == CR_OK) err = cr_key_folder_rotate(&folder, &old, &node->failure);
    if (err == CR_OK) (void)rmdir(path_of(node, "next", path)); /* unless it has other files */
    return err;
}

static void show_key(struct cr_node *node, const struct cr_secret_key *key)
{
    struct cr_net_failure failure;
    if (!node->net) return;
    if (cr_net_use_key(node->net, key, &failure) == CR_OK)
        node->rotation.shows_next = key != node->transport_key;
    else
        cr_report(CR_LOG_LEVEL_ERROR, "net", "key-not-used", "text=\"%s\"", failure.text);
}

static void use_next(struct cr_node *node, struct next_keys *next)
{
    const struct next_keys old = {.consensus = node->consensus_key,

                                  .transport = node->transport_key,
                                  .guard = node->guard};
    if (!old.consensus->secret && next->consensus->secret) {
        cr_report(CR_LOG_LEVEL_WARN, "node", "signer-not-used",
                  "text=\"the node itself has the new consensus key; run 'creto signer add', and "
                  "restart it\"");
    }
    node->signaller.config.key = node->consensus_key = next->consensus;
    node->transport_key = next->transport;
    node->own_key = next->own;
    node->guard = next->guard;
    cr_secret_key_public(node->transport_key, &node->rotation.transport);
    cr_signer_use_key(node->signer, node->consensus_key);
    cr_disk_use_guard(node->disk, node->guard);
    show_key(node, node->transport_key);
    cr_api_use_key(node->api, node->transport_key);
    *next = old;
}

enum cr_err cr_node_rotate_keys(void *context, uint32_t seats, struct cr_guard_record *guard)
{
    struct cr_node *node = context;
    struct next_keys next = {0};
    /* A recovery has abandoned this epoch, and needs the present key. */
    if (node->view->epoch.number < cr_node_promised_era(node)) return CR_ERR_NOT_FOUND;
    enum cr_err err =
        load_next(node, seats, &next) ? cr_node_ask_signer(node, next.consensus) : CR_ERR_NOT_FOUND;
    if (err == CR_OK) err = move_files(node, &next, guard);
    if (err == CR_OK) {
        *guard = next.record;
        use_next(node, &next);
        cr_report(CR_LOG_LEVEL_INFO, "node", "keys-rotated",
                  "epoch=%" PRIu64 " text=\"the keys of keys/next are in use; back them up\"",
                  node->view->epoch.number);
    }
    close_next(&next);
    return err;
}

void cr_node_choose_transport_key(struct cr_node *node, bool is_cut_off)
{
    struct cr_secret_key *next = NULL;
    char path[PATH_BYTES];
    if (node->rotation.shows_next) {
        show_key(node, node->transport_key);
    } else if (is_cut_off &&
               cr_node_key_load(path_of(node, "next/transport.key", path), &next) == CR_OK) {
        show_key(node, next);
        cr_secret_key_free(next);
    }
}

/* ---- votes on how an epoch began: signed with the keys of the epoch before ---- */

/* If the state cannot be read, the key of the running epoch is the best guess. */
struct cr_public_key cr_node_find_key(const struct cr_node *node, uint64_t epoch, uint32_t seat)
{
    struct cr_genesis_validator voter = node->validators[seat];
    if (cr_protocol_has(node->view->committee.protocol, CR_FEATURE_KEY_ROTATION) &&
        cr_state_reader_begin(node->reader) == CR_OK) {
        (void)cr_validators_find(node->genesis, cr_state_reader_state(node->reader), epoch, seat,
                                 &voter);
        (void)!cr_state_reader_end(node->reader);
    }
    return voter.consensus_key;
}

bool cr_node_verify_epoch(void *context, uint64_t epoch, uint32_t seat,
                          const struct cr_hash *origin, const uint8_t *signature)
{
    const struct cr_public_key key = cr_node_find_key(context, epoch - 1, seat);
    return cr_epoch_vote_valid(origin, &key, signature);
}

/* NULL: keys/old does not have it. */
static struct cr_consensus_key *load_old(const struct cr_node *node,
                                         const struct cr_public_key *key)
{
    const struct cr_key_folder folder = folder_of(node);
    const struct cr_hash account = cr_public_key_account(key);
    struct cr_consensus_key *old = NULL;
    char path[CR_KEY_PATH_BYTES];
    if (!cr_key_folder_find_old(&folder, &account, path)) return NULL;
    if (cr_consensus_key_load(path, &old) != CR_OK) return NULL;
    if (cr_public_key_equal(&old->public, key)) return old;
    cr_consensus_key_free(old);
    return NULL;
}

/* Records the vote, and signs it. A fault is kept for the log and the status. */
static bool sign_ballot(struct cr_node *node, struct cr_consensus_key *key,
                        const struct cr_ballot *ballot, uint8_t *signature)
{
    const uint64_t epoch = ballot->epoch.number;
    struct cr_store_failure *failure = &node->vote_failure;
    char quoted[900];
    if (!cr_epochs_may_sign(node->epochs, epoch, &ballot->origin)) {
        (void)cr_epochs_explain_refusal(node->epochs, epoch, failure);
        return false;
    }
    if (cr_consensus_key_sign_epoch(key, &node->genesis->id, &ballot->epoch, signature, failure))
        return true;
    /* After a restore, the signer is right to refuse the epochs that it has left behind. */
    if (key->is_away || epoch < node->signed_by_signer.epoch) {
        failure->err = CR_OK;
        return false;
    }
    cr_report(CR_LOG_LEVEL_ERROR, "node", "not-signed", "text=%s",
              cr_report_quote(failure->text, quoted, sizeof quoted));
    return false;
}

/* The replaced key is read from keys/old, so a restart in the new epoch can vote, too. */
bool cr_node_sign_epoch(void *context, uint64_t epoch, const struct cr_hash *origin,
                        uint8_t *signature)
{
    struct cr_node *node = context;
    node->vote_failure.err = CR_OK;
    node->vote_epoch = node->view->epoch.number;
    const struct cr_public_key voter = cr_node_find_key(node, epoch - 1, node->view->self);
    const bool is_replaced = !cr_public_key_equal(&voter, &node->own_key);
    /* Without a signature, keys/epoch must not move on: earlier votes may still be owed. */
    if (node->consensus_key->is_away) return false;
    if (cr_node_awaits_old_signer(node) && epoch > node->rotation.awaited_vote) return false;
    struct cr_consensus_key *old = is_replaced ? load_old(node, &voter) : NULL;
    struct cr_consensus_key *key = is_replaced ? old : node->consensus_key;
    if (old) old->is_hurried = true;
    const struct cr_ballot *ballot = cr_certify_ballot(node->view->certify, epoch);
    CR_ASSERT(ballot && cr_hash_equal(&ballot->origin, origin));
    const bool done = key != NULL && sign_ballot(node, key, ballot, signature);
    const bool is_needed = ballot->signers.stake[node->view->self] > ballot->signers.faulty;
    node->rotation.awaited_vote = old && old->is_away && is_needed ? epoch : 0;
    cr_consensus_key_free(old);
    return done;
}
