#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: all validators replace their keys in turn under load, and lose no transaction; the replaced keys lose their
# rights; the certificates prove the new keys, also when some are skipped; an older backup stays usable.
# Method: four nodes with epochs of 100 rounds. It prints the most commits in a row that a validator did not lead in the
# 1,000 commits from shortly before its rotation. For a quiet machine: E2E_GAP_MAX=8 makes that a check, and E2E_RATE
# sets the transactions per second.
. "$(dirname "$0")/lib.sh"
in_epoch() { [ "$(field "$1" .epoch 2>/dev/null || echo 0)" -ge "$2" ] 2>/dev/null; }
certified() { [ "$(metric "$1" creto_epoch_certified)" -ge "$2" ] 2>/dev/null; }
about() { get 0 /v1/validators | jq -r --arg n "$1" ".validators[] | select(.name == \$n) | $2"; }
rotate() { "$creto" validator rotate --home "$home/node$1" --json "${@:2}" 2>/dev/null | jq -r .result; }
rotated_in() { sed -n 's/.*event=keys-rotated epoch=\([0-9]*\).*/\1/p' "$home/node$1/node.log" | tail -n 1; }
has_rotated() { [ ! -e "$home/node$1/keys/next" ] && [ -n "$(rotated_in "$1")" ]; }
renewed() { [ "$(grep -h 'peer-down.*key was replaced' "$home"/node?/node.log | grep -c "validator=node$1")" -ge 3 ]; }
gap_of() { # gap_of NODE EPOCH
    local from
    from=$(($(get 0 "/v1/epochs/$2" | jq .commit_index) - 50))
    get 0 "/v1/commits?from=$((from > 0 ? from : 1))&limit=1000" | jq --argjson seat "$(about "node$1" .seat)" '
        [foreach (.commits[].leaders // empty) as $l (0; if any($l[]; .validator == $seat) then 0 else . + 1 end)]
        | max'
}

idle_ms=20
must 'four nodes come up' up 4 --epoch-rounds 100
"$creto" bench --api "$(urls 0 3)" --clients 2 --ops-per-tx 1 --op-bytes 64 --rate "${E2E_RATE:-30}" \
    --seconds 10 --json >"$home/bench.json" &
bench=$!
started+=($bench)

trust() { "$creto" trust "$@" "$home/trust.json" --home "$home"; }
proves() { "$creto-verify" "$home/$1" --trust "$home/trust.json" "${@:2}"; }
check 'an auditor has a receipt' eval 'works put 0 keys old --receipt "$home/old" && works trust new --out'
id=$(about node0 .validator)
backup() { "$creto" backup "$1" "$home/backup" --home "$home/node0" >/dev/null; }
check 'node 0 is backed up' backup create
for n in 0 1 2 3; do
    by=()
    [ $n != 1 ] || by=(--key "$home/client.key") # the operator account
    check "node $n asks for new keys" equal "$(rotate $n "${by[@]}")" ok
    must 'it changes to them with an epoch' wait_until 30 has_rotated $n
    epoch[n]=$(rotated_in $n)
    check 'that epoch is certified' wait_until 20 certified 0 "${epoch[n]}"
done
check 'the others end the connections of the old keys' wait_until 20 eval \
    'renewed 0 && renewed 1 && renewed 2 && renewed 3'
for n in 0 1 2 3; do
    check "node $n is ready" wait_until 20 is_ready $n
    gap=$(gap_of $n "${epoch[n]}")
    echo "      at most $gap commits in a row without it as a leader"
    [ -z "${E2E_GAP_MAX:-}" ] || check 'that is few enough' test "$gap" -le "$E2E_GAP_MAX"
done
wait $bench
check 'the benchmark lost nothing' equal "$? $(jq '.submitted - .final' "$home/bench.json")" '0 0'
check 'no node has restarted' equal "$(cat "$home"/node?/node.log | grep -c event=started)" 4
check 'no vote was left out or forged' eval '! grep -E "epoch-not-signed|peer-cut" "$home"/node?/node.log'

put 0 keys new --receipt "$home/new" >/dev/null
check 'new keys are not trusted' fails_with 5 'trust update' proves new
check 'until the file is updated' eval 'works trust update && works proves new && works proves old'
check 'which has dropped nobody' eval '! ls "$home"/trust.json.before-* 2>/dev/null'
check 'and knows the last commit of the first keys' equal \
    "$(jq .committees[0].last_commit "$home/trust.json")" "$(get 0 "/v1/epochs/${epoch[0]}" | jq .commit_index)"
jq 'del(.committees[].last_commit)' "$home/trust.json" >"$home/older.json"
check 'an older file is told to be renewed' \
    fails_with 0 'trust new' "$creto" trust update "$home/older.json" --home "$home"
check 'their receipt has a warning' contains "$(proves old)" 'signers are retired'
check 'is not enough for the strict' fails_with 5 retired proves old --strict
check 'and proves no age' fails_with 5 retired proves old --expect age=3600
works "$creto" tx receipt "$(proves old --json | jq -r .id)" --out "$home/again" --api "$(url 0)"
check 'until it is fetched again' works proves again --strict
check 'former keys can be dropped' contains "$(trust update --since "${epoch[3]}" 2>&1)" 'the former file'
check 'then they prove nothing' eval 'works proves new && fails_with 5 quorum proves old'

old=$home/node0/keys/old/${id:0:16}/consensus.key
check 'the id stays' equal "$(about node0 .validator)" "$id"
check 'the new key owns the seat' equal "$(about node0 '.owner == .signer and .owner != .validator')" true
profile() { "$creto" validator profile "$@" --api "$(url 0)" --json 2>/dev/null | jq -r '.result // .error'; }
check 'the old key does not' equal "$(profile node0 --owner "$id" --key "$old")" not-owner
mkdir "$home/back"
cp -r "${old%/*}" "$home/back/keys"
jq '.validators[] | select(.name == "node0")' "$home/genesis.json" >"$home/back.json"
check 'no consensus key comes back' equal \
    "$(profile node0 "$home/back.json" --home "$home/back" --key "$home/client.key")" known-key
check 'a name stays' contains "$(profile node1 "$home/back.json" --key "$home/client.key")" 'keeps its name'

check 'node 1 is killed' localnet kill 1
check 'its configuration is still good' eval '"$creto" config check --home "$home/node1" >/dev/null'
check 'it restarts with its new keys' eval 'localnet restart 1 && wait_until 30 is_ready 1'
jq --arg a "127.0.0.1:$((p2p_port + 5))" '.address = $a' "$home/node2/validator.json" >"$home/moved.json"
wait_until 30 eval '[ "$(field 2 .round)" -le 20 ]' # so that the address is still pending at the rotation
check 'node 2 gets another address' equal \
    "$(profile node2 "$home/moved.json" --key "$home/node2/keys/consensus.key" --register)" ok
check 'and asks for new keys' equal "$(rotate 2)" ok
check 'it changes to them' wait_until 30 has_rotated 2
check 'and keeps the new address' equal "$(about node2 .address)" "127.0.0.1:$((p2p_port + 5))"
check 'it moves there' wait_until 30 grep -q event=address-changed "$home/node2/node.log"
check 'and all are connected again' wait_until 30 eval '[ "$(field 2 .peers_up)" = 3 ] && is_ready 2'

last=$(($(field 0 .epoch) + 2))
check 'more epochs are certified' wait_until 30 certified 0 $last
show() { "$creto" epoch show $last --api "$(url 0)" "$@" >/dev/null 2>&1; }
verify() { "$creto" epoch verify --genesis "$home/genesis.json" --json "$@" 2>/dev/null; }
check 'there is a chain and a proof' eval \
    'show --chain --out "$home/chain.json" && show --proof --out "$home/proof.json"'
check 'the chain proves the epoch' equal "$(verify "$home/chain.json" | jq .epoch)" $last
check 'the proof proves the same' equal "$(verify "$home/proof.json")" "$(verify "$home/chain.json")"
check 'with fewer certificates' test "$(jq length "$home/proof.json")" -lt "$(jq length "$home/chain.json")"
jq '.[-1]' "$home/proof.json" >"$home/last.json"
verify "$home/last.json" >/dev/null
check 'the keys of the genesis do not prove the last one' equal $? 4
trusted=$((last - 1)):$(get 0 /v1/epochs/$((last - 1)) | jq -r .origin)
check 'a proof can pass a trusted epoch' eval \
    'show --proof --via $((last - 1)) --out "$home/via.json" && verify "$home/via.json" --trusted "$trusted" >/dev/null'
check 'node 0 gets back its backup from before all changes' eval \
    'localnet kill 0 && rm -r "$home/node0/data" && backup restore'
check 'with the proof it catches up and signs' eval \
    '"$creto" init --home "$home/node0" --epochs "$home/proof.json" >/dev/null &&
    localnet restart 0 && wait_until 40 is_ready 0'
check 'all agree' agree 0 1 2 3
check 'nobody signed twice' equal "$(for n in 0 1 2 3; do metric $n creto_equivocations_total; done | sort -u)" 0

# The transport key stays, so that node 3 is not cut off before it sees the epoch.
"$creto" init --home "$home/heir" --name node3 --address "$(about node3 .address)" >/dev/null
jq -s '.[0] + {transport_key: .[1].transport_key}' "$home"/{heir,node3}/validator.json >"$home/heir.json"
check 'the decider replaces the key of node 3' equal \
    "$(profile node3 "$home/heir.json" --home "$home/heir" --key "$home/client.key")" ok
check 'node 3 says so' wait_until 30 grep -q event=key-replaced "$home/node3/node.log"
check 'and what to do' wait_until 10 eval '[[ $(field 3 .advice) = *"stop this node"* ]]'
