/* Accounts and access control lists of Windows, in the words of icacls. */
#include "base/os/account.h"

#include "base/os/windows/win32.h"

const char *account_name(char ret_name[ACCOUNT_NAME_ROOM])
{
    wchar_t wide[257]; /* UNLEN and the terminator */
    DWORD room = sizeof wide / sizeof wide[0];
    MEMORY_SCOPED char *name = GetUserNameW(wide, &room) ? win32_narrow(wide) : NULL;

    (void)snprintf(ret_name, ACCOUNT_NAME_ROOM, "%s", name != NULL ? name : "?");
    return ret_name;
}

bool account_is_superuser(void)
{
    DWORD administrators[SECURITY_MAX_SID_SIZE / sizeof(DWORD)], size = sizeof administrators;
    BOOL member = FALSE;

    return CreateWellKnownSid(WinBuiltinAdministratorsSid, NULL, administrators, &size) &&
           CheckTokenMembership(NULL, administrators, &member) && member;
}

void account_advise_access(const char *path, char *ret_advice, size_t room)
{
    char name[ACCOUNT_NAME_ROOM];

    (void)snprintf(ret_advice, room, "as an administrator, run `icacls \"%.300s\" /grant \"%s:R\"`",
                   path, account_name(name));
}

const char *account_advise_closing(bool secret)
{
    (void)secret;
    return "run `icacls FILE /inheritance:d`, and then `icacls FILE /remove Everyone Users "
           "\"Authenticated Users\" Interactive`";
}
