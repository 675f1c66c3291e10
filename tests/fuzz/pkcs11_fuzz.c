/* SPDX-License-Identifier: Apache-2.0 */
/* The decoders for keys in hardware modules: the key file, the URI, and the lines of the pipe. */
#include "fuzz.h"

#include <stdlib.h>
#include <strings.h>

#include "crypto/pkcs11_line.h"
#include "pkcs11/uri.h"

static void check_file(const char *text, size_t count)
{
    struct cr_pkcs11_file file, again;
    char written[CR_PKCS11_FILE_BYTES];
    if (cr_pkcs11_file_decode(text, count, &file) != CR_OK) return;
    CR_ASSERT(cr_pkcs11_file_decode(written, cr_pkcs11_file_encode(&file, written), &again) ==
              CR_OK);
    CR_ASSERT(memcmp(&file, &again, sizeof file) == 0);
}

static void check_request(const char *text)
{
    struct cr_pkcs11_request request;
    char line[CR_PKCS11_LINE_BYTES];
    if (!cr_pkcs11_request_decode(text, &request)) return;
    line[cr_pkcs11_request_encode(&request, line) - 1] = 0;
    CR_ASSERT(strcasecmp(text, line) == 0);
}

static void check_answer(const char *text)
{
    struct cr_pkcs11_answer answer, again;
    char line[CR_PKCS11_LINE_BYTES];
    if (!cr_pkcs11_answer_decode(text, &answer)) return;
    line[cr_pkcs11_answer_encode(&answer, line) - 1] = 0;
    CR_ASSERT(!strpbrk(line, "\r\n\033"));
    CR_ASSERT(cr_pkcs11_answer_decode(line, &again));
    CR_ASSERT(again.err == answer.err && again.count == answer.count);
}

static void check_uri(const char *text)
{
    struct cr_uri uri;
    if (cr_uri_decode(text, &uri)) return;
    CR_ASSERT(uri.object.count > 0 && strlen(uri.object.bytes) == uri.object.count);
    CR_ASSERT(uri.id.count < CR_URI_VALUE_BYTES);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t bytes_count)
{
    if (bytes_count == 0) return 0;
    char *text = calloc(bytes_count + 1, 1);
    CR_ASSERT(text);
    memcpy(text, bytes, bytes_count);
    check_file((const char *)bytes, bytes_count);
    check_request(text);
    check_answer(text);
    check_uri(text);
    free(text);
    return 0;
}
