/* SPDX-License-Identifier: Apache-2.0 */
/* script_import.h: copies accounts and contracts of a network into the sandbox of a script, all as
 * of one commit. The functions return the exit code; a failure has written `why` of the run. */
#ifndef CR_CLI_CONTRACT_SCRIPT_IMPORT_H
#define CR_CLI_CONTRACT_SCRIPT_IMPORT_H

#include "cli/contract/script_run.h"
#include "cli/requests.h"

struct cr_script_import {
    struct cr_script_run *run;
    struct cr_urls *urls;
    uint64_t commit; /* 0: no node has named one yet */
    uint64_t records_count;
};

/* Nodes keep an old balance only for seconds. So all statements come first, and then the code and
 * the records of their contracts. */
CR_MUST_CHECK int cr_import_party(struct cr_script_import *import,
                                  const struct cr_statement *statement);
CR_MUST_CHECK int cr_import_contents(struct cr_script_import *import);

#endif
