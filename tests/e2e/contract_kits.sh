#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# The kits and examples are built from source, and pass their scripts. Then a user makes new contracts outside the
# checkout, and tests them. It needs the compilers of `tools/deps --contracts`, and no node.
. "$(dirname "$0")/lib.sh"

root=${CRETO_ROOT:?set it to the checkout}
examples=$root/contracts/examples
modules=$home/modules
PATH=$CRETO_BIN_DIR:$root/.deps/rust/bin:$PATH
unset MAKEFLAGS RUSTFLAGS
cd "$home" || exit

passes() { works creto contract test --modules "$@"; } # passes FOLDER SCRIPT
memory_of() { # memory_of MODULE: its first pages, and whether it stops growing at 8
    node -e 'const module = new WebAssembly.Module(fs.readFileSync(process.argv[1]));
        const { memory } = new WebAssembly.Instance(module, { creto1: new Proxy({}, { get: () => () => 0 }) }).exports;
        const first = memory.grow(0);
        memory.grow(8 - first);
        try { memory.grow(1); } catch { console.log(`${first} to 8`); }' "$1"
}

# ---- the examples ----
must 'all examples are built' works make -C "$root/contracts" OUT="$modules"
check 'rustfmt and clippy find nothing' works make -C "$root/contracts" OUT="$modules" lint
for name in counter escrow credit token registry swap; do
    check "the $name passes its script" passes "$modules" "$examples/$name/$name.test"
done
for language in rust assemblyscript; do
    mkdir $language && cp "$modules/counter-$language.wasm" $language/counter.wasm
    check "so does the counter in $language" passes $language "$examples/counter/counter.test"
done
for name in token escrow counter-assemblyscript; do
    check "the $name has a page, and at most 8" equal "$(memory_of "$modules/$name.wasm")" '1 to 8'
done
check 'the token has less than 8 KiB' test "$(wc -c <"$modules/token.wasm")" -lt 8192

check 'it refuses malformed inputs' passes "$modules" "$root/tests/contracts/token_input.test"

# The default budget has 50,000,000 fuel a second.
batch=$(seq -s , -f '$holder%g=10000' 100)
cat >rates.test <<TXT
account bank
$(seq -f 'account holder%g' 100)
bank: deploy token token.wasm {"supply":1000000000}
bank: call token pay $batch
bank: call token pay \$holder1=250
expect fuel $((50000000 / 1200))
bank: call token pay $batch
expect fuel $((100 * 50000000 / 5000))
TXT
check 'it makes 1,200 single transfers a second, and 5,000 in batches' passes "$modules" rates.test

is_refused() { # is_refused FOLDER ID WHAT
    sed "s/WRONG/$2/; s/WHAT/$3/" "$root/tests/contracts/wrong_ids.test" >wrong.test && passes "$1" wrong.test
}
check 'no example pays an unknown id' is_refused "$modules" '${token.code}' 'no account'
for name in token registry swap holder credits; do
    check "or the $name" is_refused "$modules" "\$$name" 'a contract'
done

# ---- each function of the kits ----
# A transaction of the vectors has a key of ML-DSA-44, and ends with the signature of its id.
signed=$(jq -r '.[0] | .transaction.operations[0].key + .binary[-4840:] + .id' "$root/tests/vectors/transactions.json")
cat "$root/tests/contracts/probe.test" - >probe.test <<TXT
query probe verify hex:$signed
query probe verify hex:${signed}00
expect message forged
TXT
cp "$modules/probe-rust.wasm" rust/probe.wasm
check 'the C kit passes the probe' passes "$modules" probe.test
check 'and has strings, wide integers, roles and a stop' passes "$modules" "$root/tests/contracts/extras.test"
check 'its wide integers equal those of JavaScript' works node "$root/tests/contracts/wide.js" "$modules/extras.wasm"
check 'check names the largest functions' equal "$(creto contract check "$modules/extras.wasm" --json |
    jq -c '.largest | [length, . == sort_by(-.bytes), any(.name == "export_wide")]')" '[5,true,true]'
