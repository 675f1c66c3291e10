/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/setup/saved_protocol.h"

#include <fnmatch.h>
#include <limits.h>
#include <stdlib.h>

#include "config/genesis/genesis_file.h"
#include "ledger/epochs/validators.h"
#include "os/protocol.h"
#include "store/state/state_check.h"

static const struct cr_files *const io = &cr_files_system;

static bool keep_newest(void *newest, const char *name)
{
    if (fnmatch("*.tree", name, 0) == 0 && strcmp(name, newest) > 0)
        (void)snprintf(newest, NAME_MAX + 1, "%s", name);
    return true;
}

static uint32_t read_protocol(int folder, const struct cr_genesis *genesis)
{
    char name[NAME_MAX + 1] = "";
    struct cr_saved_state *saved;
    struct cr_entry_committee committee;
    if (!cr_files_list(io, folder, keep_newest, name) || name[0] == 0 ||
        cr_saved_state_open(io, folder, name, &genesis->id, &saved) != CR_OK)
        return CR_PROTOCOL_1;
    const bool is_found =
        cr_validators_stakes(genesis, cr_saved_state_entries(saved),
                             cr_saved_state_head(saved)->epoch.number, &committee);
    cr_saved_state_close(saved);
    return is_found ? committee.protocol : CR_PROTOCOL_1;
}

int cr_cli_check_saved_protocol(const struct cr_config *config, int code)
{
    char path[CR_PATH_BYTES_MAX], why[CR_PROTOCOL_WHY_BYTES];
    struct cr_config_failure failure;
    if (!cr_path_join(path, config->data, "state")) return CR_EXIT_OK;
    const int folder = cr_files_open(io, CR_NO_FOLDER, path, O_RDONLY | O_DIRECTORY);
    if (folder < 0) return CR_EXIT_OK;
    struct cr_genesis *genesis = calloc(1, sizeof *genesis);
    const bool is_unknown = genesis != NULL &&
                            cr_genesis_load(config->genesis, genesis, &failure) == CR_OK &&
                            !cr_knows_protocol(read_protocol(folder, genesis), why);
    free(genesis);
    cr_files_close(io, folder);
    if (!is_unknown) return CR_EXIT_OK;
    return cr_cli_fail(code, "%s%s: %s", code == CR_EXIT_OK ? "warning: " : "", config->data, why);
}
