/* Loads a shared library on Linux. */
#include "tests/ports/loader.h"

#include <dlfcn.h>
#include <stdio.h>

loader_function loader_find(const char *path, const char *name)
{
    void *library = dlopen(path, RTLD_NOW);
    void *function = library != NULL ? dlsym(library, name) : NULL;

    if (function == NULL) {
        (void)fprintf(stderr, "%s\n", dlerror());
    }
    return (loader_function)function;
}
