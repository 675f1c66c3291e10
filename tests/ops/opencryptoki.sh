#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: keys work in a second vendor's module, and a gateway outlasts real outages of that module.
# Method: opencryptoki's software token from Debian unstable. It needs a newer libc and fixed paths, so its daemon and
# creto-pkcs11 run in a root folder of their own.
packages=${CRETO_ROOT:?}/.deps/opencryptoki
if [ ! -e "$packages/unpacked" ]; then
    "$CRETO_ROOT/tools/debian" --with-dependencies sid "$packages" opencryptoki >/dev/null || exit
    touch "$packages/unpacked"
fi
namespaces='--net --ipc'
. "$(dirname "$0")/../e2e/lib.sh"
need_namespaces opencryptoki
cd "$home" && ip link set lo up || exit
root=$home/root

# ---- the module ----
prepare_root() (
    set -e
    mkdir "$root"
    cd "$root"
    cp -a "$packages"/{etc,usr,var} .
    ln -s usr/lib* .
    cp "$CRETO_BIN_DIR/creto-pkcs11" usr/bin
    printf 'root:x:0:0::/:\npkcsslotd:x:900:900::/:\n' >etc/passwd
    printf 'root:x:0:\npkcs11:x:900:root,pkcsslotd\n' >etc/group
    printf 'version opencryptoki-3.27\nslot 3\n{\nstdll = libpkcs11_sw.so\ntokversion = 3.12\n}\n' \
        >etc/opencryptoki/opencryptoki.conf
    mkdir -p proc dev/shm {run,run/lock,var/lock}/opencryptoki
    mknod -m 666 dev/null c 1 3
    mknod -m 666 dev/urandom c 1 9
    chmod 1777 dev/shm
    chown 900 run/opencryptoki
    chgrp -R 900 {etc,run,run/lock,var/lock,var/lib}/opencryptoki
    chmod -R g+w {run/lock,var/lock,var/lib}/opencryptoki
    chmod 640 etc/opencryptoki/strength.conf
)
prepare_root
must 'its root folder is prepared' equal $? 0
pid_file=$root/run/opencryptoki/pkcsslotd.pid
libraries=$(cd "$root" && echo usr/lib/*/opencryptoki)
inside=(env -u LD_PRELOAD "LD_LIBRARY_PATH=/$libraries/stdll" unshare --root "$root" --mount-proc)
printf '#!/bin/sh\nexec %s /usr/bin/creto-pkcs11\n' "${inside[*]}" >program && chmod +x program
pkcsconf() { "${inside[@]}" /usr/sbin/pkcsconf -c 3 "$@"; }
start_daemon() {
    "${inside[@]}" /usr/sbin/pkcsslotd && wait_until 20 test -s "$pid_file" && daemon=$(<"$pid_file") &&
        started+=("$daemon")
}
has_ended() { [[ $(ps -o stat= -p "$1") != [!Z]* ]]; }
stop_daemon() { kill "$daemon" && wait_until 20 has_ended "$daemon" && rm -f "$pid_file"; }
must 'the daemon starts' start_daemon
echo 12345678 >pin && echo 00000000 >wrong-pin
must 'the token gets a label' works pkcsconf -I -S 87654321 <<<creto
must 'and a PIN' works pkcsconf -u -S 87654321 -n "$(<pin)"

# ---- keys ----
idle_ms=20
must 'a node comes up' up 1
export CRETO_API=$(url 0) XDG_DATA_HOME=$home/data CRETO_PASSPHRASE_FILE=$home/pin
for size in 44 65 87; do
    must "the token generates ML-DSA-$size" works "$creto" key new $size.key --alg ml-dsa-$size \
        --pkcs11-program program --pkcs11-module "/$libraries/libopencryptoki.so.0" \
        --pkcs11-uri "pkcs11:token=creto;object=k$size"
    check 'and signs with it' works "$creto" put "size/$size" signed --key $size.key --register
done
note() { "$creto" put note text --key 44.key "$@"; }
check 'a wrong PIN is refused' fails_with 6 'refused the PIN' note --passphrase-file wrong-pin
check 'the right one still works' works note

# ---- outages ----
must 'the daemon stops' stop_daemon
check 'without the daemon the module is unavailable' fails_with 5 'is running' note
echo "Authorization: Bearer $("$creto" token new app --right write --file callers 2>/dev/null)" >header
"$creto" gateway --key 44.key --callers callers --journal journal --listen "127.0.0.1:$((api_port + 9))" 2>gateway.log &
started+=($!)
check 'a gateway starts meanwhile' wait_until 20 grep -q hardware-failed gateway.log
must 'the daemon returns' start_daemon
writes() {
    curl -sfo /dev/null -H @header -H "Idempotency-Key: $1" --json '{"op":"put","key":"k","value":"v"}' \
        "$(url 9)/v1/operations"
}
check 'and the gateway signs' wait_until 20 writes first
mv "$root/var/lib/opencryptoki/swtok/MK_USER" .
check 'a missing file of the token is no wrong PIN' fails_with 5 C_Login note
mv MK_USER "$root/var/lib/opencryptoki/swtok"
check 'and the key signs when the file is back' works note
