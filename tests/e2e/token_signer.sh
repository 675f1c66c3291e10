#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: a validator whose consensus key is in a token lives through founding, faults, rotation, a crash and a recovery.
# Method: it is one of two validators, so every commit, certificate and receipt needs the token.
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/token_signer_lib.sh"
logins() { grep -c login token/calls; }

# ---- founding ----
check 'a signer is not given a single key' fails_with 2 'only the token' \
    "$creto" signer start signer "${pkcs11[@]}" --pkcs11-uri 'pkcs11:object=money' --pin-file pin
start_signer_with
check 'a signer without a token makes no key' fails_with 6 'without --pkcs11-uri' init 0 --signer signer
stop $signer && echo wrong >pin && start_signer
check 'a wrong PIN is named' fails_with 6 PIN init 0 --signer signer
kill -KILL $signer && wait $signer 2>/dev/null
start_signer
check 'also after a restart, with the way out' fails_with 6 signer/pin-refused init 0 --signer signer
check 'and was tried once' equal "$(logins)" 1
restore_any() { restore creto-consensus-0123456789abcdef --trust-node; }
stop $signer
check 'a restore does not send it either' logs_in 0 fails_with 6 signer/pin-refused restore_any
rm signer/pin-refused
check 'and marks its own refusal' logs_in 1 fails_with 6 signer/pin-refused restore_any
begin_login() { # starts a signer, and waits until the token has its PIN
    rm -f signer/pin-refused && : >token/calls && fault hang-login && start_signer
    init 0 --signer signer &>/dev/null &
    asking=$!
    wait_until 20 grep -q login token/calls
}
must 'a login is under way' begin_login
kill -KILL $signer "$(xargs </proc/$signer/task/$signer/children)" && wait $signer $asking 2>/dev/null
fault none && start_signer
check 'a kill during it leads to no second try' logs_in 0 fails_with 6 signer/pin-refused init 0 --signer signer
cp token/pin pin && stop $signer
must 'a login with the right PIN is under way' begin_login
kill -KILL $signer && wait $signer $asking 2>/dev/null
start_signer # its worker waits for the old one, which removes the mark
fault no-context
check 'a module that ignores the context gives no key' fails_with 6 'wrong signature' init 0 --signer signer
fault crash
check 'a key that a crash leaves in the token is named' fails_with 6 'uses creto-consensus-' init 0 --signer signer
fault none
must 'init makes the key in the token' works init 0 --signer signer
first_label=$(label_of 0) first_key=$(account_of 0)
rm node0/validator.json
check 'an interrupted init keeps its key' eval 'works init 0 --signer signer && equal "$(label_of 0)" $first_label'
works init 1 && works "$creto" key new client.key
works "$creto" genesis new genesis.json --chain token --profile lan --epoch-rounds 64 --epoch-time 0 \
    --validator node0/validator.json --validator node1/validator.json --decider client.key \
    --account client.key=1000000 --set round_delay_us=20000,idle_delay_us=25000
fault slow
for n in 0 1; do cp genesis.json node$n && launch $n; done
must 'the network commits' commits 0
check 'the doctor finds a token that is slower than a round' \
    fails_with 1 'FIX   signing' "$creto" doctor --home node0
fault none
receipt_verifies() {
    rm -f receipt trust.json
    commits 0 --receipt receipt && works "$creto" trust new --genesis genesis.json --api "$(url 0)" &&
        works "$creto-verify" receipt --trust trust.json
}
check 'its receipts verify' receipt_verifies
check "the signer's user gives the validator an owner" works "$creto" validator profile node0 --owner client.key \
    --register --key "signer/$first_key.key" --passphrase-file pin --api "$(url 0)"

# ---- faults ----
survives() { fault "$1" && says 0 "$2" && says 0 'waits for the hardware' && fault none && commits 0; }
check 'the node waits for a token that answers late' survives hang 'does not answer'
check 'for one that is away' survives away 'token'
check 'and for one that signs wrongly' survives no-context 'wrong signature'
check 'for one whose login fails' survives fail-login CKR_FUNCTION_FAILED
check "also with a vendor's own code" survives vendor-login 0x80000001
restart_during() { stop $signer "${nodes[0]}" && fault "$1" && start_signer && launch 0 && logs 0 "$2" && fault none; }
check 'node and signer start while logins fail' \
    eval ': >node0/node.log && restart_during fail-login CKR_FUNCTION_FAILED && commits 0'
before=$(logins) && fault locked
check 'a locked token is named' says 0 locked
check 'also in the log, with the way out' logs 0 'signer-away.*pin-refused'
check 'and gets the PIN once' equal "$(logins)" $((before + 1))
fault none && stop $signer && rm -r signer
check 'a lost folder is made again while the quorum waits' \
    eval 'works restore $first_label --trust-node && start_signer && commits 0'

