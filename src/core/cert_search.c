/* SPDX-License-Identifier: Apache-2.0 */
#include "core/cert_search.h"

enum { FIRST_EPOCH = 1 }; /* begins with the genesis, and has no certificate */

/* The state is read only where a certificate is missing. */
static uint64_t epoch_after(const struct cr_cert_search *s, uint64_t epoch)
{
    return s->has(s->context, epoch + 1) ? epoch + 1 : s->next(s->context, epoch);
}

/* The first missing epoch after `epoch`; 0: there is none up to `end`. */
static uint64_t find_missing(const struct cr_cert_search *s, uint64_t epoch, uint64_t end)
{
    while (epoch < end) {
        epoch = epoch_after(s, epoch);
        if (!s->has(s->context, epoch)) return epoch;
    }
    return 0;
}

/* Returns the last epoch before the first missing one that is above `given_up`. */
static uint64_t skip_present(const struct cr_cert_search *s, uint64_t epoch, uint64_t given_up,
                             uint64_t running)
{
    epoch = cr_max(epoch, FIRST_EPOCH);
    while (epoch < running) {
        const uint64_t next = epoch_after(s, epoch);
        if (next > given_up && !s->has(s->context, next)) break;
        epoch = next;
    }
    return epoch;
}

static void end_pass(struct cr_cert_pass *pass)
{
    pass->asked = 0;
    pass->ended[1] = pass->ended[0];
    pass->ended[0] = pass->end;
}

/* A pass ends at the epoch that was running when it began. A new epoch has no certificate at
 * first, so with short epochs it would otherwise never end. */
struct cr_cert_batch cr_cert_search_next(struct cr_cert_search *s, uint32_t peer, uint64_t running,
                                         uint32_t count_max)
{
    struct cr_cert_pass *pass = &s->passes[peer];
    s->whole = skip_present(s, s->whole, 0, running);
    uint64_t first =
        pass->asked > 0 ? find_missing(s, cr_max(pass->asked, s->whole), pass->end) : 0;
    if (first == 0) {
        if (pass->asked > 0) end_pass(pass);
        pass->end = running;
        first = find_missing(s, s->whole, running);
    }
    if (first == 0) return (struct cr_cert_batch){0};
    uint64_t last = first;
    while (last - first + 1 < count_max && last < pass->end &&
           s->next(s->context, last) == last + 1 && !s->has(s->context, last + 1))
        last++;
    const struct cr_cert_batch batch = {first, (uint32_t)(last - first + 1)};
    pass->asked = last;
    pass->asked_max = cr_max(pass->asked_max, last);
    pass->owed =
        (uint32_t)cr_min(pass->owed, count_max) + batch.count; /* one batch may come late */
    return batch;
}

bool cr_cert_search_take(struct cr_cert_search *s, uint32_t peer, uint64_t epoch)
{
    struct cr_cert_pass *pass = &s->passes[peer];
    if (pass->owed == 0 || epoch > pass->asked_max) return false;
    pass->owed--;
    return true;
}

bool cr_cert_search_goes_on(const struct cr_cert_search *s, uint32_t peer, uint64_t epoch)
{
    const struct cr_cert_pass *pass = &s->passes[peer];
    return epoch == pass->asked && find_missing(s, epoch, pass->end) > 0;
}

/* A request or its answer can be lost, so an epoch is given up only after two passes. */
bool cr_cert_search_is_behind(struct cr_cert_search *s, const struct cr_authors *members,
                              uint64_t running)
{
    uint64_t given_up = UINT64_MAX;
    for (uint32_t peer = cr_authors_next(members, 0); peer < CR_VALIDATORS_MAX;
         peer = cr_authors_next(members, peer + 1))
        given_up = cr_min(given_up, s->passes[peer].ended[1]);
    s->settled = skip_present(s, s->settled, given_up, running);
    return s->settled < running && epoch_after(s, s->settled) + 1 < running;
}
