/* SPDX-License-Identifier: Apache-2.0 */
/* cli.h: what the commands of `creto` share. Each is a function and a row in a table (commands.h).
 *
 * Data goes to stdout, messages to stderr. --json prints one JSON object, also for a failure. A
 * secret is never taken from the command line. A message names the thing, the reason and the way
 * out. Exit codes: enum cr_exit in os/exit.h.
 */
#ifndef CR_CLI_CLI_H
#define CR_CLI_CLI_H

#include <jansson.h>

#include "cli/options.h"
#include "cli/progress.h"
#include "config/path.h"
#include "crypto/keys.h"
#include "ledger/genesis.h"
#include "node/node.h"
#include "json/print.h"
#include "json/tx_file.h"

#define CR_API_PRESET "http://127.0.0.1:7080"

/* The folder of the validator on which a command works. */
#define CR_OPT_HOME(out)            \
    CR_OPT_TEXT("home", "DIR", out, \
                "the node's home folder; default: $CRETO_NODE_HOME, or ~/.local/share/creto/node")

/* Prints "creto: " and the message to stderr; returns `code`. */
int cr_cli_fail(int code, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* For a command that runs until it is stopped: from now on, no message and no line of the log
 * waits for the reader of stderr. Returns an exit code. */
int cr_cli_become_service(void);
/* Asks on stderr, and reads the answer from stdin. */
bool cr_cli_confirm(const char *question);
/* Whether all output was written; a full disk is noticed only here. Prints a failure. */
bool cr_cli_printed(void);
/* Call it at the end of a command. If --json is among its words and it failed without printing
 * JSON, this prints {"error": TEXT, "exit_code": N} to stdout. Returns `code`, or another exit code
 * if output was lost. */
int cr_cli_finish(int code, int words, char **word);
int cr_cli_exit_of(enum cr_err err);
/* Explains why a file cannot be written, by `err` or by errno. */
const char *cr_cli_reason(enum cr_err err);
/* Prints a JSON object as one line to stdout and releases it. */
void cr_cli_print_json(json_t *json);

/* The folder `name` below the data of this user (XDG base directory specification). Without HOME
 * it is /var/lib/creto/NAME if that exists, or if the user has no home to write to. False: the path
 * is too long. */
bool cr_cli_data_folder(const char *name, char *out);
/* The folder of the validator: --home, $CRETO_NODE_HOME, or a folder below the data of this user.
 * False: the path is too long. */
bool cr_cli_home(const char *flag, char *out);
/* The folder of the local network: --home, or a folder below the data of this user. False: the path
 * is too long. */
bool cr_cli_localnet_home(const char *flag, char *out);
/* Makes a folder and its parents with mode 0700. CR_OK also if it exists. */
CR_MUST_CHECK enum cr_err cr_cli_make_folder(const char *path);
/* Locks a folder, so that only one command at a time changes or starts something there. Waits for
 * the lock. close() of the returned descriptor releases it. */
int cr_cli_lock(const char *folder);
/* Writes a new file. CR_ERR_EXISTS: never overwrites one. */
CR_MUST_CHECK enum cr_err cr_cli_write_new(const char *path, const char *text);
/* The same, for its owner alone. */
CR_MUST_CHECK enum cr_err cr_cli_write_secret(const char *path, const char *text);
/* Writes a file, or replaces it as a whole. It keeps its owner and mode, if we may set them. */
CR_MUST_CHECK enum cr_err cr_cli_replace_file(const char *path, const char *text);
/* These print a failure and return the exit code. `write` is one of the three above. */
int cr_cli_check_written(const char *path, enum cr_err err);
int cr_cli_check_free(const char *path, const char *ending); /* before work for a new file */
int cr_cli_check_only_name(const char *key_path);            /* before a secret is replaced */
int cr_cli_save(const char *path, const void *bytes, size_t count); /* a new file */
int cr_cli_save_json(const char *path, const json_t *json,
                     enum cr_err (*write)(const char *path, const char *text));
/* Opens a stream of json/stream.h; "-" is standard input. Closing it prints its failure and returns
 * the exit code, which is `code` if the stream has not failed. */
struct cr_json_stream;
void cr_cli_stream_open(struct cr_json_stream *stream, const char *path);
CR_MUST_CHECK int cr_cli_stream_close(struct cr_json_stream *stream, const char *path, int code);
/* Reads a JSON file, or standard input if `path` is "-". NULL: printed the failure and set the exit
 * code. */
json_t *cr_cli_load_json(const char *path, int *code);
/* The same for a file of operations (json/tx_file.h). */
json_t *cr_cli_load_operations(const char *path, cr_account_finder *find, int *code);
/* The same for files that grow with a chain or a committee: certificates, and the proof of a
 * fork. */
json_t *cr_cli_load_long_json(const char *path, int *code);
/* The same for a file that may be a secret key instead. If it is one, or cannot be read, *is_key is
 * true and nothing is printed. */
json_t *cr_cli_json_or_key(const char *path, bool *is_key, int *code);
/* Writes a new file that `creto CHECKER FILE OPTION` can check, and prints that command. Prints a
 * failure and returns the exit code. */
int cr_cli_save_proof(const char *path, const json_t *json, const char *checker,
                      const char *option);
void cr_cli_name_checker(const char *path, const char *checker,
                         const char *option); /* only prints */

/* ---- shared by init and localnet (init.c) ---- */
struct cr_validator_plan {
    const char *home;
    const char *name;
    const char *address;      /* for other validators */
    const char *api_listen;   /* NULL: the default */
    const char *local_tls;    /* api.tls, with the files of a local network; NULL: none */
    const char *api_tls;      /* with tokens, for --url; NULL: none */
    const char *api_names;    /* with api_tls; NULL: the files tls.crt and tls.key */
    const char *p2p_listen;   /* NULL: the default */
    const char *genesis_path; /* NULL: the default */
    const char *genesis;      /* the text of genesis.json; NULL: none */
    const char *signer;       /* the folder of the signer that makes the key; NULL: none */
    uint64_t stake;
};
/* Makes folders, keys, creto.conf and validator.json, and leaves existing files as they are. Prints
 * a failure and returns the exit code. */
int cr_cli_make_validator(const struct cr_validator_plan *plan, struct cr_genesis_validator *out);
/* Only for a key that has signed nothing. An existing guard must be that of this key. */
int cr_cli_make_guard(const char *path, const struct cr_public_key *key);
/* Loads the key HOME/FILE, or makes one with algorithm `alg`. Prints a failure and returns the exit
 * code. */
int cr_cli_make_key(const char *home, const char *file, enum cr_alg alg, struct cr_public_key *out);
/* The same for a consensus key, which is in the token of `signer` unless that is NULL. */
int cr_cli_make_consensus_key(const char *home, const char *file, const char *signer,
                              struct cr_public_key *out);

/* ---- configuration and keys (load.c) ---- */
/* Loads the configuration of the home folder. `flag` is --home or NULL. Prints a failure and
 * returns the exit code. */
int cr_cli_config_load(const char *flag, struct cr_config *out);
/* CR_EXIT_OK: the folder exists. Else prints how to make it and returns `code`. */
int cr_cli_find_home(const char *home, int code);
/* Loads the public key of "consensus.key" or "transport.key" and sets `path` (CR_PATH_BYTES_MAX) to
 * its file. Prints a failure and returns the exit code. */
int cr_cli_validator_key(const struct cr_config *config, const char *name, char *path,
                         struct cr_public_key *out);
/* Loads a secret key. Prints a failure and returns the exit code. */
int cr_cli_secret_key_load(const char *path, struct cr_secret_key **out);
/* Of a secret key, or of the file that refers to its signer. */
int cr_cli_public_key_of(const char *path, struct cr_public_key *out);
/* The same two for a key in the folder of a node. They refuse a file that names a hardware module,
 * because an intruder in the node could name any code in it. */
int cr_cli_node_key_load(const char *path, struct cr_secret_key **out);
int cr_cli_node_public_key(const char *path, struct cr_public_key *out);

/* ---- validator.json and public keys (public_files.c) ---- */
int cr_cli_validator_load(const char *path, struct cr_genesis_validator *out);
/* The same, and the caller owns the JSON. NULL: it has printed a failure. */
json_t *cr_cli_validator_open(const char *path, struct cr_genesis_validator *out, int *code);
/* The fields of validator.json that the chain does not store; the last item is NULL. */
extern const char *const cr_cli_off_chain_fields[];
/* After a restore: if the folder's validator.json names other keys than it has, in use or next,
 * writes the keys in use into it. Returns whether they were others. A failure is only reported.
 * `known` is the consensus key or NULL; it spares a person the passphrase. */
bool cr_cli_validator_follow_keys(const struct cr_config *config,
                                  const struct cr_public_key *known);
/* People compare the id that a file names, so it must be that of the key or rule beside it. */
int cr_cli_check_named_id(const char *path, const json_t *named, const struct cr_hash *id);
int cr_cli_public_key_load(const char *path, struct cr_public_key *out);
/* The object that `creto key show --json` prints. `path` is for messages. */
json_t *cr_cli_public_key_json(const struct cr_public_key *key);
int cr_cli_public_key_read(const char *path, const json_t *json, struct cr_public_key *out);

/* ---- API tokens (token.c). Both print a failure and return the exit code ---- */
/* Writes a new token file of a client. */
int cr_cli_save_token(const char *path, const char *url, const char *token);
/* Gives the token the right to write, unless that name is taken. The caller locks the folder. */
int cr_cli_ensure_token(const struct cr_config *config, const char *name, const char *token);

/* ---- config.c ---- */
/* What `creto config check` does with a genesis that is loaded. Prints a failure and returns the
 * exit code. */
int cr_cli_check_node(const struct cr_config *config, const struct cr_genesis *genesis);
/* For the test that docs/reference/configuration.md is current. */
void cr_cli_explain(FILE *out);

#endif
