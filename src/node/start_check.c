/* SPDX-License-Identifier: Apache-2.0 */
#include "node/start_check.h"

#include <dirent.h>
#include <errno.h>
#include <inttypes.h>
#include <netdb.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "api/access.h"
#include "config/address.h"
#include "config/genesis/genesis_file.h"
#include "node/mounts.h"
#include "node/peers/epochs_file.h"
#include "node/signer/consensus_key.h"
#include "node/upkeep/space.h"
#include "store/epochs.h"
#include "store/keys/guard.h"
#include "store/log/log.h"
#include "store/log/survey.h"
#include "store/repair/parts.h"

enum { PATH_BYTES = CR_PATH_BYTES_MAX + 32 };

__attribute__((format(printf, 3, 4))) static enum cr_exit
fail(struct cr_config_failure *failure, enum cr_exit code, const char *format, ...)
{
    va_list list;
    va_start(list, format);
    (void)vsnprintf(failure->text, sizeof failure->text, format, list); /* a cut text still helps */
    va_end(list);
    return code;
}

enum cr_exit cr_start_exit_of(enum cr_err err)
{
    switch (err) {
    case CR_ERR_BUSY: return CR_EXIT_CONFLICT;
    case CR_ERR_PROTOCOL: return CR_EXIT_PROTOCOL;
    case CR_ERR_UNTRUSTED: return CR_EXIT_HALT;
    case CR_ERR_MISMATCH:
    case CR_ERR_PERMISSION:
    case CR_ERR_VERSION: return CR_EXIT_USAGE;
    default: return CR_EXIT_IO;
    }
}

/* A locked guard means that the node is running. Then its folders and addresses are in use as well,
 * and the other checks are skipped. */
static enum cr_exit check_guard(const struct cr_config *config,
                                const struct cr_public_key *consensus, bool *runs,
                                uint64_t *log_sequence, struct cr_config_failure *failure)
{
    char path[PATH_BYTES];
    struct cr_guard *guard = NULL;
    struct cr_guard_record record = {0};
    struct cr_store_failure why = {0};
    bool found = false;
    (void)snprintf(path, sizeof path, "%s/guard", config->keys);
    if (access(path, F_OK) != 0) return CR_EXIT_OK; /* the start makes a new one */
    const struct cr_hash owner = cr_public_key_account(consensus);
    const enum cr_err err = cr_guard_open(path, &owner, &guard, &record, &found, &why);
    cr_guard_close(guard);
    *runs = err == CR_ERR_BUSY;
    *log_sequence = record.log_sequence;
    if (err == CR_OK || err == CR_ERR_BUSY) return CR_EXIT_OK;
    return fail(failure, cr_start_exit_of(err), "%s", why.text);
}

static enum cr_exit check_signer(const struct cr_config *config, const struct cr_genesis *genesis,
                                 struct cr_config_failure *failure)
{
    char path[PATH_BYTES];
    struct cr_store_failure why = {0};
    union cr_key_answer answer;
    (void)snprintf(path, sizeof path, "%s/consensus.key", config->keys);
    struct cr_consensus_key *key = cr_consensus_key_read_reference(path);
    if (key == NULL) return CR_EXIT_OK;
    const enum cr_err err =
        cr_consensus_key_use(key, CR_KEY_LAST, &genesis->id, "", 0, &answer, &why);
    cr_consensus_key_free(key);
    return err == CR_OK ? CR_EXIT_OK : fail(failure, CR_EXIT_FAILED, "%s", why.text);
}

static enum cr_exit check_vote(const struct cr_config *config, struct cr_config_failure *failure)
{
    char path[PATH_BYTES];
    struct cr_store_failure why = {0};
    (void)snprintf(path, sizeof path, "%s/epoch", config->keys);
    const enum cr_err err = cr_epochs_read_vote(path, &(uint64_t){0}, &why);
    return err == CR_OK ? CR_EXIT_OK : fail(failure, cr_start_exit_of(err), "%s", why.text);
}

/* A start needs space for the next segment of the log. The first start also needs space for the
 * state. */
static enum cr_exit check_room(const char *path, const char *folder, uint32_t segments,
                               struct cr_config_failure *failure)
{
    struct statvfs disk;
    if (statvfs(folder, &disk) != 0) return CR_EXIT_OK; /* the start will report it */
    const uint64_t left = (uint64_t)disk.f_bavail * disk.f_frsize;
    const uint64_t limit = cr_space_limit(CR_SPACE_NONE, (uint64_t)disk.f_blocks * disk.f_frsize);
    uint64_t need = (uint64_t)segments * CR_LOG_SEGMENT_BYTES;
    if (need < limit) need = limit;
    if (left > need) return CR_EXIT_OK;
    return fail(failure, CR_EXIT_IO,
                "storage.path: the disk of %s has %" PRIu64 " KiB left, and a start needs %" PRIu64
                " KiB: free some space",
                path, left / 1024, need / 1024);
}

