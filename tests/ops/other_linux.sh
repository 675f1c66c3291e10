#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: what the build asks for is enough, and the newest compilers and libraries make a program that works.
# Method: a chroot has a shell and make of Debian unstable, but no package manager, git or network. A user without root
# builds sources without .git in a folder with blanks. The chroot gets only the packages that the build names, and
# CMake from conda-forge, because Debian's is too old.
. "$(dirname "$0")/../e2e/lib.sh"
cd "${CRETO_ROOT:?}" || exit
machine=$home/machine
sources='/home/ann/my sources'

add() { # add PACKAGE...
    tools/debian --with-dependencies sid "$machine" "$@" >/dev/null && rm -f "$machine"/usr/bin/{apt,dpkg}*
}
as_user() { # as_user SCRIPT: its processes end with it
    unshare --net --pid --fork --kill-child --mount-proc="$machine/proc" bash -ec '
        ip link set lo up
        mount --rbind /dev "$0/dev"
        exec chroot --userspec=1000:1000 "$0" env -i -C "$1" HOME=/home/ann PATH=/opt/bin:/usr/bin bash -ec "$2"' \
        "$machine" "$sources" "$1"
}
add_cmake() {
    micromamba create --yes --quiet --prefix "$machine/opt/conda" --override-channels --channel conda-forge cmake=4.4 &&
        mkdir "$machine/opt/bin" && ln -s ../conda/bin/cmake "$machine/opt/bin"
}
asked_by() { as_user "$1" 2>&1 | sed -n 's/.*Debian packages: //p' | xargs; }
has_no_warnings() { ! grep -A 8 ': warning: ' "$machine/tmp/build.log"; }
logged() { as_user "$1" >"$machine/tmp/build.log" 2>&1 || { tail -n 60 "$machine/tmp/build.log"; false; }; }

mkdir -p "$machine"/{dev,proc,tmp,usr/bin} "$machine$sources"
ln -s usr/{bin,lib,lib64} "$machine"
ln -s mawk "$machine/usr/bin/awk"
tools/files | tar -c --files-from - | tar -x -C "$machine$sources"
chown -R 1000:1000 "$machine"/{tmp,home/ann}
must 'a bare machine is unpacked' add bash dash coreutils libc-bin grep sed make

read -ra packages < <(asked_by 'make localnet')
must "make localnet asks for ${packages[*]}" add "${packages[@]}" \
    lib{ssl,ngtcp2,ngtcp2-crypto-ossl,nghttp3,llhttp,blake3}-dev
must 'it gets a recent CMake' works add_cmake
must "with $(as_user 'gcc --version | sed 1q'), it then starts a network that writes a receipt" logged '
    make localnet
    build/bin/creto trust new
    build/bin/creto put invoice/42 paid --receipt paid.tlog-proof'
check 'gcc has no warnings' has_no_warnings

check 'make install names a prefix that the user may write' fails_with 2 'PREFIX=~/.local' as_user 'make install'
read -ra packages < <(asked_by 'make install PREFIX="~/my programs"')
must "there it asks for ${packages[*]}" add "${packages[@]}"
check 'then it installs' logged 'make install PREFIX="~/my programs"'
check 'the contracts have no warnings' has_no_warnings
check 'a client links with the installed library' works as_user 'export PKG_CONFIG_PATH=~/"my programs/lib/pkgconfig"
    pkg-config --cflags --libs creto-client | xargs gcc examples/pay.c -o /tmp/pay'
check 'the service names the program' grep -qF 'ExecStart="/home/ann/my programs/bin/creto" start' \
    "$machine/home/ann/my programs/lib/systemd/system/creto.service"
check 'make uninstall works' works as_user 'make uninstall PREFIX=~/"my programs"'
check 'and leaves no file' equal "$(find "$machine/home/ann/my programs" -type f)" ''

must 'it gets a recent clang' add clang-22
rm "$machine"/usr/bin/*gcc*
check "with only $(as_user 'clang-22 --version | sed 1q'), a new verifier accepts the receipt" logged '
    rm -r build .deps
    CC=clang-22 tools/build release creto-verify
    build/bin/creto-verify paid.tlog-proof --trust trust.json'
check 'clang has no warnings' has_no_warnings
