# SPDX-License-Identifier: Apache-2.0
# The network of the guides' examples, founded by the commands of docs/guides/network.md, with all four organisations
# on localhost. tests/e2e/manual.sh sources this file, and then the guide's script. That script calls `found`, prepares
# what the guide says that its reader needs, and may define `before` and `after`.
#
# The reader belongs to bank1: the current folder has its owner.key, and its node is the own node of the context.
# Commands for a server run on the one that `use_server` has chosen.

url_of() { echo "https://localhost:$((api_port + 10 + $1))"; }
addresses_of() {
    echo "--url $(url_of "$1") --address 127.0.0.1:$((p2p_port + $1)) --api-listen 127.0.0.1:$((api_port + $1))"
}
use_server() { # use_server NUMBER
    server=$HOME/bank$1
    placeholders[/var/lib/creto]=$server
}
placeholders[/backup/]=$HOME/backup/
placeholders[' https://bank1.example:7443/']=" $(url_of 1)/"
mkdir "$HOME/backup"

sudo() { if [ "$1" = -u ]; then HOME=$server "${@:3}"; else "$@"; fi; }
journalctl() { tail "$server.log"; }
systemctl() {
    case $1 in
        stop) kill "$(<"$server.pid")" && wait "$(<"$server.pid")" ;;
        start | enable)
            creto start --home "$server" &>>"$server.log" &
            echo $! >"$server.pid"
            ;;
        restart) systemctl stop && systemctl start ;;
    esac
}
on() { # on NUMBER COMMAND...: at that server
    local server=$HOME/bank$1
    "${@:2}"
}
eventually() { until "$@" &>/dev/null; do sleep 0.1; done; }
is_ready() { creto status --home "$server"; }

key_of() { if [ "$1" = 1 ]; then echo owner.key; else echo "bank$1.key"; fi; }
create_node() { # create_node NUMBER
    creto key new "$(key_of "$1")" --json >"owner$1.json" &&
        creto init --home "$HOME/bank$1" --name "bank$1" --owner "owner$1.json" $(addresses_of "$1") &&
        cp "$HOME/bank$1/validator.json" "bank$1.json"
}
read_fingerprint() { placeholders[FINGERPRINT]=$(creto context show network.json --json | jq -r .fingerprint); }
create_token() { creto token new desk --right write --home "$HOME/bank$1" --out "$2"; } # create_token NUMBER FILE

short_epochs=(--epoch-rounds 8 --set idle_delay_us=100ms)
found() { # found [OPTION...]: of `creto genesis new`
    local n
    for n in 1 2 3 4; do create_node $n || return; done
    cp owner1.json owner.json
    creto genesis new genesis.json --chain trade-1 --set token_decimals=2 --account bank1.json=1000.00 --profile lan \
        --validator=bank{1..4}.json "$@" && read_fingerprint && create_token 1 desk.tokens || return
    for n in 1 2 3 4; do
        HOME=$HOME/bank$n creto join network.json --fingerprint "${placeholders[FINGERPRINT]}" --home "$PWD/../bank$n" &&
            on $n systemctl start || return
    done
    for n in 1 2 3 4; do on $n eventually is_ready; done
    use_server 1
    creto context add trade-1 network.json --own bank1 --token-file desk.tokens && creto context update network.json
}

# ---- what other people do ----
register() { # register NAME...
    local name
    for name; do creto key new "$name.key" --json >"$name.json" && creto account register --key "$name.key" || return; done
}
open_proposals() { creto proposal list | cut -d ' ' -f 1; }
approve_all() { # the proposals of the validators, by as many other members as it takes
    local n proposal
    for n in 3 4; do
        for proposal in $(open_proposals); do creto proposal approve "$proposal" --key "bank$n.key" || return; done
    done
}
approve_as_bank2() { placeholders['--key owner.key']='--key bank2.key'; }
sign_as_reader() { unset 'placeholders[--key owner.key]'; }
reserve() { creto prefix set "$@" --key owner.key && approve_all; } # reserve PREFIX ACCOUNT

current_epoch() { creto validator list | grep -oP '^epoch \K\d+'; }
await_epochs() { eventually creto epoch show $(($(current_epoch) + $1)); } # until the last one has its certificate

# ---- the libraries ----
use_libraries() {
    ln -s "$CRETO_ROOT/build/packages/node_modules" .
    python3() { "$PYTHON" "$@"; }
    creto-mirror() { "$PYTHON" -m creto.mirror "$@"; }
}
program() { awk -v fence="\`\`\`$1" '/^```/ {inside = $0 == fence; next} inside' "$page"; } # program LANGUAGE
