/* SPDX-License-Identifier: Apache-2.0 */
#include "file.h"

#include "audit/books.h"
#include "wire/features.h"
#include "json/stream.h"

/* Any file is read to its end or refused, and the books take a line or say why not. */
static void read_export(uint32_t protocol, const uint8_t *bytes, size_t bytes_count)
{
    static struct cr_genesis genesis;
    static struct fuzz_file file;
    static struct cr_books books;
    struct cr_json_stream stream = {0};
    json_t *line;
    genesis.protocol = protocol;
    cr_books_begin(&books, &genesis, 0);
    books.tariffs.may_have_economy = true;
    cr_tariffs_add(&books.tariffs, (struct cr_tariff){7, 2, 1}, (struct cr_tariff){7, 0, 0});
    cr_json_stream_open(&stream, fopen(fuzz_file_set(&file, bytes, bytes_count), "re"));
    while ((line = cr_json_stream_next(&stream)) != NULL) {
        books.why[0] = 0;
        if (!books.has_tx) cr_books_take_anchor(&books, line);
        CR_ASSERT(json_is_object(line) && (cr_books_add(&books, line) || books.why[0] != 0));
        json_decref(line);
    }
    CR_ASSERT(cr_json_stream_close(&stream) || stream.why[0] != 0);
    cr_books_end(&books);
}

/* The books allow more for a chain that began with an old protocol. */
int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t bytes_count)
{
    read_export(CR_PROTOCOL_1, bytes, bytes_count);
    read_export(CR_PROTOCOL_NEWEST, bytes, bytes_count);
    return 0;
}
