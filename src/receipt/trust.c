/* SPDX-License-Identifier: Apache-2.0 */
#include "receipt/trust.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/name.h"

#define ADVICE                                                       \
    "ask for a newer network file. If you can query the nodes, run " \
    "'creto trust update', or else 'creto receipt renew'"

uint64_t cr_trust_era(const struct cr_trust *trust)
{
    const json_t *newest = cr_trust_newest(trust);
    const char *signer = json_object_iter_key(json_object_iter(json_object_get(newest, "stakes")));
    const char *slash = signer != NULL ? strrchr(signer, '/') : NULL;
    return slash != NULL ? strtoull(slash + 1, NULL, 10) : 0;
}

void cr_trust_name_of(const char *signer, char out[CR_NAME_BYTES_MAX + 1])
{
    (void)snprintf(out, CR_NAME_BYTES_MAX + 1, "%.*s", (int)strcspn(signer, "/"), signer);
}

/* ---- the file ---- */

size_t cr_trust_count(const struct cr_trust *trust)
{
    return json_array_size(trust->earlier) + json_array_size(trust->committees);
}

json_t *cr_trust_committee(const struct cr_trust *trust, size_t i)
{
    const size_t earlier = json_array_size(trust->earlier);
    return i < earlier ? json_array_get(trust->earlier, i)
                       : json_array_get(trust->committees, i - earlier);
}

json_t *cr_trust_newest(const struct cr_trust *trust)
{
    return cr_trust_committee(trust, cr_trust_count(trust) - 1);
}

const char *cr_trust_find_signer(json_t *stakes, const char *name)
{
    const size_t count = strlen(name);
    const char *signer;
    json_t *stake;
    json_object_foreach(stakes, signer, stake)
    {
        if (strncmp(signer, name, count) == 0 && signer[count] == '/') return signer;
    }
    return NULL;
}

/* UINT64_MAX: the committee has no such limit. */
static uint64_t limit_of(const json_t *committee, const char *name)
{
    const json_t *limit = json_object_get(committee, name);
    return limit ? (uint64_t)json_integer_value(limit) : UINT64_MAX;
}

static bool is_committee(const json_t *committee)
{
    json_t *stakes = json_object_get(committee, "stakes"), *stake;
    static const char *const limits[] = {"last_commit", "last_ms", "kept_commit"};
    const char *signer;
    uint64_t total = 0;
    for (size_t i = 0; i < CR_COUNT_OF(limits); i++) {
        const json_t *limit = json_object_get(committee, limits[i]);
        if (limit && !cr_json_is_count(limit)) return false;
    }
    json_object_foreach(stakes, signer, stake)
    {
        char name[CR_NAME_BYTES_MAX + 1];
        cr_trust_name_of(signer, name);
        total += (uint64_t)json_integer_value(stake);
        if (!cr_name_ok(name) || json_integer_value(stake) <= 0 || total > INT64_MAX) return false;
    }
    return total > 0 && json_object_size(stakes) <= CR_VALIDATORS_MAX &&
           cr_json_is_count(json_object_get(committee, "epoch"));
}

static bool are_keys(json_t *all)
{
    uint8_t key[CR_MLDSA44_KEY_BYTES];
    const char *signer;
    json_t *keys;
    json_object_foreach(all, signer, keys)
    {
        if (!json_is_array(keys)) return false;
        for (size_t i = 0; i < json_array_size(keys); i++)
            if (!cr_json_read_hex(json_array_get(keys, i), key, sizeof key)) return false;
    }
    return json_is_object(all);
}

/* The name of a damaged member; NULL: there is none. */
static const char *read_members(const json_t *json, struct cr_trust *out)
{
    out->chain = cr_json_word(json_object_get(json, "chain"));
    out->committees = json_object_get(json, "committees");
    out->earlier = json_object_get(json, "earlier");
    out->keys = json_object_get(json, "keys");
    if (!out->chain || !cr_name_ok(out->chain)) return "chain";
    if (!cr_json_read_hex(json_object_get(json, "genesis_id"), out->genesis_id.bytes,
                          CR_HASH_BYTES))
        return "genesis_id";
    if (json_array_size(out->committees) == 0) return "committees";
    for (size_t i = 0; i < json_array_size(out->committees); i++)
        if (!is_committee(json_array_get(out->committees, i))) return "committees";
    if (out->earlier && !json_is_array(out->earlier)) return "earlier";
    for (size_t i = 0; i < json_array_size(out->earlier); i++) {
        const json_t *committee = json_array_get(out->earlier, i);
        if (!is_committee(committee) || !json_object_get(committee, "kept_commit"))
            return "earlier";
    }
    return are_keys(out->keys) ? NULL : "keys";
}

