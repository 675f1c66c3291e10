# SPDX-License-Identifier: Apache-2.0
# lib.sh: what the end-to-end tests share. Sourced first; it makes a folder of its own, ends every
# process that was started, and prints "N passed, N failed" last. Each test has its own ports.
# E2E_HTTP3=1 sends the requests of curl to nodes over HTTP/3 (tools/deps --check).
# E2E_ANSWERS=FOLDER keeps what `get` fetches, to be compared with docs/openapi.json.
# E2E_PROTOCOL=1 gives a local network that protocol instead of the default.
# A script that sets `namespaces` first, to options of unshare, runs in such namespaces if the system allows it.
set -uo pipefail

enter_namespaces() { # enter_namespaces ARGUMENT...: starts the script again, in which a normal user is then root
    local unshare=(unshare --mount $namespaces)
    [ $EUID = 0 ] || unshare+=(--map-root-user)
    "${unshare[@]}" mount --no-mtab -t tmpfs none /tmp 2>/dev/null || return
    E2E_IN_NAMESPACES=1 exec "${unshare[@]}" bash "$0" "$@"
}
in_namespaces() { [ -n "${E2E_IN_NAMESPACES:-}" ]; }
[ -z "${namespaces:-}" ] || in_namespaces || enter_namespaces "$@"
if in_namespaces; then # the table in /run belongs to the real root
    mount() { command mount --no-mtab "$@"; }
    umount() { command umount --no-mtab "$@"; }
fi

creto=${CRETO_BIN_DIR:?set it to the folder of the programs}/creto
home=$(mktemp -d "${TMPDIR:-/tmp}/creto-e2e.XXXXXX")
api_port=${E2E_API_PORT:-7480}
p2p_port=${E2E_P2P_PORT:-7500}
export CRETO_SANDBOX_KILLS=1
PYTHONPATH=$(realpath "$(dirname "${BASH_SOURCE[0]}")/..")${PYTHONPATH:+:$PYTHONPATH} # for tests/bed
export PYTHONPATH PYTHONDONTWRITEBYTECODE=1
[[ $creto != */[at]san/bin/creto ]] || export CRETO_NODE_SANDBOX=false # sanitizers start programs
[ -z "${E2E_ANSWERS:-}" ] || rm -f "$E2E_ANSWERS/$api_port".* # of its last run
passed=0 failed=0 is_skipped=
started=() # process ids that a test started itself

ended() {
    local status=$?
    [ $BASHPID = $$ ] || return # a child that is killed before it starts its program still has the trap
    trap - EXIT INT TERM
    [ "$status" = 0 ] || [ "$failed" != 0 ] || check "the script reaches its end, but it exits with $status" false
    for pid in "${started[@]}"; do kill -KILL "$pid" 2>/dev/null; done
    [ $$ != 1 ] || kill -KILL -1 2>/dev/null # process 1 of a namespace inherits their children, and could wait for them
    wait 2>/dev/null # quietly
    "$creto" localnet down --home "$home" >/dev/null 2>&1
    declare -F also_ended >/dev/null && also_ended
    if [ -n "$is_skipped" ] && [ "$passed$failed" = 00 ]; then
        rm -rf "$home"
        return 77
    elif [ "$failed" != 0 ] || [ "$passed" = 0 ]; then
        for log in "$home"/node*/node.log; do
            [ ! -e "$log" ] || { printf -- '--- the last lines of %s\n' "${log#"$home"/}"; tail -n 15 "$log"; }
        done
    fi
    rm -rf "$home"
    echo "$passed passed, $failed failed"
    [ "$failed" = 0 ] && [ "$passed" != 0 ]
}
trap 'ended; exit $?' EXIT
trap 'exit 130' INT
trap 'exit 143' TERM

