/* SPDX-License-Identifier: Apache-2.0 */
#include "pkcs11/objects.h"

#include <stdio.h>
#include <sys/random.h>

#define HMAC_SUFFIX ".creto-hmac"
#define FLAG(type, is_set)                          \
    {                                               \
        type, &(CK_BBOOL){is_set}, sizeof(CK_BBOOL) \
    }
#define NUMBER(type, number)                        \
    {                                               \
        type, &(CK_ULONG){number}, sizeof(CK_ULONG) \
    }
#define SECRET_FLAGS                                                           \
    FLAG(CKA_TOKEN, true), FLAG(CKA_PRIVATE, true), FLAG(CKA_SENSITIVE, true), \
        FLAG(CKA_EXTRACTABLE, false), FLAG(CKA_SIGN, true)

enum { ID_BYTES = 16, HMAC_KEY_BYTES = 32 };

struct label {
    char text[CR_URI_VALUE_BYTES + sizeof HMAC_SUFFIX];
};

static struct label label_of(const struct cr_p11_token *token, CK_OBJECT_CLASS class)
{
    struct label label;
    (void)snprintf(label.text, sizeof label.text, "%s%s", token->uri.object.bytes,
                   class == CKO_SECRET_KEY ? HMAC_SUFFIX : "");
    return label;
}

/* *out becomes 0 if there is none. Several are an error. */
static bool find_key(struct cr_p11_token *token, CK_OBJECT_CLASS class, CK_OBJECT_HANDLE *out)
{
    struct label label = label_of(token, class);
    struct cr_uri_value *id = &token->uri.id;
    CK_ATTRIBUTE wanted[] = {NUMBER(CKA_CLASS, class),
                             {CKA_LABEL, label.text, strlen(label.text)},
                             {CKA_ID, id->bytes, id->count}};
    const bool has_id = id->is_given && class != CKO_SECRET_KEY;
    CK_OBJECT_HANDLE first = 0, second = 0;
    CK_ULONG found = 0, more = 0;
    if (!CR_P11_CALL(token, C_FindObjectsInit, token->session, wanted, has_id ? 3 : 2) ||
        !CR_P11_CALL(token, C_FindObjects, token->session, &first, 1, &found) ||
        !CR_P11_CALL(token, C_FindObjects, token->session, &second, 1, &more) ||
        !CR_P11_CALL(token, C_FindObjectsFinal, token->session))
        return false;
    if (more > 0) {
        return cr_pkcs11_fail(&token->answer, CR_ERR_CONFIG,
                              "the hardware module has several keys with the label '%s'; %s",
                              label.text,
                              has_id || class == CKO_SECRET_KEY ? "give the others another label"
                                                                : "add the id of one to the URI");
    }
    *out = found > 0 ? first : 0;
    return true;
}

/* A token that has forgotten the login hides its secret keys, which does not mean that they are
 * missing. */
static bool check_login(struct cr_p11_token *token)
{
    CK_SESSION_INFO info;
    if (!CR_P11_CALL(token, C_GetSessionInfo, token->session, &info)) return false;
    if (!(token->info.flags & CKF_LOGIN_REQUIRED) || info.state == CKS_RO_USER_FUNCTIONS ||
        info.state == CKS_RW_USER_FUNCTIONS)
        return true;
    return cr_p11_succeeded(token, "C_GetSessionInfo", CKR_USER_NOT_LOGGED_IN);
}

static bool get_key(struct cr_p11_token *token, CK_OBJECT_CLASS class, CK_OBJECT_HANDLE *out)
{
    if (!find_key(token, class, out)) return false;
    if (*out != 0) return true;
    if (!check_login(token)) return false;
    const struct label label = label_of(token, class);
    return cr_pkcs11_fail(&token->answer, CR_ERR_NOT_FOUND,
                          "the hardware module has no %s key with the label '%s'%s; see "
                          "docs/guides/hardware-keys.md",
                          class == CKO_PUBLIC_KEY ? "public" : "secret", label.text,
                          token->uri.id.is_given && class != CKO_SECRET_KEY ? " and that id" : "");
}

