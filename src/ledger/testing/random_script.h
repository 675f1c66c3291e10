/* SPDX-License-Identifier: Apache-2.0 */
/* random_script.h: what a careless or hostile author lets a puppet do (puppet.h). The search, the
 * simulators and the seeds of fuzzers draw these scripts. No expression has two draws. */
#ifndef CR_LEDGER_TESTING_RANDOM_SCRIPT_H
#define CR_LEDGER_TESTING_RANDOM_SCRIPT_H

#include <stdio.h>

#include "base/prng.h"
#include "ledger/contracts/code.h"
#include "ledger/testing/puppet.h"

enum { SCRIPT_KEYS = 4, SCRIPT_IDS_MAX = 8 };

/* Whom a script may name. It needs one account at least. */
struct script_cast {
    uint32_t protocol; /* whose host functions it calls; 0 counts as 3 */
    uint32_t accounts_count, contracts_count;
    struct cr_hash accounts[SCRIPT_IDS_MAX], contracts[SCRIPT_IDS_MAX];
};

/* The own keys that scripts write, in ascending order. */
static inline const char *script_key(uint32_t number)
{
    static const char *const keys[SCRIPT_KEYS] = {"a/x", "k", "k/1", "z"};
    return keys[number];
}

static inline uint32_t script_below(struct cr_prng *prng, uint32_t count)
{
    return (uint32_t)cr_prng_below(prng, count);
}

static inline uint64_t script_draw_amount(struct cr_prng *prng)
{
    static const uint64_t edges[] = {1000, INT64_MAX, UINT64_MAX};
    if (script_below(prng, 16) == 0) return edges[script_below(prng, CR_COUNT_OF(edges))];
    return script_below(prng, 3);
}

static inline void script_draw_put(struct script *script, struct cr_prng *prng)
{
    char text[16];
    const char *key = script_key(script_below(prng, SCRIPT_KEYS));
    const uint64_t key_at = script_data(script, key, strlen(key));
    const uint32_t choice = script_below(prng, 16);
    snprintf(text, sizeof text, "v%u", script_below(prng, 1000000));
    const uint64_t value_at = script_data(script, text, strlen(text));
    if (choice < 4)
        DO(script, DO_DELETE, key_at, strlen(key));
    else if (choice == 4)
        DO(script, DO_PUT, key_at, strlen(key), PUPPET_SCRATCH, CR_CALL_BYTES_MAX);
    else
        DO(script, DO_PUT, key_at, strlen(key), value_at, choice == 5 ? 0 : strlen(text));
}

/* A host function of a later protocol gets the id as each argument. An event shows its result. */
static inline void script_draw_other(struct script *script, struct cr_prng *prng, uint32_t protocol,
                                     uint64_t id_at)
{
    enum { CHOICES = 8 };
    const uint64_t key_at = script_data(script, "a/x", 3), name_at = key_at + 2;
    const uint32_t bytes = script_below(prng, 4) == 0 ? CR_CALL_BYTES_MAX : 8;
    const uint32_t choice = script_below(prng, CHOICES + puppet_later_imports(protocol));
    if (choice >= CHOICES) DO(script, PUPPET_COMMANDS + choice - CHOICES, id_at, id_at, id_at);
    switch (choice) {
    case 0: DO(script, DO_GET, key_at, 3, PUPPET_SCRATCH, bytes); break;
    case 1: DO(script, DO_READ, key_at, 3, PUPPET_SCRATCH, bytes); break;
    case 2: DO(script, DO_BALANCE, id_at); break;
    case 3: DO(script, DO_WEIGHT, id_at, id_at); break;
    case 4: DO(script, DO_CONTEXT, PUPPET_SCRATCH, bytes); break;
    case 5: DO(script, DO_GROW, 1); break;
    case 6: DO(script, DO_OUTPUT, PUPPET_RESULT, bytes); break;
    default: DO(script, DO_EMIT, name_at, 1, PUPPET_RESULT, bytes);
    }
}

/* One script in six fails after its work. An endless one takes as long as its fuel lasts. */
static inline void script_draw_end(struct script *script, struct cr_prng *prng, bool may_spin)
{
    const uint32_t choice = script_below(prng, 36);
    if (choice < 2) DO(script, DO_FAIL, TEXT(script, "no"));
    if (choice == 2) DO(script, DO_TRAP);
    if (choice == 3) DO(script, may_spin ? DO_SPIN : DO_TRAP);
    if (choice == 4) DO(script, DO_RECURSE);
    if (choice == 5) DO(script, DO_PUT, PUPPET_SCRATCH, 0, PUPPET_SCRATCH, 0);
}

/* Adds to `script`, up to about 3 KB. Calls may nest too deep, and enter a running contract. */
static inline void script_draw(struct script *script, struct cr_prng *prng,
                               const struct script_cast *cast, bool may_spin, uint32_t depth)
{
    const uint32_t contracts = cast->contracts_count;
    bool may_call = contracts > 0 && depth < CR_CALL_DEPTH_MAX;
    if (script_below(prng, 8) > 0) DO(script, DO_AMOUNT);
    for (uint32_t left = script_below(prng, 5); left > 0; left--) {
        const uint32_t choice = script_below(prng, 8);
        const bool calls = may_call && choice >= 6;
        const struct cr_hash id = calls || (contracts > 0 && script_below(prng, 3) == 0)
                                      ? cast->contracts[script_below(prng, contracts)]
                                      : cast->accounts[script_below(prng, cast->accounts_count)];
        const uint64_t amount = script_draw_amount(prng);
        if (calls) {
            struct script inner = {0};
            script_draw(&inner, prng, cast, may_spin, depth + 1);
            script_call(script, id, amount, &inner);
            may_call = false;
        } else if (choice == 3) {
            DO(script, DO_TRANSFER, ID(script, id), amount);
        } else if (choice == 4) {
            script_draw_other(script, prng, cast->protocol, ID(script, id));
        } else {
            script_draw_put(script, prng);
        }
    }
    script_draw_end(script, prng, may_spin);
}

#endif
