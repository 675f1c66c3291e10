#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: this version and 0.4.0 reach the same digests with a state beyond the budget.
# What docs/releases/0.4.0.md#upgrading-from-this-version says about converting and rolling back is true.
# Method: four validators of 0.4.0 get more records than the least budget holds. Then they change their programs.
. "$(dirname "$0")/../e2e/lib.sh"
. "$(dirname "$0")/release.bash"
use_release 01a3bd4
cd "$home" || exit 1
idle_ms=20
export CRETO_STORAGE_SNAPSHOT_SECONDS=1

start() { # start NODE PROGRAM [OPTION...]; `started` has the nodes at 0 to 3
    "$2" start --home "node$1" "${@:3}" 2>"node$1/node.log" &
    started[$1]=$!
}
stop() { kill "${started[$1]}" && wait "${started[$1]}" && unset "started[$1]"; }
run_old() { start "$1" "$old" && wait_until 60 is_ready "$1"; }
run_new() { start "$1" "$creto" --set storage.memory_bytes=16MiB && wait_until 60 is_ready "$1"; }
fill() { # fill TRANSACTIONS RECORDS_IN_EACH
    works "$old" bench --api "$(url 2)" --rate max --seconds 600 --clients 2 --in-flight 8 --op-bytes 8 \
        --txs "$1" --ops-per-tx "$2"
}
effects() { get "$1" "/v1/commits?from=$2&limit=1" | jq -er '.commits[0].effects_digest'; }
executes_like() { # executes_like NODE OTHER: the digest covers the root of the state
    local at
    at=$(put "$1" "new/$SRANDOM" x --wait final | jq .commit_index) &&
        wait_until 20 effects "$1" "$at" >/dev/null && wait_until 20 effects "$2" "$at" >/dev/null &&
        equal "$(effects "$1" "$at")" "$(effects "$2" "$at")"
}
snapshots() { ls "node$1/data/state" | grep snapshot; }
has_new_snapshot() { [ "$(snapshots "$1")" != "$2" ]; }
has_read_pages() { [ "$(metric "$1" creto_state_pages_read_bytes_total)" -gt $((16 << 20)) ]; }
contents() { find "node$1" -type f -exec cksum {} + -o -print | sort; }
check_refusal() {
    contents "$1" >before
    check '0.4.0 refuses its state' fails_with 2 'newer program' timeout 60 "$old" start --home "node$1"
    check 'and changes no byte' diff before <(contents "$1")
}
with_sigterm() { # with_sigterm COMMAND...: the signal is already waiting
    python3 -c 'import os, signal, sys
signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])
os.kill(os.getpid(), signal.SIGTERM)
os.execv(sys.argv[1], sys.argv[1:])' "$@"
}

creto=$old make_network 4 --epoch-rounds 60
for n in 0 1 2 3; do start $n "$old" --set storage.archive=true; done
for n in 0 1 2 3; do must "node $n runs 0.4.0" wait_until 60 is_ready $n; done
must 'it gets 300,000 records' fill 300 1000

# ---- converting ----
must 'node 0 stops' stop 0
check 'SIGTERM ends a conversion' fails_with 0 event=converting with_sigterm "$creto" start --home node0
must '0.4.0 can go on after that' eval 'run_old 0 && stop 0'
python3 -uc 'from socket import *
supervisor = socket(AF_UNIX, SOCK_DGRAM)
supervisor.bind("notify")
while True: print(supervisor.recv(99).decode())' >told &
started[4]=$!
must 'a supervisor listens' wait_until 20 test -S notify
NOTIFY_SOCKET=$home/notify must 'node 0 is upgraded' run_new 0
check 'the log shows the progress' grep -q 'event=converting entries=300... percent=5[0-9]' node0/node.log
check 'so does the supervisor' wait_until 20 grep -q 'STATUS=converting the state: [1-9]' told
must 'node 1 gets a backup' eval 'stop 1 && works "$old" backup new backup --home node1'
must 'and is upgraded' run_new 1

# ---- side by side ----
taken=$(snapshots 0)
must 'more records come' fill 400 100
check 'pages come and go' wait_until 20 has_read_pages 0
check 'both versions have the same digests' eval 'executes_like 0 2 && executes_like 1 3'
must 'a snapshot with pages is taken' wait_until 60 has_new_snapshot 0 "$taken"
must 'node 3 loses its data' eval 'stop 3 && works "$old" repair --set-aside data --apply --home node3'
must '0.4.0 comes back' run_old 3
check 'by a snapshot' grep -q event=state-synced node3/node.log
check 'with the same digests' executes_like 3 0

# ---- rolling back ----
must 'node 0 stops again' stop 0
check_refusal 0
must 'its state is set aside' works "$creto" repair --set-aside state --apply --home node0
must '0.4.0 makes it again' eval 'run_old 0 && executes_like 0 1'
must 'the converted state is deleted' eval 'stop 0 && works "$creto" repair --discard 1 --apply --home node0'
check 'so 0.4.0 can repair again' works "$old" repair --home node0
must 'and goes on' run_old 0
must 'node 1 stops' stop 1
must 'its state is converted back' works "$creto" repair --downgrade-state --apply --home node1
check '0.4.0 finds it intact' fails_with 0 'nothing to repair' "$old" repair --home node1
must 'and goes on with it' eval 'run_old 1 && executes_like 1 2 && stop 1'
check 'without a rebuild' test ! -e node1/data/state/aside -a -z "$(grep 'event=state-' node1/node.log)"
saves=(node1/data/state/*.tree)
rm -f node1/data/state/history/*.run "${saves[-1]%.tree}.snapshot" # so it must go back to an older commit
downgrade() { "$creto" repair --downgrade-state --apply --home node1; }
check 'a damaged state is not converted' fails_with 1 damaged downgrade
check 'nor is its replacement, until it has caught up' fails_with 1 'start the node' downgrade
must 'its data is set aside' works "$creto" repair --set-aside data --apply --home node1
must '0.4.0 restores its backup' works "$old" backup restore backup --home node1
check 'and catches up' eval 'run_old 1 && executes_like 1 2'
check 'nobody is accused' equal "$(get 2 /v1/offences)" '{"offences":[]}'

# ---- the state sync has given the log of node 3 a floor ----
must 'an upgrade copies the floor' eval 'stop 3 && run_new 3 && stop 3 && test -e node3/data/log/floor.copy'
downgrade_3() { "$creto" repair --downgrade-state --apply --home node3; }
mv node3/data/log/floor .
check 'a rollback keeps the last copy' fails_with 1 'floor of the log is damaged' downgrade_3
mv floor node3/data/log
check 'but leaves none that could get old' eval 'works downgrade_3 && test ! -e node3/data/log/floor.copy'
