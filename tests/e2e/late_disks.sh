#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: while a disk is not mounted, a start changes nothing and exits with a code that its service repeats.
# Method: each folder of a lone validator is a disk of its own, in a mount namespace. Without one, only links are tried.
namespaces=--mount
. "$(dirname "$0")/lib.sh"
cd "$home" || exit 1
also_ended() { umount --lazy node0 signer away shared 2>/dev/null; }
export CRETO_RECORDER_BYTES=0
read -ra command < <(sed -n "s|/var/lib/creto/%i|node0|; s|^ExecStart=[^ ]*||p" \
    "$CRETO_ROOT/ops/systemd/creto@.service")
files() { find . -mindepth 1 -printf '%p %s %T@\n' | sort; }
refuses() { # refuses TEXT
    local before
    before=$(files)
    fails_with 74 "$1" timeout 20 "$creto" "${command[@]}" && diff <(echo "$before") <(files)
}
runs() { localnet restart 0 && wait_until 20 get 0 /v1/state/deed >/dev/null && localnet down; }
new_disk() { mount -t tmpfs -o mode=700 none "$1"; }
own_disk() { new_disk away && find "$1" -mindepth 1 -maxdepth 1 -exec mv -t away {} + && mount --move away "$1"; }
folders=(node0 node0/keys node0/data node0/data/{log,state,history,index})

must 'a validator comes up' up 1
must 'and takes a record' works put 0 deed mine
localnet down
for folder in "${folders[@]}"; do
    mv "$folder" away && ln -s "$home/none" "$folder"
    check "$folder is a dangling link" refuses 'is its disk mounted'
    rm "$folder" && mv away "$folder"
done
mv node0/data away && mkdir node0/data
check 'data that is not known as a disk gets no lock' refuses 'is its disk mounted'
mv -T away node0/data
need_namespaces 'mounting disks'

if touch fstab && mount --bind fstab /etc/fstab; then
    list_disk() { printf '%s\n' 'none / ext4 defaults' damaged "none $(pwd -P)/node0/data/index/ tmpfs $1" >fstab; }
    list_disk nofail
    rm -r node0/data/index && mkdir -m 700 node0/data/index
    check 'a disk that no start has seen is known from fstab' refuses /etc/fstab
    list_disk noauto
    check 'unless the system does not mount it' works "$creto" config check --home node0
    list_disk nofail
    touch node0/data/index/used
    check 'or its folder is in use' works "$creto" config check --home node0
    rm node0/data/index/used && : >fstab
fi

mkdir away
for folder in "${folders[@]}"; do own_disk "$folder"; done
works "$creto" guard adopt --home node0
must 'it runs on seven disks' runs
for folder in "${folders[@]}"; do
    mount --move "$folder" away
    check "$folder is a bare mount point" refuses mounted
    mount --move away "$folder"
done
works "$creto" backup new backup --home node0
mount --move node0/data/log away
for words in 'repair --apply' 'recover new manifest.json' 'guard keep' 'backup restore backup'; do
    check "$words waits for the disk" fails_with 74 'no disk is mounted' "$creto" $words --home node0
done
mount --move away node0/data/log
umount node0/data/index
check 'config check names the way on' fails_with 74 'delete its line' "$creto" config check --home node0
sed -i /index$/d node0/mounts
umount node0/data/state && new_disk node0/data/state
mount --move node0/data/log away && cp -a away/. node0/data/log && umount away
check 'it runs after disks were given up, replaced and emptied' runs

start_signer() {
    timeout 120 "$creto" signer start signer "$@" 2>>signer.log &
    wait_until 20 test -S signer/socket
}
mkdir -m 700 signer
must 'a signer starts in a bare mount point' start_signer
new_disk signer
wait $!
check 'it exits when the disk arrives' equal $? 74
umount signer
check 'and leaves nothing below it' equal "$(ls -A signer)" ''

new_disk signer
must 'a signer gets a key on its disk' eval 'start_signer && works "$creto" signer add signer --home node0'
kill $! && wait $!
rm signer/socket && mount --move signer away
ln -s none link
for folder in signer signer/below link; do
    command=(signer start "$folder" --late-disks)
    check "a signer that expects its disk leaves $folder alone" refuses 'is its disk mounted'
done
mount --move away signer
must 'it starts when the disk is there' start_signer --late-disks
check 'and has its key' works "$creto" signer add signer --home node0
kill $! && wait $!

# A service sees only its own folder in a tmpfs, which also hides a disk that is mounted there later.
as_service() {
    exec timeout 60 unshare --mount --propagation slave sh -c \
        'mount -t tmpfs none shared/signers && exec "$@"' - "$creto" "$@"
}
mkdir shared && new_disk shared && mount --make-shared shared && mkdir shared/signers
sed -i 's|/signer/socket|/shared/signers/other/socket|' node0/keys/consensus.key
as_service signer start shared/signers/main 2>hidden_signer.log &
signer=$!
as_service start --home node0 2>hidden_node.log &
must 'a signer and a node wait in their services' \
    wait_until 20 eval 'grep -q event=started hidden_signer.log && grep -q signer-away hidden_node.log'
new_disk shared/signers
wait $signer
check 'the signer exits when a hidden disk arrives' equal $? 74
wait $!
check 'and so does the node' equal "$? $(grep -c 'a disk was mounted' hidden_node.log)" '1 1'
