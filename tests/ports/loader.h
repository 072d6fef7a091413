/* Finds a function in a shared library. Each system has its own C file for this. */
#ifndef QH_TESTS_PORTS_LOADER_H
#define QH_TESTS_PORTS_LOADER_H

typedef void (*loader_function)(void);

/* Load the library at @path for the rest of the process. Prints the reason to standard error and
 * returns NULL if the library or its function @name is missing. */
loader_function loader_find(const char *path, const char *name);

#endif
