#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: one manifest continues the ledger after all nodes have gone back to older data, and another one after a fork.
# Method: one network has both disasters. For the fork, nodes 2 and 3 go on with node 0, are set back,
# and go on with node 1.
. "$(dirname "$0")/lib.sh"
cd "$home" || exit 1
at() { "$creto" "${@:2}" --home "$home/node$1"; }
on() { local n; for n in $1; do works at "$n" "${@:2}" || return; done; }
start() { local n; for n; do "$creto" start --home "$home/node$n" 2>>"node$n/node.log" & started[n]=$!; done; }
stop() { local n; for n; do kill "${started[n]}"; done; for n; do wait "${started[n]}"; unset 'started[n]'; done; }
ready() { local n; for n; do wait_until 60 is_ready "$n" || return; done; }
writes() { ready "$1" && works put "$@"; }
says() { curl --silent --max-time 5 "$(url "$1")$2" | grep -q "$3"; }
has() { wait_until 30 says "$1" "/v1/state/$2" "\"value\":\"$3\""; }
in_epoch() { [ "$(field "$1" .epoch)" -ge "$2" ] 2>/dev/null; }
pass_epochs() { wait_until 60 in_epoch "$1" $(($(field "$1" .epoch) + $2)); }
move_aside() { mv "node$1/data" "$(mktemp -d aside.XXXX)"; }
follow() { # follow NODE MANIFEST: protocol 1 has no snapshots, so it takes the data of node 0
    move_aside "$1" && mkdir -p "node$1/data/history" # an empty disk for the history is no data
    [ "${E2E_PROTOCOL:-}" != 1 ] || on "$1" backup restore "$2.backup"
    on "$1" recover apply "$2" && [[ ${E2E_PROTOCOL:-} == 1 || ! -e node$1/data/log ]]
}
leave_branch() { # with the data of a fork
    if [ "${E2E_PROTOCOL:-}" = 1 ]; then follow "$1" second.json; else on "$1" recover apply second.json; fi
}
name_of() { at "$2" recover show "$1" --json | jq -r '"\(.epoch):\(.origin)"'; }
newest_piece() { ls node0/data/history | grep -v other | sed -n 's/^[0-9]*-0*\([0-9]*\).*/\1/p' | sort -n | tail -1; }
has_piece_of() { [ "${E2E_PROTOCOL:-}" = 1 ] || [ "$(($(newest_piece)))" -ge "$1" ]; }
refuses() { jq "$2" "$1" >changed.json && fails_with 4 "$3" at 0 recover apply changed.json; }

idle_ms=20
make_network 4 --epoch-rounds 20
start 0 1 2 3
must 'a record is written' writes 2 day 1
must 'nodes 2 and 3 have an old backup' on 2 backup new old
kept=(day 2 --id "$(printf %032x 2)" --pending pending)
if [ "${E2E_PROTOCOL:-}" = 1 ]; then writes 0 "${kept[@]}"; else writes 0 "${kept[@]}" --receipt kept.r; fi
wait_until 60 says 0 /v1/epochs/2 votes
must 'nodes 0 and 1 have a newer one' on 0 backup new first.json.backup
for n in 0 1 2 3; do ready $n; done
must 'the guards get ahead of both' pass_epochs 0 3
audit() { "$creto" "$@" --api "$(url 0)"; }
if [ "${E2E_PROTOCOL:-}" != 1 ]; then # which has no receipts
    audit trust new --genesis genesis.json && put 0 day lost --receipt lost.r
    audit tlog check --trust trust.json --state head
fi >/dev/null
audit watch --after 0 --limit 1 --position place >/dev/null
write_once() { audit put once written --id "$(printf %032x 1)" --key client.key --pending pending "$@"; }
receipt=()
[ "${E2E_PROTOCOL:-}" = 1 ] || receipt=(--receipt once.r)
must 'a write with --id is final' works write_once "${receipt[@]}"
[ ! -e once.r ] || check 'its receipt stays' fails_with 7 'exists already' write_once --receipt once.r
must 'and so does the history' wait_until 60 has_piece_of "$(commit_of 0)"
stop 0 1 2 3
cp -a node0/data/history lost-history
for n in 0 1 2 3; do move_aside $n; done
rm node{0,2}/keys/{guard,epoch}
must 'all are restored, two without guards' \
    eval 'on "0 1" backup restore first.json.backup && on "2 3" backup restore old'
start 0 1 2 3
for n in 0 1; do check "node $n names the way on" wait_until 60 says $n /readyz docs/guides/recovery.md; done
check 'a running node makes no manifest' fails_with 7 guard at 0 recover new first.json
stop 0 1 2 3
move_aside 2 && on 2 backup restore old && on 0 backup new first.json.backup

