#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: a key in a hardware module works wherever a key file does, and each fault of the module gives a clear error
# (docs/guides/hardware-keys.md).
# Method: the software token of NSS behind faulty_pkcs11.c, and one node.
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/pkcs11_lib.sh"
cd "$home" || exit 1
must 'there is a token' pkcs11_token "$home/token"
export CRETO_API=$(url 0) XDG_DATA_HOME=$home/data CRETO_PASSPHRASE_FILE=$home/token/pin
echo 0000 >wrong-pin
id_of() { "$creto" key show "$1.key" --json | jq -r .account; }
by() { "$creto" "${@:2}" --key "$1.key"; }

# ---- keys and their files ----
for size in 44 65 87; do must "it makes ML-DSA-$size" works in_token new $size.key k$size --alg ml-dsa-$size; done
check 'the public key needs no PIN' logs_in 0 works env -u CRETO_PASSPHRASE_FILE "$creto" key show 87.key
check 'a file is not overwritten' logs_in 0 fails_with 7 'never overwritten' in_token new 44.key other
check 'nor a key' fails_with 7 'key attach' in_token new other.key k44
check 'a lost file is written again' eval 'works in_token attach again.key k44 && cmp again.key 44.key'
check 'also by NSS without the wrapper' works env LD_LIBRARY_PATH="$nss/lib" "$creto" key attach bare.key \
    --pkcs11-module "$nss/lib/libsoftokn3.so" "${pkcs11[@]:2}" --pkcs11-uri 'pkcs11:token=creto;object=k44'
check 'a file cannot be written' fails_with 1 'cannot write' in_token new nowhere/other.key other
check 'a module ignores the context' with_fault no-context fails_with 4 'wrong signature' in_token new other.key other
check 'a module would show the key' with_fault extractable fails_with 1 extracted in_token new other.key other
check 'these leave no key behind' fails_with 3 'no secret key' in_token attach other.key other
check 'a crash may leave one' with_fault crash fails_with 5 'key attach' in_token new other.key other
check 'and the advice works' works in_token attach other.key other

at_uri() { "$creto" key attach x.key "${pkcs11[@]}" --pkcs11-uri "$1"; }
check 'several tokens get no PIN' logs_in 0 fails_with 2 'several PKCS#11 tokens' at_uri 'pkcs11:object=k44'
check 'nor several keys' with_fault any-label logs_in 0 fails_with 2 'several keys' in_token attach x.key k44
check 'nor a token at its last try' with_fault final-try logs_in 0 fails_with 6 'would lock' in_token attach x.key k44
check 'a wrong label shows the right ones' fails_with 5 token=creto at_uri 'pkcs11:token=bank;object=k44'
check 'a URI has no PIN' fails_with 2 'no PIN' at_uri 'pkcs11:token=creto;object=k44?pin-value=1'
check 'a missing module is named' fails_with 2 none.so \
    "$creto" key new x.key --pkcs11-module none.so --pkcs11-uri pkcs11:object=x
mkdir alone && cp "$creto" alone/
alone() { PATH=$1 alone/creto key attach x.key "${pkcs11[@]}" --pkcs11-uri 'pkcs11:token=creto;object=k44'; }
check 'and so is a missing creto-pkcs11' fails_with 2 'cannot run creto-pkcs11' alone "$home/alone"
check 'which is also found in PATH' works alone "$CRETO_BIN_DIR"
rm -r alone
check 'there is nothing to encrypt' logs_in 0 fails_with 2 'no secret' "$creto" key encrypt 44.key
check 'the benchmark refuses it' logs_in 0 fails_with 2 'hardware module' by 44 bench

# ---- payments ----
idle_ms=20
must 'a node comes up' up 1 --epoch-rounds 40
works "$creto" key new shop.key
works by shop account register
shop=$(id_of shop)
balance() { get 0 "/v1/accounts/$shop" | jq .balance; }
for size in 44 65 87; do
    works by $size account register
    works by client transfer $size.key 1000
    check "ML-DSA-$size pays" works by $size transfer shop.key 1
