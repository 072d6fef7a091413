/* Starts the child processes of test programs. base/os/process.h signals and awaits them. The
 * kernel kills each child when its driver dies, so that an interrupted test leaves nothing behind.
 *
 * Thread: a child also dies when the thread that made it ends.
 *
 * Without processes a test is meaningless, so a function that cannot create one prints why and
 * aborts. */
#ifndef QH_TESTS_LIB_DRIVER_H
#define QH_TESTS_LIB_DRIVER_H

#include <stddef.h>

#include "base/os/process.h"

/* Return the path of @program in the folder of the running program. Unless @folder is "", the path
 * is in the sibling folder of that name.
 * Owns: the caller frees the path. */
char *driver_path(const char *folder, const char *program);

/* Build a command in place: driver_run(DRIVER_WORDS(program, "create", dir), output, room). */
#define DRIVER_WORDS(...) ((const char *const[]){__VA_ARGS__, NULL})

/* Start argv[0] with standard output and error appended to @log_path. */
struct process driver_start(const char *const *argv, const char *log_path);

/* Run argv[0] to its end and keep the first bytes of its output and errors, as a string.
 * Returns the status, as in struct process. */
int driver_run(const char *const *argv, char *ret_output, size_t room);

/* fork() for a child that continues in this program. Returns 0 in the child. */
pid_t driver_fork(void);
/* Kill and reap a child of driver_fork(). *pid becomes 0. Does nothing if *pid is 0. */
void driver_kill(pid_t *pid);

/* Describe the end of @process as "exit status 3" or "killed by signal 9". */
void driver_describe(const struct process *process, char *ret_text, size_t room);

/* Remove @dir and everything in it, staying on its file system. */
void driver_remove_tree(const char *dir);

/* asprintf() that aborts without memory. */
char *driver_format(const char *format, ...) __attribute__((format(printf, 1, 2)));

#endif
