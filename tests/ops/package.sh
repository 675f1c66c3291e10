#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# The packages of tools/deb in a clean Debian 12: installation by the guide, upgrade, removal. It needs root.
# OPS_DEBIAN=FOLDER copies that result of debootstrap, instead of fetching one.
[ -n "${OPS_UNSHARED:-}" ] || OPS_UNSHARED=1 exec unshare --mount --pid --fork --kill-child --mount-proc "$0"
. "$(dirname "$0")/../e2e/lib.sh"
cd "${CRETO_ROOT:?}" || exit
debian=$home/debian
also_ended() { umount --quiet --lazy "$debian/proc"; }

# Only apt uses the network of this machine.
touch "$home/net" && unshare --net="$home/net" ip link set lo up || exit
exec {net}<"$home/net" && umount --lazy "$home/net"
isolated() { nsenter --net="/proc/1/fd/$net" "$@"; }
shell=(chroot "$debian" env -i -C /srv PATH=/usr/sbin:/usr/bin DEBIAN_FRONTEND=noninteractive bash -ec)
online() { "${shell[@]}" "$1" </dev/null; }
inside() { isolated "${shell[@]}" "$1"; }

cp -r build/deb "$home/deb" || exit
lintian --allow-root --fail-on error,warning "$home"/deb/*creto{,-dev}_*.deb &
lintian=$!
if [ -n "${OPS_DEBIAN:-}" ]; then
    cp -a "$OPS_DEBIAN" "$debian"
else
    must 'Debian 12 is installed' works debootstrap --variant=minbase --include=sudo bookworm "$debian"
fi
mount -t proc proc "$debian/proc"
echo 'APT::Get::Assume-Yes "1"; APT::Install-Recommends "0";' >"$debian/etc/apt/apt.conf.d/test"
echo "127.0.0.1 localhost f.example $HOSTNAME" >"$debian/etc/hosts"
cat /etc/hosts >>"$debian/etc/hosts"
mount --bind "$debian/etc/hosts" /etc/hosts # the other validator dials f.example
install -D -m 644 -t "$debian/srv/build/deb" "$home"/deb/*.deb
must 'a network runs' works isolated "$creto" localnet up -n 1 --home "$home" --set epoch_ms=10s \
    --api-port "$api_port" --p2p-port "$p2p_port"
install -m 644 "$home"/{genesis,network}.json examples/{embed,pay}.c "$debian/srv"

unit() { sed -n "s/^$1=//p" "$debian/lib/systemd/system/creto.service"; }
is_running() { inside 'sudo -u creto creto status --home /var/lib/creto' &>/dev/null; }
start_unit() { # in place of systemd
    mkdir -p "$home/node6"
    inside "echo \$\$ >pid; umask $(unit UMask)
        exec setpriv --reuid $(unit User) --regid creto --init-groups --no-new-privs $(unit ExecStart)" \
        2>>"$home/node6/node.log" &
    node=$!
    started+=($!)
}
stop_unit() { kill "$(<"$debian/srv/pid")" && wait "$node"; }
writes() { works isolated "$creto" put "$1" yes --key "$home/client.key" --api http://127.0.0.1:7080; }

installation=$(grep -m 1 '^sudo apt install ' docs/guides/install.md || echo false)
must 'the command of the guide installs' works online "$installation"
must 'a node is made as 0.5.0 has described it' works inside \
    'sudo -u creto creto init --home /var/lib/creto --name bank6 --address f.example:7000 --genesis genesis.json'
start_unit
must 'the network adds the node' works isolated "$creto" validator add "$debian/var/lib/creto/validator.json" \
    --home "$home"
must 'it becomes ready' wait_until 180 is_running
check 'it commits a write' writes first
check 'the signer has a user in the group of the node' equal "$(inside 'id -gn creto-signer')" creto
for file in ops/systemd/*.service; do
    check "${file##*/} is installed" cmp "$file" "$debian/lib/systemd/system/${file##*/}"
done
check 'no unit is enabled' equal "$(find "$debian/etc/systemd" -name 'creto*')" ''
for name in ssl ngtcp2 nghttp3 llhttp blake3 @noble/post-quantum; do
    check "the licence of $name is there" grep -q "^==== .*$name" "$debian/usr/share/doc/creto/NOTICES"
done
check 'the list of parts has the OpenSSL that the program reports' contains \
    "$(jq -r '.components[] | select(.name | test("ssl")) | .version' "$debian/usr/share/doc/creto/creto.cdx.json")" \
    "$(inside 'creto version' | grep -oP 'openssl \K[0-9.]+' || echo none)"

must 'the libraries are installed' works online 'apt-get install ./build/deb/libcreto-dev_*.deb gcc libc6-dev pkgconf'
check 'a program embeds the core' works inside "$(grep '^cc ' docs/embedding.md | sed 's|examples/||')"
install -m 600 "$home/client.key" "$debian/srv"
check 'a program writes with the client library' works inside "$(grep '^cc ' docs/guides/clients.md |
    sed 's|examples/||; s|~/pay|pay|'); ./pay network.json client.key $("$creto" key show "$home/client.key" --json |
    jq -r .account) 1 order/1"

# From here on the scripts of the package believe that systemd runs, and their calls are recorded.
mkdir -p "$debian/run/systemd/system"
printf '#!/bin/sh\necho "$*" >>/srv/systemctl\n' | install /dev/stdin "$debian/usr/bin/systemctl"
inside 'dpkg-deb -R build/deb/creto_*.deb new; sed -i "/^Version/s/$/.1/" new/DEBIAN/control
    dpkg-deb -Znone -b new new.deb >/dev/null; touch systemctl'
check 'an upgrade says what is left to do' fails_with 0 'until you restart them' inside 'dpkg -i new.deb'
check 'it only reloads the units' equal "$(sort -u "$debian/srv/systemctl")" '--system daemon-reload'
check 'the former program still runs' contains "$(readlink "/proc/$(<"$debian/srv/pid")/exe")" '(deleted)'
check 'and commits' writes second
check 'it stops cleanly' stop_unit
start_unit
must 'the new one becomes ready' wait_until 120 is_running
check 'and commits' writes third
stop_unit

contents() { inside 'cd /var/lib/creto; ls -lR keys data; find . -type f | sort | xargs cksum'; }
before=$(contents)
check 'the package is removed' works inside 'dpkg --remove creto; test ! -e /usr/bin/creto'
check 'that stops nodes and signers' grep -q 'stop creto.service creto@\*.* creto-signer@\*' "$debian/srv/systemctl"
check 'it is purged' works inside 'dpkg --purge creto'
check 'keys, data and their owner stay' equal "$(contents)" "${before:?}"
must 'it is installed again' works online "$installation"
start_unit
must 'the node comes back' wait_until 120 is_running
check 'with its records' contains "$(inside 'creto get first --api http://127.0.0.1:7080')" yes
check 'lintian has no error and no warning' wait $lintian
