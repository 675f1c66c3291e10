/* SPDX-License-Identifier: Apache-2.0 */
/* stream.h: reads the objects of a file one by one, so that a file of any length fits into memory.
 * The file is one object, a list of objects, or JSON Lines. */
#ifndef CR_JSON_STREAM_H
#define CR_JSON_STREAM_H

#include <stdio.h>

#include "json/value.h"

struct cr_json_stream {
    /* The caller may set these two after opening it. */
    size_t flags;   /* of jansson */
    size_t mib_max; /* of one object; default 16 */

    char *text;  /* of the last object, as it is written */
    size_t line; /* in which the last object began */
    bool has_failed;
    int read_error; /* the errno of that failure; 0: the text is wrong */
    char why[CR_JSON_WHY_BYTES];

    FILE *file;
    size_t next_line;            /* of the next character */
    bool is_wide, is_big_endian; /* UTF-16 */
    enum { CR_STREAM_BEGINS, CR_STREAM_OF_LINES, CR_STREAM_IN_LIST, CR_STREAM_AFTER_LIST } place;
    uint8_t *bytes; /* of the object that is being read */
    size_t count, count_max;
};

/* Takes the file, unless it is stdin. If it is NULL, the stream fails with errno. */
void cr_json_stream_open(struct cr_json_stream *stream, FILE *file);
/* Skips all before that line. */
void cr_json_stream_go_to(struct cr_json_stream *stream, size_t line);
/* The caller owns the object. NULL: there are no more, or the stream has failed. */
json_t *cr_json_stream_next(struct cr_json_stream *stream);
/* False: the stream has failed, and `why` still explains it. */
CR_MUST_CHECK bool cr_json_stream_close(struct cr_json_stream *stream);

/* The certificate of an epoch with 128 seats, their keys and their signatures takes 2 MB. */
enum { CR_LIST_ITEM_MIB_MAX = 4 };

/* Returns why the object is refused; NULL: it is taken. The object is borrowed. */
typedef const char *cr_json_stream_taker(void *context, const json_t *object);

/* Reads a whole file that a program needs at its start. It never waits for a pipe, and refuses a
 * file without JSON and objects above CR_LIST_ITEM_MIB_MAX. False: `why` explains it. */
CR_MUST_CHECK bool cr_json_stream_each(const char *path, cr_json_stream_taker *take, void *context,
                                       char why[CR_JSON_WHY_BYTES]);
/* The same for a file that it takes, as cr_json_stream_open does. */
CR_MUST_CHECK bool cr_json_stream_each_from(FILE *file, cr_json_stream_taker *take, void *context,
                                            char why[CR_JSON_WHY_BYTES]);

#endif
