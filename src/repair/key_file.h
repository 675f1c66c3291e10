/* SPDX-License-Identifier: Apache-2.0 */
/* key_file.h: one file of a validator's keys, which has a secret or refers to the signer that has
 * it. Failures stay in the job. */
#ifndef CR_REPAIR_KEY_FILE_H
#define CR_REPAIR_KEY_FILE_H

#include "node/signer/token_label.h"
#include "repair/job.h"

enum cr_key_role { CR_ROLE_CONSENSUS, CR_ROLE_TRANSPORT, CR_KEY_ROLES };

struct cr_repair_path cr_key_file_path(const char *folder, enum cr_key_role role);
/* False: the job has failed. */
CR_MUST_CHECK bool cr_key_file_public(struct cr_repair_job *job, const char *path,
                                      struct cr_public_key *out);
bool cr_key_file_is_reference(struct cr_repair_job *job, const char *path);
/* Empty unless that signer has the key in a token. */
struct cr_token_label cr_key_file_label(struct cr_repair_job *job, const char *path);
bool cr_key_file_is_damaged(struct cr_repair_job *job, const char *path);
bool cr_key_file_has_same_text(struct cr_repair_job *job, const char *path, const char *other);
/* The copy appears whole under its name, and replaces what is there. */
void cr_key_file_copy(struct cr_repair_job *job, const char *from, const char *to);
/* Overwrites the file, and leaves it empty. False: errno says why. */
CR_MUST_CHECK bool cr_key_file_overwrite(const struct cr_files *io, const char *path);

#endif
