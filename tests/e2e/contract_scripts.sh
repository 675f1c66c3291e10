#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# `creto contract new`, `check` and `test` with mistakes and bad input. It needs neither a node nor a compiler.
. "$(dirname "$0")/lib.sh"

PATH=$CRETO_BIN_DIR:$PATH
unset MAKEFLAGS CRETO_API CRETO_CONTEXT
export XDG_DATA_HOME=$home # without the networks of the user
cd "$home" || exit

# ---- new ----
check 'an example is chosen by the name' contains "$(creto contract new escrow)" 'from the example escrow, in rust'
check 'or by an option' equal "$(creto contract new points/ --example token --json)" \
    '{"folder":"points","example":"token","language":"c"}'
check 'the script deploys the new name' grep -q 'deploy token points.wasm' points/points.test
echo mine >points/points.c
check 'a folder is not overwritten' fails_with 7 'points exists' creto contract new points --language c
check 'and keeps its files' equal "$(cat points/points.c)" mine
check 'a language is needed' fails_with 2 'choose --language' creto contract new mine
check 'an unknown language' fails_with 2 'use c or rust' creto contract new mine --language go
check 'an example in another language' \
    fails_with 2 'no example "escrow" in c' creto contract new mine --example escrow --language c
check 'a name that make cannot take' fails_with 2 'invalid name' creto contract new 'my token' --language c
check 'a name that the example uses' fails_with 2 'choose another name' creto contract new token --example swap
check 'none of these has made a folder' equal "$(echo *)" 'escrow points'
check 'without a network, the default protocol has a warning' \
    fails_with 0 'set PROTOCOL = 4 in unsure/Makefile' creto contract new unsure --language c
CRETO_API=$(url 9) check 'also if the nodes are down' \
    fails_with 0 'new networks support' creto contract new down --language c
check 'a chosen protocol has none' equal "$(creto contract new sure --language c --protocol 3 2>&1 >/dev/null)" ''
check 'make says how to get clang' fails_with 2 'apt-get install clang lld' make -C points CLANG=no-such-clang
check 'and Rust' fails_with 2 'rustup target add wasm32-unknown-unknown' make -C escrow RUSTC=no-such-rustc

# ---- check ----
base64 -d "${CRETO_ROOT:?set it to the checkout}/tests/contracts/echo.wasm.base64" >echo.wasm
check 'check lists the functions' contains "$(creto contract check echo.wasm)" 'functions  echo refuse crash'
fuel=$((4 * $(wc -c <echo.wasm)))
check 'what the size costs' equal "$(creto contract check echo.wasm --json | jq -c '[.size_fuel, .calls_per_second]')" \
    "[$fuel,$((50000000 / (2000 + fuel)))]"
check 'and the size' equal "$(creto contract check echo.wasm --json | jq .bytes)" "$(wc -c <echo.wasm)"
: >empty.wasm
head -c 60 echo.wasm >cut.wasm
echo '(module)' >text.wasm
for name in empty cut text; do
    check "a module that is $name" fails_with 2 "$name.wasm: bad-module: at byte" creto contract check $name.wasm
done
printf '\0asm\1\0\0\0\1\4\1\x60\0\0\2\x0d\1\3env\5abort\0\0' >abort.wasm
check 'an unknown import is named' fails_with 2 '(abort): unknown import' creto contract check abort.wasm
check 'with the option that helps' fails_with 2 '--use abort=' creto contract check abort.wasm
head -c 250001 /dev/zero >long.wasm
check 'a module that is too long' fails_with 2 'more than 250000 bytes' creto contract check long.wasm
check 'a missing file' fails_with 3 'none.wasm: cannot read' creto contract check none.wasm

# ---- test ----
script() { # script LINE...: they begin at line 3
    printf '%s\n' 'account a --balance 5' 'a: deploy c echo.wasm' "$@" >s.test
    creto contract test s.test --verbose
}
fails() { check "$2" fails_with 1 "s.test:$1: $2" script "${@:3}"; }      # fails LINE_NUMBER MESSAGE LINE...
is_refused() { check "$2" fails_with 2 "s.test:$1: $2" script "${@:3}"; } # the same, for a mistake in the script

check 'expectations that hold' works script 'a: call c echo "x y" # a comment' 'expect output hex:782079' \
    'expect event k "x y"' 'expect no-event j' "expect log 'x y'" 'expect record c k "x y"' 'expect no-record c j' \
    'expect balance a 5' 'expect fuel 50000' 'expect result ok' 'a: call c echo ""' 'expect record c k ""' \
    'query c crash' 'expect trap unreachable' 'a: call c refuse $$a' 'expect message hex:2461'
