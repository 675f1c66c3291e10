/* SPDX-License-Identifier: Apache-2.0 */
#include "pkcs11/token.h"

#include <dlfcn.h>
#include <stdio.h>

enum { SLOTS_MAX = 1024 };

static const char away[] = "is not available", lost[] = "has lost its session",
                  wrong_pin[] = "has refused the PIN as wrong; a few more wrong ones may lock it",
                  locked[] = "is locked; its administrator must set a new PIN",
                  unable[] =
                      "lacks a mechanism; Creto needs ML-DSA with a context, and HMAC-SHA256",
                  refuses[] = "refuses", full[] = "is full";

#define RESULT(code, err, text) \
    {                           \
        code, #code, err, text  \
    }
static const struct {
    CK_RV code;
    const char *name;
    enum cr_err err;
    const char *text;
} results[] = {
    RESULT(CKR_PIN_INCORRECT, CR_ERR_PERMISSION, wrong_pin),
    RESULT(CKR_PIN_INVALID, CR_ERR_PERMISSION, wrong_pin),
    RESULT(CKR_PIN_LEN_RANGE, CR_ERR_PERMISSION, wrong_pin),
    RESULT(CKR_PIN_EXPIRED, CR_ERR_PERMISSION, locked),
    RESULT(CKR_PIN_LOCKED, CR_ERR_PERMISSION, locked),
    RESULT(CKR_USER_PIN_NOT_INITIALIZED, CR_ERR_PERMISSION, locked),
    RESULT(CKR_DEVICE_ERROR, CR_ERR_UNAVAILABLE, away),
    RESULT(CKR_DEVICE_REMOVED, CR_ERR_UNAVAILABLE, away),
    RESULT(CKR_FUNCTION_FAILED, CR_ERR_UNAVAILABLE, away),
    RESULT(CKR_GENERAL_ERROR, CR_ERR_UNAVAILABLE, away),
    RESULT(CKR_SLOT_ID_INVALID, CR_ERR_UNAVAILABLE, away),
    RESULT(CKR_TOKEN_NOT_PRESENT, CR_ERR_UNAVAILABLE, away),
    RESULT(CKR_TOKEN_NOT_RECOGNIZED, CR_ERR_UNAVAILABLE, away),
    RESULT(CKR_SESSION_COUNT, CR_ERR_UNAVAILABLE, away),
    RESULT(CKR_HOST_MEMORY, CR_ERR_UNAVAILABLE, away),
    RESULT(CKR_CRYPTOKI_NOT_INITIALIZED, CR_ERR_UNAVAILABLE, lost),
    RESULT(CKR_SESSION_CLOSED, CR_ERR_UNAVAILABLE, lost),
    RESULT(CKR_SESSION_HANDLE_INVALID, CR_ERR_UNAVAILABLE, lost),
    RESULT(CKR_USER_NOT_LOGGED_IN, CR_ERR_UNAVAILABLE, lost),
    RESULT(CKR_KEY_HANDLE_INVALID, CR_ERR_UNAVAILABLE, lost),
    RESULT(CKR_OBJECT_HANDLE_INVALID, CR_ERR_UNAVAILABLE, lost),
    RESULT(CKR_MECHANISM_INVALID, CR_ERR_CRYPTO, unable),
    RESULT(CKR_MECHANISM_PARAM_INVALID, CR_ERR_CRYPTO, unable),
    RESULT(CKR_DEVICE_MEMORY, CR_ERR_CRYPTO, full),
    RESULT(CKR_ARGUMENTS_BAD, CR_ERR_CRYPTO, refuses),
    RESULT(CKR_ATTRIBUTE_TYPE_INVALID, CR_ERR_CRYPTO, refuses),
    RESULT(CKR_ATTRIBUTE_VALUE_INVALID, CR_ERR_CRYPTO, refuses),
    RESULT(CKR_KEY_FUNCTION_NOT_PERMITTED, CR_ERR_CRYPTO, refuses),
    RESULT(CKR_TEMPLATE_INCOMPLETE, CR_ERR_CRYPTO, refuses),
    RESULT(CKR_TEMPLATE_INCONSISTENT, CR_ERR_CRYPTO, refuses),
    RESULT(CKR_TOKEN_WRITE_PROTECTED, CR_ERR_CRYPTO, refuses),
};

