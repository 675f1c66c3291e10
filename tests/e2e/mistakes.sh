#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: a slip of a user or operator is named with its way out: the wrong folder, the wrong user, output that
# cannot be written. No command answers for another folder, and none loses what it was asked for in silence.
# Method: one node below a folder whose name has letters, quotes and spaces; each slip, and what its message says.
. "$(dirname "$0")/lib.sh"
top=$home
home="$top/Jürgen's \"first\" net"
also_ended() { rm -rf "$top"; }
says() { # says CODE TEXT COMMAND...
    local out code=$1 text=$2
    shift 2
    out=$("$@" 2>&1)
    equal $? "$code" && contains "$out" "$text"
}
advice() { sed 's/.*: //' <<<"$1" | tail -n 1; } # the command at the end of a message
mkdir "$home"
must 'a node comes up' up 1
cd "$top" || exit 1

# ---- a long public key ----
on_terminal() { python3 -c 'import pty, sys; pty.spawn(sys.argv[1:])' "$@" </dev/null; }
public=$("$creto" key show "$home/client.key" --json | jq -r .key)
check 'a script gets the whole key' contains "$("$creto" key show "$home/client.key")" "key        $public"
check 'a terminal gets its beginning' contains "$(on_terminal "$creto" key show "$home/client.key")" \
    "${public:0:32}... (--json"

# ---- output that cannot be written ----
check 'lost output is no success' says 5 'cannot write to standard output' \
    bash -c '"$0" keys show "$1/client.key" --json >/dev/full' "$creto" "$home"
export XDG_DATA_HOME=$top/data
pay() { "$creto" tx submit payment --key "$home/client.key" --api "$(url 0)" --json; }
printf '{"op":"put","key":"a","value":"b"}' >payment
check 'an outcome that was not printed is not known' says 5 'run the same command again' eval 'pay >/dev/full'
id=$("$creto" tx pending --json | jq -r '.pending[0].id')
check 'the same command tells it, and sends nothing new' equal "$(pay 2>repeated | jq -r .id)" "$id"
check 'it cannot know which run has executed it' grep -q 'may have executed only now' repeated

# ---- the wrong folder ----
check 'status does not answer for another folder' says 3 'there is no folder' "$creto" status --home typo
check 'nor does config show' says 3 'there is no folder' "$creto" config show --home typo
out=$("$creto" start --home "an \"other\" one" 2>&1)
check 'a start without a folder is refused' equal $? 2
check 'the advice makes a validator' eval "$(advice "$out") >/dev/null"
check 'whose genesis is missing' says 3 'put the genesis.json there' "$creto" config check --home "an \"other\" one"
check 'a variable that is not set is no folder' says 2 '--home wants a value' "$creto" localnet up --home ''
check 'a validator is no place for a local network' says 7 'choose another --home' \
    "$creto" localnet up --home "an \"other\" one"
check 'a local network is no place for a validator' says 7 'choose another --home' "$creto" init --home "$home"
mkdir foreign && echo mine >foreign/client.key && chmod 600 foreign/client.key
check 'a network without a usable key is not made' says 2 'is not an ML-DSA key' \
    "$creto" localnet up -n 1 --home foreign --api-port $((api_port + 1)) --p2p-port $((p2p_port + 1))

# ---- where nothing can be written ----
out=$("$creto" init --home /sys/none 2>&1)
check 'a folder that cannot be made has a reason' eval '[[ $out == *"not permitted"* || $out == *permissions* ]]'

check 'nor is a file made in a folder that is not there' says 3 'its folder does not exist' "$creto" keys new none/key
check 'a folder is no key, whatever its mode' says 6 'is not a regular file' "$creto" keys show foreign

# ---- the wrong user ----
key=/etc/shadow owner=root
if [ $EUID = 0 ]; then
    key=$top/theirs owner=nobody
    cp "$home/client.key" "$key" && chown nobody "$key"
fi
check "another user's key is named as such" says 6 "sudo -u $owner" "$creto" keys show "$key"

# ---- messages in the log ----
localnet kill 0
mv "$home/node0/data" "$top/away"
check 'a node without its data does not start' eval '! localnet restart 0 2>/dev/null'
text=$(grep event=failed "$home/node0/node.log" | sed 's/\\\(.\)/\1/g') # as logfmt has it
check 'its log names the folder as it is' contains "$text" "there is no log '$home/node0/data/log'"
mv "$top/away" "$home/node0/data"
ln -s /dev/zero "$home/node0/epochs.json"
check 'an endless epochs.json is refused' says 2 'larger than 4 MiB' "$creto" start --home "$home/node0"
rm "$home/node0/epochs.json"
check 'a genesis of the past is no reason to warn' eval '! grep -q genesis-in-future "$home/node0/node.log"'
"$creto" init --home early --name early --address "127.0.0.1:$((p2p_port + 2))" >/dev/null
"$creto" genesis new --chain early --validator early/validator.json early/genesis.json \
    --timestamp-ms $((($(date +%s) + 400 * 86400 + 5400) * 1000)) >/dev/null 2>&1
"$creto" start --home early --set api.listen="127.0.0.1:$((api_port + 2))" 2>early.log &
started+=($!)
check 'one of the future is, and the log says how far ahead it is' \
    wait_until 10 grep -q 'event=genesis-in-future ahead_s=3456.* is 400d1h[23][09]m' early.log

# ---- a damaged list of the network ----
check 'node 0 starts again' localnet restart 0
echo '{' >"$home/localnet.json"
out=$("$creto" localnet status --home "$home" 2>&1)
check 'a damaged list is named' contains "$out" 'remove that file'
rm "$home/localnet.json"
check 'the advice ends the nodes' contains "$(eval "$(advice "$out")")" 'ended: 1'
