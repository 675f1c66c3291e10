/* SPDX-License-Identifier: Apache-2.0 */
/* pin_mark.h: the file `pin-refused` in the folder of a signer (docs/spec/signer.md).
 *
 * Tokens lock after a few wrong PINs. So the file is written before an untried PIN is sent, and is
 * removed unless the token refuses that. A kill at any moment then leads to no second try. */
#ifndef CR_NODE_SIGNER_PIN_MARK_H
#define CR_NODE_SIGNER_PIN_MARK_H

#include "store/keys/key_folder.h"

#define CR_PIN_MARK_TEXT "an earlier login was refused or not answered, so the PIN is not sent"

struct cr_pin_mark {
    char path[CR_KEY_PATH_BYTES];
    int file; /* locked during a login; else -1 */
};

/* Marks the logins of this process until cr_pin_mark_close. */
void cr_pin_mark_open(struct cr_pin_mark *mark, const char *folder);
void cr_pin_mark_close(struct cr_pin_mark *mark);
/* First waits for a login of another process, such as the worker of a signer that has exited. */
bool cr_pin_mark_exists(const struct cr_pin_mark *mark);

#endif
