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
