/* SPDX-License-Identifier: Apache-2.0 */
/* doc_sample.h: reads the examples of docs/spec, so that tests can compare them with the code.
 * For tests only, included after cmocka.h and compiled with CR_SOURCE_DIR. An example is ```hex
 * NAME, then lines of bytes; what follows ';' is comment. */
#ifndef CR_WIRE_TESTING_DOC_SAMPLE_H
#define CR_WIRE_TESTING_DOC_SAMPLE_H

#include <glob.h>
#include <stdio.h>
#include <string.h>

#include "base/base.h"

/* Appends the bytes of a line at out[count]; returns the new count. */
static inline size_t cr_doc_line(const char *line, uint8_t *out, size_t count, size_t out_bytes)
{
    for (size_t i = 0; line[i] != 0 && line[i] != ';' && line[i] != '\n';) {
        if (line[i] == ' ') {
            i++;
            continue;
        }
        assert_true(line[i + 1] != 0 && count < out_bytes);
        assert_int_equal(cr_hex_decode(line + i, 2, out + count, 1), CR_OK);
        i += 2;
        count++;
    }
    return count;
}

/* Returns the count of bytes; 0: there is no such example. */
static inline size_t cr_doc_sample(const char *name, uint8_t *out, size_t out_bytes)
{
    char line[512];
    char fence[64];
    glob_t pages;
    size_t count = 0;
    (void)snprintf(fence, sizeof fence, "```hex %s\n", name);
    assert_int_equal(glob(CR_SOURCE_DIR "/docs/spec/*.md", 0, NULL, &pages), 0);
    for (size_t i = 0; i < pages.gl_pathc && count == 0; i++) {
        bool inside = false;
        FILE *file = fopen(pages.gl_pathv[i], "r");
        assert_non_null(file);
        while (fgets(line, sizeof line, file)) {
            if (inside && strncmp(line, "```", 3) == 0) break;
            if (inside) count = cr_doc_line(line, out, count, out_bytes);
            if (strcmp(line, fence) == 0) inside = true;
        }
        assert_int_equal(fclose(file), 0);
    }
    globfree(&pages);
    return count;
}

#endif