must 'node 0 makes a manifest' on 0 recover new first.json
on 2 recover new rival.json
check 'an older node loses nothing' contains "$(at 2 recover show first.json)" 'loses       nothing'
check 'the older history would lose a record' contains "$(at 0 recover show rival.json)" 'loses       1 transaction of'
check 'by an unsigned list' contains "$(at 2 recover show first.json)" 'the author claims'
jq '.first_commit += 1' first.json >changed.json
check 'history that the author lacks is named' contains "$(at 2 recover show changed.json)" 'history up to commit 1;'
if [ "${E2E_PROTOCOL:-}" != 1 ]; then # which has no pieces
    cp lost-history/0* node0/data/history
    check 'pieces beyond the log are named' contains "$(at 0 recover show first.json)" 'log ends before its history'
    check 'and counted' equal "$(at 0 recover show first.json --json | jq '.lost_commits > 0 and .losses_exact')" true
fi
on 0 recover new last.json --number 1000000
check 'no author uses up the numbers' fails_with 7 'give it as --number' at 2 recover sign last.json
cp -a node2 node8
check 'unless the signer agrees' on 8 recover sign last.json --number 1000000
check 'standard input cannot take a vote' fails_with 2 'name a file' at 0 recover sign - <first.json
must 'two members sign' on '0 1' recover sign first.json
check 'they are too few' fails_with 4 'too few signatures' at 0 recover apply first.json
check 'a key signs one manifest' fails_with 7 'another manifest' at 0 recover sign rival.json
check 'a signer does not start on the old branch' fails_with 8 'recover apply' timeout 30 "$creto" start --home node0
must 'a third one signs' on 2 recover sign first.json
check 'another chain' refuses first.json '.genesis_id = .commit_digest' 'another chain'
check 'a copied signature' refuses first.json '.votes[0].signature = .votes[1].signature' 'does not verify'
check 'other stakes' refuses first.json '.validators[0].stake += 1' 'whose table was signed'
check 'another commit' refuses first.json '.previous_digest = .genesis_id' 'were changed'
check 'another state' refuses first.json '.effects_digest = .genesis_id | .votes = []' 'do not follow'
if [ "${E2E_PROTOCOL:-}" = 1 ]; then
    check 'other data needs a backup' fails_with 7 'restore a backup' at 2 recover apply first.json
else
    cp -a node2 node9
    cp -a node9 node6
    strace -f -o /dev/null -e inject=rename,renameat,renameat2:signal=KILL:when=3 \
        "$creto" recover apply first.json --home node6 &>/dev/null
    check 'an interrupted command runs again' eval '[ -e node6/data/repairing ] && on 6 recover apply first.json'
    check 'other data is set aside' contains "$(at 9 recover apply first.json)" 'as repair 1'
    check 'and kept' eval 'cmp node2/data/log/00000000.seg node9/data/log/set-aside-1/00000000.seg'
    check 'but for the certificates that count' eval 'cmp -n "$(stat -c %s node2/data/epochs)" node{2,9}/data/epochs'
fi
cp -a node2 node7 && cp node0/data/proposed-recovery node7/data
check 'but not that of an author that has left the commit' fails_with 7 'has made' at 7 recover apply first.json
limited() (ulimit -f "$1" && "${@:2}")
check 'applying fails where the log cannot grow' \
    fails_with 74 'too large' limited $(($(stat -c %s node0/data/epochs) / 1024 + 16)) at 0 recover apply first.json
for ms in 10 20 40; do # without --foreground, timeout kills itself, and does not wait for the command
    timeout --foreground -s KILL 0.0$ms "$creto" recover apply first.json --home node0
