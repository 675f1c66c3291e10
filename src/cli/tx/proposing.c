/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/tx/proposing.h"

#include <string.h>

#include "cli/contract/runs.h"
#include "cli/shell.h"
#include "json/members.h"

enum {
    ROLES_MAX = 3, /* that may send one operation */
    PATH_BYTES = 32 + 2 * CR_HASH_BYTES,
};

static struct cr_hash id_of(const json_t *object, const char *name)
{
    struct cr_hash id;
    if (cr_json_read_hex(json_object_get(object, name), id.bytes, CR_HASH_BYTES)) return id;
    return (struct cr_hash){{0}};
}

static const char *path_of(const char *folder, const struct cr_hash *id, char out[PATH_BYTES])
{
    const int count = snprintf(out, PATH_BYTES, "/v1/%s/", folder);
    cr_hex_encode(id->bytes, CR_HASH_BYTES, out + count);
    return out;
}

/* ---- who may send an operation ---- */

enum role {
    NOBODY = 0,
    DECIDER,
    REGISTRAR,
    VALIDATORS,
    OWNER,          /* of the validator that the operation names */
    ACCOUNT,        /* that it names */
    RECOVERY,       /* of that account */
    ORGANISATION,   /* the same */
    CONTRACT_OWNER, /* of the contract that it names */
    APPROVER,       /* a member of the group of the proposal that it names */
};

static const struct right {
    const char *op;
    enum role roles[ROLES_MAX]; /* the preferred one first */
} rights[] = {
    {"validator-add", {DECIDER}},
    {"validator-stake", {DECIDER}},
    {"validator-standby", {DECIDER}},
    {"settings", {DECIDER}},
    {"pardon", {DECIDER}},
    {"decider", {DECIDER, VALIDATORS}},
    {"quota", {REGISTRAR}},
    {"prefix", {REGISTRAR}},
    {"release", {REGISTRAR}},
    {"key", {ACCOUNT, ORGANISATION, RECOVERY}},
    {"leave", {ACCOUNT, ORGANISATION}},
    {"profile", {OWNER, DECIDER}},
    {"bond", {OWNER}},
    {"unbond", {OWNER}},
    {"withdraw", {OWNER}},
    {"unjail", {OWNER}},
    {"claim", {OWNER}},
    {"commission", {OWNER}},
    {"upgrade", {CONTRACT_OWNER}},
    {"approve", {APPROVER}},
};

/* The registrar gives only prefixes with one slash. */
static bool is_long_prefix(const json_t *op)
{
    const char *prefix = json_string_value(json_object_get(op, "prefix"));
    return prefix != NULL && strchr(prefix, '/') != strrchr(prefix, '/');
}

/* NULL: every account may send it. */
static const struct right *right_of(const json_t *op)
{
    for (size_t k = 0; k < CR_COUNT_OF(rights) && !is_long_prefix(op); k++)
        if (strcmp(rights[k].op, cr_client_text(op, "op")) == 0) return &rights[k];
    return NULL;
}

/* NULL: there are not so many. */
static const json_t *operation_at(const struct cr_tx_file *file, size_t index)
{
    if (json_is_array(file->operations)) return json_array_get(file->operations, index);
    return index == 0 ? file->operations : NULL;
}

/* Of the first operation that not every account may send, which is *op. NULL: there is none. */
static const struct right *find_right(const struct cr_tx_file *file, const json_t **op)
{
    for (size_t i = 0; operation_at(file, i) != NULL; i++) {
        *op = operation_at(file, i);
        if (right_of(*op) != NULL) return right_of(*op);
    }
    return NULL;
}

/* Whether a node that names the wrong group could have that one pay or write. It cannot if only one
 * account has the right, and all operations fail with the one that needs it. */
static bool could_be_misled(const struct cr_tx_file *file, const struct right *right)
{
    if (!file->independent && right->roles[1] == NOBODY && right->roles[0] != APPROVER)
        return false;
    for (size_t i = 0; i < json_array_size(file->operations); i++) {
        const json_t *op = json_array_get(file->operations, i);
        if (right_of(op) == NULL && strcmp(cr_client_text(op, "op"), "check") != 0) return true;
    }
    return false;
}

