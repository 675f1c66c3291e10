/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/setup/backup_home.h"

#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#include "config/genesis/genesis_file.h"
#include "config/text_file.h"
#include "store/files.h"

#define GENESIS "genesis.json"

static const char *const names[] = {"creto.conf", "validator.json", "epochs.json", "tokens"};

/* Nothing if `from` is missing. */
static int copy(const char *from, const char *to, enum cr_err (*write)(const char *, const char *))
{
    struct cr_text_file file;
    if (!cr_text_file_open(from, CR_GENESIS_FILE_BYTES_MAX, &file)) {
        if (errno == ENOENT) return CR_EXIT_OK;
        return cr_cli_fail(CR_EXIT_OK, "warning: %s is left out: %s", from, strerror(errno));
    }
    const enum cr_err err = write(to, file.text);
    cr_text_file_free(&file);
    return cr_cli_check_written(to, err);
}

static int refuse_length(const char *folder)
{
    return cr_cli_fail(CR_EXIT_USAGE, "%s: the path is too long", folder);
}

int cr_cli_home_save(const struct cr_config *config, const char *folder)
{
    char kept[CR_PATH_BYTES_MAX], from[CR_PATH_BYTES_MAX], to[CR_PATH_BYTES_MAX];
    if (!cr_path_join(kept, folder, "home") || !cr_path_join(to, kept, GENESIS))
        return refuse_length(folder);
    int code = cr_cli_check_written(kept, cr_cli_make_folder(kept));
    if (code == CR_EXIT_OK) code = copy(config->genesis, to, cr_cli_replace_file);
    for (size_t i = 0; code == CR_EXIT_OK && i < CR_COUNT_OF(names); i++) {
        if (!cr_path_join(from, config->home, names[i]) || !cr_path_join(to, kept, names[i]))
            return refuse_length(folder);
        code = copy(from, to, cr_cli_replace_file);
    }
    return code;
}

static int restore_file(const char *kept, const char *name, const char *to)
{
    char from[CR_PATH_BYTES_MAX];
    if (!cr_path_join(from, kept, name)) return refuse_length(kept);
    if (access(to, F_OK) == 0 || !cr_files_has(&cr_files_system, CR_NO_FOLDER, from))
        return CR_EXIT_OK;
    const int code = copy(from, to, cr_cli_write_new);
    return code == CR_EXIT_OK ? cr_cli_fail(code, "took %s from the backup", to) : code;
}

const struct cr_genesis *cr_cli_home_genesis(const char *folder, const struct cr_hash *id)
{
    static struct cr_genesis genesis;
    struct cr_config_failure failure;
    char path[CR_PATH_BYTES_MAX];
    const bool has = cr_path_join(path, folder, "home/" GENESIS) &&
                     cr_genesis_load(path, &genesis, &failure) == CR_OK &&
                     cr_hash_equal(&genesis.id, id);
    return has ? &genesis : NULL;
}

/* The genesis comes last, so an interrupted command goes on. */
int cr_cli_home_restore(const char *flag, const char *folder, const struct cr_hash *genesis_id)
{
    static struct cr_config config;
    char kept[CR_PATH_BYTES_MAX], path[CR_PATH_BYTES_MAX];
    int code = cr_cli_config_load(flag, &config);
    if (code != CR_EXIT_OK || access(config.genesis, F_OK) == 0) return code;
    if (!cr_path_join(kept, folder, "home")) return refuse_length(folder);
    if (!cr_cli_home_genesis(folder, genesis_id)) return CR_EXIT_OK; /* the caller asks for one */
    code = cr_cli_check_written(config.home, cr_cli_make_folder(config.home));
    for (size_t i = 0; code == CR_EXIT_OK && i < CR_COUNT_OF(names); i++) {
        code = cr_path_join(path, config.home, names[i]) ? restore_file(kept, names[i], path)
                                                         : refuse_length(config.home);
    }
    if (code == CR_EXIT_OK) code = cr_cli_config_load(flag, &config);
    return code == CR_EXIT_OK ? restore_file(kept, GENESIS, config.genesis) : code;
}
