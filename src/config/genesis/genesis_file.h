/* SPDX-License-Identifier: Apache-2.0 */
/* genesis_file.h: reads and writes genesis.json. The BLAKE3 hash of the file is the genesis id, so
 * only one form is valid, canonical JSON: sorted keys, no white space between tokens, one newline
 * at the end. docs/reference/genesis.md describes the fields. */
#ifndef CR_CONFIG_GENESIS_GENESIS_FILE_H
#define CR_CONFIG_GENESIS_GENESIS_FILE_H

#include <jansson.h>

#include "config/config.h"
#include "ledger/genesis.h"

/* 1024 accounts of 5.3 kB and 128 validators of 8.2 kB of text, and slack. */
enum { CR_GENESIS_FILE_BYTES_MAX = 8 * 1024 * 1024 };

/* Reads and checks a genesis file. Refuses JSON that is not canonical, unknown or missing fields,
 * invalid names, validators that are repeated or not sorted by key, accounts that are repeated or
 * not sorted by id, stakes outside the limits, and parameters out of range. Returns
 * CR_ERR_NOT_FOUND, CR_ERR_IO or CR_ERR_CONFIG, and failure->text explains it. `out` is too large
 * for the stack. */
CR_MUST_CHECK enum cr_err cr_genesis_load(const char *path, struct cr_genesis *out,
                                          struct cr_config_failure *failure);
/* The same for the text of such a file. A failure leaves *out undefined. */
CR_MUST_CHECK enum cr_err cr_genesis_parse(const char *text, struct cr_genesis *out,
                                           struct cr_config_failure *failure);
/* Sorts validators and accounts, checks everything, writes and syncs the canonical file, and sets
 * genesis->id. After a failure there is no partial file. CR_ERR_EXISTS: never overwrites a file. */
CR_MUST_CHECK enum cr_err cr_genesis_save(struct cr_genesis *genesis, const char *path,
                                          struct cr_config_failure *failure);
/* The same without writing a file. */
CR_MUST_CHECK enum cr_err cr_genesis_identify(struct cr_genesis *genesis,
                                              struct cr_config_failure *failure);
/* Sets a parameter or a setting by its name; cr_genesis_save checks the bounds. The protocol of the
 * genesis must be set. CR_ERR_CONFIG: that protocol has no such name, or the value does not fit. */
CR_MUST_CHECK enum cr_err cr_genesis_set(struct cr_genesis *genesis, const char *name,
                                         uint64_t value, struct cr_config_failure *failure);
/* The part of the checks of cr_genesis_save that is about parameters and settings. */
CR_MUST_CHECK enum cr_err cr_genesis_check_parameters(const struct cr_genesis *genesis,
                                                      struct cr_config_failure *failure);
/* Adds the members `organisations` and `prefixes`, unless they are empty. False: out of memory. */
bool cr_genesis_encode_organisations(const struct cr_genesis *genesis, json_t *root);
/* Whether validators can join the chain: by the will of its operator, or by bonding money. */
bool cr_genesis_is_open(const struct cr_genesis *genesis);
/* Parameters of a profile: "lan" or "wan". False: no such profile. */
bool cr_genesis_profile(const char *name, struct cr_params *out);
/* The settings of that profile, for a new genesis that has its protocol. Call it before the user's
 * settings are applied. */
void cr_genesis_profile_settings(const char *name, struct cr_genesis *genesis);
/* With the economy on, only a full committee keeps a seat with money a standby. So if the genesis
 * has standbys and does not set `committee_max`, this sets it to the number of members. */
void cr_genesis_keep_standbys(struct cr_genesis *genesis);
/* The protocol of a new network: a number, "draft" for 2, or NULL for the default. False: a new
 * network cannot have it. */
bool cr_genesis_protocol(const char *name, uint32_t *out);
/* In the draft a validator joined without an invitation. So the name "draft" sets `open_joining`,
 * unless the user's settings rule that out. Call it after these are applied. */
void cr_genesis_protocol_settings(const char *name, struct cr_genesis *genesis);

#endif
