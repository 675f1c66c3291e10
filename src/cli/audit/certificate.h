/* SPDX-License-Identifier: Apache-2.0 */
/* certificate.h: reads the certificate of an epoch for a command that has no genesis. The nodes
 * must agree on all but its votes, of which honest nodes may have kept different ones. */
#ifndef CR_CLI_AUDIT_CERTIFICATE_H
#define CR_CLI_AUDIT_CERTIFICATE_H

#include "cli/requests.h"

/* Like cr_cli_read. If the votes are false, it takes those of another node. */
CR_MUST_CHECK enum cr_found cr_cli_certificate_read(struct cr_urls *urls, const char *path,
                                                    struct cr_read *out);

#endif
