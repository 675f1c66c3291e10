#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: whoever does what a message says gets on.
# Method: bring about each state, look for the advice in the message, and do just that. The network lies in a folder
# whose name has a space, so that commands in messages must be quoted.
. "$(dirname "$0")/lib.sh"
top=$home
home="$home/my network"
also_ended() { rm -rf "$top"; }
advice() { sed 's/.*: //' <<<"$1" | tail -n 1; } # the command at the end of a message
start() { "$creto" localnet up --home "$home" --api-port "$api_port" --p2p-port "$p2p_port" 2>&1; }
message() { grep event=failed "$home/node3/node.log" | tail -n 1; }

# ---- one network in a folder ----
mkdir "$home"
"$creto" init --home "$top/other" --name other --address 127.0.0.1:7000 >/dev/null
"$creto" genesis new "$home/genesis.json" --chain other --validator "$top/other/validator.json" >/dev/null 2>&1
before=$(cksum <"$home/genesis.json")
out=$(start)
check 'a folder with the genesis of another chain is refused' equal $? 7
check 'the message says what to do' contains "$out" 'choose another --home'
check 'and the genesis stays' equal "$(cksum <"$home/genesis.json")" "$before"
rm "$home/genesis.json"
cp -r "$top/other" "$home/node0"
check 'so is a folder with another validator' eval '! start >/dev/null'
rm -r "$home/node0"

both() {
    local codes='' pid
    for pid in 1 2; do
        start >"$top/up$pid" &
        started+=($!)
    done
    for pid in "${started[@]}"; do
        wait "$pid"
        codes+="$? "
    done
    started=()
    equal "$codes" '0 0 '
}
must 'two commands at the same moment use one network' both
check 'a first transaction is final' eval 'put 0 first yes --wait final >/dev/null'
proposed=$(grep -E '(put|get) invoice' "$top/up1")
check 'the commands that it proposes work' eval "{ $proposed; } >/dev/null"

for words in frobnicate 'status x' get 'config explain x' 'tx send 00' "keys show $top/none.key"; do
    out=$("$creto" $words 2>&1)
    check "the hint after a wrong 'creto ${words%% *}' works" eval "$(advice "$out") >/dev/null"
done

localnet pause 3
out=$(start)
check 'the advice for a paused node works' eval "$(advice "$out") >/dev/null"
localnet kill 3
out=$("$creto" localnet pause 3 --home "$home" 2>&1)
check 'the advice for a node that does not run works' eval "$(advice "$out") >/dev/null"

# The second restart ends the process of the first one, which waits for a quorum that is paused.
restarts() { # restarts COUNT: so many since the network was made
    [ "$(grep -c event=started "$home/node3/node.log")" -ge "$1" ]
}
check 'nodes 0 and 1 are paused' eval 'localnet pause 0 && localnet pause 1'
before=$(grep -c event=started "$home/node3/node.log")
for n in 1 2; do
    localnet restart 3 &
    started+=($!)
    wait_until 10 restarts $((before + n))
done
localnet resume 0 && localnet resume 1
check 'two restarts at the same moment are both right' eval 'wait "${started[0]}" && wait "${started[1]}"'
started=()

# ---- the folder of a validator ----
check 'a running node passes the check' eval '"$creto" config check --home "$home/node3" >/dev/null'
out=$("$creto" start --home "$home/node3" 2>&1)
check 'a folder that is in use is refused' equal $? 7
check 'and the message says what to do' contains "$out" 'stop it first'
"$creto" localnet kill 3 --home "$home" >/dev/null

truncate -s 20000 "$home/node3/data/log/00000000.seg"
check 'a log that was cut off is refused' eval '! localnet restart 3 2>/dev/null'
check 'the message says what to do' contains "$(message)" "run 'creto repair'"
works "$creto" repair --apply --home "$home/node3"
check 'the advice works' localnet restart 3
check 'its guard was not lost' eval '! grep -q event=signing-state-lost "$home/node3/node.log"'
check 'it signs' eval 'put 3 after-damage yes --wait final >/dev/null'

localnet kill 3
rm -r "$home/node3/data"
check 'a folder without its data is refused' eval '! localnet restart 3 2>/dev/null'
check 'the message says what to do' contains "$(message)" "run 'creto guard forget'"
works "$creto" guard forget --home "$home/node3"
check 'the advice works' localnet restart 3

localnet kill 3
mkdir "$top/backup"
cp "$home"/node3/keys/*.key "$home/node3/creto.conf" "$top/backup/"
rm -r "$home/node3"
"$creto" init --home "$home/node3" --name node3 >/dev/null
cp "$top"/backup/*.key "$home/node3/keys/"
cp "$top/backup/creto.conf" "$home/node3/"
out=$("$creto" config check --home "$home/node3" 2>&1)
check 'the check finds that the guard is of another key' equal $? 2
check 'restored keys are refused' eval '! localnet restart 3 2>/dev/null'
check 'the message says what to do' contains "$(message)" "'$home/node3/keys/guard' guards key"
works "$creto" guard forget --home "$home/node3"
check 'the advice works' localnet restart 3
check 'it signs' eval 'put 3 after-loss yes --wait final >/dev/null'
check 'nobody signed twice' equal "$("$creto" offences --api "$(url 0)" --json | jq '.offences | length')" 0

# ---- what a start would find ----
localnet kill 3
plain=() # runs a command without the right of root to open every file
[ "$(id -u)" != 0 ] || plain=(setpriv --inh-caps -all --bounding-set -dac_override,-dac_read_search)
finds() { # finds CODE TEXT OPTION...: a start ends with the same code
    local out code=$1 text=$2
    shift 2
    out=$("${plain[@]}" "$creto" config check --home "$home/node3" "$@" 2>&1)
    equal $? "$code" && contains "$out" "$text" || return
    timeout 10 "${plain[@]}" "$creto" start --home "$home/node3" "$@" 2>/dev/null
    equal $? "$code"
}
check 'the check passes' eval '"$creto" config check --home "$home/node3" >/dev/null'
check 'it finds a port in use' finds 5 'api.listen: another program' --set api.listen=127.0.0.1:"$api_port"
check 'it finds an address of another machine' finds 5 'p2p.listen: cannot listen' --set p2p.listen=192.0.2.1:7000
check 'it finds data that is gone' finds 2 'is its disk mounted' --set storage.path="$top/none/data"
check 'it finds a disk that is not mounted' finds 74 'is its disk mounted' --set storage.path="$top/data"
check 'and again after a start has made the folder' finds 74 'is its disk mounted' --set storage.path="$top/data"
check 'it finds a file in the place of the data' finds 74 'is no folder' --set storage.path="$top/other/validator.json"
touch "$home/node3/data/bars"
for part in bars epochs log log/00000000.seg state state/history index; do
    chmod u-rw "$home/node3/data/$part"
    check "it finds that $part cannot be opened" finds 2 "data/$part: Permission denied"
    chmod u+rw "$home/node3/data/$part"
done
echo damaged >"$home/node3/keys/epoch"
check 'it finds a damaged vote' finds 74 'creto repair'
check 'which forgets it' eval 'works "$creto" repair --apply --home "$home/node3" && [ ! -e "$home/node3/keys/epoch" ]'
check 'status asks the address in creto.conf' contains "$("$creto" status --home "$home/node0")" node0

# ---- a network whose folder is gone ----
mv "$home" "$top/gone"
out=$(start)
check 'validators of a removed network are found' contains "$out" 'still run'
check 'the advice ends them' eval "$(advice "$out") >/dev/null"
check 'and then a network can be made there' eval 'start >/dev/null'
