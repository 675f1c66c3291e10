/* SPDX-License-Identifier: Apache-2.0 */
#include <string.h>
#include <unistd.h>

#include "cli/signer.h"
#include "cli/tx/submit.h"
#include "client/pending_ids.h"
#include "client/sign.h"
#include "os/clock.h"

enum { LOCK_RETRY_US = 20 * 1000 };

/* ---- the folder ---- */

/* The folder cannot be used. That is a failure only if the user has chosen it or relies on it. */
static int cannot_keep(struct cr_submit *s, const char *why)
{
    cr_pending_close(&s->pending);
    s->keeps = false;
    if (s->folder_given || s->is_unique)
        return cr_cli_fail(CR_EXIT_USAGE, "--pending: cannot write into '%s': %s; nothing was sent",
                           s->folder, why);
    (void)cr_cli_fail(
        0,
        "cannot write into '%s': %s. If this command is interrupted, it cannot resume the same "
        "transaction; --pending names another folder",
        s->folder, why);
    return CR_EXIT_OK;
}

int cr_submit_find_folder(struct cr_submit *s)
{
    static char folder[CR_PATH_BYTES_MAX];
    const bool fits =
        s->folder != NULL ? cr_path_copy(folder, s->folder) : cr_cli_data_folder("pending", folder);
    const enum cr_err err = fits ? cr_cli_make_folder(folder) : CR_ERR_TOO_BIG;
    s->folder_given = s->folder != NULL;
    s->folder = folder;
    s->keeps = err == CR_OK && access(folder, R_OK | W_OK | X_OK) == 0;
    if (s->keeps) {
        cr_pending_sweep(folder, (uint8_t)cr_now_us());
        return CR_EXIT_OK;
    }
    return cannot_keep(s, cr_cli_reason(err == CR_OK ? CR_ERR_IO : err));
}

/* ---- the file of another run ---- */

/* The same operations for another group are another command. By another path they are not, or
 * the group could pay twice. */
static void name_file(const struct cr_submit *s, const char *client_id, const json_t *root,
                      char name[CR_PENDING_NAME_BYTES])
{
    struct cr_tx fields = s->fields;
    const struct cr_group_path *as = &s->sender.as;
    const struct cr_hash senders[] = {fields.account, as->groups[0], s->sender.from};
    if (s->as != NULL || !cr_hash_is_zero(&s->sender.from))
        fields.account = cr_hash_of(senders, sizeof senders);
    json_t *without_proof = json_object_get(root, "proof") != NULL ? json_deep_copy(root) : NULL;
    json_object_del(without_proof, "proof"); /* a signature differs in each run */
    cr_pending_name(&fields, client_id, without_proof != NULL ? without_proof : root, name);
    json_decref(without_proof);
}

/* With --id the name depends on what the operations are, not on how the JSON spells them. */
static enum cr_err open_by_id(struct cr_submit *s, const json_t *root)
{
    char hex[2 * CR_HASH_BYTES + 1];
    struct cr_hash hash;
    if (json_object_get(root, "proof") != NULL) return CR_ERR_NOT_FOUND; /* a command has made it */
    if (!cr_sign_hash_operations(&s->sender.file, &s->public, s->bytes, &hash))
        return CR_ERR_NOT_FOUND; /* signing will complete them, or say what is wrong */
    cr_hex_encode(hash.bytes, CR_HASH_BYTES, hex);
    json_t *operations = json_pack("[s]", hex);
    if (s->sender.as.count == 1 && cr_hash_equal(s->sender.as.groups, &s->fields.account)) {
        s->as = NULL; /* as itself: the same command */
        s->sender.as = (struct cr_group_path){0};
    }
    name_file(s, s->client_id, operations, s->name);
    json_decref(operations);
    return cr_pending_open(s->folder, s->name, &s->pending);
}

/* An earlier run without --id may have left a transaction that has this id. This command continues
 * with it, even if its --valid-until is another one. */
static enum cr_err take_over(struct cr_submit *s, const json_t *root)
{
    static struct cr_pending left;
    char name[CR_PENDING_NAME_BYTES];
    name_file(s, NULL, root, name);
    enum cr_err err = cr_pending_open(s->folder, name, &left);
    const bool same = err == CR_OK &&
                      memcmp(left.tx.client_id, s->fields.client_id, sizeof left.tx.client_id) == 0;
    if (same)
        err = cr_pending_create(s->folder, s->name, &left.tx, left.bytes, root, true, &s->pending);
    if (same && err == CR_OK)
        (void)!cr_pending_remove(&left); /* if this fails, the outcome is reported once more */
    else if (same)
        memcpy(s->name, name, sizeof name); /* the message names this file */
    cr_pending_close(&left);
    return same ? err : CR_ERR_NOT_FOUND;
}

/* A command that is repeated after an upgrade must find its payment. */
static enum cr_err open_former(struct cr_submit *s)
{
    char name[CR_PENDING_NAME_BYTES];
    json_t *root = s->own->former(s->root);
    if (root == NULL) return CR_ERR_NOT_FOUND;
    name_file(s, s->client_id, root, name);
    json_decref(root);
    const enum cr_err err = cr_pending_open(s->folder, name, &s->pending);
    if (err == CR_OK)
        cr_network_warn("an earlier run has signed this with only the last of its conditions");
    else if (err != CR_ERR_NOT_FOUND)
        memcpy(s->name, name, sizeof name); /* the message names this file */
    return err;
}

