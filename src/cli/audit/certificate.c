/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/audit/certificate.h"

#include <inttypes.h>

#include "audit/epoch_json.h"

/* The validators of an epoch with their keys, until the next call. NULL: they are not known. */
static struct cr_epoch_proof *read_validators(struct cr_urls *urls, uint64_t epoch)
{
    static struct cr_epoch_proof table;
    char path[64];
    struct cr_read read;
    (void)snprintf(path, sizeof path, "/v1/epochs/%" PRIu64 "?full=1", epoch);
    const bool is_read =
        cr_cli_read(urls, CR_GET(path, .compares_all_but = "votes summary"), &read) == CR_FOUND &&
        cr_epoch_table_from_json(read.json, &table);
    cr_read_free(&read);
    return is_read ? &table : NULL;
}

static bool are_valid(const json_t *votes, const struct cr_hash *origin,
                      const struct cr_epoch_proof *signers)
{
    uint8_t signature[CR_MLDSA65_SIG_BYTES];
    struct cr_committee committee;
    uint64_t stake = 0, seat_least = 0;
    for (size_t i = 0; i < json_array_size(votes); i++) {
        const json_t *vote = json_array_get(votes, i);
        const uint64_t seat = cr_client_number(vote, "seat");
        if (seat < seat_least || seat >= signers->count || signers->stake[seat] == 0 ||
            !cr_json_read_hex(json_object_get(vote, "signature"), signature, sizeof signature) ||
            !cr_epoch_vote_valid(origin, &signers->added[seat].consensus_key, signature))
            return false;
        seat_least = seat + 1;
        stake += signers->stake[seat];
    }
    return cr_committee_init(&committee, origin, 1, signers->stake, signers->count) == CR_OK &&
           stake >= committee.quorum;
}

/* The signers of the first certificate of an era are in none, so its own validators stand in for
 * them. If they differ, only 'creto epoch verify' can judge the votes. */
static void choose_votes(struct cr_urls *urls, json_t *certificate)
{
    const uint64_t epoch = cr_client_number(certificate, "epoch");
    const bool is_first = epoch <= cr_max(2, cr_era_start(epoch));
    const struct cr_epoch_proof *signers = read_validators(urls, is_first ? epoch : epoch - 1);
    struct cr_hash origin;
    char path[64];
    if (signers == NULL ||
        !cr_json_read_hex(json_object_get(certificate, "origin"), origin.bytes, sizeof origin))
        return;
    bool is_signed = are_valid(json_object_get(certificate, "votes"), &origin, signers);
    (void)snprintf(path, sizeof path, "/v1/epochs/%" PRIu64, epoch);
    for (uint32_t node = 0; node < urls->count && !is_signed; node++) {
        struct cr_read read;
        is_signed = cr_cli_read(urls, CR_GET_FROM(node, path), &read) == CR_FOUND &&
                    are_valid(json_object_get(read.json, "votes"), &origin, signers);
        if (is_signed) json_object_set(certificate, "votes", json_object_get(read.json, "votes"));
        cr_read_free(&read);
    }
    if (!is_signed && !is_first)
        (void)cr_cli_fail(CR_EXIT_OK, "warning: no node has valid votes for epoch %" PRIu64, epoch);
}

enum cr_found cr_cli_certificate_read(struct cr_urls *urls, const char *path, struct cr_read *out)
{
    const enum cr_found found = cr_cli_read(urls, CR_GET(path, .compares_all_but = "votes"), out);
    if (found == CR_FOUND && cr_client_compares(urls->client)) choose_votes(urls, out->json);
    return found;
}
