# SPDX-License-Identifier: Apache-2.0
accepts_the_token() { creto status --api "$(url_of 1)" --ca-file ca.crt --token-file "$server/billing.tokens"; }
before() { [[ $1 != *curl* ]] || eventually accepts_the_token; }
found
