#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: a pause and the options of a node keep modules out of its dry runs, and each refusal names a way out that works.
# Method: one validator, which is restarted with other options. The module of the token is never stored.
. "$(dirname "$0")/lib.sh"
cd "$home" || exit 1
export XDG_DATA_HOME=$home/data CRETO_API=$(url 0) CRETO_KEY=$home/client.key
must 'the modules are built' works make -C "$CRETO_ROOT/contracts" OUT="$home" "$home"/{counter,token}.wasm

has_rate() { [ "$(get 0 /v1/settings | jq .settings.fuel_per_second)" = "$1" ]; }
restart() { localnet down && start_network 1; }
try_module() { # try_module FILE [QUERY]: prints the result or the problem of a dry run that stores it
    python3 - "$(field 0 '.genesis_id[:16]')" "$account" "$1" >trial <<'P'
import pathlib, struct, sys
module = pathlib.Path(sys.argv[3]).read_bytes()
head = b"CTX1\1\0\0\0" + bytes.fromhex(sys.argv[1] + sys.argv[2]) + bytes(16)
valid_until, operations, op_code = 9999, 1, 64
sys.stdout.buffer.write(head + struct.pack("<QHBI", valid_until, operations, op_code, len(module)) + module)
P
    curl -s --max-time 20 --data-binary @trial "$(url 0)/v1/trials${2:-}" | jq -r '.result // (.type | sub(".*:"; ""))'
}

idle_ms=20
CRETO_API_DRY_RUN_NEW_MODULES=false must 'a node comes up that tries no new modules' up 1 --epoch-rounds 10
account=$("$creto" account show --json | jq -r .id)
check 'a deploy names the option' fails_with 5 api.dry_run_new_modules "$creto" contract deploy counter.wasm
check 'a module is not even decoded' equal "$(try_module genesis.json)" no-dry-run
must 'a deploy with fuel needs no dry run' works "$creto" contract deploy counter.wasm --fuel 500000 --out counter.json
check 'a stored module is tried' equal "$(try_module counter.wasm)" ok
check 'and called' works "$creto" contract call counter.json add

"$creto" token new writer --right write --file callers >token 2>/dev/null
"$creto" gateway --listen "127.0.0.1:$((api_port + 9))" --callers callers --journal journal --key client.key \
    --contract any 2>gateway.log &
started+=($!)
CRETO_API_DRY_RUN_PERCENT=0 must 'the node restarts without dry runs' restart
check 'a query names the option' fails_with 5 api.dry_run_percent "$creto" contract query counter.json show
check 'a call with fuel is executed' works "$creto" contract call counter.json add --fuel 500000
"$creto" group id --threshold 1 --member "$account" --json >board.json
must 'there is a group' works "$creto" group new --threshold 1 --member "$account"
check 'which can still decide' fails_with 0 'no node says' "$creto" put minutes 1 --as board.json
gateway_says() {
    jq '{op: "call", contract, function: "add"}' counter.json |
        curl -s --max-time 20 -H "Authorization: Bearer $(<token)" -H 'Idempotency-Key: 1' \
            -H 'Content-Type: application/json' -d @- "$(url 9)/v1/operations" | grep -qF "$1"
}
check 'a gateway passes the reason on' wait_until 20 gateway_says api.dry_run_percent

must 'the node restarts with the defaults' restart
check 'the gateway has not kept the refusal' wait_until 30 gateway_says '"output":"3"'
check 'a new module is tried' equal "$(try_module token.wasm)" ok
before=$(commit_of 0)
must 'contracts are paused' eval 'works "$creto" settings set fuel_per_second=0 && wait_until 30 has_rate 0'
check 'now it is not' equal "$(try_module token.wasm)" no-dry-run
check 'nor at a commit before the pause' equal "$(try_module token.wasm "?at=$before")" no-dry-run
check 'a deploy names the pause' fails_with 5 'contracts are paused' "$creto" contract deploy token.wasm
check 'queries go on' equal "$("$creto" contract query counter.json show)" 3
