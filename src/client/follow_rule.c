/* SPDX-License-Identifier: Apache-2.0 */
#include "client/follow_rule.h"

#include <string.h>

#include "client/answers.h"
#include "client/rule.h"

struct cr_place cr_follow_place_of(const json_t *event)
{
    const char *text = cr_client_text(event, "id");
    struct cr_event_id id = {0};
    (void)cr_event_id_read(text, strlen(text), &id);
    return id.place;
}

/* ---- sets of nodes ---- */

static struct cr_authors being(const struct cr_follow_survey *s, enum cr_source_state state)
{
    struct cr_authors nodes = {0};
    CR_FOR_EACH_VOICE (i, &s->nodes)
        if (s->sources[i].state == state) cr_authors_add(&nodes, i);
    return nodes;
}

static struct cr_authors current_of(const struct cr_follow_survey *s)
{
    struct cr_authors nodes = being(s, CR_SOURCE_PAGE);
    CR_FOR_EACH_VOICE (i, &s->nodes)
        if (s->sources[i].is_stale) cr_authors_remove(&nodes, i);
    return nodes;
}

/* The current nodes with a page, or else the stale ones. */
static struct cr_authors best_of(const struct cr_follow_survey *s)
{
    const struct cr_authors current = current_of(s);
    return cr_authors_is_empty(&current) ? being(s, CR_SOURCE_PAGE) : current;
}

static bool are_enough(const struct cr_follow_survey *s, struct cr_authors nodes)
{
    struct cr_authors seats = {0};
    uint64_t weight = 0;
    CR_FOR_EACH_VOICE (i, &nodes) {
        const uint32_t seat = s->sources[i].seat;
        if (seat < CR_VALIDATORS_MAX && cr_authors_has(&seats, seat)) continue;
        if (seat < CR_VALIDATORS_MAX) cr_authors_add(&seats, seat);
        weight += s->sources[i].weight;
    }
    return weight >= s->needed;
}

/* ---- pages ---- */

static bool has_events(const struct cr_follow_source *source)
{
    return json_array_size(source->events) > 0;
}

static struct cr_place first_place_of(const struct cr_follow_source *source)
{
    return cr_follow_place_of(json_array_get(source->events, 0));
}

/* Whether both have the same event at this index, or both have none. */
static bool agree_at(const struct cr_follow_source *a, const struct cr_follow_source *b,
                     size_t index)
{
    const json_t *ours = json_array_get(a->events, index);
    const json_t *theirs = json_array_get(b->events, index);
    return a->next.era == b->next.era && (ours == theirs || json_equal(ours, theirs));
}

static struct cr_authors agreeing(const struct cr_follow_survey *s, struct cr_authors among,
                                  uint32_t node, size_t index)
{
    CR_FOR_EACH_VOICE (i, &among)
        if (!agree_at(&s->sources[i], &s->sources[node], index)) cr_authors_remove(&among, i);
    return among;
}

/* Of nodes that are not empty: the one with the earliest event, or else with the earliest end. */
static uint32_t find_earliest(const struct cr_follow_survey *s, struct cr_authors nodes)
{
    uint32_t best = cr_authors_next(&nodes, 0);
    CR_FOR_EACH_VOICE (i, &nodes) {
        const struct cr_follow_source *a = &s->sources[i], *b = &s->sources[best];
        const bool is_earlier = has_events(a)
                                    ? cr_place_is_before(first_place_of(a), first_place_of(b))
                                    : cr_place_is_before(a->next.place, b->next.place);
        if (has_events(a) == has_events(b) ? is_earlier : has_events(a)) best = i;
    }
    return best;
}

static bool has_news(const struct cr_follow_survey *s, struct cr_authors nodes)
{
    return !cr_authors_is_empty(&nodes) && has_events(&s->sources[find_earliest(s, nodes)]);
}

/* The nodes that have yet to reach the earliest event of the others. */
static struct cr_authors find_behind(const struct cr_follow_survey *s, struct cr_authors nodes)
{
    struct cr_authors behind = {0};
    if (!has_news(s, nodes)) return behind;
    const struct cr_place first = first_place_of(&s->sources[find_earliest(s, nodes)]);
    CR_FOR_EACH_VOICE (i, &nodes)
        if (cr_place_is_before(s->sources[i].next.place, first)) cr_authors_add(&behind, i);
    return behind;
}

