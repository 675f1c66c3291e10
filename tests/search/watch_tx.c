/* SPDX-License-Identifier: Apache-2.0 */
/* watch_tx.c: the oracles that look at each transaction and the proposals that it executes.
 * Their numbers come from the docs, not from the code of the rules. */
#include "tests/search/search.h"

enum {
    FREE_REPORTS_PER_SEAT = 3,
    FREE_BYTES = 16 * 1024, /* the reports of this search are smaller, too */
    FREE_RENEWAL_MS = 10 * 60 * 1000,
    FUEL_PER_BYTE = 16,
    FUEL_PER_OPERATION = 2000,
    SENDERS_MAX = 1 + CR_EXECUTIONS_MAX,
};

/* What the commit in execution has done. */
static struct sighting {
    struct history *h;
    uint32_t senders_count;
    struct cr_hash senders[SENDERS_MAX];
    uint32_t touched_count;
    struct attempt *touched[SENDERS_MAX * 2];
    uint64_t fee;           /* of the signed transaction, by the settings */
    uint64_t work_fee;      /* of the ordinary transactions and proposals */
    uint32_t bytes;         /* of the signed transaction; 0: it was refused, or made its account */
    bool is_suspended;      /* its organisation has a quota of 0 */
    cr_u128 named_settings; /* bits by id */
    bool names_registrar;
} seen;

/* ---- records ---- */

static bool is_keeper(const struct kept_record *record, const struct cr_hash *account)
{
    for (uint32_t i = 0; i < record->keepers_count; i++)
        if (cr_hash_equal(&record->keepers[i], account)) return true;
    return record->keepers_count == KEEPERS_MAX;
}

static void add_keeper(struct kept_record *record, struct cr_hash account)
{
    if (!is_keeper(record, &account)) record->keepers[record->keepers_count++] = account;
}

static void set_owner(struct history *h, struct kept_record *record, const struct cr_hash *owner)
{
    record->owner = *owner;
    add_keeper(record, *owner);
    add_keeper(record, cr_organisations_enrolment(state_of(h), owner).organisation);
}

/* The keepers of a record are its owners so far, their organisations, and its creator's groups. */
static void watch_record(struct history *h, const struct cr_hash *sender, const struct cr_op *op)
{
    uint32_t i = 0;
    if (op->key_bytes >= REBUILT_PREFIX_BYTES) return; /* the oracle `traces` judges it */
    while (strlen(record_keys[i]) != op->key_bytes ||
           memcmp(record_keys[i], op->key, op->key_bytes) != 0)
        i++;
    struct kept_record *record = &h->records[i];
    const bool may =
        op->type == CR_OP_GIVE ? is_keeper(record, sender) : cr_hash_equal(&record->owner, sender);
    if (record->exists && !may)
        violate(h, ORACLE_RECORD, "%s takes %s from %s, and has never kept it",
                name_of(h, sender).text, record_keys[i], name_of(h, &record->owner).text);
    if (op->type == CR_OP_DELETE) *record = (struct kept_record){0};
    if (op->type == CR_OP_GIVE) set_owner(h, record, &op->to);
    if (op->type != CR_OP_PUT || record->exists) return;
    record->exists = true;
    set_owner(h, record, sender);
    for (uint32_t k = 0; k < h->persons_count; k++) {
        if (h->persons[k].key == NO_KEY &&
            cr_groups_has_member(&h->view.context, &h->persons[k].id, sender))
            add_keeper(record, h->persons[k].id);
    }
}

static void check_records(struct history *h)
{
    for (uint32_t i = 0; i < RECORDS; i++) {
        struct cr_record found = {0};
        (void)cr_ledger_find_record(state_of(h), (const uint8_t *)record_keys[i],
                                    (uint32_t)strlen(record_keys[i]), &found);
        if (!cr_hash_equal(&found.owner, &h->records[i].owner))
            violate(h, ORACLE_RECORD, "%s has an owner that nobody has named", record_keys[i]);
    }
}

/* ---- proposals ---- */

static struct attempt *find_attempt(struct history *h, const struct cr_hash *id)
{
    for (uint32_t i = h->attempts_count; i > 0; i--)
        if (cr_hash_equal(&h->attempts[i - 1].id, id)) return &h->attempts[i - 1];
    return NULL;
}

