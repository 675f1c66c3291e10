/* SPDX-License-Identifier: Apache-2.0 */
/* fast.pml: the row `fast` for one slot (docs/spec/fast.md), in every DAG of its wave.
 *
 * Four validators, F = P = 1. Author 0 is faulty. A round is five vertices as in wave.pml: bits 0
 * and 1 are the copies of author 0. The leader is author 0 with two copies, or author 1 with one.
 * README.md lists the variants.
 */
#ifndef VOTES
#define VOTES 3
#endif
#ifndef PLAIN
#define PLAIN 2
#endif
#ifndef EXPOSED
#define EXPOSED 1
#endif
#ifndef ANCHOR
#define ANCHOR 3
#endif
#ifndef AGAINST
#define AGAINST 3
#endif
#ifndef BREAKERS
#define BREAKERS 2 /* the vertices below this one may break the clause */
#endif

#define ALL       31
#define BIT(m, i) (((m) >> i) & 1)
#define STAKE(m)  ((BIT(m, 0) | BIT(m, 1)) + BIT(m, 2) + BIT(m, 3) + BIT(m, 4))
#define QUORUM(m) (((m) & 3) != 3 && STAKE(m) >= 3) /* with one vertex for each author */

#define EXPOSES      ((parents & votes[0]) != 0 && (parents & votes[1]) != 0)
#define BREAKS       (EXPOSES && (parents & 3) != 0)
#define CERTIFIES(c) (!BREAKS && STAKE(parents & votes[c]) >= 3)
#define SUPPORTS(c)  (BREAKS || STAKE(parents & ~votes[c]) <= (EXPOSES -> EXPOSED : PLAIN))
#define COMMITS(c)   (STAKE(votes[c]) >= VOTES || STAKE(certs[c]) >= 3)
#define REFUTED(c)   (STAKE(ALL & ~votes[c]) >= 3 && STAKE(ALL & ~support[c]) >= AGAINST)
#define SKIPPED      2

byte votes[2], certs[2], support[2]; /* by copy */
byte vertex, parents, history, found;
bool leader_lies;

active proctype wave()
{
    if
    :: leader_lies = true
    :: skip
    fi;
    for (vertex : 0 .. 4) {
        if
        :: votes[0] = votes[0] | 1 << vertex
        :: leader_lies -> votes[1] = votes[1] | 1 << vertex
        :: skip
        fi
    }
    for (vertex : 0 .. 4) {
        atomic {
            select(parents : 13 .. 30);
            QUORUM(parents) && (vertex < BREAKERS || !BREAKS); /* else this is no run */
            certs[0] = certs[0] | CERTIFIES(0) << vertex;
            certs[1] = certs[1] | CERTIFIES(1) << vertex;
            support[0] = support[0] | SUPPORTS(0) << vertex;
            support[1] = support[1] | SUPPORTS(1) << vertex;
            parents = 0
        }
    }
    vertex = 0;
    d_step { /* it takes the first option that holds */
        for (history : 0 .. ALL) {
            if
            :: history & certs[0] -> found = 0
            :: history & certs[1] -> found = 1
            :: STAKE(history & support[0]) >= ANCHOR -> found = 0
            :: STAKE(history & support[1]) >= ANCHOR -> found = 1
            :: else -> found = SKIPPED
            fi;
            if
            :: STAKE(history) >= 3 ->
                assert(!COMMITS(0) || found == 0);
                assert(!COMMITS(1) || found == 1);
                assert(!(REFUTED(0) && REFUTED(1)) || found == SKIPPED)
            :: else
            fi
        }
        skip
    }
}
