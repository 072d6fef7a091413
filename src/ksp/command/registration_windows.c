/* Windows loads providers from its system folder, and finds them through the functions of
 * bcrypt.dll. */
#include "ksp/command/registration.h"

#include <windows.h>

#include <ncrypt.h>
#include <wchar.h>

#include "client/core/reason.h"
#include "ksp/cng.h"

#define DLL_NAME L"quadhsm-ksp.dll"
#define PATH_ROOM 1024u
#define DENIED ((NTSTATUS)0xc0000022)
#define NOT_FOUND ((NTSTATUS)0xc0000225)
#define NAME_COLLISION ((NTSTATUS)0xc0000035)

/* mingw-w64's library has these functions, and its headers do not. */
NTSTATUS WINAPI BCryptRegisterProvider(LPCWSTR provider, ULONG flags, PCRYPT_PROVIDER_REG entry);
NTSTATUS WINAPI BCryptUnregisterProvider(LPCWSTR provider);
NTSTATUS WINAPI BCryptAddContextFunctionProvider(ULONG table, LPCWSTR context, ULONG kind,
                                                 LPCWSTR function, LPCWSTR provider,
                                                 ULONG position);
NTSTATUS WINAPI BCryptRemoveContextFunctionProvider(ULONG table, LPCWSTR context, ULONG kind,
                                                    LPCWSTR function, LPCWSTR provider);

static bool fail(const char *what)
{
    DWORD code = GetLastError();

    if (code == ERROR_ACCESS_DENIED) {
        reason_give("%s is not permitted; run this command as an administrator", what);
    } else {
        reason_give("%s failed with error %lu of Windows; `net helpmsg %lu` explains it", what,
                    code, code);
    }
    return false;
}

/* @harmless is the status that says that there was nothing to do. */
static bool succeeded(const char *function, NTSTATUS status, NTSTATUS harmless)
{
    if (status < 0 && status != harmless) {
        reason_give("%s failed with the status 0x%08lx; %s", function, (unsigned long)status,
                    status == DENIED ? "run this command as an administrator"
                                     : "see what `certutil -csplist` lists");
        return false;
    }
    return true;
}

/* ---- the DLL ---- */

/* @suffix follows the name of the DLL. */
static bool installed_path(const wchar_t *suffix, wchar_t ret_path[PATH_ROOM])
{
    UINT length = GetSystemDirectoryW(ret_path, MAX_PATH);

    if (length == 0 || length >= MAX_PATH) {
        return fail("finding the system folder");
    }
    (void)swprintf(ret_path + length, PATH_ROOM - length, L"\\%ls%ls", DLL_NAME, suffix);
    return true;
}

static bool shipped_path(wchar_t ret_path[PATH_ROOM])
{
    const DWORD room = PATH_ROOM - ARRAYSIZE(DLL_NAME);
    DWORD length = GetModuleFileNameW(NULL, ret_path, room);
    wchar_t *separator = length > 0 && length < room ? wcsrchr(ret_path, L'\\') : NULL;

    if (separator == NULL) {
        return fail("finding the folder of this program");
    }
    wmemcpy(separator + 1, DLL_NAME, ARRAYSIZE(DLL_NAME));
    if (GetFileAttributesW(ret_path) == INVALID_FILE_ATTRIBUTES) {
        reason_give("quadhsm-ksp.dll is not in the folder of this program; unpack the whole zip "
                    "file");
        return false;
    }
    return true;
}

/* A DLL that a program has loaded cannot be deleted, but it can be renamed. Windows then deletes it
 * at its next start. */
static bool remove_dll(void)
{
    wchar_t path[PATH_ROOM], aside[PATH_ROOM], suffix[32];

    (void)swprintf(suffix, ARRAYSIZE(suffix), L".%lu.%lu.old", GetCurrentProcessId(),
                   GetTickCount());
    if (!installed_path(L"", path) || !installed_path(suffix, aside)) {
        return false;
    }
    if (DeleteFileW(path) || GetLastError() == ERROR_FILE_NOT_FOUND) {
        return true;
    }
    if (!MoveFileExW(path, aside, 0)) {
        return fail("removing the DLL from the system folder");
    }
    (void)MoveFileExW(aside, NULL, MOVEFILE_DELAY_UNTIL_REBOOT);
    return true;
}

/* The old DLL stays until the new one is complete. */
static bool install_dll(void)
{
    wchar_t from[PATH_ROOM], draft[PATH_ROOM], path[PATH_ROOM];

    if (!shipped_path(from) || !installed_path(L".new", draft) || !installed_path(L"", path)) {
        return false;
    }
    if (!CopyFileW(from, draft, FALSE)) {
        return fail("copying the DLL into the system folder");
    }
    return remove_dll() && (MoveFileExW(draft, path, 0) || fail("renaming the new DLL"));
}

/* ---- the registration ---- */

/* With the lowest priority, Windows takes this provider only if a program names it. */
bool registration_add(void)
{
    wchar_t function[] = NCRYPT_KEY_STORAGE_ALGORITHM, dll[] = DLL_NAME;
    PWSTR functions[] = {function};
    CRYPT_INTERFACE_REG storage = {NCRYPT_KEY_STORAGE_INTERFACE, CRYPT_LOCAL, 1, functions};
    PCRYPT_INTERFACE_REG interfaces[] = {&storage};
    CRYPT_IMAGE_REG image = {dll, 1, interfaces};
    CRYPT_PROVIDER_REG provider = {0, NULL, &image, NULL};

    return install_dll() &&
           succeeded("BCryptRegisterProvider",
                     BCryptRegisterProvider(CNG_PROVIDER_NAME, CRYPT_OVERWRITE, &provider), 0) &&
           succeeded("BCryptAddContextFunction",
                     BCryptAddContextFunction(CRYPT_LOCAL, NULL, NCRYPT_KEY_STORAGE_INTERFACE,
                                              function, CRYPT_PRIORITY_BOTTOM),
                     NAME_COLLISION) &&
           succeeded("BCryptAddContextFunctionProvider",
                     BCryptAddContextFunctionProvider(CRYPT_LOCAL, NULL,
                                                      NCRYPT_KEY_STORAGE_INTERFACE, function,
                                                      CNG_PROVIDER_NAME, CRYPT_PRIORITY_BOTTOM),
                     NAME_COLLISION);
}

/* The function KEY_STORAGE stays, because the providers of Windows have it too. The provider is
 * removed even if Windows does not take it off that function's list. */
bool registration_remove(void)
{
    NTSTATUS unlisted =
        BCryptRemoveContextFunctionProvider(CRYPT_LOCAL, NULL, NCRYPT_KEY_STORAGE_INTERFACE,
                                            NCRYPT_KEY_STORAGE_ALGORITHM, CNG_PROVIDER_NAME);

    return succeeded("BCryptUnregisterProvider", BCryptUnregisterProvider(CNG_PROVIDER_NAME),
                     NOT_FOUND) &&
           remove_dll() && succeeded("BCryptRemoveContextFunctionProvider", unlisted, NOT_FOUND);
}
