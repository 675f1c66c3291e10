/* SPDX-License-Identifier: Apache-2.0 */
/* piece_mark.c: the files that mark pieces as unconfirmed. */
#include <errno.h>
#include <stdio.h>

#include "store/history/piece.h"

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

bool cr_piece_parse_mark_name(const char *name, struct cr_commit_range *out)
{
    char piece[CR_PIECE_NAME_BYTES] = "";
    const char *end = strstr(name, suffix);
    if (end == NULL || end[sizeof suffix - 1] != 0 || end - name >= CR_PIECE_NAME_BYTES)
        return false;
    memcpy(piece, name, (size_t)(end - name));
    return cr_piece_parse_name(piece, out);
}

bool cr_piece_read_mark(const struct cr_piece_folder *folder, struct cr_commit_range range,
                        uint32_t *provider)
{
    uint8_t seat = 0;
    const int fd = cr_files_open(folder->io, folder->fd, name_of(range).text, O_RDONLY);
    *provider = CR_PIECE_RELAYED;
    if (fd < 0) return errno != ENOENT;
    if (cr_files_read_all(folder->io, fd, &seat, 1, 0) == CR_OK) *provider = seat;
    cr_files_close(folder->io, fd);
    return true;
}

bool cr_piece_mark(const struct cr_piece_folder *folder, struct cr_commit_range range,
                   uint32_t provider)
{
    const struct cr_files *io = folder->io;
    const uint8_t seat = (uint8_t)provider;
    CR_ASSERT(seat == provider);
    const int fd = cr_files_open(io, folder->fd, name_of(range).text, O_WRONLY | O_CREAT);
    if (fd < 0) return false;
    const bool is_written = cr_files_write(io, fd, &seat, 1, 0) && cr_files_sync(io, fd);
    cr_files_close(io, fd);
    return is_written && cr_files_sync_folder(io, folder->fd);
}

void cr_piece_unmark(const struct cr_piece_folder *folder, struct cr_commit_range range)
{
    (void)cr_files_remove(folder->io, folder->fd, name_of(range).text);
}
