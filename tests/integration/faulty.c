/* A scenario builds this PKCS#11 module, which wraps SoftHSM and injects faults. FAULTY in the
 * environment says what happens when the module has wrapped its Nth key:
 *
 *   signal N SIGNAL PID   the process gets the signal; 0 is the one that uses the module
 *   gone N                the token is pulled out
 *   lie N                 from then on, every signature is a wrong one */
#include <dlfcn.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/cryptoki.h"

#define SOFTHSM "/usr/lib/softhsm/libsofthsm2.so"

static CK_FUNCTION_LIST *real;
static CK_FUNCTION_LIST faulty;
static unsigned wrapped, after;
static int signal_number, signal_pid;
static char what[16];

static int is_now(const char *fault)
{
    return strcmp(what, fault) == 0 && wrapped >= after;
}

static CK_RV wrap(CK_SESSION_HANDLE session, CK_MECHANISM *mechanism, CK_OBJECT_HANDLE wrapping,
                  CK_OBJECT_HANDLE key, CK_BYTE *out, CK_ULONG *size)
{
    if (out != NULL && ++wrapped == after && is_now("signal")) {
        (void)kill(signal_pid != 0 ? signal_pid : getpid(), signal_number);
    }
    return is_now("gone") ? CKR_DEVICE_REMOVED
                          : real->C_WrapKey(session, mechanism, wrapping, key, out, size);
}

static CK_RV sign(CK_SESSION_HANDLE session, CK_BYTE *data, CK_ULONG data_size, CK_BYTE *signature,
                  CK_ULONG *size)
{
    CK_RV rv = real->C_Sign(session, data, data_size, signature, size);

    if (rv == CKR_OK && signature != NULL && is_now("lie")) {
        signature[*size - 1] ^= 1;
    }
    return rv;
}

static CK_RV read_attributes(CK_SESSION_HANDLE session, CK_OBJECT_HANDLE object,
                             CK_ATTRIBUTE *attributes, CK_ULONG count)
{
    return is_now("gone") ? CKR_DEVICE_REMOVED
                          : real->C_GetAttributeValue(session, object, attributes, count);
}

static CK_RV read_token(CK_SLOT_ID slot, CK_TOKEN_INFO *info)
{
    return is_now("gone") ? CKR_DEVICE_REMOVED : real->C_GetTokenInfo(slot, info);
}

CK_RV C_GetFunctionList(CK_FUNCTION_LIST **ret_list)
{
    void *library = dlopen(SOFTHSM, RTLD_NOW);
    void *symbol = library != NULL ? dlsym(library, "C_GetFunctionList") : NULL;
    const char *fault = getenv("FAULTY");
    CK_C_GetFunctionList get_list;

    if (symbol == NULL || fault == NULL ||
        sscanf(fault, "%15s %u %d %d", what, &after, &signal_number, &signal_pid) < 2) {
        return CKR_GENERAL_ERROR;
    }
    memcpy(&get_list, &symbol, sizeof(get_list));
    if (get_list(&real) != CKR_OK) {
        return CKR_GENERAL_ERROR;
    }
    faulty = *real;
    faulty.C_WrapKey = wrap;
    faulty.C_Sign = sign;
    faulty.C_GetAttributeValue = read_attributes;
    faulty.C_GetTokenInfo = read_token;
    *ret_list = &faulty;
    return CKR_OK;
}
