/* C_Initialize, C_Finalize, C_GetInfo, C_GetFunctionStatus, C_CancelFunction. */
#include <string.h>

#include "client/core/reason.h"
#include "pkcs11/module.h"
#include "pkcs11/version32.h"

/* Always use the system's mutexes, even if the application supplies its own. They are always
 * correct, because its threads are system threads. */
static CKR_RESULT check_args(const CK_C_INITIALIZE_ARGS *args, bool *ret_may_make_threads)
{
    bool all = args->CreateMutex != NULL && args->DestroyMutex != NULL && args->LockMutex != NULL &&
               args->UnlockMutex != NULL;
    bool none = args->CreateMutex == NULL && args->DestroyMutex == NULL &&
                args->LockMutex == NULL && args->UnlockMutex == NULL;

    if (!all && !none) {
        reason_give("the application gives only some of the four functions for mutexes");
        return CKR_ARGUMENTS_BAD;
    }
    /* LibraryParameters is the name in NSS for the standard's pReserved. */
    if (args->LibraryParameters != NULL) {
        reason_give("pReserved is not NULL; remove the module's parameters from the application's "
                    "configuration, and name client.yaml in QUADHSM_CONFIG");
        return CKR_ARGUMENTS_BAD;
    }
    *ret_may_make_threads = (args->flags & CKF_LIBRARY_CANT_CREATE_OS_THREADS) == 0;
    return CKR_OK;
}

CK_RV impl_C_Initialize(CK_VOID_PTR init_args)
{
    bool may_make_threads = true;
    CK_RV rv = CKR_OK;

    if (init_args != NULL) {
        rv = check_args(init_args, &may_make_threads);
    }
    return rv == CKR_OK ? module_start(may_make_threads) : rv;
}

CK_RV impl_C_Finalize(CK_VOID_PTR reserved)
{
    return reserved == NULL ? module_stop() : CKR_ARGUMENTS_BAD;
}

CK_RV impl_C_GetInfo(CK_INFO_PTR ret_info)
{
    CK_INFO info = {.cryptokiVersion = {CRYPTOKI32_MAJOR, CRYPTOKI32_MINOR},
                    .libraryVersion = module_version()};

    if (ret_info == NULL) {
        return CKR_ARGUMENTS_BAD;
    }
    module_pad(info.manufacturerID, sizeof info.manufacturerID, MODULE_MANUFACTURER);
    module_pad(info.libraryDescription, sizeof info.libraryDescription, "Quadhsm PKCS#11 module");
    memcpy((void *)ret_info, &info, sizeof info);
    return CKR_OK;
}

/* These two legacy functions date from parallel sessions. The standard says that they "simply
 * return" this code, and some programs call them before they have a session. */

CK_RV impl_C_GetFunctionStatus(CK_SESSION_HANDLE handle)
{
    (void)handle;
    return CKR_FUNCTION_NOT_PARALLEL;
}

CK_RV impl_C_CancelFunction(CK_SESSION_HANDLE handle)
{
    return impl_C_GetFunctionStatus(handle);
}
