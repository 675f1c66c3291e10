#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: `init --url`, `genesis new` and `join` can be repeated, and `join` changes nothing for a wrong network file.
# A company's CA works, and a key backup followed by a data backup leaves the newer tokens.
. "$(dirname "$0")/lib.sh"
export HOME=$home/user PATH=$CRETO_BIN_DIR:$PATH
unset XDG_DATA_HOME CRETO_CONTEXT CRETO_API CRETO_KEY CRETO_TRUST CRETO_NODE_HOME
mkdir "$HOME" "$home/work" && cd "$home/work" || exit

init() { # init NUMBER [OPTION...]
    creto init --home "../node$1" --name "node$1" --url "https://127.0.0.1:$((api_port + 5 + $1))" \
        --address "127.0.0.1:$((p2p_port + $1))" --api-listen "127.0.0.1:$((api_port + $1))" "${@:2}"
}
found() { mkdir -p "$1" && creto genesis new "$1/genesis.json" --chain test --profile lan --epoch-time 10s "${@:2}"; }
fingerprint_of() { creto context show "$1" --json | jq -r .fingerprint; }
join() { creto join "$1" --fingerprint "$(fingerprint_of "$1")" --home "${2:-../node0}"; }
all_files() { find ../node0 "$HOME" -type f ! -name trust.json -exec sha256sum {} + | sort; }
start() { creto start --home "../node$1" 2>>"../node$1/node.log" & started+=($!); }
is_healthy() { creto status --home "../node$1" &>/dev/null; }

# ---- init ----
for name in owner thief; do creto key new $name.key --json >$name.json; done
check 'a URL without TLS is refused' fails_with 2 https:// creto init --home ../node0 --url http://a.example
check 'and so is a missing owner' fails_with 3 none.json init 0 --owner none.json
check 'and the port of plain HTTP' fails_with 2 'plain HTTP' creto init --home ../node0 --url https://localhost:7080
check 'these create nothing' test ! -e ../node0
must 'init creates a node' works init 0 --owner owner.json
before=$(all_files)
check 'and can be repeated' works init 0 --owner owner.json
check 'which changes nothing' equal "$(all_files)" "$before"
check 'but it renames no validator' fails_with 7 "holds the validator 'node0'" init 0 --stake 5
check 'another port needs a setting' fails_with 0 'tls = 0.0.0.0:9' creto init --home ../node0 --url https://127.0.0.1:9
init 0 &>/dev/null
check 'the public file has no secret' equal "$(grep -c PRIVATE ../node0/validator.json)" 0

certify() { openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc "$@" 2>/dev/null; }
certify -subj /CN=company -keyout company.key -out company.crt
cat company.key company.crt >company.pem
must "init takes a company's CA" works init 1 --authority company.pem
check 'without the key that lies beside it' equal "$(jq -r .authority ../node1/validator.json)" "$(<company.crt)"

# ---- genesis new ----
both=(--validator ../node0/validator.json --validator ../node1/validator.json)
must 'the network file is written' works found . "${both[@]}"
fingerprint=$(fingerprint_of network.json)
rm network.json
check 'an interrupted founding is completed' contains "$(found . "${both[@]}" 2>&1)" "$fingerprint"
check 'and a complete one is repeated' contains "$(found . "${both[@]}" 2>&1)" "$fingerprint"
check 'another one replaces nothing' fails_with 7 network.json found . "${both[@]}" --set token_decimals=2
check 'the genesis can be read in the network file' equal "$(creto genesis id network.json)" \
    "$(creto genesis id genesis.json)"
check 'beside the fingerprint' contains "$(creto genesis show network.json 2>&1)" "$fingerprint"
check 'a wrong validator.json is named' fails_with 2 'validator.json of node1' \
    found wrong --validator ../node0/validator.json --validator <(jq '.authority = "x"' ../node1/validator.json)
check 'and so is one whose URL has no TLS' fails_with 2 'must begin with https' \
    found wrong --validator <(jq '.url = "http://b.example"' ../node1/validator.json)

# ---- join ----
edited() { jq "$1" network.json >edited.json && echo edited.json; }
refounded() { # refounded FILTER: with a changed validator.json of node0
    rm -rf forged && jq "$1" ../node0/validator.json >forged.json &&
        found forged --validator forged.json --validator ../node1/validator.json &>/dev/null && echo forged/network.json
}
creto init --home stranger --name node0 >/dev/null 2>&1
before=$(all_files)
check 'join needs a fingerprint' fails_with 2 fingerprint creto join network.json --home ../node0
check 'the right one' fails_with 4 'another fingerprint' \
    creto join "$(edited '.nodes[1].url = "https://b.example"')" --fingerprint "$fingerprint" --home ../node0
