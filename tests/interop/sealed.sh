#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: both libraries follow docs/spec/sealed.md. They, the command and the real age open what each other one seals.
# Method: two nodes, on which the tests of both libraries run side by side; then a recovery from a backup.
# packages.sh must have built the packages.
. "$(dirname "$0")/../e2e/lib.sh"
js=$CRETO_ROOT/clients/js py=$CRETO_ROOT/clients/python python=$CRETO_ROOT/.deps/python/bin/python
export NODES PYTHONPATH=$py PYTHONPYCACHEPREFIX=$CRETO_ROOT/build/pycache XDG_DATA_HOME=$home XDG_STATE_HOME=$home
unset PYTHONDONTWRITEBYTECODE
NODES=$(urls 0 1)
umask 077
cd "$home" || exit 1
at() { timeout 60 "$creto" "$@" --home "$home"; }
in_js() { timeout 200 node "$js/test/live/$1.js" "${@:2}"; }
in_python() { timeout 200 "$python" "$py/tests/live_$1.py" "${@:2}"; }
in_both() { # in_both TEST [STEP]
    works in_js "$@" &
    works in_python "$1" ${2:+"Step.$2"}
    local status=$?
    wait $! && return $status
}

must 'two nodes come up' eval 'up 2 && works at trust new'
check 'the rules, in JavaScript and Python' in_both sealed

# ---- an exchange ----
# In the step "write" each party makes the collection of/PARTY, with an empty value in generation 1 and a large one in
# generation 2, discloses that, and leaves its files as PARTY.*. In "read" it opens those of the others, and writes.
age=$CRETO_ROOT/.deps/age/bin/age
: >empty
printf 'plaintext %06443d' 0 >large
to_hex() { basenc --base16 -w0 | tr A-F a-f; }
from_hex() { tr -d '\n' | tr a-f A-F | basenc --base16 -d; }
record() { get 0 "/v1/state?prefix=$1" | jq -r ".records[0].$2"; }
binding() { # binding SENDER KEY
    local genesis
    genesis=$(jq -r .genesis_id trust.json)
    echo "creto-sealed-1 $({ from_hex <<<"$genesis$1" && printf %s "$2"; } | sha256sum | cut -c-64)"
}
age_opens_and_seals() { # age_opens_and_seals PARTY GENERATION VALUE
    local name=of/$1 sender grants
    sender=$(jq -r .manager "$1.json") grants=$(record "$name/.grant/" key | cut -d/ -f-4)
    record "$grants/$2/" value.hex | from_hex | "$age" -d -i "$1.age" >generation &&
        cmp <(record "$name/$3" value.hex | from_hex | "$age" -d -i generation) \
            <(binding "$sender" "$name/$3" && cat "$3") &&
        { binding "$sender" "$name/age-$3" && cat "$3"; } | "$age" -e -i generation | to_hex |
        jq -cR --arg key "$name/age-$3" '{op: "put", $key, value: {hex: .}}' |
            works at tx submit - --key "$1.key" --api "$(url 0)"
}
sealed() { at "${@:2}" --seal "$1.json" --trust trust.json; } # sealed PARTY COMMAND...
settle() { wait_until 10 reached 1 "$(commit_of 0)" && wait_until 10 reached 0 "$(commit_of 1)"; }
command_writes() {
    cp client.key command.key && works at seal key command.age &&
        works at seal new of/command --reader command.key \
            --out command.json --trust trust.json &&
        works sealed command put of/command/empty '' && works at seal renew command.json --trust trust.json &&
        works sealed command put of/command/large "$(<large)" &&
        works sealed command seal disclose of/command/large --identity command.age --out command
}
command_reads() { # command_reads PARTY VALUES-OF-THE-OTHERS
    equal "$(sealed "$1" list "of/$1/" --identity "$1.age" --json | jq -cs --rawfile large large \
        'map(.value | if . == $large then "LARGE" else . end) | sort')" "[\"\",\"\",\"LARGE\",\"LARGE\",$2]" &&
        contains "$("$creto-verify" "$1.tlog-proof" --open "$1.secret" --trust trust.json)" "$(<large)"
}
must 'the libraries write' in_both sealed_exchange write
must 'and the command' eval 'settle && command_writes && settle'
for party in js python command; do
    check "age opens the values of $party" \
        eval 'age_opens_and_seals $party 1 empty && age_opens_and_seals $party 2 large'
done
must 'the command changes a collection of a library' works at seal renew js.json --key js.key --trust trust.json
settle
check 'the libraries open the values and disclosures of the others, and of age' in_both sealed_exchange read
check 'so does the command: JavaScript' command_reads js '"by python"'
check 'Python' command_reads python '"by js"'
check 'and what both have written to its own collection' command_reads command '"by js","by python"'
check 'no node has a plaintext' eval 'grep -rqa garbage node0 && ! grep -rla "plaintext[ 0-9]\{2\}" node?'

# ---- a recovery undoes a removal ----
on() { works "$creto" "${@:2}" --home "node$1"; }
must 'collections have two readers' in_both sealed_recovery create
must 'then comes a backup' on 0 backup new saved
must 'and a removal' in_both sealed_recovery remove
localnet down
rm -r node{0,1}/data
must 'the nodes recover from the backup' eval 'on 0 backup restore saved && on 1 backup restore saved &&
    on 0 recover new m.json && on 0 recover sign m.json && on 1 recover sign m.json'
origin=$("$creto" recover show m.json --json --home node0 | jq -r '"\(.epoch):\(.origin)"')
must 'and go on' eval 'on 0 recover apply m.json && on 1 recover apply m.json && start_network 2'
must 'the trust file follows' works at trust update --trusted "$origin"
check 'writers stop until the manager renews the head, without the removed reader' in_both sealed_recovery renew
