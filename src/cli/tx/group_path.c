/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/tx/group_path.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "cli/account_word.h"
#include "cli/network.h"
#include "cli/progress.h"
#include "cli/shell.h"
#include "client/older.h"
#include "client/withdrawal.h"
#include "json/members.h"

enum { GROUPS_MAX = 256 }; /* that one search asks for */

struct id_text {
    char text[2 * CR_HASH_BYTES + 1];
};

static struct id_text text_of(const struct cr_hash *id)
{
    struct id_text out;
    cr_hex_encode(id->bytes, CR_HASH_BYTES, out.text);
    return out;
}

static bool lists_account(const json_t *list, const struct cr_hash *account)
{
    const struct id_text id = text_of(account);
    for (size_t i = 0; i < json_array_size(list); i++)
        if (strcmp(cr_client_text(json_array_get(list, i), "account"), id.text) == 0) return true;
    return false;
}

bool cr_proposal_has_approval(const json_t *proposal, const struct cr_hash *account)
{
    return lists_account(json_object_get(proposal, "approvals"), account);
}

static int refuse_depth(void)
{
    return cr_cli_fail(CR_EXIT_USAGE, "--as: more than %d nested groups", CR_EXECUTIONS_MAX);
}

int cr_group_path_read(const char *word, struct cr_group_path *out)
{
    const char *separator = access(word, F_OK) == 0 ? "" : ","; /* a file's name may have one */
    char *copy = strdup(word), *rest = copy;
    int code = CR_EXIT_OK;
    CR_ASSERT(copy != NULL);
    *out = (struct cr_group_path){0};
    while (code == CR_EXIT_OK && rest != NULL) {
        const char *name = strsep(&rest, separator);
        code = out->count < CR_EXECUTIONS_MAX ? cr_cli_account_of(name, &out->groups[out->count++])
                                              : refuse_depth();
    }
    free(copy);
    return code;
}

/* ---- searching ---- */

/* Breadth first. A group is met once for each path to it. */
struct search {
    const struct cr_hash *avoided;
    bool is_cut;
    uint32_t count;
    struct cr_group_path paths[GROUPS_MAX];
};

static void add_group(struct search *search, const struct cr_group_path *path,
                      const struct cr_hash *group)
{
    if (path->count == CR_EXECUTIONS_MAX || cr_hash_is_zero(group)) return;
    if (search->avoided != NULL && cr_hash_equal(group, search->avoided)) return;
    for (uint32_t i = 0; i < path->count; i++)
        if (cr_hash_equal(&path->groups[i], group)) return;
    search->is_cut = search->count == GROUPS_MAX;
    if (search->is_cut) return;
    struct cr_group_path *longer = &search->paths[search->count++];
    *longer = *path;
    longer->groups[longer->count++] = *group;
}

static void add_subgroups(struct search *search, const struct cr_group_path *path,
                          const json_t *members)
{
    for (size_t i = 0; i < json_array_size(members); i++) {
        const json_t *member = json_array_get(members, i);
        struct cr_hash id;
        if (json_is_true(json_object_get(member, "is_group")) &&
            cr_json_read_hex(json_object_get(member, "account"), id.bytes, CR_HASH_BYTES))
            add_group(search, path, &id);
    }
}

/* Where a time ends a proposal, no number of commits shall end it earlier. */
static uint64_t commits_of_proposal(const json_t *group)
{
    const bool is_timed = json_object_get(group, "proposal_ttl_ms") != NULL;
    return is_timed ? UINT64_C(1) << 40 : cr_client_number(group, "proposal_ttl_max");
}

int cr_group_paths_search(struct cr_urls *urls, const struct cr_group_search *query,
                          struct cr_group_paths *found)
{
    static struct search search;
    const struct cr_hash validators = cr_validators_group();
    search = (struct search){.avoided = query->avoided};
    add_group(&search, &(struct cr_group_path){0}, query->top);
    for (uint32_t i = 0; i < search.count; i++) {
        struct cr_group_path *path = &search.paths[i];
        const struct cr_hash *id = &path->groups[path->count - 1];
        char route[32 + 2 * CR_HASH_BYTES];
        json_t *group;
        (void)snprintf(route, sizeof route, "/v1/accounts/%s", text_of(id).text);
        const int code = cr_cli_look_up(urls, route, &group);
        if (code != CR_EXIT_OK) return code;
        const json_t *members = json_object_get(group, "members");
        path->proposal_ttl_max = commits_of_proposal(group);
        const bool is_member = lists_account(members, query->account);
        if (!is_member || (query->doubts_seat && cr_hash_equal(id, &validators)))
            add_subgroups(&search, path, members);
        if (is_member && found->count < CR_COUNT_OF(found->list))
            found->list[found->count++] = *path;
        else if (is_member)
            found->may_have_more = true;
        json_decref(group);
    }
    found->may_have_more |= search.is_cut;
    return CR_EXIT_OK;
}

