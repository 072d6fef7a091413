/* Treats a PKCS#11 module as careless programs for Windows do. A failure has the status 1.
 *
 *   qh-host unload MODULE         unloads it without C_Finalize, and loads it again
 *   qh-host release MODULE DLL    unloads a DLL that calls C_Finalize (plugin.c)
 *   qh-host exit MODULE DLL       ends with the status 7 while threads work and that DLL is loaded
 *   qh-host stuck MODULE DLL      ends so while a thread cannot write its trace to standard error
 *   qh-host late MODULE DLL       ends so after it has loaded that DLL first, so that the loader
 *                                 tells the DLL last about the end of a thread and of the process
 */
#include <stdatomic.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <windows.h>

#include "base/cryptoki.h"

#define NEED(condition) need(condition, #condition)
#define THREADS 4u
#define CALLS_BEFORE_EXIT 200u
#define OWN_STATUS 7
#define OWN_ERROR 12345u
#define PIPE_SIZE 1u /* less than a line */

static CK_FUNCTION_LIST *module;
static atomic_uint calls;

static void need(bool holds, const char *text)
{
    if (!holds) {
        (void)printf("failed: %s\n", text);
        exit(EXIT_FAILURE);
    }
}

static HMODULE load(const char *path)
{
    HMODULE library = LoadLibraryA(path);
    CK_C_GetFunctionList get_list;

    NEED(library != NULL);
    get_list = (CK_C_GetFunctionList)(void (*)(void))GetProcAddress(library, "C_GetFunctionList");
    NEED(get_list != NULL && get_list(&module) == CKR_OK);
    return library;
}

static CK_RV initialize(void)
{
    CK_C_INITIALIZE_ARGS arguments = {.flags = CKF_OS_LOCKING_OK};

    return module->C_Initialize(&arguments);
}

/* This asks a node, so the module has its connections and its thread afterwards. */
static void use(void)
{
    CK_SESSION_HANDLE session;
    CK_ULONG count = 1;
    CK_SLOT_ID slot;
    CK_BYTE bytes[16];

    SetLastError(OWN_ERROR);
    NEED(module->C_GetSlotList(CK_TRUE, &slot, &count) == CKR_OK);
    NEED(module->C_OpenSession(slot, CKF_SERIAL_SESSION, NULL, NULL, &session) == CKR_OK);
    NEED(module->C_GenerateRandom(session, bytes, sizeof bytes) == CKR_OK);
    NEED(module->C_CloseSession(session) == CKR_OK);
    NEED(GetLastError() == OWN_ERROR);
}

static DWORD WINAPI work(void *endless)
{
    do {
        use();
        atomic_fetch_add(&calls, 1);
    } while (endless != NULL);
    return 0;
}

static void unload(const char *path)
{
    HMODULE library = load(path);
    HANDLE thread;

    NEED(FreeLibrary(library) && GetModuleHandleA(path) == NULL); /* it was never used */
    library = load(path);
    NEED(initialize() == CKR_OK);
    thread = CreateThread(NULL, 0, work, NULL, 0, NULL);
    NEED(WaitForSingleObject(thread, INFINITE) == WAIT_OBJECT_0);
    NEED(FreeLibrary(library) && GetModuleHandleA(path) != NULL);
    (void)load(path);
    NEED(initialize() == CKR_CRYPTOKI_ALREADY_INITIALIZED);
    use();
    NEED(module->C_Finalize(NULL) == CKR_OK);
}

/* The loader hides an exception in a DllMain(), and goes on with the next DLL. */
static LONG WINAPI report_crash(EXCEPTION_POINTERS *exception)
{
    static const char text[] = "failed: an access violation\n";
    DWORD written;

    if (exception->ExceptionRecord->ExceptionCode == EXCEPTION_ACCESS_VIOLATION) {
        (void)WriteFile(GetStdHandle(STD_OUTPUT_HANDLE), text, sizeof text - 1, &written, NULL);
        (void)TerminateProcess(GetCurrentProcess(), EXIT_FAILURE);
    }
    return EXCEPTION_CONTINUE_SEARCH;
}

static HMODULE start_plugin(const char *path, const char *plugin_path)
{
    HMODULE plugin;
    FARPROC give;

    (void)load(path);
    plugin = LoadLibraryA(plugin_path);
    give = plugin != NULL ? GetProcAddress(plugin, "plugin_use") : NULL;
    NEED(give != NULL && initialize() == CKR_OK);
    ((void (*)(CK_FUNCTION_LIST *))(void (*)(void))give)(module);
    use();
    return plugin;
}

static int exit_while_threads_work(void)
{
    for (unsigned i = 0; i < THREADS; i++) {
        NEED(CreateThread(NULL, 0, work, &calls, 0, NULL) != NULL);
    }
    while (atomic_load(&calls) < CALLS_BEFORE_EXIT) {
        Sleep(1);
    }
    return OWN_STATUS;
}

/* The thread holds the lock of the module's log while it waits for a reader. */
static int exit_while_log_is_stuck(void)
{
    HANDLE reader, writer;
    DWORD waiting = 0;

    NEED(CreatePipe(&reader, &writer, NULL, PIPE_SIZE) && SetStdHandle(STD_ERROR_HANDLE, writer));
    NEED(CreateThread(NULL, 0, work, &calls, 0, NULL) != NULL);
    while (waiting == 0) {
        Sleep(1);
        NEED(PeekNamedPipe(reader, NULL, 0, NULL, &waiting, NULL));
    }
    return OWN_STATUS;
}

static int exit_with_late_plugin(const char *path, const char *plugin_path)
{
    FARPROC watch;
    HANDLE thread;

    /* Wine's user32.dll, which the module needs, loads a zlib that also uses the heap. */
    NEED(LoadLibraryA("user32.dll") != NULL && LoadLibraryA(plugin_path) != NULL);
    watch = GetProcAddress(start_plugin(path, plugin_path), "plugin_watch");
    NEED(watch != NULL);
    ((void (*)(void))watch)();
    thread = CreateThread(NULL, 0, work, NULL, 0, NULL);
    NEED(WaitForSingleObject(thread, INFINITE) == WAIT_OBJECT_0);
    return OWN_STATUS;
}

int main(int argc, char **argv)
{
    NEED(argc >= 3 && AddVectoredExceptionHandler(1, report_crash) != NULL);
    if (strcmp(argv[1], "unload") == 0) {
        unload(argv[2]);
        return EXIT_SUCCESS;
    }
    NEED(argc == 4);
    if (strcmp(argv[1], "release") == 0) {
        NEED(FreeLibrary(start_plugin(argv[2], argv[3])));
        NEED(initialize() == CKR_OK);
        use();
        return EXIT_SUCCESS;
    }
    if (strcmp(argv[1], "late") == 0) {
        return exit_with_late_plugin(argv[2], argv[3]);
    }
    (void)start_plugin(argv[2], argv[3]);
    return strcmp(argv[1], "stuck") == 0 ? exit_while_log_is_stuck() : exit_while_threads_work();
}
