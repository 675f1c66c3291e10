/* SPDX-License-Identifier: Apache-2.0 */
/* payloads.pml: the limits on large payloads cannot deadlock (docs/spec/payloads.md).
 *
 * Validators 0 to 2 are correct, and 3 is faulty. The vertices of 0 and 3 in round 1 are large, and
 * all others are empty. The faulty validator shows its vertex to any nodes, serves nothing, and stops at any
 * moment. A HAVE may be lost for ever. Each correct node must get to sign round 3.
 *   holds:     as it is; -DCALM -DNO_GROWTH (no HAVE is lost, and the faulty validator is silent)
 *   must fail: -DNO_GROWTH (the limits never grow), -DOWN_ONLY (a node serves only its own vertices),
 *              -DCALM -DNO_GROWTH -DNO_HAVE (only references show who holds a payload) */
#define FAULTY 3
#define EMPTY 6 /* the vertices of 1 and 2 */
#define BIT(author) (1 << (author))
#define HAS(set, author) (((set) >> (author)) & 1)
#define COUNT(set) (HAS(set, 0) + HAS(set, 1) + HAS(set, 2) + HAS(set, 3))

/* Sets of round 1, as masks of authors. */
byte held[3];    /* accepted */
byte cleared[3]; /* they count against no limit of this node any more */
byte parents[3]; /* of its vertex of round 2; 0: not signed yet */

byte allowed[3]; /* payloads that the node may build on although they count: credit and growth */
bool done[3];    /* it has signed round 3 */
bool quiet;    /* from now on, nothing happens that need not happen */

#define FITS(n, history) (COUNT((history) & ~cleared[n]) <= allowed[n])
#define HOLDERS(author) (HAS(held[0], author) + HAS(held[1], author) + HAS(held[2], author))
#define ALL_SIGNED (parents[0] != 0 && parents[1] != 0 && parents[2] != 0)
#define HISTORY (parents[0] | parents[1] | parents[2])

/* The HAVEs of correct holders arrive. With those of the faulty validator, two holders are enough. */
inline hear(n, author) {
#ifdef NO_HAVE
    false
#elif defined(CALM)
    HOLDERS(author) == 3 && !HAS(cleared[n], author) -> cleared[n] = cleared[n] | BIT(author)
#else
    !quiet && HAS(held[n], author) && HOLDERS(author) >= 2 && !HAS(cleared[n], author) ->
        cleared[n] = cleared[n] | BIT(author)
#endif
}

inline sign_round_2(n, chosen) {
    parents[n] == 0 && HAS(chosen, n) && (chosen & ~held[n]) == 0 && FITS(n, chosen) ->
        parents[n] = chosen;
        allowed[n] = 0
}

proctype validator(byte n) {
    do
    :: atomic { !HAS(held[n], 0) -> held[n] = held[n] | BIT(0) }
#ifndef CALM
    :: atomic { !quiet && !HAS(held[n], FAULTY) -> held[n] = held[n] | BIT(FAULTY) }
#endif
#ifndef OWN_ONLY
    /* A FETCH is answered only by a node that has built on the payload. */
    :: atomic { HAS(HISTORY, FAULTY) && !HAS(held[n], FAULTY) -> held[n] = held[n] | BIT(FAULTY) }
#endif
    :: atomic { hear(n, 0) }
    :: atomic { hear(n, FAULTY) }
#ifndef NO_GROWTH
    :: atomic { !done[n] && allowed[n] < 2 -> allowed[n]++ }
#endif
    :: atomic { sign_round_2(n, 7) }
    :: atomic { sign_round_2(n, 11) }
    :: atomic { sign_round_2(n, 13) }
    :: atomic { sign_round_2(n, 14) }
    :: atomic { sign_round_2(n, 15) }
    /* The faulty validator signs no round 2, so the quorum needs all three correct vertices. */
    :: atomic { !done[n] && ALL_SIGNED && (HISTORY & ~held[n]) == 0 && FITS(n, HISTORY) -> done[n] = true }
    od
}

init {
    byte n;
    atomic {
        for (n : 0 .. 2) {
            held[n] = BIT(n) | EMPTY;
            cleared[n] = BIT(n) | EMPTY;
            if
            :: allowed[n] = 1 /* credit */
            :: true
            fi;
            run validator(n)
        }
    }
    quiet = true;
    timeout -> assert(done[0] && done[1] && done[2])
}