bool cr_p11_succeeded(struct cr_p11_token *token, const char *function, CK_RV result)
{
    if (result == CKR_OK) return true;
    for (size_t i = 0; i < CR_COUNT_OF(results); i++) {
        if (results[i].code != result) continue;
        return cr_pkcs11_fail(&token->answer, results[i].err, "the hardware module %s (%s: %s)",
                              results[i].text, function, results[i].name);
    }
    return cr_pkcs11_fail(&token->answer, CR_ERR_CRYPTO, "the hardware module refuses (%s: %#lx)",
                          function, result);
}

static bool load_module(struct cr_p11_token *token, const char *path)
{
    CK_C_GetFunctionList get_functions;
    void *library = dlopen(path, RTLD_NOW | RTLD_LOCAL);
    void *symbol = library ? dlsym(library, "C_GetFunctionList") : NULL;
    if (!symbol)
        return cr_pkcs11_fail(&token->answer, CR_ERR_CONFIG, "cannot load the PKCS#11 module: %s",
                              dlerror());
    memcpy(&get_functions, &symbol, sizeof symbol);
    return cr_p11_succeeded(token, "C_GetFunctionList", get_functions(&token->module));
}

/* NSS takes its parameters in the reserved member, and reads one more pointer behind it. */
static bool start_module(struct cr_p11_token *token, char *parameters)
{
    struct {
        CK_C_INITIALIZE_ARGS standard;
        void *behind;
    } arguments = {.standard.flags = CKF_OS_LOCKING_OK};
    if (parameters[0]) arguments.standard.pReserved = parameters;
    if (CR_P11_CALL(token, C_Initialize, &arguments)) return true;
    const struct cr_pkcs11_answer cause = token->answer;
    return cr_pkcs11_fail(&token->answer, cause.err, "%s; check %sits configuration and parameters",
                          cause.why,
                          cause.err == CR_ERR_UNAVAILABLE ? "that it is running, and then " : "");
}

static bool is_named(const struct cr_uri *uri, CK_SLOT_ID slot, const CK_TOKEN_INFO *info)
{
    char number[24];
    (void)snprintf(number, sizeof number, "%lu", slot);
    return cr_uri_matches(&uri->token, info->label, sizeof info->label) &&
           cr_uri_matches(&uri->manufacturer, info->manufacturerID, sizeof info->manufacturerID) &&
           cr_uri_matches(&uri->model, info->model, sizeof info->model) &&
           cr_uri_matches(&uri->serial, info->serialNumber, sizeof info->serialNumber) &&
           cr_uri_matches(&uri->slot_id, number, sizeof number);
}

