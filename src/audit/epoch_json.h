/* SPDX-License-Identifier: Apache-2.0 */
/* epoch_json.h: reads an epoch certificate in the JSON of GET /v1/epochs/N
 * (docs/reference/http-validators.md). */
#ifndef CR_AUDIT_EPOCH_JSON_H
#define CR_AUDIT_EPOCH_JSON_H

#include <jansson.h>

#include "audit/epoch_chain.h"

/* Reads a certificate and does not verify its signatures. The first `genesis_seats` seats are in
 * the genesis and need no keys here. False: out->text explains it. */
bool cr_epoch_proof_from_json(const json_t *json, uint32_t genesis_seats,
                              struct cr_epoch_proof *out);
/* Reads only its validators, all of which must have their keys. */
bool cr_epoch_table_from_json(const json_t *json, struct cr_epoch_proof *out);

#endif
