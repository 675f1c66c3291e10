#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: programs that nobody here wrote work with TLS, tokens and HTTP/3, post-quantum where they can.
# Method: curl, node.js, Prometheus and Chromium ask one node, with each kind of certificate.
. "$(dirname "$0")/../e2e/lib.sh"
. "$(dirname "$0")/../e2e/certificates.sh"
openssl3() { PROGRAM=openssl OPENSSL_CONF=/dev/null curl3 "$@"; }
must 'a node with TLS comes up' up 1 --tls
sed 's/.* //' node0/client.header >token

by_curl() { "$1" --silent --verbose --cacert tls.crt -H @node0/client.header "$base/v1/status" 2>&1; }
by_node() {
    NODE_EXTRA_CA_CERTS=tls.crt node --no-warnings -e '
        const headers = {authorization: "Bearer " + fs.readFileSync("token", "utf8").trim()};
        fetch(process.argv[1], {headers}).then(answer => console.log(answer.status))' "$base/v1/status"
}
by_chromium() { # no name resolves, so it reaches only the node
    local pin
    pin=$(openssl pkey -in tls.key -pubout -outform der | openssl dgst -sha256 -binary | base64)
    HOME=$home timeout 100 chromium --headless --no-sandbox --no-proxy-server --disable-background-networking \
        --host-resolver-rules='MAP * ~NOTFOUND, EXCLUDE 127.0.0.1' --user-data-dir="$home/browser" \
        --ignore-certificate-errors-spki-list="$pin" --log-net-log="$home/net.json" --dump-dom "$base/livez" 2>/dev/null
}
for kind in "${ecdsa[*]}" rsa:2048; do
    read -ra words <<<"$kind"
    certify tls "${words[@]}" && reload
    check "${words[0]}: the curl of the system" contains "$(by_curl curl)" '200 OK'
    check 'a new curl, post-quantum' contains "$(by_curl curl3)" X25519MLKEM768
    check 'node.js' equal "$(by_node)" 200
    check 'Chromium' contains "$(by_chromium)" '"ok"'
    check 'post-quantum' grep -q '"key_exchange_group":4588' net.json
done

cat >prometheus.yml <<END
scrape_configs:
  - job_name: creto
    scrape_interval: 1s
    static_configs: [{targets: ['${base#*//}']}]
$(grep -A 2 'scheme: https' "$CRETO_ROOT/docs/guides/monitoring.md")
END
cp token creto.token
cp tls.crt ca.crt
prometheus --config.file=prometheus.yml --storage.tsdb.path=tsdb --web.listen-address="127.0.0.1:$((api_port + 9))" \
    2>/dev/null &
started+=($!)
check 'Prometheus' wait_until 60 eval 'get 9 "/api/v1/query?query=creto_commit_index" | grep -q value'

OPENSSL=openssl3 certify tls mldsa65 && reload
check 'a certificate of ML-DSA' contains "$(by_curl curl3 | tr -d '\n' | grep -i 'ml-\?dsa')" '200 OK'
id=$("$creto" put k v --home . --pending pending --json | jq -r .id)
check 'also for the command' equal ${#id} 64

for key in transport consensus; do openssl3 pkey -in node0/keys/$key.key -pubout -out $key.pem; done
ask() { curl3 --silent --max-time 20 --insecure --write-out '%{http_code} %{content_type}' "$@"; }
http3=(--http3-only --pinnedpubkey transport.pem)
check 'HTTP/3 shows no other key' equal "$(ask --http3-only --pinnedpubkey consensus.pem "$base/livez")" '000 '
check 'needs a token' contains "$(ask "${http3[@]}" "$base/v1/status")" '401 '
for path in /livez "/v1/transactions/$id" "/v1/transactions/$id/contents" /v1/state/none /v1/trials /%ff; do
    check "and has the same bytes: ${path:0:30}" equal "$(ask "${http3[@]}" -H @node0/client.header "$base$path")" \
        "$(ask -H @node0/client.header "$base$path")"
done
check 'a body above 1 MiB' contains "$(head -c 1100000 /dev/zero |
    ask "${http3[@]}" -H @node0/client.header --data-binary @- "$base/v1/transactions")" '413 '