static int refuse_to_guess(const struct cr_hash *group)
{
    char hex[2 * CR_HASH_BYTES + 1];
    cr_hex_encode(group->bytes, CR_HASH_BYTES, hex);
    return cr_cli_fail(
        CR_EXIT_USAGE,
        "a node says that some of these operations must come from a group, which would then send "
        "all of them; nothing was signed. If you intend that, add --as %s",
        hex);
}

static struct cr_hash owner_in(const json_t *answer, const json_t *op)
{
    const json_t *list = json_object_get(answer, "validators");
    const struct cr_hash wanted = id_of(op, "validator");
    for (size_t i = 0; i < json_array_size(list); i++) {
        const struct cr_hash id = id_of(json_array_get(list, i), "validator");
        if (cr_hash_equal(&id, &wanted)) return id_of(json_array_get(list, i), "owner");
    }
    return (struct cr_hash){{0}};
}

/* The account that has a role; for APPROVER its group. Zero: there is none. */
static int find_holder(struct cr_urls *urls, enum role role, const json_t *op, struct cr_hash *out)
{
    const struct cr_hash proposal = id_of(op, "proposal"), account = id_of(op, "account");
    const struct cr_hash contract = id_of(op, "contract");
    char path[PATH_BYTES];
    json_t *answer = NULL;
    int code = CR_EXIT_OK;
    switch (role) {
    case NOBODY: *out = (struct cr_hash){{0}}; break;
    case VALIDATORS: *out = cr_validators_group(); break;
    case DECIDER:
    case OWNER:
        code = cr_cli_look_up(urls, "/v1/validators", &answer);
        *out = role == DECIDER ? id_of(answer, "operator") : owner_in(answer, op);
        break;
    case REGISTRAR:
        code = cr_cli_look_up(urls, "/v1/settings", &answer);
        *out = id_of(answer, "registrar");
        break;
    case ACCOUNT: *out = account; break;
    case RECOVERY:
    case ORGANISATION:
        code = cr_cli_look_up(urls, path_of("accounts", &account, path), &answer);
        *out = id_of(answer, role == RECOVERY ? "recovery" : "organisation");
        break;
    case CONTRACT_OWNER:
        code = cr_cli_look_up(urls, path_of("contracts", &contract, path), &answer);
        *out = id_of(answer, "owner");
        break;
    case APPROVER:
        code = cr_cli_look_up(urls, path_of("proposals", &proposal, path), &answer);
        *out = id_of(answer, "group");
        break;
    }
    json_decref(answer);
    return code;
}

/* ---- paths through groups ---- */

/* Only the decider's choice of an owner is final, and a thief can make any group the owner. So the
 * owner's role is not preferred for that. */
static bool names_owner(const json_t *op)
{
    return strcmp(cr_client_text(op, "op"), "profile") == 0 && json_object_get(op, "owner") != NULL;
}

/* An approval comes from a member of the proposal's group, and not from that group. */
static void drop_top(struct cr_group_path *path)
{
    memmove(path->groups, path->groups + 1, --path->count * sizeof path->groups[0]);
}

/* Extends the path up to an account that may send the operations, if there is a way. */
static int add_upper_groups(struct cr_urls *urls, const struct cr_path_query *query,
                            struct cr_group_path *path)
{
    const json_t *op = NULL;
    const struct right *right =
        cr_hash_is_zero(&query->from) ? find_right(&query->file, &op) : NULL;
    const struct cr_hash actor = path->count > 0 ? path->groups[0] : query->signer;
    const bool approves = right != NULL && right->roles[0] == APPROVER;
    struct cr_hash holders[ROLES_MAX] = {query->from};
    struct cr_group_paths found = {0};
    int code = CR_EXIT_OK;
    for (uint32_t i = 0; i < ROLES_MAX && code == CR_EXIT_OK; i++) {
        if (right != NULL) code = find_holder(urls, right->roles[i], op, &holders[i]);
        if (!cr_hash_equal(&holders[i], &actor)) continue;
        if (approves && path->count > 0 && operation_at(&query->file, 1) == NULL) drop_top(path);
        return code;
    }
    for (uint32_t i = 0; i < ROLES_MAX && code == CR_EXIT_OK; i++) {
        const struct cr_group_search search = {.top = &holders[i],
                                               .account = &actor,
                                               .avoided = i > 0 ? &holders[i - 1] : NULL,
                                               .doubts_seat = true};
        code = cr_group_paths_search(urls, &search, &found);
        if (found.count > 0 && !names_owner(op)) break;
    }
    if (code != CR_EXIT_OK) return code;
    for (uint32_t i = 0; i < found.count && approves; i++)
        drop_top(&found.list[i]);
    struct cr_group_path above = {.groups = {cr_validators_group()}};
    if (approves && cr_hash_equal(&holders[0], &above.groups[0])) above.count = 1;
    code = cr_group_path_extend(urls, &found, &above, path);
    if (code == CR_EXIT_OK && found.list[0].count > 0 && right != NULL &&
        could_be_misled(&query->file, right))
        return refuse_to_guess(&path->groups[0]);
    return code;
}

