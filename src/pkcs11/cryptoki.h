/* SPDX-License-Identifier: Apache-2.0 */
/* cryptoki.h: the interface of modules, with the numbers of PKCS#11 3.2 that older headers lack. */
#ifndef CR_PKCS11_CRYPTOKI_H
#define CR_PKCS11_CRYPTOKI_H

#include <p11-kit/pkcs11.h>

enum {
    CR_CKM_ML_DSA_KEY_PAIR_GEN = 0x1c,
    CR_CKM_ML_DSA = 0x1d,
    CR_CKA_PARAMETER_SET = 0x61d,
    CR_CKH_HEDGE_PREFERRED = 0,
};

/* CK_SIGN_ADDITIONAL_CONTEXT */
struct cr_sign_context {
    CK_ULONG hedge;
    void *bytes;
    CK_ULONG bytes_count;
};

/* Older versions of the header leave these common words defined as macros. */
#undef count
#undef value

#endif
