/* SPDX-License-Identifier: Apache-2.0 */
/* pkcs11_watch.h: lets a program remember refused PINs beyond its own life. */
#ifndef CR_CRYPTO_PKCS11_WATCH_H
#define CR_CRYPTO_PKCS11_WATCH_H

#include <stdbool.h>

/* The two calls enclose each login with a PIN that the token has not accepted from this process. */
struct cr_pkcs11_watch {
    void (*before)(void *context);
    void (*after)(void *context, bool is_refused);
    void *context;
};

/* For all keys of the process, like its own memory of PINs. Zeros end the watch. */
void cr_pkcs11_watch_logins(struct cr_pkcs11_watch watch);

#endif
