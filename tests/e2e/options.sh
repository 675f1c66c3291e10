#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: each condition counts, and an option without effect gets a warning but keeps its exit code.
# Method: one validator. src/cli/commands_test.c tries the rows of all tables; these are the effects.
. "$(dirname "$0")/lib.sh"
cd "$home" || exit 1
export XDG_DATA_HOME=$home/data CRETO_API=$(url 0) CRETO_KEY=$home/client.key
PATH=$CRETO_BIN_DIR:$PATH
unused() { fails_with 0 "warning: $1 has no effect" "${@:2}"; } # unused OPTION COMMAND...
no_warning() {
    "$@" >/dev/null 2>messages && equal "$(grep -e 'warning: --' messages)" ''
}

idle_ms=30
must 'a node comes up' up 1 --epoch-rounds 20
must 'with a trust file' works creto trust new --genesis genesis.json
version=$(creto put k old --json | jq .commit_index)

# ---- conditions ----
check 'a false first value' fails_with 7 'nothing was done' creto put k new --if-value other --if-value old
check 'a false last value' fails_with 7 'nothing was done' creto delete k --if-value old --if-value other
check 'a false first version' fails_with 7 'nothing was done' \
    creto put k new --if-version $((version + 1)) --if-version "$version"
check 'a version is a number' fails_with 2 if-version creto put k new --if-version x --if-version "$version"
check 'an empty condition' fails_with 2 'wants a value' creto put k new --if-value '' --if-value old
check 'a file that is missing' fails_with 3 'cannot read' creto put k new --if-value @missing --if-value old
check 'a delete of the record of --once' fails_with 2 'record of --once' creto delete k --once a --once k
check 'also in another spelling, and if it is absent' fails_with 2 'record of --once' creto delete 61 --hex --once a
check 'they have changed nothing' equal "$(creto get k)" old
printf old >value
check 'true conditions' no_warning creto put k new --if-value old --if-value @value --once a --once b
check 'the first key of --once is used up' fails_with 7 'history a' creto put k newer --once a --once c
check 'and the second' fails_with 7 'history b' creto put k newer --once c --once b
works creto proof get k --out proof.json
check 'two digests' fails_with 2 'different values' \
    creto proof verify proof.json --effects "$(printf %064d 0)" --effects "$(jq -r .effects_digest proof.json)"
must 'epoch 3 is certified' wait_until 30 eval 'creto epoch show 3 --json >epoch.json 2>/dev/null'
trust_after() { # trust_after NUMBER:ORIGIN: and then the true epoch 3
    creto trust new --genesis genesis.json --out later.json --trusted "$1" --trusted "3:$(jq -r .origin epoch.json)"
}
check 'a false epoch before a true one' fails_with 4 'another history' trust_after "2:$(printf %064d 1)"
check 'two true epochs' no_warning trust_after "2:$(creto epoch show 2 --json | jq -r .origin)"
check 'a false origin after the true one' fails_with 2 'must ascend' creto trust new --genesis genesis.json \
    --out never.json --trusted "3:$(jq -r .origin epoch.json)" --trusted "3:$(printf %064d 1)"

# ---- other options ----
check 'the last value counts' fails_with 0 '--key is given more than once' creto put k v --key none --key client.key
check 'a trust file without a receipt' unused --trust creto list k --trust trust.json
check 'but with one' no_warning creto put k v --trust trust.json --receipt k.r
check 'or where the command makes one' no_warning creto file add value file --trust trust.json
check 'no independent operations' unused --strict creto put k v --strict
check 'a folder beside nodes' unused --home creto get k --api "$CRETO_API" --home .
check 'unless it supplies the key' no_warning env -u CRETO_KEY creto put k v --api "$CRETO_API" --home .
check 'authorities without TLS' unused --ca-file creto get k --ca-file /etc/ssl/certs/ca-certificates.crt
check 'a passphrase for a plain key' unused --passphrase-file creto key show client.key --passphrase-file value
check 'but not for a new one' no_warning creto key new locked.key --passphrase-file value
check 'the first run of a follower' no_warning creto watch --after 0.0 --position place --limit 1
check 'its second run' unused --after creto watch --after 0.0 --position place --limit 1
creto list k --json >rows.json
check 'an encoding for JSON' unused --encoding creto import rows.json --encoding windows-1252
check 'a key of the configuration twice' fails_with 0 'log.level is given more than once' \
    creto config show --home node0 --set log.level=warn --set log.level=info

# ---- creto-verify ----
check 'an expectation twice' fails_with 2 'given twice' \
    creto-verify k.r --trust trust.json --expect key=x --expect key=k
check 'a trust file twice' fails_with 0 '--trust is given more than once' \
    creto-verify k.r --trust none --trust trust.json
works creto proof get k --receipt state.r
check 'a transaction that no receipt needs' unused --transaction \
    creto-verify state.r --also state.r.put --trust trust.json --transaction value