sed -e '1s/^/\xef\xbb\xbf/' -e 's/$/\r/' s.test >windows.test
check 'also when Windows has saved them' works creto contract test windows.test
check 'a code is the hash that check prints' \
    contains "$(script 'a: call c echo ${c.code}')" "output $(creto contract check echo.wasm --json | jq -r .code)"
check 'a pause ends' works script 'pause 10d' 'a: call c echo x'
check 'and voids an announcement' works script 'a: upgrade c --notice 1d' 'a: upgrade c --freeze' 'pause 2d' \
    'a: upgrade c --freeze' 'a: upgrade c --freeze' 'expect result too-early'
check 'ids are shown as names' contains "$(script 'a: call c echo $a')" '$c: put $c/k $a'
check 'control characters are not' contains "$(script 'a: call c echo hex:1b5b324a')" 'log hex:1b5b324a'

call='a: call c echo x'
script "$call" 'expect output y' &>/dev/null
check 'JSON has a line for each script' equal "$(creto contract test windows.test s.test none.test --json 2>/dev/null |
    jq -sc 'map([.passed, .line, (.runs | length), .runs[1].fuel_used > 0])')" \
    '[[true,null,5,true],[false,4,2,true],[false,null,0,false]]'
fails 4 'expected the output y, but got x' "$call" 'expect output y'
fails 4 'expected the event j, but got none' "$call" 'expect event j'
fails 4 'expected an event with y, but got x' "$call" 'expect event k y'
fails 4 'expected no event k' "$call" 'expect no-event k'
fails 4 'expected the log y' "$call" 'expect log y'
fails 4 'expected fuel of at most 9' "$call" 'expect fuel 9'
fails 4 'expected the value xx, but got x' "$call" 'expect record c k xx'
fails 4 'expected the record j, but got none' "$call" 'expect record c j x'
fails 4 'expected no record k, but got x' "$call" 'expect no-record c k'
fails 4 'expected the balance 6, but got 5' "$call" 'expect balance a 6'
fails 4 'expected the result overdraft, but got ok' "$call" 'expect result overdraft'
fails 4 'expected the message x, but got ok' "$call" 'expect message x'
fails 4 'expected the message y, but got x' 'a: call c refuse x' 'expect message y'
fails 4 'expected the trap too-deep, but got trapped: unreachable in crash' 'query c crash' 'expect trap too-deep'
fails 5 'expected the output x, but got contract-failed' 'a: call c refuse x' 'expect message x' 'expect output x'
fails 3 'contract-failed: x. If it must fail' 'a: call c refuse x'
fails 3 'overdraft' "$call --pay 6" "$call"
fails 4 'contract-failed: "by the group"' 'group g a' 'g: call c refuse "by the group"'

is_refused 3 'unknown statement "cal"' 'a: cal c echo'
is_refused 3 'unknown expectation "balanse"' 'expect balanse a 5'
is_refused 3 'this statement needs a sender' 'call c echo'
is_refused 3 'a word is missing' 'a: call c'
is_refused 3 'unexpected word y' "$call y"
is_refused 3 'unknown option --balance' "$call --balance 1"
is_refused 3 'the JSON does not end' 'a: call c echo {"a":"}"'
is_refused 3 'expected a space after' 'a: call c echo "a\"b"'
is_refused 3 '"1.5" is not a whole number' "$call --pay 1.5"
is_refused 3 'unknown name "b"' 'a: call c echo $b'
is_refused 3 'c is a contract; name an account' 'c: call c echo'
is_refused 3 'the name a is taken' 'account a'
is_refused 3 'bad-group' 'group g a a'
is_refused 3 'all balances together' 'account b --balance 9223372036854775807'
is_refused 3 'a script waits for at most 100 years' 'wait 40000d'
is_refused 3 'cannot load cut.wasm' 'a: deploy d cut.wasm'
longest=$(printf %08192d 0)
is_refused 3 'a value has at most 8192 bytes' "$call$longest"
is_refused 4 "it does not fit a group's proposal" 'group g a' "g: call c echo $longest"
check 'a module is not a script' fails_with 2 'echo.wasm:1:' creto contract test echo.wasm
check 'an empty script does not pass' fails_with 2 'tests nothing' creto contract test empty.wasm
check 'a failure is not hidden by a later script' fails_with 2 'windows.test: passed' \
    creto contract test s.test windows.test