static void watch_approval(struct history *h, const struct cr_op *op)
{
    const bool proposes = op->type == CR_OP_PROPOSE;
    const struct cr_hash id = proposes ? cr_hash_of(op->value, op->value_bytes) : op->to;
    struct attempt *attempt = find_attempt(h, &id);
    if (attempt == NULL) return;
    if (proposes && is_judged(h)) attempt->expires_ms = h->net.now_ms + h->promised.proposal_ttl_ms;
    if (seen.touched_count < CR_COUNT_OF(seen.touched))
        seen.touched[seen.touched_count++] = attempt;
}

static void watch_execution(struct history *h, const struct cr_tx *tx)
{
    struct attempt *attempt = find_attempt(h, &tx->id);
    if (attempt == NULL) return;
    if (attempt->has_ended)
        violate(h, ORACLE_ONCE, "%s executes after it has failed or was executed",
                name_of(h, &tx->id).text);
    if (attempt->expires_ms > 0 && h->net.now_ms >= attempt->expires_ms)
        violate(h, ORACLE_PERIOD, "%s executes after its time", name_of(h, &tx->id).text);
    attempt->has_ended = true;
}

static void note_failures(struct history *h)
{
    struct cr_group_proposal proposal;
    for (uint32_t i = 0; i < seen.touched_count && is_judged(h); i++) {
        struct attempt *attempt = seen.touched[i];
        if (attempt->has_ended || !cr_proposals_find(state_of(h), &attempt->id, &proposal) ||
            proposal.last_result == CR_RESULT_OK)
            continue;
        attempt->has_ended = true;
        watch_failed_fuel(h, attempt, proposal.last_result);
        note(h, "    %s fails: %s", name_of(h, &attempt->id).text,
             cr_result_label(proposal.last_result));
    }
}

/* ---- seats, roles and keys ---- */

static uint64_t votes_of_owner(const struct network *net, const struct cr_hash *owner)
{
    uint64_t votes = 0;
    for (uint32_t seat = 0; seat < net->votes.count; seat++)
        if (cr_hash_equal(&net->nodes[seat].owner, owner)) votes += net->votes.stake[seat];
    return votes;
}

static void watch_seat(struct history *h, const struct cr_hash *sender, const struct cr_op *op)
{
    const uint32_t seat = seat_of(h, &op->to);
    const uint64_t faulty = faulty_of(&h->net.votes);
    if (seat >= h->net.votes.count) return;
    struct node *node = &h->net.nodes[seat];
    if (op->type == CR_OP_PROFILE) {
        node->is_taken = !cr_hash_equal(sender, &node->owner);
        node->is_owner_at_risk = !node->is_taken && (votes_of_owner(&h->net, sender) <= faulty ||
                                                     h->net.votes.stake[seat] > faulty);
    } else if (op->type == CR_OP_READY) {
        node->may_return = true;
        node->ready_ms = 1 + h->net.now_ms;
    } else {
        if (op->type == CR_OP_UNJAIL && h->net.now_ms < node->jailed_until_ms)
            violate(h, ORACLE_PERIOD, "v%u leaves jail %" PRIu64 " ms early", node->identity.name,
                    node->jailed_until_ms - h->net.now_ms);
        node->jailed_until_ms = node->absent_epochs = 0;
    }
}

/* Votes on the end of an epoch lead to a tombstone, which has no period. */
static void watch_evidence(struct history *h, const struct cr_op *op)
{
    static struct cr_evidence evidence;
    if (!is_judged(h) || cr_evidence_decode(op->value, op->value_bytes, &evidence) != CR_OK) return;
    struct node *node = &h->net.nodes[evidence.vertices[0].header.author];
    node->jailed_until_ms = cr_max(node->jailed_until_ms, h->net.now_ms + h->promised.jail_ms);
}

static void watch_decider(struct history *h, const struct cr_hash *sender, const struct cr_op *op)
{
    const bool decides = cr_hash_equal(sender, &h->view.settings.decider);
    h->has_appointed |= decides;
    if (!decides) h->takeover_due_ms = is_judged(h) ? h->net.now_ms + h->promised.takeover_ms : 0;
    seen.names_registrar |= !cr_hash_is_zero(&op->other);
}

