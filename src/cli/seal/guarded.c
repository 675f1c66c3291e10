/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/seal/guarded.h"

#include "cli/seal/collections.h"

bool cr_cli_is_unguarded;

struct cr_seal_guard *cr_cli_guard(struct cr_client *client)
{
    static struct cr_seal_guard offline;
    struct cr_seal_guard *guard = client != NULL ? client->guard : &offline;
    guard->is_off = cr_cli_is_unguarded;
    cr_cli_protect_used(guard);
    return guard;
}

static void warn_of_unbound(const struct cr_record_key *name)
{
    static bool has_warned;
    if (name->count == 0 || has_warned) return;
    has_warned = true;
    (void)cr_cli_fail(CR_EXIT_OK,
                      "warning: another account has begun a sealed collection %.*s, and this is "
                      "not sealed to it",
                      (int)name->count, (const char *)name->bytes);
}

int cr_cli_guard_decide(struct cr_client *client, struct cr_seal_check *check)
{
    if (client == NULL) cr_seal_check_drop_doubts(check);
    if (cr_seal_check_wait(check, client) == CR_OK) {
        warn_of_unbound(&check->guard->unbound);
        return CR_EXIT_OK;
    }
    if (check->label == NULL) return cr_cli_fail(cr_cli_exit_of(check->err), "%s", check->why);
    const char *advice =
        strcmp(check->label, "damages-collection") == 0
            ? "Change its readers with 'creto seal', and its values with --seal FILE"
            : "Use 'creto put' or 'creto import' with --seal and its file";
    return cr_cli_fail(CR_EXIT_USAGE, "%s. %s, or add --unguarded if you mean it", check->why,
                       advice);
}

int cr_cli_guard_tx(struct cr_client *client, const struct cr_tx *tx, const struct cr_hash *member)
{
    struct cr_seal_check check = {.guard = cr_cli_guard(client), .chain = tx->chain};
    cr_seal_check_add_tx(&check, tx);
    if (member != NULL) cr_seal_check_add_tx_as(&check, tx, member);
    return cr_cli_guard_decide(client, &check);
}
