#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# tests/ops/readme.sh [SUITE...]
# Goal: the first two commands of the README work in a clean Debian 12 and 13.
# Method: a minimal system gets only git, make and the folder of tools/toolchain, and clones the last commit. The
# commands install the rest, so they use the network of this machine, where the ports of a local network must be free.
# It needs root.
. "$(dirname "$0")/../e2e/lib.sh"
debian=$home/debian toolchain=$home/toolchain

inside() { # inside SCRIPT: its mounts and processes end with it
    unshare --mount --pid --fork --kill-child bash -ec '
        mount --bind "$0" "$0" && cd "$0"
        mount -t proc proc proc && mount --rbind /dev dev && mount --rbind /sys sys
        pivot_root . mnt && /usr/bin/umount --lazy /mnt
        /usr/bin/env -i -C /root/creto HOME=/root PATH="$2/bin:/usr/sbin:/usr/bin" \
            NODE_EXTRA_CA_CERTS=/etc/ssl/certs/ca-certificates.crt bash -ec "$1"
        exit' "$debian" "$1" "$toolchain" </dev/null >"$home/output" 2>&1 || { tail -n 200 "$home/output"; false; }
}

[ $# -gt 0 ] || set -- bookworm trixie
must 'the compilers are fetched' works "${CRETO_ROOT:?}/tools/toolchain" "$toolchain"
for suite; do
    must "$suite is installed" works unshare --mount debootstrap --variant=minbase --include=git,make "$suite" "$debian"
    mkdir -p "$debian$home" && cp -a "$toolchain" "$debian$home"
    # It reaches Debian and npm as this machine does, perhaps through a proxy.
    cp -r --parents /etc/hosts /etc/ssl/certs/ca-certificates.crt /usr/local/share/ca-certificates "$debian"
    apt-config dump | grep -iE '^Acquire::(https?::Proxy|Check-)' >"$debian/etc/apt/apt.conf.d/host"
    must 'it gets a clone' works git clone --no-local "${CRETO_ROOT:?}" "$debian/root/creto"
    check 'make localnet starts a network that writes' inside '
        make localnet
        build/bin/creto put invoice/42 open
        build/bin/creto localnet down'
    check 'make test passes' inside 'make test'
    tail -n 1 "$home/output"
    rm -rf --one-file-system "$debian"
done
