/* SPDX-License-Identifier: Apache-2.0 */
/* text_file.h: reads files that people edit: configuration, genesis, JSON. An editor may have
 * changed the encoding or the line ends; that is undone first (base/text.h). */
#ifndef CR_CONFIG_TEXT_FILE_H
#define CR_CONFIG_TEXT_FILE_H

#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

struct cr_text_file {
    char *text; /* ends with a zero byte */
    size_t count;
    bool is_edited; /* the file has other bytes than `text` */
};

/* False: errno says why; EFBIG: it has more than `bytes_max` bytes, or its first 8 MiB have no
 * digest in hexadecimal. All files that are longer by right are full of these, so a wrong or
 * endless one is refused early. */
bool cr_text_file_open(const char *path, size_t bytes_max, struct cr_text_file *out);
/* The same for a file that is already open: reads it to its end. */
bool cr_text_file_read(int fd, size_t bytes_max, struct cr_text_file *out);
/* The same for any source that works like pread. The offsets follow each other. */
typedef ssize_t cr_text_source(void *context, void *bytes, size_t count, size_t offset);
bool cr_text_file_read_from(cr_text_source *source, void *context, size_t bytes_max,
                            struct cr_text_file *out);
/* Wipes the text from memory, because somebody may have passed a file with a secret key. */
void cr_text_file_free(struct cr_text_file *file);

/* A line of words between spaces. A word that begins with '#' begins a comment. */
struct cr_text_line {
    unsigned number;
    size_t at, bytes;     /* in the text, with the line end */
    unsigned words_count; /* 0: it is too long, or has a zero byte */
    char *words[4];       /* further ones are ignored */
    char copy[1024];
};
/* Skips empty lines. `line` is all zero for the first call. False: there are no more. */
bool cr_text_next_line(const char *text, size_t count, struct cr_text_line *line);

#endif
