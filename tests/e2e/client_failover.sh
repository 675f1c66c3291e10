#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: a program in C pays exactly once although its node is killed (docs/guides/clients.md).
# Method: the examples are built against the installed library. pool_bench has 1,000 payments open, and failover_client
# has one.
. "$(dirname "$0")/lib.sh"
cd "$home" || exit 1
must 'it installs' works "$CRETO_ROOT/tools/install" "$home/usr" "$(basename "$(dirname "$CRETO_BIN_DIR")")"
cp "$CRETO_ROOT"/examples/{pay,follow,audit_log}.c .
read -ra flags < <(PKG_CONFIG_PATH=$home/usr/lib/pkgconfig pkg-config --cflags --libs creto-client)
must 'the example builds' cc -std=c99 -Wall -Wextra -Werror pay.c -o pay "${flags[@]}"
must 'so does the follower' cc -std=c99 -Wall -Wextra -Werror follow.c -o follow "${flags[@]}"
must 'and the writer' cc -std=c99 -Wall -Wextra -Werror audit_log.c -o audit_log "${flags[@]}"
check 'the first has 30 lines' test "$(wc -l <pay.c)" -le 30
undocumented() {
    nm usr/lib/libcreto-client.a | awk '$2 ~ /^[TDBRC]$/ {print $3}' |
        grep -vxFf <(grep -o 'cr_[a-z_]*' usr/share/man/man3/creto-client.3)
}
check 'the library shows only what its manual page has' equal "$(undocumented)" ''

must 'four nodes come up' up 4 --tls
receiver=$("$creto" key new receiver.key --json | jq -r .account)
must 'a receiver' works "$creto" account register --key receiver.key --home . --pending pending
payment="{\"op\":\"transfer\",\"to\":\"$receiver\",\"amount\":1}"
has_received() { # a write comes after all copies that are still under way
    "$creto" put k v --home . --pending pending >/dev/null &&
        equal "$("$creto" account show "$receiver" --home . --json | jq .balance)" "$1"
}
nodes=$(for n in 0 1 2 3; do echo "$(tls_url $n)#node$n"; done | paste -sd ,)
paid=0
for transport in http3 tcp; do
    said=$("$CRETO_BIN_DIR/pool_bench" $transport "$nodes" "$payment" "$(cut -d ' ' -f 1 node0/node.pid)" 9)
    check "$transport: 1,000 payments are final" equal "$(jq -c '[.final, .resent > 0]' <<<"$said")" '[1000,true]'
    check 'each once' has_received $((paid += 1000))
    [ $transport = tcp ] || must 'the node comes back' localnet restart node0
done

# These clients have no tokens. The first payment stays open while two nodes are paused.
localnet down
export CRETO_API_TOKENS=
must 'the nodes come up without tokens' up 4
localnet pause 2 && localnet pause 3
timeout 100 "$CRETO_BIN_DIR/failover_client" "$(tls_url 0),$(tls_url 1)" genesis.json client.key "$payment" >said &
payer=$!
find_holder() { for holder in 0 1; do [ "$(field $holder .mempool_transactions)" = 1 ] && return; done; }
must 'a node has the payment' wait_until 20 find_holder
check 'by HTTP/3' equal "$(metric $holder 'creto_api_connections{protocol="quic"}')" 1
localnet kill $holder && localnet resume 2 && localnet resume 3 && localnet restart $holder
check 'the client ends well' wait $payer
check 'and has paid once' has_received $((paid + 1))
pay() { ./pay network.json client.key "$receiver" 10 order/1; }
for amount in 10.50 '' -1 ' 10' 1e1 18446744073709551616; do
    check "the example refuses the amount '$amount'" \
        equal "$(./pay network.json client.key "$receiver" "$amount" order/1 >/dev/null; echo $?)" 2
done
check 'the example pays, and knows that the next time' equal "$(pay), $(pay)" 'paid, paid before'
check 'so it has paid once, too' has_received $((paid + 11))

works "$creto" trust new --home . && works "$creto" put followed/1 v --home . --pending pending
./follow "$(urls 0 1 2 3)" trust.json prefix=followed/ 0.0 >followed &
started+=($!)
check 'the follower proves an event' wait_until 30 grep -q '^[0-9.]* {.*"final".*followed/1' followed

cp "$CRETO_ROOT/examples/changes.c" .
must 'the follower of changes builds' cc -std=c99 -Wall -Wextra -Werror changes.c -o changes "${flags[@]}"
./changes ./network.json followed/ 0.0 >changed &
started+=($!)
check 'it gets the change and a position' wait_until 30 grep -qzP '^put followed/1 v\nposition [0-9.]+\n' changed
