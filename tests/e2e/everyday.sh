#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# put, delete and transfer with their conditions; reading them back with times, names and decimals; text of users.
. "$(dirname "$0")/lib.sh"
export XDG_DATA_HOME=$home/data
unset CRETO_API CRETO_KEY CRETO_NODE_HOME
c() { "$creto" "$@" --home "$home"; } # the nodes and the key of that network
on_terminal() { SHELL=$BASH script --quiet --return --command "$(printf '%q ' "$creto" "$@")" /dev/null; }
matches() { [[ $1 =~ $2 ]] || { printf '      got      %s\n      without  %s\n' "$1" "$2"; false; }; }
utc='20[0-9-]{8}T[0-9:]{8}Z'
must 'a network with two decimals' up 1 --set token_decimals=2,economy=1,epoch_ms=20m
payer=$("$creto" key show "$home/client.key" --json | jq -r .account)

# ---- records ----
check 'a put says when it was final' matches "$(c put invoice/1 open --if-absent)" "^final .* $utc\$"
check 'a second --if-absent fails with 7' fails_with 7 'last written in commit' c put invoice/1 again --if-absent
version=$(c get invoice/1 --json | jq .version)
check 'another version' fails_with 7 check-failed c put invoice/1 paid --if-version $((version + 1))
check 'another value' fails_with 7 check-failed c delete invoice/1 --if-value paid
check 'a record that is missing' fails_with 7 'no such record' c put invoice/2 paid --if-value open
check 'these have changed nothing' equal "$(c get invoice/1)" open
check 'the right version and value' works c put invoice/1 paid --if-version "$version" --if-value open
check 'details have owner and time' matches "$(c get invoice/1 --details)" "$payer \(decider\).* at $utc"
check 'delete' works c delete invoice/1 --if-value paid
check 'it is gone' fails_with 3 404 c get invoice/1
check 'the history has times' matches "$(c history invoice/1)" "deleted +$utc.*\"paid\" +$utc.*\"open\" +$utc"
check 'and ids that tx show takes' contains "$(c tx show "$(c history invoice/1 | awk 'END {print $2}')")" '"open"'
check 'commits have times' matches "$(c commit list --limit 1)" "$utc\$"

head -c 3000 /dev/urandom >"$home/bytes"
check 'a value from a file' works c put file "@$home/bytes"
check 'has its bytes' cmp "$home/bytes" <(c get file)
check 'a key in hexadecimal, a value from standard input' works c put --hex 00ff - <<<'@text'
check 'are read back' equal "$(c get --hex 00ff)" @text
check 'list takes a key file' contains "$(c list --owner "$home/client.key")" '{"hex":"00ff"}'
check 'an endless value' fails_with 2 'too large' c put zeros @/dev/zero
check 'a secret key as a value' fails_with 2 'secret key' c put oops "@$home/client.key"
check 'a lifetime as a time' works c put short lived --ttl 10m

# ---- payments ----
"$creto" key new "$home/shop.key" >/dev/null
check 'a new receiver is told how to register' fails_with 1 'account register' c transfer "$home/shop.key" 1.00
check 'it registers' works c account register --key "$home/shop.key"
for amount in 10 10.5 10.500; do
    check "$amount is doubtful" fails_with 2 'exactly 2 decimals' c transfer "$home/shop.key" $amount
done
paid=$(c transfer "$home/shop.key" 10.50 --once rent/1 --json | jq -r .id)
check 'the same --once fails with 7' fails_with 7 'was used in commit' c transfer "$home/shop.key" 10.50 --once rent/1
check 'it has paid once, in units' equal "$(c account show "$home/shop.key" --json | jq .balance)" 1050
check 'CRETO_KEY names the account' contains "$(CRETO_KEY=$home/shop.key c account show)" 'balance     10.50'
check 'the payment is read back' matches "$(c tx show "tx=$paid")" "sender +$payer.*transfer.*amount +10\.50"
check 'the receiver finds it' matches "$(c tx list "$home/shop.key")" "$paid  ok  $utc"
check 'the receiver takes the next key' works c put rent/2 transfer --key "$home/shop.key"
check 'which does not pass for a payment' fails_with 1 'another account' c transfer "$home/shop.key" 1.00 --once rent/2
c put rent/3 transfer --key "$home/shop.key" >/dev/null
c record give rent/3 "$payer" --key "$home/shop.key" >/dev/null
check 'nor if it gives it away' fails_with 1 'another account' c transfer "$home/shop.key" 1.00 --once rent/3
id=$(printf %032d 1)
check '--as the signer itself is the same payment' equal \
    "$(c transfer "$home/shop.key" 1.00 --id "$id" --json | jq .id)" \
    "$(c transfer "$home/shop.key" 1.00 --id "$id" --ttl 999 --as "$payer" --json 2>/dev/null | jq .id)"

