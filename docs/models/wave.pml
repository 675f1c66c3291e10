/* SPDX-License-Identifier: Apache-2.0 */
/* wave.pml: the decision rule for one slot (docs/spec/decisions.md 5), in every DAG of its wave.
 *
 * Four validators, F = 1. Author 0 leads the slot of round r and runs twice: it has two copies of
 * every vertex. A round is five vertices: bits 0 and 1 are the copies of author 0, bits 2 to 4 the
 * vertices of authors 1 to 3. In round r + 1 each vertex votes for a copy of the leader or for none;
 * in round r + 2 each takes a set of parents; an anchor of round r + 3 does the same. Nothing
 * decides by arrival, and what a part of a DAG decides the whole decides too, so whole DAGs suffice.
 *
 *   -DQUORUM=2   certificates and commits of less than a quorum
 *   -DSKIP=2     a skip by less than a quorum
 *   -DEARLY      the anchor is one round too early
 */
#ifndef QUORUM
#define QUORUM 3
#endif
#ifndef SKIP
#define SKIP 3
#endif

#define VERTICES 5
#define ALL      31
#define BIT(m, i) (((m) >> i) & 1)
#define BITS(m)  (BIT(m, 0) + BIT(m, 1) + BIT(m, 2) + BIT(m, 3) + BIT(m, 4))
#define STAKE(m) BITS((((m) >> 1) | ((m) & 1)) & 15) /* one for each author */
#define OWN(v)   ((v) < 2 -> 3 : 1 << (v))
/* One vertex for each author, a quorum of them, the own one among them. */
#define PARENTS(v, m) (((m) & 3) != 3 && BITS(m) >= 3 && ((m) & OWN(v)) != 0)

byte copy1, copy2, none; /* who votes for what, in round r + 1 */
byte certs1, certs2;     /* who is a certificate, in round r + 2 */
byte vertex, parents, history;
bool commit1, commit2, skipped;

inline decide()
{
    commit1 = STAKE(certs1) >= QUORUM;
    commit2 = STAKE(certs2) >= QUORUM;
    skipped = STAKE(ALL & ~copy1) >= SKIP && STAKE(ALL & ~copy2) >= SKIP;
    assert(!(skipped && (commit1 || commit2)));
    assert(certs1 == 0 || certs2 == 0);
}

/* What an anchor that sees these vertices of round r + 2 finds out. */
inline look(sees)
{
    assert(!commit1 || (sees & certs1) != 0);
    assert(!commit2 || (sees & certs2) != 0);
    assert(!skipped || (sees & (certs1 | certs2)) == 0);
}

active proctype wave()
{
    do
    :: vertex < VERTICES -> atomic {
        if
        :: copy1 = copy1 | 1 << vertex
        :: copy2 = copy2 | 1 << vertex
        :: vertex >= 2 -> none = none | 1 << vertex /* author 0 refers to a vertex of its own */
        fi
        vertex++
    }
    :: vertex == VERTICES -> break
    od;
    vertex = 0;
    do
    :: vertex < VERTICES -> atomic {
        select(parents : 7 .. 30);
        if
        :: PARENTS(vertex, parents) ->
            if
            :: STAKE(parents & copy1) >= QUORUM -> certs1 = certs1 | 1 << vertex
            :: else
            fi;
            if
            :: STAKE(parents & copy2) >= QUORUM -> certs2 = certs2 | 1 << vertex
            :: else
            fi;
            parents = 0;
            vertex++
        fi /* any other set: that is no vertex, and no run */
    }
    :: vertex == VERTICES -> break
    od;
    vertex = 0;
    d_step {
        decide();
#ifdef EARLY
        do
        :: vertex < VERTICES -> look(1 << vertex); vertex++
        :: else -> break
        od;
#else
        history = 0;
        do
        :: history < ALL ->
            if
            :: PARENTS(0, history) || PARENTS(2, history) || PARENTS(3, history) || PARENTS(4, history) -> look(history)
            :: else
            fi;
            history++
        :: else -> break
        od;
#endif
        vertex = 0
    }
}
