/* SPDX-License-Identifier: Apache-2.0 */
/* patterns.h: modules that take as much time as possible for their fuel, or for their bytes. */
#ifndef CR_BENCH_WASM_PATTERNS_H
#define CR_BENCH_WASM_PATTERNS_H

#include "wasm/testing.h"

struct pattern {
    const char *name;
    /* A pattern for running exports `run`, which is called in new instances until the fuel ends. */
    void (*build)(struct wasm_builder *b, uint32_t variant);
    uint32_t variant;
};

/* Each list ends with a NULL name. */
extern const struct pattern run_patterns[], load_patterns[];

#endif
