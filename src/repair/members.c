/* SPDX-License-Identifier: Apache-2.0 */
#include "repair/members.h"

#include <stdlib.h>

#include "ledger/epochs/validators.h"
#include "repair/aside.h"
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

/* Returns the number of seats; 0: these files have no readable state. */
static uint32_t read_validators(struct cr_repair_job *job, const struct cr_genesis *genesis,
                                uint64_t repair, struct cr_genesis_validator *out)
{
    const struct cr_repair_path path = cr_aside_folder(job, repair, "state/");
    struct cr_patient_disk disk;
    struct cr_state_peek *peek;
    uint32_t seats = 0;
    cr_patient_disk_init(&disk, job->io);
    const enum cr_err err =
        out != NULL ? cr_state_peek_open(&disk.io, path.text, &genesis->id, &peek) : CR_ERR_FULL;
    if (err == CR_OK) {
        const struct cr_ledger_head *head = cr_state_peek_head(peek);
        /* Before its first commit a state knows no more than the genesis. */
        if (head->index > 0)
            seats = cr_validators_list(genesis, cr_state_peek_validators(peek), head->epoch.number,
                                       out);
        cr_state_peek_close(peek);
    }
    cr_repair_check_read(job, disk.obstacle, err, path.text);
    return seats;
}

struct cr_members cr_members_find(struct cr_repair_job *job, const struct cr_genesis *genesis,
                                  const struct cr_hash *account)
{
    struct cr_genesis_validator *validators = malloc(CR_VALIDATORS_MAX * sizeof *validators);
    uint32_t seats = read_validators(job, genesis, 0, validators);
    uint64_t repair = seats == 0 ? cr_aside_highest_number(job) : 0;
    for (; seats == 0 && repair > 0 && cr_repair_ok(job); repair--)
        seats = read_validators(job, genesis, repair, validators);
    /* The key may have been rotated since the genesis, so the guess does not look for it. */
    struct cr_members members =
        seats > 0 ? count_votes(validators, seats, account)
                  : count_votes(genesis->validators, genesis->validators_count, NULL);
    members.is_known = seats > 0;
    free(validators);
    return members;
}