# ---- files of strangers ----
"$creto" key show "$home/shop.key" --json | jq ".account = \"$payer\"" >"$home/forged.json"
check 'a key beside the id of another' fails_with 4 'was changed' c transfer "$home/forged.json" 1.00
theft="{\"op\":\"transfer\",\"to\":\"$payer\",\"amount\":1}"
for file in "[$theft]" "{\"operations\":[$theft]}"; do
    check 'operations as a validator.json' fails_with 2 'not a validator.json' c validator add - <<<"$file"
done
check 'a public file does not sign' fails_with 6 'public file' c put a b --key "$home/forged.json"
check 'no --owner with the economy on' fails_with 2 'leave out --owner' \
    c validator add "$home/node0/validator.json" --owner "$payer"
jq '.transport_key |= (.[0:900] + (if .[900:901] == "1" then "2" else "1" end) + .[901:])' \
    "$home/node0/validator.json" >"$home/node0/edited.json"
check 'a damaged transport key' fails_with 2 'transport key that is not in' \
    on_terminal validator profile node0 "$home/node0/edited.json" --key "$home/client.key" --api "$(url 0)"

# ---- payments of groups ----
group() { # group NAME OPTION...: a group with money
    "$creto" group id "${@:2}" --json >"$home/$1.json"
    c group new "${@:2}" >/dev/null && c transfer "$home/$1.json" 50.00 >/dev/null
}
must 'a pair' group pair --threshold 2 --member "$payer" --member "$home/shop.key"
must 'a group of that pair' group upper --threshold 1 --member "$home/pair.json"
must 'and one above it' group top --threshold 1 --member "$home/upper.json"
jq '.threshold = 1' "$home/pair.json" >"$home/forged.json"
check 'a rule beside the id of another' fails_with 4 'was changed' c transfer "$home/forged.json" 1.00
propose() { c "$@" --json 2>/dev/null | jq -r .proposal.id; }
pay=(transfer "$home/shop.key" 2.50 --as "$home/pair.json")
check 'the pair pays' works c proposal approve "$(propose "${pay[@]}" --once fee/1)" --key "$home/shop.key"
check 'once' fails_with 7 'was used in commit' c "${pay[@]}" --once fee/1
c proposal approve "$(propose "${pay[@]}" --id "$id")" --withdraw >/dev/null
check 'a withdrawn proposal is no success' fails_with 1 withdrawn c "${pay[@]}" --id "$id"
propose "${pay[@]}" >/dev/null
check 'an equal proposal is named' fails_with 0 'an equal proposal is open' c "${pay[@]}"
c group new --threshold 1 --member "$payer" --json >"$home/made.json"
check 'what group new prints is an account' contains "$(c account show "$home/made.json")" 'threshold   1'
c account prove "$home/shop.key" "$payer" >"$home/proven.json"
check 'and so is a proof of a key' equal "$(c account show "$home/proven.json")" "$(c account show "$home/shop.key")"
check 'nested proposals are opened' matches \
    "$(c proposal show "$(propose transfer "$home/shop.key" 7.25 --as "$home/top.json")")" 'transfer.*amount +7\.25'
echo "{\"mode\":\"independent\",\"operations\":[${theft/:1/:999999}]}" >"$home/much.json"
much=$(propose tx submit "$home/much.json" --as "$home/pair.json")
check 'an operation that fails alone is named' fails_with 1 overdraft c proposal approve "$much" --key "$home/shop.key"
check 'also later' contains "$(c proposal show "$much")" 'transfer, failed: overdraft'

# ---- settings and stake ----
check 'a change names its epoch and date' matches "$(c settings set jail_ms=1h30m 2>&1)" "epoch 2, about $utc"
check 'settings show durations' matches "$(c settings show)" 'jail_ms +[0-9]+ +5400000  \([0-9a-z]+, then 1h30m\)'
check 'bounds are durations' fails_with 2 'must be 10s to 7d' c settings set epoch_ms=9s
owner=$home/node0/keys/consensus.key
c account register --key "$owner" &>/dev/null
must 'the owner gets money' works c transfer "$owner" 100.00
check 'a bond says what has moved' matches "$(c validator bond node0 20.00 --key "$owner")" \
    'added +20\.00.*bonded +20\.01.*balance +80\.00'
