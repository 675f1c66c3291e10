#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: `creto localnet` does what its options and its own output say, and names its folder.
# Method: one validator. The folders without HOME are tried on empty mounts, where a mount namespace can be made.
. "$(dirname "$0")/lib.sh"
export XDG_DATA_HOME=$home/data
rules=(--protocol 2 --epoch-rounds 30 --set token_decimals=2,gc_depth=32,emission_ms=10m)
again() { "$creto" localnet up --home "$home" "$@"; }

must 'one validator comes up' start_network 1 "${rules[@]}"
check 'it is counted' contains "$(<"$home/up.txt")" '1 validator ready'
check 'its folder is named' contains "$(<"$home/up.txt")" "are in $home"
check 'the proposed put and get work' contains "$(eval "$(grep ' invoice/' "$home/up.txt")" | tail -n 1)" paid
check 'so does the proposed kill' equal "$(eval "$(grep ' kill node0' "$home/up.txt")")" 'node0 killed'
for word in node node1 node-0; do
    check "$word is no node" fails_with 2 'node0 to node0' "$creto" localnet kill $word --home "$home"
done

for option in '--protocol 1' '--epoch-rounds 31' '--set token_decimals=3' '--set gc_depth=33' '--set emission_ms=1h'; do
    named=${option%=*}
    check "another $option is refused" fails_with 7 "another ${named% [0-9]*};" again $option
done
check 'and nothing was started' eval '! alive 0'
check 'an unknown setting is a mistake' fails_with 2 'not a parameter' again --set colour=1
check 'the same options start it again' works again "${rules[@]}"
check 'so does a default' works again --set economy=0
localnet down

rm -r "$home/genesis.json" "$home/node0"
check 'an interrupted command is completed' works again --protocol 1
check 'with its options' equal "$(get 0 /v1/protocol | jq .protocol)" 1
check 'protocol 1 has no settings' fails_with 7 'another --set economy' again --set economy=0
localnet down

rm -r "$home/genesis.json" "$home/node0"
check 'a long idle delay has a warning' fails_with 0 'for outdated' again --set idle_delay_us=23s

# ---- without HOME ----
account_home=$(getent passwd 0 | cut -d : -f 6) # in the namespace the user is root
without_home() { # without_home COMMAND: the output of `localnet status` after it
    unshare --map-root-user --mount bash -c 'exec 3<"$1" && mount -t tmpfs none /var/lib && mount -t tmpfs none "$2" &&
        eval "$3" && env -u HOME -u XDG_DATA_HOME /dev/fd/3 localnet status' - "$creto" "$account_home" "$1" 2>&1
}
if unshare --map-root-user --mount mount -t tmpfs none /var/lib 2>/dev/null; then
    check 'the home of the account is taken' contains "$(without_home true)" "in $account_home/.local/share/creto/"
    check 'data in /var/lib/creto is found' contains "$(without_home 'mkdir -p /var/lib/creto/localnet')" 'in /var/lib/'
    check 'a read-only home is not taken' contains "$(without_home 'mount -o remount,bind,ro "$2"')" 'in /var/lib/'
else
    skip 'the folders without HOME need a mount namespace'
fi
