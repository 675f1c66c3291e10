/* SPDX-License-Identifier: Apache-2.0 */
/* Repeats its input wherever a contract can put text, for tests/e2e/contracts.sh. */
#include "creto.h"

EXPORT(echo)
{
    creto_log(creto_input());
    creto_output(creto_input());
}

/* It also takes a payment. */
EXPORT(store)
{
    creto_amount();
    creto_log(creto_input());
    creto_put(bytes_join(TEXT("text/"), creto_input()), creto_input());
    creto_emit(TEXT("stored"), creto_input());
    creto_output(creto_input());
}

/* Three times 8 KiB of bytes that JSON writes with six characters each. */
EXPORT(flood)
{
    struct bytes text = {memset(creto_allocate(8192), 1, 8192), 8192};
    creto_put(TEXT("flood"), text);
    creto_emit(TEXT("flooded"), text);
    creto_output(text);
}

EXPORT(refuse)
{
    creto_fail(creto_input());
}

EXPORT(crash)
{
    __builtin_trap();
}

EXPORT(migrate)
{
    creto_put(TEXT("migrated"), creto_input());
}