/* ---- what counts ---- */

static bool is_before(struct cr_event_id a, struct cr_event_id b)
{
    return a.era != b.era ? a.era < b.era : cr_place_is_before(a.place, b.place);
}

/* The latest present that enough nodes have reached, or else the earliest. Returns whether enough
 * have not passed it either: then it lies between those of honest nodes. */
static bool find_present(const struct cr_follow_survey *s, struct cr_authors nodes,
                         struct cr_follow_verdict *v)
{
    struct cr_authors left = nodes, reached = {0}, not_past = {0};
    while (!cr_authors_is_empty(&left) && !are_enough(s, reached)) {
        v->node = cr_authors_next(&left, 0);
        CR_FOR_EACH_VOICE (i, &left)
            if (is_before(s->sources[v->node].next, s->sources[i].next)) v->node = i;
        cr_authors_remove(&left, v->node);
        cr_authors_add(&reached, v->node);
    }
    CR_FOR_EACH_VOICE (i, &nodes)
        if (!is_before(s->sources[v->node].next, s->sources[i].next)) cr_authors_add(&not_past, i);
    v->nodes = nodes;
    v->is_confirmed = are_enough(s, nodes);
    return are_enough(s, not_past);
}

/* Looks for a page that enough nodes confirm: for its first events, or for having none. */
static bool find_confirmed(const struct cr_follow_survey *s, struct cr_authors among,
                           bool with_events, struct cr_follow_verdict *v)
{
    CR_FOR_EACH_VOICE (node, &among) {
        const size_t count = json_array_size(s->sources[node].events);
        struct cr_authors same = agreeing(s, among, node, 0);
        if ((count > 0) != with_events || !are_enough(s, same)) continue;
        v->node = node;
        v->nodes = same;
        v->is_confirmed = true;
        for (v->count = count > 0; v->count < count; v->count++) {
            same = agreeing(s, same, node, v->count);
            if (!are_enough(s, same)) break;
        }
        return true;
    }
    return false;
}

/* The earliest event counts, unless another node has yet to come that far. */
static void settle_for_less(const struct cr_follow_survey *s, struct cr_follow_verdict *v)
{
    const struct cr_authors best = best_of(s), behind = find_behind(s, best);
    v->node = find_earliest(s, best);
    cr_authors_add(&v->nodes, v->node);
    v->count = json_array_size(s->sources[v->node].events);
    if (cr_authors_count(&best) > 1) v->count = v->count > 0 && cr_authors_is_empty(&behind);
    CR_FOR_EACH_VOICE (i, &behind)
        v->is_ahead |= !s->sources[i].more;
}

/* ---- moving on ---- */

/* A node's word about absence counts only for that node. A stale one may be of an abandoned era. */
static void note_searched(const struct cr_follow_survey *s, struct cr_follow_verdict *v)
{
    CR_FOR_EACH_VOICE (i, &s->nodes) {
        const struct cr_follow_source *source = &s->sources[i];
        const bool is_quiet = source->state == CR_SOURCE_PAGE && !has_events(source);
        const bool counts = is_quiet && s->has_after && (s->after.has_era || !source->is_stale);
        v->searched[i] = counts ? source->next.place : source->searched;
    }
}

/* Honest nodes differ in an event that some of them have from only one peer. */
static bool is_marked(const struct cr_follow_source *source)
{
    const json_t *data = json_object_get(json_array_get(source->events, 0), "data");
    return json_object_get(data, "unconfirmed") != NULL;
}

static void compare_with_delivered(const struct cr_follow_survey *s, uint32_t node,
                                   struct cr_follow_verdict *v)
{
    const struct cr_follow_source *source = &s->sources[node], *from = &s->sources[v->node];
    size_t same = 0;
    while (same < v->count && agree_at(source, from, same))
        same++;
    if (same == v->count && same == json_array_size(source->events))
        v->searched[node] = source->next.place;
    const bool is_behind =
        !has_events(source) && cr_place_is_before(source->next.place, first_place_of(from));
    if (same > 0 || is_behind) return;
    v->searched[node] = (struct cr_place){0};
    if (is_marked(source) || is_marked(from)) return;
    if (v->is_confirmed && !source->is_stale) cr_authors_add(&v->overruled, node);
}