static void watch_settings(const struct cr_op *op)
{
    for (uint32_t at = 0; at < op->value_bytes; at += CR_SETTING_BYTES) {
        const struct cr_setting *setting = cr_setting_find((uint32_t)cr_load_le(op->value + at, 2));
        seen.named_settings |= (cr_u128)1 << setting->id | (cr_u128)1 << setting->successor;
    }
}

/* A guardian that does something else about the account than defend it has the last word, too. */
static void watch_ward(struct history *h, const struct cr_hash *sender, const struct cr_op *op)
{
    struct theft *theft = &h->theft;
    if (theft->stage == THEFT_NONE || theft->stage == THEFT_DEFENDING ||
        !cr_hash_equal(&op->to, &theft->victim) || !cr_hash_equal(sender, &theft->guardian))
        return;
    theft->stage = THEFT_NONE;
}

static void watch_op(struct history *h, const struct cr_hash *sender, const struct cr_op *op)
{
    const enum cr_op_type type = op->type;
    if (is_judged(h)) h->tally->successes[type]++;
    if (type == CR_OP_PUT || type == CR_OP_DELETE || type == CR_OP_GIVE)
        watch_record(h, sender, op);
    if (type == CR_OP_TRANSFER) book_transfer(sender, op);
    if (type == CR_OP_PROPOSE || type == CR_OP_APPROVE) watch_approval(h, op);
    if (type == CR_OP_PROFILE || type == CR_OP_READY || type == CR_OP_UNJAIL ||
        type == CR_OP_PARDON || (type == CR_OP_VALIDATOR && !has_revised_rules(h)))
        watch_seat(h, sender, op);
    if (type == CR_OP_EVIDENCE) watch_evidence(h, op);
    if (type == CR_OP_DECIDER) watch_decider(h, sender, op);
    if (type == CR_OP_SETTINGS) watch_settings(op);
    if (type == CR_OP_KEY && op->flags[0] && cr_hash_equal(&op->to, &h->view.settings.decider)) {
        seen.named_settings = ~(cr_u128)0; /* its lock drops its decisions */
        seen.names_registrar = true;
    }
    if (type == CR_OP_KEY || type == CR_OP_LEAVE) watch_ward(h, sender, op);
    if (type == CR_OP_GROUP && op->key != NULL) add_person(h, cr_groups_id(op), NO_KEY);
    if (type == CR_OP_ENROL) {
        const uint32_t key = number_of_key(op->value + 1);
        add_person(h, account_of_key(key), key);
    }
    struct person *organisation = type == CR_OP_QUOTA ? find_person(h, &op->to) : NULL;
    if (organisation != NULL) organisation->counted_work = 0;
}

/* ---- fees and quotas ---- */

/* Whether it has an operation that nobody needs for a decision, a lock, or its stake. */
static bool is_work(const struct cr_tx *tx)
{
    static const enum cr_op_type types[] = {
        CR_OP_TRANSFER, CR_OP_PUT,     CR_OP_DELETE, CR_OP_CHECK, CR_OP_ENROL,     CR_OP_PREFIX,
        CR_OP_GIVE,     CR_OP_RELEASE, CR_OP_JOIN,   CR_OP_BOND,  CR_OP_COMMISSION};
    struct cr_op op;
    if (tx->needs_budget) return true;
    for (size_t position = 0; cr_tx_op_next(tx, &position, &op);)
        for (size_t i = 0; i < CR_COUNT_OF(types); i++)
            if (op.type == types[i]) return true;
    return false;
}

static uint64_t paid_fuel(const struct history *h, const struct cr_tx *tx)
{
    return tx->signature != NULL && has_feature(h, CR_FEATURE_CONTRACTS) ? declared_fuel(tx) : 0;
}