static bool may_hold_payment(struct cr_submit *s)
{
    const bool may = cr_pending_look(s->folder, s->name, &s->pending) != CR_OK ||
                     cr_pending_entry(&s->pending.tx, NULL).moves_money;
    cr_pending_close(&s->pending);
    return may;
}

/* Another process holds the file. With --id it has the same transaction, and will leave its outcome
 * there. Without, a script means a second payment, and a person may have typed the command
 * twice. */
static int meet_another(struct cr_submit *s)
{
    cr_pending_close(&s->pending);
    if (s->client_id == NULL && !(cr_cli_is_person() && may_hold_payment(s))) {
        s->keeps = false;
        return CR_EXIT_OK;
    }
    if (s->client_id != NULL && cr_now_us() < cr_submit_deadline_us(s)) {
        cr_progress("waiting for another process with this --id");
        (void)usleep(LOCK_RETRY_US);
        return CR_TX_LOOK_AGAIN;
    }
    return cr_cli_fail(CR_EXIT_CONFLICT,
                       "another process runs the same command at this moment: wait for it, or give "
                       "this one an --id of its own");
}

int cr_submit_open_entry(struct cr_submit *s)
{
    if (!s->keeps) return CR_EXIT_OK;
    name_file(s, s->client_id, s->root, s->name);
    enum cr_err err = cr_pending_open(s->folder, s->name, &s->pending);
    if (err == CR_ERR_NOT_FOUND && s->client_id != NULL) err = open_by_id(s, s->root);
    if (err == CR_ERR_NOT_FOUND && s->client_id != NULL) err = take_over(s, s->root);
    if (err == CR_ERR_NOT_FOUND && s->own->former != NULL) err = open_former(s);
    if (err == CR_OK) return CR_EXIT_OK;
    if (err == CR_ERR_BUSY) return meet_another(s);
    cr_pending_close(&s->pending);
    if (err == CR_ERR_NOT_FOUND) return CR_EXIT_OK;
    return cr_cli_fail(
        CR_EXIT_USAGE,
        "%s/%s: %s; an earlier run of this command has left it, and may have been executed. "
        "Nothing was sent now: check whether that run was executed, then remove the file",
        s->folder, s->name, cr_pending_error_text(err));
}

/* ---- storing ---- */

/* Scripts may give one --id to all parts of a job, so only --unique makes its reuse a failure. */
static int check_id(const struct cr_submit *s, const struct cr_tx *tx, int *lock)
{
    char hex[2 * CR_HASH_BYTES + 1];
    struct cr_hash other;
    const char *level = s->is_unique ? "" : "warning: ";
    const enum cr_err err = cr_pending_find_same_id(s->folder, s->name, tx, &other, lock);
    if (err == CR_ERR_NOT_FOUND) return CR_EXIT_OK;
    if (err != CR_OK) {
        return cr_cli_fail(s->is_unique ? CR_EXIT_USAGE : CR_EXIT_OK,
                           "%scannot tell whether this --id was used for other operations: %s: %s; "
                           "'creto tx pending' lists damaged files",
                           level, s->folder, cr_pending_error_text(err));
    }
    cr_hex_encode(other.bytes, CR_HASH_BYTES, hex);
    return cr_cli_fail(s->is_unique ? CR_EXIT_CONFLICT : CR_EXIT_OK,
                       "%sthis --id was used for other operations, in transaction %s; %s", level,
                       hex,
                       s->is_unique ? "these were not sent, and need an --id of their own"
                                    : "these are sent as well, which --unique would prevent");
}

int cr_submit_check_unique(const struct cr_submit *s)
{
    int lock = -1;
    const int code = s->is_unique ? check_id(s, &s->fields, &lock) : CR_EXIT_OK;
    if (lock >= 0) (void)close(lock);
    return code;
}

static int create_entry(struct cr_submit *s)
{
    const enum cr_err err = cr_pending_create(s->folder, s->name, &s->tx, s->bytes, s->root,
                                              s->client_id != NULL, &s->pending);
    if (err == CR_ERR_BUSY) return meet_another(s);
    return err == CR_OK ? CR_EXIT_OK : cannot_keep(s, cr_err_text(err));
}

int cr_submit_store_entry(struct cr_submit *s)
{
    if (!s->keeps) return CR_EXIT_OK;
    if (s->pending.fd >= 0) {
        const enum cr_err err = cr_pending_replace(&s->pending, &s->tx, s->bytes);
        if (err == CR_OK) return CR_EXIT_OK;
        return cr_cli_fail(cr_cli_exit_of(err), "%s/%s: %s; nothing was sent", s->folder, s->name,
                           cr_err_text(err));
    }
    int lock = -1;
    int code = s->client_id != NULL ? check_id(s, &s->tx, &lock) : CR_EXIT_OK;
    if (code == CR_EXIT_OK) code = create_entry(s);
    if (lock >= 0) (void)close(lock); /* the file is only a cache */
    return code;
}