for key in consensus_key transport_key; do
    check "the file must have the node's $key" fails_with 4 'keys of this node' \
        join "$(refounded ".$key = $(jq .$key stranger/validator.json)")"
done
check 'its owner' fails_with 4 'another owner' join "$(refounded ".owner = $(<thief.json)")"
check 'its URL' fails_with 4 'URL of this node' join "$(edited '.nodes[0].url = "https://b.example"')"
check 'and only its CA' fails_with 4 'another CA' join "$(edited '.nodes[0].authority += .nodes[1].authority')"
check 'the stakes must be those of the genesis' fails_with 4 'other validators or stakes' \
    join "$(edited '.trust.committees[0].stakes[] = 7')"
check 'a genesis is no network file' fails_with 2 'network file' \
    creto join genesis.json --fingerprint "$fingerprint" --home ../node0
check 'an unusable HOME is explained' contains "$(HOME=/proc join network.json 2>&1)" XDG_DATA_HOME
check 'none of these changes a file' equal "$(all_files)" "$before"

must 'the right file is taken' works join network.json
before=$(all_files)
rm ../node0/network.json
check 'an interrupted join is completed' works join network.json
check 'and a complete one is repeated' works join network.json
check 'with the same result' equal "$(all_files)" "$before"
check 'a second network is refused' fails_with 7 'another network' join "$(refounded '.stake = 99')"

cp -a ../node0 again && rm again/{genesis,network}.json
said=$(join "$(refounded '.address = "b.example:1"')" again 2>&1)
check 'after a second founding, join names another address' contains "$said" 'the address b.example:1'
check 'and stores a second context' contains "$said" 'context      network-'

check 'join notices a missing certificate' fails_with 2 tls.crt join network.json ../node1
certify -subj /CN=node1 -CA company.crt -CAkey company.key -addext subjectAltName=IP:127.0.0.1 \
    -keyout ../node1/tls.key -out ../node1/tls.crt
must 'and passes with it' works join network.json ../node1

# ---- the network ----
authority_of() { jq -r ".nodes[$1].authority" network.json >authority.crt && echo authority.crt; }
for n in 0 1; do creto token new app --right write --out app$n.tokens --home ../node$n &>/dev/null && start $n; done
for n in 0 1; do must "node$n is ready" wait_until 30 is_healthy $n; done
for n in 0 1; do
    check "a client verifies the certificate of node$n" works creto status --token-file app$n.tokens \
        --api "https://127.0.0.1:$((api_port + 5 + n))" --ca-file "$(authority_of $n)"
done
check '--home can write' works creto put a b --key owner.key --home ../node0 --receipt a.tlog-proof
check 'status tells a missing token from a node that is down' \
    contains "$(creto status --context network.json 2>&1)" ' denied '
check 'the first network file verifies no receipt' fails_with 5 'context update' \
    creto-verify a.tlog-proof --trust network.json
check 'it is updated at the own node' works creto trust update network.json --home ../node0
check 'and then verifies' works creto-verify a.tlog-proof --trust network.json --fingerprint "$fingerprint"
check 'but not with another fingerprint' fails_with 4 'another fingerprint' \
    creto-verify a.tlog-proof --trust network.json --fingerprint "$(printf %064d 0)"
check 'a key that no validator has endorsed is refused' fails_with 2 cosigners creto-verify a.tlog-proof \
    --trust "$(edited '.trust.cosigners[0].key = .trust.cosigners[1].key')"
check 'also by a C program that has loaded no key' fails_with 1 cosigners changes ./edited.json a 0.0
check 'which opens the true file, and then needs a token' fails_with 1 token timeout 60 changes ./network.json a 0.0

# ---- a newcomer after the first epoch ----
init 2 --stake 0 &>/dev/null
cp -r ../node2 unjoined
has_second_epoch() { creto epoch show --home ../node0 &>/dev/null; }
must 'the first epoch ends' wait_until 30 has_second_epoch
check 'a later update keeps the fingerprint' \
    contains "$(creto context update network.json --home ../node0)" "$fingerprint"
