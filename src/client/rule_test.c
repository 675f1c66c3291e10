/* SPDX-License-Identifier: Apache-2.0 */
/* Goal: liars with at most a third of the weight neither change nor block an answer.
 * Method: the vectors that all libraries share, and seeded polls of a value that changes with each
 * commit. */
#include "tests/vectors/vectors.h"

#include "base/prng.h"
#include "client/answers.h"
#include "client/likeness.h"

enum { VOICES_MAX = 10 };

static const char *const likenesses[] = {"contrary", "apart", "part", "same", NULL};

static unsigned index_of(const json_t *object, const char *name, const char *const *words,
                         unsigned preset)
{
    const char *word = vector_text(object, name);
    for (unsigned i = 0; word && words[i]; i++)
        if (strcmp(word, words[i]) == 0) return i;
    assert_null(word);
    return preset;
}

static uint64_t number_of(const json_t *object, const char *name, uint64_t preset)
{
    return json_object_get(object, name) ? cr_client_number(object, name) : preset;
}

static struct cr_height height_of(const json_t *object)
{
    return (struct cr_height){number_of(object, "era", 0), number_of(object, "commit", 0)};
}

static enum cr_likeness likeness_of_texts(const char *a, const char *b)
{
    if (strncmp(a, b, strlen(a)) == 0) return strcmp(a, b) == 0 ? CR_SAME : CR_PART;
    return a[0] == '?' || b[0] == '?' ? CR_APART : CR_CONTRARY;
}

static void read_voices(const json_t *list, struct cr_poll *poll)
{
    static const char *const states[] = {"unasked", "asked", "late", "heard", "out", NULL};
    static const char *const words[] = {"none", "answer", "stale", "doubt", NULL};
    poll->count = (uint32_t)json_array_size(list);
    for (uint32_t i = 0; i < poll->count; i++) {
        const json_t *voice = json_array_get(list, i);
        const char *text = vector_text(voice, "says");
        poll->voices[i] = (struct cr_voice){
            .state = index_of(voice, "state", states, text ? CR_VOICE_HEARD : CR_VOICE_UNASKED),
            .word = index_of(voice, "word", words, text ? CR_WORD_ANSWER : CR_WORD_NONE),
            .weight = number_of(voice, "weight", 1),
            .height = height_of(voice),
            .pinned = number_of(voice, "pinned", 0),
            .is_versioned = json_is_true(json_object_get(voice, "versioned")),
            .is_avoided = json_is_true(json_object_get(voice, "avoided"))};
        for (uint32_t k = 0; text && k <= i; k++) {
            const char *other = vector_text(json_array_get(list, k), "says");
            if (!other) continue;
            cr_likeness_note(poll, i, k, likeness_of_texts(text, other),
                             likeness_of_texts(other, text));
        }
    }
}

static bool is_set(const struct cr_authors *set, const json_t *list)
{
    for (size_t i = 0; i < json_array_size(list); i++)
        if (!cr_authors_has(set, (uint32_t)json_integer_value(json_array_get(list, i))))
            return false;
    return cr_authors_count(set) == json_array_size(list);
}

static void polls_have_the_shared_rulings(void **state)
{
    static const char *const rigours[] = {"lenient", "agree", "strict", NULL};
    static const char *const steps[] = {"wait",        "add",   "round",   "relax",  "accept",
                                        "unconfirmed", "doubt", "too-few", "differ", NULL};
    json_t *all = vectors_load("rule"), *polls = json_object_get(all, "polls");
    (void)state;
    assert_true(json_array_size(polls) > 0);
    for (size_t i = 0; i < json_array_size(polls); i++) {
        const json_t *vector = json_array_get(polls, i), *right = json_object_get(vector, "ruling");
        struct cr_voice voices[VOICES_MAX];
        struct cr_poll poll = {
            .rigour = index_of(vector, "rigour", rigours, 0),
            .needed = number_of(vector, "needed", 2),
            .quorum = number_of(vector, "quorum", 0),
            .floor = {number_of(vector, "floor_era", 0), number_of(vector, "floor", 0)},
            .is_fixed = json_is_true(json_object_get(vector, "fixed")),
            .round = (uint32_t)number_of(vector, "round", 1),
            .voices = voices};
        read_voices(json_object_get(vector, "voices"), &poll);
        const struct cr_ruling got = cr_rule_next(&poll);
        if (got.step != index_of(right, "step", steps, 0) ||
            got.chosen != number_of(right, "chosen", 0) || got.height.era != height_of(right).era ||
            got.height.commit != height_of(right).commit ||
            got.is_current != json_is_true(json_object_get(right, "current")) ||
            !is_set(&got.voices, json_object_get(right, "voices")) ||
            !is_set(&got.overruled, json_object_get(right, "overruled")))
            fail_msg("%s: got %s", vector_text(vector, "name"), steps[got.step]);
    }
    json_decref(all);
}