# ---- a crash, while the token has a request ----
fault hang && says 0 'does not answer'
kill -KILL $signer "${nodes[0]}" && wait $signer "${nodes[0]}" 2>/dev/null
fault none && launch 0 && start_signer
must 'after a crash of node and signer the chain goes on' receipt_verifies
check 'with the same cosigners' shows 0 /v1/cosigners '[.cosigners[].key] | unique | length == 2'

# ---- a node that is not trusted ----
works "$creto" key new money.key "${pkcs11[@]}" --pkcs11-uri 'pkcs11:token=creto;object=money' --passphrase-file pin
before=$(logins)
mkdir node0/keys/next && cp money.key node0/keys/next/consensus.key
check 'a module that the node has named is not loaded' \
    fails_with 2 'only a signer' rotate 0 --to-file --resume --passphrase-file pin
rm -r node0/keys/next
works init 2 && works "$creto" signer add signer --home node2
mkdir node0/keys/next && cp node2/keys/consensus.key node0/keys/next
check 'a key that the node has given to the signer does not pass for one in the token' \
    fails_with 7 'not a key in the hardware' rotate 0 --signer signer --resume
cp genesis.json node2 && cp money.key node2/keys/consensus.key
check 'a node loads no module' fails_with 2 'only a signer' "$creto" start --home node2
check 'as config check knows' fails_with 2 'only a signer' "$creto" config check --home node2
check 'the key of an account is not restored as a consensus key' fails_with 2 'not the label' restore money --trust-node
check 'none of this has reached the token' equal "$(logins)" "$before"

# ---- rotation ----
check 'a key does not leave the token unasked' fails_with 2 --to-file rotate 0
check 'a key in the token does not become an owner' fails_with 7 'owns this validator' rotate 1 --signer signer
must 'the owner of the first validator is in effect' \
    wait_until 30 shows 0 /v1/validators '.validators[] | select(.name == "node0") | .owner != .signer'
fault crash-login
check 'a crash at a login is no refusal of a PIN that has worked' \
    eval '! rotate 0 --signer signer --fresh &>/dev/null && [ ! -e signer/pin-refused ]'
before=$(logins) && fault refuse-login
check 'a login for the next key fails' fails_with 6 pin-refused rotate 0 --signer signer --fresh
fault none
check 'the key in use signs on' commits 0
fault locked
check 'until it loses its session' says 0 PIN
check 'and then it does not send the PIN' equal "$(logins)" $((before + 1))
fault none && stop $signer && rm signer/pin-refused && start_signer
must 'a restart ends that' commits 0
check 'a rotation stops after it has made its key' fails_with 1 'next attempt' \
    "$creto" validator rotate --home node0 --key node2/keys/transport.key --signer signer --fresh
check 'that key does not pass for one in a file' fails_with 7 --fresh rotate 0 --to-file --resume
must 'the next key is made in the token' rotates 0 --signer signer --fresh
check 'both keys do their part for a receipt' receipt_verifies
check 'a backup names the key that it cannot copy' \
    fails_with 0 "$(label_of 0) in a hardware module" "$creto" key backup safe --home node0
check 'the only secrets in files are transport keys, and the key that was added' equal \
    "$(grep -rlF -e 'PRIVATE KEY' -f pin node0 signer signer.log safe | grep -v transport.key | wc -l)" 1
stop "${nodes[@]}" $signer
remove() { "$creto" signer remove signer --apply --destroy --account "$1"; }
check 'the key in use is not removed' fails_with 7 'in use' remove "$(account_of 0)"
check 'the old one stays in the token' fails_with 0 "tools can destroy $first_label" remove "$first_key"
check 'as key destroy says, too' fails_with 0 "module, as $first_label" "$creto" key destroy --signer-lost --home node0

# ---- a lost folder, and a recovery ----
rm -r signer node0/keys/consensus.key && start_signer
check 'a restore says what it lacks' fails_with 0 'has no secret' "$creto" key restore safe --home node0
check 'a new signer does not take the key from the token' fails_with 1 'signer restore' "$creto" start --home node0
stop $signer
check 'its operator must say what may be signed' fails_with 2 --after-epoch restore "$(label_of 0)"
check 'and then gets the key back' works restore "$(label_of 0)" --after-epoch 1000
check 'which does not count as a signature' fails_with 0 'no record of a vertex' "$creto" signer remove signer
check 'nor is that key offered for destruction' \
    fails_with 0 'may be needed' "$creto" signer remove signer --account "$(account_of 0)"
start_signer
recover() { "$creto" recover "$1" recovery.json --home "node$2"; }
check 'a recovery needs the consent of the signer' \
    eval 'works recover new 0 && fails_with 1 "signer allow" recover sign 0'
works "$creto" signer allow signer 1
check 'the token signs it' eval 'works recover sign 0 && works recover sign 1'
for n in 0 1; do works recover apply $n && launch $n; done
must 'and the chain goes on' commits 0
check 'the validator can leave the token' eval 'rotates 0 --to-file && grep -q "PRIVATE KEY" node0/keys/consensus.key'
kill -KILL "$(xargs </proc/$signer/task/$signer/children)"
wait $signer
check 'a signer that loses its worker exits, to be restarted' equal $? 1
