#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: the verdicts of the backup commands are true, also about the genesis and the configuration; they overwrite no
# file of the user; and a network share takes a backup.
# Method: a stopped lone validator. Each check changes a copy of its backup.
. "$(dirname "$0")/lib.sh"
export PYTHONPATH=$CRETO_ROOT/tests/decoder
cd "$home" || exit
idle_ms=20
back_up() { "$creto" backup new "$@" --home node0; }
verify() { "$creto" backup verify copy; }
fresh_copy() { rm -rf copy && cp -r "${1:-backup}" copy; }
spoil() { printf '\1' | dd of="$1" bs=1 seek="${2:-0}" conv=notrunc status=none; }
restore() { rm -rf new && "$creto" key restore keys --home new && "$creto" backup restore copy --home new "$@"; }
on_share() { INJECT_FOLDER=$home LD_PRELOAD=$(inject_library) "$@"; }
has_piece() { works put 0 day monday && compgen -G 'node0/data/history/*.piece' >/dev/null; }
forget_digests() { # of the home, as in a manifest of version 0.4.0
    python3 -B - "$1"/manifest*.json <<'END'
import json, pathlib, sys
from hashing import blake3
for path in map(pathlib.Path, sys.argv[1:]):
    rest = {name: value for name, value in json.loads(path.read_text()).items() if name not in ("home", "digest")}
    digest = blake3(json.dumps(rest, sort_keys=True, separators=(",", ":")).encode())
    path.write_text(json.dumps({**rest, "digest": digest.hex()}))
END
}

CRETO_STORAGE_SNAPSHOT_SECONDS=1 must 'a node comes up' up 1 --epoch-rounds 20
must 'it writes history' wait_until 30 has_piece
localnet down
cp genesis.json node0/
sed -i '/^genesis/d' node0/creto.conf
echo '# none yet' >node0/tokens
touch share
must 'a share takes the keys' works on_share "$creto" key backup keys --home node0
must 'and the data' works on_share back_up backup

check 'a node without a URL gets only its keys back' fails_with 0 --all "$creto" key restore keys --home bare
check 'so init can follow, as in 0.5.0' works "$creto" init --home bare --name node0 --genesis genesis.json
check 'with --all it also gets its other files' eval 'works "$creto" key restore keys --all --home whole &&
    cmp {node0,whole}/creto.conf && cmp {node0,whole}/genesis.json'

cp -r backup old && forget_digests old
fresh_copy old
check 'an old backup says what cannot be checked' fails_with 0 'only the syntax' verify
for name in genesis.json creto.conf tokens; do
    for kind in backup old; do
        fresh_copy $kind && spoil copy/home/$name
        check "$kind: a damaged $name is found" fails_with 4 "$name is damaged" verify
        check 'it is not restored' fails_with 4 "$name is damaged" restore
        check 'the next backup replaces it' eval 'works back_up copy && works verify'
    done
    rm copy/home/$name
    check "a missing $name is found" fails_with 4 "$name is missing" verify
done
check 'a salvage goes without it' fails_with 0 'tokens is left out' restore --salvage

fresh_copy && echo '# mine' >>copy/home/creto.conf
check 'a change with a valid syntax is found' fails_with 4 'creto.conf is damaged' verify
check 'the next backup keeps it' eval 'works back_up copy && grep -q mine copy/home/creto.conf.kept-1'
mv copy/home/tokens{,.creto-new}
check 'a backup that was killed after its manifest is whole' eval 'works verify && works restore && test -e new/tokens'
spoil node0/tokens
check 'a damaged file of the node replaces no copy' eval 'works back_up copy && cmp {copy,backup}/home/tokens'
mkdir -p mine/home && echo mine >mine/home/creto.conf
check 'a folder with files of the user is refused' fails_with 7 'belongs to no backup' back_up mine
check 'they stay' equal "$(cat mine/home/*)" mine

cp node0/creto.conf plain.conf && fresh_copy && cp backup/home/tokens node0/
printf '[api]\ntls = 127.0.0.1:7443\ncertificate = tls.crt\nkey = tls.key\ntokens = tokens\n' >>node0/creto.conf
left_out() { "$@" 2>&1 | sed -n 's|.*does not have .*/\(.*\);.*|\1|p' | xargs; }
check 'a backup names the files of TLS' equal "$(left_out back_up copy)" 'tls.crt tls.key'
check 'the next one is silent' equal "$(back_up copy 2>&1 >/dev/null)" ''
check 'a restore names them, too' equal "$(left_out restore)" 'tls.crt tls.key'
said=$(restore 2>&1)
check 'and says where to find them if the key backup lacks them' contains "$said" 'docs/guides/tls.md'
touch node0/tls.{crt,key} && works "$creto" key backup keys-with-tls --home node0
read -ra advice < <(grep -oP -m 1 "tls.crt; run 'creto \K[^']+" <<<"$said")
works "$creto" "${advice[@]}" keys-with-tls --home new
check 'its advice restores them' works ls new/tls.{crt,key}
mv plain.conf node0/creto.conf

piece=$(cd backup && echo history/000000000001-*.piece)
fresh_copy && spoil "copy/$piece"
check 'a damaged piece is not taken over' eval 'works back_up copy && works verify'
spoil "copy/$piece" && mv "node0/data/$piece" piece
check 'without another copy that is no success' fails_with 4 'has lost history' back_up copy
mv piece "node0/data/$piece"

must 'the node goes on' eval 'localnet restart 0 && works put 0 day tuesday && localnet down'
must 'its data is set aside' works "$creto" repair --set-aside data --apply --home node0
check 'a restore names the newer commits' fails_with 0 'repair 1 has set aside commits' \
    "$creto" backup restore backup --home node0