done &>/dev/null
must 'after that and some kills it works, also twice' on '0 0' recover apply first.json
[ "${E2E_PROTOCOL:-}" = 1 ] || check 'abandoned pieces are kept' works ls node0/data/history/*.other-*
check 'but not as history' test "$(($(newest_piece)))" -lt "$(jq .commit_index first.json)"
must 'the other signers follow' eval 'follow 1 first.json && follow 2 first.json'
start 0 1 2 3
must 'the chain goes on' writes 2 after restore
check 'with the newest record' has 2 day 2
check 'and its history' wait_until 30 eval '"$creto" history day --api "$(url 2)" 2>&1 | grep -q \"1\"'
check 'the node that has missed it says so' wait_until 30 says 3 /readyz 'have applied a recovery manifest'
stop 3
rm node3/keys/guard
on 3 recover sign first.json
check 'a complete manifest does not renew a lost guard' equal "$(at 3 guard show --json | jq .lost)" true
trusted=$(name_of first.json 3)
follow 3 first.json && start 3
must 'it joins later' ready 3

pass_epochs 1 1
[ "${E2E_PROTOCOL:-}" = 1 ] || check 'earlier certificates are fetched' wait_until 30 says 1 /v1/epochs/2 votes
check 'others may exist elsewhere' says 2 /v1/epochs/999 '"outcome":"unknown"'
"$creto" epoch show --proof --out epochs.json --api "$(url 0)" &>/dev/null
verify() { "$creto" epoch verify epochs.json --genesis genesis.json "$@"; }
check 'the genesis proves no recovery' fails_with 4 --trusted verify
check 'nor does another origin' \
    fails_with 4 'another history' verify --trusted "${trusted%:*}:$(jq -r .genesis_id first.json)"
check 'its own origin does' works verify --trusted "$trusted"
[ ! -e kept.r ] || check 'the receipt of another write stays' fails_with 7 'exists already' write_once --receipt kept.r
reopened() {
    audit tx pending --pending pending --json | jq -r '[.pending[] | select(.reopened).operations] | flatten[].key'
}
check 'the lost write is pending again, and the kept one is not' equal "$(reopened)" once
check 'without a node the list says what it lacks' fails_with 0 'for 2 of the final transactions' \
    "$creto" tx pending --pending pending --api "$(url 9)"
cp -a pending pending.before
said=$(write_once "${receipt[@]}" 2>&1)
check 'the lost write is not reported from its file' contains "$said" 'asking again'
check 'or as an earlier outcome' test "${said/nothing new/}" = "$said"
check 'but made again' has 0 once written
check 'and pending no more, even by its old file' equal "$(reopened; audit tx pending --pending pending.before)" ''
check 'which its file then knows' eval '! write_once 2>&1 | grep -q "asking again"'
check 'a follower stops' fails_with 7 recovery audit watch --limit 1 --position place
check 'an event id of the earlier era is refused' says 0 '/v1/events?limit=1&after=1.0.0' '"kept_commit":'
check 'the node lets its follower skip no kept event' says 0 '/v1/events?limit=1&after=1.0.0' 'go on after 1\.0\.1000'
check 'but rewinds a later one' says 0 '/v1/events?limit=1&after=99999999.0.0' 'undo those, .*\.999999999\.1000'
if [ -e trust.json ]; then
    check 'a trust file needs that origin, too' fails_with 4 --trusted audit trust update --genesis genesis.json
    works audit trust update --genesis genesis.json --trusted "$trusted"
    check 'then an abandoned receipt fails' fails_with 4 abandoned "$creto-verify" lost.r --trust trust.json
    check 'and is not renewed' fails_with 3 '' audit receipt renew lost.r --trust trust.json
    check 'the repeated write has a new receipt' works "$creto-verify" once.r --trust trust.json
    check 'beside its old one' fails_with 4 abandoned "$creto-verify" once.r.before-* --trust trust.json
    check 'a kept one verifies' works "$creto-verify" kept.r --trust trust.json
    check 'and the log shows the loss' fails_with 4 'a recovery has abandoned' \
        audit tlog check --trust trust.json --state head
fi

ready 0 1 2 3
stop 0 1 2 3
check 'an old manifest is refused' fails_with 7 'out of date' at 0 recover apply first.json
mkdir twins && cp -a node2 node3 twins
start 0 2 3
must 'one branch' writes 0 side kept
stop 0 2 3
rm -r node2 node3 && mv twins/* . && on '2 3' guard adopt
start 1 2 3
must 'another branch' writes 1 side lost
pass_epochs 1 2
start 0
must 'node 0 halts' wait_until 60 test -e node0/data/halted.json
check 'and names the way on' wait_until 10 says 0 /v1/node/status docs/guides/incidents.md
stop 0 1
check 'the culprits are found' fails_with 4 'guilty stake' \
    "$creto" forensics node0 node1 --epochs epochs.json --trusted "$trusted" --out proof.json
jq '.guilty[0].author = ([0, 1, 2, 3] - [.guilty[].author])[0]' proof.json >slander.json
check 'nobody is excluded without evidence' \
    fails_with 4 'proves nothing' at 0 recover new second.json --proof slander.json
must 'a second manifest excludes them' on 0 recover new second.json --proof proof.json
check 'the other branch sees its loss' equal \
    "$(at 1 recover show second.json --json | jq '.lost_transactions > 0 and .losses_exact')" true
on 0 backup new second.json.backup
must 'the honest nodes sign and apply it' \
    eval 'on "0 1" recover sign second.json && on 0 recover apply second.json && leave_branch 1'
check 'the reason of the halt is kept' test -e node0/data/halted-before-2000000000.json
start 0 1
must 'they go on, while the culprits run the other branch' writes 1 after fork
check 'with the branch that counts' has 1 side kept
check 'epochs end' pass_epochs 1 2
stop 0
mv node0/data/state state.aside
start 0
check 'the log gives the same state across both recoveries' eval 'writes 0 day 3 && has 1 day 3'
check 'nobody is contradicted' \
    equal "$(each /v1/node/status 0 1 | jq -c '[.halted, .contradicted_by]' | uniq)" '[false,0]'

stop 0 1
on 0 recover new third.json
move_aside 1
check 'a new disk knows only the members of the genesis' contains "$(at 1 recover show third.json)" 'not the members'
for step in sign apply; do
    check "so it does not $step" fails_with 4 'anybody may have made it' at 1 recover $step third.json
done
check 'nor for another origin' \
    fails_with 4 'not the recovery' at 1 recover sign third.json --trusted "3000000000:${trusted#*:}"
check 'but for the confirmed one' on 1 recover sign third.json --trusted "$(name_of third.json 0)"
