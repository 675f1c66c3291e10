/* SPDX-License-Identifier: Apache-2.0 */
/* pkcs11_pipe.h: runs the program that loads a module, and exchanges lines with it. */
#ifndef CR_CRYPTO_PKCS11_PIPE_H
#define CR_CRYPTO_PKCS11_PIPE_H

#include <sys/types.h>

#include "crypto/pkcs11_line.h"

struct cr_pkcs11_pipe {
    pid_t pid; /* 0: closed */
    int fd;
    bool has_timed_out; /* at the last request */
};

/* `program`: as in struct cr_pkcs11_place. */
CR_MUST_CHECK bool cr_pkcs11_pipe_open(struct cr_pkcs11_pipe *pipe, const char *program,
                                       struct cr_pkcs11_answer *failure);
/* True if the answer is "ok". Without a well-formed answer in time the pipe is closed, so that a
 * late answer is never taken for that of the next request. */
CR_MUST_CHECK bool cr_pkcs11_pipe_ask(struct cr_pkcs11_pipe *pipe,
                                      const struct cr_pkcs11_request *request, uint32_t timeout_ms,
                                      struct cr_pkcs11_answer *out);
/* The program gets a second to end its session. A closed pipe is allowed. */
void cr_pkcs11_pipe_close(struct cr_pkcs11_pipe *pipe);

#endif
