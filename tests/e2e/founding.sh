#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: docs/guides/network.md works as written, in at most 25 commands and without passing a secret. Its network then
# outlives its certificates, admits a fifth organisation, and restores a node from the key backup alone.
# Method: each server and workstation has its own network and mount namespace, and sees only its own files.
namespaces=--net
. "$(dirname "$0")/lib.sh"
need_namespaces
guides=${CRETO_ROOT:?}/docs/guides
unset XDG_DATA_HOME CRETO_CONTEXT CRETO_API CRETO_KEY CRETO_TRUST CRETO_NODE_HOME
mkdir "$home"/{hosts,here,clock} && touch "$home/names"
export INJECT_FOLDER=$home/clock PATH=$CRETO_BIN_DIR:$PATH LD_PRELOAD=$(inject_library)
mount -t tmpfs none /run && mount --bind "$home/names" /etc/hosts && ip link add hub up type bridge || exit

# ---- hosts ----
hosts=0
add_host() {
    hosts=$((hosts + 1))
    mkdir -p "$home/hosts/$1"/{var/creto,work} "$home/node-$1"
    ip netns add "$1" && ip link add "port$hosts" up master hub type veth peer name eth0 netns "$1" || exit
    printf '%s\n' 'link set lo up' 'link set eth0 up' "address add 192.0.2.$hosts/24 dev eth0" | ip -n "$1" -batch -
    echo "192.0.2.$hosts $1.example" >>"$home/names"
}
for host in bank{1..5} desk{1..5} auditor; do add_host $host; done

sudo() { if [ "$1" = -u ]; then HOME=/var/lib/creto "${@:3}"; else "$@"; fi; }
systemctl() {
    [ "$*" = 'enable --now creto' ] || return
    $(sed -n 's|^ExecStart=/usr/bin/||; T; s|/%i||p' "$CRETO_ROOT/ops/systemd/creto@.service") &>>"$logs/node.log" &
    echo $! >"$logs/pid"
}
export -f sudo systemctl
on() { # on HOST COMMANDS
    logs=$home/node-$1 HOME=$home/here/work nsenter --net="/run/netns/$1" unshare --mount bash -ec "
        mount -n --bind '$home/hosts/$1' '$home/here'; mount -n -t tmpfs none '$home/hosts'
        mount -n --bind '$home/here/var' /var/lib; cd; $2"
}
stop() { kill -KILL "$(<"$home/node-$1/pid")" && rm "$home/node-$1/pid"; }
also_ended() { for host in bank{1..5}; do [ ! -e "$home/node-$host/pid" ] || stop $host; done; }

send() { # send HOST FILE HOST [NAME]: it must be no secret
    local file=$home/hosts/$1/work/$2
    ! grep -E 'PRIVATE KEY|^https?://[^ ]+ [^ ]+$' "$file" >/dev/null || must "$2 is no secret" false
    cp "$file" "$home/hosts/$3/work/${4:-$2}"
}

