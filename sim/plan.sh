#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# A plan written and executed again is the same run; a file that is no plan is refused with its line;
# a run that must fail fails, and shrinks to just the two faults that made it fail.
set -eu
sim=$CRETO_BIN_DIR/creto-sim
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
plan=$dir/repro.plan
die() { echo "$*" >&2; exit 1; }
trace() { "$sim" "$@" --json 2>/dev/null | sed -n 's/.*"trace":"\([0-9a-f]*\)".*/\1/p'; }

passed=0
for options in '--seed 0x100' '--seed 7 --nodes 7' '--seed 3 --scenario storm' \
    '--seed 4 --scenario calm --seconds 3' '--seed 5 --scenario absent --seconds 3' \
    '--seed 6 --scenario counter --seconds 3' '--seed 7 --scenario programs --seconds 3' \
    '--seed 8 --scenario contracts --seconds 3'; do
    # shellcheck disable=SC2086 # options are words
    "$sim" $options --write-plan "$plan"
    # shellcheck disable=SC2086
    first=$(trace $options) second=$(trace --replay "$plan")
    [ -n "$first" ] && [ "$first" = "$second" ] || die "$options: another run from its own plan"
    passed=$((passed + 1))
done

# The newest protocol is that of most seeds. Each older one, and each change, has some.
newest=$("$sim" --help | sed -n 's/.*by the seed: mostly \([0-9]*\),.*/\1/p')
for seed in $(seq 200); do
    "$sim" --seed "$seed" --write-plan "$plan"
    awk '$1 == "protocol" { p = $2 } $1 == "signal_ms" { c = "+" } END { print p c }' "$plan"
done >"$dir/protocols"
[ "$(grep -cx "$newest" "$dir/protocols")" -gt 130 ] || die "few seeds have protocol $newest"
for older in 1003 $(seq $((newest - 1))); do
    grep -qx "$older" "$dir/protocols" || die "no seed keeps protocol $older"
    grep -qx "$older+" "$dir/protocols" || die "no seed changes from protocol $older"
done
"$sim" --protocol 1003 --write-plan "$plan"
grep -qx 'protocol 1003' "$plan" && ! grep -q signal_ms "$plan" || die '--protocol is ignored'
passed=$((passed + 3))

"$sim" --seed 0x100 --write-plan "$plan"
sed -E '/^(fast|protocol|signal_ms|absent|counters|calls) /d' "$plan" >"$dir/good" # lines that a plan may leave out
refused() { # refused LINE SED-EXPRESSION
    sed "$2" "$dir/good" >"$plan"
    if "$sim" --replay "$plan" >"$dir/out" 2>&1; then die "a bad plan ran: sed $2"; fi
    grep -q "^$plan:$1: " "$dir/out" || die "sed $2: not refused in line $1: $(cat "$dir/out")"
    passed=$((passed + 1))
}
refused 1 '1s/.*/creto-plan 2/'
refused 1 '1d'
refused 2 's/^seed.*/seed -1/'
refused 3 's/^scenario.*/scenario nonsense/'
refused 4 's/^nodes.*/nodes 40/'
refused 4 's/^nodes.*/nodes 4 4/'
refused 5 's/^ms.*/nodes 4/'
refused 6 '6s/.*/colour red/'
refused 21 '6d'
refused 22 '22s/.*/fault 1 crash 5 5 0 0x1 0/; 23,$d'
refused 22 '22s/.*/fault 1 crash 5 9 9 0x1 0/; 23,$d'
refused 22 '22s/.*/fault 1 crash 5 9 0 0xf 0/; 23,$d'
refused 22 '22s/.*/fault 1 fire 5 9 0 0x1 0/; 23,$d'
refused 22 '22s/.*/fault 1 crash 5 99999999999 0 0x1 0/; 23,$d'
refused 23 '22,$s/.*/fault 1 crash 5 9 0 0x1 0/'
refused 21 '22,$d; s/^joiner.*/joiner 1/'
refused 22 '22s/.*/protocol 99/; 23,$d'
refused 22 '22s/.*/calls 1/; 23,$d'
refused 23 "22s/.*/protocol $newest\nsignal_ms 1/; 23,\$d; s/^epoch_rounds.*/epoch_rounds 8/"
refused 22 '22s/.*/counters 65/; 23,$d'
refused 15 '16,$d; s/^round_window.*/round_window 33/'
wrong() { # wrong OPTION...: exit code 2, and a line
    code=0
    "$sim" "$@" >"$dir/out" 2>&1 || code=$?
    [ $code = 2 ] || die "$*: exit code $code"
    [ "$(wc -l <"$dir/out")" = 1 ] || die "$*: $(cat "$dir/out")"
    passed=$((passed + 1))
}
wrong --seed -1
wrong --scenario rain
wrong --nodes 3
wrong --protocol 99
wrong --scenario contracts --protocol 2
wrong --skip 3,x
wrong --skip 999
wrong --record 9:"$dir/never"
wrong --crash-points rain
wrong --canary rain
wrong --replay "$dir/good" --nodes 7
wrong rain
head -c 300 /dev/zero | tr '\0' x >>"$dir/good"
if "$sim" --replay "$dir/good" 2>/dev/null; then die 'an endless line was read'; fi

# What a plan expects must come about: of a fork one half notices, not all.
plans=$(dirname "$0")/plans
"$sim" --replay "$plans/fork.plan" >/dev/null || die 'no fork, or nobody has noticed it'
sed 's/^expect.*/expect halt/' "$plans/fork.plan" >"$plan"
if "$sim" --replay "$plan" 2>"$dir/out" >&2; then die 'all have halted'; fi
grep -q 'EXPECTED all to halt' "$dir/out" || die "expected another failure: $(cat "$dir/out")"
sed 's/^expect.*/expect fork/' "$plans/halt.plan" >"$plan"
if "$sim" --replay "$plan" 2>"$dir/out" >&2; then die 'there was a fork'; fi
grep -q 'EXPECTED a fork' "$dir/out" || die "expected another failure: $(cat "$dir/out")"
sed 's/^expect.*/expect rain/' "$plans/halt.plan" >"$plan"
if "$sim" --replay "$plan" 2>/dev/null >&2; then die 'an unknown expectation was read'; fi
# The rules of the draft give votes to nodes that are down, and the check notices.
sed 's/^protocol.*/protocol 1003/' "$plans/absent.plan" >"$plan"
if "$sim" --replay "$plan" 2>"$dir/out" >&2; then die 'the draft goes on without the absent nodes'; fi
grep -q 'STOPPED' "$dir/out" || die "expected another failure: $(cat "$dir/out")"

# The canary: some seed has both faults at once.
if "$sim" --seed 1 --count 30 --nodes 7 --canary partition,crash --shrink "$plan" 2>"$dir/out"; then
    die 'the canary lives'
fi
grep -q '^seed .*CANARY' "$dir/out" || die "no canary: $(cat "$dir/out")"
[ "$(grep -c '^fault ' "$plan")" = 2 ] || die "not two faults: $(cat "$plan")"
grep -q '^nodes 4$' "$plan" && grep -q '^txs_count 0$' "$plan" || die "not small: $(cat "$plan")"
if "$sim" --replay "$plan" --canary partition,crash 2>/dev/null >&2; then die 'the small plan holds'; fi
"$sim" --replay "$plan" >/dev/null || die 'without the canary the small plan fails'
echo "$((passed + 10)) passed, 0 failed"