static int refuse_stranger(const struct cr_hash *account, const struct cr_hash *as)
{
    char member[2 * CR_HASH_BYTES + 1], group[2 * CR_HASH_BYTES + 1];
    cr_hex_encode(account->bytes, CR_HASH_BYTES, member);
    cr_hex_encode(as->bytes, CR_HASH_BYTES, group);
    return cr_cli_fail(CR_EXIT_FAILED,
                       "--as: not a group of which %s is a member; nothing was sent. See: %s "
                       "account show %s",
                       member, cr_shell_program(), group);
}

/* From the signer up through the groups of --as. */
static int add_named_groups(struct cr_urls *urls, const struct cr_path_query *query,
                            struct cr_group_path *path)
{
    struct cr_group_path above = query->as;
    int code = CR_EXIT_OK;
    while (above.count > 0 && code == CR_EXIT_OK) {
        const struct cr_hash *group = &above.groups[--above.count];
        const struct cr_hash *member = path->count > 0 ? &path->groups[0] : &query->signer;
        struct cr_group_paths found = {0};
        const struct cr_group_search search = {.top = group, .account = member};
        code = cr_group_paths_search(urls, &search, &found);
        if (code == CR_EXIT_OK) code = cr_group_path_extend(urls, &found, &above, path);
        if (code == CR_EXIT_OK && found.count == 0) code = refuse_stranger(member, group);
    }
    return code;
}

int cr_proposing_find_path(struct cr_urls *urls, const struct cr_path_query *query,
                           struct cr_group_path *out)
{
    *out = (struct cr_group_path){0};
    if (query->as.count == 1 && cr_hash_equal(&query->as.groups[0], &query->signer))
        return CR_EXIT_OK;
    const int code = add_named_groups(urls, query, out);
    return code == CR_EXIT_OK ? add_upper_groups(urls, query, out) : code;
}

/* ---- the transaction ---- */

/* All fields follow from the signer's, so --id and --valid-until repeat the same proposal. The
 * signer's transaction is valid for at most CR_TX_TTL_MAX commits when it is executed. */
struct cr_tx cr_proposing_fields(const struct cr_group_path *path, uint32_t step,
                                 const struct cr_tx *fields)
{
    struct cr_tx result = *fields;
    if (step > 0) result.flags = 0;
    if (step == path->count) return result;
    result.account = path->groups[step];
    result.valid_until_commit += cr_max(path->proposal_ttl_max, CR_TX_TTL_MAX) - CR_TX_TTL_MAX;
    return result;
}

int cr_proposing_wrap(const struct cr_group_path *path, const struct cr_tx *fields,
                      struct cr_tx_builder *builder)
{
    uint8_t bytes[CR_PROPOSAL_BYTES_MAX];
    for (uint32_t step = 1; step <= path->count; step++) {
        const struct cr_tx outer = cr_proposing_fields(path, step, fields);
        struct cr_hash id;
        if (cr_tx_end(builder, &id) != CR_OK || builder->bytes_count > sizeof bytes) {
            return cr_cli_fail(CR_EXIT_USAGE,
                               "a proposal has at most %d bytes; split the operations",
                               CR_PROPOSAL_BYTES_MAX);
        }
        const struct cr_op op = {.type = CR_OP_PROPOSE,
                                 .value = memcpy(bytes, builder->bytes, builder->bytes_count),
                                 .value_bytes = (uint32_t)builder->bytes_count};
        cr_tx_begin(builder, builder->bytes, CR_TX_BYTES_MAX, &outer);
        cr_tx_add(builder, &op);
    }
    return CR_EXIT_OK;
}

/* ---- afterwards ---- */

/* `state` is NULL if it is not known. */
static json_t *bare_proposal(const struct cr_hash *id, const char *state)
{
    return json_pack("{s:o, s:s*}", "id", cr_json_id(id), "state", state);
}

