/* SPDX-License-Identifier: Apache-2.0 */
/* seals.c: GET /v1/seals: which of many names have the record NAME/.seal. */
#include <string.h>

#include "api/routes/accounts.h"

enum { NAMES_MAX = 256, NAME_BYTES_MAX = 100 };

/* NULL: the names are malformed. */
static json_t *find_present(struct cr_request *request, struct cr_param names)
{
    static const char ending[] = "/.seal";
    json_t *present = json_array();
    bool has_more = true;
    for (uint32_t i = 0; has_more; i++) {
        uint8_t key[NAME_BYTES_MAX + sizeof ending];
        struct cr_record record;
        const char *digits;
        size_t digits_count;
        has_more = cr_param_part(&names.text, &names.count, &digits, &digits_count);
        const size_t count = digits_count / 2;
        if (i == NAMES_MAX || count == 0 || count > NAME_BYTES_MAX ||
            cr_hex_decode(digits, digits_count, key, count) != CR_OK) {
            json_decref(present);
            return NULL;
        }
        memcpy(key + count, ending, sizeof ending);
        if (cr_ledger_find_record(cr_state_reader_state(request->reader), key,
                                  (uint32_t)(count + strlen(ending)), &record))
            json_array_append_new(present, json_integer(i));
    }
    return present;
}

enum cr_served cr_serve_seals(struct cr_request *request)
{
    static const char form[] =
        "'names' has 1 to 256 names of 1 to 100 bytes, in hexadecimal and with dots between them";
    struct cr_param names = {.name = "names"};
    if (!cr_request_params(request, &names, 1) || names.text == NULL)
        return cr_answer_malformed(request, form);
    if (!cr_read_begin(request)) return CR_NOT_SERVED;
    json_t *present = find_present(request, names);
    if (!cr_read_end(request)) {
        json_decref(present);
        return CR_NOT_SERVED;
    }
    if (present == NULL) return cr_answer_malformed(request, form);
    return cr_answer_json(request, CR_HTTP_OK, json_pack("{s:o}", "present", present));
}
