/* SPDX-License-Identifier: Apache-2.0 */
/* event_data.h: compares the data of an event with what is expected (docs/spec/expectations.md).
 * It compares texts, because parsers of JSON differ on large numbers and repeated names. */
#ifndef CR_RECEIPT_EVENT_DATA_H
#define CR_RECEIPT_EVENT_DATA_H

#include "base/base.h"

/* Whether the two are equal, or are objects and the data has each member of `wanted`. */
bool cr_event_data_has(const uint8_t *data, size_t count, const char *wanted);

#endif