static void count_work(struct history *h, struct person *organisation, const struct cr_quota *quota,
                       uint64_t fuel)
{
    if (organisation->counted_work++ == 0) {
        organisation->counted_since_ms = h->net.now_ms;
        organisation->counted_bytes = 0;
    }
    organisation->counted_bytes += fuel / FUEL_PER_BYTE;
    const uint64_t windows =
        (h->net.now_ms - organisation->counted_since_ms) / h->promised.quota_window_ms + 2;
    if (organisation->counted_work > (cr_u128)quota->transactions * windows) {
        violate(h, ORACLE_QUOTA, "%s has sent %" PRIu64 " transactions with a quota of %" PRIu64,
                name_of(h, &organisation->id).text, organisation->counted_work,
                quota->transactions);
    }
    if (organisation->counted_bytes > (cr_u128)quota->bytes * windows ||
        fuel / FUEL_PER_BYTE > quota->bytes)
        violate(h, ORACLE_QUOTA, "%s has declared more fuel than a quota of %" PRIu64 " bytes buys",
                name_of(h, &organisation->id).text, quota->bytes);
}

static struct person *find_payer(struct history *h, const struct cr_tx *tx)
{
    const struct cr_hash enroller = cr_organisations_of(state_of(h), &tx->account);
    return find_person(h, cr_hash_is_zero(&enroller) ? &tx->account : &enroller);
}

static void on_signal(void *context, const struct cr_ledger_tx_result *result)
{
    (void)context;
    struct person *payer = find_payer(seen.h, result->tx);
    if (payer != NULL && result->authentic) payer->used_ms = seen.h->net.now_ms;
}

void watch_signals(struct history *h)
{
    seen.h = h;
    h->world->host.on_result = on_signal;
}

static void watch_quota(struct history *h, const struct cr_ledger_tx_result *result)
{
    const struct cr_tx *tx = result->tx;
    const struct cr_settings *settings = &h->view.settings;
    const struct cr_enrolment enrolment = cr_organisations_enrolment(state_of(h), &tx->account);
    struct person *former = find_person(h, &enrolment.organisation);
    struct person *payer = find_payer(h, tx);
    struct cr_organisation entry;
    if (former != NULL && enrolment.left_at == result->commit_index)
        former->used_ms = h->net.now_ms;
    if (payer == NULL || !cr_organisations_find(state_of(h), &payer->id, &entry)) return;
    const uint64_t fuel = paid_fuel(h, tx);
    const bool is_suspended = entry.quota.transactions == 0 || entry.quota.bytes == 0;
    if (result->result == CR_RESULT_OVER_QUOTA && !is_suspended &&
        tx->bytes_count + fuel / FUEL_PER_BYTE <= entry.quota.bytes &&
        h->net.now_ms >= payer->used_ms + h->promised.quota_window_ms)
        violate(h, ORACLE_QUOTA, "%s is over its quota, and has sent nothing for %" PRIu64 " ms",
                name_of(h, &payer->id).text, h->net.now_ms - payer->used_ms);
    if (!result->authentic) return;
    payer->used_ms = h->net.now_ms;
    if (cr_hash_equal(&tx->account, &settings->decider) ||
        cr_hash_equal(&tx->account, &settings->registrar) ||
        enrolment.left_at == result->commit_index)
        return;
    if (tx->signature != NULL) seen.is_suspended = is_suspended;
    if (is_judged(h) && (is_work(tx) || fuel > 0)) count_work(h, payer, &entry.quota, fuel);
}

static void watch_price(const struct history *h, const struct cr_tx *tx)
{
    const struct cr_settings *settings = &h->view.settings;
    const uint64_t fuel = paid_fuel(h, tx), bytes = tx->bytes_count + fuel / FUEL_PER_BYTE;
    uint64_t fee = (tx->ops_count + fuel / FUEL_PER_OPERATION) * settings->fee_operation;
    if (tx->signature != NULL && cr_accounts_has(state_of(h), &tx->account)) {
        fee += settings->fee_transaction + (bytes + 1023) / 1024 * settings->fee_kib;
        seen.fee = fee;
        seen.bytes = tx->bytes_count;
    }
    if (is_work(tx) || fuel > 0) seen.work_fee += fee;
}

