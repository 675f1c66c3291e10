#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Two users with different homes build the same module, and `creto contract verify` names what differs. Both
# contracts have the paths of source files in their data. It needs the compilers of `tools/deps --contracts`.
. "$(dirname "$0")/lib.sh"
PATH=$CRETO_BIN_DIR:${CRETO_ROOT:?set it to the checkout}/.deps/rust/bin:$PATH
export RUSTUP_HOME=${RUSTUP_HOME:-$HOME/.rustup}
unset MAKEFLAGS CARGO_HOME XDG_DATA_HOME
cd "$home" || exit

mkdir -p ann 'bob b' crate/src
ann() { HOME=$home/ann "$@"; }
bob() { HOME="$home/bob b" RUSTFLAGS=-Copt-level=1 "$@"; }
verify() { bob creto contract verify "ann/$1/$1.wasm" "ann/$1" "${@:2}"; } # verify NAME OPTION...
differences() { verify c --json 2>/dev/null | jq -r '[.differences[] | sub(":.*"; "")] | join(", ")'; }

# ---- Rust, with a crate that cargo unpacks in each home ----
printf '[package]\nname = "digits"\nversion = "1.0.0"\nedition = "2021"\n' >crate/Cargo.toml
printf '#![no_std]\npub fn tenth(text: &[u8]) -> u8 { text[10] }\n' >crate/src/lib.rs
git -C crate init -q && git -C crate add . && git -C crate -c user.name=a -c user.email=a@example.org commit -qm 1
works creto contract new ann/rust --language rust
sed -i "s|^\[dependencies\]|&\ndigits = { git = \"file://$home/crate\" }|" ann/rust/Cargo.toml
echo 'creto::export!(pick); fn pick() { creto::output([digits::tenth(&creto::input())]) }' >>ann/rust/src/lib.rs
must 'Ann builds in Rust' works ann make -C ann/rust
check 'Bob gets the same module' works verify rust

# ---- C ----
works creto contract new ann/c --language c
echo 'EXPORT(place) { creto_output(TEXT(__FILE__)); }' >>ann/c/c.c
must 'Ann builds in C' works ann make -C ann/c
check 'Bob gets the same module' works verify c

sed -i 's/TEXT("count")), 1)/TEXT("count")), 2)/' ann/c/c.c
touch -d tomorrow ann/c/c.wasm
check 'a module that lies in the folder does not count' fails_with 4 'does not build the code' verify c
echo >>ann/c/c.interface.json
echo -DOTHER >ann/c/c.flags
sed -i 's/compiler=./compiler=?/' ann/c/c.wasm
check 'each difference is named' equal "$(differences)" 'compiler, options, interface, function export_add'
echo mistake >>ann/c/c.c
check 'a failed build is no verdict' fails_with 1 'make has failed' verify c
check 'nor is a wrong folder' fails_with 3 crate/Makefile bob creto contract verify ann/c/c.wasm crate
check 'no copy is left' rmdir 'bob b/.local/share/creto/builds'
