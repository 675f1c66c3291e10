#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: no slip in an upgrade or call passes without a word, receipts prove events and contracts, and a script runs on
# the state of a network (docs/reference/contracts.md#checks-of-the-cli).
# Method: one validator, and the contracts counter, token and tests/contracts/mirror.c, which serves as a vault.
. "$(dirname "$0")/lib.sh"
cd "$home" || exit 1
export XDG_DATA_HOME=$home/data CRETO_API=$(urls 0) CRETO_KEY=$home/client.key
must 'the modules are built' works make -C "$CRETO_ROOT/contracts" OUT="$home" "$home"/{counter,token,mirror}.wasm
sed s/flood/float/g mirror.wasm >renamed.wasm

contract() { "$creto" contract "$@"; }
says() { fails_with 0 "$@"; }
is_quiet() { "$@" >said 2>&1 && ! grep warning said; }
is_refused() { fails_with 2 'nobody could repair it' "$@"; }
deploy() { must "$1 is deployed" works contract deploy "${@:2}" --out "$1.json"; }
code_of() { contract check "$1.wasm" --json | jq -r .code; }

must 'a node comes up' up 1
works "$creto" trust new --genesis genesis.json
"$creto" key new shop.key --json >shop.json && works "$creto" account register --key shop.key
shop=$(jq -r .account shop.json) client=$("$creto" account show --json | jq -r .id)
"$creto" group id --threshold 2 --member "$shop" --member "$client" --json >board.json
works "$creto" group new --threshold 2 --member "$shop" --member "$client"

# ---- upgrades ----
check 'an input without init' says 'has no init' contract deploy mirror.wasm 1 --notice 0 --out vault.json
check 'an empty contract may lose a function and freeze' \
    says 'functions: flood' contract upgrade vault.json renamed.wasm --freeze --dry-run
check 'but not all of them' is_refused contract upgrade vault.json counter.wasm --freeze
check 'a usual call has no warning' is_quiet contract call vault.json store kept --pay 250
check 'with a balance it must keep all' is_refused contract upgrade vault.json renamed.wasm --freeze
check 'unless the owner insists' works contract upgrade vault.json renamed.wasm --freeze --unguarded --dry-run
check 'an input without migrate' says 'has no migrate' contract upgrade vault.json counter.wasm 1 --dry-run
check 'an input for the same code' says 'migrate does not run' contract upgrade vault.json mirror.wasm 1 --dry-run
check 'which is not frozen' is_refused contract upgrade vault.json mirror.wasm 1 --freeze
deploy shared counter.wasm --notice 0 --owner board.json
jq --arg code "$(code_of counter)" '[{op: "upgrade", contract} | . + ({$code}, {freeze: true})]' vault.json >two.json
check 'a file may not freeze in a second operation' is_refused "$creto" tx submit two.json
check 'a proposer is stopped' is_refused contract upgrade shared.json mirror.wasm --freeze
proposal=$(contract upgrade shared.json mirror.wasm --freeze --unguarded --json 2>/dev/null | jq -r .proposal.id)
check 'and so is a member who approves' is_refused "$creto" proposal approve "$proposal" --key shop.key

# ---- announcements ----
deploy slow mirror.wasm --notice 1d
works contract upgrade slow.json renamed.wasm 7
check 'a caller hears of an announcement' says 'can take effect from about 20' contract call slow.json store a
check 'its input is shown' says 'input     for migrate' contract show slow.json
deploy due mirror.wasm --notice 1ms
works contract upgrade due.json --owner shop.json
check 'unless it has none' equal "$(contract show due.json | grep -c '^  input \|^upgrade ')" 1
jq '{op: "call", contract, function: "store", input: "a", amount: 1}' due.json >pay.json
check 'a payer hears that it is due' wait_until 10 says 'no time to leave' "$creto" tx submit pay.json

# ---- receipts ----
verify() { local names=("${@:2}"); "$creto-verify" "$1" --trust trust.json "${names[@]/#/--expect=}"; }
deploy token token.wasm '{"supply":100}' --notice 1d
token=$(jq -r .contract token.json)
works contract call token.json transfer "{\"to\":\"$shop\",\"amount\":25}" --receipt paid.r --trust trust.json
pays() {
    verify paid.r "contract=$token" "code=$(code_of token)" event=transferred "data={\"to\":\"$shop\",\"amount\":$1}"
}
check 'a shop checks a payment in tokens' works pays 25
check 'and its amount' fails_with 1 'with this event' pays 2
for name in token slow; do works contract receipt $name.json --out $name.r --trust trust.json; done
check 'a receipt proves code, owner and notice' \
    works verify token.r state=contract "contract=$token" "code=$(code_of token)" "owner=$client" notice=86400
check 'and an announcement' says "upgrade={\"code\":\"$(code_of renamed)\"" verify slow.r
check 'it can be renewed' works "$creto" receipt renew slow.r --trust trust.json --out renewed.r
check 'also with a trust file that can be read only once' works "$creto" receipt renew slow.r --trust <(cat trust.json)
check 'an account has no such receipt' fails_with 3 'no contract' contract receipt shop.json --out none.r

# ---- a script on this state ----
cat >real.test <<END
import token token.json
import vault vault.json
import shared shared.json
import board board.json
import shop $shop
account newcomer --balance 5
expect balance vault 250
expect record vault text/kept kept
shop: call token transfer {"to":"\$newcomer","amount":20}
query token balance {"account":"\$shop"}
expect output 5
shop: upgrade shared --freeze
expect result not-owner
wait 8d
board: upgrade shared v2 --code mirror.wasm
expect record shared migrated v2
END
check 'a script runs on real records, in the name of real accounts' works contract test real.test
check 'and changes nothing' equal "$(contract query token.json balance "{\"account\":\"$shop\"}")" 25
runs() { printf '%s\n' "$@" 'query a echo' >s.test && contract test s.test; }
check 'an unknown id is named' fails_with 3 's.test:1: cannot import' runs "import a $(code_of token)"
check 'an id has one name' fails_with 2 's.test:2: cannot import' runs 'import a vault.json' 'import b vault.json'
check 'imports come first' fails_with 2 's.test:2: move each import' runs 'account b' 'import a vault.json'
