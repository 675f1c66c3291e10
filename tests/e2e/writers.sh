#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: routes, gateway, command and libraries name the same writer of a record, and filter by it.
# Method: Anna, a group and a contract write a record each. Cleo writes two, and gives them to Anna. Dora takes a
# third, and puts its value again. With --libraries, this script asks JavaScript, Python and the mirror
# instead, from build/packages.
. "$(dirname "$0")/lib.sh"
ln -s "$PWD/node_modules" "$home"
cd "$home" || exit 1
export XDG_STATE_HOME=$home CRETO_API=$(url 0) CRETO_KEY=$home/client.key
c() { timeout 60 "$creto" "$@"; }

must 'a node comes up' up 1
anna=$(c account show --json | jq -r .id) cleo=$(c key new cleo.key --json | jq -r .account)
must 'Anna writes' works c put t/anna 1
must 'Cleo writes' works c put t/given '{"_writer":"Anna"}' --key cleo.key --register
must 'and gives, also within one transaction' works c tx submit - --key cleo.key <<EOF
[{"op":"give","key":"t/given","account":"$anna"},
 {"op":"put","key":"t/quick","value":"3"},{"op":"give","key":"t/quick","account":"$anna"}]
EOF
c group id --threshold 1 --member "$anna" --json >group.json
must 'a group is made' works c group new --threshold 1 --member "$anna"
must 'and writes by a proposal' works c put t/group 4 --as group.json
base64 -d "$CRETO_ROOT/tests/contracts/payer.wasm.base64" >payer.wasm
contract=$(c contract deploy payer.wasm --json | jq -r .contract)
must 'a contract writes' works c tx submit - <<EOF
{"op":"call","contract":"$contract","function":"pay","amount":1,"fuel":400000,"input":{"hex":"${cleo}35"}}
EOF
group=$(c get t/group --json | jq -r .owner)
must 'the group is not its member' test "$group" != "$anna"
dora=$(c key new dora.key --json | jq -r .account)
works c account register --key dora.key
must 'Dora gets a prefix' works c tx submit - <<<'{"op":"prefix","prefix":"u/","account":"'"$dora"'"}'
works c put u/same 0 --key dora.key && works c record give u/same cleo.key --key dora.key
must 'in which Cleo writes' works c put u/same 5 --key cleo.key
must 'Dora takes that record and puts the same value, in one commit' works c tx submit - --key dora.key <<EOF
[{"op":"give","key":"u/same","account":"$dora"},{"op":"put","key":"u/same","value":"5"}]
EOF

