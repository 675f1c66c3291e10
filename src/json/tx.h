/* SPDX-License-Identifier: Apache-2.0 */
/* tx.h: a signed transaction in JSON, as HTTP takes and shows it. The binary form is what is
 * signed: whatever the JSON says is encoded canonically.
 *
 * {"chain": hex, "account": hex, "client_id": hex, "valid_until_commit": n,
 *  "mode": "atomic" | "independent", "operations": [...], "signature": {"algorithm", "hex"}} */
#ifndef CR_JSON_TX_H
#define CR_JSON_TX_H

#include "json/op.h"

/* Encodes it into `bytes`, and returns their count. 0: `why` names the member and the mistake. */
size_t cr_tx_json_read(const json_t *json, uint8_t bytes[CR_TX_BYTES_MAX],
                       char why[CR_JSON_WHY_BYTES]);
/* The same without the signature, which can then be added to `builder`. */
bool cr_tx_json_read_signed_part(const json_t *json, uint8_t *bytes, struct cr_tx_builder *builder,
                                 struct cr_hash *id, char *why);
/* cr_tx_json_read from the body of a request; it also decodes the bytes. */
size_t cr_tx_json_parse(const char *text, size_t text_count, uint8_t bytes[CR_TX_BYTES_MAX],
                        struct cr_tx *tx, char why[CR_JSON_WHY_BYTES]);

/* The transaction of a proposal has no signature. */
json_t *cr_tx_json(const struct cr_tx *tx);

/* JSON cannot hold all that the binary form can: a number from 2^63, unsorted members, an unknown
 * setting. The ledger rejects such operations. If `json` does not encode to `tx`, this writes the
 * binary form of `tx` and returns its length; otherwise 0. */
size_t cr_tx_json_find_loss(const json_t *json, const struct cr_tx *tx,
                            uint8_t bytes[CR_TX_BYTES_MAX]);

#endif