static enum cr_found read_by_id(const char *folder, const struct cr_hash *id, struct cr_read *out)
{
    char path[PATH_BYTES];
    return cr_read(cr_network_client(), CR_GET(path_of(folder, id, path)), out);
}

/* That a node has no such proposal means something only if it has executed `tx`. */
static json_t *fetch_proposal(const struct cr_tx *tx, const struct cr_hash *id)
{
    struct cr_read read;
    if (read_by_id("proposals", id, &read) == CR_FOUND) return cr_read_take(&read);
    cr_read_free(&read);
    const bool is_executed = read_by_id("transactions", &tx->id, &read) == CR_FOUND &&
                             json_object_get(read.json, "commit_index") != NULL;
    cr_read_free(&read);
    const enum cr_found found = is_executed ? read_by_id("proposals", id, &read) : CR_FAILED;
    json_t *proposal = cr_read_take(&read);
    return found == CR_FOUND ? proposal : bare_proposal(id, found == CR_ABSENT ? "gone" : NULL);
}

bool cr_proposing_read_results(const json_t *proposal, const struct cr_trust *trust,
                               struct cr_read *out)
{
    char path[PATH_BYTES];
    const struct cr_hash id = id_of(proposal, "id");
    const json_t *operations = json_object_get(proposal, "operations");
    const bool is_independent = strcmp(cr_client_text(proposal, "mode"), "independent") == 0;
    *out = (struct cr_read){0};
    if (strcmp(cr_client_text(proposal, "state"), "executed") != 0 ||
        (trust == NULL && !is_independent && !cr_cli_runs_code(operations)))
        return true;
    if (cr_network_read_status(CR_GET(path_of("transactions", &id, path), .trust = trust),
                               cr_cli_runs_code(operations) ? "trace" : NULL, out) != CR_FOUND)
        return false;
    const size_t count = json_array_size(json_object_get(out->json, "operations"));
    if (cr_delivery_judge(200, out->json) == CR_DELIVERY_FINAL &&
        (!is_independent || count == json_array_size(operations)))
        return true;
    cr_read_free(out);
    out->err =
        cr_client_fail(out->why, CR_ERR_UNAVAILABLE, "the answer does not have a result for each");
    return false;
}

json_t *cr_proposing_follow(const struct cr_tx *tx)
{
    struct cr_op op;
    size_t position = 0;
    if (!cr_tx_op_next(tx, &position, &op)) return NULL;
    if (op.type != CR_OP_PROPOSE && op.type != CR_OP_APPROVE) return NULL;
    struct cr_hash id = op.type == CR_OP_APPROVE ? op.to : cr_hash_of(op.value, op.value_bytes);
    json_t *proposal = fetch_proposal(tx, &id);
    for (uint32_t i = 1; i < CR_EXECUTIONS_MAX; i++) {
        struct cr_read results;
        const json_t *operations = json_object_get(proposal, "operations");
        const json_t *first = json_array_get(operations, 0);
        const struct cr_hash approved = id_of(first, "proposal");
        if (json_array_size(operations) != 1 || cr_hash_is_zero(&approved) ||
            strcmp(cr_client_text(proposal, "state"), "executed") != 0)
            break;
        const bool is_known = cr_proposing_read_results(proposal, NULL, &results);
        const bool has_failed = cr_client_count_failed(results.json) > 0;
        cr_read_free(&results);
        if (has_failed) break; /* independent operations can fail in an executed proposal */
        json_t *next = is_known ? fetch_proposal(tx, &approved) : bare_proposal(&id, NULL);
        if (json_is_true(json_object_get(first, "withdraw")) &&
            strcmp(cr_client_text(next, "state"), "gone") == 0) {
            json_decref(next); /* as it was meant to be */
            break;
        }
        json_decref(proposal);
        id = approved;
        proposal = next;
    }
    return proposal;
}

bool cr_proposing_waits_for_fuel(const json_t *proposal)
{
    const json_t *operations = json_object_get(proposal, "operations");
    bool needs_fuel = cr_cli_runs_code(operations);
    for (size_t i = 0; i < json_array_size(operations); i++)
        needs_fuel |= strcmp(cr_client_text(json_array_get(operations, i), "op"), "code") == 0;
    return needs_fuel && strcmp(cr_client_text(proposal, "state"), "open") == 0 &&
           cr_client_number(proposal, "weight") >= cr_client_number(proposal, "threshold");
}
