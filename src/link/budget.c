/* SPDX-License-Identifier: Apache-2.0 */
/* budget.c: limits the fees for wishes. A wish costs its sender less than the import costs the
 * relayer, which must keep its money for changes, advances and freezes. */
#include <inttypes.h>

#include "link/relay_internal.h"
#include "os/clock.h"
#include "os/report.h"

#define DAY_US (UINT64_C(24) * 60 * 60 * 1000 * 1000)

enum { PARTS_OF_BALANCE = 100, REPEAT_US = 60 * 1000 * 1000 };

static uint64_t spent_today(const struct cr_relay *relay)
{
    return cr_now_us() < relay->budget.day_end_us ? relay->budget.spent : 0;
}

void cr_relay_note_fee(struct cr_relay *relay, uint64_t fee)
{
    const uint64_t spent = spent_today(relay);
    if (!relay->budget.is_charged) return;
    if (spent == 0) relay->budget.day_end_us = cr_now_us() + DAY_US;
    relay->budget.spent = spent + cr_min(fee, UINT64_MAX - spent);
}

static bool read_default_budget(struct cr_relay *relay, uint64_t *out)
{
    char path[sizeof "/v1/accounts/" + 2 * sizeof(struct cr_hash)];
    struct cr_read read;
    (void)snprintf(path, sizeof path, "/v1/accounts/%s", relay->account);
    if (cr_read(relay->link->home, CR_GET(path), &read) != CR_FOUND)
        return cr_link_fail_read(relay->link, &read);
    *out = cr_client_number(read.json, "balance") / PARTS_OF_BALANCE;
    cr_read_free(&read);
    return true;
}

static void drop_wishes(struct cr_relay *relay)
{
    const char *hex;
    json_t *need;
    void *next;
    json_object_foreach_safe(relay->changed, next, hex, need)
    {
        const struct cr_record_key key = cr_relay_key_of(hex);
        if (cr_relay_need_of(need).is_wish) cr_relay_forget_change(relay, &key);
    }
    CR_ASSERT(relay->wishes_count == 0);
}

static bool has_budget(struct cr_relay *relay)
{
    const uint64_t spent = spent_today(relay);
    uint64_t budget = relay->budget.given;
    if (relay->wishes_count == 0 || spent == 0) return true;
    if (budget == 0 && !read_default_budget(relay, &budget)) return false;
    if (spent < budget) return true;
    drop_wishes(relay);
    return cr_link_fail(relay->link,
                        "requests of users are dropped, because they have cost %" PRIu64
                        " within a day; give the relayer %sa higher --request-budget",
                        spent, relay->budget.given == 0 ? "more money, or " : "");
}

/* It is no failure of the import, or wishes could keep a comparison from ending. */
bool cr_relay_admit_wishes(struct cr_relay *relay)
{
    char quoted[CR_WHY_BYTES + 64];
    if (has_budget(relay)) return true;
    if (cr_now_us() < relay->budget.report_us) return false;
    relay->budget.report_us = cr_now_us() + REPEAT_US;
    cr_report(CR_LOG_LEVEL_WARN, "link", "requests-unserved", "text=%s",
              cr_report_quote(relay->link->why, quoted, sizeof quoted));
    return false;
}