check 'what a module does not use costs no bytes' test "$(wc -c <"$modules/counter.wasm")" -lt 1700
check 'the Rust kit passes the probe' passes rust probe.test

printf '%s\n' 'account a' 'a: deploy probe probe.wasm' 'query probe recurse {"depth":32}' >trap.test
check 'a trap names its function in C' \
    fails_with 1 'out-of-bounds in overflow_stack' creto contract test --modules "$modules" trap.test
check 'and in Rust' fails_with 1 'out-of-bounds in probe::overflow_stack' creto contract test --modules rust trap.test
printf '%s\n' 'account a' 'a: deploy probe probe.wasm' 'query probe panic abc' 'expect message "3 bytes"' >panic.test
check 'a panic fails with its message' passes rust panic.test

# ---- modules for protocol 4 ----
must 'they are built' works make -C "$root/contracts" PROTOCOL=4 OUT="$home/4" "$home"/4/{token,extras}.wasm
cp "$modules/counter.wasm" 4
cp "$modules/token.wasm" 4/token_3.wasm
check 'they know each contract, and leave out pauses' passes 4 "$root/tests/contracts/protocol_4.test"

# ---- new contracts ----
new_passes() { works creto contract new "$@" && works make -C "$1" test; } # new_passes NAME OPTION...
check 'a new escrow passes' new_passes escrow --language rust
check 'a new contract in Rust passes' new_passes 1st-try --language rust
check 'a new contract in C passes' new_passes test --language c
check 'a new swap passes' new_passes market --example swap
check 'its token is the shipped one' cmp market/token.wasm "$modules/token.wasm"
check 'also for protocol 4' eval 'new_passes newer --example swap --protocol 4 && cmp newer/token.wasm 4/token.wasm'
sed -i 's/TEXT("count")), 1)/TEXT("count")), 2)/' test/test.c
check 'a changed contract is built again, and fails' fails_with 2 'expected the output 1, but got 2' make -C test test

# ---- the kit for Rust ----
check 'it passes its unit tests' works make -C "$root/contracts" OUT="$modules" test-kit
check 'a new contract passes cargo test' fails_with 0 '1 passed' env -C 1st-try cargo test
sed -i 's/path = "kit"/&, features = ["std"]/' 1st-try/Cargo.toml
awk '/^```/ {inside = $0 == "```rust"; next} inside' "$root/contracts/kits/rust-kit.md" |
    cat - "$root/tests/contracts/with_std.rs" >1st-try/src/lib.rs
cat >1st-try/1st-try.test <<'TXT'
account a
a: deploy it 1st-try.wasm
a: call it offer {"seller":"$a"}
expect event offered {"seller":"$a","price":null}
query it distinct banana
expect output 3
query it distinct aaa
expect message "only 1"
a: call it report
expect output "4000 bytes"
TXT
check 'it can use std, and freed memory' works make -C 1st-try test

# So many keys make a leaf and the root of the list split in one call.
terms='"beneficiary":"$seller","examiner":"$bank","amount":1,"days":30,"goods":"'$(printf %0500d 0)'"'
{
    sed '/deposit/q' "$examples/credit/credit.test"
    echo 'owner: call credits grant {"role":"issuer","account":"$bank"}'
    printf "bank: call credits issue {\"credit\":\"LC-%d\",$terms}\nexpect fuel 300000\n" {100001..100500}
} >issue.test
check 'a letter of credit with 500 bytes of goods takes at most 300,000 fuel' passes "$modules" issue.test

if [ "${CR_EXHAUSTIVE:-}" = 1 ]; then
    must 'the examples are built for protocol 4' works make -C "$root/contracts" OUT="$modules" PROTOCOL=4 rust
    check 'they know contracts and pauses' passes "$modules" "$root/tests/contracts/pauses.test"
fi
