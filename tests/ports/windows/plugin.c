/* A DLL that uses a PKCS#11 module, and finalizes it in DllMain(), as the destructor of a static
 * object does. host.c loads it. */
#include <stdio.h>
#include <windows.h>

#include "base/cryptoki.h"

static CK_FUNCTION_LIST *module;

__declspec(dllexport) void plugin_use(CK_FUNCTION_LIST *initialized);
BOOL WINAPI DllMain(HINSTANCE self, DWORD reason, void *reserved);

void plugin_use(CK_FUNCTION_LIST *initialized)
{
    module = initialized;
}

BOOL WINAPI DllMain(HINSTANCE self, DWORD reason, void *reserved)
{
    (void)self;
    (void)reserved;
    if (reason == DLL_PROCESS_DETACH && module != NULL) {
        (void)printf("C_Finalize in DllMain: 0x%lx\n", module->C_Finalize(NULL));
        (void)fflush(stdout);
    }
    return TRUE;
}
