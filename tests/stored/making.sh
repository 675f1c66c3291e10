# SPDX-License-Identifier: Apache-2.0
# What the scripts that make a stored network share: see README.md. A round adds 14 KB, so rounds are slow, and
# transactions that do not depend on each other are sent together.
stored=$(realpath "$(dirname "$0")")
CRETO_BIN_DIR=$(realpath "${CRETO_BIN_DIR:?set it to the folder of the programs}")
[ -n "${FAKETIME:-}" ] || exec faketime -m --exclude-monotonic '2025-01-01 UTC' "$0"
. "$stored/../answers.sh"
. "$stored/../../e2e/lib.sh"
cd "$home" || exit 1
export XDG_DATA_HOME=$home/data CRETO_NODE_SANDBOX=false FAKETIME_FORCE_MONOTONIC_FIX=0 CRETO_API
CRETO_API=$(url 0)

gives() { # gives RESULT PERSON COMMAND...: in the background
    {
        answer=$("$creto" "${@:3}" --key "$2.key" --json 2>&1)
        contains "$answer" "\"result\":\"$1\"" || { echo "      in ${*:2}"; false; }
    } &
    started+=($!)
}
by() { gives ok "$@"; }
ops() { local file; file=$(mktemp -p .) && jq -n "[$1]" >"$file" && echo "$file"; }
all_final() {
    local pid code=0
    for pid in "${started[@]}"; do wait "$pid" || code=1; done
    started=()
    return $code
}
shows() { [ "$(get 0 "$1" | jq "$2")" = true ]; }
id_of() { "$creto" key show "$1.key" --json | jq -r .account; }

store_network() { # store_network PATH...: with the answers to these
    local paths=("$@") top n
    must 'a trust file' works "$creto" trust new --home "$home"
    top=$(commit_of 0)
    for n in 0 1 2 3; do must "node $n has all of it" wait_until 30 reached $n $((top + 1)); done
    must 'every commit has its digests' wait_until 30 eval \
        '[ "$(commits 0 "$top" | tee commits.txt | grep -vc null)" = "$top" ]'
    must 'every path has an answer' wait_until 30 eval \
        '[ "$(answers 0 "${paths[@]}" | tee answers.jsonl | wc -l)" = ${#paths[@]} ]'

    localnet down
    tar --create --sparse --sort=name --owner=0 --group=0 --numeric-owner --mtime=2025-01-01 --exclude='node.*' \
        node[0-3] genesis.json localnet.json client.key trust.json receipt.tlog-proof |
        xz --lzma2=preset=3,dict=256MiB >network.tar.xz || must "the folders are packed" false
    must "$top commits are stored" cp network.tar.xz commits.txt answers.jsonl "$stored/"
}