done
pay() { by "$1" transfer shop.key 10 "${@:2}"; }
edited() { (umask 077 && sed "$1" 44.key >edited.key); }
check 'a wrong PIN is tried once' logs_in 1 fails_with 6 'refused the PIN' pay 44 --passphrase-file wrong-pin
check 'a locked token' with_fault locked fails_with 6 'is locked' pay 44
check 'a token that is away' with_fault away fails_with 5 'connected?' pay 44
check 'or damaged' with_fault damaged fails_with 5 CKR_GENERAL_ERROR pay 44
check 'a module without its daemon' with_fault no-daemon fails_with 5 'is running' pay 44
check 'a login that fails does not blame the PIN' with_fault fail-login fails_with 5 'not available' pay 44
check "but a vendor's own code may mean a wrong one" with_fault vendor-login fails_with 6 0x80000001 pay 44
check 'damage to another token does not matter' with_fault other-damaged works by 44 put other-token damaged
check 'the line of a PIN may end with CR LF' works by 44 put line-end crlf --passphrase-file <(sed 's/$/\r/' token/pin)
edited 's/^timeout_ms:.*/timeout_ms: 500/'
times_out() { pay edited 2>hang.log; [ $? = 5 ] && grep -q 'cannot sign.*within 500 ms' hang.log; }
check 'a token that hangs' with_fault hang wait_until 30 times_out
edited s/object=k44/object=other/
check 'a token with another key' fails_with 4 'another key' pay edited
chmod 664 edited.key
check 'a file that others can write runs no module' logs_in 0 fails_with 6 'chmod 600' pay edited
check 'a module may print and read' with_fault chatty eval 'pay 44 --json 2>/dev/null | jq -e .id >/dev/null'
check 'only what has succeeded was paid' equal "$(balance)" 13

# ---- each place in the program that signs ----
signs() { # signs WHAT COMMAND...
    check "$1 reports a crash" with_fault crash fails_with 5 'has crashed' "${@:2}"
    check "$1 reports a wrong signature" with_fault no-context fails_with 1 'wrong signature' "${@:2}"
    check "$1 works, although sessions are lost" with_fault forget works "${@:2}"
}
echo "{\"op\":\"transfer\",\"to\":\"$shop\",\"amount\":100}" >pay.json
printf 'code,name\nde,Germany\n' >table.csv
"$creto" tx build pay.json --account 65.key --genesis genesis.json --valid-until $(($(commit_of 0) + 5000)) >tx.json
works "$creto" trust new --genesis genesis.json
export CRETO_TRUST=trust.json CRETO_IDENTITY=44.age
signs 'put --register' by other put note 1 --register
signs 'import' by 44 import table.csv --prefix country/ --key-column code
signs 'tx sign' by 65 tx sign tx.json --genesis genesis.json --yes
check 'that transaction executes' works "$creto" tx send tx.json
works by 44 seal key 44.age
works by 44 seal new deals --reader 44.key --out deals.json
signs 'put --seal' by 44 put deals/1 price --seal deals.json
check 'that record opens' contains "$("$creto" get deals/1 --seal deals.json)" price

members=(--threshold 2 --member 44.key --member 87.key)
"$creto" group id "${members[@]}" --json >board.json
works by 44 group new "${members[@]}"
proposal=$(by 44 put minutes agreed --as board.json --json 2>/dev/null | jq -r .proposal.id)
signs 'proposal approve' by 87 proposal approve "$proposal"
check 'the proposal has executed' contains "$("$creto" get minutes)" agreed

works in_token new next.key next
for verb in key enrol; do
    check "account $verb runs no module in place of a proof" \
        logs_in 0 fails_with 2 'account prove' by shop account $verb next.key
done
mkdir sent && cp -p next.key sent/client.key && cp localnet.json genesis.json sent/
check 'nor does a key that the user has not named' logs_in 0 fails_with 2 'name it with --key' \
    "$creto" put note 2 --home sent --api "$CRETO_API"
prove_next() { "$creto" account prove next.key "$shop" >proof.json; }
signs 'account prove' prove_next
check 'account key takes that proof' works by shop account key proof.json
has_moved() { [ "$(get 0 "/v1/accounts/$shop" | jq -r .key)" = "$(sed -n 's/^key: //p' next.key)" ]; }
must 'the account moves from a file into the token' wait_until 30 has_moved
check 'and signs there' works by next put moved yes --account "$shop"

library() { "$CRETO_BIN_DIR/hardware" network.json 87.key order/1 "$(<pay.json)" <"$1"; }
check 'the library tries a wrong PIN once' logs_in 1 fails_with 1 CR_ERR_PERMISSION library wrong-pin
check 'it outlives a crash' with_fault crash fails_with 1 CR_ERR_UNAVAILABLE library token/pin
check 'it pays, and repeats that' eval 'works library token/pin && works library token/pin'
check 'each payment was made once' equal "$(balance)" 213

check 'no other file has the PIN' equal "$(grep -rlFf token/pin . --exclude-dir=node0)" ./token/pin
check 'only ordinary key files have a secret' \
    equal "$(grep -rl 'PRIVATE KEY' . --exclude-dir=node0 | sort | xargs)" './client.key ./shop.key'
