#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: the commands, the C library and the gateway deploy, call, query and upgrade contracts, run each call once, and
# show what contracts did as text (docs/guides/contracts.md).
# Method: four validators, and the contracts counter, token and tests/contracts/mirror.c. The setting fuel_per_second 0
# holds calls back, so that a command can be killed while its call is open.
. "$(dirname "$0")/lib.sh"
cd "$home" || exit 1
export XDG_DATA_HOME=$home/data CRETO_API=$(urls 0 1 2 3) CRETO_KEY=$home/client.key
modules=$home/modules
must 'the modules are built' works make -C "$CRETO_ROOT/contracts" OUT="$modules" "$modules"/{counter,token,mirror}.wasm

contract() { "$creto" contract "$@"; }
says() { fails_with 0 "$@"; }
count() { contract query "${1:-counter.json}" show; }
shows() { [ "$(get 0 "$1" | jq -c "$2")" = "$3" ]; }
operations_of() { "$creto" tx show "$(jq -r .id "$1")" --json | jq -c "[.transaction.operations[] | $2]"; }

idle_ms=20
must 'four nodes come up with protocol 2' up 4 --protocol 2 --epoch-rounds 20
for command in list "deploy $modules/counter.wasm" "query $(printf '%064d' 1) show"; do
    check "${command%% *} says what is missing" fails_with 1 'contracts need protocol 3' contract $command
done
must 'they change to protocol 3' works "$creto" settings set protocol=3
for name in a b; do
    "$creto" key new $name.key --json >$name.json && works "$creto" account register --key $name.key
done
a=$(jq -r .account a.json) client=$("$creto" account show --json | jq -r .id)
"$creto" group id --threshold 2 --member a.json --member b.json --json >board.json
works "$creto" group new --threshold 2 --member a.json --member b.json
must 'which begins' wait_until 30 shows /v1/protocol .protocol 3
check 'contract new has no warning there' \
    equal "$(CRETO_API=$(url 0) "$creto" contract new "$home/old" --language c 2>&1 >/dev/null)" ''
works "$creto" trust new --genesis genesis.json

# ---- deploy ----
check 'only the decider deploys at first' fails_with 1 deployers=0 contract deploy "$modules/counter.wasm" --key a.key
works "$creto" settings set deployers=0
check 'a file that is no module is not sent' fails_with 2 genesis.json contract deploy genesis.json
must 'a contract is deployed' eval 'contract deploy "$modules/counter.wasm" --out counter.json --json >first.json'
counter=$(jq -r .contract counter.json)
check 'its file is not overwritten' \
    fails_with 7 'exists already' contract deploy "$modules/counter.wasm" --out counter.json
contract deploy "$modules/counter.wasm" --frozen --json >frozen.json
check 'a module is sent only once' equal "$(operations_of first.json .op) $(operations_of frozen.json .op)" \
    '["code","deploy"] ["deploy"]'
check 'the sender owns it, with a notice of a day' equal \
    "$(contract show counter.json --json | jq -c '[.owner, .notice_ms]')" "[\"$client\",86400000]"
check 'a frozen one never changes' fails_with 1 frozen contract upgrade frozen.json --notice 0
check 'both are listed' equal "$(contract list | cut -c1-64 | xargs)" "$counter $(jq -r .contract frozen.json)"
check 'the module can be downloaded' \
    eval 'works contract code counter.json copy.wasm && cmp copy.wasm "$modules/counter.wasm"'
check 'an account is no contract' fails_with 3 'has no contract' contract call "$a" add
must 'init gets an input' works contract deploy "$modules/token.wasm" - --out token.json <<<'{"supply":100}'
must 'the local network has no notice' works contract deploy "$modules/mirror.wasm" --out mirror.json --home "$home"
check 'so its upgrades apply at once' says 'upgrade   done' contract upgrade mirror.json --notice 1h

# ---- call ----
check 'a dry run shows the actions' says 'event     "added"  "1"' contract call counter.json add --dry-run
check 'and changes nothing' equal "$(count)" 0
contract call counter.json add --receipt add.tlog-proof --trust trust.json --json >add.json
check 'a call pins the code, and declares the least fuel' equal "$(operations_of add.json '.code, .fuel')" \
    "[$(jq .code first.json),200000]"
