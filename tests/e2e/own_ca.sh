#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: a network with self-signed certificates, as the guide of 0.5.0 made them, changes to the nodes' own CAs without
# an outage (docs/guides/tls.md, An existing node).
. "$(dirname "$0")/lib.sh"
export HOME=$home/user PATH=$CRETO_BIN_DIR:$PATH
unset XDG_DATA_HOME CRETO_CONTEXT CRETO_API CRETO_KEY CRETO_TRUST CRETO_NODE_HOME
mkdir "$HOME" && cd "$HOME" || exit
public_url() { echo "https://127.0.0.1:$((api_port + 5 + $1))"; }

make_network 4
members=()
for n in 0 1 2 3; do
    node=$home/node$n
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -days 365 -subj /CN=localhost \
        -addext subjectAltName=IP:127.0.0.1 -keyout "$node/tls.key" -out "$node/tls.crt" 2>/dev/null
    (umask 077 && echo "$(public_url $n) $(creto token new app --right write --home "$node" 2>/dev/null)" >>app.tokens)
    printf '%s\n' '[api]' "tls = 127.0.0.1:$((api_port + 5 + n))" 'certificate = tls.crt' 'key = tls.key' \
        'tokens = tokens' >>"$node/creto.conf"
    members+=(--node "node$n=$(public_url $n)" --authority "node$n=$node/tls.crt")
done
must 'the network runs' start_network 4
must 'it has a network file' works creto context new --genesis "$home/genesis.json" "${members[@]}" \
    --token-file app.tokens
cp network.json former.json
creto context add app network.json --token-file app.tokens &>/dev/null
reaches() { # reaches NUMBER: that node alone, with the certificates of the context
    creto context set --own "node$1" >/dev/null && works creto put step "$RANDOM" --key "$home/client.key"
}
reaches_all() { reaches 0 && reaches 1 && reaches 2 && reaches 3; }
must 'a client reaches all nodes' reaches_all

validators=()
for n in 0 1 2 3; do
    must "node$n creates its CA" fails_with 0 'names = 127.0.0.1' \
        creto init --url "$(public_url $n)" --home "$home/node$n"
    validators+=(--validator "$home/node$n/validator.json")
done
check 'the client still reaches all' reaches_all
creto context set --own none >/dev/null
must 'the network file is updated' works creto context update network.json "${validators[@]}"
must 'the client takes it' works creto context add app network.json --replace
check 'and reaches all' reaches_all
for n in 0 1 2 3; do
    sed -i '/^certificate = /d; s/^key = tls.key/names = 127.0.0.1/' "$home/node$n/creto.conf"
    must "node$n restarts with its own CA" localnet restart $n
    check 'the client reaches all' reaches_all
done
check 'a client with the former file learns what to do' fails_with 6 'context update' \
    creto get step --context former.json --token-file app.tokens
