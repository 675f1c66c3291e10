/* SPDX-License-Identifier: Apache-2.0 */
/* send.c: from operations to transactions, as the commands do it. Each transaction has a
 * commit of its own, so that the oracles see what it has done. */
#include "ledger/epochs/signal.h"
#include "tests/search/search.h"

enum { PROPOSAL_TTL = 60000 /* commits */ };

/* ---- fields ---- */

static void set_proof(struct history *h, struct action *a, uint32_t key,
                      const struct cr_hash *holder)
{
    const struct cr_hash digest =
        cr_possession_digest(&h->world->genesis.id, h->net.votes.protocol, a->op.type, holder);
    sign_digest(a->proof, &digest, key_numbered(key)->bytes[0]);
    a->op.proof = a->proof;
    a->op.proof_bytes = cr_alg_sig_bytes(key_numbered(key)->alg);
}

void set_new_key(struct history *h, struct action *a, uint32_t key, const struct cr_hash *holder)
{
    const struct cr_public_key *public_key = key_numbered(key);
    a->value[0] = (uint8_t)public_key->alg;
    memcpy(a->value + 1, public_key->bytes, cr_alg_key_bytes(public_key->alg));
    a->op.value = a->value;
    a->op.value_bytes = 1 + cr_alg_key_bytes(public_key->alg);
    set_proof(h, a, key, holder);
}

void set_identity(struct history *h, struct action *a, struct identity identity,
                  const struct cr_hash *holder)
{
    const struct cr_profile profile = profile_of(h, identity);
    a->op.value = a->value;
    a->op.value_bytes = cr_profile_encode(&profile, a->value);
    if (holder != NULL) set_proof(h, a, identity.consensus, holder);
}

void add_setting(struct action *a, const struct cr_setting *setting, uint64_t value)
{
    cr_store_le(a->value + a->op.value_bytes, setting->id, 2);
    cr_store_le(a->value + a->op.value_bytes + 2, value, 8);
    a->op.value = a->value;
    a->op.value_bytes += CR_SETTING_BYTES;
}

/* ---- accounts with a key ---- */

static uint8_t tx_bytes[CR_TX_BYTES_MAX];

/* False: no client could build it. */
static bool build(struct history *h, const struct request *r, uint64_t ttl,
                  struct cr_tx_builder *builder, struct cr_hash *id)
{
    struct cr_tx fields = {.account = r->sender,
                           .flags = r->flags,
                           .valid_until_commit = world_head(h->world)->index + 1 + ttl};
    memcpy(fields.chain, h->world->genesis.id.bytes, CR_TX_CHAIN_BYTES);
    cr_store_le(fields.client_id, ++h->world->client_id, 8);
    cr_tx_begin(builder, builder->bytes, builder->bytes_max, &fields);
    for (uint32_t i = 0; i <= r->copies; i++)
        cr_tx_add(builder, r->op);
    if (r->second != NULL) cr_tx_add(builder, r->second);
    return cr_tx_end(builder, id) == CR_OK;
}

/* Adds it to the next commit. False: it is too long. */
static bool sign_and_add(struct history *h, struct cr_tx_builder *builder, uint32_t key)
{
    static uint8_t signature[CR_SIG_BYTES_MAX] = {'V'};
    const struct cr_public_key *signer = key_numbered(key);
    memcpy(signature + 1, signer->bytes, MARK_BYTES);
    const size_t count =
        cr_tx_sign_with(builder, signer->alg, signature, cr_alg_sig_bytes(signer->alg));
    if (count > 0) tx_raw(h->world, builder->bytes, (uint32_t)count);
    return count > 0;
}

