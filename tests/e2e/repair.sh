#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: `creto repair` and its siblings find what is wrong, lose no byte, and can be killed and undone.
# Method: node 3 is killed in a running network. Most checks work on a copy of its folder.
. "$(dirname "$0")/lib.sh"
idle_ms=20
export CRETO_STORAGE_SNAPSHOT_SECONDS=1 CRETO_RECORDER_BYTES=0
node=$home/node3 copy=$home/copy
other_disk=$(mktemp -d /dev/shm/creto-e2e.XXXXXX)
also_ended() { rm -rf "$other_disk"; }
cd "$home" || exit 1

in_copy() { "$creto" "$@" --home "$copy"; }
repair() { in_copy repair "$@"; }
fresh_copy() { rm -rf "$copy" && cp -a --sparse=always "$node" "$copy"; }
files() { (cd "$copy/data" && find . -type f ! -path '*set-aside*' ! -name lock -exec cksum {} + | sort); }
flip() { printf '\xa5\x5a' | dd of="$1" bs=1 seek="$2" conv=notrunc status=none; }
first() { (cd "$node/data" && compgen -G "$1" | sort | head -n 1); }
has_pieces() {
    [ "$(find "$node/data/history" -name '*.piece' | wc -l)" -ge 3 ] && first 'state/*.snapshot' | grep -q .
}

# As archives, so that none that starts a little late begins with a snapshot.
must 'four nodes come up' eval 'CRETO_STORAGE_ARCHIVE=true up 4 --epoch-rounds 20'
must 'a transaction is final' works put 3 invoice open
must 'node 3 has history and a snapshot' wait_until 30 has_pieces
must 'an epoch is proven' wait_until 20 works "$creto" epoch show --proof --out epochs.json --api "$(url 3)"
must 'its keys are backed up' works "$creto" key backup safe --home "$node"
must 'and its data' works "$creto" backup new daily --home "$node"
check 'doctor says when its disk and memory will be full' \
    equal "$("$creto" doctor --home "$node" | grep -Ec 'capacity the (disk|memory) of .* days, at [0-9.]+ MB')" 2
for command in 'repair --set-aside data --apply' 'guard forget' 'key restore safe'; do
    check "$command refuses a running node" fails_with 7 'stop it first' "$creto" $command --home "$node"
done
kill -KILL "$(cut -d ' ' -f 1 "$node/node.pid")"
check 'a crash is no damage' wait_until 5 eval '"$creto" repair --home "$node" 2>&1 | grep -qx "nothing to repair"'
localnet restart 3 && kill -TERM "$(cut -d ' ' -f 1 "$node/node.pid")"
must 'nor is a stop' wait_until 20 eval '"$creto" repair --home "$node" 2>&1 | grep -qx "nothing to repair"'
for n in 0 1 2; do localnet pause $n; done

