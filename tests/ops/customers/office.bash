# SPDX-License-Identifier: Apache-2.0
# For upgrade.sh: an office that uses a context of the release. A clerk pays with the command, and an application pays
# through a gateway. `started` has the gateway at 14, the clerk at 15 and the application at 16.
gateway_url=$(url 12)
as_office() { CRETO_CONTEXT=office CRETO_KEY=office.key "$@"; }

start_gateway() { # start_gateway PROGRAM
    "$1" gateway --context office --key till.key --callers callers --share-signatures --journal journal \
        --listen "${gateway_url#http://}" 2>>gateway.log &
    started[14]=$!
}
request_payment() { # request_payment NUMBER [OPTION...]: like any caller, it repeats a request that gets no answer
    curl --silent --show-error --fail --retry 60 --retry-delay 1 --retry-all-errors -H @authorization \
        -H "Idempotency-Key: invoice-$1" --json "{\"op\":\"transfer\",\"to\":\"$(<application.account)\",\"amount\":1}" \
        --output /dev/null "${@:2}" "$gateway_url/v1/operations"
}
pay_as_application() { request_payment "$1" 2>>application.log; }
pay_as_clerk() { as_office ./clerk transfer "$(<clerk.account)" 1 >/dev/null 2>>clerk.log; }
keep_paying() { # keep_paying NAME
    local number=0
    until [ -e enough ]; do
        "pay_as_$1" $((++number)) || { tail -n 3 "$1.log" >&2; return 1; }
        echo $number
        sleep 0.2
    done
}

start_office() {
    local name nodes=()
    for n in 0 1 2 3; do nodes+=(--node "node$n=$(url $n)"); done
    rm -f network.json
    must 'the release writes a network file' works "$old" context new --genesis genesis.json "${nodes[@]}"
    must 'and stores it as a context' works "$old" context add office network.json
    works "$old" context use none # the other clients name their nodes
    for name in office till clerk application; do
        "$old" key new "$name.key" --json | jq -r .account >"$name.account"
        works "$old" account register --key "$name.key" --context office
    done
    for name in office till; do works "$old" transfer "$(<"$name.account")" 100000 --key client.key --context office; done
    "$old" token new shop --right write --file callers 2>/dev/null | sed 's/^/Authorization: Bearer /' >authorization
    ln -s "$old" clerk
    start_gateway "$old"
    keep_paying clerk >clerk.paid &
    started[15]=$!
    keep_paying application >application.paid &
    started[16]=$!
    check_office
}
check_office() {
    local name
    for name in clerk application; do
        must "the $name goes on" wait_until 30 has_paid $name $(($(wc -l <$name.paid) + 3))
    done
}
upgrade_office() {
    ln -sf "$creto" clerk.new && mv clerk.new clerk
    must 'the gateway of the release stops' stop 14
    start_gateway "$creto"
    check_office
    check 'the upgraded gateway knows the first payment' \
        equal "$(request_payment 1 --write-out '%header{idempotent-replayed}')" true
}
end_office() { # after end_load
    local name place=15
    for name in clerk application; do
        check "the $name has had no failure" ends_with $((place++)) 0
        check "and has made each of its $(wc -l <$name.paid) payments once" \
            wait_until 10 shows 0 "/v1/accounts/$(<$name.account)" ".balance == $(wc -l <$name.paid)"
    done
    check 'the release still uses the context' works as_office "$old" account show office.key
    check 'the gateway has lasted' stop 14
}
