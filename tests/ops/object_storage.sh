#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: with the commands of docs/guides/backup.md, the bucket contains a whole backup wherever an upload stops.
# Method: rclone's own S3 server on localhost. Between two backups, a lone validator gets a new record and a new
# configuration. rclone's limits then stop each command after one file, until it succeeds. Each time, the bucket is
# downloaded, verified and restored.
. "$(dirname "$0")/../e2e/lib.sh"
PATH=${CRETO_ROOT:?}/.deps/rclone/bin:$CRETO_BIN_DIR:$PATH
[[ $(rclone serve s3 --help 2>/dev/null) == *--auth-key* ]] ||
    skip_rest 'this test needs rclone 1.65 or newer, for its S3 server; tools/ops installs it with micromamba'
cd "$home" || exit
idle_ms=20

unset "${!RCLONE_@}" "${!AWS_@}" {http,https,all}_proxy {HTTP,HTTPS,ALL}_PROXY # nothing may lead to another server
export HOME=$home RCLONE_CONFIG=$home/rclone.conf RCLONE_RETRIES=1
cat >rclone.conf <<END
[store]
type = s3
provider = Rclone
endpoint = $(url 1)
access_key_id = test
secret_access_key = secret
END
mkdir -p buckets/ledger node-s3
rclone serve s3 buckets --addr "127.0.0.1:$((api_port + 1))" --auth-key test,secret &>node-s3/node.log &
started+=($!)

block() { # block NUMBER: of the guide's section, with the folders of this test
    sed -n '/^## Object storage/,/^## Restoring/p' "$CRETO_ROOT/docs/guides/backup.md" |
        awk -v wanted="$1" '/^```/ {fences++; next} fences == 2 * wanted - 1' |
        sed "s|/backup/data|$2|g; s|/var/lib/creto|node0|"
}
mapfile -t script < <(block 1 backup | sed '/^if/,/^fi/d')

is_listening() { curl --silent --output /dev/null "$(url 1)"; }
pieces() { compgen -G 'node0/data/history/*.piece' | sort | tail -n 1; }
has_new_piece() { works put 0 day "$1" && [ "$(pieces)" != "$2" ]; }
write_day() { wait_until 30 has_new_piece "$1" "$(pieces)"; }
restore() {
    rm -rf download new
    works bash -ec "$(block 2 download)" && works creto backup verify download &&
        works creto key restore keys --home new && works creto backup restore download --home new
}
# The order is the worst one: manifests before chunks.
one_file() {
    RCLONE_TRANSFERS=1 RCLONE_CHECK_FIRST=true RCLONE_ORDER_BY=name,descending RCLONE_CUTOFF_MODE=soft \
        RCLONE_MAX_TRANSFER=1B RCLONE_MAX_DELETE=1 bash -c "$1" &>rclone.log
}
survives_stops() { # survives_stops COMMAND
    local stops=0
    until one_file "$1"; do
        ((++stops < 100)) || { cat rclone.log; return 1; }
        restore || return
    done
    echo "      stops: $stops"
    ((stops > 0)) && restore
}

must 'the S3 server listens' wait_until 10 is_listening
CRETO_STORAGE_SNAPSHOT_SECONDS=1 must 'a node comes up' up 1 --epoch-rounds 20
cp genesis.json node0/
sed -i '/^genesis/d' node0/creto.conf
must 'it writes history' write_day monday
must 'its keys are backed up' works creto key backup keys --home node0
must 'the script uploads a first backup' works bash -c "$(block 1 backup)"
must 'which can be restored' restore

must 'the node writes more' write_day tuesday
localnet down
echo '# changed' >>node0/creto.conf
must 'the script stops at a failure' equal "${script[0]}" 'set -e'
must 'it makes a second backup' works bash -c "${script[1]}"
for command in "${script[@]:2}"; do
    check "each stop leaves a backup: $command" survives_stops "$command"
done
check 'the bucket ends with the files of the second backup, and no others' works rclone check backup store:ledger/data
check 'the changed configuration is restored' cmp node0/creto.conf new/creto.conf

rm -r backup
check 'after the loss of the local backup, the script continues the one in the bucket' \
    works bash -c "$(block 1 backup | sed '/^creto/,$d')"
check 'which is whole' works creto backup verify backup

rm -r node0/data && mv new/data node0/ # the guard stays, because a lone validator has no peers to ask
must 'the restored node starts' start_network 1
check 'and has the last record' equal "$(creto get day --api "$(url 0)")" tuesday