# ---- what it finds ----
later_pieces() { # than the node has
    local last
    last=$(cd "$node/data" && printf '%s\n' ./history/*.piece | tail -n 1)
    files | awk -v last="$last" '/\.piece$/ && $3 > last'
}
mends() { # mends FILE OFFSET STEP
    local before
    fresh_copy && flip "$copy/data/$1" "$2" && before=$(files) || return
    fails_with 4 "plan     $3" repair && equal "$(files)" "$before" || return
    works repair --apply && [ "$(files)" != "$before" ] || return
    # Before the log goes, its newest commits become pieces, which an undo leaves.
    [[ $1 != log/* ]] || before=$({ echo "$before" && later_pieces; } | sort)
    works repair --undo 1 --apply && equal "$(files | grep -v /index/)" "$(grep -v /index/ <<<"$before")"
}
fresh_copy && flip "$copy/data/log/00000000.seg" 100
check 'a damaged record is left to the node' fails_with 4 'plan     tell the node to repair' repair
check 'or comes from a backup' eval \
    'works repair --from daily --apply && cmp copy/data/log/00000000.seg "$node/data/log/00000000.seg"'
touch "$node/data/log/unrepaired"
check 'a log that the node could not repair' mends log/00000000.seg 100 'set the log aside'
rm "$node/data/log/unrepaired"
check 'an entry of the state' mends "$(first 'state/history/*.run')" 100 'mark the state as damaged'
check 'the index' mends "$(first 'index/*.run')" 100 'set the index aside'
check 'a certificate' mends epochs 100 'write the intact certificates'
check 'which leaves an intact file' eval 'works repair --apply && fails_with 0 "nothing to repair" repair'
fresh_copy && truncate -s 100 "$copy/data/log/00000000.seg"
check 'the log of an archive stays' \
    fails_with 4 'last copy' env CRETO_STORAGE_ARCHIVE=true "$creto" repair --apply --home copy
check 'where it is' test -e copy/data/log/00000000.seg
fresh_copy && echo '{}' >copy/data/halted.json
check 'a halt is not cleared by itself' eval 'fails_with 4 "Safety halt" repair --apply && [ -e copy/data/halted.json ]'
check 'only on request' eval 'works repair --clear-halt --apply && [ ! -e copy/data/halted.json ]'
fresh_copy && sed 's/"chain":"/&x/' genesis.json >other.json
check 'data of another chain is no damage' \
    fails_with 4 'another chain' env CRETO_NODE_GENESIS="$home/other.json" "$creto" repair --apply --home copy
fresh_copy && works in_copy init --epochs epochs.json
check 'an intact epochs.json stays' fails_with 0 'nothing to repair' repair --apply
flip copy/epochs.json 100 && cp copy/epochs.json damaged.json
check 'a start with a damaged one names the command' fails_with 2 'creto repair' in_copy start
check 'as the check before a start does' fails_with 2 'creto repair' in_copy config check
check 'it shows its plan' fails_with 4 'plan     set epochs.json aside' repair
check 'and keeps the file' \
    eval 'works repair --apply && [ ! -e copy/epochs.json ] && cmp copy/epochs.json.forgotten-1 damaged.json'
rm -r copy/data copy/keys/guard && echo damaged >copy/epochs.json
check 'also a second one, of a node without data' \
    eval 'works repair --apply && [ ! -e copy/epochs.json ] && cmp copy/epochs.json.forgotten-1 damaged.json'

# ---- a kill at every change of a folder ----
survives_kills() { # survives_kills PREPARE COMMAND...: the result is that of a run without a kill
    local call at wanted
    eval "$1" && works repair "${@:2}" && wanted=$(files) || return
    for call in renameat mkdir unlinkat; do
        for ((at = 1; ; at += at < 4 ? 1 : 9)); do
            eval "$1"
            { strace -o /dev/null -e inject="$call:signal=KILL:when=$at" "$creto" repair --home copy "${@:2}"; } \
                &>/dev/null && break
            [ $? = 137 ] || return
            [ ! -e copy/data/repairing ] || fails_with 74 interrupted in_copy config check || return
            works repair "${@:2}" && equal "$(files)" "$wanted" || { echo "      at $call $at"; return 1; }
        done
        ((at > 1)) || { echo "      the command makes no call $call"; return 1; }
    done
}
if [ "${CRETO_NODE_SANDBOX:-}" != false ]; then # sanitizers do not run under strace
    check 'a repair can be killed' survives_kills fresh_copy --set-aside data --apply
    check 'so can its undoing' survives_kills 'fresh_copy && works repair --set-aside data --apply' --undo 1 --apply
fi

# ---- deleting ----
fresh_copy && touch copy/data/log/notes && works repair --set-aside data --apply
check 'files of others stay' test -e copy/data/log/notes
check 'the last log is not discarded' fails_with 7 'has commits' repair --discard 1 --apply
"$creto" start --home copy 2>/dev/null &
started+=($!)
wait_until 20 alive 3; kill $! && wait $!
check 'nor after a start that has fetched nothing' \
    eval '[ -e copy/data/log/00000000.seg ] && fails_with 7 "has commits" repair --discard 1 --apply'
fresh_copy && works repair --set-aside state --apply
check 'nor the last state' fails_with 7 'has a state' repair --discard 1 --apply
fresh_copy && works repair --set-aside history --apply
check 'nor the last history' fails_with 7 'only history of commits' repair --discard 1 --apply
check 'a backup and a node give it back' eval 'works repair --from daily --apply && works repair --from "$node" --apply'
check 'then it can go' eval 'works repair --discard 1 --apply && [ ! -e copy/data/history/set-aside-1 ]'
sed -i 's|"history/|"../keys/|' copy/data/set-aside-2/record.json
check 'a record cannot name other files' fails_with 4 damaged repair --undo 2 --apply

# ---- from a backup ----
piece=$(first 'history/*.piece')
fresh_copy && flip "copy/data/$piece" 200 && rm copy/data/epochs
check 'a damaged piece is named' fails_with 4 "$piece is damaged" repair
check 'it is replaced, and certificates are added' fails_with 0 'copy certificates' repair --from daily --apply
check 'by the right bytes' eval 'cmp copy/data/$piece "$node/data/$piece" && [ -s copy/data/epochs ]'
check 'once' fails_with 0 'nothing to repair' repair --from daily
cp -a daily unlisted && truncate -s 100 unlisted/manifest*.json && flip "copy/data/$piece" 200
check 'a backup whose manifests are both damaged still gives its history' \
    eval 'fails_with 0 "only the history" repair --from unlisted --apply && cmp copy/data/$piece "$node/data/$piece"'
for source in daily unlisted "$node"; do
    rm -r copy/data
    check "another chain takes nothing from ${source##*/}" fails_with 4 'another chain' \
        env CRETO_NODE_GENESIS="$home/other.json" "$creto" repair --from "$source" --apply --home copy
    fresh_copy
done

# ---- a log on a disk of its own ----
mv copy/data/log "$other_disk" && ln -s "$other_disk/log" copy/data/log
check 'a restore replaces no data' fails_with 7 'set-aside data' in_copy backup restore daily
check 'it is set aside on its own disk' \
    eval 'works repair --set-aside data --apply && [ -d "$other_disk/log/set-aside-1" ]'
check 'and restored there' eval 'works in_copy backup restore daily && [ -e "$other_disk/log/00000000.seg" ]'
check 'without damage' fails_with 0 'nothing to repair' repair

# ---- guard and keys ----
guard() { in_copy guard show --json | jq -c '[.epoch, .round, .lost]'; }
fresh_copy && works in_copy guard adopt && signed=$(guard)
check 'a guard is forgotten' eval 'works in_copy guard forget && fails_with 3 "there is no" in_copy guard show'
check 'and adopted again' \
    eval 'works in_copy guard adopt --from copy/keys/guard.forgotten-1 && equal "$(guard)" "$signed"'
cp node0/keys/guard foreign-guard
check 'but not that of another key' fails_with 4 'guards key' in_copy guard adopt --from foreign-guard
flip copy/keys/guard 20 && flip copy/keys/guard 4116
check 'a damaged one is forgotten by a repair' eval 'works repair --apply && [ ! -e copy/keys/guard ]'
works "$creto" key backup of-node0 --home node0
check 'a backup replaces no other key' fails_with 7 'another key' "$creto" key backup safe --home node0
fresh_copy
check 'nor does a restore' fails_with 7 --replace in_copy key restore of-node0
check 'unless it keeps it' \
    eval 'works in_copy key restore of-node0 --replace && cmp copy/keys/old/*/consensus.key safe/consensus.key'
check 'the guard does not serve the new key' test ! -e copy/keys/guard
check 'old keys are only listed' eval 'works in_copy key destroy && [ -s copy/keys/old/*/consensus.key ]'
check 'the chain may still name them' eval 'works in_copy key destroy --apply && [ -s copy/keys/old/*/consensus.key ]'
check 'until it is meant' eval 'works in_copy key destroy --displaced --apply && [ ! -s copy/keys/old/*/consensus.key ]'
check 'those in use stay' cmp copy/keys/consensus.key of-node0/consensus.key
works in_copy key restore safe --replace && rm copy/keys/transport.key
check 'a key that was destroyed once is kept again, also without its companion' \
    eval 'works in_copy key restore of-node0 --replace &&
    cksum copy/keys/old/*/* | grep -q "$(cksum <safe/consensus.key)"'
check 'keys can come back as the next ones' \
    eval 'works in_copy key restore safe --next && cmp copy/keys/next/consensus.key safe/consensus.key'
cp copy/keys/next/consensus.key{,.creto-1}
check 'a copy that a killed command has left there is destroyed' eval 'works in_copy key destroy --apply &&
    [ ! -e copy/keys/next/consensus.key.creto-1 ] && cmp copy/keys/next/consensus.key safe/consensus.key'
truncate -s 50 copy/keys/next/consensus.key && echo damaged >copy/keys/next/guard
check 'a damaged next key is found' fails_with 4 'key restore --next' repair
check 'and restored' eval 'works in_copy key restore safe --next && cmp copy/keys/next/consensus.key safe/consensus.key'
check 'its damaged guard is found' fails_with 4 'next/guard is damaged' repair
check 'and forgotten' eval 'works in_copy guard forget && [ ! -e copy/keys/next/guard ]'
cp node3/keys/guard copy/keys/next/guard
check 'restored keys do not get the guard of a rotation' \
    eval 'works in_copy key restore safe --replace && [ ! -e copy/keys/next/guard ]'

# ---- a new machine ----
for n in 0 1 2; do localnet resume $n; done
cp -p "$node/keys/guard" old-guard
rm -r "$node"
check 'keys and a backup make a whole folder' \
    eval 'works "$creto" key restore safe --home "$node" && works "$creto" backup restore daily --home "$node"'
check 'with which the node comes back' eval 'localnet restart 3 && wait_until 30 is_ready 3'
check 'and writes' works put 3 invoice paid
localnet kill 3
works "$creto" guard forget --home "$node"
check 'its former guard is out of date now' \
    fails_with 7 'out of date' "$creto" guard adopt --from old-guard --home "$node"
