#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: a damaged page or entry is repaired in place, and costs no state (docs/spec/pages.md#damage).
# Method: two validators. One is stopped and damaged, and gets the bytes from itself, its backup and its peer.
. "$(dirname "$0")/lib.sh"
cd "$home" || exit
state=node1/data/state

stop_node() { kill "$(cut -d ' ' -f 1 node1/node.pid)" && wait_until 20 flock --nonblock node1/data/lock true; }
repair() { "$creto" repair --home node1 "$@"; }
is_sound() { fails_with 0 'nothing to repair' repair; }
# damage page|entry bit|bytes: a page in the middle of the newest save, or the record `needle`
damage() {
    python3 - "$state" "$@" <<'PYTHON'
import array, glob, sys
folder, what, how = sys.argv[1:]
if what == "page":
    save = open(max(glob.glob(folder + "/*.tree")), "rb").read()
    pages = sorted(word for word in array.array("Q", save[:len(save) // 8 * 8]) if word >> 50 == 128 << 6)
    place = pages[len(pages) // 2]
    name, at = f"{folder}/{place >> 34 & 0xffff:08}.pages", (place >> 11 & 0x7fffff) * 8 + 300
else:
    name = folder + "/00000001.dat"
    at = open(name, "rb").read().index(b"a needle in the state")
with open(name, "r+b") as file:
    file.seek(at)
    old = file.read(16)
    file.seek(at)
    file.write(bytes([old[0] ^ 4]) if how == "bit" else bytes(byte ^ 0xff for byte in old))
PYTHON
}

must 'two validators run' up 2
must 'a write is final' works put 0 needle 'a needle in the state' --wait final
must 'and many more' works "$creto" bench --api "$(urls 0 1)" --rate max --txs 16 --ops-per-tx 200 --op-bytes 8
must 'one is stopped' stop_node
must 'and has a backup' works "$creto" backup new daily --home node1

damage page bit && damage entry bit
check 'a repair finds wrong bits' fails_with 4 'has a wrong bit' repair
check 'and corrects them' eval 'works repair --apply && is_sound'

damage page bytes && damage entry bytes && touch $state/condemned
check 'a backup has larger damage' fails_with 0 'in place: 2' repair --from daily --apply
check 'then the state is sound' is_sound
check 'and trusted again' test ! -e $state/condemned

damage page bytes && damage entry bytes
check 'without a backup it is left to the node' fails_with 0 'from its peers' repair --apply
must 'which starts' eval 'localnet restart 1 && wait_until 30 is_ready 1'
check 'and reads all of its state' wait_until 60 test ! -e $state/suspect
check 'it has repaired both' equal "$(grep -c event=state-repaired node1/node.log)" 2
check 'and fetched the entry' grep -q 'event=state-repaired .*dat .* fetched_bytes=[1-9]' node1/node.log
check 'and kept its state' eval '! grep -q state-rebuilt node1/node.log'
check 'which is sound' eval 'stop_node && is_sound'