static enum cr_exit check_data_folder(const char *path, struct cr_config_failure *failure)
{
    char parent[CR_PATH_BYTES_MAX];
    struct stat status;
    if (stat(path, &status) == 0) {
        if (!S_ISDIR(status.st_mode))
            return fail(failure, CR_EXIT_IO, "storage.path: %s is no folder", path);
        if (access(path, R_OK | W_OK | X_OK) == 0) return check_room(path, path, 1, failure);
        return fail(failure, CR_EXIT_USAGE, "storage.path: %s: %s", path, strerror(errno));
    }
    if (errno != ENOENT)
        return fail(failure, CR_EXIT_USAGE, "storage.path: %s: %s", path, strerror(errno));
    memcpy(parent, path, sizeof parent);
    char *slash = strrchr(parent, '/'); /* the path is absolute */
    slash[slash == parent ? 1 : 0] = 0;
    if (access(parent, W_OK | X_OK) == 0) return check_room(path, parent, 2, failure);
    return fail(failure, CR_EXIT_USAGE,
                "storage.path: cannot create %s in %s: %s; is its disk mounted?", path, parent,
                strerror(errno));
}

static enum cr_exit check_access(const char *path, int mode, struct cr_config_failure *failure)
{
    if (access(path, mode) == 0 || errno != EACCES) return CR_EXIT_OK;
    return fail(failure, CR_EXIT_USAGE, "%s: %s; give it to the user of the node (chown)", path,
                strerror(EACCES));
}

/* Finds files that another user, mostly root, has restored or made. */
static enum cr_exit check_owners(const char *data, struct cr_config_failure *failure)
{
    static const char *const parts[] = {"bars", "epochs", "log", "state", "state/history", "index"};
    char path[PATH_BYTES + 256];
    enum cr_exit code = CR_EXIT_OK;
    for (uint32_t i = 0; code == CR_EXIT_OK && i < CR_COUNT_OF(parts); i++) {
        (void)snprintf(path, sizeof path, "%s/%s", data, parts[i]);
        code = check_access(path, R_OK | W_OK, failure);
        DIR *folder = opendir(path);
        if (folder == NULL) continue;
        const struct dirent *entry;
        while (code == CR_EXIT_OK && (entry = readdir(folder)) != NULL) {
            (void)snprintf(path, sizeof path, "%s/%s/%s", data, parts[i], entry->d_name);
            if (entry->d_type == DT_REG) code = check_access(path, R_OK, failure);
        }
        (void)closedir(folder); /* it was only read */
    }
    return code;
}

/* An operator may have moved the log away, so that the node fetches it again. Then the state is
 * still there. If both are missing, or the log is a broken link, its disk is probably not
 * mounted. */
static enum cr_exit check_log(const struct cr_config *config, uint64_t log_sequence,
                              struct cr_config_failure *failure)
{
    char log[PATH_BYTES], state[PATH_BYTES];
    struct stat status;
    (void)snprintf(log, sizeof log, "%s/log", config->data);
    (void)snprintf(state, sizeof state, "%s/state", config->data);
    if (log_sequence == 0 || access(log, F_OK) == 0) return CR_EXIT_OK;
    if (lstat(log, &status) != 0 && access(state, F_OK) == 0) return CR_EXIT_OK;
    return fail(failure, CR_EXIT_IO,
                "storage.path: there is no %s, but this validator has had data: is its disk "
                "mounted? See \"Lost disk, restored backup\" in docs/guides/incidents.md",
                log);
}

static bool stop_here(void *context, enum cr_log_kind kind, const uint8_t *body, size_t bytes)
{
    (void)context, (void)kind, (void)body, (void)bytes;
    return false;
}

static enum cr_exit check_data(const struct cr_config *config, const struct cr_genesis *genesis,
                               struct cr_config_failure *failure)
{
    char path[PATH_BYTES];
    struct cr_log_survey survey;
    struct cr_store_failure why = {0};
    (void)snprintf(path, sizeof path, "%s/halted.json", config->data);
    if (access(path, F_OK) == 0) {
        return fail(failure, CR_EXIT_HALT,
                    "this node has halted, and %s says why: see \"Safety halt\" in "
                    "docs/guides/incidents.md",
                    path);
    }
    (void)snprintf(path, sizeof path, "%s/" CR_REPAIRING, config->data);
    if (access(path, F_OK) == 0)
        return fail(failure, CR_EXIT_IO, "a repair was interrupted: run 'creto repair --apply'");
    (void)snprintf(path, sizeof path, "%s/log", config->data);
    const enum cr_err err = cr_log_survey(path, &genesis->id, stop_here, NULL, &survey, &why);
    if (err != CR_ERR_MISMATCH && err != CR_ERR_VERSION) return CR_EXIT_OK;
    return fail(failure, CR_EXIT_USAGE, "%s", why.text);
}

