# SPDX-License-Identifier: Apache-2.0
# certificates.sh: for tests of `up 1 --tls`. Sourced after lib.sh; they work in the folder of the network.
cd "$home" || exit 1
base=$(tls_url 0)
ecdsa=(ec -pkeyopt ec_paramgen_curve:P-256)
certify() { # certify NAME KIND [OPTION...]: NAME.crt and NAME.key
    "${OPENSSL:-openssl}" req -x509 -noenc -days 2 -subj "/CN=$1" -addext subjectAltName=IP:127.0.0.1 \
        -keyout "$1.key" -out "$1.crt" -newkey "${@:2}" 2>/dev/null
}
expired() { # expired NAME: prints NAME.crt with dates in the past. OpenSSL 3.0 has only the second way, 3.5 the first.
    local again=(openssl x509 -in "$1.crt" -signkey "$1.key")
    "${again[@]}" -not_before 20200101000000Z -not_after 20200102000000Z || "${again[@]}" -days -1
} 2>/dev/null
valid_in() { # valid_in NAME SECONDS: prints a certificate for NAME.key that is valid from then on, for nine days
    printf '%s\n' '[ca]' default_ca=own '[own]' database=issued new_certs_dir=. rand_serial=yes default_md=sha256 \
        policy=names '[names]' commonName=supplied >ca.conf
    : >issued
    openssl req -new -key "$1.key" -subj "/CN=$1" -out request &&
        openssl ca -batch -notext -config ca.conf -selfsign -keyfile "$1.key" -in request -days 9 \
            -startdate "$(date -u -d "$2 seconds" +%y%m%d%H%M%SZ)"
} 2>/dev/null
reloads() { grep -c 'access-loaded\|reload-failed' node0/node.log; }
reload() {
    local loaded
    loaded=$(reloads)
    kill -HUP "$(cut -d ' ' -f 1 node0/node.pid)" && wait_until 20 eval '[ "$(reloads)" -gt "$loaded" ]'
}
