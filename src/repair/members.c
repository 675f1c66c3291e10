/* SPDX-License-Identifier: Apache-2.0 */
#include "repair/members.h"

#include <stdlib.h>

#include "ledger/epochs/validators.h"
#include "store/repair/patient_disk.h"
#include "store/state/state_peek.h"

static struct cr_members count_votes(const struct cr_genesis_validator *validators, uint32_t seats,
                                     const struct cr_hash *account)
{
    struct cr_members members = {0};
    uint64_t total = 0, own = 0;
    for (const struct cr_genesis_validator *v = validators; v < validators + seats; v++) {
        const struct cr_hash holder = cr_public_key_account(&v->consensus_key);
        if (account == NULL || cr_hash_equal(&holder, account)) own = cr_max(own, v->stake);
        members.count += v->stake > 0;
        total += v->stake;
    }
    members.is_alone = own == total;
    members.others_are_quorum = total > 0 && own <= (total - 1) / 3; /* docs/spec/terms.md 2 */
    return members;
}

struct cr_members cr_members_find(struct cr_repair_job *job, const struct cr_genesis *genesis,
                                  const struct cr_hash *account)
{
    const struct cr_repair_path path = cr_repair_in_data(job, "state");
    struct cr_genesis_validator *validators = malloc(CR_VALIDATORS_MAX * sizeof *validators);
    struct cr_patient_disk disk;
    struct cr_state_peek *peek;
    uint32_t seats = 0;
    cr_patient_disk_init(&disk, job->io);
    const enum cr_err err =
        validators ? cr_state_peek_open(&disk.io, path.text, &genesis->id, &peek) : CR_ERR_FULL;
    if (err == CR_OK) {
        seats = cr_validators_list(genesis, cr_state_peek_validators(peek),
                                   cr_state_peek_head(peek)->epoch.number, validators);
        cr_state_peek_close(peek);
    }
    cr_repair_check_read(job, disk.obstacle, err, path.text);
    /* The key may have been rotated since the genesis, so the guess does not look for it. */
    struct cr_members members =
        seats > 0 ? count_votes(validators, seats, account)
                  : count_votes(genesis->validators, genesis->validators_count, NULL);
    members.is_known = seats > 0;
    free(validators);
    return members;
}
