/* SPDX-License-Identifier: Apache-2.0 */
#include "client/fate.h"

#include <inttypes.h>
#include <string.h>

#include "client/read.h"

static enum cr_fate fate_of_final(const json_t *item)
{
    const size_t count = json_array_size(json_object_get(item, "operations"));
    return count > 0 && cr_client_count_failed(item) == count ? CR_FATE_ALL_FAILED : CR_FATE_FINAL;
}

enum cr_fate cr_fate_of(const struct cr_delivery_end *end, uint64_t valid_until,
                        const struct cr_client_chain *chain)
{
    const char *result = cr_client_result(end->item);
    /* A node that is behind, or lies, also gives this result for a lifetime that is allowed. */
    const bool is_too_early = strcmp(result, "ttl-too-long") == 0 &&
                              valid_until > chain->commit_index + chain->tx_ttl_max;
    switch (end->delivery) {
    case CR_DELIVERY_OPEN: return strcmp(result, "pruned") == 0 ? CR_FATE_PRUNED : CR_FATE_UNKNOWN;
    case CR_DELIVERY_RECEIVED: return CR_FATE_RECEIVED;
    case CR_DELIVERY_REFUSED: return is_too_early ? CR_FATE_TOO_EARLY : CR_FATE_REFUSED;
    case CR_DELIVERY_FINAL: return fate_of_final(end->item);
    case CR_DELIVERY_REJECTED: return CR_FATE_REJECTED;
    case CR_DELIVERY_EXPIRED: return CR_FATE_EXPIRED;
    case CR_DELIVERY_INVALID: return CR_FATE_INVALID;
    }
    CR_UNREACHABLE();
}

static enum cr_fate fate_of_stored(const json_t *outcome)
{
    const enum cr_delivery delivery = cr_delivery_judge(200, outcome);
    if (delivery == CR_DELIVERY_FINAL) return fate_of_final(outcome);
    if (delivery == CR_DELIVERY_REJECTED) return CR_FATE_REJECTED;
    return delivery == CR_DELIVERY_REFUSED ? CR_FATE_REFUSED : CR_FATE_UNKNOWN;
}

struct cr_pay_entry cr_fate_read_entry(const json_t *stored, uint64_t valid_until)
{
    const json_t *outcome = json_object_get(stored, "outcome");
    return (struct cr_pay_entry){.exists = stored != NULL,
                                 .valid_until = valid_until,
                                 .outcome = fate_of_stored(outcome),
                                 .era = cr_client_number(stored, "era"),
                                 .commit_index = cr_client_number(outcome, "commit_index")};
}

const char *cr_fate_kept_path(uint64_t era, char out[CR_KEPT_PATH_BYTES])
{
    (void)snprintf(out, CR_KEPT_PATH_BYTES, "/v1/events?after=0.0.%" PRIu64 "&limit=1", era);
    return out;
}

uint64_t cr_fate_ask_kept(struct cr_client *client, uint64_t era)
{
    char path[CR_KEPT_PATH_BYTES];
    struct cr_read read;
    const enum cr_found found = cr_read(client, CR_GET(cr_fate_kept_path(era, path)), &read);
    const uint64_t kept = found == CR_FAILED ? cr_client_number(read.problem, "kept_commit") : 0;
    cr_read_free(&read);
    return kept;
}
