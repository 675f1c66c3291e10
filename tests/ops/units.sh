#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# The units of the package under systemd, with the steps of the guides. It needs root, and a package for amd64.
. "$(dirname "$0")/../e2e/lib.sh"
. "$(dirname "$0")/machine.bash"
package=$(echo "${CRETO_ROOT:?}"/build/deb/creto_*.deb)
needs=$(dpkg --field "$package" Depends | sed 's/([^)]*)//g; s/ //g')
must 'a machine is installed' works make_machine "$needs" "$package"
must 'it boots' boot

unit=creto folder=/var/lib/creto
run() { works inside "$1" || { inside "journalctl -u 'creto*' -n 12 -o cat"; false; }; }
node() { run "sudo -u creto creto $1 --home $folder"; }
property() { inside "systemctl show $unit --value --property $1"; }
has() { [ "$(property "$1")" = "$2" ]; }
logged() { inside "journalctl -u $unit -o cat | grep -q '$1'"; }
is_ready() { inside 'creto status --api http://127.0.0.1:7080' >/dev/null; }
commits() { wait_until 90 is_ready; run "creto put $1 yes --key owner.key --api http://127.0.0.1:7080"; }
block() { # block PAGE TEXT: the first block of code that has the text
    awk -v RS='```[a-z]*\n' -v text="$2" 'NR % 2 == 0 && index($0, text) {print; exit}' \
        "$CRETO_ROOT/docs/$1.md" | grep . || echo false
}
edit() { # edit NAME TEXT, like `systemctl edit`
    run "install -D -m 644 /dev/stdin /etc/systemd/system/$unit.service.d/$1.conf <<<'$2'; systemctl daemon-reload"
}
found_chain() {
    node 'init --name bank --address 127.0.0.1:7000' &&
        run "creto genesis new $folder/genesis.json --chain test --profile lan --validator $folder/validator.json \
            --epoch-time 20s --owner bank=owner.key --account owner.key=1000000; chown creto:creto $folder/genesis.json"
}

must 'the package is installed' run 'dpkg -i creto_*.deb; creto key new owner.key'
must 'a node is made' found_chain
must 'the unit starts' run 'systemctl enable --now creto'
must 'the node commits' commits first
check 'a reload leaves it running' run 'systemctl reload creto; sleep 1; systemctl is-active creto'
pid=$(property MainPID)
check 'a new package, too' run 'dpkg -i creto_*.deb'
check 'as the same process' has MainPID "$pid"
run 'install -d -o creto daily'
check 'a backup is made beside it' node 'backup new daily'
check 'and is complete' run 'sudo -u creto creto backup verify daily'
check 'it stops' run 'systemctl stop creto'
check 'cleanly' has Result success

# ---- restarts ----
edit watchdog $'[Service]\nWatchdogSec=15'
run 'systemctl start creto; sleep 25'
check 'the watchdog leaves an idle node alone' has NRestarts 0
run 'systemctl kill --signal STOP creto'
check 'and restarts one that stands still' wait_until 90 has NRestarts 1
check 'which commits' commits watched
edit watchdog ''
run "cp -p $folder/creto.conf good.conf; echo nonsense >>$folder/creto.conf"
check 'a broken configuration fails the start' fails_with 1 failed inside 'systemctl restart creto'
check 'for good' has SubState failed
check 'the journal names the file' logged 'creto.conf:[0-9]'
run "cp -p good.conf $folder/creto.conf"

# ---- data on a disk of its own ----
run "truncate -s 10G disk; mkfs.ext4 -q disk; echo /srv/disk /srv/creto ext4 loop,nofail >>/etc/fstab
    systemctl daemon-reload; mount --mkdir /srv/creto
    mv $folder/data /srv/creto; ln -s /srv/creto/data $folder"
check 'a node cannot write elsewhere' fails_with 1 failed inside 'systemctl start creto'
check 'and names the remedy' logged ReadWritePaths
run 'systemctl stop creto; umount /srv/creto'
edit disk "$(block reference/service RequiresMountsFor)"
check 'with the lines of the guide, the disk is mounted first' run 'systemctl start creto'
check 'and the node commits' commits moved