/* ---- choosing ---- */

static void print_choice(const struct cr_group_path *above, const struct cr_group_path *choice,
                         const struct cr_group_path *below)
{
    const struct cr_group_path *parts[] = {above, choice, below};
    struct cr_phrase names[CR_EXECUTIONS_MAX]; /* first, because asking for them may print */
    for (uint32_t i = 0; i < choice->count; i++)
        names[i] = cr_network_name(text_of(&choice->groups[i]).text);
    const char *before = "       --as ";
    for (uint32_t part = 0; part < CR_COUNT_OF(parts); part++) {
        for (uint32_t i = 0; i < parts[part]->count; i++, before = ",") {
            fprintf(stderr, "%s%s", before,
                    cr_network_account_word(text_of(&parts[part]->groups[i]).text));
        }
    }
    before = "  # ";
    for (uint32_t i = 0; i < choice->count; i++) {
        if (names[i].text[0] == 0) continue;
        fprintf(stderr, "%s%s", before, names[i].text);
        before = ", ";
    }
    fputc('\n', stderr);
}

/* On older chains, released programs rely on the first path. */
static int ask_to_choose(struct cr_urls *urls, const struct cr_group_paths *found,
                         const struct cr_group_path *above, const struct cr_group_path *below)
{
    uint32_t protocol;
    int code = cr_cli_running_protocol(urls, &protocol);
    if (code != CR_EXIT_OK) return code;
    if (cr_older_is_strict(CR_STRICT_GROUP_CHOICE, protocol)) {
        code = cr_cli_fail(CR_EXIT_USAGE,
                           "you can do this through several groups, and anybody can list you in "
                           "one; nothing was signed. Name yours with --as");
    } else {
        (void)cr_cli_fail(code, "warning: you can do this through several groups, and anybody can "
                                "list you in one; the first is taken, unless --as names another");
    }
    for (uint32_t i = 0; i < found->count; i++)
        print_choice(above, &found->list[i], below);
    if (found->may_have_more) fputs("       there are too many groups to list all\n", stderr);
    return code;
}

int cr_group_path_extend(struct cr_urls *urls, const struct cr_group_paths *found,
                         const struct cr_group_path *above, struct cr_group_path *path)
{
    if (found->count == 0 && found->may_have_more) {
        return cr_cli_fail(CR_EXIT_USAGE, "there are too many groups to search them all; nothing "
                                          "was signed. Name each of yours, as in --as OUTER,INNER");
    }
    if (found->count == 0) return CR_EXIT_OK;
    const bool is_clear = found->count == 1 && !found->may_have_more;
    const int code = is_clear ? CR_EXIT_OK : ask_to_choose(urls, found, above, path);
    if (code != CR_EXIT_OK) return code;
    struct cr_group_path whole = found->list[0];
    if (whole.count + path->count > CR_EXECUTIONS_MAX) return refuse_depth();
    for (uint32_t i = 0; i < path->count; i++)
        whole.groups[whole.count++] = path->groups[i];
    if (path->count > 0) whole.proposal_ttl_max = path->proposal_ttl_max;
    *path = whole;
    return CR_EXIT_OK;
}

/* ---- withdrawing ---- */

static int look_up_proposal(struct cr_urls *urls, const char *id, json_t **out)
{
    char route[32 + 2 * CR_HASH_BYTES];
    (void)snprintf(route, sizeof route, "/v1/proposals/%.64s", id);
    return cr_cli_look_up(urls, route, out);
}

static bool is_open(const json_t *proposal)
{
    return strcmp(cr_client_text(proposal, "state"), "open") == 0;
}

struct withdrawal {
    const struct cr_group_path *path;
    const struct cr_hash *signer;
    const char *id;
    bool is_gone; /* the proposal; so its group is unknown, and the path may be incomplete */
    bool ends_it; /* the signer is its proposer */
};

