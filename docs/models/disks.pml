/* SPDX-License-Identifier: Apache-2.0 */
/* disks.pml: the disks of all validators can be replaced, one after the other, and the chain goes on
 * (docs/spec/signing.md 4.8).
 *
 * Four validators, F = 1, nobody lies. An operator gives any of them a new disk, again and again, but only
 * while the three others are ready. The newest vertex of the lost disk may have reached nobody.
 *   holds:     ready is who has signed since
 *   must fail: -DREADY_UNSIGNED (ready is who has its answers) */
#define LAST 12 /* round */
#define DISKS 2 /* that are replaced ... */
#define ROOM 5  /* ... while so many rounds are left */

byte own[4];         /* highest round that each has signed, or may have signed */
byte count[LAST + 1]; /* authors of each round whose vertices are there for all */
bool ready[4] = true;
byte replaced;
byte one = 4;  /* the one that recovers; 4: none does */
byte answered; /* by whom, a mask */
byte highest;  /* of the answers */
byte bound;    /* 0: waits for answers */

#define QUORUM(r) ((r) == 0 || count[r] >= 3)

inline sign(who) {
    own[who] < LAST && who != one && QUORUM(own[who]) ->
        own[who]++;
        count[own[who]]++;
        ready[who] = true
}

inline replace(who) {
    replaced < DISKS && own[who] + ROOM < LAST && ready[0] + ready[1] + ready[2] + ready[3] - ready[who] == 3 ->
        replaced++;
        if
        :: ready[who] && own[who] > 0 && count[own[who]] < 3 -> count[own[who]]-- /* nobody has got it */
        :: true
        fi;
        ready[who] = false;
        own[who] = 0;
        one = who;
        answered = 0;
        highest = 0;
        bound = 0
}

inline answer(who) {
    one < 4 && who != one && bound == 0 && !(answered & (1 << who)) ->
        answered = answered | (1 << who);
        if
        :: own[who] > highest -> highest = own[who]
        :: else
        fi;
        if
        :: answered + (1 << one) == 15 ->
            bound = highest + 1;
            own[one] = bound
#ifdef READY_UNSIGNED
            ; ready[one] = true
#endif
        :: else
        fi
}

active proctype everybody() {
    do
    :: atomic { sign(0) }
    :: atomic { sign(1) }
    :: atomic { sign(2) }
    :: atomic { sign(3) }
    :: atomic { replace(0) }
    :: atomic { replace(1) }
    :: atomic { answer(0) }
    :: atomic { answer(1) }
    :: atomic { answer(2) }
    :: atomic { answer(3) }
    /* A leader above the bound is committed. */
    :: atomic { one < 4 && bound > 0 && bound + 3 <= LAST && QUORUM(bound + 3) -> one = 4 }
    :: timeout -> assert(count[LAST] >= 3); break
    od
}
