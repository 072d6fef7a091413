/* Says what this system is like, and where it keeps the configuration of a client.
 *
 * Thread: any. */
#ifndef QH_BASE_OS_SYSTEM_H
#define QH_BASE_OS_SYSTEM_H

#include <stdbool.h>
#include <stddef.h>

/* The value of the environment variable @name, or NULL if it is not set. The client and the module
 * read variables only with this function. It always returns NULL in a program that is set-user-ID,
 * is set-group-ID or has file capabilities, because a less trusted caller made its environment. */
const char *system_variable(const char *name);

/* The client's configuration for the whole machine. */
const char *system_client_config(void);
/* Returns NULL if that file, which exists, can be trusted. Otherwise the text says what to do. */
const char *system_client_config_fault(void);

/* The client's configuration for this user, or NULL if there is no memory. If the user has no home
 * folder, *ret_known is false and the path only serves for a message. Owns: free(). */
char *system_user_client_config(bool *ret_known);

/* The number of processors that this process may use, by its affinity and its CPU quota. */
unsigned system_count_processors(void);

/* The longest path of a local socket, in characters. */
size_t system_socket_path_max(void);

/* Run @handler at the end of the process, if the system lets it wait for threads there. Handlers
 * run in reverse order. Returns false if there is no memory. */
bool system_at_exit(void (*handler)(void));

/* Returns true if the system has killed the other threads in order to end the process, as
 * ExitProcess does on Windows. They may have held any lock, including the heap's. The caller must
 * then take no lock, write no log and use no _Thread_local variable. */
bool system_has_killed_threads(void);

#endif