static void check_price(struct history *h, uint64_t paid)
{
    struct person *sender = find_person(h, &seen.senders[0]);
    if (paid < seen.work_fee)
        violate(h, ORACLE_FEE, "work for %" PRIu64 " units has cost %" PRIu64, seen.work_fee, paid);
    if (sender == NULL || (paid >= seen.fee && !seen.is_suspended)) return;
    const uint64_t renewals = (h->net.now_ms - h->net.began_ms) / FREE_RENEWAL_MS;
    const uint64_t allowed =
        (1 + renewals) * (FREE_TRANSACTIONS + FREE_REPORTS_PER_SEAT * h->net.votes.count);
    sender->free_bytes += seen.bytes;
    sender->free_count += seen.bytes > 0;
    if (sender->free_count > allowed || sender->free_bytes > allowed * FREE_BYTES)
        violate(h, ORACLE_FREE, "%s has sent %u free transactions of %" PRIu64 " bytes in an epoch",
                name_of(h, &sender->id).text, sender->free_count, sender->free_bytes);
}

/* ---- what no operation has named ---- */

static void check_balances(struct history *h)
{
    struct cr_account account;
    for (uint32_t i = 0; i < h->persons_count; i++) {
        struct person *person = &h->persons[i];
        bool has_sent = false;
        if (!cr_ledger_find_account(state_of(h), &person->id, &account)) continue;
        for (uint32_t k = 0; k < seen.senders_count; k++)
            has_sent |= cr_hash_equal(&seen.senders[k], &person->id);
        for (uint32_t k = 0; k < seen.touched_count; k++) /* a proposal that fails has its fee */
            has_sent |= cr_hash_equal(&seen.touched[k]->group, &person->id);
        if (account.balance < person->balance && !has_sent)
            violate(h, ORACLE_BYSTANDER, "%s has lost money", name_of(h, &person->id).text);
        person->balance = account.balance;
    }
}

static void check_settings(struct history *h, const struct cr_settings *before)
{
    const struct cr_settings after = cr_settings_next(&h->world->genesis, state_of(h));
    const struct cr_setting *setting;
    for (uint32_t i = 0; (setting = cr_setting_at(i)) != NULL; i++) {
        if (cr_settings_store(&after, setting) && (seen.named_settings >> setting->id & 1) == 0 &&
            cr_setting_get(&after, setting) != cr_setting_get(before, setting))
            violate(h, ORACLE_BYSTANDER, "%s has changed", setting->name);
    }
    if (!cr_hash_equal(&after.registrar, &before->registrar) && !seen.names_registrar &&
        !cr_hash_equal(&before->registrar, &before->decider))
        violate(h, ORACLE_BYSTANDER, "the registrar has changed");
}

/* ---- a commit ---- */

static void on_result(void *context, const struct cr_ledger_tx_result *result)
{
    struct history *h = seen.h;
    const struct cr_tx *tx = result->tx;
    struct cr_op op;
    world_on_result(context, result);
    note_result(h, result);
    watch_quota(h, result);
    watch_fuel(h, result);
    h->tally->results[result->result]++;
    if (!result->authentic) return;
    watch_contracts(h, result);
    if (h->theft.stage == THEFT_LOCKED && cr_hash_equal(&tx->account, &h->theft.victim) &&
        h->holders[number_of_key(tx->signature + 1)] == HOSTILE)
        violate(h, ORACLE_GUARDIAN, "the thief acts for %s after the lock",
                name_of(h, &tx->account).text);
    seen.senders[seen.senders_count++] = tx->account;
    watch_price(h, tx);
    if (tx->signature == NULL) watch_execution(h, tx);
    for (size_t i = 0, position = 0; cr_tx_op_next(tx, &position, &op); i++)
        if (result->ops[i] == CR_RESULT_OK) watch_op(h, &tx->account, &op);
}

void watch_commit(struct history *h)
{
    struct world *world = h->world;
    const struct cr_settings before = cr_settings_next(&world->genesis, state_of(h));
    const uint64_t fees = economy_of(world).fees;
    seen = (struct sighting){.h = h};
    world->host.on_result = on_result;
    commit_now(h);
    h->tally->transactions++;
    note_failures(h);
    check_price(h, economy_of(world).fees - fees);
    check_records(h);
    check_contracts(h, false);
    check_balances(h);
    check_settings(h, &before);
}
