/* Finds the other parts of the product, in a built tree or in an installation. The parts that
 * belong to this very program come first. Each function returns false if it finds nothing, and
 * otherwise an absolute path. Thread: any. */
#ifndef QH_CLI_CORE_INSTALLED_H
#define QH_CLI_CORE_INSTALLED_H

#include <limits.h>
#include <stdbool.h>

/* Look for quadhsmd beside this program, in the sbin folders and in PATH. If @named is not NULL,
 * look only for that program, as a shell would. */
bool installed_daemon(const char *named, char ret_path[PATH_MAX]);

/* Look for quadhsm-gateway in the same places. */
bool installed_gateway(char ret_path[PATH_MAX]);

/* Look for the PKCS#11 module. */
bool installed_module(char ret_path[PATH_MAX]);

/* Return this program's folder if the program was built there, and is not installed. */
bool installed_built_tree(char ret_path[PATH_MAX]);

#endif
