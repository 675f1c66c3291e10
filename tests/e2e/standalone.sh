#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: the programs of the download need nothing of the system, and work in any folder.
# Method: a chroot has only them, /proc and /dev/null. An ordinary user types the five commands of the guide. Then the
# chroot gets files in /etc like those of other distributions, for a network with host names and TLS.
# standalone.sh FOLDER tries an unpacked download instead of the result of tools/standalone.
if [ -z "${IN_NAMESPACE:-}" ]; then
    namespaces=(unshare --net --mount --pid --fork --kill-child --mount-proc)
    "${namespaces[@]}" true 2>/dev/null || { echo 'skipped: namespaces and chroot need root'; exit 77; }
    IN_NAMESPACE=yes exec "${namespaces[@]}" bash "$0" "$@"
fi
. "$(dirname "$0")/lib.sh"
root=$home/root folder='/home/ann/my downloads/creto:new' user=1234
here=$root$folder
also_ended() { umount --quiet --lazy "$root/proc" "$root/dev/null"; }
variables=(HOME=/home/ann)
inside() {
    env -i CRETO_SANDBOX_KILLS=1 "${variables[@]}" "$(command -v unshare)" --root="$root" --wd="$folder" \
        --setuid $user --setgid $user "$@"
}

umask 022
mkdir -p "$here" "$root"/{dev,proc} && mkdir -m 1777 "$root/tmp" && touch "$root/dev/null"
if [ $# = 0 ]; then
    must 'the programs are linked' works "${CRETO_ROOT:?}/tools/standalone" "$here"
else
    must 'the download is copied' cp -r "$1/." "$here"
fi
chown -R $user "$root/home/ann"
must 'there is /proc' mount -t proc proc "$root/proc"
must 'there is /dev/null' mount --bind /dev/null "$root/dev/null"
must 'there is a loopback interface' ip link set lo up
for program in creto creto-verify; do
    check "$program has random addresses, read-only relocations and no executable stack" equal 3 \
        "$(readelf -Wld "$here/bin/$program" | grep -cE 'Flags: NOW PIE|GNU_RELRO|GNU_STACK.* RW ')"
done

# ---- the guide ----
mapfile -t guide < <(awk '/^```console/ {on = 1; next} on && /^```/ {exit} on && sub(/^\$ /, "")' \
    "${CRETO_ROOT:?}/docs/guides/install.md")
check 'the guide has five commands' equal ${#guide[@]} 5
for command in "${guide[@]}"; do must "$command" eval "{ inside $command; } >\"\$home/output\""; done
check 'the last one has verified the record' contains "$(<"$home/output")" 'key="order/7" value="paid"'

# ---- encodings and the locale ----
import_city() { # import_city PROGRAM ENCODING CITY
    printf 'id,city\n%s,%s\n' "$2" "$3" | iconv -f UTF-8 -t "$2" >"$here/cities.csv"
    inside "$1" import cities.csv --prefix city/ --key-column id --value-column city --encoding "$2"
}
ln -s "$folder/bin/creto" "$root/tmp/linked" && cp "$here/bin/creto" "$root/tmp/copied"
for pair in UTF-16=Łódź windows-1252=Besançon EUC-JP=東京; do
    works import_city /tmp/linked "${pair%=*}" "${pair#*=}"
    check "a link to the program imports ${pair%=*}" equal "$(inside bin/creto get "city/${pair%=*}")" "${pair#*=}"
done
check 'a lone copy imports UTF-8' works import_city /tmp/copied UTF-8 Köln
check 'and says what other encodings need' fails_with 2 lib/creto import_city /tmp/copied UTF-16 Köln
printf 'ÉTAT,n\na,1\n' >"$here/states.csv"
check 'names of columns match in either case, beyond ASCII' \
    works inside bin/creto import states.csv --prefix state/ --key-column état

# ---- users and hosts, with name services that only modules provide ----
mkdir "$root/etc"
printf '%s\n' 'passwd: sss systemd' 'hosts: myhostname resolve [!UNAVAIL=return]' >"$root/etc/nsswitch.conf"
echo "ann:x:$user:$user::/home/ann:/bin/sh" >"$root/etc/passwd"
echo '127.0.1.1 v0.example' >"$root/etc/hosts"
echo 'nameserver 127.0.0.1' >"$root/etc/resolv.conf"
exec {listening}< <(exec "$CRETO_ROOT/tests/e2e/name_server.py" v1.example=127.0.1.2 v2.example=127.0.1.3)
started+=($!)
must 'the name server listens' read -r -u "$listening"
variables=()
check 'without HOME, /etc/passwd leads to the local network' fails_with 0 'ended: 4' inside bin/creto localnet down

must 'a certificate is made' works openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -subj /CN=test \
    -addext 'subjectAltName=DNS:v0.example,DNS:v1.example' -keyout "$here/tls.key" -out "$here/tls.crt"
chown $user "$here/tls.key"
for n in 0 1 2; do works inside bin/creto init --home node$n --name node$n --address v$n.example:700$n; done
must 'a genesis has host names' works inside bin/creto genesis new genesis.json --chain names --profile lan \
    --validator=node{0,1,2}/validator.json
for n in 0 1 2; do
    mkdir "$home/node$n"
    inside bin/creto start --home node$n --set node.genesis="$folder/genesis.json" \
        --set api.listen=127.0.0.1:$((api_port + n)) --set api.tls=v$n.example:7443 \
        --set api.certificate="$folder/tls.crt" --set api.key="$folder/tls.key" &>"$home/node$n/node.log" &
    started+=($!)
done
for n in 0 1 2; do must "node$n finds the others" wait_until 30 is_ready $n; done
check 'all nodes are in their sandbox' equal "$(grep -l 'no seccomp' "$home"/node?/node.log)$(
    for pid in $(pgrep -f '^bin/creto start'); do grep '^NoNewPrivs:.1' "/proc/$pid/status"; done | wc -l)" 3
works inside bin/creto key new ann.key
check 'a write goes over TLS to a name in DNS' works inside bin/creto put greeting hello --key ann.key --register \
    --api https://v1.example:7443 --ca-file tls.crt

# ---- the authorities of the system ----
status=(inside bin/creto status --api https://v0.example:7443)
check 'without an authority the server is not trusted' fails_with 6 certificate "${status[@]}"
for bundle in ssl/certs/ca-certificates.crt pki/ca-trust/extracted/pem/tls-ca-bundle.pem ssl/{ca-bundle,cert}.pem; do
    rm -rf "$root"/etc/{ssl,pki}
    install -D -m 644 "$here/tls.crt" "$root/etc/$bundle"
    check "it is trusted by /etc/$bundle" wait_until 5 works "${status[@]}"
done
variables=(SSL_CERT_FILE=/dev/null)
check 'SSL_CERT_FILE replaces that file' fails_with 6 certificate "${status[@]}"