static enum cr_result send_with(struct history *h, const struct request *r, uint32_t key)
{
    struct cr_tx_builder builder = {.bytes = tx_bytes, .bytes_max = sizeof tx_bytes};
    struct cr_hash id;
    if (!build(h, r, 0, &builder, &id) || !sign_and_add(h, &builder, key))
        return CR_RESULT_MALFORMED;
    /* The hostile side sends through the last seat, so that it runs out of fuel. */
    if (plans_contracts(h))
        h->world->author =
            r->side == HOSTILE ? h->net.votes.count - 1 : draw(h, h->net.votes.count);
    watch_commit(h);
    return h->world->results_count > 0 ? h->world->results[0].result : CR_RESULT_MALFORMED;
}

void send_report(struct history *h, uint32_t key, const struct cr_op *op)
{
    const struct cr_op first = op_register(*key_numbered(key));
    const struct request r = {
        .sender = account_of_key(key), .op = &first, .second = op, .flags = CR_TX_INDEPENDENT};
    (void)send_with(h, &r, key);
}

void add_signal(struct history *h, uint32_t key)
{
    struct cr_tx_builder builder;
    const uint64_t until =
        cr_signal_valid_until(h->view.settings.tx_ttl_max, world_head(h->world)->index);
    (void)cr_signal_build(&h->world->genesis, key_numbered(key), h->plan->protocol, until, &builder,
                          tx_bytes);
    (void)sign_and_add(h, &builder, key);
}

void impersonate(struct history *h, struct cr_hash account, const struct cr_op *op)
{
    uint8_t bytes[CR_PROPOSAL_BYTES_MAX];
    struct cr_tx_builder builder = {.bytes = bytes, .bytes_max = sizeof bytes};
    struct request r = {.side = HOSTILE, .sender = account, .op = op};
    struct cr_hash id;
    (void)send_with(h, &r, FIRST_HOSTILE);
    if (!build(h, &r, PROPOSAL_TTL, &builder, &id)) return;
    const struct cr_op proposal = {
        .type = CR_OP_PROPOSE, .value = bytes, .value_bytes = (uint32_t)builder.bytes_count};
    r.sender = account_of_key(FIRST_HOSTILE);
    r.op = &proposal;
    (void)act(h, &r);
}

static enum cr_result act_with_key(struct history *h, const struct request *r, uint32_t key)
{
    if (h->holders[key] != r->side) return CR_RESULT_BAD_SIGNATURE;
    if (r->op->type != CR_OP_REGISTER && !cr_accounts_has(state_of(h), &r->sender)) {
        send_report(h, key, NULL);
        if (!cr_accounts_has(state_of(h), &r->sender)) return CR_RESULT_UNKNOWN_ACCOUNT;
    }
    const enum cr_result result = send_with(h, r, key);
    if (r->side == HONEST) h->interfere(h);
    return result;
}

/* ---- groups ---- */

bool withdraw_proposals(struct history *h, const struct cr_hash *proposer)
{
    struct cr_group_proposal proposal;
    bool has_all = true;
    for (uint64_t slot = cr_proposals_count_open(state_of(h)); slot > 0; slot--) {
        if (!cr_proposals_find_open(state_of(h), slot - 1, &proposal) ||
            !cr_hash_equal(&proposal.proposer, proposer))
            continue;
        const struct cr_op op = op_approve(proposal.id, true);
        const struct request r = {.side = HONEST, .sender = *proposer, .op = &op};
        has_all &= act(h, &r) == CR_RESULT_OK;
    }
    return has_all;
}

/* CR_RESULT_ABORTED while it is open. */
static enum cr_result outcome_of(const struct history *h, const struct cr_hash *id)
{
    struct cr_group_proposal proposal;
    if (!cr_proposals_find(state_of(h), id, &proposal)) return CR_RESULT_NO_SUCH_PROPOSAL;
    return proposal.executed_at > 0 || proposal.last_result != CR_RESULT_OK ? proposal.last_result
                                                                            : CR_RESULT_ABORTED;
}