check 'its receipt proves the write' \
    says "$counter/count\" value=\"1\"" "$creto-verify" add.tlog-proof --trust trust.json
check 'tx show has it' says "put       \"$counter/count\"  \"1\"" "$creto" tx show "$(jq -r .id add.json)"
check 'another code is refused' fails_with 1 other-code contract call counter.json add --code "$a"
check '--once calls' says 'output    "2"' contract call counter.json add --once order/1
check 'but not twice' fails_with 7 '--once: this key was used' contract call counter.json add --once order/1
check 'a file of operations gets its fuel' says 'output    "3"' \
    "$creto" tx submit - <<<'{"op":"call","contract":"counter.json","function":"add"}'
exact=(call counter.json add --id "$(printf '%032d' 1)" --valid-until $(($(commit_of 0) + 5000)))
check 'the same bytes need a fixed fuel' fails_with 2 'name the fuel' contract "${exact[@]}"
for folder in here there; do works contract "${exact[@]}" --fuel 300000 --pending $folder; done
check 'with it two machines call once' equal "$(count)" 4
echo '{"op":"call","contract":"counter.json","function":"add","fuel":300000}' |
    "$creto" tx build - --genesis genesis.json --account client.key --valid-until "${exact[-1]}" >offline.json
check 'a call is signed offline' says 'function       "add"' "$creto" tx sign offline.json --genesis genesis.json --yes
check 'and sent' says 'output    "5"' "$creto" tx send offline.json

check 'a failing dry run signs nothing' fails_with 1 'contract-failed: "the balance is too low"; nothing was signed' \
    contract call token.json transfer "{\"to\":\"$a\",\"amount\":101}"
check 'a trap names its function' fails_with 1 'in function "export_crash": unreachable' contract call mirror.json crash
check 'also after its execution' fails_with 1 'in function "export_crash"' contract call mirror.json crash --fuel 99999
check 'a query cannot write' fails_with 1 write-in-query contract query counter.json add
check 'a contract is paid' says "transfer  7  from=$client" contract call mirror.json store x --pay 7 --dry-run
check 'a large trace arrives' equal "$(contract call mirror.json flood --json | jq '.trace[0].output | length')" 8192

# ---- reading ----
check 'get' equal "$("$creto" get count --contract counter.json)" 5
check 'list' equal "$("$creto" list sup --contract token.json)" '"supply"  "100"'
check 'history' equal "$("$creto" history count --contract counter.json --json | jq -j .value)" 54321
check 'proof get' says "owner    $counter" "$creto" proof get count --contract counter.json
check 'with a receipt' \
    says 'value="5"' "$creto" proof get count --contract counter.json --receipt count.r --trust trust.json
check 'anybody can write below an id that is no contract' works "$creto" put "$a/count" 9
check 'so that is refused' fails_with 3 'has no contract' "$creto" get count --contract "$a"
check 'account show' says 'contract    yes' "$creto" account show counter.json
check 'tx list' says "$(jq -r .id add.json)" "$creto" tx list counter.json
watch() { timeout 60 "$creto" watch --after 0.0 --limit 1 "$@" | jq -r .id; }
check 'watch --event' equal "$(watch --event added)" "$(jq -r .id add.json)"
check 'watch --contract' equal "$(watch --contract counter.json --prefix count)" "$(jq -r .id add.json)"
check 'export' says "\"key\":\"$counter/count\"" "$creto" export

# ---- what a contract says stays text ----
printf '\e]0;title\a\e[2J\xc2\x9b\r\nfinal' >escapes
printf '\xff\x1b[2J\0' >bytes
for input in escapes bytes; do
    contract call mirror.json store @$input --dry-run
    contract call mirror.json store @$input
    contract call mirror.json refuse @$input
    contract call mirror.json refuse @$input --fuel 99999
    contract query mirror.json echo @$input --details
    contract query mirror.json refuse @$input
    "$creto" tx show "$(contract call mirror.json store @$input --json | jq -r .id)"
    "$creto" list text/ --contract mirror.json