# ---- the guide ----
block() { # block PAGE HEADING NUMBER: the commands of that block, one on each line
    awk -v heading="## $2" -v number="$3" '/^## / {chosen = $0 == heading}
        {sub(/^ +/, "")}
        /^```/ {fences += chosen; is_transcript = /console/; next}
        chosen && fences == 2 * number - 1 && (!is_transcript || sub(/^[$>] +/, ""))' "$guides/$1" | sed -z 's/\\\n//g'
}
typed=0 fingerprint= proposal= said=
follow() { # follow HOST HEADING NUMBER [PAGE]
    local commands
    commands=$(block "${4:-network.md}" "$2" "$3" | sed -E "s/FINGERPRINT|08d26e68\.{3}/$fingerprint/
        s/b48e567b\.{3}/$proposal/; s/(--name |--own |https:..)bank1/\1bank${1: -1}/g")
    [ -n "$commands" ] || return
    typed=$((typed + $(wc -l <<<"$commands")))
    said=$(on "$1" "$commands" 2>&1) || { echo "      $said"; false; }
}
said_after() { awk -v name="$1" '$1 == name {print $2}' <<<"$said"; }
is_healthy() { on "$1" 'creto status --home /var/lib/creto' &>/dev/null; }

create_keys() { # create_keys NUMBER
    follow "desk$1" '1. Create the keys' 1 && send "desk$1" owner.json "bank$1" &&
        follow "bank$1" '1. Create the keys' 2 && send "bank$1" ../var/creto/validator.json desk1 "bank$1.json"
}
join() { send desk1 network.json "bank$1" && follow "bank$1" '3. Join' 1; }
open_desk() { # open_desk NUMBER: the token stays in the organisation
    follow "bank$1" '4. Write a record' 1 && mv "$home/hosts/bank$1/var/creto/desk.tokens" "$home/hosts/desk$1/work/"
    sleep 3 # until the node has the token
}
audit() {
    follow desk1 '5. Verify the receipt' 1 && send desk1 network.json auditor &&
        send desk1 invoice.tlog-proof auditor && follow auditor '5. Verify the receipt' 2
}

for n in 1 2 3 4; do must "bank$n creates its keys" create_keys $n; done
must 'the coordinator writes the network file' follow desk1 '2. Write the network file' 1
check 'and learns how many may fail' contains "$said" 'any 1 of the 4 validators may fail'
fingerprint=$(said_after fingerprint)
for n in 1 2 3 4; do must "bank$n joins" join $n; done
for n in 1 2 3 4; do must "bank$n is ready" wait_until 30 is_healthy bank$n; done
check 'as its status says' follow bank1 '3. Join' 2
must 'a member creates a token' open_desk 1
must 'and a context' follow desk1 '4. Write a record' 2
must 'and writes a record' follow desk1 '4. Write a record' 3
must 'an auditor verifies its receipt with the first fingerprint' audit
check "that took $typed commands" test $typed -le 25
check 'the guide has at most 700 words' test "$(wc -w <"$guides/network.md")" -le 700
check 'a host does not see the keys of another' fails_with 2 '' on bank2 "ls '$home/hosts/bank1'"
check 'a stranger is refused' fails_with 6 401 on auditor 'creto get invoice/42 --context network.json'
check 'the context of join reads' contains "$(on bank2 'sudo -u creto creto get invoice/42')" paid
check "and proves the file at the member's own node" works on bank2 \
    'sudo -u creto creto context check --home /var/lib/creto'
check 'the keys are backed up' works on bank4 'creto key backup safe --home /var/lib/creto'

# ---- two lifetimes of a certificate later ----
serial() {
    on auditor 'openssl s_client -connect bank1.example:7443 </dev/null 2>/dev/null | openssl x509 -noout -serial'
}
is_renewed() { [ "$(serial)" != "$former" ]; }
for days in 70 140 210; do
    former=$(serial)
    echo $((days * 86400)) >"$home/clock/clock-s"
    must "after $days days the certificate is renewed" wait_until 10 is_renewed
    check 'and the client writes as before' works on desk1 "creto put day $days --key owner.key"
done
check 'a client with the clock of the founding refuses that certificate' \
    fails_with 6 'not yet valid' on desk1 'INJECT_FOLDER=. creto get day'

# ---- a fifth organisation ----
for n in 2 3; do
    send desk1 network.json desk$n
    must "bank$n creates a token" open_desk $n
    must 'and stores its context' works on desk$n \
        "creto context add trade-1 network.json --own bank$n --token-file desk.tokens"
done
must 'the newcomer creates its keys' create_keys 5
must 'a member proposes it' follow desk1 'Adding a validator' 1 validators.md
proposal=$(said_after proposal) fingerprint=$(said_after fingerprint)
for n in 2 3; do must "bank$n approves" follow desk$n 'Adding a validator' 2 validators.md; done
send desk1 network.json bank5
must 'the newcomer joins' follow bank5 'Adding a validator' 3 validators.md
must 'and is ready when the chain has followed the clock into the next epoch' wait_until 90 is_healthy bank5
check 'meanwhile it has said that it must wait' grep -q 'must wait for the epoch' "$home/node-bank5/node.log"
send desk1 network.json desk5
must 'it creates a token' open_desk 5
must 'and stores its context' works on desk5 \
    'creto context add trade-1 network.json --own bank5 --token-file desk.tokens'
check 'it registers its owner' follow desk5 'Adding a validator' 4 validators.md
check 'and hands the validator over' follow bank5 'Adding a validator' 5 validators.md

# ---- a lost server ----
stop bank4
rm -r "$home/hosts/bank4/var/creto"
must 'the key backup is restored on a new disk' works on bank4 'creto key restore safe --home /var/lib/creto'
on bank4 'sudo systemctl enable --now creto'
must 'the node needs nothing else' wait_until 60 is_healthy bank4
send desk1 network.json desk4
must 'it creates a token' open_desk 4
check 'and clients accept its certificate' contains "$(on desk4 \
    'creto context add trade-1 network.json --own bank4 --token-file desk.tokens && creto get day' 2>&1)" 210
