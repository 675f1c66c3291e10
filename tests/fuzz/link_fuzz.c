/* SPDX-License-Identifier: Apache-2.0 */
/* The contract of a link, compiled for this machine so that sanitizers and coverage see into it.
 * The input is a list of calls to a new link, and ends with the first that fails:
 *
 *   flags u8 | function u8 | bytes u16 | input
 *
 * A fuzzer finds no signatures or preimages. So these checks pass unless a flag says otherwise, and
 * keys and signatures have two bytes. tests/link has the real ones. Must hold: the link keeps the
 * limits of the host, and accepts nothing without a valid signature. */
#include <setjmp.h>
#include <stdlib.h>
#include <string.h>

#include "fuzz.h"
#include "ledger/authorship.h"
#include "ledger/state_proof.h"
#include "ledger/summary.h"
#include "wire/epoch_cert.h"
#include "wire/features.h"

enum { FALSE_SIGNATURES = 1, REAL_HASHES = 2, FROM_STRANGER = 4, EXPIRED = 8 };
enum { CALLS_MAX = 16, PAGES = 48, OWN_KEY_BYTES_MAX = 191 };

struct block {
    struct block *next;
    uint8_t bytes[];
};

static struct {
    uint64_t flags;
    bool has_valid_signature; /* in this call */
    const uint8_t *input;
    size_t input_count;
    struct block *blocks;
    struct stored *records; /* the newest first */
    jmp_buf failure;
} the;

/* The kit has one heap, in which a sanitizer would see no overflow. */
static void *allocate_exactly(size_t count)
{
    struct block *block = malloc(sizeof *block + count);
    CR_ASSERT(block != NULL);
    block->next = the.blocks;
    the.blocks = block;
    return block->bytes;
}

/* In WebAssembly, NULL is an address like any other. */
static void *copy_memory(void *to, const void *from, size_t count)
{
    return count > 0 ? memcpy(to, from, count) : to;
}

/* NOLINTBEGIN(bugprone-*,readability-identifier-naming): the macros adapt the included code */
#include <kits/c/creto.h>
#include <kits/c/host.h>
#undef memcpy
#define memcpy copy_memory

/* The kit names these, but the link calls none of them. */
#pragma weak host_amount
#pragma weak host_balance
#pragma weak host_call
#pragma weak host_context
#pragma weak host_log
#pragma weak host_transfer
#pragma weak host_weight

_Alignas(8) uint8_t link_heap[PAGES * 65536];
#define __heap_base                              link_heap
#define __builtin_wasm_memory_size(index)        ((size_t)link_heap / 65536 + PAGES)
#define __builtin_wasm_memory_grow(index, pages) SIZE_MAX
#include <kits/c/creto.c>

static struct context call_context;

static struct bytes copy_exactly(struct bytes bytes)
{
    if (bytes.data == NULL) return bytes;
    uint8_t *copy = allocate_exactly(bytes.count);
    copy_memory(copy, bytes.data, bytes.count);
    return (struct bytes){copy, bytes.count};
}

#define creto_allocate      allocate_exactly
#define creto_context()     (&call_context)
#define creto_input()       copy_exactly(creto_input())
#define creto_get(key)      copy_exactly(creto_get(key))
#define cr_hash_equal(a, b) (cr_hash_equal(a, b) || !(the.flags & REAL_HASHES))
#define cr_state_proof_check(...)                                                     \
    (cr_state_proof_check(__VA_ARGS__) == CR_OK || !(the.flags & REAL_HASHES) ? CR_OK \
                                                                              : CR_ERR_MISMATCH)
#define CR_MLDSA44_KEY_BYTES 2
#define CR_MLDSA44_SIG_BYTES 2
#define CR_MLDSA65_KEY_BYTES 2
#define CR_MLDSA65_SIG_BYTES 2
#include <kits/c/json.c>
#include <link/advance.c>
#include <link/bundle.c>
#include <link/import.c>
#include <link/link.c>
#include <link/table.c>
#include <link/writers.c>
/* NOLINTEND(bugprone-*,readability-identifier-naming) */

/* ---- the host ---- */

struct stored {
    struct stored *next;
    struct bytes key, value;
};

static void store_record(struct bytes key, struct bytes value)
{
    CR_ASSERT(key.count >= 1 && key.count <= OWN_KEY_BYTES_MAX);
    CR_ASSERT(value.count <= CR_STATE_VALUE_BYTES_MAX);
    struct stored *record = allocate_exactly(sizeof *record);
    *record = (struct stored){the.records, copy_exactly(key), copy_exactly(value)};
    the.records = record;
}

void host_put(const void *key, size_t key_count, const void *value, size_t value_count)
{
    store_record(bytes_of(key, key_count), bytes_of(value, value_count));
}

void host_delete(const void *key, size_t key_count)
{
    store_record(bytes_of(key, key_count), bytes_of(NULL, 0));
}