/* A token that fails is skipped, so that it does not stop the keys of the module's other tokens. */
static bool choose_token(struct cr_p11_token *token)
{
    CK_SLOT_ID slots[SLOTS_MAX];
    CK_ULONG count = SLOTS_MAX;
    CK_RV failure = CKR_OK;
    char seen[CR_PKCS11_WHY_BYTES] = "";
    size_t matches = 0;
    if (!CR_P11_CALL(token, C_GetSlotList, CK_TRUE, slots, &count)) return false;
    for (size_t i = 0; i < cr_min(count, SLOTS_MAX); i++) {
        CK_TOKEN_INFO info;
        const CK_RV result = token->module->C_GetTokenInfo(slots[i], &info);
        if (result != CKR_OK) {
            failure = result;
            continue;
        }
        const size_t used = strlen(seen);
        (void)snprintf(seen + used, sizeof seen - used, "%s'token=%.*s;slot-id=%lu'",
                       used ? ", " : "", (int)cr_unpadded_length(info.label, sizeof info.label),
                       (const char *)info.label, slots[i]);
        if (!is_named(&token->uri, slots[i], &info)) continue;
        matches++;
        token->slot = slots[i];
        token->info = info;
    }
    if (matches == 1) return true;
    if (matches == 0 && !cr_p11_succeeded(token, "C_GetTokenInfo", failure)) {
        const struct cr_pkcs11_answer cause = token->answer;
        return cr_pkcs11_fail(&token->answer, CR_ERR_UNAVAILABLE,
                              "%s; is the device connected? The URI matches none of the PKCS#11 "
                              "tokens that answer%s%s",
                              cause.why, seen[0] ? ": " : "", seen);
    }
    return cr_pkcs11_fail(&token->answer, matches == 0 ? CR_ERR_UNAVAILABLE : CR_ERR_CONFIG,
                          "the URI matches %s of the hardware module, which has %s",
                          matches == 0 ? "no PKCS#11 token" : "several PKCS#11 tokens",
                          seen[0] ? seen : "none; is the device connected?");
}

/* A script that repeats a wrong PIN in ever new processes must not lock the token either. */
static bool check_tries(struct cr_p11_token *token)
{
    if (token->info.flags & CKF_USER_PIN_LOCKED)
        return cr_pkcs11_fail(&token->answer, CR_ERR_PERMISSION, "the hardware module %s", locked);
    if (!(token->info.flags & CKF_USER_PIN_FINAL_TRY)) return true;
    return cr_pkcs11_fail(&token->answer, CR_ERR_PERMISSION,
                          "one more wrong PIN would lock the hardware module, so none is sent; log "
                          "in once with the tool of its vendor");
}

static void answer_identity(struct cr_p11_token *token)
{
    const CK_TOKEN_INFO *info = &token->info;
    uint8_t *end = mempcpy(token->answer.bytes, info->label, sizeof info->label);
    end = mempcpy(end, info->manufacturerID, sizeof info->manufacturerID);
    end = mempcpy(end, info->serialNumber, sizeof info->serialNumber);
    token->answer.count = (size_t)(end - token->answer.bytes);
}

static bool open_session(struct cr_p11_token *token, CK_FLAGS flags)
{
    CK_SESSION_HANDLE session;
    if (!CR_P11_CALL(token, C_OpenSession, token->slot, CKF_SERIAL_SESSION | flags, NULL, NULL,
                     &session))
        return false;
    token->session = session;
    return true;
}

bool cr_p11_open(struct cr_p11_token *token, const char *module, const char *uri, char *parameters)
{
    const char *fault = cr_uri_decode(uri, &token->uri);
    if (fault)
        return cr_pkcs11_fail(&token->answer, CR_ERR_CONFIG, "invalid PKCS#11 URI: %s", fault);
    if (!load_module(token, module) || !start_module(token, parameters) || !choose_token(token) ||
        !check_tries(token) || !open_session(token, 0))
        return false;
    answer_identity(token);
    return true;
}

bool cr_p11_login(struct cr_p11_token *token, struct cr_pkcs11_field *pin)
{
    const CK_RV result =
        token->module->C_Login(token->session, CKU_USER, (uint8_t *)pin->bytes, pin->count);
    return result == CKR_USER_ALREADY_LOGGED_IN || cr_p11_succeeded(token, "C_Login", result);
}

/* The first session stays open, and all sessions of a process share their login. */
bool cr_p11_allow_writes(struct cr_p11_token *token)
{
    return open_session(token, CKF_RW_SESSION);
}

void cr_p11_close(struct cr_p11_token *token)
{
    if (token->session) (void)token->module->C_CloseAllSessions(token->slot);
    if (token->module) (void)token->module->C_Finalize(NULL);
}
