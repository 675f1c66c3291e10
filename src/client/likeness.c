/* SPDX-License-Identifier: Apache-2.0 */
#include "client/likeness.h"

#include <stdlib.h>
#include <string.h>

#include "client/answers.h"
#include "client/older.h"
#include "client/routes.h"

enum {
    DEPTH_MAX = 5, /* below it, all members must be equal */
    CLOCKS_APART_MS_MAX = 2000,
    ESTIMATES_APART_MS_MAX = 60 * 1000,
};

struct comparison {
    const char *own;
    bool is_exact;
    bool has_pruned_more;  /* the history of the first node begins later */
    uint64_t first_commit; /* the first list ends here, because its history does; 0: it does not */
};

static bool is_among(const char *name, const char *names)
{
    const size_t count = strlen(name);
    for (const char *at = names; *at; at += strspn(at, " ")) {
        const size_t length = strcspn(at, " ");
        if (length == count && memcmp(at, name, count) == 0) return true;
        at += length;
    }
    return false;
}

static bool is_word(const json_t *object, const char *name, const char *word)
{
    return strcmp(cr_client_text(object, name), word) == 0;
}

static uint64_t commit_of(const json_t *item)
{
    return cr_max(cr_client_number(item, "commit_index"), cr_client_number(item, "version"));
}

static bool are_close(const json_t *a, const json_t *b, const char *name)
{
    const uint64_t ours = cr_client_number(a, name), theirs = cr_client_number(b, name);
    return cr_min(ours, theirs) > 0 &&
           cr_max(ours, theirs) - cr_min(ours, theirs) <= ESTIMATES_APART_MS_MAX;
}

/* Whether `part` may differ from a fuller answer in this member. */
static bool is_excused(const struct comparison *c, const json_t *part, const json_t *whole,
                       const char *name)
{
    if (is_among(name, c->own)) return true;
    if (c->is_exact) return false;
    if (is_among(name, cr_unsure_members)) return true;
    if (is_among(name, cr_estimated_members)) return are_close(part, whole, name);
    if (strcmp(name, "first_commit") == 0) return c->has_pruned_more;
    if (json_object_get(part, name))
        return strcmp(name, "trace") == 0 ? is_word(part, name, "unavailable")
                                          : is_among(name, "pruned unconfirmed");
    if (is_among(name, "value owner")) return json_is_true(json_object_get(part, "pruned"));
    return strcmp(name, "next") == 0 ? c->first_commit > 0 : is_among(name, cr_prunable_members);
}

static bool is_within(const struct comparison *c, json_t *part, json_t *whole, uint32_t depth)
{
    const char *name;
    json_t *value;
    if (depth <= DEPTH_MAX && json_is_array(part) && json_is_array(whole)) {
        const size_t count = json_array_size(part);
        for (size_t i = 0; i < count; i++)
            if (!is_within(c, json_array_get(part, i), json_array_get(whole, i), depth + 1))
                return false;
        return count == json_array_size(whole) ||
               (depth == 1 && commit_of(json_array_get(whole, count)) < c->first_commit);
    }
    if (depth > DEPTH_MAX || !json_is_object(part) || !json_is_object(whole))
        return json_equal(part, whole);
    json_object_foreach(part, name, value)
    {
        if (!is_within(c, value, json_object_get(whole, name), depth + 1) &&
            !is_excused(c, part, whole, name))
            return false;
    }
    json_object_foreach(whole, name, value)
    {
        if (!json_object_get(part, name) && !is_excused(c, part, whole, name)) return false;
    }
    return true;
}

/* Whether the node with this problem cannot know what the other one says. */
static bool cannot_know(const json_t *problem, const json_t *other)
{
    const char *label = json_object_get(problem, "type") ? cr_client_result(problem) : "";
    if (is_among(label, "pruned not-indexed")) return true;
    if (strcmp(label, "unknown-transaction") != 0) return false;
    if (is_word(other, "state", "expired")) return true; /* perhaps before any commit */
    if (json_object_get(problem, "first_commit"))
        return commit_of(other) < cr_client_number(problem, "first_commit");
    return cr_older_has_pruned(problem);
}

/* An object is no bound of a page: the `next` of the protocol or the settings is their content. */
static const json_t *bound_of(const json_t *answer, const char *name)
{
    const json_t *member = json_object_get(answer, name);
    return json_is_object(member) ? NULL : member;
}

static bool differ_in(const json_t *a, const json_t *b, const char *name)
{
    const json_t *ours = bound_of(a, name), *theirs = bound_of(b, name);
    return ours != theirs && !json_equal(ours, theirs);
}

