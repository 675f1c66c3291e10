#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# A member with Compose and one with the chart found a network with TLS and tokens, by the commands of their guides.
. "$(dirname "$0")/container.bash"
. tests/ops/pod.bash
export no_proxy='*' HOME=$home/user
public=$home/volumes/public keys=$home/volumes/keys-creto-0
add_host bank1 bank1.example
add_host bank6 bank6.example p2p.bank6.example
add_host job
install -d -m 755 "$public" "$HOME" "$home/network"
for n in 1 6; do "$creto" key new "$home/owner$n.key" --json >"$home/owner$n.json"; done

service=$(.deps/ops/bin/docker-compose -f ops/compose/member.yml config --format json | jq '.services.creto |
    {Mounts: [.volumes[] | [(.source | sub(".*/"; "")), .target, if .read_only then "ro" else "rw" end]]}')
compose_run() { # compose_run COMMAND: with the arguments that the guide gives it
    contain bank1 "$service" $(sed -n "s/FINGERPRINT/${fingerprint:-}/; s/^docker compose run --rm creto \($1 \)/\1/p" \
        docs/guides/kubernetes.md)
}
install -m 644 "$home/owner1.json" "$public/owner.json"
must 'compose: the keys are made' works compose_run init

guide_values | sed '/^tls:/,$d' >"$home/member.yaml"
values=(--values "$home/member.yaml")
must 'chart: the keys are rendered' render "${values[@]}" --set init=true --set-file member.owner="$home/owner6.json"
must 'and made' works contain job "$(container Job init-creto-0 init)"

fingerprint=$("$creto" genesis new "$home/network/genesis.json" --chain test --json \
    --validator "$home/volumes/node/validator.json" --validator "$keys/validator.json" | jq -r .fingerprint)
network=$home/network/network.json
install -m 644 "$network" "$public"
must 'compose: the member joins' works compose_run join
start_container bank1 "$service"

render_with() { render "${values[@]}" --set-file network="$network" --set-string fingerprint="$@"; }
chart_joins() { render_with "$1" && contain bank6 "$(container StatefulSet creto join)"; }
check 'chart: a fingerprint is required' fails_with 1 'set fingerprint' chart_joins ''
check 'a wrong one stops the pod' fails_with 4 'another fingerprint' chart_joins "$(printf a%063d 0)"
must 'the member joins' works chart_joins "$fingerprint"
must 'its node is rendered' render_with "$fingerprint"
node=$(container StatefulSet creto creto)
start_container bank6 "$node"
must 'it passes its probes' wait_until 60 passes_probes StatefulSet creto bank6.example
must 'compose: the member is healthy' wait_until 60 is_healthy bank1 "$service"

(
    umask 077
    echo "https://bank1.example:7443 $(contain bank1 "$service" token new app --right write)"
    echo "https://bank6.example:7443 $(contain bank6 "$node" token new app --right write)"
) >"$home/app.tokens" 2>/dev/null
chmod 600 "$home/app.tokens"
writes() { "$creto" put a b --key "$home/owner6.key" --context "$network" --token-file "$home/app.tokens" &>/dev/null; }
check 'a client writes with the network file and both tokens' wait_until 20 writes
check 'and nothing without them' fails_with 6 401 "$creto" get a --context "$network"
check 'chart: a backup is rendered' render_with "$fingerprint" --set backup.claim=backup,backup.schedule=@daily
check 'and made' works contain job "$(container CronJob backup-creto backup)"
stop_container bank6
check 'the pod joins again at its next start' works chart_joins "$fingerprint"
