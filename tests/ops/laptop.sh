#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: `make test` passes for a normal user who has 5 GB free on a large disk, while the machine is busy.
# Method: the user nobody gets a clone of the last commit on a sparse image of 200 GB. Two endless loops for each core
# run beside the tests. The build uses the network of this machine, and the tests have their own. It needs root.
namespaces=--mount
. "$(dirname "$0")/../e2e/lib.sh"
disk=$home/disk
also_ended() { umount --lazy "$disk"; }

make_disk() {
    truncate --size 200G "$home/image" && mkfs.ext4 -q -m 0 -N 500000 -E lazy_journal_init=1 "$home/image" &&
        mkdir "$disk" && mount -o loop,noinit_itable "$home/image" "$disk" &&
        fallocate --length $(($(df -B1 --output=avail "$disk" | tail -n 1) - 5 * 10 ** 9)) "$disk/photos"
}
make_clone() {
    git clone --no-local "${CRETO_ROOT:?}" "$disk/creto" && mkdir "$disk/tmp" && chown -R nobody: "$disk" &&
        chmod 711 "$home"
}
as_user=(setpriv --reuid nobody --regid nogroup --clear-groups env -i -C "$disk/creto" HOME="$disk" TMPDIR="$disk/tmp"
    PATH=/usr/local/bin:/usr/bin:/bin NODE_EXTRA_CA_CERTS=/etc/ssl/certs/ca-certificates.crt)
make_test() {
    unshare --net sh -c 'ip link set lo up && exec "$@"' - "${as_user[@]}" make test >"$home/output" 2>&1 ||
        { grep -v ' Passed ' "$home/output" | tail -n 200; false; }
}

must 'the packages of the system are there' works "${CRETO_ROOT:?}/tools/deps" --test
must 'the disk is nearly full' works make_disk
must 'the user has a clone' works make_clone
must 'and builds it' works "${as_user[@]}" sh -c 'tools/deps --test && make build'
for ((n = 0; n < 2 * $(nproc); n++)); do
    setsid sh -c 'while :; do :; done' &
    started+=($!)
done
check 'make test passes' make_test
grep -E '^(skipped |[0-9]+ (skipped|passed))' "$home/output" | sed 's/^/      /'
