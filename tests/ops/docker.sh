#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# The validators of the compose file under Docker. It needs root, and an image for amd64.
. "$(dirname "$0")/../e2e/lib.sh"
. "$(dirname "$0")/machine.bash"
cd "${CRETO_ROOT:?}" || exit
must 'a machine is installed' works make_machine docker.io,apparmor \
    build/image/creto.tar ops .deps/ops/bin/docker-compose
must 'it boots' boot

compose() { inside "cd ops/compose; HOME=/root /srv/docker-compose $1"; }
client() { inside "docker run --rm --network host --volume client:/var/lib/creto localhost/creto $1"; }
all_healthy() { sleep 5 && [ "$(inside 'docker ps --quiet --filter health=healthy | wc -l')" = 4 ]; }
start() { works compose 'up -d node{0..3}' && wait_until 600 all_healthy; }
commits() { works client "put $1 yes --key client.key --api http://127.0.0.1:7080 ${2:-}"; }

must 'the image is loaded' works inside 'docker load -i creto.tar'
must 'keys and genesis are made' works compose 'run --rm genesis'
check 'four validators become healthy' start
works client 'key new client.key'
check 'they commit' commits first --register
check 'they have confined themselves' equal "$(compose logs | grep -oE 'event=(started|not-confined.*)' | uniq)" \
    event=started
works compose stop
check 'they stop cleanly' equal "$(compose logs | grep -c 'event=stopped code=0')" 4
works compose down
check 'new containers become healthy' start
check 'with the record' contains "$(client 'get first --api http://127.0.0.1:7083')" yes
check 'and commit' commits second
