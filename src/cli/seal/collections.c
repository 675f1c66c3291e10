/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/seal/collections.h"

#include <dirent.h>
#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#include "client/seal/guard.h"

#define FOLDER "sealed"

/* Each used collection has a file there, which is also its memory. */
static bool find_memory(const struct cr_seal_pin *pin, char folder[CR_PATH_BYTES_MAX],
                        char path[CR_PATH_BYTES_MAX])
{
    char name[(size_t)2 * CR_HASH_BYTES + sizeof ".json"];
    const struct cr_hash hash = cr_hash_keyed(pin->genesis_id.bytes, pin->name, strlen(pin->name));
    cr_hex_encode(hash.bytes, CR_HASH_BYTES, name);
    memcpy(name + (size_t)2 * CR_HASH_BYTES, ".json", sizeof ".json");
    return cr_cli_data_folder(FOLDER, folder) && cr_path_join(path, folder, name);
}

int cr_cli_pin_load(const char *path, struct cr_seal_pin *out)
{
    char why[CR_WHY_BYTES];
    return cr_seal_pin_load(path, out, why) == CR_OK ? CR_EXIT_OK
                                                     : cr_cli_fail(CR_EXIT_USAGE, "%s", why);
}

int cr_cli_collection_open(struct cr_urls *urls, const struct cr_seal_words *words,
                           const struct cr_seal_pin *pin, struct cr_collection **out)
{
    static struct cr_trust trust;
    char folder[CR_PATH_BYTES_MAX], memory[CR_PATH_BYTES_MAX], why[CR_WHY_BYTES];
    struct cr_seal_pin loaded;
    *out = NULL;
    if (pin == NULL && words->file == NULL) {
        if (words->identity == NULL && !words->is_unproven) return CR_EXIT_OK;
        return cr_cli_fail(CR_EXIT_USAGE, "--seal FILE is missing, which names the collection");
    }
    int code = pin == NULL ? cr_cli_pin_load(words->file, &loaded) : CR_EXIT_OK;
    if (pin == NULL) pin = &loaded;
    if (code == CR_EXIT_OK)
        (void)cr_cli_trust_load(words->trust, !words->is_unproven, &trust, &code);
    if (code != CR_EXIT_OK) return code;
    const bool remembers = find_memory(pin, folder, memory) && cr_cli_make_folder(folder) == CR_OK;
    const struct cr_collection_options options = {.identity_file = words->identity,
                                                  .memory_file = remembers ? memory : NULL,
                                                  .is_unproven = words->is_unproven};
    if (cr_seal_open(urls->client, &trust, pin, &options, out, why) != CR_OK)
        return cr_cli_fail(CR_EXIT_USAGE, "%s", why);
    if (remembers && access(memory, F_OK) != 0) cr_seal_remember(*out);
    if (!remembers || access(memory, F_OK) != 0) {
        (void)cr_cli_fail(CR_EXIT_OK,
                          "warning: cannot write into %s, so a put without --seal may not be "
                          "refused; set XDG_DATA_HOME to another folder",
                          folder);
    }
    /* The pool now passes over the nodes of other chains. */
    cr_hex_encode(pin->genesis_id.bytes, CR_TX_CHAIN_BYTES, urls->client->pool.credentials.chain);
    return CR_EXIT_OK;
}

int cr_cli_collection_open_to_read(struct cr_urls *urls, const struct cr_seal_words *words,
                                   struct cr_collection **out)
{
    struct cr_seal_words complete = *words;
    if (words->file != NULL && words->identity == NULL)
        complete.identity = getenv("CRETO_IDENTITY");
    if (words->file != NULL && complete.identity == NULL)
        return cr_cli_fail(CR_EXIT_USAGE, "--identity FILE is missing; 'creto seal key' makes it");
    return cr_cli_collection_open(urls, &complete, NULL, out);
}

int cr_cli_collection_check(const struct cr_collection *collection, enum cr_err err)
{
    static bool has_warned;
    if (err == CR_OK && collection->unknown_senders > 0 && !has_warned) {
        has_warned = true;
        (void)cr_cli_fail(CR_EXIT_OK,
                          "warning: the sender of a value is unknown, so it may be a copy "
                          "of another record; --json marks each such value with "
                          "sender_unknown");
    }
    return err == CR_OK ? CR_EXIT_OK
                        : cr_cli_fail(cr_cli_exit_of(err), "%s", collection->prover.why);
}

int cr_cli_collection_forget(const struct cr_seal_pin *pin)
{
    char folder[CR_PATH_BYTES_MAX], memory[CR_PATH_BYTES_MAX];
    if (!find_memory(pin, folder, memory) || unlink(memory) == 0 || errno == ENOENT)
        return CR_EXIT_OK;
    return cr_cli_fail(CR_EXIT_FAILED, "%s: %s", memory, strerror(errno));
}

void cr_cli_protect_used(struct cr_seal_guard *guard)
{
    char folder[CR_PATH_BYTES_MAX], path[CR_PATH_BYTES_MAX], why[CR_WHY_BYTES];
    DIR *files = cr_cli_data_folder(FOLDER, folder) ? opendir(folder) : NULL;
    if (files == NULL) return;
    for (const struct dirent *file; (file = readdir(files)) != NULL;) {
        const char *ending = strrchr(file->d_name, '.');
        struct cr_seal_pin pin;
        if (ending == NULL || strcmp(ending, ".json") != 0 ||
            !cr_path_join(path, folder, file->d_name) || cr_seal_pin_load(path, &pin, why) != CR_OK)
            continue;
        CR_ASSERT(cr_seal_protect(guard, &pin, why) == CR_OK);
    }
    (void)closedir(files);
}