/* Moves past the delivered events, and on to where enough nodes, or all, have searched. */
static void deliver(const struct cr_follow_survey *s, struct cr_follow_verdict *v)
{
    const struct cr_follow_source *from = &s->sources[v->node];
    const struct cr_authors pages = being(s, CR_SOURCE_PAGE);
    struct cr_place place = s->has_after ? s->after.place : from->next.place;
    if (v->count > 0) place = cr_follow_place_of(json_array_get(from->events, v->count - 1));
    v->more = v->count > 0 && v->count < json_array_size(from->events);
    CR_FOR_EACH_VOICE (i, &pages) {
        v->more |= s->sources[i].more;
        if (v->count > 0) compare_with_delivered(s, i, v);
    }
    CR_FOR_EACH_VOICE (i, &s->nodes) {
        struct cr_authors beyond = {0};
        CR_FOR_EACH_VOICE (k, &s->nodes)
            if (!cr_place_is_before(v->searched[k], v->searched[i])) cr_authors_add(&beyond, k);
        const bool are_all = cr_authors_count(&beyond) == cr_authors_count(&s->nodes);
        if (cr_place_is_before(place, v->searched[i]) && (are_all || are_enough(s, beyond)))
            place = v->searched[i];
    }
    v->step = CR_FOLLOW_DELIVER;
    v->after = (struct cr_event_id){place, true, from->next.era};
}

/* ---- whom to ask ---- */

/* Whether the nodes that are asked could still confirm a page. */
static bool has_hope(const struct cr_follow_survey *s)
{
    const struct cr_authors current = current_of(s), asked = being(s, CR_SOURCE_ASKED);
    CR_FOR_EACH_VOICE (i, &current)
        if (are_enough(s, cr_authors_or(agreeing(s, current, i, 0), &asked))) return true;
    return are_enough(s, asked);
}

/* Nodes that have hung are the last resort, also before an event would count unconfirmed. */
static bool needs_avoided(const struct cr_follow_survey *s)
{
    const struct cr_authors current = current_of(s), asked = being(s, CR_SOURCE_ASKED);
    const struct cr_authors pages = being(s, CR_SOURCE_PAGE);
    struct cr_follow_verdict scratch;
    if (!cr_authors_is_empty(&asked)) return false;
    if (cr_authors_is_empty(&current)) return true;
    if (find_confirmed(s, pages, true, &scratch)) return false;
    return s->is_strict || (s->compares && has_news(s, pages));
}

static struct cr_authors find_candidates(const struct cr_follow_survey *s)
{
    const struct cr_authors unasked = being(s, CR_SOURCE_UNASKED), none = {0};
    struct cr_authors fresh = unasked, behind = find_behind(s, current_of(s));
    if (s->has_after && has_hope(s)) return none;
    CR_FOR_EACH_VOICE (i, &s->nodes) {
        if (s->sources[i].is_avoided) cr_authors_remove(&fresh, i);
        if (s->sources[i].is_repeated || s->sources[i].more) cr_authors_remove(&behind, i);
    }
    if (!cr_authors_is_empty(&fresh)) return fresh;
    if (!cr_authors_is_empty(&behind)) return behind;
    return needs_avoided(s) ? unasked : none;
}

/* Only the first nodes wait for news. A further one waits a moment for an event that it shall
 * confirm. */
static uint32_t seconds_to_wait(const struct cr_follow_survey *s)
{
    const struct cr_authors pages = being(s, CR_SOURCE_PAGE), current = current_of(s);
    const struct cr_authors recovered = being(s, CR_SOURCE_RECOVERED);
    if (has_news(s, pages)) return 1;
    if (!s->has_after || !cr_authors_is_empty(&current) || !cr_authors_is_empty(&recovered))
        return 0;
    return cr_authors_is_empty(&pages) ? s->wait_seconds : s->wait_seconds > 0;
}

/* ---- recoveries and refusals ---- */

static struct cr_authors reporting_like(const struct cr_follow_survey *s, uint32_t node)
{
    const struct cr_follow_source *ours = &s->sources[node];
    struct cr_authors same = being(s, ours->state);
    CR_FOR_EACH_VOICE (i, &same) {
        const bool is_same = ours->state == CR_SOURCE_RECOVERED
                                 ? s->sources[i].kept_commit == ours->kept_commit
                                 : strcmp(s->sources[i].problem, ours->problem) == 0;
        if (!is_same) cr_authors_remove(&same, i);
    }
    return same;
}