bool cr_trust_read(const json_t *json, struct cr_trust *out, char why[CR_JSON_WHY_BYTES])
{
    const char *format = cr_json_word(json_object_get(json, "format"));
    const char *damaged = read_members(json, out);
    if (!format || strcmp(format, CR_TRUST_FORMAT) != 0)
        return cr_json_refuse(why, "it is not a trust file; 'creto trust new' creates one");
    return !damaged ||
           cr_json_refuse(why, "its \"%s\" is damaged; 'creto trust new' creates a new file",
                          damaged);
}

/* `signers` NULL: of all. */
static uint64_t stake_of(const json_t *committee, const json_t *signers)
{
    json_t *stakes = json_object_get(committee, "stakes"), *stake;
    const char *signer;
    uint64_t sum = 0;
    json_object_foreach(stakes, signer, stake)
    {
        if (!signers || json_object_get(signers, signer))
            sum += (uint64_t)json_integer_value(stake);
    }
    return sum;
}

uint64_t cr_trust_quorum_of(const json_t *committee, uint64_t *total)
{
    *total = stake_of(committee, NULL);
    return *total - (*total - 1) / 3;
}

/* ---- signatures ---- */

/* Key ids are short, so a validator can make one that another has. */
static enum cr_err try_keys(const json_t *keys, const struct cr_tree_head *head,
                            const struct cr_cosignature *line)
{
    enum cr_err err = CR_ERR_UNAVAILABLE;
    for (size_t i = 0; i < json_array_size(keys) && err != CR_OK; i++) {
        struct cr_public_key key = {.alg = CR_ALG_MLDSA44};
        uint8_t id[sizeof line->value.key_id];
        if (!cr_json_read_hex(json_array_get(keys, i), key.bytes, CR_MLDSA44_KEY_BYTES)) continue;
        cr_cosigner_key_id(line->name, &key, id);
        if (memcmp(id, line->value.key_id, sizeof id) == 0)
            err = cr_cosignature_is_valid(line, head, &key) ? CR_OK : CR_ERR_SIGNATURE;
    }
    return err;
}

/* Adds who has signed to the set `signers`. Any validator may sign in the name of the log, which
 * does not count. */
static enum cr_err check_line(const struct cr_trust *trust, const struct cr_tree_head *head,
                              const struct cr_cosignature *line, json_t *signers)
{
    const bool is_of_log = strcmp(line->name, head->origin) == 0;
    enum cr_err verdict = CR_ERR_UNAVAILABLE;
    const char *signer;
    json_t *keys;
    json_object_foreach(trust->keys, signer, keys)
    {
        char validator[CR_NAME_BYTES_MAX + 1], name[CR_NOTE_NAME_BYTES];
        cr_trust_name_of(signer, validator);
        cr_cosigner_name(trust->chain, validator, name);
        if (!is_of_log && strcmp(name, line->name) != 0) continue;
        const enum cr_err err = try_keys(keys, head, line);
        if (err == CR_OK && is_of_log) return CR_OK;
        if (err == CR_OK) json_object_set_new(signers, signer, json_true());
        if (err != CR_ERR_UNAVAILABLE && verdict != CR_OK) verdict = err;
    }
    return verdict;
}

static bool add_name(struct cr_quorum *quorum, const struct cr_cosignature *line)
{
    const char *name = strrchr(line->name, '/') + 1;
    for (uint32_t i = 0; i < quorum->count; i++)
        if (strcmp(quorum->names[i], name) == 0) return false;
    if (quorum->count == CR_VALIDATORS_MAX) return false;
    cr_trust_name_of(name, quorum->names[quorum->count++]);
    return true;
}

