/* SPDX-License-Identifier: Apache-2.0 */
#include "config/text_file.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/text.h"

enum { FIRST_BYTES = 64 * 1024, SHORT_BYTES_MAX = 8 << 20 };

struct buffer {
    uint8_t *bytes;
    size_t count, room;
};

static void wipe(void *bytes, size_t count)
{
    if (bytes != NULL) explicit_bzero(bytes, count);
    free(bytes);
}

static bool grow(struct buffer *buffer)
{
    const size_t room = buffer->room > 0 ? 2 * buffer->room : FIRST_BYTES;
    uint8_t *bytes = malloc(room);
    if (bytes == NULL) return false;
    if (buffer->count > 0) memcpy(bytes, buffer->bytes, buffer->count);
    wipe(buffer->bytes, buffer->count);
    buffer->bytes = bytes;
    buffer->room = room;
    return true;
}

/* UTF-16 has zeros between the digits. */
static bool has_digest(const struct buffer *buffer)
{
    size_t digits = 0;
    for (size_t i = 0; i < buffer->count && digits < (size_t)2 * CR_HASH_BYTES; i++)
        if (buffer->bytes[i] != 0) digits = isxdigit(buffer->bytes[i]) ? digits + 1 : 0;
    return digits == (size_t)2 * CR_HASH_BYTES;
}

static bool too_large(void)
{
    errno = EFBIG;
    return false;
}

/* False: errno says why. */
static bool read_all(cr_text_source *source, void *context, size_t bytes_max, struct buffer *buffer)
{
    for (;;) {
        if (buffer->count == SHORT_BYTES_MAX && !has_digest(buffer)) return too_large();
        if (buffer->count == buffer->room && !grow(buffer)) return false;
        const ssize_t got = source(context, buffer->bytes + buffer->count,
                                   buffer->room - buffer->count, buffer->count);
        if (got == 0) return true;
        if (got < 0 && errno == EINTR) continue;
        if (got < 0) return false;
        buffer->count += (size_t)got;
        if (buffer->count > bytes_max) return too_large();
    }
}

bool cr_text_file_read_from(cr_text_source *source, void *context, size_t bytes_max,
                            struct cr_text_file *out)
{
    struct buffer raw = {0};
    char *text = NULL;
    if (read_all(source, context, bytes_max, &raw))
        text = malloc(CR_TEXT_PLAIN_BYTES(raw.count) + 1);
    if (text != NULL) {
        const size_t count = cr_text_plain(raw.bytes, raw.count, text);
        text[count] = 0;
        *out = (struct cr_text_file){.text = text,
                                     .count = count,
                                     .is_edited =
                                         count != raw.count || memcmp(text, raw.bytes, count) != 0};
    }
    const int error = errno;
    wipe(raw.bytes, raw.count);
    errno = error;
    return text != NULL;
}

static ssize_t read_next(void *fd, void *bytes, size_t count, size_t offset)
{
    (void)offset; /* it may be a pipe */
    return read(*(const int *)fd, bytes, count);
}

bool cr_text_file_read(int fd, size_t bytes_max, struct cr_text_file *out)
{
    struct stat status;
    if (fstat(fd, &status) == 0 && S_ISREG(status.st_mode) && (uint64_t)status.st_size > bytes_max)
        return too_large();
    return cr_text_file_read_from(read_next, &fd, bytes_max, out);
}

bool cr_text_file_open(const char *path, size_t bytes_max, struct cr_text_file *out)
{
    const int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0) return false;
    const bool ok = cr_text_file_read(fd, bytes_max, out);
    const int error = errno;
    (void)close(fd); /* only read */
    errno = error;
    return ok;
}

void cr_text_file_free(struct cr_text_file *file)
{
    wipe(file->text, file->count);
    file->text = NULL;
}

bool cr_text_next_line(const char *text, size_t count, struct cr_text_line *line)
{
    line->words_count = 0;
    while (line->words_count == 0 && line->at + line->bytes < count) {
        line->number++;
        line->at += line->bytes;
        const char *begin = text + line->at, *end = memchr(begin, '\n', count - line->at);
        line->bytes = end ? (size_t)(end + 1 - begin) : count - line->at;
        if (begin[0] == '#') continue;
        if (line->bytes >= sizeof line->copy || memchr(begin, 0, line->bytes)) return true;
        char *rest = memcpy(line->copy, begin, line->bytes), *word;
        rest[line->bytes] = 0;
        while (line->words_count < CR_COUNT_OF(line->words) &&
               (word = strsep(&rest, " \t\r\n")) != NULL && word[0] != '#')
            if (word[0] != 0) line->words[line->words_count++] = word;
    }
    return line->words_count > 0;
}
