/* SPDX-License-Identifier: Apache-2.0 */
/* host.h: the functions of the ledger, as a module imports them. creto.h wraps each of them.
 *
 * A function with `out` copies what fits and returns the whole length, or -1 for nothing. */
#ifndef CRETO_KIT_HOST_H
#define CRETO_KIT_HOST_H

#include <stddef.h>
#include <stdint.h>

#define HOST(name) __attribute__((import_module("creto1"), import_name(#name))) host_##name

int32_t HOST(input)(void *out, size_t room);
void HOST(output)(const void *data, size_t count);
int64_t HOST(amount)(void);
_Noreturn void HOST(fail)(const void *message, size_t count);
void HOST(log)(const void *line, size_t count);
int32_t HOST(context)(void *out, size_t room);
int32_t HOST(get)(const void *key, size_t key_count, void *out, size_t room);
int32_t HOST(read)(const void *key, size_t key_count, void *out, size_t room);
int64_t HOST(balance)(const void *account);
int64_t HOST(weight)(const void *group, const void *member);
void HOST(put)(const void *key, size_t key_count, const void *value, size_t value_count);
void HOST(delete)(const void *key, size_t key_count);
void HOST(transfer)(const void *to, int64_t amount);
void HOST(emit)(const void *name, size_t name_count, const void *data, size_t data_count);
int32_t HOST(call)(const void *contract, const void *code, const void *function,
                   size_t function_count, int64_t amount, const void *input, size_t input_count,
                   void *out, size_t room);
void HOST(blake3)(const void *key, size_t key_count, const void *data, size_t count, void *hash);
void HOST(sha256)(const void *data, size_t count, void *hash);
int32_t HOST(verify)(const void *key, size_t key_count, const void *message, size_t message_count,
                     const void *context, size_t context_count, const void *signature,
                     size_t signature_count);

/* From protocol 4 on. A module imports only the functions that it calls. */
enum { HOST_KIND_NONE, HOST_KIND_ACCOUNT, HOST_KIND_GROUP, HOST_KIND_CONTRACT };
int32_t HOST(kind)(const void *id);
int64_t HOST(paused)(void);

#undef HOST

#endif
