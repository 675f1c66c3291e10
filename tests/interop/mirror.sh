#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: creto-mirror copies the ledger into SQLite and PostgreSQL exactly once (docs/guides/sql.md).
# Method: two nodes of protocol 3 with fees, and a cluster of PostgreSQL in a temporary folder. On each database one
# mirror runs all the time, and a second one is killed again and again. The network is recovered three times.
# Version 0.4.0 makes a further mirror in each database, which is migrated.
. "$(dirname "$0")/../e2e/lib.sh"
python=$CRETO_ROOT/.deps/python/bin/python
export CRETO_API PYTHONPATH=$CRETO_ROOT/clients/python PYTHONPYCACHEPREFIX=$CRETO_ROOT/build/pycache
export XDG_STATE_HOME=$home XDG_DATA_HOME=$home
unset "${!PG@}" PYTHONDONTWRITEBYTECODE CRETO_TOKEN_FILE CRETO_CA_FILE CRETO_CERT_FILE
CRETO_API=$(url 0)
umask 077
cd "$home" || exit 1
at() { "$creto" "$@" --home "$home"; }
on() { works "$creto" "${@:2}" --home "node$1"; }
live() { works timeout 300 "$python" "$CRETO_ROOT/clients/python/tests/live_mirror.py" "$@"; }
once() { timeout 300 "$python" -m creto.mirror --once --timeout 120 "$@"; }

