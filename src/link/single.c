/* SPDX-License-Identifier: Apache-2.0 */
/* single.c: imports of keys that a user names. An attempt that follows an unknown outcome, also in
 * a later run, first settles that transaction, and then leaves out the keys that have arrived. */
#include "link/relay_internal.h"
#include "os/clock.h"

enum { FRESH_MS = 10 * 1000 }; /* a source whose newest commit is older is woken */

void cr_relay_request_key(struct cr_relay *relay, const struct cr_record_key *key)
{
    cr_relay_note_change(relay, key, (struct cr_relay_need){0});
}

static void name_file(const struct cr_relay *relay, char name[CR_PENDING_NAME_BYTES])
{
    json_t *words = json_pack("[s, s, s]", "link import", relay->link->id, relay->account), *need;
    const char *hex;
    json_object_foreach(relay->changed, hex, need)
    {
        json_array_append_new(words, json_string(hex));
    }
    cr_pending_name(&(struct cr_tx){0}, NULL, words, name);
    json_decref(words);
}

/* The link takes no proof that is older than CR_LINK_SKEW_MS, so a later run is a new import. */
static enum cr_err resume(struct cr_relay *relay, struct cr_pending *file)
{
    const json_t *call = json_array_get(json_object_get(file->json, "operations"), 0);
    if (1000 * cr_client_number(file->json, "signed_at") + CR_LINK_SKEW_MS < cr_wall_ms()) {
        const enum cr_err err = cr_pending_remove(file);
        cr_pending_close(file);
        return err;
    }
    relay->single.commit = cr_client_number(call, "source_commit");
    return cr_relay_hold_open(relay, &(struct cr_bytes){file->bytes, file->bytes_count})
               ? CR_OK
               : CR_ERR_FULL;
}

bool cr_relay_keep_pending(struct cr_relay *relay, const char *folder)
{
    char name[CR_PENDING_NAME_BYTES];
    struct cr_pending *file = calloc(1, sizeof *file);
    if (file == NULL) return cr_link_fail(relay->link, "out of memory");
    name_file(relay, name);
    enum cr_err err = cr_pending_open(folder, name, file);
    if (err == CR_OK) err = resume(relay, file);
    if (err == CR_OK || err == CR_ERR_NOT_FOUND) {
        relay->single.file = file;
        return true;
    }
    cr_pending_close(file);
    free(file);
    return cr_link_fail(relay->link, "%s/%s: %s", folder, name, cr_pending_error_text(err));
}

const char *cr_relay_open_transaction(const struct cr_relay *relay)
{
    return relay->sent.open.bytes != NULL ? relay->sent.open_id : NULL;
}

static bool forget_if_imported(struct cr_relay *relay, struct cr_record_key key)
{
    const struct cr_record_key whole = cr_link_key(relay->link, "at", &key);
    char path[32 + 3 * sizeof whole.bytes] = "/v1/state/";
    struct cr_link_import import;
    struct cr_read read;
    cr_record_key_add(&whole, path, sizeof path);
    const enum cr_found found = cr_read(relay->link->home, CR_GET(path), &read);
    if (found != CR_FOUND && found != CR_ABSENT) return cr_link_fail_read(relay->link, &read);
    if (found == CR_FOUND && cr_link_read_import(json_object_get(read.json, "value"), &import) &&
        import.commit.index >= relay->single.commit && import.doubt != CR_LINK_UNPROVEN)
        cr_relay_forget_change(relay, &key);
    cr_read_free(&read);
    return true;
}

static bool forget_imported(struct cr_relay *relay)
{
    const char *hex;
    json_t *need;
    void *next;
    if (relay->sent.count == 0 || relay->single.commit == 0) return true;
    json_object_foreach_safe(relay->changed, next, hex, need)
    {
        if (!forget_if_imported(relay, cr_relay_key_of(hex))) return false;
    }
    return true;
}

static bool import_rest(struct cr_relay *relay)
{
    struct cr_link *link = relay->link;
    relay->node = cr_source_next(relay->source, relay->node);
    if (!cr_source_present(relay->source, &relay->commit_least, link->why)) return false;
    if (relay->single.commit == 0 || relay->single.commit > relay->commit_least)
        relay->single.commit = relay->commit_least;
    /* An open link may take the import with the table that it has. */
    if (!cr_relay_keep_up(relay) && (link->state != CR_LINK_OPEN || relay->sent.open.bytes != NULL))
        return false;
    if (link->state != CR_LINK_OPEN)
        return cr_link_fail(link, "the link is %s", cr_client_text(link->status, "state"));
    return cr_relay_import(relay);
}

bool cr_relay_import_now(struct cr_relay *relay, uint64_t *commit)
{
    struct cr_link *link = relay->link;
    if (!cr_relay_settle(relay) || cr_link_read(link) != CR_FOUND) return false;
    relay->single.wanted_time_ms = link->time_ms - cr_min(link->time_ms, FRESH_MS);
    if (link->state == CR_LINK_OPEN && !forget_imported(relay)) return false;
    if (json_object_size(relay->changed) > 0 && !import_rest(relay)) return false;
    CR_ASSERT(json_object_size(relay->changed) == 0);
    /* If the file stays, the next run reports this import once more. */
    if (relay->single.file != NULL) (void)!cr_pending_remove(relay->single.file);
    *commit = relay->single.commit;
    return true;
}
