#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: the transcripts of the manual are true. manual.sh PAGE... tries only these pages, and manual.sh --libraries
# those that need the libraries for JavaScript and Python, from build/packages.
# Method: the `console` blocks of a page are typed into one shell with an empty HOME. A guide with a script in
# tests/manual/guides runs on the network of tests/manual/network.bash. Other pages run in a built clone.
# - A command begins with "$ " and goes on with "> ". It must succeed, unless the next one is `echo $?`.
# - Its output must be the lines below it, but for blanks and what `steady` replaces. "..." stands for any lines, or for
#   any text within a line.
# - Eight hexadecimal digits and "..." stand for an id: the same one on the whole page, also in later commands.
. "$(dirname "$0")/lib.sh"
cd "${CRETO_ROOT:?set it to the folder of the sources}" || exit 1
unset XDG_DATA_HOME CRETO_CONTEXT CRETO_API CRETO_KEY CRETO_TRUST CRETO_NODE_HOME MAKEFLAGS MAKELEVEL
export PATH=$PWD/.deps/rust/bin:$PATH RUSTUP_HOME=${RUSTUP_HOME:-$HOME/.rustup} # for the contracts

steady() { # takes out what differs from run to run: times, numbers of commits and rounds, process ids
    sed -E 's/[0-9-]{10}T[0-9:]{8}Z/TIME/g; s/(latency=|ready in |after )[0-9][0-9.hms]*/\1N/
        s/\b(commit|epoch|version|pos|position|p50|p99)([ =]+)[0-9.]+/\1\2N/g; s/[0-9.]+ (ms|rounds)\b/N \1/g
        s/^ +[0-9]+ (.* TIME)$/N \1/; s/(running +yes +)[0-9]+$/\1N/; s/ +/ /g; s/^ //; s/ $//'
}
own_ports() { # the reader's local network may be running
    sed -E "s/:7[01]8([0-9]\b|\\$)/:${api_port%0}\1/g; s/:7[01]0([0-9]\b|\\$)/:${p2p_port%0}\1/g"
}
short_id='([0-9a-f]{8})\.\.\.'

agrees() { # agrees EXPECTED GOT: notes the ids in `ids`
    local line word pattern= groups=() i
    while IFS= read -r line; do
        if [ "$line" = ... ]; then
            pattern+=$'(.*\n)?' groups+=('')
            continue
        fi
        while [[ $line == *...* ]]; do
            word=${line%%...*} line=${line#*...}
            if [[ $word... =~ $short_id ]]; then
                groups+=("${BASH_REMATCH[1]}")
                pattern+="$(literal "${word%????????}")([0-9a-f]{64})"
            else
                pattern+=$(literal "$word")$'[^\n]*'
            fi
        done
        pattern+=$(literal "$line")$'\n'
    done < <(printf %s "$1" | own_ports | steady)
    [[ $(steady <<<"$2")${2:+$'\n'} =~ ^$pattern$ ]] || return 1
    for i in "${!groups[@]}"; do
        word=${groups[i]}
        [ -z "$word" ] || equal "${BASH_REMATCH[i + 1]}" "${ids[$word]:=${BASH_REMATCH[i + 1]}}" || return 1
    done
}
literal() { sed 's/[][\\.*^$+?(){}|]/\\&/g' <<<"$1"; }

make_clone() { # make_clone FOLDER: the real Makefile; the build only checks what it is asked for
    mkdir -p "$1/tools" "$1/build/bin"
    cp Makefile "$1/" && ln -s "$creto"{,-verify} "$1/build/bin/"
    ln -s build/bin "$1/bin" # as in the download
    printf '#!/bin/sh\n' >"$1/tools/deps"
    printf '#!/bin/sh\n[ "$*" = "release creto" ]\n' >"$1/tools/build"
    chmod +x "$1"/tools/*
}

script_of() { echo "$CRETO_ROOT/tests/manual/$(sed 's|^docs/||; s/\.md$/.bash/' <<<"$1")"; }
transcript_of() { # without the indentation of a numbered step
    awk '/^ *```/ {start = /```console$/ ? index($0, "`") : 0; next} start {print substr($0, start)}' "$1"
}

is_true() ( # is_true PAGE
    local -A ids placeholders=()
    local commands=() outputs=() line step status=0 typed ports="--api-port $api_port --p2p-port $p2p_port"
    while IFS= read -r line; do
        case $line in
            '$ '*) commands+=("${line#??}") outputs+=('') ;;
            '> '*) commands[-1]+=$'\n'${line#??} ;;
            *) outputs[-1]+=$line$'\n' ;;
        esac
    done < <(transcript_of "$1")
    [ ${#commands[@]} != 0 ] || return 1

    export HOME=$home/${1//\//-}
    page=$(realpath "$1")
    make_clone "$HOME/creto" && cd "$HOME/creto" || return 1
    [ "$1" = README.md ] || [ "$1" = docs/start.md ] || PATH=$PWD/build/bin:$PATH # these two begin without it
    trap 'kill $(jobs -p) 2>/dev/null; wait; "$creto" localnet down &>/dev/null' EXIT
    local deadline=$((SECONDS + 480))
    sleep() { [ $SECONDS -lt $deadline ] && command sleep "$@" || { echo "      no end: $typed" >&3; exit 1; }; }
    exec 3>&1

    before() { :; } # before COMMAND: what the reader or another person does meanwhile, and what the reader waits for
    after() { :; }  # checks what the page promises, and no command shows
    if [ -e "$(script_of "$1")" ]; then
        . "$CRETO_ROOT/tests/manual/network.bash"
        . "$(script_of "$1")" &>"$home/output" || { cat "$home/output"; return 1; }
    fi

    for step in "${!commands[@]}"; do
        typed=${commands[step]}
        before "$typed" &>"$home/output" || { echo "before $typed:" && cat "$home/output"; return 1; }
        typed=$(own_ports <<<"$typed" | sed "s/localnet up/& $ports/; s/^make localnet/& ARGS='$ports'/")
        for line in "${!ids[@]}"; do typed=${typed//$line.../${ids[$line]}}; done
        for line in "${!placeholders[@]}"; do typed=${typed//"$line"/"${placeholders[$line]}"}; done
        [[ $typed != *--api\ * ]] || sleep 0.25 # a reader is slower than the delay between two nodes
        eval "(exit $status); $typed" &>"$home/output" </dev/null
        status=$?
        if ! agrees "${outputs[step]}" "$(<"$home/output")" ||
            { [ $status != 0 ] && [ "${commands[step + 1]:-}" != 'echo $?' ]; }; then
            printf '$ %s\n%s\n--- with exit code %d; the page says:\n%s' "$typed" "$(<"$home/output")" $status \
                "${outputs[step]}"
            return 1
        fi
    done
    after
)

pages=("$@")
if [ "${1:---libraries}" = --libraries ]; then
    pages=()
    for page in $(tools/docs --pages | xargs grep -lE '^ *```console$'); do
        needs=$(grep -sqx use_libraries "$(script_of "$page")" && echo --libraries)
        [ "$needs" != "${1:-}" ] || pages+=("$page")
    done
fi
for page in "${pages[@]}"; do check "$page is true" is_true "$page"; done