int32_t host_get(const void *key, size_t key_count, void *out, size_t room)
{
    const struct stored *record = the.records;
    while (record != NULL && !bytes_equal(record->key, bytes_of(key, key_count)))
        record = record->next;
    if (record == NULL || record->value.data == NULL) return -1;
    copy_memory(out, record->value.data, cr_min(room, record->value.count));
    return (int32_t)record->value.count;
}

int32_t host_read(const void *key, size_t key_count, void *out, size_t room)
{
    const int32_t count =
        host_get(key, key_count, (uint8_t *)out + RECORD_HEAD_BYTES, room - RECORD_HEAD_BYTES);
    return count < 0 ? count : count + RECORD_HEAD_BYTES;
}

int32_t host_input(void *out, size_t room)
{
    copy_memory(out, the.input, cr_min(room, the.input_count));
    return (int32_t)the.input_count;
}

void host_output(const void *data, size_t count)
{
    CR_ASSERT(copy_exactly(bytes_of(data, count)).count <= CR_CALL_BYTES_MAX);
}

void host_emit(const void *name, size_t name_count, const void *data, size_t data_count)
{
    CR_ASSERT(bytes_are_label(bytes_of(name, name_count)));
    host_output(data, data_count);
}

void host_fail(const void *message, size_t count)
{
    (void)copy_exactly(bytes_of(message, count));
    longjmp(the.failure, 1);
}

void host_blake3(const void *key, size_t key_count, const void *data, size_t count, void *hash)
{
    (void)key, (void)key_count;
    *(struct cr_hash *)hash = cr_hash_of(data, count);
}

void host_sha256(const void *data, size_t count, void *hash)
{
    host_blake3(NULL, 0, data, count, hash);
}

/* NOLINTNEXTLINE(readability-function-size): the ledger defines its parameters */
int32_t host_verify(const void *key, size_t key_count, const void *message, size_t message_count,
                    const void *context, size_t context_count, const void *signature,
                    size_t signature_count)
{
    host_output(key, key_count);
    host_output(message, message_count);
    host_output(context, context_count);
    host_output(signature, signature_count);
    the.has_valid_signature = !(the.flags & FALSE_SIGNATURES);
    return the.has_valid_signature;
}

/* ---- calls ---- */

/* The input becomes the first part of the bundle "p". */
static void put_part(void)
{
    store_record(TEXT("p0"), creto_input());
}

static void call_link(void (*function)(void), uint64_t flags, struct bytes input)
{
    const bool needs_signatures = function == export_key || function == export_import ||
                                  (function == export_advance && state.phase != WAITING);
    the.flags = flags;
    the.has_valid_signature = false;
    the.input = input.data;
    the.input_count = input.count;
    heap_top = link_heap;
    if (function == export_init) memset(&state, 0, sizeof state);
    call_context = (struct context){.owner = {{1}},
                                    .caller = {{flags & FROM_STRANGER ? 2 : 1}},
                                    .time_ms = flags & EXPIRED ? 1000000 : 1000};
    function();
    CR_ASSERT(!needs_signatures || the.has_valid_signature);

    /* A sanitizer sees no overflow within a structure. */
    const struct table table = load_table();
    for (size_t i = 0; i < table.count; i++)
        CR_ASSERT(table.seats[i].name_bytes <= sizeof table.seats[i].name);
    CR_ASSERT(state.chain_bytes <= sizeof state.chain && state.prefix_bytes <= sizeof state.prefix);
}

#define ID "\"0000000000000000000000000000000000000000000000000000000000000000\""

static void run_calls(struct cr_reader in)
{
    static void (*const functions[])(void) = {
        export_advance, export_key,   export_import, export_check, export_seats, export_status,
        export_freeze,  export_trust, export_init,   put_part,     export_want,  export_remove};
    call_link(export_init, 0,
              TEXT("{\"genesis_id\":" ID ",\"chain\":\"port\",\"prefix\":\"c/\","
                   "\"period_ms\":9000,\"epoch\":5,\"origin\":" ID "}"));
    for (uint32_t i = 0; i < CALLS_MAX; i++) {
        const uint64_t flags = cr_read_le(&in, 1), function = cr_read_le(&in, 1);
        const size_t wanted = cr_min(cr_read_le(&in, 2), CR_CALL_BYTES_MAX);
        if (in.bad) return;
        const size_t count = cr_min(wanted, in.count - in.position);
        call_link(functions[function % CR_COUNT_OF(functions)], flags,
                  bytes_of(cr_read_bytes(&in, count), count));
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t bytes_count)
{
    if (setjmp(the.failure) == 0) run_calls(cr_reader_of(bytes, bytes_count));
    the.records = NULL;
    for (struct block *block; (block = the.blocks) != NULL; free(block))
        the.blocks = block->next;
    return 0;
}