bool cr_p11_check_unique(struct cr_p11_token *token)
{
    return find_key(token, CKO_PUBLIC_KEY, &(CK_OBJECT_HANDLE){0});
}

/* ---- new keys ---- */

static bool choose_id(struct cr_p11_token *token, uint8_t id[ID_BYTES])
{
    return getrandom(id, ID_BYTES, 0) == ID_BYTES ||
           cr_pkcs11_fail(&token->answer, CR_ERR_CRYPTO, "no random bytes");
}

static void note_made(struct cr_p11_token *token, CK_OBJECT_HANDLE object)
{
    CR_ASSERT(token->made_count < CR_COUNT_OF(token->made));
    token->made[token->made_count++] = object;
}

/* The policy of a module may override the template. */
static bool check_secret(struct cr_p11_token *token, CK_OBJECT_HANDLE key)
{
    CK_BBOOL is_sensitive = false, is_extractable = true;
    CK_ATTRIBUTE flags[] = {{CKA_SENSITIVE, &is_sensitive, sizeof is_sensitive},
                            {CKA_EXTRACTABLE, &is_extractable, sizeof is_extractable}};
    if (!CR_P11_CALL(token, C_GetAttributeValue, token->session, key, flags, CR_COUNT_OF(flags)))
        return false;
    if (is_sensitive && !is_extractable) return true;
    return cr_pkcs11_fail(&token->answer, CR_ERR_CRYPTO,
                          "the hardware module makes keys that can be extracted; check its policy");
}

static bool make_pair(struct cr_p11_token *token, CK_ULONG parameter_set)
{
    uint8_t id[ID_BYTES];
    const CK_ATTRIBUTE label = {CKA_LABEL, token->uri.object.bytes, token->uri.object.count};
    CK_ATTRIBUTE public[] = {FLAG(CKA_TOKEN, true),
                             FLAG(CKA_PRIVATE, false),
                             FLAG(CKA_VERIFY, true),
                             NUMBER(CR_CKA_PARAMETER_SET, parameter_set),
                             label,
                             {CKA_ID, id, sizeof id}};
    CK_ATTRIBUTE private[] = {SECRET_FLAGS, label, {CKA_ID, id, sizeof id}};
    CK_MECHANISM mechanism = {.mechanism = CR_CKM_ML_DSA_KEY_PAIR_GEN};
    CK_OBJECT_HANDLE public_key, private_key;
    if (!choose_id(token, id) ||
        !CR_P11_CALL(token, C_GenerateKeyPair, token->session, &mechanism, public,
                     CR_COUNT_OF(public), private, CR_COUNT_OF(private), &public_key, &private_key))
        return false;
    note_made(token, public_key);
    note_made(token, private_key);
    return check_secret(token, private_key);
}

static bool provide_hmac_key(struct cr_p11_token *token)
{
    uint8_t id[ID_BYTES];
    struct label label = label_of(token, CKO_SECRET_KEY);
    CK_ATTRIBUTE secret[] = {SECRET_FLAGS,
                             NUMBER(CKA_VALUE_LEN, HMAC_KEY_BYTES),
                             {CKA_LABEL, label.text, strlen(label.text)},
                             {CKA_ID, id, sizeof id}};
    CK_MECHANISM mechanism = {.mechanism = CKM_GENERIC_SECRET_KEY_GEN};
    CK_OBJECT_HANDLE key = 0;
    if (!find_key(token, CKO_SECRET_KEY, &key)) return false;
    if (key != 0) return true;
    if (!choose_id(token, id) || !cr_p11_allow_writes(token) ||
        !CR_P11_CALL(token, C_GenerateKey, token->session, &mechanism, secret, CR_COUNT_OF(secret),
                     &key))
        return false;
    note_made(token, key);
    return check_secret(token, key);
}

/* 0: unknown. */
static CK_ULONG parameter_set_of(const char *algorithm)
{
    static const char *const names[] = {"ML-DSA-44", "ML-DSA-65", "ML-DSA-87"};
    for (size_t i = 0; i < CR_COUNT_OF(names); i++) {
        if (strcmp(algorithm, names[i]) == 0) return i + 1;
    }
    return 0;
}

