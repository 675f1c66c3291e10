#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: on each kind of machine, each goal of make gets or names just what it needs, and then goes on to compile.
# Warnings stop only the builds that ask for that.
# Method: sources without .git lie in a folder with blanks. The PATH has only chosen programs: clang, but no gcc, git or
# micromamba. apt and id are stand-ins. tests/ops/other_linux.sh has the real builds.
. "$(dirname "$0")/lib.sh"
root=${CRETO_ROOT:?}
sources="$home/my sources"
bin=$home/bin
PATH=$PATH:/usr/sbin

mkdir -p "$sources/.deps" "$bin" "$home/packages" "$home/empty"
cp -r "$root"/{Makefile,CMakePresets.json,tools} "$sources"
ln -s "$root/clients" "$sources"
ln -s "$root"/.deps/{include,lib} "$sources/.deps"
mkdir "$sources/.deps/page" && cp "$root"/.deps/page/{installed,package-lock.json} "$sources/.deps/page"
cd "$sources" || exit

stand_in() { rm -f "$bin/$1" && printf '#!/bin/bash\n%s\n' "$2" >"$bin/$1" && chmod +x "$bin/$1"; }
add_programs() { for name; do ln -sf "$(type -P "$name")" "$bin"; done; }
add_package() { cp -P "$home/packages/$1"/* "$bin"; }
there() { env -i PATH="$bin" PKG_CONFIG_PATH="${PKG_CONFIG_PATH:-}" "$@"; }
asked() { grep -oP '(Debian packages:|installing:|--no-install-recommends) \K.*' "$home/said"; }

add_programs bash env make sed grep awk find flock cat cp cut dirname mkdir mv nproc rm sha256sum sort tail uname \
    echo ar ld pkg-config
ln -s "$(type -P clang-22)" "$bin/clang"
declare -A programs=([ninja-build]=ninja [lld]=wasm-ld [jq]=jq [zsh]=zsh [esbuild]=esbuild)
for package in "${!programs[@]}"; do
    mkdir "$home/packages/$package" && ln -s "$(type -P "${programs[$package]}")" "$home/packages/$package"
done
stand_in cmake '[ "$1" = --version ] && echo cmake version 4.4.0 || { echo the build begins; exit 1; }'
cp "$root/CMakeLists.txt" .

set_up() { # set_up MACHINE: it has none of those packages
    rm -f "${programs[@]/#/$bin/}" "$bin"/{apt-get,dpkg-deb}
    stand_in id "echo $([ "$1" = root ] && echo 0 || echo 1000)"
    [ "$1" != no-apt ] || return 0
    stand_in dpkg-deb false
    stand_in apt-get "for name; do [ ! -d '$home/packages/'\$name ] || cp -P '$home/packages/'\$name/* '$bin'; done"
}

check_goal() { # check_goal MACHINE GOAL PACKAGES
    local package make=(there make "$2" PREFIX="$home/my programs")
    set_up "$1"
    "${make[@]}" &>"$home/said"
    check "$1: make $2 asks for $3" equal "$(asked)" "$3"
    if [ "$1" != root ]; then
        for package in $(asked); do add_package "$package"; done
        "${make[@]}" &>"$home/said"
    fi
    check 'and then goes on' contains "$(<"$home/said")" 'the build begins'
}

for machine in no-apt user; do
    check_goal $machine localnet ninja-build
    [ $machine = user ] || check 'it says what the live page needs' contains "$(<"$home/said")" 'npm and esbuild'
    check_goal $machine install 'ninja-build lld'
done
add_programs npm
check_goal root localnet 'ninja-build esbuild'
check_goal root install 'ninja-build esbuild lld'
add_programs curl cmp ip ps strace xz python3 fish groff script openssl
for machine in no-apt user root; do check_goal $machine test 'ninja-build esbuild jq zsh lld'; done

# ---- what is missing or too old ----
set_up user
without_keys() { # and without any library
    mv .deps/lib .deps/hidden
    unshare --map-root-user --mount sh -c '[ ! -d /usr/share/keyrings ] || mount --bind "$0" /usr/share/keyrings
        exec env -i PKG_CONFIG_LIBDIR="$0" PATH="$1" make localnet' "$home/empty" "$bin" &>"$home/said"
    mv .deps/hidden .deps/lib
    asked
}
if unshare --map-root-user --mount true; then
    check "an apt without Debian's keys asks for them" contains "$(without_keys)" debian-archive-keyring
else
    skip 'hiding the keys needs a mount namespace'
fi
set_up no-apt
check 'a program is named' fails_with 2 'the program wasm-ld' there make install PREFIX="$home/my programs"
check 'a library is named' fails_with 2 'the library lmdb' there PKG_CONFIG_LIBDIR= PKG_CONFIG_PATH= make localnet
check 'a wrong CC is named' fails_with 2 'CC names gcc-99' there make localnet CC=gcc-99
stand_in gcc-15 'exec clang -U__clang_major__ -U__GNUC__ -D__GNUC__=15 "$@"'
check 'an old compiler is named' fails_with 2 'gcc-15 is too old: Creto needs GCC 16' there make localnet CC=gcc-15
stand_in node 'echo v24.11.0'
check 'an old Node.js is named for the tests' fails_with 2 'Node.js 26 or later' there make test
stand_in cmake 'echo cmake version 3.31.6'
set_up user
check 'an old CMake is named, and not asked of apt' fails_with 2 'CMake 4.4 or later' there make localnet
set_up no-apt

# ---- warnings: the project's options and flags, on one file ----
add_programs cmake ninja
sed '/^include(tools\/flags.cmake)/q' "$root/CMakeLists.txt" >CMakeLists.txt
echo 'add_library(warns OBJECT warns.c)' >>CMakeLists.txt
echo 'static int unused;' >warns.c
stand_in clang-21 'exec clang -U__clang_major__ -D__clang_major__=21 "$@"'
check 'CMake alone also refuses an old compiler' \
    fails_with 1 'version 21' there CC=clang-21 cmake -G Ninja -B "$home/old"
check 'a warning does not stop a user' fails_with 0 'warning: unused' there CI=true make build
check 'it stops a check, although the file was compiled' fails_with 2 'error: unused' there make build CR_WERROR=ON
touch .deps/stamp
check 'the folder stays strict after new dependencies, and says so' fails_with 2 CR_WERROR=OFF there make build
check 'that advice works' works there make build CR_WERROR=OFF
check 'another value is refused' fails_with 2 'ON or OFF' there make build CR_WERROR=yes

cp warns.c "$home"
contract=(env -u CR_WERROR -u MAKEFLAGS make -C "$root/contracts" VPATH="$home" OUT="$home" "$home/warns.wasm")
check 'a warning in a contract stops a check' fails_with 2 'error: unused' "${contract[@]}" CR_WERROR=ON
check 'but not a user' fails_with 0 'warning: unused' "${contract[@]}"

# ---- npm installs a git URL by the package.json at the top ----
shown_by() { jq -S 'del(.description, .private, .type, .sideEffects, .files, .scripts, .devDependencies)' "$1"; }
check 'it has the version, entry points and dependencies of the library' \
    equal "$(shown_by "$root/package.json" | sed 's|clients/js/||')" "$(shown_by "$root/clients/js/package.json")"