done &>shown
check 'in every command' equal "$(LC_ALL=C grep -ac '[^ -~]' shown) $(grep -c '^final$' shown)" '0 0'
check 'all of which have shown it' \
    equal "$(grep -c 'contract-failed: .*title' shown) $(grep -c '^log .*ff1b' shown)" '3 2'
check 'a pipe gets the bytes of a query' cmp bytes <(contract query mirror.json echo @bytes)

# ---- a group as caller and owner ----
proposes() { contract "$@" --key a.key --json 2>/dev/null | jq -r .proposal.id; }
approve() { "$creto" proposal approve "$1" --key b.key "${@:2}"; }
must 'anybody may deploy now' wait_until 30 shows /v1/settings .settings.deployers 0
{ cat "$modules/counter.wasm"; printf '\0\x82\x80\x01\x01x'; head -c 16384 /dev/zero; } >large.wasm # a custom section
check 'a group tries a module that no proposal holds' \
    says result=ok contract deploy large.wasm --as board.json --key a.key --dry-run
must 'and deploys it' eval 'approve "$(proposes deploy large.wasm --as board.json --notice 3s)" --json >shared.json'
proposal=$(proposes call shared.json add --as board.json)
check 'a proposal shows its call' says 'function       "add"' "$creto" proposal show "$proposal"
check 'the last approval shows the output' says 'output    "1"' approve "$proposal"
check 'the node counts the fuel' eval '(($(metric 0 creto_fuel_used_total) > 0))'
check 'a stranger does not upgrade it' fails_with 1 not-owner contract upgrade shared.json --freeze
upgrade=(upgrade shared.json "$modules/mirror.wasm" v2)
check 'the owner announces an upgrade' says 'upgrade   announced' approve "$(proposes "${upgrade[@]}")"
check 'which has changed nothing' equal "$(count shared.json)" 1
is_due() { contract "${upgrade[@]}" --key a.key --dry-run &>/dev/null; }
must 'its notice passes' wait_until 30 is_due
check 'the same upgrade takes effect' says 'upgrade   done' approve "$(proposes "${upgrade[@]}")"
check 'and has migrated' equal "$("$creto" get migrated --contract shared.json)" v2
check 'which everybody sees' says 'other code may have written' contract show shared.json

check 'an announcement says its time' says 'between about 20' contract upgrade mirror.json --owner a.json
check 'before that it is too early' fails_with 1 'between about 20' contract upgrade mirror.json --owner a.json
check 'everybody sees it' says "  owner     $a" contract show mirror.json
contract upgrade mirror.json --owner b.json --receipt up.r --trust trust.json --json >up.json 2>/dev/null
check 'its receipt says that nothing has changed' says 'NO CHANGE' "$creto-verify" up.r --trust trust.json
check 'also in JSON' says '"effect":"announced"' "$creto-verify" up.r --trust trust.json --json
check 'and so does tx show' says 'NO CHANGE' "$creto" tx show "$(jq -r .id up.json)"
check 'it can be cancelled' says 'upgrade   cancelled' contract upgrade mirror.json --cancel

# ---- the C library ----
call() { "$CRETO_BIN_DIR/call" network.json client.key "$@"; }
deployment=$(jq -nc --arg owner "$a" --arg hex "$(od -An -v -tx1 "$modules/counter.wasm" | tr -d ' \n')" \
    '[{op: "code", "module": $hex}, {op: "deploy", owner: $owner, notice_ms: 0}]')
calling() { jq -nc --arg name "$2" --slurpfile file "$1" '{op: "call", contract: $file[0].contract, function: $name}'; }
check 'the library deploys and queries' says 'query ok 0' call "$deployment" show
check 'calls' says "$counter ok 6" call "$(calling counter.json add)" show
check 'and says why a dry run fails' \
    fails_with 1 'trapped in function "export_crash"' call "$(calling mirror.json crash)" show

