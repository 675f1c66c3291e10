/* SPDX-License-Identifier: Apache-2.0 */
/* passphrase.h: of an encrypted key file, or a PIN. It is the first line of a file, or is typed. */
#ifndef CR_CLI_PASSPHRASE_H
#define CR_CLI_PASSPHRASE_H

#include "cli/cli.h"

extern const char *cr_passphrase_file;
#define CR_OPT_PASSPHRASE                                       \
    CR_OPT_TEXT("passphrase-file", "FILE", &cr_passphrase_file, \
                "the key's passphrase or PIN; default: $CRETO_PASSPHRASE_FILE, or a prompt")
#define CR_OPT_KEPT_PASSPHRASE                                  \
    CR_OPT_TEXT("passphrase-file", "FILE", &cr_passphrase_file, \
                "for encrypted keys; default: $CRETO_PASSPHRASE_FILE")

/* `path`: of the key. Valid until the next call. NULL: it has printed a failure. */
cr_passphrase_source cr_passphrase_ask;
/* A person types it twice. */
cr_passphrase_source cr_passphrase_ask_new;
/* For a key in a hardware module. */
cr_passphrase_source cr_passphrase_ask_pin;
const char *cr_passphrase_read_pin(const char *file);
/* The last one again. */
cr_passphrase_source cr_passphrase_repeat;
void cr_passphrase_forget(void);
/* For a service, which loads keys while it runs: reads the file once, if one is named. False: it
 * has printed a failure. */
bool cr_passphrase_keep(void);
/* Call it when a command has succeeded. */
void cr_passphrase_warn_if_unused(void);

#endif
