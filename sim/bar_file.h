/* SPDX-License-Identifier: Apache-2.0 */
/* bar_file.h: the records of a node's bars on a simulated disk, which loses unsynced sectors when
 * the power fails. */
#ifndef CR_SIM_BAR_FILE_H
#define CR_SIM_BAR_FILE_H

#include "base/prng.h"
#include "host/host.h"

struct cr_bar_file {
    struct cr_bar_file_place {
        uint8_t *cached, *durable;
        uint32_t bytes; /* of both; the rest is zeros */
        uint32_t dirty_from, dirty_to;
    } places[CR_HOST_BARS_MAX];
};

void cr_bar_file_read(const struct cr_bar_file *file, uint32_t place, uint8_t *bytes, size_t count);
void cr_bar_file_write(struct cr_bar_file *file, uint32_t place, size_t offset,
                       const uint8_t *bytes, size_t count);
void cr_bar_file_sync(struct cr_bar_file *file);
void cr_bar_file_lose_power(struct cr_bar_file *file, struct cr_prng *prng);
void cr_bar_file_clear(struct cr_bar_file *file);

#endif
