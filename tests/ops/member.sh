#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# One organisation joins a running network with the chart and the values of docs/guides/kubernetes.md: with TLS,
# tokens, a signer, a gateway, backups and tasks, under a user id that the image does not know.
. "$(dirname "$0")/container.bash"
. tests/ops/pod.bash
export no_proxy='*'
add_host other other.example
add_host bank6 bank6.example
add_host gateway
add_host job
ip netns add signer # any network will do: it uses none

# ---- a network elsewhere, past its first epoch ----
other=$home/node-other elsewhere=(--api http://other.example:7080)
"$creto" init --home "$other" --name other --stake 1000 --address other.example:7000 --api-listen 0.0.0.0:7080 \
    >/dev/null
"$creto" key new "$home/owner.key" >/dev/null
must 'a genesis is made elsewhere' works "$creto" genesis new "$other/genesis.json" --chain test --profile lan \
    --epoch-time 10s --validator "$other/validator.json" --owner other="$home/owner.key"
[ -z "${OPS_LARGE_GENESIS:-}" ] || must 'and filled' grow_genesis "$other/genesis.json" 1024
nsenter --net=/run/netns/other "$creto" start --home "$other" 2>"$other/node.log" &
started+=($!)
has_epoch() { "$creto" epoch show --proof --out "$home/epochs.json" "${elsewhere[@]}" &>/dev/null; }
must 'its first epoch ends' wait_until 60 has_epoch
trusted=$("$creto" epoch show "${elsewhere[@]}" | awk '$1 == "epoch" {n = $2} $1 == "origin" {print n ":" $2}')

# ---- secrets and values ----
secrets=$home/secrets api=https://bank6.example:7443
mkdir -p "$secrets"/creto-{tls,tokens,gateway}
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -subj /CN=bank6.example \
    -addext subjectAltName=DNS:bank6.example -keyout "$secrets/creto-tls/tls.key" -out "$home/ca.crt" 2>/dev/null
cp "$home/ca.crt" "$secrets/creto-tls/tls.crt"
token=$("$creto" token new gateway --right write --file "$secrets/creto-tokens/tokens" 2>/dev/null)
caller=$("$creto" token new billing --right write --file "$secrets/creto-gateway/callers" 2>/dev/null)
echo "$api $token" >"$secrets/creto-gateway/tokens"
cp "$home/ca.crt" "$secrets/creto-gateway"
cp "$home/owner.key" "$secrets/creto-gateway/client.key"

guide_values >"$home/guide.yaml"
cat >"$home/test.yaml" <<END
member: {url: '', address: 'bank6.example:7000'} # as in 0.5.0; founding.sh has a URL
user: 1000650000
group: 1000650000
signer: {user: 1000650001}
config: {node.trusted_epoch: '$trusted', mempool.bytes: 67108864, node.workers: 1}
gateway: {nodes: ['$api#bank6']}
monitoring: {enabled: false}
END
values=(--values "$home/guide.yaml" --values "$home/test.yaml")

must 'the keys are rendered' render "${values[@]}" --set init=true
must 'and made' works contain job "$(container Job init-creto-0 init)"
keys=$home/volumes/keys-creto-0
check 'for the name and address of the member' equal "$(jq -r '"\(.name) \(.address)"' "$keys/validator.json")" \
    'bank6 bank6.example:7000'
check 'by the user of the values' equal "$(stat -c %u:%g "$keys/keys/consensus.key")" 1000650000:1000650000
must 'the network adds the member' works "$creto" validator add "$keys/validator.json" --key "$home/owner.key" \
    "${elsewhere[@]}"

task() { # task WORD,... [OPTION...]
    render "${values[@]}" --set "task={$1}" "${@:2}" && contain job "$(container Job task-creto creto)"
}
use_genesis_volume() {
    local parts=$home/configmaps
    install -D -t "$parts" "$other/genesis.json"
    env -C "$parts" PATH="$CRETO_BIN_DIR:$PATH" bash -ec "$(guide_commands 'A large genesis' | grep -E '^(split|echo)')"
    values+=(--values "$parts/member.yaml")
    check 'another genesis stops a pod' fails_with 125 'this genesis has the id' \
        task version --set-string genesisVolume.id="$(printf %064d 0)"
    mv "$parts/creto-genesis-b" "$home"
    check 'and so does a missing part' fails_with 125 'genesis' task version
    install -D -t "$home/volumes/shared" "$other/genesis.json"
    check 'a claim needs no parts' works task version --set genesisVolume.source.persistentVolumeClaim.claimName=shared
    mv "$home/creto-genesis-b" "$parts"
}
if [ -n "${OPS_LARGE_GENESIS:-}" ]; then use_genesis_volume; else values+=(--set-file genesis="$other/genesis.json"); fi
check 'a task installs the keys of the peers before the first start' \
    works task init,--epochs,/etc/creto/epochs.json --set-file 'files.epochs\.json'="$home/epochs.json"
check 'in the folder of the node' test -s "$keys/epochs.json"

# ---- the node ----
start_node() {
    render "${values[@]}" && node=$(container StatefulSet creto creto) || return
    start_container bank6 "$node"
    wait_until 90 passes_probes StatefulSet creto bank6.example
}
in_node() { contain bank6 "$node" "$@"; } # like kubectl exec
status_of() { curl --silent --output /dev/null --write-out '%{http_code}' --cacert "$home/ca.crt" "$@"; }
client() {
    "$creto" "$@" --api $api --ca-file "$home/ca.crt" --token-file <(echo "$api $token")
}
writes() { works client put "$1" yes --key "$home/owner.key" --pending "$home/pending"; }
must 'the node is rendered' render "${values[@]}"
start_container signer "$(container StatefulSet creto signer)"
must 'it joins, and passes its probes' start_node
check 'by the trusted epoch' grep -q epoch-trusted "$home/node-bank6/node.log"
check 'it commits a write over TLS' writes first
check 'a request without a token is refused' equal "$(status_of $api/v1/status)" 401
check 'the port without TLS is closed to other pods' equal "$(status_of http://bank6.example:7080/livez)" 000
check 'Prometheus can read with a token' equal "$(status_of -H "Authorization: Bearer $token" $api/metrics)" 200
check 'a command in the pod needs no token' works in_node status --home /var/lib/creto
check 'and has the configuration' contains "$(in_node config show | grep node.trusted_epoch)" "$trusted"
echo "revoked read $(printf %064d 0)" >"$home/revoked"
swap_tokens() { install -g 1000650000 -m 440 "$1" "$home/volumes/secret-creto-tokens/..data/tokens"; }
answers() { [ "$(status_of -H "Authorization: Bearer $token" $api/v1/status)" = "$1" ]; }
swap_tokens "$home/revoked"
check 'a changed secret revokes a token without a restart' wait_until 20 answers 401
swap_tokens "$secrets/creto-tokens/tokens"

# ---- the signer ----
must 'the key moves to the signer' works in_node signer add /var/lib/creto-signer/main
check 'the node stops' stop_container bank6
must 'it starts without the key' start_node
check 'and commits' writes signed
moved=$(cd "$home/volumes/signer-creto-0" && echo /var/lib/creto-signer/main/"$(basename main/*.key)")
check 'the signer can read the key' works contain signer "$(container StatefulSet creto signer)" key show "$moved"
check 'the node cannot' fails_with 6 '' in_node key show "$moved"
check 'nor write to its volume' fails_with 1 ead-only in_node key new /var/lib/creto-signer/other.key

# ---- the gateway ----
start_gateway() {
    start_container gateway "$(container Deployment creto-gateway gateway)"
    wait_until 30 passes_probes Deployment creto-gateway gateway
}
order() {
    curl --silent --fail -H "Authorization: Bearer $caller" -H 'Idempotency-Key: order-1' \
        -H 'Content-Type: application/json' -d '{"op":"put","key":"order","value":"paid"}' \
        http://gateway:8080/v1/operations | jq -er 'select(.result == "ok").id'
}
must 'the gateway gets the newest keys' works client epoch show --proof --out "$secrets/creto-gateway/epochs.json"
must 'the gateway passes its probes' start_gateway
check 'it refuses a caller without a token' equal "$(status_of http://gateway:8080/v1/status)" 401
check 'it signs for one with a token' wait_until 60 eval 'id=$(order)'
stop_container gateway
must 'it starts again' start_gateway
check 'and its journal has lasted' wait_until 30 eval '[ "$(order)" = "${id:-none}" ]'
stop_container gateway

# ---- backup and tasks ----
backup=$(container CronJob backup-creto backup)
check 'a backup is made beside the running node' works contain job "$backup"
check 'and a second one' works contain job "$backup"
check 'its pod has no keys' fails_with 3 '' contain job "$backup" key show keys/transport.key
check 'a task that changes the folder refuses while the node runs' fails_with 7 '' task guard,adopt
stop_container bank6
check 'a task verifies the backup' works task backup,verify,/backup/creto
check 'a task reads the guard' works task guard,show
rm -r "$home/volumes/data-creto-0"
check 'a task restores the backup to a new volume' works task backup,restore,/backup/creto
must 'the node starts from it' start_node
check 'with its records' contains "$(client get order)" paid
check 'and commits' writes restored
