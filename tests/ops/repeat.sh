#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# The packages and downloads are the same to the byte when they are built in another folder, later, with another time
# zone and umask, and with dependencies that were fetched anew.
. "$(dirname "$0")/../e2e/lib.sh"
cd "${CRETO_ROOT:?}" || exit
other=$home/in/another/folder

git clone --quiet --no-checkout . "$other" && git -C "$other" reset --quiet "$(git rev-parse HEAD)"
tools/files | xargs -d '\n' cp --parents -t "$other"
must 'the packages are built here' works tools/deb
cp build/deb/*.deb "$home"
umask 077
must 'and there' works env TZ=XXX-14 "$other/tools/deb"
for file in "$home"/*.deb; do check "${file##*/} is the same" cmp "$file" "$other/build/deb/${file##*/}"; done

must 'the downloads are built there' works env TZ=XXX-14 "$other/tools/dist"
umask 022
must 'and here' works tools/dist
check 'they have the same checksums' diff {.,"$other"}/build/dist/SHA256SUMS
