#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# The commands, variables and volumes of the compose file and of the chart each give a network that commits.
. "$(dirname "$0")/container.bash"
. tests/ops/pod.bash
"$creto" key new "$home/client.key" >/dev/null
writes() { works "$creto" put a b --key "$home/client.key" --register --pending "$home/$1" --api "http://$1:7080"; }

compose=$(.deps/ops/bin/docker-compose -f ops/compose/compose.yml --profile setup config --format json)
service() {
    jq ".services.$1"' | {Cmd: .command, Env: (.environment // {} | to_entries | map("\(.key)=\(.value)")),
        Mounts: [.volumes[] | [.source, .target, if .read_only then "ro" else "rw" end]]} | del(.Cmd | nulls)
        ' <<<"$compose"
}
for name in node{0..3}; do add_host $name; done
for name in init{0..3} genesis; do must "compose: $name" works contain node0 "$(service $name)"; done
for name in node{0..3}; do start_container $name "$(service $name)"; done
for name in node{0..3}; do must "$name is healthy" wait_until 60 is_healthy $name "$(service $name)"; done
check 'compose: a write is committed' writes node0
for name in node{0..3}; do check "$name stops" stop_container $name; done

must 'chart: the keys are rendered' render --set init=true
members=()
for name in creto-{0..3}; do
    add_host $name $name.creto.default.svc
    must "chart: init-$name" works contain $name "$(container Job init-$name init)"
    members+=(--validator "$home/volumes/keys-$name/validator.json")
done
must 'a genesis is made' works "$creto" genesis new "$home/genesis.json" --chain test "${members[@]}"
must 'chart: the validators are rendered' render --set-file genesis="$home/genesis.json"
for name in creto-{0..3}; do start_container $name "$(container StatefulSet creto creto $name)"; done
for name in creto-{0..3}; do must "$name passes its probes" wait_until 60 passes_probes StatefulSet creto $name; done
check 'chart: a write is committed' writes creto-0
