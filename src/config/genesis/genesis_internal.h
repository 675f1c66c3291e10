/* SPDX-License-Identifier: Apache-2.0 */
/* genesis_internal.h: the parts of genesis.json that have files of their own. Each part is checked
 * before it is written and after it is read. */
#ifndef CR_CONFIG_GENESIS_GENESIS_INTERNAL_H
#define CR_CONFIG_GENESIS_GENESIS_INTERNAL_H

#include <jansson.h>

#include "config/genesis/genesis_file.h"

/* ---- the member `parameters` (genesis_parameters.c) ---- */
/* Writes the text of the failure and returns `err`. */
enum cr_err cr_genesis_fail(struct cr_config_failure *failure, enum cr_err err, const char *format,
                            ...) __attribute__((format(printf, 3, 4)));
/* NULL: out of memory. */
json_t *cr_genesis_encode_parameters(const struct cr_genesis *genesis);
/* out->protocol must be set. */
enum cr_err cr_genesis_decode_parameters(json_t *json, struct cr_genesis *out,
                                         struct cr_config_failure *failure);

/* ---- who decides, and what else format 2 adds (genesis_governance.c) ---- */
/* After validators and accounts were checked. */
enum cr_err cr_genesis_check_governance(const struct cr_genesis *genesis,
                                        struct cr_config_failure *failure);
/* False: out of memory. */
bool cr_genesis_encode_governance(const struct cr_genesis *genesis, json_t *root);
enum cr_err cr_genesis_decode_governance(json_t *root, struct cr_genesis *out,
                                         struct cr_config_failure *failure);

/* ---- the member `groups` (genesis_groups.c): the same three steps ---- */
enum cr_err cr_genesis_check_groups(const struct cr_genesis *genesis,
                                    struct cr_config_failure *failure);
bool cr_genesis_encode_groups(const struct cr_genesis *genesis, json_t *root);
enum cr_err cr_genesis_decode_groups(json_t *root, struct cr_genesis *out,
                                     struct cr_config_failure *failure);
/* Whether it is an account, a group, or the account of a consensus key. */
bool cr_genesis_has_account(const struct cr_genesis *genesis, const struct cr_hash *id);

/* ---- the members `organisations` and `prefixes` (genesis_organisations.c) ---- */
enum cr_err cr_genesis_check_organisations(const struct cr_genesis *genesis,
                                           struct cr_config_failure *failure);
enum cr_err cr_genesis_decode_organisations(json_t *root, struct cr_genesis *out,
                                            struct cr_config_failure *failure);

/* ---- the member `owner` of each validator (genesis_owners.c) ---- */
bool cr_genesis_has_owners(const struct cr_genesis *genesis);
enum cr_err cr_genesis_check_owners(const struct cr_genesis *genesis,
                                    struct cr_config_failure *failure);
bool cr_genesis_encode_owners(const struct cr_genesis *genesis, json_t *root);
/* After the validators were decoded. */
enum cr_err cr_genesis_decode_owners(const json_t *root, struct cr_genesis *out,
                                     struct cr_config_failure *failure);

#endif