static void answers_have_the_shared_likenesses(void **state)
{
    json_t *all = vectors_load("rule"), *list = json_object_get(all, "likenesses");
    (void)state;
    assert_true(json_array_size(list) > 0);
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *vector = json_array_get(list, i);
        json_t *a = json_object_get(vector, "a"), *b = json_object_get(vector, "b");
        const char *own = cr_client_text(vector, "own");
        if (cr_likeness_of(a, b, own) != index_of(vector, "forth", likenesses, 0) ||
            cr_likeness_of(b, a, own) != index_of(vector, "back", likenesses, 0))
            fail_msg("%s", vector_text(vector, "name"));
    }
    json_decref(all);
}

/* ---- seeded polls. The true value after a commit is the index of that commit ---- */

enum { BEGIN = 100, LAG = 5, LIE = 7777 };

struct network {
    struct cr_prng prng;
    struct cr_poll poll;
    struct cr_voice voices[VOICES_MAX];
    struct cr_authors liars;
    uint64_t newest, values[VOICES_MAX];
    void (*hear)(struct network *n, uint32_t node, uint64_t at);
    uint64_t commits[VOICES_MAX], period; /* of hear_laggard */
};

static void make_network(struct network *n, uint64_t seed)
{
    uint64_t total = 0, hostile = 0;
    *n = (struct network){.prng = cr_prng_stream(seed, 0, 0), .newest = BEGIN};
    n->poll = (struct cr_poll){.rigour = seed % 3, .round = 1, .voices = n->voices};
    n->poll.count = 4 + (uint32_t)cr_prng_below(&n->prng, VOICES_MAX - 3);
    n->poll.floor.commit = BEGIN - cr_prng_below(&n->prng, LAG + 1);
    for (uint32_t i = 0; i < n->poll.count; i++)
        total += n->voices[i].weight = 1 + cr_prng_below(&n->prng, 1 + seed % 4);
    n->poll.needed = total / 3 + 1;
    for (uint32_t i = 0; i < n->poll.count && seed % 5 > 0; i++) {
        if (3 * (hostile + n->voices[i].weight) >= total) continue;
        hostile += n->voices[i].weight;
        cr_authors_add(&n->liars, i);
    }
}

static void compare_value(struct network *n, uint32_t node)
{
    for (uint32_t i = 0; i < n->poll.count; i++) {
        const enum cr_likeness likeness = n->values[i] == n->values[node] ? CR_SAME : CR_CONTRARY;
        if (n->voices[i].word != CR_WORD_NONE)
            cr_likeness_note(&n->poll, node, i, likeness, likeness);
    }
}

static void hear(struct network *n, uint32_t node, uint64_t at)
{
    struct cr_voice *voice = &n->voices[node];
    const bool lies = cr_authors_has(&n->liars, node);
    const uint64_t present = ++n->newest - cr_prng_below(&n->prng, LAG);
    const uint64_t claims[] = {at > 0 ? at : present, present, 0, 1, LIE};
    voice->state = lies && cr_prng_below(&n->prng, 8) == 0 ? CR_VOICE_LATE : CR_VOICE_HEARD;
    if (voice->state == CR_VOICE_LATE || (!lies && at > n->newest)) return;
    voice->word = lies ? 1 + (unsigned)cr_prng_below(&n->prng, 4) % 3 : CR_WORD_ANSWER;
    voice->height.commit = claims[lies ? cr_prng_below(&n->prng, CR_COUNT_OF(claims)) : 0];
    n->values[node] = claims[lies ? cr_prng_below(&n->prng, CR_COUNT_OF(claims)) : 0];
    if (at > 0 && voice->height.commit == at) voice->pinned = at;
    compare_value(n, node);
}

/* Answers arrive in any order. */
static struct cr_ruling run_poll(struct network *n)
{
    uint64_t at = 0;
    for (uint32_t steps = 0; steps < 10000; steps++) {
        const struct cr_ruling ruling = cr_rule_next(&n->poll);
        const uint32_t node = (uint32_t)cr_prng_below(&n->prng, n->poll.count);
        if (ruling.step >= CR_RULE_ACCEPT) return ruling;
        if (ruling.step == CR_RULE_WAIT && n->voices[node].state == CR_VOICE_ASKED)
            n->hear(n, node, at);
        if (ruling.step == CR_RULE_ADD && cr_authors_has(&ruling.voices, node))
            n->voices[node].state = CR_VOICE_ASKED;
        if (ruling.step == CR_RULE_RELAX) n->poll.quorum = 0;
        if (ruling.step != CR_RULE_ROUND) continue;
        n->poll.round++;
        at = ruling.height.commit;
        CR_FOR_EACH_VOICE (i, &ruling.voices)
            n->voices[i].state = CR_VOICE_ASKED;
    }
    return cr_rule_next(&n->poll);
}

