/* SPDX-License-Identifier: Apache-2.0 */
/* genesis_profile.c: parameters and protocols that a new network chooses by name. */
#include <string.h>

#include "config/config_text.h"
#include "config/genesis/genesis_file.h"
#include "os/protocol.h"

static const struct {
    const char *name;
    struct cr_params params;
} profiles[] = {
    {"lan",
     {.gc_depth = 64,
      .round_delay_us = 4000,
      .idle_delay_us = 400000,
      .score_window = 20,
      .checkpoint_commits = 256,
      .epoch_rounds = 20000,
      .epoch_ms = 10 * 60 * 1000,
      .tx_ttl_max = 65536,
      .payload_bytes_max = 512 * 1024}},
    {"wan",
     {.gc_depth = 64,
      .round_delay_us = 25000,
      .idle_delay_us = 500000,
      .score_window = 100,
      .checkpoint_commits = 256,
      .epoch_rounds = 144000,
      .epoch_ms = 60 * 60 * 1000,
      .tx_ttl_max = 65536,
      .payload_bytes_max = 512 * 1024}},
};

bool cr_genesis_profile(const char *name, struct cr_params *out)
{
    for (uint32_t i = 0; i < CR_COUNT_OF(profiles); i++) {
        if (strcmp(profiles[i].name, name) != 0) continue;
        *out = profiles[i].params;
        return true;
    }
    return false;
}

bool cr_genesis_protocol(const char *name, uint32_t *out)
{
    uint64_t number = cr_newest_protocol();
    if (name != NULL && strcmp(name, "draft") == 0)
        number = CR_PROTOCOL_2;
    else if (name != NULL && !cr_config_parse_digits(name, strlen(name), &number))
        return false;
    if (number == 0 || number > cr_newest_protocol()) return false; /* also the draft's number */
    *out = (uint32_t)number;
    return true;
}
