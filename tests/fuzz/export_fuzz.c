/* SPDX-License-Identifier: Apache-2.0 */
#include "file.h"

#include "audit/books.h"
#include "cli/json_stream.h"

/* Any file is read to its end or refused, and the books take a line or say why not. */
int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t bytes_count)
{
    static const struct cr_genesis genesis;
    static struct fuzz_file file;
    static struct cr_books books;
    struct cr_json_stream stream = {0};
    FILE *const said = stderr;
    json_t *line;
    stderr = fuzz_nowhere();
    cr_books_begin(&books, &genesis, 0);
    int code = cr_json_stream_open(&stream, fuzz_file_set(&file, bytes, bytes_count));
    while (code == CR_EXIT_OK && (line = cr_json_stream_next(&stream, &code)) != NULL) {
        books.why[0] = 0;
        CR_ASSERT(json_is_object(line) && (cr_books_add(&books, line) || books.why[0] != 0));
        json_decref(line);
    }
    cr_json_stream_close(&stream);
    cr_books_end(&books);
    stderr = said;
    return 0;
}
