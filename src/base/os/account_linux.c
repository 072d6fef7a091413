/* Users and modes of Linux. */
#include "base/os/account.h"

#include <limits.h>
#include <pwd.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static const char *user_name(uid_t uid, char ret_name[ACCOUNT_NAME_ROOM])
{
    const struct passwd *entry = getpwuid(uid);

    if (entry != NULL) {
        (void)snprintf(ret_name, ACCOUNT_NAME_ROOM, "%s", entry->pw_name);
    } else {
        (void)snprintf(ret_name, ACCOUNT_NAME_ROOM, "%u", (unsigned)uid);
    }
    return ret_name;
}

const char *account_name(char ret_name[ACCOUNT_NAME_ROOM])
{
    return user_name(geteuid(), ret_name);
}

bool account_is_superuser(void)
{
    return geteuid() == 0;
}

/* The deepest part of @path that this user can see is the one that refuses. */
void account_advise_access(const char *path, char *ret_advice, size_t room)
{
    char part[PATH_MAX], owner[ACCOUNT_NAME_ROOM];
    struct stat status = {0};
    char *slash;

    (void)snprintf(part, sizeof part, "%s", path);
    while (stat(part, &status) != 0 && (slash = strrchr(part, '/')) != NULL) {
        *slash = '\0';
    }
    (void)snprintf(ret_advice, room,
                   "let this user %s %.300s, which belongs to %s and has the mode %04o",
                   S_ISDIR(status.st_mode) ? "enter" : "read", part,
                   user_name(status.st_uid, owner), (unsigned)status.st_mode & 07777u);
}

const char *account_advise_closing(bool secret)
{
    return secret ? "run `chmod o-rw` on it" : "run `chmod o-w` on it";
}