check() { # check WHAT COMMAND...
    local what=$1
    shift
    if "$@"; then
        passed=$((passed + 1))
        echo "ok    $what"
    else
        failed=$((failed + 1))
        echo "FAIL  $what"
    fi
}
must() { # like check, but nothing after it makes sense
    local before=$failed
    check "$@"
    [ "$failed" = "$before" ] || exit 1
}
skip() { echo "skipped: $1"; } # skip WHY: some checks cannot run on this machine; tools/run-tests counts these lines
skip_rest() { skip "$1" && is_skipped=1 && exit; }
need_namespaces() { in_namespaces || skip_rest "${1:-this test} needs root, or user namespaces"; }
equal() { [ "$1" = "$2" ] || { printf '      got      %s\n      expected %s\n' "$1" "$2"; false; }; }
contains() { case $1 in *"$2"*) ;; *) printf '      got      %s\n      without  %s\n' "$1" "$2"; false ;; esac }
fails_with() { # fails_with CODE TEXT COMMAND...
    local text
    text=$("${@:3}" 2>&1)
    equal $? "$1" && contains "$text" "$2"
}
works() { # works COMMAND...: shows its output only if it fails
    local text
    text=$("$@" 2>&1) || { echo "      $text"; false; }
}
wait_until() { # wait_until SECONDS COMMAND...: on a shared machine it may take four times as long
    local until=$((SECONDS + 4 * $1))
    shift
    until "$@"; do
        [ $SECONDS -lt $until ] || return 1
        sleep 0.1
    done
}
count_logged() { wait_until 10 grep -q "$1" "$2"; grep -c "$1" "$2"; } # count_logged TEXT LOG, once it has one
open_full_pipe() { # sets $full to a descriptor at which each write waits
    mkfifo "$home/full.pipe"
    exec {full}<>"$home/full.pipe"
    head -c 65536 /dev/zero >&$full # as much as a pipe holds
}
preloading() { # preloading NAME: prints LD_PRELOAD with that library, which cannot have the blanks of a checkout's path
    [ -e "$home/.$1.so" ] || install -m 644 "$CRETO_BIN_DIR/$1.so" "$home/.$1.so" || return
    echo "$home/.$1.so${LD_PRELOAD:+:$LD_PRELOAD}"
}
inject_library() { preloading inject; }

# ---- the disk ----
read -r free_blocks disk_blocks block_bytes < <(stat --file-system --format '%a %b %S' "$home")
((free_blocks * block_bytes >= 1 << 30)) || skip_rest "less than 1 GiB is free in ${home%/*}; set TMPDIR to another disk"
((free_blocks * 4 >= disk_blocks)) || [[ ${LD_PRELOAD:-} = *roomy* ]] || export LD_PRELOAD=$(preloading roomy)

