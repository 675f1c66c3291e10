#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: the libraries work as their READMEs say; receipts, key files, events, the live page and the OpenAPI file work
# with programs that nobody here wrote.
# Method: packages.sh has installed both libraries. Four nodes run, and a proxy that lies.
. "$(dirname "$0")/../e2e/lib.sh"
js=$CRETO_ROOT/clients/js py=$CRETO_ROOT/clients/python python=$CRETO_ROOT/.deps/python/bin/python
packages=$CRETO_ROOT/build/packages
NODES=$(urls 0 1 2 3) LIAR=$(url 8) DEAD=$(url 9) PHRASE='six or more wörds'
OPENSSL=$CRETO_ROOT/.deps/python/bin/openssl
export NODES LIAR DEAD PHRASE OPENSSL PYTHONPATH=$packages/site XDG_STATE_HOME=$home
export GO111MODULE=off GOPATH=/usr/share/gocode GOCACHE=$CRETO_ROOT/build/go
at() { timeout 60 "$creto" "$@" --home "$home"; }
example() { # example FOLDER LANGUAGE N: that program of the README
    awk -v fence="\`\`\`$2" -v n="$3" '/^```/ {inside = $0 == fence && ++seen == n; next} inside' "$1/README.md" |
        sed -E "s/\b708([0-9]\b|[$])/${api_port%0}\1/g"
}
live() { works timeout 200 node "$js/test/live/$1.js"; }

cd "$home" || exit 1
ln -s "$packages/node_modules" .
umask 077
mkdir net && cd net && outer=$home home=$PWD || exit 1
also_ended() { home=$outer; }
must 'four nodes come up' up 4
must 'with a trust file and a receipt' eval 'works at trust new && works at put first one --receipt first.r'
run_js() { example "$js" js "$1" >example.mjs && timeout 100 node example.mjs; }
run_python() { example "$py" python "$1" | timeout 100 "$python"; }
check 'the README for JavaScript' contains "$(run_js 1)" 'final signed by'
check 'the README for Python' contains "$(run_python 1)" 'final signed by'
for ((n = 2; n <= $(grep -cx '```js' "$js/README.md"); n++)); do check "JavaScript: program $n" works run_js $n; done
for ((n = 2; n <= $(grep -cx '```python' "$py/README.md"); n++)); do
    check "Python: program $n" works run_python $n
done

node "$js/test/live/liar.js" &
started+=($!)
must 'a liar comes up' wait_until 20 alive 8
echo "$PHRASE" >phrase
cp client.key creto.locked && works "$creto" key encrypt creto.locked --passphrase-file phrase
"$OPENSSL" pkey -in client.key -out openssl.plain
"$OPENSSL" pkey -in client.key -out openssl.locked -aes256 -passout file:phrase
check 'the library for JavaScript' live client
check 'the library for Python' works timeout 200 "$python" "$py/tests/live.py"
for file in creto.locked {openssl,js,python}.{plain,locked}; do
    check "OpenSSL reads $file" cmp openssl.plain <("$OPENSSL" pkey -in "$file" -passin file:phrase)
    check 'and the command' works at put first "$file" --key "$file" --passphrase-file phrase
done
check 'the liar makes no command pay twice' works at put lied about --receipt lied.r --trust trust.json \
    --api "$LIAR,$NODES"
check 'and hides no event' contains "$(at watch --prefix lied --after 0 --limit 1 --api "$LIAR,$NODES")" about

check 'the views and lists of the live page' live explore
check 'the live page' live page
check 'the OpenAPI file' live openapi
check 'streams of events' live events
"$CRETO_ROOT/.deps/curl/run" -sN --http3-only --insecure \
    "https://127.0.0.1:$api_port/v1/events?after=0&prefix=stream/" >stream &
started+=($!)
works at put stream/late one
check 'also over HTTP/3' wait_until 20 eval '[ "$(grep -c ^data: stream)" = 401 ]'

source=$CRETO_ROOT/tests/interop/tlog.go
must 'Go: format, lint, build' eval 'equal "$(gofmt -d "$source")" "" && go vet "$source" && go build "$source"'
"$creto" trust policy >policy && works at put last one --receipt last.r
check 'Go and OpenSSL check receipts, growth and tiles' equal "$(./tlog "$(url 0)" policy first.r last.r)" \
    '4 signatures, 4 signatures, 4 signatures, one log'
check 'and refuse another size' fails_with 2 signature ./tlog "$(url 0)" policy <(sed 's/^1$/2/' first.r)

localnet down
home=$PWD/rotated idle_ms=30
mkdir "$home" && cd "$home" || exit 1
must 'a network with short epochs' eval 'up 4 --epoch-rounds 20 && works at trust new'
for n in 0 1; do works "$creto" validator rotate --home node$n --key node$n/keys/consensus.key --register; done
has_rotated() {
    rm -f new.json && at trust new --out new.json &>/dev/null && [ "$(jq '.keys | length' new.json)" = 6 ]
}
must 'in which two validators get new keys' wait_until 60 has_rotated
check 'JavaScript follows them' live trust
check 'and Python' works timeout 200 "$python" "$py/tests/live_trust.py"

localnet down
home=$PWD/five
mkdir "$home" && cd "$home" || exit 1
must 'a network that can lose a validator' eval 'up 5 --epoch-rounds 20 && works at trust new'
check 'JavaScript with a context' live context