bool cr_p11_new(struct cr_p11_token *token, const char *algorithm)
{
    CK_OBJECT_HANDLE public_key = 0, private_key = 0;
    const CK_ULONG parameter_set = parameter_set_of(algorithm);
    if (parameter_set == 0)
        return cr_pkcs11_fail(&token->answer, CR_ERR_CONFIG, "unknown algorithm");
    if (token->uri.id.is_given) /* a module may replace an older key that has the same id */
        return cr_pkcs11_fail(&token->answer, CR_ERR_CONFIG,
                              "a new key gets a random id; leave the id out of the URI");
    if (!find_key(token, CKO_PUBLIC_KEY, &public_key) ||
        !find_key(token, CKO_PRIVATE_KEY, &private_key))
        return false;
    if (public_key != 0 || private_key != 0) {
        return cr_pkcs11_fail(&token->answer, CR_ERR_EXISTS,
                              "the hardware module has a key with the label '%s' already; choose "
                              "another label, or write that key's file with 'creto key attach'",
                              token->uri.object.bytes);
    }
    /* Another process may have taken the label meanwhile. */
    return cr_p11_allow_writes(token) && make_pair(token, parameter_set) &&
           cr_p11_check_unique(token) && provide_hmac_key(token);
}

bool cr_p11_attach(struct cr_p11_token *token)
{
    return get_key(token, CKO_PRIVATE_KEY, &token->private_key) && provide_hmac_key(token);
}

bool cr_p11_undo(struct cr_p11_token *token)
{
    for (; token->made_count > 0; token->made_count--) {
        if (!CR_P11_CALL(token, C_DestroyObject, token->session,
                         token->made[token->made_count - 1]))
            return false;
    }
    return true;
}

/* ---- uses ---- */

static bool set_length(struct cr_p11_token *token, CK_ULONG count)
{
    if (count > sizeof token->answer.bytes)
        return cr_pkcs11_fail(&token->answer, CR_ERR_CRYPTO,
                              "the hardware module gives an answer that is too long");
    token->answer.count = count;
    return true;
}

bool cr_p11_public(struct cr_p11_token *token)
{
    CK_OBJECT_HANDLE key = 0;
    CK_ATTRIBUTE bytes = {CKA_VALUE, token->answer.bytes, sizeof token->answer.bytes};
    return get_key(token, CKO_PRIVATE_KEY, &token->private_key) &&
           get_key(token, CKO_PUBLIC_KEY, &key) &&
           CR_P11_CALL(token, C_GetAttributeValue, token->session, key, &bytes, 1) &&
           set_length(token, bytes.ulValueLen);
}

static bool sign_with(struct cr_p11_token *token, CK_OBJECT_HANDLE key, CK_MECHANISM mechanism,
                      struct cr_pkcs11_field *message)
{
    CK_ULONG count = sizeof token->answer.bytes;
    return CR_P11_CALL(token, C_SignInit, token->session, &mechanism, key) &&
           CR_P11_CALL(token, C_Sign, token->session, (uint8_t *)message->bytes, message->count,
                       token->answer.bytes, &count) &&
           set_length(token, count);
}

bool cr_p11_sign(struct cr_p11_token *token, struct cr_pkcs11_field *context,
                 struct cr_pkcs11_field *message)
{
    struct cr_sign_context added = {CR_CKH_HEDGE_PREFERRED, context->bytes, context->count};
    if (token->private_key == 0 && !get_key(token, CKO_PRIVATE_KEY, &token->private_key))
        return false;
    return sign_with(token, token->private_key, (CK_MECHANISM){CR_CKM_ML_DSA, &added, sizeof added},
                     message);
}

bool cr_p11_hmac(struct cr_p11_token *token, struct cr_pkcs11_field *message)
{
    CK_OBJECT_HANDLE key = 0;
    return get_key(token, CKO_SECRET_KEY, &key) &&
           sign_with(token, key, (CK_MECHANISM){.mechanism = CKM_SHA256_HMAC}, message);
}
