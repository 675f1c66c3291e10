# SPDX-License-Identifier: Apache-2.0
# An emulated machine with Debian 12, its kernel and its systemd, and without a network. Its /srv has the package.
# OPS_MACHINE=FOLDER copies that result of debootstrap, instead of fetching one.
root=$home/root

make_machine() {
    local packages=sudo,systemd-sysv,dbus,udev,linux-image-cloud-amd64
    packages+=,$(dpkg --field "$CRETO_ROOT"/build/deb/creto_*.deb Depends | sed 's/([^)]*)//g; s/ //g')
    if [ -n "${OPS_MACHINE:-}" ]; then
        cp -a "$OPS_MACHINE" "$root" || return
    else
        unshare --mount debootstrap --variant=minbase --include="$packages" bookworm "$root" || return
    fi
    install -m 644 "$CRETO_ROOT"/build/deb/creto_*.deb "$root/srv"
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
    while IFS= read -r -t 300 line; do
        [[ ! $line =~ ^(.*)'exit code '([0-9]+)$ ]] || { printf %s "${BASH_REMATCH[1]}"; return "${BASH_REMATCH[2]}"; }
        echo "$line"
    done <>"$home/shell.out"
    return 124
}
inside() { printf '%s\n' "$(base64 -w 0 <<<"$1")" 1<>"$home/shell.in" && await_answer; } # inside SCRIPT: as root

boot() {
    qemu-system-x86_64 -accel tcg -cpu Westmere -m 1536 -nodefaults -nic none -display none -device virtio-rng \
        -kernel "$root/vmlinuz" -initrd "$root/initrd.img" -drive file="$home/disk",format=raw,if=virtio \
        -append 'root=/dev/vda rw console=ttyS0 quiet systemd.wants=shell.service' \
        -serial file:"$home/console" -serial pipe:"$home/shell" &
    machine=$!
    started+=($!)
    await_answer || { tail "$home/console"; false; }
}
cut_power() { kill -KILL "$machine" && wait "$machine" 2>/dev/null; }
