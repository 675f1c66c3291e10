#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: commits that a backup has only in its log come back to a node that has lost its own
# (docs/spec/repairs.md, "The last commits of a backup").
# Method: a lone validator in its first epoch, so that there is no piece yet.
. "$(dirname "$0")/lib.sh"
cd "$home" || exit
at() { "$creto" "$@" --home node0; }
small_files() ( ulimit -f 64 && "$@" )
digests() { find backup -type f -exec cksum {} + | sort; }
recover() { for step in new sign apply; do works at recover "$step" manifest.json || return; done; }

must 'a lone validator runs' up 1
id=$(put 0 key only-in-the-log --wait final | jq -r .id)
localnet down
must 'it has a backup' works at backup new backup
rm -r node0/data/log
must 'it goes on from its state' recover

check 'the plan names the log of the backup' fails_with 0 'make pieces' at repair --from backup
before=$(digests)
cp -a --sparse=always node0/data unrepaired
check 'it needs no room for a segment of the log' works small_files at repair --from backup --apply
check 'the backup is unchanged' test "$(digests)" = "$before"
check 'no temporary file is left' test ! -e node0/data/replaying
check 'nothing is left to take' fails_with 0 'nothing to repair' at repair --from backup

files() { (cd node0/data && find . -type f ! -path '*set-aside*' ! -name lock -exec cksum {} + | sort); }
survives_kills() { # at each renaming; the result is that of the run above
    local count wanted
    wanted=$(files)
    for ((count = 1; ; count++)); do
        rm -r node0/data && cp -a --sparse=always unrepaired node0/data
        { strace -o /dev/null -e inject="renameat:signal=KILL:when=$count" \
            "$creto" repair --from backup --apply --home node0; } &>/dev/null && break
        [ $? = 137 ] && works at repair --from backup --apply && equal "$(files)" "$wanted" || return
    done
    ((count > 1)) && equal "$(digests)" "$before"
}
if [ "${CRETO_NODE_SANDBOX:-}" != false ]; then # sanitizers do not run under strace
    check 'it is applied, also after an interruption' survives_kills
fi
must 'the node starts' start_network 1
check 'it serves the transaction' wait_until 30 eval "get 0 /v1/transactions/$id/contents | grep -q only-in-the-log"
