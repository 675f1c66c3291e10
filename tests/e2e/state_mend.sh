#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: a damaged page, entry or run is repaired in place, and costs no state (docs/spec/pages.md#damage).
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

# ---- the other files of the state ----
spoil() { # spoil FILE OFFSET MASK
    python3 -c 'import sys
with open(sys.argv[1], "r+b") as file:
    file.seek(at := int(sys.argv[2]))
    old = file.read(1)[0]
    file.seek(at)
    file.write(bytes([old ^ int(sys.argv[3])]))' "$@"
}
newest() { compgen -G "$state/$1" | sort | tail -n 1; }
restart() { localnet restart 1 && wait_until 30 is_ready 1; }
has_reported_damage() { [ "$(metric 1 creto_scrub_damage_total)" -gt 0 ]; }
run=$(compgen -G "$state/history/*.run" | sort | head -n 1)

spoil "$run" 100 1
check 'a repair corrects a bit in a run' eval 'works repair --apply && is_sound'
spoil "$run" 100 255
check 'and a backup has its blocks' eval 'works repair --from daily --apply && is_sound'

must 'the node saves a later state' eval 'restart && works put 0 later value --wait final && stop_node'
spoil "$(newest '*.tree')" 200 1
check 'a backup leaves a damaged save, and says so' fails_with 4 'does not repair' repair --from daily --apply
check 'the save before it takes its place' fails_with 0 'the save before it' repair --apply
spoil "$run" 9 1
must 'the node starts beside a wrong bit in a run' restart
check 'it has kept its state' eval '! grep -q state-rebuilt node1/node.log'
check 'and reports the damage' wait_until 30 has_reported_damage
must 'it is stopped' stop_node

damage entry bytes
check 'a backup finds a damaged entry' fails_with 1 'is damaged' "$creto" backup new second --home node1
check 'and tells the node' test -e $state/suspect
ln -sf /no/such/folder $state/suspect
check 'if it cannot, it promises no repair' \
    fails_with 1 "'creto repair' at this one; " "$creto" backup new second --home node1
rm $state/suspect
check 'so does a disaster recovery, which needs this state' \
    fails_with 0 '00000001.dat is damaged' "$creto" recover new manifest.json --home node1

# ---- a lone validator, whose log has a hole after its snapshots ----
lone=(--home lone/node0) state=lone/node0/data/state
has_snapshot() { [ -n "$(newest '*.snapshot')" ]; }
also_ended() { "$creto" localnet down --home "$home/lone" &>/dev/null; }
CRETO_STORAGE_SNAPSHOT_SECONDS=1 must 'a lone validator runs' works "$creto" localnet up -n 1 --home lone \
    --api-port $((api_port + 10)) --p2p-port $((p2p_port + 10)) --epoch-rounds 20 --set idle_delay_us=20ms
must 'it takes a snapshot' wait_until 30 has_snapshot
must 'and then a write' works "$creto" put needle 'a needle in the state' --home lone
also_ended
spoil "$(compgen -G "$state/history/*.run" | head -n 1)" 100 255
log=lone/node0/data/log/00000000.seg
spoil $log "$(grep -abo 'a needle' $log | head -n 1 | cut -d : -f 1)" 255
check 'a repair does not give up the last state' fails_with 4 'so is the log' "$creto" repair --apply "${lone[@]}"
check 'which stays trusted' test ! -e $state/condemned