/* Nodes keep different histories, and a busy one ends its page early. */
static bool cover_the_same(const json_t *a, const json_t *b)
{
    return !differ_in(a, b, "first_commit") && !differ_in(a, b, "next") &&
           !differ_in(a, b, "next_position");
}

enum cr_likeness cr_likeness_of(json_t *a, json_t *b, const char *own)
{
    const uint64_t first_commit = cr_client_number(a, "first_commit");
    const bool has_pruned_more = first_commit > cr_client_number(b, "first_commit");
    const bool is_cut = (json_object_get(a, "versions") || json_object_get(a, "transactions")) &&
                        !json_object_get(a, "next") && has_pruned_more;
    const struct comparison exact = {.own = own, .is_exact = true};
    const struct comparison loose = {
        .own = own, .has_pruned_more = has_pruned_more, .first_commit = is_cut ? first_commit : 0};
    if (is_within(&exact, a, b, 0)) return CR_SAME;
    if (is_within(&loose, a, b, 0)) return CR_PART;
    if (json_object_get(a, "type") || json_object_get(b, "type"))
        return cannot_know(a, b) || cannot_know(b, a) ? CR_APART : CR_CONTRARY;
    return cover_the_same(a, b) ? CR_CONTRARY : CR_APART;
}

/* A copy whose output ends before the clock. NULL: it has none, or memory is short. */
static json_t *without_clock(json_t *answer, uint64_t *clock_ms)
{
    const char *output = cr_client_text(answer, "output"), *colon = strrchr(output, ':');
    const size_t count = json_string_length(json_object_get(answer, "output"));
    char *end;
    if (colon == NULL || colon[1] < '1' || colon[1] > '9') return NULL;
    *clock_ms = strtoull(colon + 1, &end, 10);
    if (*end != '}' || end + 1 != output + count) return NULL;
    json_t *copy = json_copy(answer);
    if (json_object_set_new(copy, "output", json_stringn(output, (size_t)(colon - output))) == 0)
        return copy;
    json_decref(copy);
    return NULL;
}

enum cr_likeness cr_likeness_of_clocked(json_t *a, json_t *b, const char *own)
{
    uint64_t our_ms = 0, their_ms = 0;
    json_t *ours = without_clock(a, &our_ms), *theirs = without_clock(b, &their_ms);
    const enum cr_likeness likeness =
        ours && theirs ? cr_likeness_of(ours, theirs, own) : cr_likeness_of(a, b, own);
    json_decref(ours);
    json_decref(theirs);
    const uint64_t apart_ms = cr_max(our_ms, their_ms) - cr_min(our_ms, their_ms);
    return likeness >= CR_PART && apart_ms > CLOCKS_APART_MS_MAX ? CR_APART : likeness;
}

/* A height that is too low lets a transaction expire. With one that is too high the nodes refuse
 * it, and a liar can submit it later, when the caller has paid again. */
enum cr_likeness cr_likeness_of_terms(const json_t *a, const json_t *b)
{
    struct cr_client_chain ours, theirs;
    if (!cr_client_chain_read(a, &ours) || !cr_client_chain_read(b, &theirs) ||
        !cr_hash_equal(&ours.genesis_id, &theirs.genesis_id) ||
        ours.tx_ttl_max != theirs.tx_ttl_max || ours.era != theirs.era)
        return CR_CONTRARY;
    if (theirs.commit_index < ours.commit_index) return CR_APART;
    const uint64_t half_life = cr_client_fit_ttl(&ours, CR_TTL_PRESET) / 2;
    return theirs.commit_index - ours.commit_index <= half_life ? CR_SAME : CR_PART;
}

static void set(struct cr_authors *voices, uint32_t voice, bool is_member)
{
    (is_member ? cr_authors_add : cr_authors_remove)(voices, voice);
}

static void note(struct cr_voice *voice, uint32_t other, enum cr_likeness forth,
                 enum cr_likeness back)
{
    set(&voice->same, other, forth == CR_SAME);
    set(&voice->including, other, forth >= CR_PART);
    set(&voice->contrary, other, forth == CR_CONTRARY && back == CR_CONTRARY);
}

void cr_likeness_note(struct cr_poll *poll, uint32_t a, uint32_t b, enum cr_likeness forth,
                      enum cr_likeness back)
{
    note(&poll->voices[a], b, forth, back);
    note(&poll->voices[b], a, back, forth);
}
