#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# The image of tools/image is small, and runs a node with its own user, command and health check.
. "$(dirname "$0")/container.bash"

bytes=$(stat -c %s "$archive")
check "the image has $bytes bytes, less than 40 MB" test "$bytes" -lt 40000000
check 'it has the licences' works ls "$rootfs"/usr/share/doc/{creto/NOTICES,libc6/copyright}
check 'and the files for browsers and hardware modules' \
    works ls "$rootfs"/usr/{share/creto/creto-verify.html,bin/creto-pkcs11}
add_host a
node=$(jq '{Mounts: [.Volumes | keys[] | ["a", ., "rw"]]}' <<<"$image")
run() { contain a "$node" "$@"; }

check 'it shows the manual' fails_with 0 '# Manage TLS' run help docs/guides/tls.md
check 'without a volume nothing can be written' fails_with 1 'ead-only' contain a '{}' init
check 'a start with an empty volume says what is missing' fails_with 2 genesis.json run
must 'init fills the volume' works run init --name a --address a:7000
must 'a genesis is made' works run genesis new genesis.json --chain test --validator validator.json
check 'the health check fails before the start' fails_with 5 '' is_healthy a "$node"
start_container a "$node"
must 'and passes after it' wait_until 60 is_healthy a "$node"
check 'the node is not root' equal "$(stat -c %u "/proc/$(pid_of a)")" 10001
run key new client.key >/dev/null
check 'it commits a write' works run put greeting hello --key client.key --register
check 'it imports a table in UTF-16' works run import - --prefix city/ --key-column état --key client.key \
    < <(printf 'ÉTAT,city\n1,Łódź\n' | iconv -f UTF-8 -t UTF-16)
check 'as process 1 it stops on SIGTERM' stop_container a
start_container a "$node"
must 'a new container becomes healthy' wait_until 60 is_healthy a "$node"
check 'and has the record' contains "$(run get greeting)" hello