/* Lines of unknown keys do not count. `unknown` gets the name of one that is not of the log. */
static bool check_lines(const struct cr_trust *trust, const struct cr_tree_head *head,
                        struct cr_reader *in, json_t *signers, struct cr_quorum *out,
                        char unknown[CR_NOTE_NAME_BYTES], char *why)
{
    struct cr_cosignature line;
    for (uint32_t i = 0; cr_cosignature_next(in, &line); i++) {
        const bool is_first = i == 0;
        in->bad = i > CR_VALIDATORS_MAX || is_first != (strcmp(line.name, head->origin) == 0);
        if (in->bad) break;
        const enum cr_err err = check_line(trust, head, &line, signers);
        if (err == CR_ERR_UNAVAILABLE && !is_first) memcpy(unknown, line.name, sizeof line.name);
        if (err == CR_ERR_UNAVAILABLE || (err == CR_OK && (is_first || add_name(out, &line))))
            continue;
        return cr_json_refuse(why, "signatures: that of %s is %s", is_first ? "the log" : line.name,
                              err == CR_OK ? "repeated" : "false");
    }
    return !in->bad || cr_json_refuse(why, "signatures: line %zu is malformed", cr_lines_fault(in));
}

static bool find_quorum(const struct cr_trust *trust, const json_t *signers, struct cr_quorum *out)
{
    for (size_t i = cr_trust_count(trust); i-- > 0;) {
        const json_t *committee = cr_trust_committee(trust, i);
        out->kept_commit = limit_of(committee, "kept_commit");
        out->epoch = (uint64_t)json_integer_value(json_object_get(committee, "epoch"));
        out->needed = cr_trust_quorum_of(committee, &out->total);
        out->stake = stake_of(committee, signers);
        if (out->stake >= out->needed) return true;
    }
    return false;
}

/* Whether one of the signers is correct, as long as this committee is in charge. */
static bool have_a_third(const json_t *committee, const json_t *signers)
{
    return stake_of(committee, signers) > (stake_of(committee, NULL) - 1) / 3;
}

/* Old keys may be stolen, so they prove nothing after their time. A node that lags can collect a
 * quorum of a committee that has just ended; a third of a later one is enough beside that. */
static enum cr_err check_end(const struct cr_trust *trust, const json_t *signers,
                             struct cr_moment moment, struct cr_quorum *out, char *why)
{
    const size_t count = cr_trust_count(trust);
    if (moment.commit > out->kept_commit) {
        (void)cr_json_refuse(why, "abandoned: a recovery has undone all commits after %" PRIu64,
                             out->kept_commit);
        return CR_ERR_SIGNATURE;
    }
    for (size_t i = count; i-- > 0;) {
        const json_t *committee = cr_trust_committee(trust, i);
        out->is_retired = i + 1 < count;
        if (moment.commit <= limit_of(committee, "last_commit") &&
            moment.timestamp_ms <= limit_of(committee, "last_ms") &&
            have_a_third(committee, signers))
            return CR_OK;
    }
    (void)cr_json_refuse(
        why, "quorum: its signers were replaced before commit %" PRIu64 " or its time; " ADVICE,
        moment.commit);
    return CR_ERR_UNAVAILABLE;
}

static bool lacks_all_keys(const struct cr_trust *trust)
{
    const char *signer;
    json_t *keys;
    json_object_foreach(trust->keys, signer, keys)
    {
        if (json_array_size(keys) > 0) return false;
    }
    return json_object_size(trust->keys) > 0;
}

static enum cr_err refuse_quorum(const struct cr_trust *trust, const char *unknown, char *why)
{
    if (lacks_all_keys(trust)) {
        (void)cr_json_refuse(why, "quorum: the file was written before the nodes ran, and lacks "
                                  "their keys; ask a member to run 'creto context update FILE'");
    } else if (unknown[0] != 0) {
        (void)cr_json_refuse(why, "quorum: the trust file does not have this key of %s; " ADVICE,
                             unknown);
    } else {
        (void)cr_json_refuse(why, "quorum: the signers have too little stake in every epoch of the "
                                  "trust file; " ADVICE);
    }
    return CR_ERR_UNAVAILABLE;
}

enum cr_err cr_trust_check(const struct cr_trust *trust, const struct cr_tree_head *head,
                           struct cr_moment moment, struct cr_reader *in, struct cr_quorum *out,
                           char why[CR_JSON_WHY_BYTES])
{
    json_t *signers = json_object();
    CR_ASSERT(signers != NULL); /* like the verifier, it gives no verdict without memory */
    out->count = 0;
    char unknown[CR_NOTE_NAME_BYTES] = "";
    enum cr_err err =
        check_lines(trust, head, in, signers, out, unknown, why) ? CR_OK : CR_ERR_SIGNATURE;
    if (err == CR_OK && !find_quorum(trust, signers, out)) err = refuse_quorum(trust, unknown, why);
    if (err == CR_OK) err = check_end(trust, signers, moment, out, why);
    json_decref(signers);
    return err;
}
