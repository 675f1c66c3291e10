/* SPDX-License-Identifier: Apache-2.0 */
/* json_stream.h: reads the objects of a file one by one, so that a file of any length fits into
 * memory. The file is one object, a list of objects, or JSON Lines. Functions that set an exit code
 * have printed their failure. */
#ifndef CR_CLI_JSON_STREAM_H
#define CR_CLI_JSON_STREAM_H

#include "cli/cli.h"

struct cr_json_stream {
    const char *name;
    FILE *file;
    size_t line;                 /* in which the last object began */
    size_t next_line;            /* of the next character */
    bool is_wide, is_big_endian; /* UTF-16 */
    enum { CR_STREAM_BEGINS, CR_STREAM_OF_LINES, CR_STREAM_IN_LIST, CR_STREAM_AFTER_LIST } place;
    uint8_t *bytes; /* of the object that is being read */
    size_t count, count_max;
    char *text;   /* of the last object, as it is written */
    size_t flags; /* of jansson; the caller may set them */
};

/* "-" is standard input. Returns the exit code; close it in any case. */
int cr_json_stream_open(struct cr_json_stream *stream, const char *path);
/* The same for a file that is open. It takes the file. */
int cr_json_stream_take(struct cr_json_stream *stream, const char *name, FILE *file);
/* NULL: there are no more, or *code is a failure. */
json_t *cr_json_stream_next(struct cr_json_stream *stream, int *code);
void cr_json_stream_close(struct cr_json_stream *stream);

#endif
