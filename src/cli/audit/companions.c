/* SPDX-License-Identifier: Apache-2.0 */
/* companions.c: the receipts that are saved beside another one (docs/spec/receipts.md). */
#include <inttypes.h>
#include <unistd.h>

#include "cli/audit/receipts.h"
#include "os/clock.h"

enum { DATING_WAIT_US = 60 * 1000 * 1000, POLL_US = 200 * 1000 };

static struct {
    struct cr_receipt_order order;
    char path[CR_PATH_BYTES_MAX + 8];
} the;

static void begin_order(const struct cr_receipt_order *first, const char *ending)
{
    (void)snprintf(the.path, sizeof the.path, "%s%s", first->path, ending);
    memset(&the.order, 0, sizeof the.order);
    the.order.path = the.path;
    the.order.trust = first->trust;
}

/* The newest version that is not a GIVE. If the nodes agree on none, a single archive may have
 * it. */
static bool find_put(struct cr_urls *urls, const struct cr_receipt_order *order, struct cr_hash *id)
{
    char path[3 * CR_STATE_KEY_BYTES_MAX + 32] = "/v1/history/";
    bool is_found = false;
    cr_record_key_add(order->key, path, sizeof path);
    for (uint32_t turn = cr_client_compares(urls->client) ? 0 : 1; turn <= urls->count && !is_found;
         turn++) {
        struct cr_read history;
        const struct cr_question *question = turn == 0 ? CR_GET(path) : CR_GET_FROM(turn - 1, path);
        const bool is_read = cr_cli_read(urls, question, &history) == CR_FOUND;
        const json_t *versions = is_read ? json_object_get(history.json, "versions") : NULL;
        for (size_t i = 0; i < json_array_size(versions) && !is_found; i++) {
            const json_t *version = json_array_get(versions, i);
            is_found =
                cr_client_number(version, "version") <= order->receipt.record.version &&
                !json_object_get(version, "given") &&
                cr_json_read_hex(json_object_get(version, "transaction"), id->bytes, sizeof *id);
        }
        cr_read_free(&history);
    }
    return is_found;
}

void cr_cli_receipt_add_put(struct cr_urls *urls, struct cr_receipt_order *order)
{
    struct cr_hash id;
    if (!order->receipt.has_record || order->path == NULL) return;
    begin_order(order, CR_PUT_ENDING);
    the.order.id = &id;
    the.order.puts = &order->receipt;
    the.order.is_optional = true;
    if (find_put(urls, order, &id) && cr_cli_receipt_fetch(urls, &the.order) == CR_EXIT_OK &&
        cr_receipt_puts(&the.order.receipt, &order->receipt, NULL)) {
        CR_ASSERT(cr_receipt_add(&order->receipt, &the.order.receipt));
        return;
    }
    (void)cr_cli_fail(
        CR_EXIT_OK,
        "warning: no node says who has written the record, so the receipt does not prove the "
        "writer; for that proof, ask a node with the whole history");
}

/* Any receipt of a later state will do, so it asks for a record that need not exist. */
static int add_date(struct cr_urls *urls, struct cr_receipt_order *order)
{
    static const struct cr_record_key key = {.bytes = "creto/date", .count = 10};
    const uint64_t until_us = cr_now_us() + DATING_WAIT_US;
    begin_order(order, CR_DATE_ENDING);
    the.order.key = &key;
    the.order.commit_least = cr_receipt_dating_commit(&order->receipt);
    for (;; (void)usleep(POLL_US)) {
        the.order.is_optional = cr_now_us() < until_us;
        const int code = cr_cli_receipt_fetch(urls, &the.order);
        if (code == CR_EXIT_OK) break;
        if (!the.order.is_optional || the.order.is_found) return code;
    }
    CR_ASSERT(cr_receipt_add(&order->receipt, &the.order.receipt));
    return CR_EXIT_OK;
}

/* The receipt itself goes last, so that an interrupted command can be repeated. */
int cr_cli_receipt_set_aside(const struct cr_receipt_order *order, const struct cr_hash *id,
                             uint64_t era)
{
    static const char *const endings[] = {CR_DATE_ENDING, ".tx", ""};
    struct cr_receipt *old = &the.order.receipt;
    char to[CR_PATH_BYTES_MAX + 40];
    if (cr_cli_receipt_load(order->path, NULL, old) != CR_EXIT_OK || old->kind != CR_TREE_OF_LOG ||
        !cr_hash_equal(&old->leaf.id, id))
        return CR_EXIT_OK;
    for (size_t i = 0; i < CR_COUNT_OF(endings); i++) {
        (void)snprintf(the.path, sizeof the.path, "%s%s", order->path, endings[i]);
        (void)snprintf(to, sizeof to, "%s.before-%" PRIu64 "%s", order->path, era, endings[i]);
        if (access(the.path, F_OK) != 0) continue;
        const int code = cr_cli_check_free(to, "");
        if (code != CR_EXIT_OK) return code;
        if (rename(the.path, to) != 0) return cr_cli_check_written(to, CR_ERR_IO);
    }
    return cr_cli_fail(CR_EXIT_OK, "the receipt from before the recovery is now %s", to);
}

static void remove_beside(const struct cr_receipt_order *order, const char *ending)
{
    (void)snprintf(the.path, sizeof the.path, "%s%s", order->path, ending);
    (void)unlink(the.path); /* if it stays, the next run names it */
}

void cr_cli_receipt_remove(struct cr_receipt_order *order)
{
    if (order->has_saved_date) remove_beside(order, CR_DATE_ENDING);
    if (order->is_saved && order->is_large) remove_beside(order, ".tx");
    if (order->is_saved) remove_beside(order, "");
    order->is_saved = order->has_saved_date = false;
}

int cr_cli_receipt_fetch_dated(struct cr_urls *urls, struct cr_receipt_order *order)
{
    int code = cr_cli_receipt_fetch(urls, order);
    order->is_saved = code == CR_EXIT_OK && order->path != NULL;
    if (code != CR_EXIT_OK || !order->is_dated) return code;
    code = add_date(urls, order);
    order->has_saved_date = code == CR_EXIT_OK;
    return code;
}
