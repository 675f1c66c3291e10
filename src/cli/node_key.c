/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/node_key.h"

#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <unistd.h>

#include "node/signer/consensus_key.h"
#include "node/signer/process.h"

struct cr_token_label cr_cli_node_key_label(const char *path)
{
    struct cr_consensus_key *key = cr_consensus_key_read_reference(path);
    const struct cr_token_label label = key ? key->label : (struct cr_token_label){""};
    cr_consensus_key_free(key);
    return label;
}

int cr_cli_signer_socket(const char *signer, char out[CR_PATH_BYTES_MAX])
{
    char absolute[PATH_MAX];
    if (realpath(signer, absolute) && cr_path_join(out, absolute, CR_SIGNER_SOCKET))
        return CR_EXIT_OK;
    return cr_cli_fail(CR_EXIT_NOT_FOUND, "%s: %s; name the folder of a running signer", signer,
                       strerror(errno));
}

static int ask_signer(struct cr_consensus_key *key, enum cr_key_use use, union cr_key_answer *out)
{
    struct cr_store_failure failure;
    const enum cr_err err =
        cr_consensus_key_use(key, use, &(struct cr_hash){0}, "", 0, out, &failure);
    return err == CR_OK ? CR_EXIT_OK : cr_cli_fail(cr_cli_exit_of(err), "%s", failure.text);
}

static int refuse_other_key(const char *path)
{
    return cr_cli_fail(CR_EXIT_CONFLICT,
                       "%s is not a key in the hardware module of this signer; give 'init' another "
                       "--home, or 'validator rotate' the option --fresh",
                       path);
}

/* Only the signer's word counts: a node can give it a key of which the node keeps a copy. */
static int fetch_label(struct cr_consensus_key *key, const char *path)
{
    union cr_key_answer answer;
    const int code = ask_signer(key, CR_KEY_LABEL, &answer);
    if (code != CR_EXIT_OK || cr_token_label_read(answer.label.text, &key->label)) return code;
    return refuse_other_key(path);
}

static int make_reference(struct cr_consensus_key *key, const char *path)
{
    union cr_key_answer answer;
    int code = ask_signer(key, CR_KEY_MAKE, &answer);
    if (code != CR_EXIT_OK) return code;
    memcpy(key->public.bytes, answer.public_key, sizeof answer.public_key);
    code = fetch_label(key, path);
    if (code != CR_EXIT_OK) return code;
    json_t *reference = cr_consensus_key_reference(key);
    code = cr_cli_save_json(path, reference, cr_cli_write_secret);
    json_decref(reference);
    return code;
}

static int check_reference(struct cr_consensus_key *key, const char *path)
{
    struct cr_consensus_key *found = cr_consensus_key_read_reference(path);
    const bool is_same = found && strcmp(found->signer.sun_path, key->signer.sun_path) == 0;
    if (is_same) key->public = found->public;
    cr_consensus_key_free(found);
    return is_same ? fetch_label(key, path) : refuse_other_key(path);
}

int cr_cli_make_token_key(const char *folder, const char *name, const char *signer,
                          struct cr_public_key *out)
{
    char path[CR_PATH_BYTES_MAX], socket[CR_PATH_BYTES_MAX];
    if (!cr_path_join(path, folder, name))
        return cr_cli_fail(CR_EXIT_USAGE, "%s: too long", folder);
    int code = cr_cli_signer_socket(signer, socket);
    if (code != CR_EXIT_OK) return code;
    struct cr_consensus_key *key =
        cr_consensus_key_at(socket, &(struct cr_public_key){.alg = CR_ALG_MLDSA65});
    if (!key) return cr_cli_fail(CR_EXIT_USAGE, "%s: the path is too long for a socket", socket);
    code = access(path, F_OK) == 0 ? check_reference(key, path) : make_reference(key, path);
    if (code == CR_EXIT_OK) *out = key->public;
    cr_consensus_key_free(key);
    return code;
}
