# SPDX-License-Identifier: Apache-2.0
# pkcs11_lib.sh: a software token of NSS behind faulty_pkcs11.c.
nss=${CRETO_ROOT:?}/.deps/nss

# pkcs11_token FOLDER: makes the token 'creto' with the PIN in FOLDER/pin, and sets its options in the array pkcs11.
# NSS would hash the PIN 10,000 times at each use of a key.
pkcs11_token() {
    export NSS_MIN_MP_PBE_ITERATION_COUNT=1 NSS_MAX_MP_PBE_ITERATION_COUNT=1
    pkcs11=(--pkcs11-module "$CRETO_BIN_DIR/../tests/faulty_pkcs11.so"
        --pkcs11-parameters "configdir='sql:$1' dbTokenDescription='creto'")
    "$CRETO_ROOT/tools/nss" && mkdir -p "$1" && echo "pin-$SRANDOM-$SRANDOM" >"$1/pin" && : >"$1/calls" &&
        LD_LIBRARY_PATH=$nss/lib "$nss/usr/bin/certutil" -N -d "sql:$1" -f "$1/pin"
}

# ---- for a test with one token, in the folder `token` ----
in_token() { # in_token new|attach FILE LABEL [OPTION...]
    "$creto" key "$1" "$2" "${pkcs11[@]}" --pkcs11-uri "pkcs11:token=creto;object=$3" "${@:4}" &&
        set_timeout "$2" 600000 # a loaded machine is no fault of the token
}
set_timeout() { sed -i "s/^timeout_ms:.*/timeout_ms: $2/" "$1"; }
set_fault() { echo "$1" >token/fault; }
with_fault() { # with_fault FAULT COMMAND...
    local code=0
    set_fault "$1"
    "${@:2}" || code=$?
    set_fault none
    return $code
}
count_calls() { grep -cx "$1" token/calls; }
logs_in() { # logs_in TIMES COMMAND...
    local before
    before=$(count_calls login)
    "${@:2}" && equal $(($(count_calls login) - before)) "$1"
}