/* The caller undoes what follows the kept commit. So a commit that enough nodes name goes first,
 * and else the earliest. */
static struct cr_authors choose_recoveries(const struct cr_follow_survey *s)
{
    const struct cr_authors all = being(s, CR_SOURCE_RECOVERED);
    struct cr_authors best = {0};
    int64_t lowest = CR_KEPT_UNNAMED;
    CR_FOR_EACH_VOICE (i, &all) {
        const int64_t kept = s->sources[i].kept_commit;
        const struct cr_authors same = reporting_like(s, i);
        if (kept != CR_KEPT_UNNAMED && are_enough(s, same)) return same;
        if (kept <= lowest) best = same;
        if (kept <= lowest) lowest = kept;
    }
    return best;
}

static struct cr_authors choose_refusals(const struct cr_follow_survey *s)
{
    const struct cr_authors all = being(s, CR_SOURCE_REFUSED);
    CR_FOR_EACH_VOICE (i, &all)
        if (are_enough(s, reporting_like(s, i))) return reporting_like(s, i);
    return all;
}

/* ---- the verdict ---- */

/* A node that has missed the recovery still answers, as a stale one. */
static bool may_be_recovered(const struct cr_follow_survey *s)
{
    const struct cr_authors recovered = being(s, CR_SOURCE_RECOVERED), current = current_of(s);
    return !cr_authors_is_empty(&recovered) && cr_authors_is_empty(&current);
}

/* What counts when no further node will answer. */
static bool find_last_resort(const struct cr_follow_survey *s, struct cr_follow_verdict *v)
{
    const struct cr_authors pages = being(s, CR_SOURCE_PAGE);
    if (cr_authors_is_empty(&pages)) return false;
    if (!are_enough(s, pages) && (s->is_strict || may_be_recovered(s))) return false;
    if (!s->has_after) {
        (void)find_present(s, best_of(s), v);
        return true;
    }
    if (find_confirmed(s, pages, true, v) || find_confirmed(s, best_of(s), false, v)) return true;
    if (!s->is_strict) settle_for_less(s, v);
    return !s->is_strict;
}

static void end_round(const struct cr_follow_survey *s, struct cr_follow_verdict *v)
{
    const struct cr_authors refusing = being(s, CR_SOURCE_REFUSED);
    const bool believes_one = !s->is_strict && !s->compares;
    v->reports = choose_recoveries(s);
    if (are_enough(s, being(s, CR_SOURCE_RECOVERED)) || (believes_one && may_be_recovered(s))) {
        v->step = CR_FOLLOW_RECOVERED;
    } else if (find_last_resort(s, v)) {
        deliver(s, v);
    } else if (2 * cr_authors_count(&refusing) > cr_authors_count(&s->nodes) &&
               (!s->is_strict || are_enough(s, refusing))) {
        v->step = CR_FOLLOW_REFUSED;
        v->reports = choose_refusals(s);
    } else {
        v->step = CR_FOLLOW_UNSERVED;
    }
}

void cr_follow_judge(const struct cr_follow_survey *s, struct cr_follow_verdict *v)
{
    const struct cr_authors current = current_of(s), late = being(s, CR_SOURCE_LATE);
    const struct cr_authors awaited = cr_authors_or(being(s, CR_SOURCE_ASKED), &late);
    *v = (struct cr_follow_verdict){0};
    const bool is_found =
        s->has_after ? find_confirmed(s, current, true, v) || find_confirmed(s, current, false, v)
                     : find_present(s, current, v);
    if (!is_found) *v = (struct cr_follow_verdict){.nodes = find_candidates(s)};
    note_searched(s, v);
    if (is_found) {
        deliver(s, v);
    } else if (!cr_authors_is_empty(&v->nodes)) {
        v->step = CR_FOLLOW_ASK;
        v->wait_seconds = seconds_to_wait(s);
    } else if (!cr_authors_is_empty(&awaited)) {
        v->step = CR_FOLLOW_WAIT;
    } else {
        end_round(s, v);
    }
}
