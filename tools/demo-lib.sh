# SPDX-License-Identifier: Apache-2.0
# demo-lib.sh: how the demos of contracts and bridges show and check their steps.
if [ -t 1 ]; then bold=$'\e[1m' plain=$'\e[0m'; else bold='' plain=''; fi
say() { printf '\n%s%s%s\n' "$bold" "$*" "$plain"; }
shorten() { sed -E 's/([0-9a-f]{8})[0-9a-f]{56}/\1.../g'; }
run() { # run COMMAND TEXT: prints it and its output, which must have the text
    printf '  $ %s\n' "$1" | shorten
    eval "$1" >output 2>&1 || true
    sed '/^next:/,$d; s/^/    /' output | shorten
    grep -qF -- "$2" output || { printf 'demo: the output should have: %s\n' "$2" >&2; exit 1; }
}
