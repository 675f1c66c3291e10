#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# bench/client.sh [PART...]: what clients get from four validators with TLS and tokens. One line for each run.
#   far         a warm connection beside a new one, for HTTP/3 with a round trip of 25 ms
#   failover    1,000 open transactions, and a node is killed or stopped
#   throughput  plain, TLS, HTTP/3, and through the gateway
#   warm        the share of requests that find a connection, in 60 s
#   crowd       500 transactions/s at one node, alone and beside other clients
# RUNS=3 repeats failover, throughput and crowd; ONLY=REGEX chooses among the crowds.
set -euo pipefail
relay=$(realpath "$(dirname "$0")/relay.py")
bin=$(realpath "${CRETO_BIN_DIR:-$(dirname "$0")/../build/release/bin}")
plain=7280 tls=7643 gateway=7290 runs=${RUNS:-3}
home=$(mktemp -d)
creto() { "$bin/creto" "$@" --home "$home"; }
trap 'kill $(jobs -p) 2>/dev/null || true; creto localnet down &>/dev/null || true; rm -rf "$home"' EXIT
cd "$home"
ulimit -n "$(ulimit -Hn)"
export CRETO_TOKEN_FILE=client.tokens CRETO_CA_FILE=tls.crt

fresh() {
    creto localnet down &>/dev/null || true
    rm -rf "${home:?}"/*
    creto localnet up --tls --api-port $plain --p2p-port 7300 >/dev/null
}
urls() { for n in 0 1 2 3; do echo "$1://127.0.0.1:$(($2 + n))#node$n"; done | paste -sd ,; }
pid0() { cut -d ' ' -f 1 node0/node.pid; }
load() { "$bin/creto" bench --json --genesis genesis.json --api "$1" --transport "${@:2}" 2>/dev/null; }
say() { printf '%-28s %s\n' "$1" "${*:2}"; }

part_far() {
    fresh
    sed -i "s/:$tls /:$gateway /" client.tokens
    "$relay" $gateway $tls 25 &
    say 'far http3' "$("$bin/pool_bench" http3 "https://127.0.0.1:$gateway#node0")"
    kill $! && wait
}
part_failover() {
    for signal in KILL STOP; do for transport in tcp http3; do for _ in $(seq "$runs"); do
        fresh
        say "$signal $transport" "$("$bin/pool_bench" $transport "$(urls https $tls)" \
            '{"op":"put","key":"k","value":"v"}' "$(pid0)" "$(kill -l $signal)")"
    done; done; done
}
flat_out() { say "$1" "$(load "$2" "$3" --rate max --seconds 20 --txs 60000 | jq '.transactions_per_second | round')"; }
part_throughput() {
    for _ in $(seq "$runs"); do
        fresh && flat_out plain "$(urls http $plain)" tcp
        fresh && flat_out tls "$(urls https $tls)" tcp
        fresh && flat_out http3 "$(urls https $tls)" http3
        fresh
        "$bin/creto" gateway --home . --genesis genesis.json --listen 127.0.0.1:$gateway 2>/dev/null &
        until curl -fs "127.0.0.1:$gateway/readyz" >/dev/null; do sleep 0.1; done
        flat_out 'gateway, http3' "http://127.0.0.1:$gateway" tcp
        kill $! && wait
    done
}
part_warm() {
    fresh
    for transport in tcp http3; do
        say "warm $transport" "$(load "$(urls https $tls)" $transport --rate 500 --seconds 60 |
            jq -c '{requests, requests_warm}')"
    done
}
ordinary() { load "https://127.0.0.1:$tls#node0" "$1" --rate 500 --seconds 4 | jq -c '.latency_ms | [.p50, .p99]'; }
beside() { # beside NAME TRANSPORT PROTOCOL ARGUMENT...: the crowd stands for other machines, so it yields the cores
    [[ $1 =~ ${ONLY:-.} ]] || return 0
    local alone crowded health
    fresh
    "$bin/creto" token new crowd --right read --home node0 2>/dev/null | sed 's/^/Bearer /' >reader
    kill -HUP "$(pid0)"
    alone=$(ordinary "$2")
    if [ $# -gt 5 ]; then # handshakes have rows of their own, so a crowd that sends requests connects first
        nice -n 19 "$bin/crowd_bench" "$3" $tls 9 "${@:4}" >crowd &
        sleep 3
    else
        (sleep 0.7 && nice -n 19 "$bin/crowd_bench" "$3" $tls 5 "${@:4}" >crowd) &
    fi
    crowded=$(ordinary "$2")
    health=$(curl -s --cacert tls.crt -o /dev/null -w '%{http_code} in %{time_total} s' "https://127.0.0.1:$tls/livez")
    wait
    say "$1" "p50, p99 $alone -> $crowded; $health;" \
        "$(awk '/VmHWM/ {print int($2 / 1024)}' "/proc/$(pid0)/status") MiB; $(<crowd)"
}
part_crowd() {
    for _ in $(seq "$runs"); do
        beside 'newcomers tls' tcp tls 100 10
        beside 'newcomers quic' http3 quic 100 10
        beside 'silent handshakes' tcp plain 10000 2500
        beside 'handshakes tls' tcp tls 10000 2000
        beside 'handshakes quic' http3 quic 10000 2000
        beside 'long reads' tcp tls 600 2000 GET '/v1/state?limit=1000' reader
        beside 'short reads' tcp tls 600 2000 GET /v1/node/status reader
        beside 'wrong tokens' tcp tls 600 2000 GET /v1/status
        beside 'broken requests' http3 quic 600 2000 '(' /
    done
}

[ $# -gt 0 ] || set -- far failover throughput warm crowd
for part; do "part_$part"; done
