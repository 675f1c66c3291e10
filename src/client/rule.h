/* SPDX-License-Identifier: Apache-2.0 */
/* rule.h: which answer counts, and whom to ask next (docs/spec/answers.md). Pure. The libraries for
 * JavaScript and Python have the same function, and tests/vectors/rule.json binds all three. */
#ifndef CR_CLIENT_RULE_H
#define CR_CLIENT_RULE_H

#include "base/authors.h"

struct cr_height {
    uint64_t era, commit; /* commit 0: none was named */
};

enum cr_rigour {
    CR_RIGOUR_LENIENT, /* too few answers and differing answers give a warning */
    CR_RIGOUR_AGREE,   /* too few give a warning, and differing ones fail */
    CR_RIGOUR_STRICT,  /* both fail */
};

enum cr_word {
    CR_WORD_NONE,
    CR_WORD_ANSWER,
    CR_WORD_STALE, /* an answer of a node that says that it may be behind */
    CR_WORD_DOUBT, /* the node does not know, but another one may */
};

/* A node, and the last thing that it has said. */
struct cr_voice {
    enum { CR_VOICE_UNASKED, CR_VOICE_ASKED, CR_VOICE_LATE, CR_VOICE_HEARD, CR_VOICE_OUT } state;
    enum cr_word word;
    uint64_t weight;
    struct cr_height height;
    uint64_t pinned;   /* the commit for which that word was asked; 0: none */
    bool is_avoided;   /* it has hung in an earlier call */
    bool is_versioned; /* once the state has left this answer, it never returns to it */
    /* The voices whose word equals this one, includes it, and contradicts it. */
    struct cr_authors same, including, contrary;
};

#define CR_FOR_EACH_VOICE(i, set)                                       \
    for (uint32_t i = cr_authors_next(set, 0); (i) < CR_VALIDATORS_MAX; \
         (i) = cr_authors_next(set, (i) + 1))

struct cr_poll {
    enum cr_rigour rigour;
    uint64_t needed;        /* weight */
    uint64_t quorum;        /* the weight that makes an answer current; 0: none is sought */
    struct cr_height floor; /* the newest that this client has accepted */
    bool is_fixed;          /* the question names its commit, or cannot name one */
    uint32_t round;         /* from 1 */
    uint32_t count;
    struct cr_voice *voices;
};

struct cr_ruling {
    enum {
        CR_RULE_WAIT,
        CR_RULE_ADD,   /* ask one of `voices` */
        CR_RULE_ROUND, /* begin the next round: ask all of `voices`, for height.commit unless 0 */
        CR_RULE_RELAX, /* set `quorum` to 0. The late `voices` could still complete one */
        /* the ends */
        CR_RULE_ACCEPT,      /* `voices` confirm `chosen`; remember `height` */
        CR_RULE_UNCONFIRMED, /* `chosen` is the result, with a warning */
        CR_RULE_DOUBT,       /* `chosen` has the doubt to report */
        CR_RULE_TOO_FEW,
        CR_RULE_DIFFER,
    } step;
    uint32_t chosen;
    struct cr_authors voices, overruled;
    struct cr_height height;
    bool is_current; /* a quorum stands behind the accepted answer */
};

struct cr_ruling cr_rule_next(const struct cr_poll *poll);
/* One of the ends, for a call that will hear no more. */
struct cr_ruling cr_rule_end(const struct cr_poll *poll);
/* The answers that include the word of this voice, and say more. */
struct cr_authors cr_rule_fuller(const struct cr_poll *poll, uint32_t voice);

static inline bool cr_height_is_below(struct cr_height a, struct cr_height b)
{
    return a.era != b.era ? a.era < b.era : a.commit < b.commit;
}

#endif
