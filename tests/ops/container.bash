# SPDX-License-Identifier: Apache-2.0
# Runs the image of tools/image without a container engine. Sourced first, in place of lib.sh; it needs root.
[ -n "${OPS_UNSHARED:-}" ] || OPS_UNSHARED=1 exec unshare --net --mount --pid --fork --kill-child --mount-proc "$0"
. "$(dirname "$0")/../e2e/lib.sh"
cd "${CRETO_ROOT:?}" || exit

archive=build/image/creto.tar rootfs=$home/rootfs
mkdir -p "$rootfs"/{proc,etc} "$home/volumes"
manifest=$(tar -xOf $archive manifest.json) || exit
image=$(tar -xOf $archive "$(jq -r '.[0].Config' <<<"$manifest")" | jq .config)
for layer in $(jq -r '.[0].Layers[]' <<<"$manifest"); do tar -xOf $archive "$layer" | tar -xC "$rootfs"; done
touch "$rootfs/etc/hosts"
mount --bind "$rootfs/etc/hosts" /etc/hosts && mount -t tmpfs tmpfs /run || exit
ip link set lo up && ip link add hub up type bridge && ip address add 192.0.2.254/24 dev hub || exit

hosts=0
add_host() { # add_host HOST [ALIAS...]
    hosts=$((hosts + 1))
    ip netns add "$1"
    ip link add "port$hosts" up master hub type veth peer name eth0 netns "$1"
    printf '%s\n' 'link set lo up' 'link set eth0 up' "address add 192.0.2.$hosts/24 dev eth0" | ip -n "$1" -batch -
    echo "192.0.2.$hosts $*" >>"$rootfs/etc/hosts"
}

mount_volume() { # mount_volume NAME TARGET ro|rw: a new one is a copy of that folder of the image, as with Docker
    mkdir -p "$rootfs$2"
    [ -e "$home/volumes/$1" ] || cp -a "$rootfs$2" "$home/volumes/$1"
    mount --bind -o "$3" "$home/volumes/$1" "$rootfs$2"
}
export -f mount_volume

# contain HOST JSON [ARGUMENT...]: runs process 1 of a container with a read-only root. JSON overrides the
# configuration of the image, adds to its Env, and has Mounts: a list of the arguments of mount_volume.
contain() {
    local script
    [ -n "$2" ] || { echo "contain: no container is given" >&2; return 125; }
    script=$(jq -r --argjson image "$image" '$image + . + {Env: ($image.Env + .Env)} | (.User / ":") as $id |
        "mount --bind $rootfs $rootfs", (.Mounts[]? | @sh "mount_volume \(.)"),
        "mount -t proc proc $rootfs/proc; mount -o remount,bind,ro $rootfs",
        @sh "[ $# != 0 ] || set -- \(.Cmd)",
        @sh "exec env -i \(.Env) unshare -R $rootfs -w \(.WorkingDir) -S \($id[0]) -G \($id[1]) \(.Entrypoint) \"$@\""
        ' <<<"$2") || return
    home=$home rootfs=$rootfs nsenter --net="/run/netns/$1" unshare --mount --pid --fork bash -ec "$script" - "${@:3}"
}

declare -A jobs
start_container() { # start_container HOST JSON
    mkdir -p "$home/node-$1"
    contain "$@" 2>>"$home/node-$1/node.log" &
    jobs[$1]=$!
    started+=($!)
}
pid_of() { pgrep -P "$(pgrep -P "${jobs[$1]}")"; }
stop_container() { kill "$(pid_of "$1")" && wait "${jobs[$1]}"; }
is_healthy() { # is_healthy HOST JSON
    contain "$1" "$(jq --argjson image "$image" '.Entrypoint = $image.Healthcheck.Test[1:] | .Cmd = []' <<<"$2")" \
        &>/dev/null
}
