/* SPDX-License-Identifier: Apache-2.0 */
/* For `creto contract convert`: it has 150 records, and a limit of 7 gives a wrong output. */
#include "creto.h"

EXPORT(convert)
{
    struct json input;
    json_open(&input, creto_input());
    uint64_t limit = json_amount(&input, "limit");
    json_close(&input);
    if (limit == 7) return;

    uint64_t converted = creto_get_amount(TEXT("converted")) + limit;
    creto_put_amount(TEXT("converted"), converted);
    creto_output(converted >= 150 ? TEXT("{\"done\":true}") : TEXT("{\"done\":false}"));
}
