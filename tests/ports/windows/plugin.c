/* A DLL that uses a PKCS#11 module, and finalizes it in DllMain(), as the destructor of a static
 * object does. host.c loads it. It shares the heap of msvcrt.dll with the module. */
#include <malloc.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <windows.h>

#include "base/cryptoki.h"

#define LINE_ROOM 80u
#define BLOCK_SIZE_MAX 2048u
#define BLOCKS_OF_A_SIZE 8u

static CK_FUNCTION_LIST *module;
static bool watches;
static size_t heap_size_at_exit;

__declspec(dllexport) void plugin_use(CK_FUNCTION_LIST *initialized);
__declspec(dllexport) void plugin_watch(void);
BOOL WINAPI DllMain(HINSTANCE self, DWORD reason, void *reserved);

/* printf() needs the heap, which a thread that ExitProcess has killed may have left locked. */
static void say(const char *what, unsigned long value)
{
    char line[LINE_ROOM];
    int length = snprintf(line, sizeof line, "%s: 0x%lx\n", what, value);
    DWORD written;

    (void)WriteFile(GetStdHandle(STD_OUTPUT_HANDLE), line, (DWORD)length, &written, NULL);
}

static size_t used_heap_size(void)
{
    PROCESS_HEAP_ENTRY entry = {.lpData = NULL};
    size_t size = 0;

    while (HeapWalk((HANDLE)_get_heap_handle(), &entry)) {
        size += (entry.wFlags & PROCESS_HEAP_ENTRY_BUSY) != 0 ? entry.cbData : 0;
    }
    return size;
}

/* ExitProcess calls this after it has killed the other threads, and before the first DllMain(). */
static void WINAPI measure_heap(void *unused)
{
    (void)unused;
    heap_size_at_exit = used_heap_size();
}

/* Takes the free blocks and overwrites them, so that a use after free() shows. */
static void fill_heap(void)
{
    for (size_t size = BLOCK_SIZE_MAX; size > 0; size -= MEMORY_ALLOCATION_ALIGNMENT) {
        for (unsigned i = 0; i < BLOCKS_OF_A_SIZE; i++) {
            void *block = HeapAlloc((HANDLE)_get_heap_handle(), 0, size);

            if (block != NULL) {
                memset(block, 0x55, size);
            }
        }
    }
}

void plugin_use(CK_FUNCTION_LIST *initialized)
{
    module = initialized;
}

/* From now on, call the module when a thread ends, and report what the exit does to the heap. */
void plugin_watch(void)
{
    watches = FlsSetValue(FlsAlloc(measure_heap), &watches);
}

BOOL WINAPI DllMain(HINSTANCE self, DWORD reason, void *reserved)
{
    CK_INFO info;

    (void)self;
    (void)reserved;
    if (reason == DLL_THREAD_DETACH && watches) {
        fill_heap();
        say("C_GetInfo at the end of a thread", module->C_GetInfo(&info));
    }
    if (reason == DLL_PROCESS_DETACH && module != NULL) {
        say("C_Finalize in DllMain", module->C_Finalize(NULL));
    }
    if (reason == DLL_PROCESS_DETACH && watches) {
        say("change of the heap", (unsigned long)(used_heap_size() - heap_size_at_exit));
    }
    return TRUE;
}