# ---- keys ----
run 'install -o creto -m 600 owner.key lent.key'
check 'new keys are named' node 'validator rotate --key lent.key'
check 'and the node takes them' wait_until 120 logged keys-rotated
check 'a signer takes the key' run "$(block guides/signer 'signer add')"
check 'and signs' commits signed
run 'systemctl kill --signal KILL creto-signer@main'
check 'also after its crash' commits again
run "install -o creto -m 600 /dev/stdin phrase <<<'a long passphrase'
    sudo -u creto creto key encrypt $folder/keys/transport.key --passphrase-file phrase
    systemd-creds encrypt --name=passphrase phrase /etc/creto.cred; rm phrase"
edit passphrase "$(block guides/keys LoadCredential)"
check 'a passphrase comes as a credential' run 'systemctl restart creto; sync'
check 'and the node commits' commits last

cut_power
must 'the machine boots after a loss of power' boot
check 'all comes back by itself' commits booted
check 'with the last write' contains "$(inside 'creto get last --api http://127.0.0.1:7080')" yes

run 'systemctl disable --now creto'
unit=creto@second folder=/var/lib/creto/second
must 'a second folder is made' found_chain
check 'its instance starts' run "systemctl start $unit"
check 'and commits' commits second

# ---- instances cannot reach each other ----
# reaches UNIT PATH...: those that a process with the settings of that unit can read. Its reload is that process.
reaches() {
    inside "printf '%s\n' ${*:2} >/srv/paths; : >/srv/reached; chmod 644 /srv/paths; chmod 666 /srv/reached
        systemctl reload $1 || echo 'no reload'; xargs </srv/reached"
}
run 'install /dev/stdin /srv/probe <<"END"
#!/bin/sh
while read -r path; do if test -r "$path"; then echo "$path"; fi; done </srv/paths >/srv/reached
END'
for probed in creto creto@ creto-signer@; do
    unit=$probed edit probe $'[Service]\nExecReload=\nExecReload=/srv/probe\nReadWritePaths=/srv/reached'
done
run "touch /srv/reached; systemctl restart $unit"
own=$folder/keys/transport.key signers=/var/lib/creto-signer
check 'an instance moves its key to the signer of its name' run "$(block guides/signer 'signer add' |
    sed "s|/main|/second|; s|@main|@second|; s|--home /var/lib/creto|&/second|; s|restart creto|&@second|")"
check 'and commits' commits separate
run "sudo -u creto creto init --home /var/lib/creto/third --name third --genesis $folder/genesis.json \
    --address 127.0.0.1:7003 --api-listen 127.0.0.1:7083; systemctl start creto@third"
others=(/var/lib/creto/{,third/}{keys/transport.key,creto.conf} /var/lib/creto/third/data "$signers/main/socket")
check 'outside the units, their user reads the files of all nodes' \
    run "for path in ${others[*]}; do sudo -u creto test -r \$path; done"
check 'a node reaches only its own keys, data and signer' \
    equal "$(reaches $unit $own $signers/second/socket "${others[@]}")" "$own $signers/second/socket"
check 'a node without a signer reaches none' equal "$(reaches creto@third "$signers/*/socket" $own)" ''
check 'a signer reaches only its own keys' equal \
    "$(reaches creto-signer@second "$signers/*/*.key" $own)" "$(inside "echo $signers/second/*.key")"
# These stand for the commands of an operator, which do not always forbid debuggers as a node does.
run 'for user in creto creto-signer; do systemd-run --service-type=exec --uid $user --gid creto sleep 900; done'
check 'no node gets further through another process' \
    equal "$(reaches $unit '/proc/[0-9]*/root/var/lib/creto/third/keys/transport.key')" ''
check 'nor does a signer' equal "$(reaches creto-signer@second "/proc/[0-9]*/root$signers/main/*.key")" ''
run 'systemctl stop creto@second'
unit=creto edit apart "$(block reference/service InaccessiblePaths | sed 's/NAME/second/g')"
check 'the service creto runs with the lines of the guide' run 'systemctl start creto'
check 'and then does not reach that instance' \
    equal "$(reaches creto /var/lib/creto/creto.conf $own $signers/second/socket)" /var/lib/creto/creto.conf

check 'all have confined themselves' run "! journalctl -u 'creto*' | grep not-confined"
check 'removing the package stops nodes and signers' run 'dpkg --remove creto; ! pgrep -a creto'