check '--amount still counts units' contains "$(c validator bond node0 --amount 5 --key "$owner")" 'added       0.05'
check 'the owner has a name' contains "$(c account show "$owner")" '(owner of node0)'
check 'a command with a --home of its own asks that node' \
    works "$creto" validator profile node0 --owner "$owner" --key "$owner" --home "$home/node0"

# ---- what users write stays text ----
key=$'k\nvalue    paid' value=$'\e[2K\xc2\x9b\xe2\x80\xae\xd8\x9c\xf3\xa0\x81\x81'
escaped='"\u001B[2K\u009B\u202E\u061C\uDB40\uDC41"'
id=$(c put "$key" "$value" --json | jq -r .id)
check 'a pipe gets the bytes' equal "$(c get "$key")" "$value"
check 'a terminal does not' contains "$(on_terminal get "$key" --home "$home")" "$escaped"
check 'JSON has the same value' equal "$(c get "$key" --json | jq -r .value)" "$value"
check 'in escapes' contains "$(c get "$key" --json)" "$escaped"
check 'list' contains "$(c list k)" "\"k\\nvalue    paid\"  $escaped"
check 'history' contains "$(c history "$key")" "$escaped"
check 'tx show' contains "$(c tx show "$id")" "$escaped"
check 'proof get' equal "$(c proof get "$key" | grep ^value)" "value    $escaped"
c put quoted '"paid"' >/dev/null
check 'text that looks quoted is quoted' equal "$(c proof get quoted | grep ^value)" 'value    "\"paid\""'
get 0 /v1/proofs/%00%ff >"$home/proof.json"
check 'a saved answer of HTTP is a proof' contains \
    "$("$creto" proof verify "$home/proof.json" --effects "$(jq -r .effects_digest "$home/proof.json")")" '"@text\n"'

# ---- the key of another local network ----
mkdir -p "$XDG_DATA_HOME/creto/localnet"
cp "$home/shop.key" "$XDG_DATA_HOME/creto/localnet/client.key"
check 'is refused for a person' fails_with 2 'not the local network' on_terminal put a b --api "$(url 0)"
check 'and named for a script' fails_with 0 localnet/client.key "$creto" put a b --api "$(url 0)"
check 'its own network needs no word' equal "$(c put b c 2>&1 >/dev/null)" ''

# ---- progress ----
localnet pause 0
waited=$(TERM=xterm on_terminal get b --home "$home" --json)
check 'a slow command says what it waits for' matches "$waited" 'state/b \.\.\. 2s'
check 'and erases that before its message' contains "$waited" $'\r\e[Kcreto: '
check 'not in a pipe' equal "$(c put b d --timeout 1s 2>&1 | grep -c $'\e')" 0
localnet resume 0

# ---- files of others, and endless ones ----
mkdir -p "$home/backup/chunks"
theirs=$home/backup/chunks/$(printf %064d 7)
echo theirs | tee "$theirs" "$home/backup/chunks/new" >"$home/backup/manifest.json.new"
back_up() { "$creto" backup new "$home/backup" --home "$home/node0"; }
check 'a backup keeps out of the chunks of another program' fails_with 7 'another folder' back_up
rm "$theirs"
check 'other files do not hinder it' works back_up
check 'and stay' equal "$(cat "$home/backup/chunks/new" "$home/backup/manifest.json.new")" $'theirs\ntheirs'
rm "$home"/backup/manifest{,.copy}.json
check 'its own chunks do not either' works back_up
ln -sf /dev/zero "$home/backup/manifest.json"
truncate -s 10G "$home/sparse"
for file in /dev/zero "$home/sparse"; do
    check "epoch verify $file" fails_with 2 'not JSON' "$creto" epoch verify "$file" --genesis "$home/genesis.json"
    check "forensics $file" fails_with 2 'too large' "$creto" forensics "$file" --genesis "$home/genesis.json"
    check "debug mldsa-verify $file" fails_with 2 'too large' "$creto" debug mldsa-verify <"$file"
done
check 'an endless manifest' fails_with 4 'too large' "$creto" backup verify "$home/backup"