static void publish_proposal(struct history *h, const struct request *r,
                             const struct cr_op *proposal, const struct cr_hash *id)
{
    struct attempt attempt = {.id = *id, .group = r->sender};
    note_proposed_fuel(&attempt, proposal);
    if (h->attempts_count < ATTEMPTS_MAX) h->attempts[h->attempts_count++] = attempt;
    if (r->side != HONEST) return;
    memcpy(h->focus.proposal, proposal->value, proposal->value_bytes);
    h->focus.proposal_bytes = proposal->value_bytes;
}

static enum cr_result act_within(struct history *h, const struct request *r, uint32_t nesting);

static enum cr_result act_as_group(struct history *h, const struct request *r, uint32_t nesting)
{
    uint8_t bytes[CR_PROPOSAL_BYTES_MAX];
    struct cr_tx_builder builder = {.bytes = bytes, .bytes_max = sizeof bytes};
    struct cr_group group;
    struct cr_hash id;
    if (!cr_groups_find(&h->view.context, &r->sender, &group)) return CR_RESULT_UNKNOWN_ACCOUNT;
    if (!build(h, r, PROPOSAL_TTL, &builder, &id)) return CR_RESULT_MALFORMED;
    const struct cr_op proposal = {
        .type = CR_OP_PROPOSE, .value = bytes, .value_bytes = (uint32_t)builder.bytes_count};
    const struct cr_op approval = op_approve(id, false);
    publish_proposal(h, r, &proposal, &id);

    struct request member = {.side = r->side, .op = &proposal, .insists = r->insists};
    enum cr_result refusal = CR_RESULT_ABORTED;
    for (uint32_t i = 0, end = group.count, approvals = 0; i < end; i++) {
        member.sender = group.members[(r->first_member + i) % group.count].account;
        if (!can_act(h, r->side, &member.sender)) continue;
        enum cr_result result = act_within(h, &member, nesting - 1);
        if (result == CR_RESULT_TOO_MANY && r->insists) {
            (void)withdraw_proposals(h, &member.sender);
            result = act_within(h, &member, nesting - 1);
        }
        const enum cr_result outcome = outcome_of(h, &id);
        if (outcome != CR_RESULT_ABORTED && outcome != CR_RESULT_NO_SUCH_PROPOSAL) return outcome;
        if (result != CR_RESULT_OK) {
            refusal = result;
            continue;
        }
        if (approvals++ == 0) end = i + group.count; /* those who could not propose may approve */
        if (approvals == r->approvals) break;
        member.op = &approval;
    }
    return refusal;
}

static enum cr_result act_within(struct history *h, const struct request *r, uint32_t nesting)
{
    const uint32_t key = signing_key(h, &r->sender);
    if (key != NO_KEY) return act_with_key(h, r, key);
    return nesting > 0 ? act_as_group(h, r, nesting) : CR_RESULT_ABORTED;
}

/* ---- any account ---- */

static void publish_op(struct focus *focus, const struct cr_op *op)
{
    const enum cr_op_type type = op->type;
    struct cr_profile profile;
    if (type == CR_OP_KEY || type == CR_OP_LEAVE) focus->account = op->to;
    if (type == CR_OP_KEY && op->value != NULL) focus->key = number_of_key(op->value + 1);
    if (type == CR_OP_PROFILE || (type == CR_OP_VALIDATOR && op->value == NULL) ||
        (type > CR_OP_JOIN && type < CR_OP_CODE))
        focus->validator = op->to;
    if ((type == CR_OP_PROFILE || type == CR_OP_VALIDATOR || type == CR_OP_JOIN) &&
        op->value != NULL && cr_profile_decode(op->value, op->value_bytes, &profile) == CR_OK)
        focus->identity = identity_of(&profile);
}

enum cr_result act(struct history *h, const struct request *request)
{
    if (request->side == HONEST) publish_op(&h->focus, request->op);
    return act_within(h, request, CR_EXECUTIONS_MAX);
}

enum cr_result act_honestly(struct history *h, struct cr_hash sender, const struct cr_op *op)
{
    return act(h, &(struct request){.side = HONEST, .sender = sender, .op = op, .insists = true});
}
