/* SPDX-License-Identifier: Apache-2.0 */
/* amnesia.pml: a validator that has lost log and guard signs no round twice, in this epoch or the
 * next (docs/spec/signing.md 4.8).
 *
 * Four validators, F = 1: 0 loses its signing state once, 3 lies. The leaders of round CLOSING end the
 * first epoch. After the loss 0 asks the others for the highest round that each has signed in its epoch,
 * waits for NEED answers and signs from MARGIN above the highest one, once a leader above the bound
 * is committed. If the epoch ends before, it asks again.
 *   safe:     NEED 3 (a quorum without 0), MARGIN 2
 *   must fail: -DNEED=2 (F + 1), -DMARGIN=1, -DNO_COMMIT (signs as soon as it has the answers) */
#ifndef NEED
#define NEED 3
#endif
#ifndef MARGIN
#define MARGIN 2
#endif
#define CLOSING 2
#define LAST(e) (6 - 4 * (e)) /* round of an epoch */

typedef epoch {
    byte own[3];   /* highest round that each correct validator has signed */
    bool shown[9]; /* what 0 has shown to somebody, in all its lives */
}
epoch epochs[2];
byte now[3];   /* epoch of each */
bool lost;     /* 0 has lost its data once */
byte asking;   /* answers that 0 still needs; 0: none */
byte answered; /* by whom, a mask */
byte highest;  /* of the answers */
byte bound;    /* 0: its signing state is known */

/* A correct validator signs round r + 1 when three authors have a vertex of round r. The liar may have
 * one of any round, 0 has one of each that it has signed. Nothing else limits who is how far. */
#define HAS(e, a, r) ((a) == 0 && epochs[e].shown[r] || (a) != 0 && epochs[e].own[a] >= (r))
#define QUORUM(e, r) ((r) == 0 || HAS(e, 0, r) + HAS(e, 1, r) + HAS(e, 2, r) + 1 >= 3)
/* A leader of a round is committed when a quorum has signed the second round after it. */
#define COMMITTED(e, r) QUORUM(e, (r) + 1) /* at the earliest: by a fast commit */

#define OWN(a) epochs[now[a]].own[a]

inline advance(who) {
    OWN(who) < LAST(now[who]) && QUORUM(now[who], OWN(who)) -> OWN(who)++
}

inline end_epoch(who) {
    now[who] == 0 && COMMITTED(0, CLOSING) -> now[who] = 1
}

inline ask() {
    asking = NEED;
    answered = 0;
    highest = 0;
    bound = 0
}

/* An answer is the highest round of the replier in the epoch of 0: none when it is still in the epoch
 * before. From a later epoch there is no answer. */
inline answer(who, round) {
    asking > 0 && !(answered & (1 << who)) ->
        answered = answered | (1 << who);
        if
        :: round > highest -> highest = round
        :: else
        fi;
        asking--;
        if
        :: asking == 0 ->
            bound = highest + MARGIN - 1;
            OWN(0) = bound;
            answered = 0;
            highest = 0
        :: else
        fi
}

active proctype everybody() {
    byte lie;
    do
    :: atomic { advance(1) }
    :: atomic { advance(2) }
    :: atomic { end_epoch(1) }
    :: atomic { end_epoch(2) }
    :: atomic { asking == 0 && bound == 0 && OWN(0) < LAST(now[0]) &&
                QUORUM(now[0], OWN(0)) ->
            OWN(0)++;
            assert(!epochs[now[0]].shown[OWN(0)]); /* never two vertices of one round */
            epochs[now[0]].shown[OWN(0)] = true }
    :: atomic { !lost -> lost = true; now[0] = 0; epochs[0].own[0] = 0; epochs[1].own[0] = 0; ask() }
    :: atomic { now[1] == now[0] -> answer(1, OWN(1)) }
    :: atomic { now[2] == now[0] -> answer(2, OWN(2)) }
    :: atomic { now[1] < now[0] -> answer(1, 0) }
    :: atomic { now[2] < now[0] -> answer(2, 0) }
    :: atomic { select(lie : 0 .. 3); answer(3, lie) }
#ifdef NO_COMMIT
    :: atomic { bound > 0 -> bound = 0 }
#else
    :: atomic { bound > 0 && bound < CLOSING && now[0] == 0 && COMMITTED(0, bound + 1) -> bound = 0 }
    :: atomic { bound > 0 && now[0] == 1 -> bound = 0 } /* there is no later epoch here */
#endif
    :: atomic { end_epoch(0);
            if
            :: asking > 0 || bound >= CLOSING -> ask()
            :: else -> bound = 0
            fi }
    od
}
