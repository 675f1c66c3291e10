/* SPDX-License-Identifier: Apache-2.0 */
/* creto trust policy: the newest validators of a trust file, in the format tlog-policy of C2SP. */
#include <stdlib.h>

#include "cli/audit/receipts.h"

struct witness {
    uint64_t stake;
    char name[CR_NAME_BYTES_MAX + 1];
    struct cr_public_key key;
};

static int by_stake(const void *a, const void *b)
{
    const struct witness *x = a, *y = b;
    return x->stake != y->stake ? (x->stake < y->stake ? -1 : 1) : strcmp(x->name, y->name);
}

static uint32_t list_witnesses(const struct cr_trust *trust, json_t *stakes, struct witness *out)
{
    uint32_t count = 0;
    const char *signer;
    json_t *stake;
    json_object_foreach(stakes, signer, stake)
    {
        out[count].stake = (uint64_t)json_integer_value(stake);
        cr_trust_name_of(signer, out[count].name);
        count += cr_json_read_hex(json_array_get(json_object_get(trust->keys, signer), 0),
                                  out[count].key.bytes, CR_MLDSA44_KEY_BYTES);
    }
    qsort(out, count, sizeof *out, by_stake);
    return count;
}

/* As a verifier key of signed notes. */
static void print_key(const char *name, const struct cr_public_key *key)
{
    uint8_t id[4], typed[1 + CR_MLDSA44_KEY_BYTES] = {6},
                             text[CR_BASE64_BYTES(sizeof typed) + 2] = {0};
    struct cr_writer out = cr_writer_of(text, sizeof text);
    cr_cosigner_key_id(name, key, id);
    memcpy(typed + 1, key->bytes, CR_MLDSA44_KEY_BYTES);
    cr_line_write_base64(&out, typed, sizeof typed);
    printf("%s+%02x%02x%02x%02x+%s", name, id[0], id[1], id[2], id[3], (const char *)text);
}

static void print_policy(const struct cr_trust *trust, const struct witness *all, uint32_t count,
                         uint32_t needed)
{
    const struct cr_tree_head head =
        cr_tree_head_of(trust->chain, &trust->genesis_id, CR_TREE_OF_LOG, &(struct cr_summary){0});
    char name[CR_NOTE_NAME_BYTES];
    for (uint32_t i = 0; i < count; i++) {
        printf("log ");
        print_key(head.origin, &all[i].key);
    }
    for (uint32_t i = 0; i < count; i++) {
        cr_cosigner_name(trust->chain, all[i].name, name);
        printf("witness %s ", name);
        print_key(name, &all[i].key);
    }
    printf("group validators %u", needed);
    for (uint32_t i = 0; i < count; i++)
        printf(" creto/%s/%s", trust->chain, all[i].name);
    printf("\nquorum validators\n");
}

static int run_trust_policy(const struct cr_command *command, int words, char **word)
{
    static struct cr_words files;
    static struct witness all[CR_VALIDATORS_MAX];
    struct cr_trust trust;
    uint64_t total, stake = 0;
    uint32_t needed = 0;
    int code = cr_options_read(command, words, word, NULL, 0, &files);
    if (code >= 0) return code;
    if (!cr_cli_trust_load(files.count > 0 ? files.list[0] : "trust.json", true, &trust, &code))
        return code;
    const json_t *newest = json_array_get(trust.committees, json_array_size(trust.committees) - 1);
    const uint64_t quorum = cr_trust_quorum_of(newest, &total);
    const uint32_t count = list_witnesses(&trust, json_object_get(newest, "stakes"), all);
    while (needed < count && stake < quorum)
        stake += all[needed++].stake;
    if (stake < quorum)
        return cr_cli_fail(CR_EXIT_UNKNOWN, "too many keys are missing; run 'creto trust update'");
    print_policy(&trust, all, count, needed);
    return CR_EXIT_OK;
}

const struct cr_command cr_policy_commands[] = {
    {"trust policy", "[FILE]", run_trust_policy,
     "Print a policy for other verifiers of C2SP formats",
     "  $ creto trust policy trust.json > policy.txt\n\n"
     "Such verifiers count signers instead of stake, so the policy requires the smallest number\n"
     "that is always a quorum. With unequal stakes, they may refuse a valid receipt.\n",
     NULL},
    {0},
};
