#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# The files of tools/dist, as a new user meets them outside the clone. Each is installed and used. A payment is signed
# in the software token of NSS, and its receipt is verified on Linux, under wine and in Chromium. It needs root.
# dist.sh FOLDER tries the downloads in that folder instead of building them.
given=${1:+$(realpath "$1")}
. "$(dirname "$0")/../e2e/lib.sh"
. "$(dirname "$0")/../e2e/pkcs11_lib.sh"
. "$(dirname "$0")/wine.bash"
cd "${CRETO_ROOT:?}" || exit
PATH=$PWD/.deps/ops/bin:$PATH
block() { # block PAGE LANGUAGE N: the Nth example in that language
    awk -v fence="\`\`\`$2" -v n="$3" '/^```/ {inside = $0 == fence && ++seen == n; next} inside' "$1"
}

must 'the tools of this test are there' works tools/deps --package=chromium
if [ -z "$given" ]; then
    must 'the downloads are built' works tools/dist
    printf '#!/bin/sh\necho no space >&2; exit 1\n' | install -D /dev/stdin "$home/broken/gzip"
    before=$(ls -il build/dist)
    check 'a build fails if one of its tools does' fails_with 1 'no space' env PATH="$home/broken:$PATH" tools/dist
    check 'it leaves the former files, and nothing else' equal "$(ls -il build/dist*/)" "$before"
fi
downloads="$home/my downloads" guide=$PWD/docs/guides/install.md reference=$PWD/docs/reference/downloads.md
cp -r "${given:-build/dist}" "$downloads" && cd "$downloads" || exit
version=$(sed -n 's/.* creto-chart-\(.*\)\.tgz/\1/p' SHA256SUMS)
check 'every file has its checksum' equal "$(sha256sum creto* | sort)" "$(sort SHA256SUMS)"
check 'the reference lists exactly these files' \
    equal "$(ls | sed "s/$version/VERSION/; s/$(uname -m)/x86_64/" | sort)" \
    "$(grep '^| `' "$reference" | cut -d '|' -f 2 | grep -oP '[^ `,]+' | sort)"

# ---- the archive for Linux ----
must 'it is unpacked as the guide says' eval "$(block "$guide" sh 1)"
tree=$PWD
check 'its programs work in a bare chroot' works "$CRETO_ROOT/tests/e2e/standalone.sh" "$tree"
check 'creto-pkcs11 needs only libc' equal "$(readelf -d bin/creto-pkcs11 | grep -oP 'NEEDED.*\[\Klib[^]]+')" libc.so.6
check 'of the version that the reference names' grep -qF \
    "glibc, $(nm -D bin/creto-pkcs11 | grep -oP 'GLIBC_\K[0-9.]+' | sort -V | tail -n 1) or later" "$reference"
check 'the files that its README names are there' works ls $(grep -oE '(bin|share)/[^ ]+' README.txt) LICENSE
check 'the command finds the manual' \
    fails_with 0 '# Install Creto' env -C / "$tree/bin/creto" help docs/guides/install.md
check 'no file names the clone' equal "$(grep -rlF "$CRETO_ROOT/build" .)" ''
for name in libc6 libgcc seccomp lmdb jansson inih ssl ngtcp2 nghttp3 llhttp blake3 zlib zstd @noble/post-quantum; do
    check "$name has its licence and is in the list of parts" eval \
        'grep -q "^==== .*$name" share/doc/creto/NOTICES && grep -q "\"name\": .*$name" share/doc/creto/creto.cdx.json'
