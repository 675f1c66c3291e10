# SPDX-License-Identifier: Apache-2.0
# An emulated machine with Debian 12, its kernel and its systemd, and without a network.
# OPS_MACHINE=FOLDER copies that result of debootstrap, instead of fetching one.
root=$home/root

make_machine() { # make_machine PACKAGE,... FILE...: the files go to /srv
    local packages=sudo,systemd-sysv,dbus,udev,linux-image-cloud-amd64,$1
    if [ -n "${OPS_MACHINE:-}" ]; then
        cp -a "$OPS_MACHINE" "$root" || return
    else
        unshare --mount debootstrap --variant=minbase --include="$packages" bookworm "$root" || return
    fi
    cp -rL "${@:2}" "$root/srv" || return
    echo localhost >"$root/etc/hostname"
    echo 127.0.0.1 localhost >"$root/etc/hosts"
    install /dev/stdin "$root/srv/shell" <<'END'
#!/bin/bash
exec <>/dev/ttyS1 >&0 2>&0
stty raw -echo
cd /srv
while echo "exit code $?" && read -r line; do bash -ec "$(base64 -d <<<"$line")" </dev/null &>out
    (code=$?; cat out; exit $code)
done
END
    printf '%s\n' '[Service]' ExecStart=/srv/shell >"$root/etc/systemd/system/shell.service"
    mkfifo "$home"/shell.{in,out} && mkfs.ext4 -q -d "$root" "$home/disk" 20G
}

await_answer() {
    local line
    while IFS= read -r -t 900 line; do
        [[ ! $line =~ ^(.*)'exit code '([0-9]+)$ ]] || { printf %s "${BASH_REMATCH[1]}"; return "${BASH_REMATCH[2]}"; }
        echo "$line"
    done <>"$home/shell.out"
    echo "the machine does not answer" >&2
    rm -f "$home/shell.in" # a late answer would be taken for the next one
    return 124
}
inside() { # inside SCRIPT: as root
    [ -p "$home/shell.in" ] && printf '%s\n' "$(base64 -w 0 <<<"$1")" 1<>"$home/shell.in" && await_answer
}

boot() {
    qemu-system-x86_64 -accel tcg -cpu Westmere -smp 2 -m 2048 -nodefaults -nic none -display none \
        -kernel "$root/vmlinuz" -initrd "$root/initrd.img" -drive file="$home/disk",format=raw,if=virtio \
        -append 'root=/dev/vda rw console=ttyS0 quiet systemd.wants=shell.service' \
        -device virtio-rng -serial file:"$home/console" -serial pipe:"$home/shell" &
    machine=$!
    started+=($!)
    await_answer || { tail "$home/console"; false; }
}
cut_power() { kill -KILL "$machine" && wait "$machine" 2>/dev/null; }