check 'a newcomer is refused a file without it' fails_with 4 'keys of this node' join network.json ../node2
check "a member's name with other keys is not entered" fails_with 7 'has other keys' creto context update network.json \
    --home ../node0 \
    --validator <(jq ".transport_key = $(jq .transport_key stranger/validator.json)" ../node1/validator.json)
must 'the newcomer is entered' works creto context update network.json \
    --validator ../node2/validator.json --home ../node0
must 'and joins' works join network.json ../node2
check 'with a trusted epoch' contains "$(creto config show --home ../node2 | grep trusted_epoch)" \
    "$(jq -r '.trust | "\(.epoch):\(.origin)"' network.json)"
advice_for_seat() { # if these were the new keys of a founder
    local name
    name=$(jq -r ".genesis | fromjson.validators[$1].name" network.json)
    cp -r unjoined "seat$1" &&
        jq --arg name "$name" '.name = $name | del(.url, .authority)' \
            unjoined/validator.json >"seat$1/validator.json" &&
        join "$(edited ".trust.candidates.$name = .trust.candidates.node2")" "seat$1" 2>&1
}
check 'nobody dials the first seat, so its new node is told to get a proof' \
    contains "$(advice_for_seat 0)" 'init --epochs'
check 'the second seat needs none' equal "$(advice_for_seat 1 | grep -oE 'init --epochs|^next')" next
start 2
status_of_newcomer() { creto status --home ../node2 2>&1 || true; }
must 'before the vote it gets advice' wait_until 30 eval '[[ $(status_of_newcomer) = *"init --epochs"* ]]'
check 'which is to wait' contains "$(status_of_newcomer)" 'a new validator must wait'

# ---- backups ----
must 'the keys are backed up' works creto key backup safe --home ../node1
check "with the company's certificate" cmp safe/node-files/tls.key ../node1/tls.key
check 'whose key stays secret' equal "$(stat -c %a safe/node-files/tls.key)" 600
creto token remove app --home ../node1 2>/dev/null
must 'the data is backed up later' works creto backup new daily --home ../node1
kill "${started[1]}" && wait "${started[1]}"
rm -r ../node1
must 'the keys are restored' works creto key restore safe --home ../node1
must 'and then the data' works creto backup restore daily --home ../node1
check 'the removed token stays removed' equal "$(creto token list --home ../node1 | grep -c app)" 0
check 'the node would start' works creto config check --home ../node1
starts_within_a_gib() {
    local run pid
    for run in {1..8}; do # how much the allocator reserves depends on the timing of the threads
        (ulimit -v $((1 << 20)) && CRETO_NODE_WORKERS=1 exec creto start --home ../node1 2>"limited.$run") &
        pid=$!
        wait_until 30 grep -qE 'event=(ready|not-ready|failed)' "limited.$run"
        kill $pid 2>/dev/null
        wait $pid || return
    done
}
check 'also within the address space that the doctor accepts' starts_within_a_gib

creto token new late --right read --home ../node1 &>/dev/null
creto key backup later --home ../node1 >/dev/null
rm -r ../node1
creto key restore later --home ../node1 &>/dev/null
must 'an older data backup is restored' works creto backup restore daily --home ../node1
check 'and leaves the newer tokens' contains "$(creto token list --home ../node1)" late

# ---- a stolen CA ----
kill "${started[0]}" && wait "${started[0]}"
creto key backup stolen --home ../node0 >/dev/null
rm ../node0/keys/tls-ca.key
check 'a key backup without the CA is incomplete' fails_with 3 tls-ca.key creto key backup incomplete --home ../node0
check 'and doctor misses the CA, too' fails_with 1 tls-ca.key creto doctor --home ../node0
must 'a new CA is created' works init 0
cp ../node0/keys/tls-ca.key new-ca.key
check 'the former backup warns of its CA' fails_with 0 'another CA' creto key restore stolen --replace --home ../node0
check 'and does not bring it back' cmp new-ca.key ../node0/keys/tls-ca.key
creto init --home fresh --name node0 --url https://a.example &>/dev/null
must 'in a folder that has not joined' works creto key restore stolen --replace --home fresh
check 'it replaces the CA' cmp stolen/node-files/tls-ca.key fresh/keys/tls-ca.key
jq 'del(.url)' fresh/validator.json >stolen/node-files/validator.json
check 'the CA is also restored if 0.5.0 has dropped the URL' \
    eval 'works creto key restore stolen --home rolled-back && test -e rolled-back/keys/tls-ca.key'
