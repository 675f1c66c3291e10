#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: one file names a network for the command, the library and creto-verify (docs/reference/contexts.md).
# Method: four nodes with TLS and tokens, in one epoch. contexts_current.sh changes the validators.
. "$(dirname "$0")/lib.sh"
cd "$home" || exit 1
unset CRETO_API CRETO_CONTEXT CRETO_NODE_HOME CRETO_TRUST
export PATH=$CRETO_BIN_DIR:$PATH XDG_DATA_HOME=$home/user CRETO_KEY=client.key
stored=user/creto/contexts tokens=(--token-file client.tokens)
fingerprint() { creto context show "$@" --json | jq -r .fingerprint; }
edited() { jq "$@" network.json >edited.json && echo edited.json; }
must 'four nodes come up' up 4 --tls

# ---- the file ----
check 'the file of a local network verifies a receipt at once' eval 'works creto put a 1 --home . --receipt a.proof &&
    works creto-verify a.proof --context network.json'
check 'but is not current' fails_with 2 'no context is chosen' creto context show
nodes=()
for n in 0 1 2 3; do nodes+=(--node "node$n=$(tls_url $n)" --authority "node$n=tls.crt"); done
check 'a member makes a file' works creto context new --out made.json "${nodes[@]}" "${tokens[@]}"
check 'with no unknown validator' fails_with 2 "named 'x'" creto context new --out x --offline --node x=https://x
cat tls.crt tls.key >both.pem
check 'and no secret' fails_with 2 'no key' creto context new --out x "${nodes[@]:0:2}" --authority node0=both.pem
check 'another member checks it' works creto context check made.json "${tokens[@]}"
check 'and finds an invented key' fails_with 4 trust.keys \
    creto context check "$(edited '.trust.keys[] += ["00" * 1312]')" "${tokens[@]}"
check 'and invented stakes' fails_with 4 trust.committees \
    creto context check "$(edited '.trust.committees[0].stakes[] = 2')" "${tokens[@]}"
check 'and an invented transport key' fails_with 4 trust.transport_keys \
    creto context check "$(edited '.trust.transport_keys |= (.node0 = .node1)')" "${tokens[@]}"
jq --sort-keys --tab . network.json | sed 's/$/\r/' | iconv -t UTF-16 >mailed.json
print=$(fingerprint network.json)
check 'another URL gives another fingerprint' fails_with 4 'another fingerprint' \
    creto context add trade "$(edited '.nodes[1].url += "/x"')" --fingerprint "$print"
must 'an editor does not' works creto context add trade mailed.json --fingerprint "$print" "${tokens[@]}"
check 'the first context is current' equal "$(cd / && creto get a)" 1
check 'its trust has another command' fails_with 3 "'creto context update'" creto trust update
check 'it supplies the genesis' works creto trust new
check 'and the trust file' works creto tlog check --state head
check 'the library takes it' works pay_once trade client.key user order-1 '{"op":"put","key":"c","value":"3"}'
before=$(<$stored/trade/trust.json)
check 'within an epoch there is no further check' equal "$(creto get a; cat $stored/trade/trust.json)" "1"$'\n'"$before"
echo '{' >$stored/trade/trust.json
check 'what was proven may be lost' equal "$(creto get a 2>&1)" 1
creto context new --out keyless.json --offline "${nodes[@]}" >/dev/null
check 'a client fetches missing keys' works creto put b 2 --receipt b.proof --context keyless.json "${tokens[@]}"
check "one node's authority counts for no other" fails_with 6 certificate \
    creto get a --context "$(edited 'del(.nodes[1:][].authority)')" "${tokens[@]}"
openssl req -x509 -newkey ed25519 -nodes -keyout other.key -subj /CN=other -out other.crt 2>/dev/null
check 'a pinned CA certificate is replaced in the context' fails_with 6 'context update --authority NAME=FILE' \
    creto get a --context "$(edited ".nodes[].authority = $(jq -Rs . other.crt)")" "${tokens[@]}"

# ---- names ----
shop=$(creto key new shop.key --json | jq -r .account)
creto account register --key shop.key >/dev/null
check 'an account gets a name' works creto context name shop shop.key
creto key show client.key --json >shop
payment=$(creto transfer shop 250 --json | jq -r .id)
check 'which goes before a file' equal "$(creto account show "$shop" --json | jq .balance)" 250
check 'output has it' contains "$(creto tx show "$payment")" "shop ($shop)"
check 'it names a contract, too' fails_with 3 "no contract $shop" creto contract show shop
check 'it keeps its account' fails_with 7 "$shop" creto context name shop client.key
check 'a reserved word is no name' fails_with 2 'another meaning' creto context name validators shop.key
check 'a newer file keeps the names' fails_with 0 "shop  $shop" creto context add trade made.json --replace

# ---- which nodes ----
check 'CRETO_API goes before the current context' fails_with 5 "$(url 9)" env CRETO_API="$(url 9)" creto get a
check 'CRETO_CONTEXT before that' works env CRETO_API="$(url 9)" CRETO_CONTEXT=trade creto get a
check 'and options before both' works env CRETO_CONTEXT=wrong creto get a --home .
creto init --name new --address "127.0.0.1:$((p2p_port + 9))" --api-listen "127.0.0.1:$((api_port + 9))" \
    --genesis genesis.json &>/dev/null
newcomer=(--home user/creto/node)
check 'a newcomer whose node is down asks the context' works creto validator offer "${newcomer[@]}" --owner client.key
check 'also if it signs' fails_with 1 no-economy creto validator join user/creto/node/validator.json 1 "${newcomer[@]}"
check 'and has its names' fails_with 0 "$shop" creto validator offer "${newcomer[@]}" --owner shop
check 'an unknown context is no absent record' fails_with 2 'no such context' creto get a --context wrong
check 'two options contradict' fails_with 2 'only one' creto get a --context trade --api "$(url 0)"
creto context add foreign "$(edited '.nodes |= .[:1]')" "${tokens[@]}" &>/dev/null
check 'one foreign node proves a record' equal "$(creto get a --context foreign 2>&1)" 1
check 'but no list' fails_with 0 'not confirmed' creto list a --context foreign
creto context add moved "$(edited '.nodes[1:][].url |= sub("0.1"; "0.2")')" "${tokens[@]}" &>/dev/null
check 'one of four nodes is not believed' fails_with 5 'creto context update --node' creto get a --context moved
creto context set moved --own node0 >/dev/null
check "unless it is the user's own" equal "$(creto get a --context moved 2>&1)" 1
creto context set moved --own "$(tls_url 9)" >/dev/null
CRETO_CONTEXT=moved CRETO_TOKEN_FILE=client.tokens check 'a file is checked at its nodes while the own node is down' \
    works creto context check made.json
creto context set moved --own none >/dev/null
check 'a new address is entered' eval 'works creto context update moved --node "node2=$(tls_url 2)" &&
    works creto get a --context moved'
check 'too few URLs are refused' fails_with 2 'too few' creto context update --node=node{1,2,3}=none
creto context use moved >/dev/null && creto context remove foreign >/dev/null
check 'contexts are listed' equal "$(creto context list | cut -c -7)" $'* moved\n  trade'