# ---- PostgreSQL, which refuses to run as root ----
pg_bin=$(printf '%s\n' /usr/lib/postgresql/*/bin | sort -V | tail -n 1)
pg_home=$(mktemp -d /tmp/creto-pg.XXXXXX) pg_port=$((api_port + 9)) password=s3cret-word as_owner=()
echo $password >"$pg_home/password"
[ "$(id -u)" != 0 ] || { chown -R nobody "$pg_home"; as_owner=(setpriv --reuid nobody --regid nogroup --clear-groups); }
pg() { works env -C "$pg_home" "${as_owner[@]}" "$pg_bin/$1" -D data "${@:2}"; }
pg_start() { pg pg_ctl start -l log -o "-p $pg_port -h 127.0.0.1 -k '' -c fsync=off -c autovacuum=off"; }
also_ended() { pg pg_ctl stop -m immediate >/dev/null; rm -rf "$pg_home"; }
server=127.0.0.1:$pg_port
PG=postgresql://mirror:$password@$server/postgres
sql() { "$pg_bin/psql" "$PG" -XqAtc "$1"; }
must 'a cluster is made' pg initdb -U mirror --pwfile password -A scram-sha-256 -E UTF8 --no-locale --no-sync
must 'and starts' pg_start

# ---- PgBouncer, whose clients share one session ----
pool_port=$((api_port + 8))
POOL=${PG/:$pg_port/:$pool_port}
"${as_owner[@]}" tee "$pg_home/users" >/dev/null <<<"\"mirror\" \"$password\""
"${as_owner[@]}" tee "$pg_home/pool.ini" >/dev/null <<END
[databases]
postgres = host=127.0.0.1 port=$pg_port pool_size=1
[pgbouncer]
listen_addr = 127.0.0.1
listen_port = $pool_port
unix_socket_dir =
auth_type = scram-sha-256
auth_file = $pg_home/users
pool_mode = transaction
END
PATH=$PATH:/usr/sbin "${as_owner[@]}" pgbouncer --quiet "$pg_home/pool.ini" &
started+=($!)

# ---- crashes ----
idle_ms=200
must 'two nodes come up' up 2 --epoch-rounds 60 --set economy=1,vote_value=1000,fee_transaction=7,fee_operation=1
group=$("$creto" group id --threshold 1 --member client.key --json | jq -r .id)
"$python" "$CRETO_ROOT/tests/interop/till.py" till.wasm 0
followers=()
follow() {
    "$python" -m creto.mirror "$@" --genesis genesis.json 2>>followers.log &
    started+=($!) followers+=($!)
}
stop_followers() { # stop_followers KEPT: all but the first ones
    local pid
    kill "${followers[@]:$1}"
    for pid in "${followers[@]:$1}"; do check 'SIGTERM ends a mirror' wait "$pid"; done
    followers=("${followers[@]:0:$1}")
}
follow ledger.db
follow "$PG"
must 'a group is made' works at group new --threshold 1 --member client.key
must 'all kinds of transactions execute' live fill "$group"
must 'further mirrors are killed under load' live crash ledger.db "$PG"
must 'PostgreSQL crashes, and comes back' eval 'pg pg_ctl stop -m immediate &&
    wait_until 30 grep -q "PostgreSQL: .*trying again" followers.log && pg_start'

# ---- mirrors of 0.4.0, with what their users have added ----
mkdir released
must 'the clone has 0.4.0' eval 'git -C "$CRETO_ROOT" archive 01a3bd4:clients/python creto | tar -x -C released'
released=(env PYTHONPATH="$home/released" "$python" -B -m creto.mirror --genesis genesis.json)
OLD=$PG?options=-csearch_path%3Dold
additions="CREATE VIEW report AS SELECT key, value FROM creto_records WHERE key = 'twice';
    CREATE INDEX by_time ON creto_records (time);"
sql 'CREATE SCHEMA old'
must '0.4.0 mirrors into SQLite' works "${released[@]}" old.db --once --timeout 120
"${released[@]}" "$OLD" 2>released.log &
started+=($!)
must 'and into PostgreSQL' eval 'wait_until 30 grep -q following released.log && live reach "$OLD"'
sqlite3 old.db "$additions CREATE TABLE seen (key);
    CREATE TRIGGER note AFTER UPDATE ON creto_records BEGIN INSERT INTO seen VALUES (new.key); END"
PG=$OLD sql "$additions CREATE ROLE clerk; GRANT USAGE ON SCHEMA old TO clerk;
    GRANT SELECT ON report, creto_records TO clerk"
must 'both are migrated, one through the pool' eval 'works once old.db && works once "$POOL" --schema old'
check 'no trigger has fired, and the view works' equal \
    "$(sqlite3 old.db 'SELECT * FROM seen; SELECT * FROM report')" 'twice|2'
check 'grants stay' equal \
    "$(PG=$OLD sql 'SET ROLE clerk; SELECT key, value_json FROM report JOIN creto_records USING (key)')" 'twice|2'
must 'records change' live change migrated
check 'the running mirror of 0.4.0 cannot write them' wait_until 30 grep -q needs_a_newer_creto_mirror released.log
follow old.db
follow "$POOL" --schema old
must 'all databases agree with the node' live compare ledger.db "$PG" old.db "$OLD"
check 'the trigger fires again' equal "$(sqlite3 old.db 'SELECT count(*) FROM seen')" 1
stop_followers 2
check 'operations of contracts can be queried' equal \
    "$(sql "SELECT details->>'name', details->'data'->>'hex' FROM creto_operations WHERE op = 'event'")" \
    'added|666972737400'

# ---- recoveries ----
recover() { # recover BACKUP [OPTION...]
    localnet down
    rm -rf node{0,1}/data m.json
    on 0 backup restore "$1" && on 0 recover new m.json "${@:2}" || return
    local trusted step
    trusted=$("$creto" recover show m.json --home node0 | awk '$1 == "recovery" {print $2}')
    for step in sign apply; do
        on 0 recover $step m.json --trusted "$trusted" && on 1 recover $step m.json --trusted "$trusted" || return
    done
    start_network 2
}
must 'two backups are made between writes' eval \
    'on 0 backup new older && live change between && on 0 backup new newer && live change lost'
must 'a mirror begins after both' works once late.db --from-now
must 'another one is switched off' eval 'live reach ledger.db "$PG" && sqlite3 ledger.db ".backup off.db"'
must 'the network goes back to the older backup' eval 'recover older && live change second-era'
check 'the running mirrors undo what was lost' live compare ledger.db "$PG"
check 'and say so' contains "$(<followers.log)" 'undid the commits'
sqlite3 off.db '.backup lone.db'
check 'one live node of three leads a mirror through it' \
    fails_with 0 'recovery is unconfirmed' once lone.db --api "$(urls 0 6 7)"
check 'which keeps the undone rows' equal \
    "$(sqlite3 lone.db "SELECT value FROM creto_undone_versions WHERE key = 'lost'")" lost
is_settled() { works once lone.db --api "$(urls 0 1 7)" && [ -z "$(sqlite3 lone.db '.tables creto_undone%')" ]; }
check 'until a second node answers' eval 'wait_until 30 is_settled && live records lone.db'
check 'the mirror that began later cannot' fails_with 7 'with which this mirror began' once late.db
must 'the next recovery abandons that era for the newer backup' eval 'recover newer --number 3 && live change third-era'
check 'the running mirrors notice the other branch' live compare ledger.db "$PG"
must 'a mirror begins before the next backup' eval 'works once early.db --from-now && on 0 backup new last'
must 'and gets writes after it' eval 'live change lost-again && works once early.db'
export CRETO_STORAGE_KEEP_BYTES=0 # node 1 then does not fetch the old commits
must 'a third recovery loses these' eval 'recover last && live change fourth-era'
follow off.db
check 'all agree with the node, also the mirror that was off' live compare off.db ledger.db "$PG"

# ---- pruned history ----
check 'a node without history cannot serve a mirror' fails_with 5 'Name an archive' once early.db --api "$(url 1)"
check 'but a further node can' eval 'works once early.db --api "$(urls 1 0)" && live records early.db'
sql 'CREATE SCHEMA pruned'
in_schema=$PG?options=-csearch_path%3Dpruned
check 'a new mirror is told the way out' fails_with 5 'add --from-now' once "$in_schema" --api "$(url 1)"
check 'which works' works once "$in_schema" --api "$(url 1)" --from-now
check 'also for later writes' eval 'live change after && works once "$in_schema" && live records "$in_schema"'

# ---- refusals ----
MIRROR_POSTGRESQL=$PG MIRROR_POOL=$POOL check 'the tests with made-up events pass in PostgreSQL, too' \
    works "$python" "$CRETO_ROOT/clients/python/tests/live_mirror_postgresql.py"
sqlite3 early.db "CREATE INDEX odd ON creto_records (value ->> 'a') WHERE key = 'odd'"
must 'a record is no JSON' works "$creto" put odd x --key client.key
check 'a run is not complete while an index hides it' fails_with 1 'cannot read: 1' once early.db
sqlite3 early.db 'DROP INDEX odd'
check 'but without that index' works once early.db
sqlite3 early.db "UPDATE creto_mirror SET genesis_id = '$(printf %064d 1)'"
check 'a database of another chain is refused' fails_with 7 'another chain' once early.db
check 'a wrong password is named' fails_with 1 'password authentication failed' once "${PG/$password/${password}2}"
check 'no password is in the log' eval '! grep $password followers.log'
stop_followers 0
