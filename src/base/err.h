/* SPDX-License-Identifier: Apache-2.0 */
/* err.h: the errors of all functions. C++ can include it. */
#ifndef CR_BASE_ERR_H
#define CR_BASE_ERR_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define CR_ERRORS(X)                                                  \
    X(CR_OK, 0, "success")                                            \
    X(CR_ERR_TRUNCATED, -1, "the input ends before the message does") \
    X(CR_ERR_TRAILING, -2, "the input goes on after the message")     \
    X(CR_ERR_MALFORMED, -3, "the input is not a canonical message")   \
    X(CR_ERR_TOO_BIG, -4, "the input exceeds a protocol limit")       \
    X(CR_ERR_VERSION, -5, "the format version is not known here")     \
    X(CR_ERR_CHECKSUM, -6, "the checksum does not match")             \
    X(CR_ERR_SIGNATURE, -7, "the signature does not verify")          \
    X(CR_ERR_NOT_FOUND, -8, "no such thing")                          \
    X(CR_ERR_EXISTS, -9, "it exists already")                         \
    X(CR_ERR_FULL, -10, "a limit is reached")                         \
    X(CR_ERR_IO, -11, "the operating system refused")                 \
    X(CR_ERR_NO_SPACE, -12, "no space is left on the device")         \
    X(CR_ERR_PERMISSION, -13, "the permissions are wrong")            \
    X(CR_ERR_CONFIG, -14, "the configuration is wrong")               \
    X(CR_ERR_CORRUPT, -15, "stored data is damaged")                  \
    X(CR_ERR_MISMATCH, -16, "two things that must be equal differ")   \
    X(CR_ERR_CRYPTO, -17, "the cryptographic library refused")        \
    X(CR_ERR_BUSY, -18, "it is in use by another process")            \
    X(CR_ERR_UNAVAILABLE, -19, "not available now; try again")        \
    X(CR_ERR_UNTRUSTED, -20, "another history is trusted")            \
    X(CR_ERR_PROTOCOL, -21, "the program is too old for this epoch")  \
    X(CR_ERR_REJECTED, -22, "the transaction was rejected")           \
    X(CR_ERR_OUTCOME_OPEN, -23, "the outcome is not known")

#define CR_ERRORS_ENUM(name, code, text) name = (code),
enum cr_err { CR_ERRORS(CR_ERRORS_ENUM) };

/* "CR_ERR_IO" and "the operating system refused"; a code that is not in the list gives
 * "CR_ERR_UNKNOWN" and "unknown error". Static strings. */
const char *cr_err_name(enum cr_err err);
const char *cr_err_text(enum cr_err err);

#endif
