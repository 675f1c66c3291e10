/* SPDX-License-Identifier: Apache-2.0 */
/* unconfirmed.c: remembers the pieces whose signatures and movements are the word of one peer. */
#include <stdio.h>

#include "store/history/history_internal.h"

static const char suffix[] = ".unconfirmed";

struct name {
    char text[CR_PIECE_NAME_BYTES + sizeof suffix];
};

static struct name name_of(struct cr_commit_range range)
{
    char piece[CR_PIECE_NAME_BYTES];
    struct name name;
    cr_piece_name(range, piece);
    (void)snprintf(name.text, sizeof name.text, "%s%s", piece, suffix);
    return name;
}

bool cr_unconfirmed_parse_name(const char *name, struct cr_commit_range *out)
{
    char piece[CR_PIECE_NAME_BYTES] = "";
    const char *end = strstr(name, suffix);
    if (end == NULL || end[sizeof suffix - 1] != 0 || end - name >= CR_PIECE_NAME_BYTES)
        return false;
    memcpy(piece, name, (size_t)(end - name));
    return cr_piece_parse_name(piece, out);
}

bool cr_unconfirmed_mark(struct cr_history *h, struct cr_commit_range range, uint32_t provider)
{
    const struct cr_files *io = h->options.io;
    const uint8_t seat = (uint8_t)provider;
    CR_ASSERT(seat == provider);
    const int fd = cr_files_open(io, h->folder.fd, name_of(range).text, O_WRONLY | O_CREAT);
    if (fd < 0) return false;
    const bool is_written = cr_files_write(io, fd, &seat, 1, 0) && cr_files_sync(io, fd);
    cr_files_close(io, fd);
    return is_written && cr_files_sync_folder(io, h->folder.fd);
}

void cr_unconfirmed_clear(struct cr_history *h, struct cr_commit_range range)
{
    (void)cr_files_remove(h->options.io, h->folder.fd, name_of(range).text);
}

bool cr_unconfirmed_find(struct cr_history *h, uint64_t before, struct cr_commit_range *out)
{
    pthread_mutex_lock(&h->lock);
    size_t end = cr_history_place(h, before);
    while (end > 0 && !h->entries[end - 1].is_unconfirmed)
        end--;
    if (end > 0) *out = h->entries[end - 1].range;
    pthread_mutex_unlock(&h->lock);
    return end > 0;
}

bool cr_unconfirmed_read(struct cr_history *h, struct cr_commit_range range, uint32_t *provider,
                         struct cr_hash *digest)
{
    const struct cr_files *io = h->options.io;
    struct cr_piece *piece = NULL;
    uint8_t seat = 0;
    const int fd = cr_files_open(io, h->folder.fd, name_of(range).text, O_RDONLY);
    if (fd < 0) return false;
    const bool is_known = cr_files_read_all(io, fd, &seat, 1, 0) == CR_OK &&
                          seat < CR_VALIDATORS_MAX &&
                          cr_piece_open(&h->folder, range, &piece) == CR_OK;
    if (is_known) *digest = cr_piece_stored_digest(piece);
    *provider = seat;
    cr_piece_close(piece);
    cr_files_close(io, fd);
    return is_known;
}
