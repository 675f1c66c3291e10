/* SPDX-License-Identifier: Apache-2.0 */
/* requests.h: the commands' requests to nodes, and messages for failures. */
#ifndef CR_CLI_REQUESTS_H
#define CR_CLI_REQUESTS_H

#include "cli/nodes.h"

/* cr_read, which shows progress. It waits only once for a single node that is silent. It prints no
 * failure. */
CR_MUST_CHECK enum cr_found cr_cli_read(struct cr_urls *urls, const struct cr_question *question,
                                        struct cr_read *out);

/* All of these print what is wrong and return the exit code, CR_EXIT_OK (0) on success. If no node
 * answers, it is CR_EXIT_UNKNOWN. */

/* GET. A status other than 200 is a failure. */
CR_MUST_CHECK int cr_cli_get_json(struct cr_urls *urls, const char *path, json_t **out);
/* GET. *out is NULL if there is no such thing. */
CR_MUST_CHECK int cr_cli_look_up(struct cr_urls *urls, const char *path, json_t **out);
/* GET, and prints the answer: as JSON, or else with `print`. */
int cr_cli_show(struct cr_urls *urls, const char *path, bool json,
                void (*print)(const json_t *answer));
/* For a call that has ended with an error. */
int cr_cli_call_failure(const struct cr_call *call);
int cr_cli_chain(struct cr_urls *urls, struct cr_client_chain *out);
/* Of the running epoch. */
int cr_cli_running_protocol(struct cr_urls *urls, uint32_t *out);

#endif
