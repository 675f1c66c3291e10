# SPDX-License-Identifier: Apache-2.0
# For upgrade.sh: a customer for each library of a release. Each pays an account of its own again and again, and
# prints a line for each payment. `started` has them at 9 to 11.
customers=$CRETO_ROOT/tests/ops/customers
languages=(c js python)

pay_in_c() { # the example of the release pays, and its commands verify
    local id
    until [ -e enough ]; do
        id=$(flock stopping timeout 60 "${old%/*}/pay" "$1" genesis.json client.key \
            "{\"op\":\"transfer\",\"to\":\"$2\",\"amount\":1}") &&
            "$old" tx receipt "${id:0:64}" --out c.receipt --trust trust.json --api "$1" >/dev/null &&
            "$old-verify" c.receipt --trust trust.json >/dev/null && rm c.receipt || { echo "$id" >&2; return 1; }
        echo "$id"
        sleep 0.2
    done
}
pay_in_js() { exec node customer.mjs "$@"; }
pay_in_python() {
    PYTHONPATH=$release/clients/python exec "$CRETO_ROOT/.deps/python/bin/python" "$customers/customer.py" "$@"
}

build_customers() {
    "$CRETO_ROOT/tools/python" && ninja -C "$release/build/release" pay &&
        NODE_PATH=$CRETO_ROOT/.deps/page/node_modules esbuild "$customers/customer.mjs" --bundle --platform=node \
            --format=esm --alias:creto="$release/clients/js/src/index.ts" --outfile=customer.mjs
}
start_customers() {
    local i name
    must 'the release makes a trust file' works "$old" trust new --genesis genesis.json --api "$(url 0)"
    for i in 0 1 2; do
        name=${languages[i]}
        "$old" key new "$name.key" --json | jq -r .account >"$name.account"
        works "$old" account register --key "$name.key" --api "$(url 0)"
        "pay_in_$name" "$(urls 0 1 2 3)" "$(<"$name.account")" >"$name.paid" &
        started[9 + i]=$!
    done
    check_customers
}
has_paid() { [ "$(wc -l <"$1.paid")" -ge "$2" ]; }
check_customers() {
    local name
    for name in "${languages[@]}"; do
        must "the customer in $name goes on" wait_until 30 has_paid "$name" $(($(wc -l <"$name.paid") + 3))
    done
}
end_customers() { # after end_load
    local i name
    for i in 0 1 2; do
        name=${languages[i]}
        check "the customer in $name has had no failure" ends_with $((9 + i)) 0
        check "and has made each of its $(wc -l <"$name.paid") payments once" \
            wait_until 10 shows 0 "/v1/accounts/$(<"$name.account")" ".balance == $(wc -l <"$name.paid")"
    done
}
