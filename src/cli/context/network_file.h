/* SPDX-License-Identifier: Apache-2.0 */
/* network_file.h: makes, replaces and shows network files. The functions print a failure and return
 * the exit code. */
#ifndef CR_CLI_CONTEXT_NETWORK_FILE_H
#define CR_CLI_CONTEXT_NETWORK_FILE_H

#include "cli/cli.h"
#include "receipt/context.h"

/* Loads *genesis. *out has its validators, but no node and no cosigner key. */
int cr_network_file_begin(const char *genesis_path, struct cr_genesis *genesis, json_t **out);
/* Gives an item of "nodes" the certificates of this file. */
int cr_network_file_set_authority(json_t *node, const char *path);
/* Enters the URL and the CA certificates of a validator.json. Returns the item of `nodes`, or NULL
 * if that file has no URL. */
json_t *cr_network_file_set_node(json_t *nodes, const json_t *validator);
/* Whether "trust" has this validator's keys: in its newest committee, or as a candidate. */
bool cr_network_file_has_keys(const json_t *trust, const struct cr_genesis_validator *validator);
bool cr_network_file_has_member(const json_t *trust, const char *name);
void cr_network_file_add_candidate(json_t *trust, const struct cr_genesis_validator *validator);
/* Replaces the field "trust", and keeps the candidates that are no members yet. */
void cr_network_file_set_trust(json_t *file, json_t *proven);
/* In its place: adds only cosigner keys, which keeps the fingerprint. False: the file has no list
 * for them, or the validators have changed. */
bool cr_network_file_endorse(json_t *file, const json_t *proven, const json_t *endorsements);

/* Whether this is a regular file in the format of a network file. It prints nothing. */
bool cr_network_file_is(const char *path);
/* `path` is never the name of a stored context. *out is all zero before. */
int cr_network_file_open(const char *path, struct cr_user_context *out);
int cr_network_file_check_fingerprint(const struct cr_user_context *context, const char *hex);
/* Replaces the file of the context `word`, unless that would make it narrow. */
int cr_network_file_replace(const char *word, const struct cr_user_context *before,
                            const struct cr_user_context *after);
void cr_network_file_print(const char *word, const struct cr_user_context *context, bool as_json);

/* ---- stored.c ---- */
/* Adds or replaces a stored context with an own node. `token_file` may be NULL. */
int cr_cli_context_store(const char *name, json_t *network, const char *own,
                         const char *token_file);
/* Prints the context that this function has stored. */
void cr_network_file_print_stored(const char *name, bool as_json);

/* ---- make.c ---- */
/* What `creto context update PATH` does. `trusted` may be NULL. */
struct cr_nodes;
int cr_network_file_update(const char *path, const struct cr_nodes *nodes, const char *trusted,
                           bool as_json);

#endif
