/* SPDX-License-Identifier: Apache-2.0 */
/* credentials.h: whom a client trusts, and what it shows: the files of its options. */
#ifndef CR_CLIENT_CREDENTIALS_H
#define CR_CLIENT_CREDENTIALS_H

#include "client/client.h"
#include "client/url.h"
#include "config/path.h"
#include "config/text_file.h"
#include "net/tls.h"
#include "receipt/trust.h"
#include "wire/tx.h"

enum { CR_NO_SEAT = CR_VALIDATORS_MAX, CR_TOKEN_BYTES_MAX = 512 };

enum { CR_FILE_TOKENS, CR_FILE_AUTHORITIES, CR_FILE_CERTIFICATE, CR_FILE_TRUST, CR_FILES };

struct cr_credentials {
    /* from files that are read again when they change */
    char *paths[CR_FILES]; /* NULL: not given */
    struct cr_renewal renewals[CR_FILES];
    struct cr_text_file tokens;
    SSL_CTX *tls;    /* see cr_credentials_tls */
    int64_t retry_s; /* when a refused certificate becomes valid; 0: none waits */
    json_t *trust_json;
    struct cr_trust trust; /* `chain` is NULL without one */

    struct cr_tls quic; /* with a genesis, like the rest */
    struct cr_hash genesis_id;
    char chain[2 * CR_TX_CHAIN_BYTES + 1]; /* as in the header Creto-Chain; also of a trust file */
    uint64_t stake_total;
    uint32_t seats_count;
    struct cr_known_seat {
        char name[CR_NAME_BYTES_MAX + 1];
        uint64_t stake;
        uint8_t key[CR_MLDSA65_KEY_BYTES];
    } * seats;
};

/* *out is all zero before. Free it also after an error. */
CR_MUST_CHECK enum cr_err cr_credentials_load(const struct cr_client_options *options,
                                              struct cr_credentials *out, char why[CR_WHY_BYTES]);
/* Call it about once a second. CR_ERR_NOT_FOUND: no file has changed. After another error, what
 * that file said before stays. */
CR_MUST_CHECK enum cr_err cr_credentials_renew(struct cr_credentials *credentials,
                                               char why[CR_WHY_BYTES]);
/* Replaces the trust file in memory, and keeps a reference. False: it is refused. */
CR_MUST_CHECK bool cr_credentials_use_trust(struct cr_credentials *credentials, json_t *json,
                                            char why[CR_JSON_WHY_BYTES]);
void cr_credentials_free(struct cr_credentials *credentials);
/* Reads the system's authorities when they are first needed, which takes some time. NULL:
 * failed. */
SSL_CTX *cr_credentials_tls(struct cr_credentials *credentials);

/* Copies the token of the last line with this URL, if there is one. Returns the number of the first
 * line that is wrong, or 0. */
unsigned cr_token_file_find(const char *text, size_t count, const struct cr_url *url,
                            char token[CR_TOKEN_BYTES_MAX]);

/* Chooses the code for ML-DSA, unless the program has done that. cr_client_open and
 * cr_client_key_load call it first. Whatever else verifies or signs needs a client or a key. */
void cr_credentials_start_crypto(void);
/* Writes a sentence, and returns `err`. */
enum cr_err cr_client_fail(char why[CR_WHY_BYTES], enum cr_err err, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* Whether it has only ASCII, and no space or control character. */
bool cr_client_is_word(const char *text);

#endif
