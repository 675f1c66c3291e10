/* SPDX-License-Identifier: Apache-2.0 */
#include "gateway/owner.h"

#include "client/answers.h"
#include "json/op.h"

enum { FORMAT_WITH_PACKS = 2 };

/* Older gateways compare `account` with their own, and quote it when they refuse. */
#define NO_ACCOUNT "(none will do: it is a journal of version 0.6.0 or later)"

static const struct cr_hash owner_key = {{0}};

static const char *find_owner(struct cr_journal *journal, json_t **owner)
{
    const char *fault = cr_journal_find(journal, &owner_key, owner);
    if (cr_client_number(*owner, "format") <= FORMAT_WITH_PACKS) return fault;
    return "a newer version of Creto has written it; upgrade this gateway";
}

static const char *account_member(const json_t *owner)
{
    return json_object_get(owner, "format") ? "signer" : "account";
}

const char *cr_owner_read_account(struct cr_journal *journal, struct cr_hash *out)
{
    json_t *owner;
    const char *fault = find_owner(journal, &owner);
    const json_t *account = json_object_get(owner, account_member(owner));
    if (!fault && owner && !cr_json_read_hex(account, out->bytes, CR_HASH_BYTES))
        fault = cr_journal_damage;
    json_decref(owner);
    return fault;
}

/* Takes `defaults`, and returns a copy of `owner` with those that it lacks. NULL: out of memory. */
static json_t *complete(json_t *owner, json_t *defaults)
{
    if (!owner || json_object_update(defaults, owner) == 0) return defaults;
    json_decref(defaults);
    return NULL;
}

static const char *try_claim(struct cr_journal *journal, const struct cr_hash *account,
                             const struct cr_hash *genesis_id)
{
    json_t *found;
    const char *fault = find_owner(journal, &found);
    const char *member = account_member(found);
    json_t *own = complete(found, json_pack("{s:o, s:o}", member, cr_json_id(account), "genesis_id",
                                            cr_json_id(genesis_id)));
    if (!fault && !own) fault = "out of memory";
    if (!fault && !(cr_journal_has_hash(own, member, account) &&
                    cr_journal_has_hash(own, "genesis_id", genesis_id))) {
        fault =
            "it belongs to another chain or account; its operator must correct --api or --journal";
    }
    if (!fault && !json_equal(found, own))
        fault = cr_journal_replace(journal, &owner_key, found, own);
    json_decref(found);
    json_decref(own);
    return fault;
}

const char *cr_owner_claim(struct cr_journal *journal, const struct cr_hash *account,
                           const struct cr_hash *genesis_id)
{
    const char *fault = try_claim(journal, account, genesis_id);
    return fault == cr_journal_race ? try_claim(journal, account, genesis_id) : fault;
}

static const char *change_format(struct cr_packs *packs, const struct cr_hash *own)
{
    struct cr_hash account = *own;
    json_t *found;
    const char *fault = find_owner(packs->journal, &found);
    if (!fault) fault = cr_owner_read_account(packs->journal, &account);
    json_t *next = json_pack("{s:s, s:i, s:o, s:O*}", "account", NO_ACCOUNT, "format",
                             FORMAT_WITH_PACKS, "signer", cr_json_id(&account), "genesis_id",
                             json_object_get(found, "genesis_id"));
    if (!fault && !json_equal(found, next))
        fault = cr_journal_replace(packs->journal, &owner_key, found, next);
    json_decref(found);
    json_decref(next);
    return fault ? fault : cr_packs_begin(packs, CR_PACKS_WINDOW_LOG2);
}

/* A process that opens the journal later waits for this group before it reads the owner. */
const char *cr_owner_allow_packs(struct cr_packs *packs, const struct cr_hash *account)
{
    struct cr_journal *journal = packs->journal;
    if (cr_journal_is_shared(journal)) return cr_journal_race;
    const char *fault = cr_journal_begin_group(journal);
    if (fault) return fault;
    fault = cr_journal_is_shared(journal) ? cr_journal_race : change_format(packs, account);
    return cr_journal_end_group(journal, fault);
}

void cr_owner_rewrite(struct cr_journal *journal)
{
    json_t *owner;
    if (cr_journal_begin_group(journal) != NULL) return;
    const char *fault = cr_journal_find(journal, &owner_key, &owner);
    if (owner) fault = cr_journal_replace(journal, &owner_key, owner, owner);
    (void)cr_journal_end_group(journal, fault);
    json_decref(owner);
}