# ---- a network on loopback ----
# Between the rounds of an idle network. A test that waits for rounds chooses less than the 400 of localnet; its epochs
# end by rounds alone, so that the pauses between these do not grow.
idle_ms=
start_network() { # start_network NODES [OPTION...]
    "$creto" localnet up -n "$1" --home "$home" --api-port "$api_port" --p2p-port "$p2p_port" \
        ${E2E_PROTOCOL:+--protocol "$E2E_PROTOCOL"} "${@:2}" >"$home/up.txt" 2>&1
}
make_network() { # the same, but no node runs after it, and none has signed anything
    CRETO_LOG_LEVEL=none start_network "$@" # no such level: every node ends at once
    localnet down
    [ -z "$idle_ms" ] || sed -i "s/\"idle_delay_us\":[0-9]*/\"idle_delay_us\":${idle_ms}000/
        s/\"epoch_ms\":[0-9]*/\"epoch_ms\":0/" "$home/genesis.json"
}
up() { # up [NODES [OPTION...]]
    [ $# -gt 0 ] || set -- 4
    [ -z "$idle_ms" ] || make_network "$@"
    start_network "$@" || { cat "$home/up.txt"; false; }
}
make_newcomer() { # make_newcomer NODE [OPTION...]: the folder of a node that is not in the genesis
    "$creto" init --home "$home/node$1" --name "node$1" --address "127.0.0.1:$((p2p_port + $1))" "${@:2}" >/dev/null &&
        cp "$home/genesis.json" "$home/node$1/" &&
        printf '[p2p]\nlisten = 127.0.0.1:%d\n[api]\nlisten = 127.0.0.1:%d\n' $((p2p_port + $1)) $((api_port + $1)) \
            >"$home/node$1/creto.conf"
}
localnet() { "$creto" localnet "$@" --home "$home" >/dev/null; }
url() { printf 'http://127.0.0.1:%d' $((api_port + $1)); }
urls() { local list=; for n; do list+=${list:+,}$(url "$n"); done; printf %s "$list"; }
tls_url() { printf 'https://127.0.0.1:%d' $((api_port + 363 + $1)); } # of `up N --tls`
curl3() { "${CRETO_ROOT:?}/.deps/curl/run" "$@"; }
[ -z "${E2E_HTTP3:-}" ] || curl() { curl3 --http3-only --insecure "${@/#http:/https:}"; }
fetch_from() { curl --silent --fail --max-time 5 "$(url "$1")$2"; }
get() {
    [[ -n ${E2E_ANSWERS:-} && $2 == /v1/* ]] || { fetch_from "$@"; return; }
    local copy=$E2E_ANSWERS/$api_port.$BASHPID.$SRANDOM
    echo "$2" >"$copy" && fetch_from "$@" | tee -pa "$copy"
}
field() { get "$1" /v1/node/status | jq -r "$2"; }
commit_of() { field "$1" '.commit_index' 2>/dev/null || echo 0; }
metric() { get "$1" /metrics | awk -v name="$2" '$1 == name {print $2}'; }
is_ready() { get "$1" /readyz >/dev/null; }
reached() { [ "$(commit_of "$1")" -ge "$2" ] 2>/dev/null; }
alive() { get "$1" /livez >/dev/null; }

put() { # put NODE KEY VALUE [OPTION...]: prints the answer of a put that is final
    local node=$1 key=$2 value=$3
    shift 3
    jq -cn --arg k "$key" --arg v "$value" '{op:"put",key:$k,value:$v}' |
        "$creto" tx submit - --key "$home/client.key" --api "$(url "$node")" --json "$@"
}
each() { # each PATH NODE...: what they answer, one after the other; {1,2} in the path are several paths
    local n
    for n in "${@:2}"; do get "$n" "$1"; done
}
least_commit() { # least_commit NODE...: that all have; 0 if one does not answer
    each /v1/node/status "$@" |
        jq -s --argjson nodes $# 'if length == $nodes then map(.commit_index) | min else 0 end'
}
agree() { # agree NODE...: at the newest commit that all have, at each checkpoint, and at a sample below it
    local top indexes conflicts
    top=$(least_commit "$@")
    [ "$top" -gt 0 ] || { echo "      no common commit"; return 1; }
    indexes=$(printf '%d\n' 1 $((top / 4 + 1)) $((top / 2 + 1)) "$top" $(seq 256 256 "$top") | sort -nu)
    all_answer() { # what they answer from is stored a moment after the commit
        each "/v1/commits?from={${indexes//$'\n'/,}}&limit=1" "$@" >"$home/commits.json"
        [ "$(jq -s 'map(.commits[]) | length' "$home/commits.json")" = $(($(wc -l <<<"$indexes") * $#)) ]
    }
    wait_until 10 all_answer "$@" || { echo "      somebody does not show all of its commits"; return 1; }
    # The state root is found later, or never if the node ended meanwhile.
    conflicts=$(jq -cs 'map(.commits[]) | group_by(.index)[] | select(
        (map([.digest, .effects_digest]) | unique | length > 1) or ([.[].state_root // empty] | unique | length > 1)) |
        .[] | [.index, .digest, .effects_digest, .state_root]' "$home/commits.json")
    equal "$conflicts" ''
}