static enum cr_exit check_epochs_file(const struct cr_config *config,
                                      const struct cr_genesis *genesis,
                                      struct cr_config_failure *failure)
{
    static struct cr_epochs_file file;
    char path[PATH_BYTES];
    (void)snprintf(path, sizeof path, "%s/" CR_EPOCHS_FILE, config->home);
    if (access(path, F_OK) != 0 || cr_epochs_file_read(path, genesis, &file)) return CR_EXIT_OK;
    return fail(failure, CR_EXIT_USAGE, "'%s' proves nothing: %s; run 'creto repair'", path,
                file.why);
}

/* Binds a socket as the start does, and closes it again. 0 or an errno. */
static int try_to_bind(const struct cr_addresses *places, int type)
{
    const int yes = 1;
    int error = EADDRNOTAVAIL;
    for (uint32_t i = 0; i < places->count; i++) {
        const struct cr_address *place = &places->items[i];
        if (error != EADDRNOTAVAIL && error != EAFNOSUPPORT) break;
        const int fd = socket(place->storage.ss_family, type | SOCK_CLOEXEC, 0);
        if (type == SOCK_STREAM) (void)setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes);
        const struct sockaddr *name = (const struct sockaddr *)&place->storage;
        error = fd >= 0 && bind(fd, name, place->bytes) == 0 ? 0 : errno;
        if (fd >= 0) (void)close(fd); /* this was only a test */
    }
    return error;
}

static enum cr_exit check_address(const char *key, const char *text,
                                  const struct cr_addresses *places, int type,
                                  struct cr_config_failure *failure)
{
    if (places->error != 0)
        return fail(failure, places->error == EAI_AGAIN ? CR_EXIT_UNKNOWN : CR_EXIT_USAGE,
                    "%s: cannot resolve '%s'", key, text);
    const int error = try_to_bind(places, type);
    if (error == 0) return CR_EXIT_OK;
    if (error == EADDRINUSE)
        return fail(failure, CR_EXIT_UNKNOWN, "%s: another program uses %s", key, text);
    return fail(failure, error == EADDRNOTAVAIL ? CR_EXIT_UNKNOWN : CR_EXIT_USAGE,
                "%s: cannot listen on '%s': %s%s", key, text, strerror(error),
                error == EADDRNOTAVAIL ? "; 0.0.0.0 means all addresses of this machine" : "");
}

static enum cr_exit check_addresses(const struct cr_config *config, const char *address,
                                    struct cr_config_failure *failure)
{
    struct cr_addresses places;
    const char *listen = config->p2p_listen[0] ? config->p2p_listen : address;
    const struct {
        const char *key, *text;
        int type;
    } ports[] = {{"api.listen", config->api_listen, SOCK_STREAM},
                 {"api.tls", config->api_tls, SOCK_STREAM},
                 {"api.quic", config->api_quic, SOCK_DGRAM}};
    if (strcmp(config->api_listen, config->api_tls) == 0)
        return fail(failure, CR_EXIT_USAGE, "api.tls and api.listen need different ports");
    for (size_t i = 0; i < CR_COUNT_OF(ports); i++) {
        if (!cr_address_ok(ports[i].text)) continue; /* off, or auto */
        cr_address_resolve(ports[i].text, AF_UNSPEC, &places);
        const enum cr_exit code =
            check_address(ports[i].key, ports[i].text, &places, ports[i].type, failure);
        if (code != CR_EXIT_OK) return code;
    }
    if (listen[0] == 0) return CR_EXIT_OK; /* only a later epoch has the address */
    cr_address_listen(config->p2p_listen, address, &places);
    return check_address("p2p.listen", listen, &places, SOCK_DGRAM, failure);
}

enum cr_exit cr_start_check(const struct cr_config *config, const struct cr_genesis *genesis,
                            const struct cr_public_key *consensus, const char *address,
                            struct cr_config_failure *failure)
{
    bool runs = false;
    uint64_t log_sequence = 0;
    if (!cr_mounts_check(config, failure)) return CR_EXIT_IO;
    if (!cr_access_check(config, failure)) return CR_EXIT_USAGE;
    enum cr_exit code = check_signer(config, genesis, failure);
    if (code == CR_EXIT_OK) code = check_guard(config, consensus, &runs, &log_sequence, failure);
    if (runs) return CR_EXIT_OK;
    if (code == CR_EXIT_OK) code = check_data_folder(config->data, failure);
    if (code == CR_EXIT_OK) code = check_owners(config->data, failure);
    if (code == CR_EXIT_OK) code = check_log(config, log_sequence, failure);
    if (code == CR_EXIT_OK) code = check_data(config, genesis, failure);
    if (code == CR_EXIT_OK) code = check_epochs_file(config, genesis, failure);
    if (code == CR_EXIT_OK) code = check_vote(config, failure);
    if (code == CR_EXIT_OK) code = check_addresses(config, address, failure);
    return code;
}
