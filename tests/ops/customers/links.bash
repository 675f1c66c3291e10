# SPDX-License-Identifier: Apache-2.0
# For upgrade.sh: a partner's network of one validator, which stays with the release. Each network has the release's
# link to the other. `started` has the relayers at 12 and 13.
partner_url=$(url 10)
as_partner() { "$@" --api "$partner_url" --key partner/client.key; }
also_ended() { "$creto" localnet down --home "$home/partner" &>/dev/null; }

relay_to_partner() { # relay_to_partner PROGRAM
    "$1" link relay theirs.json --from "$(urls 0 1 2 3)" --api "$partner_url" --key partner/client.key 2>>theirs.log &
    started[12]=$!
}
has_certificate() { "$old" epoch show --api "$1" &>/dev/null; }
start_links() {
    local ours=(--api "$(urls 0 1 2 3)" --key client.key) link=(--prefix cargo/ --module link.wasm)
    must 'the link of the release is built' works make -C "$release/contracts" OUT="$home" "$home/link.wasm"
    must 'a partner comes up' works "$old" localnet up -n 1 --home partner --epoch-rounds 20 --set unbonding_ms=21d \
        --api-port $((api_port + 10)) --p2p-port $((p2p_port + 10))
    must 'it reserves its records' works as_partner "$old" prefix set cargo/ partner/client.key
    must 'and so does the network' works "$old" prefix set cargo/ client.key "${ours[@]}"
    must 'the partner has a certificate' wait_until 60 has_certificate "$partner_url"
    must 'and so has the network' wait_until 60 has_certificate "$(url 0)"
    must 'the partner links to the network' \
        works as_partner "$old" link new theirs.json --genesis genesis.json --from "$(url 0)" "${link[@]}"
    must 'and the network to the partner' \
        works "$old" link new ours.json --genesis partner/genesis.json --from "$partner_url" "${link[@]}" "${ours[@]}"
    relay_to_partner "$old"
    "$old" link relay ours.json --from "$partner_url" "${ours[@]}" 2>ours.log &
    started[13]=$!
    check_links before
}
upgrade_relayer() { stop 12 143 && relay_to_partner "$creto"; } # only the one whose source changes its protocol

is_linked() { [ "$("$old" link get "$1" cargo/7 --api "$2" --json 2>/dev/null | jq -r .value)" = "$3" ]; }
arrives() { wait_until 60 is_linked "$1.json" "${@:2}" || { tail "$1.log"; false; }; } # arrives LINK URL VALUE
check_links() { # check_links VALUE
    works "$old" put cargo/7 "$1" --api "$(url 0)" --key client.key
    works as_partner "$old" put cargo/7 "$1"
    check 'a record arrives at the partner' arrives theirs "$partner_url" "$1"
    check 'and one from it' arrives ours "$(url 0)" "$1"
}
end_links() {
    check 'the upgraded relayer has lasted' stop 12 143
    check 'and so has that of the release' stop 13 143
    also_ended
}
