#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# creto-verify.exe under wine: it takes the names and streams of Windows, and agrees with all other verifiers.
# Arguments go to tests/interop/verifiers.sh.
. "$(dirname "$0")/../e2e/lib.sh"
. "${CRETO_ROOT:?}/tests/ops/wine.bash"
cd "$home" || exit
must 'the program is built' works "$CRETO_ROOT/tools/windows" 'My Programs'
export exe="$home/My Programs/creto-verify.exe"
headers=$(x86_64-w64-mingw32-objdump -p "$exe")
check 'it needs only libraries of Windows' equal "$(sed -n 's/.*DLL Name: //p' <<<"$headers" | sort | xargs)" \
    'ADVAPI32.dll KERNEL32.dll msvcrt.dll'
check 'its stack has 8 MiB' grep -q 'SizeOfStackReserve.*0800000$' <<<"$headers"
must 'wine starts' start_wine

verify() { wine "$exe" --trust trust.json "$@"; }
is_as_on_linux() { # is_as_on_linux CODE ARGUMENT...: both get the file `input`
    verify "${@:2}" <input >windows.out 2>windows.err
    equal $? "$1" || { cat windows.err; return 1; }
    "$creto-verify" --trust trust.json "${@:2}" <input >linux.out 2>linux.err
    diff linux.out windows.out && diff linux.err windows.err
}

# ---- receipts of a real node ----
value='Zürich 東京 😀 "5 €"'
at() { works "$creto" "$@" --home "$home"; }
must 'a node comes up' up 1
must 'it gives a trust file' at trust new
must 'a network file' works "$creto" context new --out 'сеть.json' --node "node0=$(url 0)"
must 'a receipt' at put invoice "$value" --receipt paid --dated
jq -n '[range(20) | {op: "put", key: "k\(.)", value: ("\r\n\u001a" * 1000)}]' >large.json
must 'and one with a second file' at tx submit large.json --receipt large
localnet down

cp paid input
check 'the text is as on Linux' is_as_on_linux 0 paid --also paid.date
check 'in UTF-8' grep -q 'Zürich 東京 😀' windows.out
check 'also on a console' contains "$(SHELL=$BASH script -qec 'wine "$exe" paid --trust trust.json' /dev/null)" Zürich
check 'an expected value may have any character' is_as_on_linux 0 paid --expect key=invoice --expect "value=$value"
check 'a similar character is another one' is_as_on_linux 1 paid --expect key=invoice --expect "value=${value/ü/u}"
check 'the clock is right' is_as_on_linux 0 paid --expect age=3000
check 'the version is the same' equal "$(wine "$exe" --version)" "$("$creto-verify" --version)"
mkdir 'Prüfung 2027'
cp paid 'Prüfung 2027/領収書 😀 (1).txt'
check 'a path may have blanks and any character' works verify "Z:${home//\//\\}"'\Prüfung 2027\領収書 😀 (1).txt'
CRETO_CONTEXT='.\сеть.json' check 'also in a variable' works wine "$exe" paid
check 'a missing file is named' is_as_on_linux 2 'нет.txt' --json
check 'and so is a folder' is_as_on_linux 2 'Prüfung 2027'
check 'wildcards are not expanded' fails_with 2 'without wildcards' verify 'pai?'
sed 's/$/\r/' paid | iconv -t UTF-16 >input
check 'standard input may be UTF-16' is_as_on_linux 0 -
check 'a file is read as bytes' is_as_on_linux 0 large --transaction large.tx
cp large.tx input
check 'and so is standard input' is_as_on_linux 0 large --transaction -
check 'a full disk is an error' fails_with 2 'standard output' eval 'verify paid >/dev/full'
printf '[%.0s' {1..5000} >deep.json
check 'deep JSON does not overflow the stack' fails_with 2 depth wine "$exe" paid --trust deep.json
check '--open is refused' fails_with 2 'cannot open sealed values' verify paid --open secret
check 'an unknown option, too' fails_with 2 'see --help' verify paid --expected key=a

printf '%s\n' '#!/usr/bin/env bash' 'wine "$exe" "$@"' >run-exe
chmod +x run-exe
check 'it agrees with the others' "$CRETO_ROOT/tests/interop/verifiers.sh" --windows "$home/run-exe" --seeds 200 "$@"