done
for pair in libc6-dev=glibc libseccomp-dev=libseccomp; do
    linked=$(jq -r --arg name "${pair%=*}" '.components[] | select(.name == $name).version' share/doc/creto/*.cdx.json)
    check "the source of ${pair#*=} $linked is offered" \
        works tar tf ../*-lgpl-source.tar.gz --wildcards "*/${pair#*=}_"{"${linked%+b*}.debian",'*.orig'}'.tar.*'
done
check 'installed as the guide says, the service finds its program' works unshare --mount bash -ec "
    mount -t tmpfs none /usr/local; $(block "$guide" sh 2); cd /usr/local; xargs -d '\n' ls <share/creto/installed
    \$(grep -oP '^ExecStart=\K/usr/local\S+' lib/systemd/system/creto.service) version"

# ---- the source and the chart ----
mkdir "$home/work" && cd "$home/work" || exit
tar xf "$downloads/creto-$version-source.tar.gz"
check 'the source has the tracked files' equal "$(find "creto-$version" ! -type d -printf '%P\n' | sort)" \
    "$(git -C "$CRETO_ROOT" ls-files | sort)"
ln -s "$tree" sdk
check 'its example for C links with the library of the archive' works cc "creto-$version/examples/pay.c" -o pay \
    $(PKG_CONFIG_PATH=sdk/lib/pkgconfig pkg-config --cflags --libs creto-client)
check 'Helm takes the chart' fails_with 0 'kind: StatefulSet' \
    helm template creto "$downloads/creto-chart-$version.tgz" --set genesis=text

# ---- the packages, with the first programs of their own READMEs ----
must 'Python has an environment with the dependencies' \
    works "$CRETO_ROOT/.deps/python/bin/python" -m venv --without-pip --system-site-packages venv
must 'pip installs the wheel' works venv/bin/python -m pip install --no-index "$downloads"/*.whl
must 'npm installs both packages' \
    works npm install --prefix . --no-audit --prefer-offline "$downloads"/creto-{,evm-}"$version.tgz"
block venv/lib/*/site-packages/creto-*/METADATA python 1 >first.py
block node_modules/creto/README.md js 1 >first.mjs

# From here on, programs run in a network of their own, with the ports of the manual.
exec {made}< <(exec unshare --net sh -c 'ip link set lo up && echo && exec sleep infinity')
network=$!
started+=($!)
must 'there is a network namespace' read -r -u "$made"
isolated() { nsenter --target $network --net env -u PYTHONPATH XDG_DATA_HOME="$home/data" "$@"; }
creto=$tree/bin/creto
must 'a network starts' works isolated "$creto" localnet up --home "$home"
cp "$home/network.json" .
check 'Python writes and verifies' fails_with 0 'final signed by' isolated venv/bin/python first.py
check 'JavaScript does' fails_with 0 'final signed by' isolated node first.mjs
check 'the mirror copies the ledger' works isolated venv/bin/creto-mirror ledger.db --once
check 'the bridge runs' fails_with 0 attest isolated node_modules/.bin/creto-evm help

# ---- a payment that is signed in the token ----
must 'there is a token' pkcs11_token "$home/token"
with_token() { isolated LD_LIBRARY_PATH="$nss/lib" CRETO_PASSPHRASE_FILE="$home/token/pin" "$creto" "$@"; }
must 'it makes a key' works with_token key new bank.key --pkcs11-uri 'pkcs11:token=creto;object=bank' \
    --pkcs11-module "$nss/lib/libsoftokn3.so" "${pkcs11[@]:2}"
check 'the key file has no secret' equal "$(grep -c PRIVATE bank.key)" 0
account() { "$creto" key show "$1" --json | jq -r .account; }
bank=$(account bank.key) shop=$(account "$home/client.key")
must 'its account registers' works with_token account register --key bank.key
must 'and gets money' works isolated "$creto" transfer "$bank" 1000 --key "$home/client.key"
must 'it pays' works with_token transfer "$shop" 250 --key bank.key --receipt paid.tlog-proof
must 'a trust file is saved' works isolated "$creto" trust new --home "$home"
localnet down
must 'wine starts' start_wine

on_linux() { "$tree/bin/creto-verify" "$1" --trust trust.json; }
under_wine() { wine "$downloads/creto-verify.exe" "$1" --trust trust.json; }
in_chromium() {
    isolated node "$CRETO_ROOT/clients/js/test/verifier/verify.js" "$downloads/creto-verify.html" trust.json "$1"
}
proves_payment() { # proves_payment VERIFIER
    local text
    text=$("$1" paid.tlog-proof) && contains "$text" "$bank" && contains "$text" "$shop" && grep -qw 250 <<<"$text"
}
sed -E '/^extra /s/^(.{200})(.{8})(.{8})/\1\3\2/' paid.tlog-proof >forged.tlog-proof
for verifier in on_linux under_wine in_chromium; do
    check "${verifier/_/ } the payment is proven" proves_payment $verifier
    check "${verifier/_/ } a changed receipt is refused" fails_with 4 '' $verifier forged.tlog-proof
done
