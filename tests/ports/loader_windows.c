/* Loads a DLL on Windows. */
#include "tests/ports/loader.h"

#include <stdio.h>
#include <windows.h>

loader_function loader_find(const char *path, const char *name)
{
    HMODULE library = LoadLibraryA(path);
    FARPROC function = library != NULL ? GetProcAddress(library, name) : NULL;

    if (function == NULL) {
        (void)fprintf(stderr, "%s of %s: error %lu\n", name, path, GetLastError());
    }
    return (loader_function)function;
}