static void liars_neither_change_nor_block_an_answer(void **state)
{
    (void)state;
    for (uint64_t seed = 0; seed < 10000; seed++) {
        struct network n;
        make_network(&n, seed);
        n.hear = hear;
        const struct cr_ruling ruling = run_poll(&n);
        const struct cr_authors framed = cr_authors_without(ruling.overruled, &n.liars);
        if (ruling.step != CR_RULE_ACCEPT || !cr_authors_is_empty(&framed))
            fail_msg("seed %u: step %d in round %u", (unsigned)seed, ruling.step, n.poll.round);
        assert_in_range(n.values[ruling.chosen], n.poll.floor.commit, n.newest);
        assert_in_range(ruling.height.commit, 0, n.values[ruling.chosen]);
        assert_in_range(n.poll.round, 1, cr_authors_is_empty(&n.liars) ? 2 : 4);
    }
}

/* ---- seeded series of reads. The value returns after `period` commits, or has a version ---- */

static uint64_t value_at(const struct network *n, uint64_t commit)
{
    return n->period > 0 ? commit % n->period : commit / 3;
}

/* An honest node advances only if it must, or now and then. A liar imitates any of them. */
static void hear_laggard(struct network *n, uint32_t node, uint64_t at)
{
    struct cr_voice *voice = &n->voices[node];
    const bool lies = cr_authors_has(&n->liars, node);
    const uint64_t imitated = n->commits[cr_prng_below(&n->prng, n->poll.count)];
    const uint64_t claims[] = {at, imitated, imitated, 0, LIE};
    voice->state = lies && cr_prng_below(&n->prng, 8) == 0 ? CR_VOICE_LATE : CR_VOICE_HEARD;
    if (voice->state == CR_VOICE_LATE || (!lies && at > n->newest)) return;
    if (!lies) n->commits[node] = cr_max(n->commits[node] + cr_prng_below(&n->prng, 4) / 3, at);
    n->newest = cr_max(n->newest, n->commits[node]);
    const uint64_t shown = at > 0 ? at : n->commits[node];
    voice->word = CR_WORD_ANSWER;
    voice->height.commit = lies ? claims[cr_prng_below(&n->prng, CR_COUNT_OF(claims))] : shown;
    voice->pinned = at;
    voice->is_versioned = n->period == 0;
    n->values[node] = value_at(n, lies ? imitated : shown);
    compare_value(n, node);
}

/* By a new client, which asks the nodes in its own order. Returns the value. */
static uint64_t read_with_quorum(struct network *n)
{
    uint64_t total = 0;
    for (uint32_t i = 0; i < n->poll.count; i++) {
        n->voices[i] = (struct cr_voice){.weight = n->voices[i].weight};
        total += n->voices[i].weight;
    }
    n->poll.round = 1;
    n->poll.quorum = 2 * total / 3 + 1;
    const struct cr_ruling ruling = run_poll(n);
    assert_true(ruling.step == CR_RULE_ACCEPT && ruling.is_current);
    return n->values[ruling.chosen];
}

/* The reads are linearizable if they show the states of ascending commits. */
static void reads_with_a_quorum_never_go_back(void **state)
{
    (void)state;
    for (uint64_t seed = 0; seed < 10000; seed++) {
        struct network n;
        uint64_t commit = BEGIN - LAG;
        make_network(&n, seed);
        n.hear = hear_laggard;
        n.period = seed % 7 < 2 ? 0 : 2 + seed % 3;
        n.poll.floor.commit = 0;
        for (uint32_t i = 0; i < n.poll.count; i++)
            n.commits[i] = BEGIN - cr_prng_below(&n.prng, LAG + 1);
        for (uint32_t reads = 0; reads < 6; reads++) {
            const uint64_t value = read_with_quorum(&n);
            while (commit <= n.newest && value_at(&n, commit) != value)
                commit++;
            if (commit > n.newest) fail_msg("seed %u: read %u goes back", (unsigned)seed, reads);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(polls_have_the_shared_rulings),
        cmocka_unit_test(answers_have_the_shared_likenesses),
        cmocka_unit_test(liars_neither_change_nor_block_an_answer),
        cmocka_unit_test(reads_with_a_quorum_never_go_back),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
