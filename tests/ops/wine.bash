# SPDX-License-Identifier: Apache-2.0
# Gives `wine PROGRAM ARGUMENT...`, with a Windows of its own in $home. Sourced after lib.sh; call start_wine first.
export WINEPREFIX=$home/wine WINEDEBUG=-all WINEDLLOVERRIDES='mscoree,mshtml,winemenubuilder.exe=' LC_ALL=C.UTF-8
unset DISPLAY
wine() { /usr/lib/wine/wine64 "$@"; }
export -f wine
start_wine() { # its services outlast each program, and must not inherit a pipe that a test reads
    mkdir "$WINEPREFIX" && /usr/lib/wine/wineserver --persistent && wine wineboot --init
} </dev/null &>"$home/wine.log"
also_ended() { /usr/lib/wine/wineserver --kill; /usr/lib/wine/wineserver --wait; }
