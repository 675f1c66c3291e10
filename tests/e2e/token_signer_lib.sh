# SPDX-License-Identifier: Apache-2.0
# token_signer_lib.sh: a signer in the folder `signer`, with a software token of NSS in `token`. It follows lib.sh.
. "$(dirname "$0")/pkcs11_lib.sh"
cd "$home" || exit 1
must 'a token is made' pkcs11_token "$home/token"
token=("${pkcs11[@]}" --pkcs11-uri pkcs11:token=creto --pin-file pin)
cp token/pin pin
nodes=()

start_signer_with() {
    : >signer.log
    "$creto" signer start signer "$@" 2>signer.log &
    started+=($!) signer=$!
    wait_until 20 grep -q event=started signer.log
}
start_signer() { start_signer_with "${token[@]}"; }
launch() { # launch NODE [PROGRAM]
    "${2:-$creto}" start --home "node$1" 2>>"node$1/node.log" &
    started+=($!) nodes[$1]=$!
}
stop() { kill "$@" && wait "$@"; }
fault() { echo "$1" >token/fault; }
shows() { [ "$(get "$1" "$2" | jq "$3" 2>/dev/null)" = true ]; } # shows NODE PATH CONDITION
says() { wait_until 20 shows "$1" /v1/node/status "tostring | test(\"$2\")" || { get "$1" /v1/node/status; false; }; }
logs() { wait_until 30 grep -q "$2" "node$1/node.log"; }
commits() { wait_until 30 is_ready "$1" && works put "$1" key value "${@:2}"; }
label_of() { jq -r .token_label "node$1/keys/consensus.key"; }
account_of() { "$creto" key show "node$1/keys/consensus.key" --json | jq -r .account; }
init() { # init NODE [OPTION...]
    "$creto" init --home "node$1" --name "node$1" --address "127.0.0.1:$((p2p_port + $1))" \
        --api-listen "127.0.0.1:$((api_port + $1))" "${@:2}"
}
rotate() { "$creto" validator rotate --home "node$1" --key client.key "${@:2}"; }
rotates() { : >"node$1/node.log" && works rotate "$@" && logs "$1" keys-rotated; }
restore() { "$creto" signer restore signer "${token[@]}" "$@"; }
