#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: every client follows docs/spec/client-rules.md, and works behind the proxies of docs/reference/proxies.md.
# rules.sh PATTERN runs only the cells whose names fit this regular expression.
# Method: one of four nodes is cut off while it has an old value. A second chain has TLS and tokens, and stands behind
# nginx and HAProxy, which get the configurations of the guide. rules/main.mjs adds mocks, and runs the cells.
. "$(dirname "$0")/../e2e/lib.sh"
js=${CRETO_ROOT:?set it to the folder of the sources}/clients/js
unset {http,https,all,no}_proxy {HTTP,HTTPS,ALL,NO}_PROXY CRETO_{API,KEY,TRUST,TOKEN_FILE,CA_FILE}
NODES=$(urls 0 1 2) CUT_OFF=$(url 3) OTHER=$(url 4) OTHER_TLS=$(tls_url 4) DEAD=$(url 9)
export NODES CUT_OFF OTHER OTHER_TLS DEAD OLD_ID NEW_ID OTHER_ID OTHER_TOKEN
export NGINX_PORT=$((api_port + 5)) HAPROXY_PORT=$((api_port + 6)) UNREADY_PORT=$((api_port + 7))
export GATEWAY_PORT=$((api_port + 8)) BUNDLE=$home/creto.mjs XDG_DATA_HOME=$home PATH=$PATH:/usr/sbin
export PYTHON=$CRETO_ROOT/.deps/python/bin/python PYTHONPATH=$CRETO_ROOT/clients/python PYTHONDONTWRITEBYTECODE=1
umask 077
cd "$home" || exit 1
other() { "$creto" "$@" --home other; }
also_ended() { other localnet down &>/dev/null; }

cut_off() { # node3 answers clients, but it and its peers do not find each other
    local n options=()
    for n in 0 1 2; do options+=(--set "p2p.peer.node$n=127.0.0.1:$((p2p_port + 5 + n))"); done
    wait_until 30 get 3 /v1/state/item/1 >/dev/null && localnet kill node3 || return
    "$creto" start --home node3 --set "p2p.listen=127.0.0.1:$((p2p_port + 8))" "${options[@]}" 2>node3/node.log &
    started+=($!)
    wait_until 30 get 3 /v1/state/item/1 >/dev/null && ! is_ready 3
}
make_main_chain() {
    up 4 && works "$creto" trust new --home . && OLD_ID=$(put 0 item/1 old | jq -er .id) && cut_off &&
        NEW_ID=$(put 0 item/1 new | jq -er .id) && works put 0 item/2 two &&
        wait_until 30 get 1 /v1/state/item/2 >/dev/null && wait_until 30 get 2 /v1/state/item/2 >/dev/null
}
make_other_chain() {
    local key
    works other localnet up -n 1 --tls --api-port $((api_port + 4)) --p2p-port $((p2p_port + 4)) &&
        works other trust new --out other/trust.json && OTHER_ID=$(other put item/1 other --json | jq -er .id) &&
        OTHER_TOKEN=$(awk '{print $NF}' other/node0/client.header) || return
    for key in invoice/1 invoice/2/../1 doc/https://shop.example/7 '/a;b?c#d%2F+ e' ..; do
        works other put "$key" itself || return
    done
}

configuration() { # configuration LANGUAGE: that block of the manual, with the names of this test
    sed -n "/^\`\`\`$1\$/,/^\`\`\`/p" "$CRETO_ROOT/docs/reference/proxies.md" | sed "1d; \$d; s|/etc/ledger/|$home/|g
        s/node1.example:7443/${OTHER_TLS#https://}/; s/node2.example:7443/127.0.0.1:$UNREADY_PORT/
        s/node[12].example/localhost/g
        s/listen 443/listen 127.0.0.1:$NGINX_PORT/; s/bind :443/bind 127.0.0.1:$HAPROXY_PORT/"
}
serves() { curl --silent --fail --max-time 5 --cacert proxy.crt "https://127.0.0.1:$1/ledger/v1/status" \
    --header @other/node0/client.header >/dev/null; }
start_proxies() {
    works openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -subj /CN=ledger.example \
        -addext subjectAltName=DNS:ledger.example,IP:127.0.0.1,IP:0.0.0.0 -keyout proxy.key -out proxy.crt || return
    cat proxy.crt proxy.key >proxy.pem && cp other/tls.crt nodes.crt
    {
        echo "daemon off; master_process off; pid $home/nginx.pid; events {} http { access_log off;"
        printf "%s_temp_path $home/nginx;\n" client_body proxy fastcgi uwsgi scgi
        configuration nginx | sed 's|^ *location |location /rewriting/ { proxy_pass https://creto/; }\n&|'
        echo '}'
    } >nginx.conf
    configuration haproxy >haproxy.cfg
    nginx -e stderr -c "$home/nginx.conf" 2>nginx.log &
    started+=($!)
    haproxy -db -f haproxy.cfg &>haproxy.log &
    started+=($!)
    wait_until 30 serves "$NGINX_PORT" && wait_until 30 serves "$HAPROXY_PORT" &&
        wait_until 30 grep -q 'node2 is DOWN' haproxy.log || { tail nginx.log haproxy.log; false; }
}

ln -s "$js/node_modules" .
must 'the JavaScript library is bundled' works esbuild "$js/src/index.ts" --bundle --packages=external \
    --format=esm --platform=node --outfile="$BUNDLE"
must 'a chain with TLS and tokens comes up' make_other_chain
must 'nginx and HAProxy serve it as the guide says' start_proxies
must 'one of four nodes of another chain is cut off' make_main_chain

has_no_fault() { [ -z "$1" ] || { echo "      $1"; false; }; }
node --max-semi-space-size=2 "$CRETO_ROOT/tests/interop/rules/main.mjs" "$@" >cells &
trap 'kill $!; exit 143' INT TERM # it ends its own children, which SIGKILL would not let it do
check 'all cells have run' wait $!
while IFS=$'\t' read -r name fault; do check "$name" has_no_fault "$fault"; done < <(sort cells)
