/* SPDX-License-Identifier: Apache-2.0 */
/* A PKCS#11 module that passes all calls on to the software token of NSS, but for the fault that is
 * named in the file `fault` of the token's folder. It notes logins and signatures in `calls`. */
#include <dlfcn.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "pkcs11/cryptoki.h"

static CK_FUNCTION_LIST *nss, own;
static char folder[1024];
static CK_MECHANISM_TYPE mechanism_in_use;
static bool has_signed;

static FILE *open_file(const char *name, const char *mode)
{
    char path[sizeof folder + 16];
    (void)snprintf(path, sizeof path, "%s/%s", folder, name);
    return fopen(path, mode);
}

static bool has_fault(const char *name)
{
    char word[32];
    FILE *file = open_file("fault", "r");
    if (!file) return false;
    const bool has = fscanf(file, "%31s", word) == 1 && strcmp(word, name) == 0;
    (void)fclose(file);
    return has;
}

static void note_call(const char *name)
{
    FILE *file = open_file("calls", "a");
    if (!file) return;
    (void)fprintf(file, "%s\n", name);
    (void)fclose(file);
}

/* When the fault ends, the answer comes late. */
static void hang_during(const char *fault)
{
    while (has_fault(fault))
        usleep(20 * 1000);
}

static CK_RV initialize(void *arguments)
{
    const char *text = ((CK_C_INITIALIZE_ARGS *)arguments)->pReserved;
    if (!text || sscanf(text, "configdir='sql:%1023[^']", folder) != 1) return CKR_ARGUMENTS_BAD;
    if (has_fault("chatty") && (puts("ok") < 0 || fflush(stdout) != 0 || getchar() != EOF))
        return CKR_GENERAL_ERROR;
    return has_fault("no-daemon") ? CKR_FUNCTION_FAILED : nss->C_Initialize(arguments);
}

/* The keys are in slot 2. NSS has another token in slot 1. */
static CK_RV get_token_info(CK_SLOT_ID slot, CK_TOKEN_INFO *info)
{
    if (has_fault("away")) return CKR_TOKEN_NOT_PRESENT;
    if (has_fault(slot == 2 ? "damaged" : "other-damaged")) return CKR_GENERAL_ERROR;
    const CK_RV result = nss->C_GetTokenInfo(slot, info);
    if (has_fault("final-try")) info->flags |= CKF_USER_PIN_FINAL_TRY;
    return result;
}

static CK_RV log_in(CK_SESSION_HANDLE session, CK_USER_TYPE user, CK_BYTE *pin, CK_ULONG count)
{
    note_call("login");
    hang_during("hang-login");
    if (has_fault("crash-login")) (void)raise(SIGKILL);
    if (has_fault("fail-login")) return CKR_FUNCTION_FAILED;
    if (has_fault("vendor-login")) return CKR_VENDOR_DEFINED + 1;
    if (has_fault("refuse-login")) return CKR_PIN_INCORRECT;
    return has_fault("locked") ? CKR_PIN_LOCKED : nss->C_Login(session, user, pin, count);
}

/* With "any-label" a search finds the keys of all labels. */
static CK_RV find_init(CK_SESSION_HANDLE session, CK_ATTRIBUTE *wanted, CK_ULONG count)
{
    return nss->C_FindObjectsInit(session, wanted, has_fault("any-label") ? 1 : count);
}

/* NOLINTNEXTLINE(readability-function-size): PKCS#11 sets the parameters. */
static CK_RV generate_pair(CK_SESSION_HANDLE session, CK_MECHANISM *mechanism, CK_ATTRIBUTE *public,
                           CK_ULONG public_count, CK_ATTRIBUTE *private, CK_ULONG private_count,
                           CK_OBJECT_HANDLE *public_key, CK_OBJECT_HANDLE *private_key)
{
    for (CK_ULONG i = 0; i < private_count; i++) {
        if (private[i].type == CKA_EXTRACTABLE && has_fault("extractable"))
            *(CK_BBOOL *)private[i].pValue = true;
    }
    return nss->C_GenerateKeyPair(session, mechanism, public, public_count, private, private_count,
                                  public_key, private_key);
}

/* With "forget" a session lasts for one signature. */
static CK_RV sign_init(CK_SESSION_HANDLE session, CK_MECHANISM *mechanism, CK_OBJECT_HANDLE key)
{
    mechanism_in_use = mechanism->mechanism;
    if (has_fault("away")) return CKR_DEVICE_REMOVED;
    if (has_fault("locked")) return CKR_USER_NOT_LOGGED_IN;
    if (has_fault("fail-login") || has_fault("vendor-login")) return CKR_SESSION_HANDLE_INVALID;
    if (has_fault("forget") && has_signed) (void)nss->C_CloseSession(session);
    CK_MECHANISM bare = {.mechanism = mechanism->mechanism};
    return nss->C_SignInit(session, has_fault("no-context") ? &bare : mechanism, key);
}

static CK_RV sign(CK_SESSION_HANDLE session, CK_BYTE *message, CK_ULONG count, CK_BYTE *signature,
                  CK_ULONG *signature_count)
{
    note_call(mechanism_in_use == CR_CKM_ML_DSA ? "sign" : "hmac");
    has_signed |= mechanism_in_use == CR_CKM_ML_DSA;
    hang_during("hang");
    if (has_fault("slow")) usleep(50 * 1000);
    if (has_fault("crash")) (void)raise(SIGKILL);
    return nss->C_Sign(session, message, count, signature, signature_count);
}

CK_RV C_GetFunctionList(CK_FUNCTION_LIST **function_list)
{
    CK_C_GetFunctionList get_functions;
    /* The token would otherwise take the system's older copy of this library. */
    if (!dlopen(CR_NSS_FOLDER "/libnssutil3.so", RTLD_NOW)) return CKR_GENERAL_ERROR;
    void *library = dlopen(CR_NSS_FOLDER "/libsoftokn3.so", RTLD_NOW);
    void *symbol = library ? dlsym(library, "C_GetFunctionList") : NULL;
    memcpy(&get_functions, &symbol, sizeof symbol);
    if (!symbol || get_functions(&nss) != CKR_OK) return CKR_GENERAL_ERROR;
    own = *nss;
    own.C_Initialize = initialize;
    own.C_GetTokenInfo = get_token_info;
    own.C_Login = log_in;
    own.C_FindObjectsInit = find_init;
    own.C_GenerateKeyPair = generate_pair;
    own.C_SignInit = sign_init;
    own.C_Sign = sign;
    *function_list = &own;
    return CKR_OK;
}
