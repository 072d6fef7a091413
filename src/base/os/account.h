/* Names the user of this process, and says in the system's terms how to correct access to a file.
 * Thread: one. */
#ifndef QH_BASE_OS_ACCOUNT_H
#define QH_BASE_OS_ACCOUNT_H

#include <stdbool.h>
#include <stddef.h>

#define ACCOUNT_NAME_ROOM 64u

/* Returns @ret_name. */
const char *account_name(char ret_name[ACCOUNT_NAME_ROOM]);
/* Returns true for root, and for an elevated administrator on Windows. */
bool account_is_superuser(void);

/* What to do if this user cannot read @path. */
void account_advise_access(const char *path, char *ret_advice, size_t room);
/* What to do if every user may change a file, or may read a @secret one. */
const char *account_advise_closing(bool secret);

#endif
