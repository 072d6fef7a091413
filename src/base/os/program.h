/* Prepares the process of a command. Thread: the main one. */
#ifndef QH_BASE_OS_PROGRAM_H
#define QH_BASE_OS_PROGRAM_H

#include <stdbool.h>

/* Call this first. Afterwards the arguments are UTF-8 as the user typed them, the standard streams
 * carry any bytes, and a failed write raises no signal. Returns false if the arguments cannot be
 * converted. Owns: the process. */
bool program_start(int *count, char ***arguments);

/* Keep the memory of this process out of crash dumps. */
bool program_forbid_dumps(void);

#endif
