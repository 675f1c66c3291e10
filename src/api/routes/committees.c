/* SPDX-License-Identifier: Apache-2.0 */
/* committees.c: the epochs in which stakes or consensus keys have changed. A client then needs the
 * certificates of those alone. */
#include "api/request.h"
#include "ledger/epochs/eras.h"
#include "ledger/epochs/validators.h"
#include "ledger/governance/seats.h"

enum { EPOCHS_PER_PAGE = 8192 };

struct page {
    const struct cr_genesis *genesis;
    const struct cr_state *state;
    uint64_t after, through;
    struct cr_authors
        renewed[EPOCHS_PER_PAGE]; /* seats with a new key or name, from after + 1 on */
};

static bool is_same_signer(const struct cr_profile *a, const struct cr_profile *b)
{
    return strcmp(a->name, b->name) == 0 &&
           memcmp(a->consensus_key, b->consensus_key, CR_MLDSA65_KEY_BYTES) == 0;
}

static void mark_renewals(struct page *page, uint32_t seat)
{
    struct cr_seat later, earlier;
    if (!cr_seats_find(page->genesis, page->state, page->after + EPOCHS_PER_PAGE, seat, &later))
        return;
    for (; later.since_epoch > page->after; later = earlier) {
        if (!cr_seats_find(page->genesis, page->state, later.since_epoch - 1, seat, &earlier))
            return;
        if (!is_same_signer(&earlier.profile, &later.profile))
            cr_authors_add(&page->renewed[later.since_epoch - page->after - 1], seat);
    }
}

static bool has_changed(const struct cr_entry_committee *before,
                        const struct cr_entry_committee *now, const struct cr_authors *renewed)
{
    for (uint32_t seat = 0; seat < now->count; seat++) {
        if (now->stake[seat] != (seat < before->count ? before->stake[seat] : 0)) return true;
        if (now->stake[seat] > 0 && cr_authors_has(renewed, seat)) return true;
    }
    return false;
}

/* A page ends with its era. */
static json_t *list_changes(struct page *page, uint64_t running)
{
    struct cr_entry_committee before, now;
    json_t *list = json_array();
    if (!cr_validators_stakes(page->genesis, page->state, page->after, &before)) return list;
    for (uint32_t seat = 0; seat < CR_VALIDATORS_MAX; seat++)
        mark_renewals(page, seat);
    for (uint64_t i = 0; i < EPOCHS_PER_PAGE && page->through < running; i++, before = now) {
        const uint64_t epoch = page->through + 1;
        if (cr_eras_next_epoch(page->state, page->through, running) != epoch ||
            !cr_validators_stakes(page->genesis, page->state, epoch, &now))
            break;
        if (has_changed(&before, &now, &page->renewed[i]))
            json_array_append_new(list, cr_json_number(epoch));
        page->through = epoch;
    }
    return list;
}

enum cr_served cr_serve_committees(struct cr_request *request)
{
    struct cr_param after = {.name = "after"};
    struct page page = {.genesis = request->api->config.backend.genesis, .after = CR_GENESIS_EPOCH};
    struct cr_ledger_head head;
    if (!cr_request_params(request, &after, 1) ||
        (after.text && !cr_param_number(after.text, after.count, INT64_MAX, &page.after)) ||
        page.after < CR_GENESIS_EPOCH)
        return cr_answer_malformed(request, "the only parameter is 'after', an epoch");
    if (!cr_read_begin(request)) return CR_NOT_SERVED;
    page.state = cr_state_reader_state(request->reader);
    page.through = page.after;
    json_t *list = cr_state_reader_head(request->reader, &head)
                       ? list_changes(&page, head.epoch.number)
                       : json_array();
    if (!cr_read_end(request)) {
        json_decref(list);
        return CR_NOT_SERVED;
    }
    return cr_answer_json(
        request, CR_HTTP_OK,
        json_pack("{s:o, s:o}", "changes", list, "through", cr_json_number(page.through)));
}
