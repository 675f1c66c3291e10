/* SPDX-License-Identifier: Apache-2.0 */
/* golden.h: files of the project that a unit test generates. The test fails if such a file is out
 * of date, and writes it when CR_GOLDEN_REWRITE is set (`make golden`). Names are relative to
 * $CRETO_ROOT. */
#ifndef CR_BASE_TESTING_GOLDEN_H
#define CR_BASE_TESTING_GOLDEN_H

#include "base/testing/unit.h"

#include <stdio.h>

static inline FILE *golden_open(const char *name, const char *mode)
{
    char path[4096];
    const char *root = getenv("CRETO_ROOT");
    (void)snprintf(path, sizeof path, "%s/%s", root ? root : ".", name);
    FILE *file = fopen(path, mode);
    assert_non_null(file);
    return file;
}

/* The text is valid until the next call. */
static inline const char *golden_read(const char *name)
{
    static char text[256 * 1024];
    FILE *file = golden_open(name, "r");
    text[fread(text, 1, sizeof text - 1, file)] = 0;
    assert_int_equal(fclose(file), 0);
    return text;
}

/* Frees `text`. */
static inline void golden_expect(const char *name, char *text)
{
    if (getenv("CR_GOLDEN_REWRITE")) {
        FILE *file = golden_open(name, "w");
        assert_true(fputs(text, file) >= 0);
        assert_int_equal(fclose(file), 0);
    }
    const bool is_same = strcmp(golden_read(name), text) == 0;
    free(text);
    if (!is_same) fail_msg("%s is out of date: run make golden", name);
}

/* The same for the text that `print` writes. */
static inline void golden_expect_printed(const char *name, void (*print)(FILE *out))
{
    char *text = NULL;
    size_t count = 0;
    FILE *out = open_memstream(&text, &count);
    assert_non_null(out);
    print(out);
    assert_int_equal(fclose(out), 0);
    golden_expect(name, text);
}

#endif
