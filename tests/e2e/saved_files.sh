#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: a file that an editor or Windows has saved in its own way gives the same result as the original, or a
# message that names the cause.
# Method: each kind of file that `creto` reads, in each form; the results are compared with those of the originals.
. "$(dirname "$0")/lib.sh"
must 'a node comes up' up 1
mkdir "$home/files" && cd "$home/files" || exit 1
"$creto" init --home a --name a --address a.example:7000 >/dev/null
"$creto" keys new client.key >/dev/null
"$creto" keys show client.key --json >client.json
cp a/validator.json a.json

save() { # save FORM < TEXT > FILE
    case $1 in
        bom) printf '\xef\xbb\xbf' && cat ;;
        utf-16) printf '\xff\xfe' && iconv -f utf-8 -t UTF-16LE ;;
        utf-16be) iconv -f utf-8 -t UTF-16BE ;; # without a byte order mark
        crlf) sed 's/$/\r/' ;;
        cr) tr '\n' '\r' ;;
        no-break) sed 's/": /":\xc2\xa0/g; s/^ /\xc2\xa0/; s/ = /\xc2\xa0=\xc2\xa0/; s/   #/\xc2\xa0#/' ;;
    esac
}
config='[api]
listen = "127.0.0.1:7099"   # for the gateway
[storage]
path = /srv/creto
'
genesis() { # genesis VALIDATOR ACCOUNT: the id of what they make
    rm -f new.json
    "$creto" genesis new new.json --chain t --timestamp-ms 1 --validator "$1" --account "$2=5" --operator "$2" --json |
        jq -r .id
}
same=$(genesis a.json client.json)
check 'the originals make a genesis' equal "${#same}" 64
check 'which has the expected id' works "$creto" genesis id new.json --expect "$same"
check 'as no other has' fails_with 4 "not $same" "$creto" genesis id "$home/genesis.json" --expect "$same"
for form in bom utf-16 utf-16be crlf cr no-break; do
    printf '{"op": "put",\n "key": "%s",\n "value": "two words"}\n' $form | save $form >tx
    check "operations, $form" equal "$("$creto" tx submit tx --key "$home/client.key" --api "$(url 0)" --json |
        jq -r .result)" ok
    check "their value, $form" equal "$("$creto" get $form --api "$(url 0)")" 'two words'
    save $form <a.json >b.json
    save $form <client.json >c.json
    check "validator.json and a public key, $form" equal "$(genesis b.json c.json)" "$same"
    save $form <client.key >d.key
    chmod 600 d.key
    check "a secret key, $form" equal "$("$creto" keys show d.key --json)" "$(cat client.json)"
    mkdir -p h
    save $form <<<"$config" >h/creto.conf
    check "creto.conf, $form" equal "$("$creto" config show --home h --json |
        jq -r '[."api.listen".value, ."storage.path".value] | join(" ")')" '127.0.0.1:7099 /srv/creto'
    save $form <"$home/genesis.json" >g.json
    cmp -s g.json "$home/genesis.json" && continue # there is no such space in it
    out=$("$creto" genesis id g.json 2>&1)
    check "a genesis is refused, $form" equal $? 2
    check "and the message names the cause, $form" contains "$out" 'changed its encoding or line ends'
done

refused() { # refused TEXT COMMAND...
    local out text=$1
    shift
    out=$("$@" 2>&1)
    equal $? 2 && contains "$out" "$text"
}
submit() { "$creto" tx submit "$1" --key "$home/client.key" --api "$(url 0)"; }
printf '{\xe2\x80\x9cop\xe2\x80\x9d: 1}' >quotes
check 'typographic quotation marks are named' refused 'must be plain ones' submit quotes
printf '{"op":"put","key":"a","value":"x", }' >comma
check 'a comma too many is named' refused 'remove the comma' submit comma
printf '# paid\n{"op":"put","key":"a","value":"x"}' >comment
check 'a comment is named' refused 'JSON has no comments' submit comment
printf '{"op":"put","key":"\xe4","value":"x"}' >latin
check 'another encoding is named' refused 'save the file as UTF-8' submit latin
check 'an endless input is refused' refused 'at most 4 MiB' submit - < <(yes)
: >empty
check 'an empty file is named' refused 'is empty' submit empty
check 'an empty file is no secret key' refused 'is empty' genesis a.json empty
sed 's/"stake": 1/"stake": "1"/' a.json >text.json
check 'a number that became text is named' refused 'stake is text, not a whole number' genesis text.json client.json