# Each way prints: the keys that an account has written, the writer of the first one by get and by history, and the
# first key that the account puts in the events.
by_http() { # by_http NODE ACCOUNT
    local page keys=() query="prefix=&writer=$2" base
    base=$(url "$1")/v1
    ask() { curl --silent --fail --max-time 20 -H 'Prefer: writer' "$base/$1"; }
    while [ -n "$query" ] && page=$(ask "state?limit=1&$query"); do
        mapfile -t -O ${#keys[@]} keys < <(jq -r '.records[].key' <<<"$page")
        query=$(jq -r '"cursor=" + (.next // empty)' <<<"$page")
    done
    echo "${keys[@]}"
    ask "state/${keys[0]}" | jq -r .writer
    ask "history/${keys[0]}" | jq -r '.versions[0].writer'
    ask "events?after=0&limit=1&writer=$2" | jq '.events[0].data' | put_key
}
put_key() { jq -r 'first(.operations[] | select(.op == "put")).key'; }
by_node() { by_http 0 "$1"; }
by_gateway() { by_http 9 "$1"; }
by_command() {
    local keys
    mapfile -t keys < <(c list --writer "$1" --json | jq -r .key)
    echo "${keys[@]}"
    c get "${keys[0]}" --writer "$1" --details | awk '$1 == "writer" {print $2}'
    c history "${keys[0]}" --limit 1 --json | jq -r .writer
    c watch --writer "$1" --after 0 --limit 1 | put_key
}
by_javascript() {
    WRITER=$1 timeout 60 node --input-type=module <<'EOF'
import { Client } from "creto";
const [client, writer, keys] = [new Client(process.env.CRETO_API), process.env.WRITER, []];
for await (const { key } of client.list("", { writer })) keys.push(key);
console.log(...keys, (await client.get(keys[0])).writer, (await client.history(keys[0]).next()).value.writer);
for await (const { operations } of client.events({ writer, after: "0.0" })) {
  console.log(operations.find(({ op }) => op === "put").key);
  break;
}
EOF
}
by_python() {
    timeout 60 "$PYTHON" - "$1" <<'EOF'
import os, sys, creto
client, writer = creto.Client(os.environ["CRETO_API"]), sys.argv[1]
keys = [record["key"] for record in client.list(writer=writer)]
print(*keys, client.get(keys[0])["writer"], next(client.history(keys[0]))["writer"])
print(next(op["key"] for op in next(client.events(writer=writer, after="0.0"))["operations"] if op["op"] == "put"))
EOF
}
has_written() { equal "$("by_$1" "$2" | xargs)" "${*:3} $2 $2 $3"; } # has_written WAY ACCOUNT KEY...
check_ways() {
    for way; do
        check "$way: the owner" has_written "$way" "$anna" t/anna
        check "$way: a stranger" has_written "$way" "$cleo" t/given t/quick
        check "$way: a group" has_written "$way" "$group" t/group
        check "$way: a contract" has_written "$way" "$contract" "$contract/note"
        check "$way: an equal put after a give" has_written "$way" "$dora" u/same
    done
}
if [ "${1:-}" = --libraries ]; then
    check_ways javascript python
    must 'a mirror' works "$PYTHON" -m creto.mirror mirror.db --once --genesis genesis.json
    check 'has the same writers' equal "$(c list --json | jq -r .writer | xargs)" "$("$PYTHON" -c 'import sqlite3
print(*(row[0] for row in sqlite3.connect("mirror.db").execute("SELECT writer FROM creto_records ORDER BY key")))')"
    exit
fi
env -u CRETO_KEY "$creto" gateway --listen "127.0.0.1:$((api_port + 9))" 2>gateway.log &
started+=($!)
must 'a gateway comes up' wait_until 20 is_ready 9
check_ways node gateway command
must 'a trust file' works c trust new --genesis genesis.json --out trust.json
check 'receipts name the same writer' equal \
    "$(c proof get u/same --receipt same.r --trust trust.json --json | jq -r .writer)" "$dora"

check 'get refuses another writer' fails_with 4 "written by $cleo" c get t/given --writer client.key
check 'owner and writer together' equal "$(c list --owner "$cleo" --writer "$cleo")" ''
check 'a list in a pipe has two columns' equal "$(c list t/quick)" '"t/quick"  "3"'
check 'or names the writer' contains "$(c list t/quick --with-writer)" "writer ${cleo:0:8}"
c list t/given --csv --with-writer >table.csv
check 'a value cannot fake the column of a table' equal "$(xargs <table.csv)" \
    "_key,_value,_writer t/given,{_writer:Anna},$cleo"
check 'which needs the option' equal "$(c list t/anna --csv | xargs)" '_key,_value t/anna,1'
c list t/given --for-edit --with-writer >edit.csv
for file in table.csv edit.csv; do check "an import of $file leaves it out" works c import $file; done
check 'and writes nothing' works c get t/given --writer "$cleo"
check 'a wrong id is refused' contains "$(curl --silent "$(url 0)/v1/state?writer=${cleo}0")" malformed

ms=$(c get t/quick --json | jq .timestamp_ms)
is_later() { works c put clock x && [ "$(c get clock --json | jq .timestamp_ms)" -gt "$ms" ]; }
must 'time passes' wait_until 20 is_later
must 'the new owner writes' works c put t/quick 6
check 'a history names both' equal "$(c history t/quick --with-writer | grep -o 'writer .\{8\}' | xargs)" \
    "writer ${anna:0:8} writer ${cleo:0:8}"
check 'its limit follows its filter' equal "$(c history t/quick --writer "$cleo" --limit 1 --json | jq .value)" '"3"'
time_of() { date -u +%FT%T.%3NZ -d "@${1:0:-3}.${1: -3}"; }
check '--at takes milliseconds' equal "$(c get t/quick --at "$(time_of "$ms")" --writer "$cleo")" 3
check 'and keeps to them' equal "$(c list t/quick --at "$(time_of $((ms - 1)))" && echo none)" none
check 'a number that looks like a day' contains "$(c list --at 20261231 2>&1)" 'write --at 2026-12-31'
check 'or like a month' contains "$(c list --at 202402 2>&1)" 'write --at 2024-02-29'
check 'or like a year' equal "$(c export --from 2025 --to 2025 2>&1 | grep -o 'write --.*' | xargs)" \
    'write --from 2025-01-01 write --to 2025-12-31'

refusal='{"type":"urn:creto:problem:malformed","title":"Refused","status":400,"outcome":"definite"}'
check 'a node of version 0.4.0 does not know' fails_with 5 'newer than' \
    python3 "$CRETO_ROOT/tests/e2e/fixed_answer.py" 400 "$refusal" "$creto" list --writer "$cleo"
