/* SPDX-License-Identifier: Apache-2.0 */
/* bars_io.c: the callbacks of the host for its bars. Their records are in the sparse file
 * data/bars, which exists only after an equivocation. A thread syncs it, because a barred author
 * that goes on causes two syncs in each round. */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>

#include "core/bar/record.h"
#include "node/node_internal.h"
#include "node/pipeline/background.h"

static const struct cr_files *const files = &cr_files_system;

static void *bar_memory(void *context, uint32_t place, size_t bytes)
{
    struct cr_node_bars *bars = &((struct cr_node *)context)->bars;
    free(bars->memory[place]);
    bars->memory[place] = bytes > 0 ? aligned_alloc(64, bytes) : NULL;
    return bars->memory[place];
}

/* ---- the file ---- */

static bool fail(struct cr_node *node, const char *what)
{
    cr_store_fail_errno(&node->failure, what, node->bars.path);
    return false;
}

/* What a killed process has written may be in the page cache only. From now on it counts. */
static bool open_file(struct cr_node *node, int flags)
{
    struct cr_node_bars *bars = &node->bars;
    if (bars->is_open) return true;
    snprintf(bars->path, sizeof bars->path, "%s/bars", node->config->data);
    bars->file = cr_files_open(files, CR_NO_FOLDER, bars->path, O_RDWR | flags);
    if (bars->file < 0) return (errno == ENOENT && flags == 0) || fail(node, "open");
    bars->is_open = true;
    return (cr_files_sync(files, bars->file) && cr_files_sync_parent(files, bars->path)) ||
           fail(node, "sync");
}

static uint64_t offset_of(uint32_t place)
{
    return (uint64_t)place * CR_BAR_RECORD_BYTES_MAX;
}

static bool read_bar(void *context, uint32_t place, uint8_t *bytes, size_t count)
{
    struct cr_node *node = context;
    memset(bytes, 0, count);
    if (place == 0 && !open_file(node, 0)) return false;
    if (!node->bars.is_open) return true;
    return cr_files_read(files, node->bars.file, bytes, count, offset_of(place)) >= 0 ||
           fail(node, "read");
}

static void run_sync(void *context)
{
    struct cr_node_bars *bars = context;
    bars->sync_error = cr_files_sync(files, bars->file) ? 0 : errno;
}

static bool write_bar(void *context, uint32_t place, size_t offset, const uint8_t *bytes,
                      size_t count)
{
    struct cr_node *node = context;
    struct cr_node_bars *bars = &node->bars;
    if (!open_file(node, O_CREAT)) return false;
    if (!bars->thread) bars->thread = cr_background_start("cr-bars", run_sync, bars, node->wake_fd);
    if (!bars->thread) return fail(node, "start a thread for");
    return cr_files_write(files, bars->file, bytes, count, offset_of(place) + offset) ||
           fail(node, "write");
}

static void sync_bars(void *context)
{
    struct cr_node_bars *bars = &((struct cr_node *)context)->bars;
    bars->is_syncing = true;
    cr_background_begin(bars->thread);
}

void cr_node_on_bars_synced(struct cr_node *node)
{
    struct cr_node_bars *bars = &node->bars;
    if (!bars->is_syncing || !cr_background_end(bars->thread, false)) return;
    bars->is_syncing = false;
    if (bars->sync_error == 0) {
        cr_host_on_bars_synced(node->host);
        return;
    }
    errno = bars->sync_error;
    (void)fail(node, "sync");
    node->exit_code = cr_node_refuse_store(&node->failure);
    node->stopping = true;
}

void cr_node_close_bars(struct cr_node *node)
{
    struct cr_node_bars *bars = &node->bars;
    cr_background_stop(bars->thread);
    if (bars->is_open) cr_files_close(files, bars->file);
    for (uint32_t place = 0; place < CR_HOST_BARS_MAX; place++)
        free(bars->memory[place]);
}

/* ---- peers ---- */

static bool verify_head(void *context, const struct cr_vertex *head)
{
    const struct cr_node *node = context;
    const struct cr_public_key key =
        cr_node_find_key(node, head->header.epoch, head->header.author);
    return cr_verify_evidence(head, &key, &node->genesis->id);
}

void cr_node_add_bars_io(struct cr_host_io *io)
{
    io->bar_memory = bar_memory;
    io->read_bar = read_bar;
    io->write_bar = write_bar;
    io->sync_bars = sync_bars;
    io->verify_head = verify_head;
    io->send_bar = cr_node_send_frame;
}
