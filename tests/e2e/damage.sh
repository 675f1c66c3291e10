#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: whatever file of a stopped node is damaged, the node comes back: it repairs the file, makes it again, or
# names it and a way out that works.
# Method: one file after the other of node 3 is damaged at a random place in a random way; then it is started, and
# whatever its message advises is done, until it is ready. DAMAGE_ROUNDS goes through all files more often,
# DAMAGE_SEED decides where and how. Not creto.conf: a text of the operator has no check sum, and another port in it is
# as good as the right one.
. "$(dirname "$0")/lib.sh"
RANDOM=${DAMAGE_SEED:-14}
rounds=${DAMAGE_ROUNDS:-1}
node=$home/node3
noise() { seq "$1" $(($1 + 9999)) | gzip -n | tail -c +64 | head -c "$2"; } # noise SEED BYTES: always the same
pages() { head -c 16M "$1" | od -A d -t x8 -w4096 | awk '/ [0-9a-f]*[1-9a-f]/ {print $1 + 0}'; } # that are not zero

damage() { # damage FILE: prints what was done
    local file=$1 offsets at bytes
    read -r -d '' -a offsets < <(pages "$file")
    at=${offsets[RANDOM % (${#offsets[@]} + (${#offsets[@]} == 0))]:-0}
    bytes=$(($(stat -c %s "$file") - at))
    [ $bytes -le 4096 ] || bytes=4096
    case $((RANDOM % 4)) in
        0) # a few bytes
            at=$((at + RANDOM % (bytes + 1))) bytes=$((1 + RANDOM % 8))
            noise $RANDOM $bytes | dd of="$file" bs=1 seek=$at conv=notrunc status=none
            printf '%d bytes at %d' $bytes $at ;;
        1) # a page
            noise $RANDOM $bytes | dd of="$file" bs=4096 seek=$((at / 4096)) conv=notrunc status=none
            printf 'noise at %d' $at ;;
        2)
            head -c $bytes /dev/zero | dd of="$file" bs=4096 seek=$((at / 4096)) conv=notrunc status=none
            printf 'zeros at %d' $at ;;
        3)
            at=$((at + RANDOM % (bytes + 1)))
            truncate -s $at "$file"
            printf 'cut at %d' $at ;;
    esac
}

start() { # until it is ready, or has ended with $code
    : >"$home/log"
    "$creto" start --home "$node" --set node.genesis="$node/genesis.json" 2>"$home/log" &
    pid=$!
    started+=($pid)
    settled() { grep -q event=ready "$home/log" || ! kill -0 $pid 2>/dev/null; }
    wait_until 40 settled || { echo '      neither ready nor ended'; tail -n 3 "$home/log"; return 1; }
    kill -0 $pid 2>/dev/null && return
    wait $pid
    code=$?
    return 1
}
# A node ends by itself when it finds damage later. Then it is started again, as the service does.
# That can also happen just when it gets the signal.
stop() {
    kill -TERM $pid 2>/dev/null
    wait $pid && return
    grep -q 'restart: ' "$home/log" && start && kill -TERM $pid && wait $pid || { tail -n 3 "$home/log"; false; }
}
takes_transactions() {
    kill -0 $pid 2>/dev/null || start || return 1
    put 3 last yes --wait final --timeout 3 >/dev/null
}

# What the message says, to the letter; files that only their owner has are put back.
follow() { # follow FILE
    local text
    text=$(grep event=failed "$home/log" | tail -n 1)
    case $text in
        '') return 1 ;;
        *"'creto repair'"*) works "$creto" repair --apply --home "$node" ;;
        *"'creto key restore'"*)
            works "$creto" key restore "$home/kept" --replace --home "$node" ;;
        *"'creto guard forget'"*) works "$creto" guard forget --home "$node" ;;
        *"start again"* | *"restart: "*) ;;
        *) cp -p "$home/kept/${1##*/}" "$node/$1" ;;
    esac
}
survives() { # survives FILE: at most five starts
    local try
    for try in 1 2 3 4 5; do
        start && return
        [ "$code" -ge 128 ] && continue # a crash: the service starts it again
        follow "$1" || break
    done
    tail -n 3 "$home/log"
    return 1
}

idle_ms=100
must 'four nodes come up' up 4 --epoch-rounds 12
check 'a transaction is final' eval 'put 3 first yes --wait final >/dev/null'
check 'node 3 has voted on the end of an epoch' wait_until 30 test -e "$node/keys/epoch"
check 'node 3 stops' localnet kill 3
mkdir "$home/kept"
cp "$home/genesis.json" "$node"
cp "$home/genesis.json" "$home/kept"
must 'its keys are backed up' works "$creto" key backup "$home/kept" --home "$node"
must 'node 3 starts by itself' start
for ((round = 0; round < rounds; round++)); do
    for file in $(cd "$node" && find . -type f ! -name 'node.*' ! -name creto.conf -printf '%P\n' | sort); do
        stop
        check "it ends well" equal $? 0
        [ -s "$node/$file" ] || { start; continue; }
        how=$(damage "$node/$file")
        check "$file: $how" survives "$file"
    done
done
check 'node 3 takes transactions' wait_until 30 takes_transactions
check 'all nodes agree' agree 0 1 2 3
