#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# stamp.sh MODULE COMPILER OPTIONS INTERFACE: appends the custom section "creto" to a new module. It names the
# compiler, the options, and the file INTERFACE if that exists. A call pays for each byte, so it has only hashes of
# the last two.
set -eu
export LC_ALL=C
module=$1 compiler=$2 options=$3 interface=$4

sha256() { # without carriage returns, which a checkout may have added
    if command -v sha256sum >/dev/null; then set -- sha256sum; else set -- shasum -a 256; fi
    tr -d '\r' | "$@"
}
byte() { printf '%b' "\\0$(printf %o "$1")"; }

hash=$(printf %s "$options" | tr -d ' \n' | sha256)
text=$(printf 'compiler=%.60s\noptions=%.8s' "$compiler" "$hash")
if [ -e "$interface" ]; then
    hash=$(sha256 <"$interface")
    text=$(printf '%s\ninterface=%.64s' "$text" "$hash")
fi

# The id 0, the size in two bytes of LEB128, the name with its length, and the text.
size=$((6 + ${#text}))
{
    byte 0
    byte $((128 + size % 128))
    byte $((size / 128))
    printf '\005creto%s' "$text"
} >>"$module"
