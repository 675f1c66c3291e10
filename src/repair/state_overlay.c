/* SPDX-License-Identifier: Apache-2.0 */
#include "repair/state_overlay.h"

#include <fnmatch.h>

#include "store/state/state_on.h"

enum { MEMORY_SHARE = 4, MEMORY_BYTES_MAX = 256 * 1024 * 1024 };

size_t cr_state_overlay_memory_bytes(const struct cr_config *config)
{
    return cr_min(cr_state_memory_budget(config->memory_bytes) / MEMORY_SHARE, MEMORY_BYTES_MAX);
}

static bool note_pages(void *has_pages, const char *name)
{
    if (fnmatch("state/*.pages", name, FNM_PATHNAME) == 0) *(bool *)has_pages = true;
    return true;
}

bool cr_state_overlay_is_needed(struct cr_repair_job *job)
{
    bool has_pages = false;
    cr_repair_list_part(job, CR_PART_STATE, note_pages, &has_pages);
    return !has_pages;
}

struct showing {
    struct cr_repair_job *job;
    struct cr_overlay *overlay;
};

static bool show_file(void *argument, const char *name)
{
    const struct showing *showing = argument;
    struct cr_repair_job *job = showing->job;
    const struct cr_repair_path path = cr_repair_in_data(job, name);
    if (!cr_overlay_show(showing->overlay, path.text, job->io, path.text))
        cr_repair_fail_disk(job, "read", path.text);
    return cr_repair_ok(job);
}

static bool make_folders(const struct cr_repair_job *job, const struct cr_files *io)
{
    static const char *const folders[] = {"state", "state/history", "state/aside",
                                          "state/aside/history"};
    for (size_t i = 0; i < CR_COUNT_OF(folders); i++)
        if (io->make_folder(io->context, cr_repair_in_data(job, folders[i]).text) != 0)
            return false;
    return true;
}

struct cr_overlay *cr_state_overlay_new(struct cr_repair_job *job)
{
    struct cr_overlay *overlay = cr_overlay_new(cr_state_overlay_memory_bytes(job->config), job->io,
                                                cr_repair_in_data(job, "replaying").text);
    if (overlay != NULL && make_folders(job, cr_overlay_files(overlay)))
        cr_repair_list_part(job, CR_PART_STATE, show_file, &(struct showing){job, overlay});
    else
        cr_repair_fail(job, CR_ERR_FULL, "out of memory");
    return overlay;
}

void cr_state_overlay_keep_verdict(struct cr_repair_job *job, const struct cr_overlay *overlay)
{
    const struct cr_repair_path path = cr_repair_in_data(job, "state/condemned");
    if (overlay != NULL && cr_files_has(cr_overlay_files(overlay), CR_NO_FOLDER, path.text))
        cr_repair_write(job, path.text, "", 0, true);
}