# ---- the gateway ----
"$creto" token new app --right write --file callers 2>/dev/null | sed 's/^/Authorization: Bearer /' >header
start_gateway() { # start_gateway NUMBER OPTION...
    "$creto" gateway --listen "127.0.0.1:$((api_port + $1))" --key client.key --callers callers --journal journal \
        "${@:2}" 2>>gateway.log &
    started+=($!)
    wait_until 20 is_ready "$1"
}
must 'two gateways start' eval 'start_gateway 8 --contract counter.json && start_gateway 9 --contract any'
through() { curl --silent --max-time 60 -H @header "$(url "$1")$2" "${@:3}"; }
send() { # send GATEWAY KEY OPERATIONS: prints the status and the label
    through "$1" /v1/operations -H "Idempotency-Key: $2" --json "$3" -o answer \
        -w '%{http_code} %header{creto-problem}' | xargs
}
before=$(get 0 '/v1/events?limit=1' | jq -r .next)
through 9 "/v1/events?event=added&limit=1&after=$before" -H 'Prefer: wait=50' >event &
follower=$!
check 'a gateway calls, and finds the fuel' \
    equal "$(send 8 1 "$(calling counter.json add)") $(jq -r '.trace[0].output' answer)" '200 7'
wait $follower
check 'its follower gets the event' equal "$(jq '.events[0].data.id' event)" "$(jq .id answer)"
check 'the same key calls once' equal "$(send 8 1 "$(calling counter.json add)") $(count)" '200 7'
check 'it calls no other contract' equal "$(send 8 2 "$(calling mirror.json echo)")" '403 forbidden'
check 'and does not deploy' equal "$(send 8 2 "$deployment")" '403 forbidden'
check 'unless any is allowed' equal "$(send 9 2 "$deployment") $(jq -r '.trace[0].actions[0].op' answer)" '200 start'
check 'it never upgrades' \
    equal "$(send 9 3 "{\"op\":\"upgrade\",\"contract\":\"$counter\",\"freeze\":true}")" '403 forbidden'
for attempt in first second; do
    status=$(send 9 3 "$(calling mirror.json refuse | jq '.input = {why: 1}')")
    check "a failed dry run is the $attempt answer" \
        equal "$status $(jq -r '"\(.trace[0].message) \(.id)"' answer)" '422 contract-failed {"why":1} null'
done
check 'it passes a query on' equal "$(through 8 "/v1/contracts/$counter/query/show" -X POST | jq -r .output)" 7
check 'and a module' cmp "$modules/counter.wasm" <(through 8 "/v1/code/$(jq -r .code first.json)")

# ---- without fuel ----
set_rate() {
    works "$creto" settings set "fuel_per_second=$1" && wait_until 30 shows /v1/settings .settings.fuel_per_second "$1"
}
proposal=$(proposes call shared.json store late --as board.json)
must 'contracts are paused' set_rate 0
check 'which contract show says' says 'fuel_per_second is 0' contract show counter.json
approve "$proposal" --timeout 10m &>approved &
approver=$!
"$creto" contract call counter.json add &>/dev/null &
caller=$!
started+=($approver $caller)
is_pending() {
    "$creto" tx pending --json | jq -er '.pending[] | select(.operations[0]?.op == "call") | .id' >pending.id
}
must 'a call is signed' wait_until 30 is_pending
kill -KILL $caller && wait $caller 2>/dev/null
check 'it has no outcome' fails_with 5 "$(<pending.id)" contract call counter.json add --timeout 1
must 'the proposal is due, and open' wait_until 30 shows "/v1/proposals/$proposal" '[.state, .weight]' '["open",2]'
approvals() { "$creto" export | grep -c "\"op\":\"approve\",\"proposal\":\"$proposal\""; }
check 'its approver pays for no further approval' equal "$(approvals)" 1
must 'the pause ends' set_rate 50000000
check 'the same command has the same transaction' \
    says "final  tx=$(<pending.id)" contract call counter.json add --fuel 999999
check 'which has run once' equal "$(count)" 8
check 'the approver has approved again' eval 'wait $approver && contains "$(<approved)" "output    \"late\""'
check 'and says so' contains "$(<approved)" 'further approvals sent'
call_once() { "$CRETO_BIN_DIR/pay_once" "$CRETO_API" client.key . order-1 "$(calling counter.json add)"; }
for _ in 1 2; do check 'the library finds the fuel for an idempotency key' says '"output":"9"' call_once; done
check 'all nodes agree' agree 0 1 2 3