static bool has_own_approval(const json_t *proposal, const struct withdrawal *withdrawal)
{
    const struct cr_group_path *path = withdrawal->path;
    for (uint32_t i = 0; i + 1 < path->count; i++) {
        if (strcmp(cr_client_text(proposal, "group"), text_of(&path->groups[i]).text) == 0)
            return cr_proposal_has_approval(proposal, &path->groups[i + 1]);
    }
    return cr_proposal_has_approval(proposal, withdrawal->signer);
}

/* Anybody can list the signer in a group, so only a certain case stops the withdrawal. */
static int judge_inner(const json_t *inner, const struct withdrawal *withdrawal)
{
    const bool is_doubtful = json_object_get(inner, "is_doubtful") != NULL;
    if (withdrawal->ends_it || is_doubtful ||
        (!withdrawal->is_gone && !has_own_approval(inner, withdrawal))) {
        return cr_cli_fail(CR_EXIT_OK,
                           "warning: an approval by you or your group waits in another proposal, "
                           "%s. Withdraw it there: %s proposal approve %s --withdraw",
                           is_doubtful ? "which approves a deleted one that can be created again, "
                                         "and may lead to this one"
                                       : "which can approve this one, even after it was deleted "
                                         "and created again",
                           cr_shell_program(), cr_client_text(inner, "id"));
    }
    return cr_cli_fail(CR_EXIT_CONFLICT,
                       "%syour approval still waits in a proposal of your group; nothing was "
                       "signed. Withdraw it there: %s proposal approve %s --withdraw",
                       withdrawal->is_gone ? "this proposal is gone, but can be created again, and "
                                           : "",
                       cr_shell_program(), cr_client_text(inner, "id"));
}

/* Anybody can give the signer a seat of its own, through which it would withdraw nothing. */
static int judge_other_group(const json_t *proposal, const struct cr_withdrawal *query)
{
    if (cr_proposal_has_approval(proposal, &query->sender) ||
        cr_proposal_has_approval(proposal, &query->signer)) {
        return cr_cli_fail(CR_EXIT_OK,
                           "warning: this proposal keeps another approval by you or a group that "
                           "lists you. Find it in 'proposal show', and withdraw it with --as");
    }
    return cr_cli_fail(CR_EXIT_CONFLICT,
                       "this would withdraw nothing, but a group that lists you has approved; "
                       "nothing was signed. Find yours in 'proposal show', and add --as GROUP");
}

static int check_waiting(struct cr_urls *urls, const struct withdrawal *withdrawal)
{
    const struct cr_group_path *path = withdrawal->path;
    struct cr_withdrawal query = {.sender = path->count > 0 ? path->groups[0] : *withdrawal->signer,
                                  .signer = *withdrawal->signer};
    struct cr_read failure;
    CR_ASSERT(cr_hex_decode(withdrawal->id, strlen(withdrawal->id), query.proposal.bytes,
                            CR_HASH_BYTES) == CR_OK);
    cr_progress("looking for approvals that wait in your groups");
    json_t *waiting = cr_withdrawal_find_waiting(urls->client, &query, &failure);
    if (waiting == NULL)
        return cr_cli_unknown("whether your approval waits in your group", &failure);
    const json_t *itself = NULL;
    int code = CR_EXIT_OK;
    for (size_t i = 0; i < json_array_size(waiting) && code == CR_EXIT_OK; i++) {
        const json_t *proposal = json_array_get(waiting, i);
        if (strcasecmp(cr_client_text(proposal, "id"), withdrawal->id) == 0)
            itself = proposal;
        else
            code = judge_inner(proposal, withdrawal);
    }
    if (code == CR_EXIT_OK && itself != NULL) code = judge_other_group(itself, &query);
    json_decref(waiting);
    return code;
}

int cr_group_path_check_withdrawal(struct cr_urls *urls, const struct cr_group_path *path,
                                   const struct cr_hash *signer, const char *id)
{
    json_t *proposal = NULL;
    int code = look_up_proposal(urls, id, &proposal);
    const bool is_proposer =
        strcmp(cr_client_text(proposal, "proposer"), text_of(signer).text) == 0;
    const struct withdrawal withdrawal = {path, signer, id, .is_gone = proposal == NULL,
                                          .ends_it = is_proposer && path->count == 0};
    if (code == CR_EXIT_OK && (withdrawal.is_gone || is_open(proposal)))
        code = check_waiting(urls, &withdrawal);
    json_decref(proposal);
    return code;
}
