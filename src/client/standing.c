/* SPDX-License-Identifier: Apache-2.0 */
/* standing.c: what the word of a node counts for, by its health, its stake and its chain. */
#include <string.h>

#include "client/pool.h"

bool cr_pool_note(struct cr_pool_node *node, enum cr_standing_event event)
{
    return cr_standing_note(&node->standing, event, node->pool->loop.now_us);
}

bool cr_pool_is_avoided(const struct cr_pool_node *node)
{
    return cr_standing_is_avoided(&node->standing, node->pool->loop.now_us);
}

void cr_pool_demote(struct cr_pool_node *node, bool is_overruled)
{
    const struct cr_pool *pool = node->pool;
    node->overruled += is_overruled;
    if (!cr_pool_note(node, is_overruled ? CR_STANDING_OVERRULED : CR_STANDING_OUTVOTED)) return;
    if (pool->on_overruled) pool->on_overruled(node->url.origin);
    char line[CR_URL_BYTES_MAX + 64];
    (void)snprintf(line, sizeof line, "%s is overruled by the other nodes", node->url.origin);
    if (pool->log) pool->log(pool->log_user, CR_CLIENT_LOG_WARNING, line);
}

bool cr_pool_is_ready(const struct cr_pool_node *node)
{
    return node->is_ready && !node->standing.is_down && !node->standing.is_suspected &&
           node->level < CR_LEVEL_READ_ONLY;
}

uint32_t cr_pool_count(const struct cr_pool *pool)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < pool->nodes_end; i++)
        count += pool->nodes[i] != NULL;
    return count;
}

static uint64_t stake_of(const struct cr_pool *pool, const struct cr_authors *seats)
{
    const struct cr_credentials *known = &pool->credentials;
    uint64_t stake = 0;
    if (!known->seats) return cr_authors_count(seats);
    for (uint32_t seat = 0; seat < known->seats_count; seat++)
        if (cr_authors_has(seats, seat)) stake += known->seats[seat].stake;
    return stake;
}

static uint64_t total_stake_of(const struct cr_pool *pool)
{
    /* Agreement takes two nodes at least. */
    return pool->credentials.seats ? pool->credentials.stake_total : cr_max(cr_pool_count(pool), 3);
}

struct cr_poll cr_pool_poll(const struct cr_pool *pool)
{
    const uint64_t total = pool->options.agree ? total_stake_of(pool) : cr_pool_count(pool);
    struct cr_poll poll = {.needed = total / 3 + 1, .round = 1, .count = pool->nodes_end};
    if (pool->context == CR_CONTEXT_WIDE) poll.rigour = CR_RIGOUR_STRICT;
    if (pool->context == CR_CONTEXT_NONE && pool->options.agree) poll.rigour = CR_RIGOUR_AGREE;
    return poll;
}

uint64_t cr_pool_weigh(const struct cr_pool *pool, uint32_t seat, struct cr_authors *counted)
{
    const struct cr_credentials *known = &pool->credentials;
    if (!pool->options.agree || !known->seats) return 1;
    if (seat >= known->seats_count || cr_authors_has(counted, seat)) return 0;
    cr_authors_add(counted, seat);
    return known->seats[seat].stake;
}

uint64_t cr_pool_guess_weight(const struct cr_pool_node *node)
{
    const struct cr_credentials *known = &node->pool->credentials;
    if (node->pool->options.agree && known->seats && node->named_seat == CR_NO_SEAT)
        return known->stake_total / known->seats_count;
    return cr_pool_weigh(node->pool, node->named_seat, &(struct cr_authors){0});
}

bool cr_pool_suffices(const struct cr_pool *pool, bool for_now)
{
    const struct cr_credentials *known = &pool->credentials;
    struct cr_authors seats = {0};
    uint64_t unnamed = 0, largest = 0;
    for (uint32_t seat = 0; seat < known->seats_count; seat++)
        largest = cr_max(largest, known->seats[seat].stake);
    for (uint32_t i = 0; i < pool->nodes_end; i++) {
        const struct cr_pool_node *node = pool->nodes[i];
        if (!node || (for_now && !cr_pool_is_ready(node))) continue;
        if (!pool->options.agree || pool->context == CR_CONTEXT_NARROW) return true;
        if (pool->tracker && !for_now) return true; /* the stakes may change */
        const uint32_t seat = for_now ? node->probed_seat : node->named_seat;
        if (seat != CR_NO_SEAT)
            cr_authors_add(&seats, seat);
        else if (!for_now)
            unnamed += largest;
        if (unnamed + stake_of(pool, &seats) > total_stake_of(pool) / 3) return true;
    }
    return false;
}

static uint32_t count_chain(const struct cr_pool *pool, const char *chain)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < pool->nodes_end; i++)
        count += pool->nodes[i] && chain[0] && strcmp(pool->nodes[i]->chain, chain) == 0;
    return count;
}

bool cr_pool_is_of_another_chain(const struct cr_pool_node *node)
{
    return cr_pool_is_another_chain(node->pool, node->chain);
}

bool cr_pool_is_another_chain(const struct cr_pool *pool, const char *chain)
{
    if (!chain[0]) return false;
    if (pool->credentials.chain[0]) return strcmp(chain, pool->credentials.chain) != 0;
    const uint32_t own = cr_max32(count_chain(pool, chain), cr_pool_count(pool) / 3);
    for (uint32_t i = 0; i < pool->nodes_end && 2 * own < pool->nodes_end; i++)
        if (pool->nodes[i] && count_chain(pool, pool->nodes[i]->chain) > own) return true;
    return false;
}

bool cr_pool_has_confirmed_chain(const struct cr_pool_node *node)
{
    const struct cr_pool *pool = node->pool;
    if (pool->credentials.chain[0] || !node->chain[0] || cr_pool_count(pool) < 3 ||
        count_chain(pool, node->chain) > cr_pool_count(pool) / 3)
        return true;
    /* If all others have failed, it must not cost each request their timeouts. */
    for (uint32_t i = 0; i < pool->nodes_end; i++) {
        const struct cr_pool_node *other = pool->nodes[i];
        if (other && other != node && !other->standing.is_down && !other->standing.is_suspected)
            return false;
    }
    return true;
}
