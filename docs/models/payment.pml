/* SPDX-License-Identifier: Apache-2.0 */
/* payment.pml: a payment that is repeated until it has an outcome is made once (docs/guides/payments.md).
 *
 * A command stores the signed transaction, sends it to one of two nodes, and forgets it when the
 * outcome is known; then the payment is over, or, if the transaction has expired, the next run signs
 * another one. It can be killed at any moment and is run again. Requests and answers get lost. A node
 * may be behind the chain, full or stopping; it forgets what waits there when it is killed. The chain
 * executes what waits at a node, each transaction once, up to its last commit.
 *
 *   -DTIME_FIRST       a node looks at the last commit before it looks for a result
 *   -DFULL_IS_REJECTED a node that takes nothing calls the transaction rejected, and the client
 *                      believes it
 *   -DNO_FILE          a command that was killed signs anew
 *   -DSEND_FIRST       the file is written after the first byte is sent
 */
#define NODES    2
#define TXS      3 /* that a command can sign; 0 is none */
#define COMMITS  6
#define TTL      2

byte commit;               /* of the chain */
byte made;               /* transactions so far */
byte until[TXS + 1];       /* the last commit of each */
byte executed[TXS + 1];    /* its commit; 0: it is not */
byte seen[NODES];          /* the last commit that a node has executed */
bool waits[NODES * (TXS + 1)];
byte payments;

active proctype chain()
{
    byte n, tx;
    do
    :: commit < COMMITS -> atomic {
        commit++;
        n = 0;
        if
        :: true
        :: n = 1
        fi;
        tx = 1;
        do
        :: tx <= TXS ->
            if
            :: waits[n * (TXS + 1) + tx] && executed[tx] == 0 && commit <= until[tx] ->
                executed[tx] = commit;
                payments++;
                assert(payments <= 1)
            :: true /* not in this commit */
            fi;
            tx++
        :: else -> break
        od;
        n = 0; tx = 0
    }
    :: seen[0] < commit -> seen[0]++
    :: seen[1] < commit -> seen[1]++
    :: atomic { /* a node is killed */
        n = 0;
        if
        :: true
        :: n = 1
        fi;
        tx = 1;
        do
        :: tx <= TXS -> waits[n * (TXS + 1) + tx] = false; tx++
        :: else -> break
        od;
        n = 0; tx = 0
    }
    :: commit == COMMITS && seen[0] == COMMITS && seen[1] == COMMITS -> break
    od
}

#define HAS_RESULT(n, tx) (executed[tx] != 0 && executed[tx] <= seen[n])
#define HAS_PASSED(n, tx) (until[tx] <= seen[n])

active proctype client()
{
    byte file, tx, node;
    bool over, expired;
    do
    :: over -> break
    :: !over && file == 0 && made < TXS -> atomic { /* a run without a file */
        made++;
        tx = made;
        until[tx] = seen[node] + TTL;
#ifdef SEND_FIRST
        waits[node * (TXS + 1) + tx] = true;
        if
        :: file = tx
        :: true /* killed in between */
        fi
#else
        file = tx
#endif
    }
    :: !over && file == 0 && made == TXS -> break
    :: !over && file != 0 -> atomic { /* send it to a node, or ask it again */
        tx = file;
        node = 0;
        if
        :: true
        :: node = 1
        fi;
        expired = false;
        if
#ifdef TIME_FIRST
        :: HAS_PASSED(node, tx) -> expired = true
        :: !HAS_PASSED(node, tx) && HAS_RESULT(node, tx) -> over = true
#else
        :: HAS_RESULT(node, tx) -> over = true
        :: !HAS_RESULT(node, tx) && HAS_PASSED(node, tx) -> expired = true
#endif
        :: !HAS_RESULT(node, tx) && !HAS_PASSED(node, tx) -> waits[node * (TXS + 1) + tx] = true
        :: !HAS_RESULT(node, tx) && !HAS_PASSED(node, tx) -> /* full, or stopping */
#ifdef FULL_IS_REJECTED
            expired = true
#else
            skip
#endif
        fi;
        if
        :: over = false; expired = false /* the answer is lost */
#ifdef NO_FILE
        :: over = false; file = 0 /* killed */
#endif
        :: expired -> file = 0; expired = false
        :: else -> skip
        fi
    }
    od
}
